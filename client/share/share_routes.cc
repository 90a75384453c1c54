#include "client/share/share_routes.h"

#include <algorithm>

namespace garam::client {

void ShareRoutes::Learn(const kafka::MetadataResponse& metadata) {
  for (const auto& broker : metadata.brokers) LearnBroker(broker.node_id, broker.host, broker.port);
  for (const auto& topic : metadata.topics) {
    if (topic.error_code != kafka::ErrorCode::kNone || !topic.name) continue;
    names_[topic.topic_id] = *topic.name;
    for (const auto& partition : topic.partitions) {
      LearnLeader({topic.topic_id, partition.partition_index}, partition.leader_id,
                  partition.leader_epoch);
    }
  }
}

void ShareRoutes::LearnLeader(const SharePartitionId& id, int32_t broker, int32_t epoch) {
  // A broker that knows no leader may be cut off, so the known leader is kept.
  if (broker < 0) return;
  Leader& leader = leaders_[id];
  if (epoch >= leader.epoch) leader = {broker, epoch};
}

void ShareRoutes::LearnBroker(int32_t broker, const std::string& host, int32_t port) {
  brokers_[broker] = {host, static_cast<uint16_t>(port)};
}

int32_t ShareRoutes::LeaderOf(const SharePartitionId& id) const {
  const auto found = leaders_.find(id);
  const bool is_known = found != leaders_.end() && brokers_.contains(found->second.broker) &&
                        names_.contains(id.topic_id);
  return is_known ? found->second.broker : -1;
}

std::map<int32_t, ShareRoutes::Partitions> ShareRoutes::ByLeader() const {
  std::map<int32_t, Partitions> by_leader;
  for (const SharePartitionId& id : assigned_) {
    if (const int32_t broker = LeaderOf(id); broker >= 0) by_leader[broker].insert(id);
  }
  return by_leader;
}

bool ShareRoutes::is_complete() const {
  return std::ranges::all_of(assigned_, [this](const auto& id) { return LeaderOf(id) >= 0; });
}

std::string ShareRoutes::NameOf(const TopicId& topic_id) const {
  const auto found = names_.find(topic_id);
  return found == names_.end() ? "" : found->second;
}

}  // namespace garam::client
