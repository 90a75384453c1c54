#include "broker/cluster/nodes/leaderless_table.h"

#include <utility>

#include "raft/digest.h"

namespace garam {
namespace {

uint64_t HashOfReport(const LeaderlessReplica& report) {
  const int64_t fields[] = {
      report.since.value(),      report.term.value(),       report.last_term.value(),
      report.last_index.value(), report.end_offset.value(), report.high_watermark.value(),
      report.was_leader,         report.serves_reads,       report.wants_unclean_election};
  uint64_t hash = raft::Mix64(report.group.value());
  for (const int64_t field : fields) hash = raft::Mix64(hash + static_cast<uint64_t>(field));
  return hash;
}

}  // namespace

bool LeaderlessTable::NodeReports::Set(RaftGroupId group,
                                       const std::optional<LeaderlessReplica>& report) {
  bool served_reads = false;
  if (const auto known = by_group.find(group); known != by_group.end()) {
    hash -= HashOfReport(known->second);
    served_reads = known->second.serves_reads;
    read_only -= served_reads ? 1 : 0;
    by_group.erase(known);
  }
  if (!report) return served_reads;
  hash += HashOfReport(*report);
  read_only += report->serves_reads ? 1 : 0;
  by_group.emplace(group, *report);
  return served_reads;
}

bool LeaderlessTable::Set(NodeId node, RaftGroupId group,
                          const std::optional<LeaderlessReplica>& report) {
  MutexLock lock(mutex_);
  return nodes_[node].Set(group, report);
}

void LeaderlessTable::Replace(NodeId node, const std::vector<LeaderlessReplica>& reports) {
  NodeReports replacement;
  for (const LeaderlessReplica& report : reports) replacement.Set(report.group, report);
  MutexLock lock(mutex_);
  std::swap(nodes_[node], replacement);
}

std::vector<LeaderlessReplica> LeaderlessTable::ReportsBy(NodeId node) const {
  MutexLock lock(mutex_);
  std::vector<LeaderlessReplica> reports;
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return reports;
  for (const auto& [group, report] : found->second.by_group) reports.push_back(report);
  return reports;
}

LeaderlessReports LeaderlessTable::ReportsOf(RaftGroupId group) const {
  MutexLock lock(mutex_);
  LeaderlessReports reports;
  for (const auto& [node, of_node] : nodes_) {
    const auto found = of_node.by_group.find(group);
    if (found != of_node.by_group.end()) reports.emplace(node, found->second);
  }
  return reports;
}

uint64_t LeaderlessTable::HashOf(NodeId node) const {
  MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? 0 : found->second.hash;
}

size_t LeaderlessTable::ReadOnlyCount(NodeId node) const {
  MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? 0 : found->second.read_only;
}

std::vector<RaftGroupId> LeaderlessTable::WantingUncleanElection(
    const std::set<NodeId>& nodes) const {
  MutexLock lock(mutex_);
  std::set<RaftGroupId> groups;
  for (const auto& [node, of_node] : nodes_) {
    if (!nodes.contains(node)) continue;
    for (const auto& [group, report] : of_node.by_group) {
      if (report.wants_unclean_election) groups.insert(group);
    }
  }
  return {groups.begin(), groups.end()};
}

}  // namespace garam
