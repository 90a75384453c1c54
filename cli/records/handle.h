// What the producer and the consumer share of librdkafka: how an instance is made, and what it says
// of its connections.
#pragma once

#include <librdkafka/rdkafka.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/client/network.h"
#include "cli/client/settings.h"
#include "cli/records/settings.h"

namespace garam::records {

struct DestroyHandle {
  void operator()(rd_kafka_t* handle) const { rd_kafka_destroy(handle); }
};
using Handle = std::unique_ptr<rd_kafka_t, DestroyHandle>;

struct DestroyList {
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};
using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, DestroyList>;

// The owner of an instance, as its callbacks know it. They come from whichever thread polls.
class Owner {
 public:
  virtual ~Owner() = default;

  virtual void OnDelivery(const rd_kafka_message_t& /*message*/) {}
  virtual void OnRebalance(rd_kafka_t* /*handle*/, rd_kafka_resp_err_t /*kind*/,
                           rd_kafka_topic_partition_list_t* /*partitions*/) {}
  // The same text counts once in a while.
  void OnTrouble(rd_kafka_resp_err_t error, std::string_view reason);

 protected:
  // Shows a line to a person.
  virtual void Say(std::string_view line) = 0;

 private:
  std::map<std::string, std::chrono::steady_clock::time_point, std::less<>> said_;
};

// `properties` have the names of Kafka's clients; `owner` outlives the instance.
absl::StatusOr<Handle> MakeHandle(Role role, const client::Properties& properties,
                                  client::Network& network, Owner& owner);

// A broker's error as the client of cli/client has it; librdkafka's own by its text, or by
// `reason`.
absl::Status StatusOf(rd_kafka_resp_err_t error, std::string_view reason = {});

}  // namespace garam::records
