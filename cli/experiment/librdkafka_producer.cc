#include "cli/experiment/librdkafka_producer.h"

#include <limits>
#include <utility>

#include "client/async/batch.h"
#include "client/async/poller.h"
#include "common/status.h"

namespace garam::experiment {

absl::StatusOr<std::unique_ptr<LibrdkafkaProducer>> LibrdkafkaProducer::Start(
    const client::Properties& properties, const std::string& topic, std::vector<Ledger*> ledgers,
    int64_t start_ns, int64_t interval_ns) {
  std::unique_ptr<LibrdkafkaProducer> producer(
      new LibrdkafkaProducer(std::move(ledgers), start_ns, interval_ns));
  const auto delivered = [to = producer.get()](int32_t partition, int64_t offset,
                                               bool is_acknowledged) {
    const MutexLock lock(to->mutex_);
    to->deliveries_.push_back({partition, offset, is_acknowledged, async::NowNs()});
  };
  ASSIGN_OR_RETURN(producer->producer_,
                   rdkafka::Producer::Make(properties, topic, client::TcpNetwork(), delivered));
  return producer;
}

int64_t LibrdkafkaProducer::Poll(int64_t now_ns) {
  std::vector<Delivery> deliveries;
  {
    const MutexLock lock(mutex_);
    deliveries.swap(deliveries_);
  }
  for (const Delivery& delivery : deliveries) {
    if (delivery.partition < 0) continue;
    const auto partition = static_cast<size_t>(delivery.partition);
    const int64_t number = reported_[partition]++;
    if (!delivery.is_acknowledged) continue;
    ledgers_[partition]->OnAcknowledged({.offset = delivery.offset, .first = number},
                                        delivery.at_ns);
  }
  delivered_ += static_cast<int64_t>(deliveries.size());
  if (is_stopped_) return std::numeric_limits<int64_t>::max();
  const auto count = static_cast<int64_t>(ledgers_.size());
  for (; start_ns_ + sent_ * interval_ns_ <= now_ns; ++sent_) {
    producer_->Send(static_cast<int32_t>(sent_ % count), std::to_string(sent_ / count),
                    async::kRecordValue);
  }
  return start_ns_ + sent_ * interval_ns_;
}

}  // namespace garam::experiment
