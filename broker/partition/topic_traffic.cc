#include "broker/partition/topic_traffic.h"

#include <array>
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kRecordsIn{
    kCounter,
    {"kafka_server_brokertopicmetrics_messagesin_total", "records",
     "Records produced by clients, by topic. The series without a label is the broker's total",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_messagesin_total{topic!=\"\"}[1m]))"}};
const MetricFamily kBytesIn{
    kCounter,
    {"kafka_server_brokertopicmetrics_bytesin_total", "bytes", "Bytes produced by clients",
     "sum(rate(kafka_server_brokertopicmetrics_bytesin_total{topic!=\"\"}[1m]))"}};
const MetricFamily kBytesOut{
    kCounter,
    {"kafka_server_brokertopicmetrics_bytesout_total", "bytes", "Bytes fetched by clients",
     "sum(rate(kafka_server_brokertopicmetrics_bytesout_total{topic!=\"\"}[1m]))"}};
const MetricFamily kProduces{
    kCounter,
    {"kafka_server_brokertopicmetrics_totalproducerequests_total", "requests",
     "Record batches that clients have sent to partitions",
     "sum(rate(kafka_server_brokertopicmetrics_totalproducerequests_total{topic!=\"\"}[1m]))"}};
const MetricFamily kProducesRefused{
    kCounter,
    {"kafka_server_brokertopicmetrics_failedproducerequests_total", "requests",
     "Record batches rejected on arrival, e.g. by a follower or for too few in-sync replicas",
     "sum(rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic!=\"\"}[1m]))"}};
const MetricFamily kFetches{
    kCounter,
    {"kafka_server_brokertopicmetrics_totalfetchrequests_total", "requests",
     "Partition reads for clients' fetch requests",
     "sum(rate(kafka_server_brokertopicmetrics_totalfetchrequests_total{topic!=\"\"}[1m]))"}};
const MetricFamily kFetchesRefused{
    kCounter,
    {"kafka_server_brokertopicmetrics_failedfetchrequests_total", "requests",
     "Partition reads that were rejected, e.g. by a follower or for an offset out of range",
     "sum(rate(kafka_server_brokertopicmetrics_failedfetchrequests_total{topic!=\"\"}[1m]))"}};

constexpr std::array<std::pair<const MetricFamily&, Counter TopicTraffic::*>, 7> kCounters{{
    {kRecordsIn, &TopicTraffic::records_in},
    {kBytesIn, &TopicTraffic::bytes_in},
    {kBytesOut, &TopicTraffic::bytes_out},
    {kProduces, &TopicTraffic::produces},
    {kProducesRefused, &TopicTraffic::produces_refused},
    {kFetches, &TopicTraffic::fetches},
    {kFetchesRefused, &TopicTraffic::fetches_refused},
}};

}  // namespace

void TopicTraffic::Add(const TopicTraffic& other) {
  for (const auto& [family, counter] : kCounters) (this->*counter).Add((other.*counter).value());
}

std::shared_ptr<TopicTraffic> TopicTrafficRegistry::Of(const std::string& topic) {
  MutexLock lock(mutex_);
  std::shared_ptr<TopicTraffic>& traffic = topics_[topic];
  if (traffic == nullptr) traffic = std::make_shared<TopicTraffic>();
  return traffic;
}

BrokerTraffic TopicTrafficRegistry::Total() const {
  BrokerTraffic total;
  const auto add = [&total](const TopicTraffic& traffic) {
    total.records_in += static_cast<int64_t>(traffic.records_in.value());
    total.bytes_in += static_cast<int64_t>(traffic.bytes_in.value());
    total.bytes_out += static_cast<int64_t>(traffic.bytes_out.value());
  };
  MutexLock lock(mutex_);
  add(removed_topics_);
  for (const auto& [name, traffic] : topics_) {
    if (!IsInternalTopic(name)) add(*traffic);
  }
  return total;
}

void TopicTrafficRegistry::CollectMetrics(MetricSink& sink) {
  MutexLock lock(mutex_);
  std::erase_if(topics_, [this](const auto& topic) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (topic.second.use_count() > 1 || IsInternalTopic(topic.first)) return false;
    removed_topics_.Add(*topic.second);
    return true;
  });
  TopicTraffic all;
  all.Add(removed_topics_);
  for (const auto& [name, traffic] : topics_) {
    all.Add(*traffic);
    for (const auto& [family, counter] : kCounters) {
      sink.Add(family, {{"topic", name}}, ((*traffic).*counter).value());
    }
  }
  for (const auto& [family, counter] : kCounters) sink.Add(family, (all.*counter).value());
}

}  // namespace garam
