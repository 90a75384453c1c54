// Five brokers and a partition on brokers 1 to 3, with what the controller knows of their replicas.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/metadata/controller/placement.h"
#include "coordinator/metadata/controller/recovery.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {

class RecoveryFixture : public ClusterFixture {
 protected:
  RecoveryFixture() {
    StartNewCluster(5);
    TopicSpec spec{.name = "t"};
    spec.assignments = {{.partition = 0, .replicas = Ids({1, 2, 3})}};
    group_ = Create(spec)->partitions[0].group;
  }

  static std::vector<NodeId> Ids(const std::vector<int32_t>& nodes) {
    std::vector<NodeId> ids;
    for (const int32_t node : nodes) ids.emplace_back(node);
    return ids;
  }
  static NodeIncarnation DiskOf(int32_t node) { return {NodeId(node), BrokerOf(node).incarnation}; }

  const PartitionImage& partition() const { return image_->FindGroup(group_)->image(); }

  ReplicaView View() {
    return {.available = live_,
            .leader = [this](RaftGroupId group) { return LeaderOf(group); },
            .reports = [this](RaftGroupId group) { return reports_[group]; },
            .has_failed = [this](NodeId node, RaftGroupId) { return failed_.contains(node); },
            .running = live_};
  }
  std::pair<NodeId, Term> LeaderOf(RaftGroupId group) const {
    const auto found = leaders_.find(group);
    return found == leaders_.end() ? std::pair(kNoNode, Term(0)) : found->second;
  }

  // The node reports a log without a leader. Its current term is that of its last entry.
  LeaderlessReplica& Report(RaftGroupId group, int32_t node, int32_t last_term,
                            int64_t last_index) {
    return reports_[group][NodeId(node)] = {.group = group,
                                            .term = Term(last_term),
                                            .last_term = Term(last_term),
                                            .last_index = LogIndex(last_index)};
  }

  void Stop(const std::vector<int32_t>& nodes) {
    for (const int32_t node : nodes) live_.erase(NodeId(node));
  }
  void Fence(const std::vector<int32_t>& nodes) {
    Stop(nodes);
    std::vector<NodeIncarnation> disks;
    for (const int32_t node : nodes) disks.push_back(DiskOf(node));
    EXPECT_THAT(Apply(FenceCommand(disks)).outcome, IsOk());
  }
  // The broker joins with an empty disk.
  void Rejoin(int32_t node) {
    BrokerImage broker = NewBroker(node);
    broker.incarnation = Incarnation(static_cast<uint64_t>(2000 + node));
    Register(broker);
  }

  RaftGroupId group_;
  std::map<RaftGroupId, std::pair<NodeId, Term>> leaders_;
  std::map<RaftGroupId, LeaderlessReports> reports_;
  std::set<NodeId> failed_;
};

}  // namespace garam
