// Produces to every partition with librdkafka, to measure the stalls that an application with a
// standard client sees. It uses the defaults of Kafka's producer, except for linger.ms=0.
//
// Threads: one. Delivery reports arrive on another thread and are queued until the next Poll.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/experiment/ledger.h"
#include "client/core/settings.h"
#include "client/rdkafka/producer.h"
#include "common/mutex.h"

namespace garam::experiment {

class LibrdkafkaProducer {
 public:
  // `ledgers` has one ledger for each partition; they must outlive the producer. Record n of
  // partition p is due at start_ns + (n * partitions + p) * interval_ns.
  static absl::StatusOr<std::unique_ptr<LibrdkafkaProducer>> Start(
      const client::Properties& properties, const std::string& topic, std::vector<Ledger*> ledgers,
      int64_t start_ns, int64_t interval_ns);

  // Sends the records that are due and adds acknowledgements to the ledgers. Returns when the next
  // record is due.
  int64_t Poll(int64_t now_ns);
  // Stops sending new records.
  void Stop() { is_stopped_ = true; }
  // True if every record that was sent has been acknowledged or has failed.
  bool is_idle() const { return sent_ == delivered_; }
  absl::Status FatalError() const { return producer_->FatalError(); }

 private:
  struct Delivery {
    int32_t partition = 0;
    int64_t number = 0;   // Failures can be reported before earlier acknowledgements.
    int64_t offset = -1;  // Negative if the broker returned none.
    bool is_acknowledged = false;
    int64_t at_ns = 0;
  };

  LibrdkafkaProducer(std::vector<Ledger*> ledgers, int64_t start_ns, int64_t interval_ns)
      : ledgers_(std::move(ledgers)), start_ns_(start_ns), interval_ns_(interval_ns) {}

  const std::vector<Ledger*> ledgers_;
  const int64_t start_ns_;
  const int64_t interval_ns_;
  bool is_stopped_ = false;
  int64_t sent_ = 0;
  int64_t delivered_ = 0;
  Mutex mutex_;
  std::vector<Delivery> deliveries_ ABSL_GUARDED_BY(mutex_);  // Since the last Poll.
  std::unique_ptr<rdkafka::Producer> producer_;
};

}  // namespace garam::experiment
