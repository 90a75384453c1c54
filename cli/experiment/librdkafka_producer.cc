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
  client::Properties all = properties;
  all["linger.ms"] = "0";
  const auto delivered = [to = producer.get()](const rdkafka::Delivery& delivery) {
    const MutexLock lock(to->mutex_);
    to->deliveries_.push_back(
        {delivery.partition, delivery.offset, delivery.status.ok(), async::NowNs()});
  };
  ASSIGN_OR_RETURN(producer->producer_, rdkafka::Producer::Make(all, topic, client::TcpNetwork(),
                                                                {.delivered = delivered,
                                                                 .warn = [](std::string_view) {}}));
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
    const std::string key = std::to_string(sent_ / count);
    rdkafka::Record record;
    record.partition = static_cast<int32_t>(sent_ % count);
    record.key = key;
    record.value = async::kRecordValue;
    producer_->Send(record);
  }
  return start_ns_ + sent_ * interval_ns_;
}

}  // namespace garam::experiment
