// A share consumer's view of the cluster: its assignment, the leaders and their addresses.
//
// Threads: one at a time. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/core/network.h"
#include "client/share/share_delivery.h"
#include "proto/kafka/metadata.h"

namespace garam::client {

class ShareRoutes {
 public:
  using Partitions = std::set<SharePartitionId>;

  void Assign(Partitions partitions) { assigned_ = std::move(partitions); }
  // These ignore a leader of an older epoch than the known one.
  void Learn(const kafka::MetadataResponse& metadata);
  void LearnLeader(const SharePartitionId& id, int32_t broker, int32_t epoch);
  void LearnBroker(int32_t broker, const std::string& host, int32_t port);

  // The assigned partitions by leader. Those without a known leader, address or name are omitted.
  std::map<int32_t, Partitions> ByLeader() const;
  // Whether ByLeader has all assigned partitions.
  bool is_complete() const;

  const std::map<int32_t, Endpoint>& brokers() const { return brokers_; }
  // Empty if the topic is unknown.
  std::string NameOf(const TopicId& topic_id) const;

 private:
  struct Leader {
    int32_t broker = -1;
    int32_t epoch = -1;
  };

  // -1 if the partition cannot be fetched.
  int32_t LeaderOf(const SharePartitionId& id) const;

  Partitions assigned_;
  std::map<SharePartitionId, Leader> leaders_;
  std::map<int32_t, Endpoint> brokers_;
  std::map<TopicId, std::string> names_;
};

}  // namespace garam::client
