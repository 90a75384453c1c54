#include "cli/experiment/librdkafka_producer.h"

#include <limits>
#include <utility>

#include "client/async/batch.h"
#include "client/async/poller.h"
#include "common/check.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::experiment {

absl::StatusOr<std::unique_ptr<LibrdkafkaProducer>> LibrdkafkaProducer::Start(
    const client::Properties& properties, const std::string& topic, std::vector<Ledger*> ledgers,
    int64_t start_ns, int64_t interval_ns) {
  std::unique_ptr<LibrdkafkaProducer> producer(
      new LibrdkafkaProducer(std::move(ledgers), start_ns, interval_ns));
  const auto delivered = [to = producer.get()](int32_t partition, std::string_view key,
                                               int64_t offset, bool is_acknowledged) {
    int64_t number = 0;
    GARAM_CHECK(ParseNumber(key, number), "key {}", key);
    const MutexLock lock(to->mutex_);
    to->deliveries_.push_back({partition, number, offset, is_acknowledged, async::NowNs()});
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
    if (!delivery.is_acknowledged) continue;
    ledgers_[static_cast<size_t>(delivery.partition)]->OnAcknowledged(
        {.offset = delivery.offset, .first = delivery.number}, delivery.at_ns);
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
