#include "client/backup/tiered/lost_history.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "client/backup/plan.h"
#include "client/requests/truncation.h"

namespace garam::backup {
namespace {

// Without the marker's contents, every loss may have reached back to the log start offset.
std::vector<TermRow> AssumedEpochs(const storage::StartMarker& marker, const Partition& partition) {
  const Term of_snapshot(partition.end.leader_epoch);
  if (!client::MayBeTruncatedBetween(of_snapshot.value(), marker.term.value())) {
    return {{of_snapshot, LogIndex(), Offset(partition.start_offset)}};
  }
  // The log may also have started again, below the snapshot's start.
  const Offset start = std::min(marker.start, Offset(partition.start_offset));
  return {{of_snapshot, LogIndex(), start}, {marker.term, LogIndex(), start}};
}

void LowerLostOffsets(const std::vector<TermRow>& rows, Partition& partition) {
  std::vector<client::EpochStart> starts;
  starts.reserve(rows.size());
  for (const TermRow& row : rows) starts.push_back({row.term.value(), row.first_offset.value()});
  for (auto& [group, committed] : partition.groups) {
    committed.offset = client::LowerToTruncation(starts, committed.offset, committed.leader_epoch);
  }
  // If the snapshot precedes an election, it applies only up to the first offset of the next epoch.
  const auto next =
      std::ranges::upper_bound(rows, Term(partition.end.leader_epoch), {}, &TermRow::term);
  if (partition.end.leader_epoch <= 0 || next == rows.end()) return;
  const int64_t kept_end =
      client::LowerToTruncation(starts, next->first_offset.value(), partition.end.leader_epoch);
  const auto limit = [kept_end](int64_t& offset) { offset = std::min(offset, kept_end); };
  limit(partition.start_offset);
  limit(partition.end.offset);
  limit(partition.uploaded_end);
  for (auto& [group, committed] : partition.groups) limit(committed.offset);
  for (auto& [group, start] : partition.share_starts) limit(start);
}

}  // namespace

std::map<std::string, int64_t> ForgetLostOffsets(const storage::StartMarker& marker,
                                                 const std::optional<TermRows>& epochs,
                                                 Partition& partition) {
  const std::map<std::string, int64_t> before = GroupPositionsOf(partition);
  LowerLostOffsets(epochs ? epochs->rows() : AssumedEpochs(marker, partition), partition);
  std::map<std::string, int64_t> lowered = GroupPositionsOf(partition);
  std::erase_if(lowered, [&](const auto& each) { return each.second == before.at(each.first); });
  return lowered;
}

bool PrecedesLoss(const storage::StartMarker& marker, const Partition& partition) {
  return client::MayBeTruncatedBetween(marker.term.value(), partition.end.leader_epoch);
}

bool IsFromLostHistory(const Topic& topic, const storage::PartitionDirectory& directory,
                       const std::optional<storage::StartMarker>& marker) {
  if (directory.partition >= std::ssize(topic.partitions))
    return directory.group < topic.next_group_in_keys;
  const Partition& partition = topic.partitions[static_cast<size_t>(directory.partition)];
  if (directory.group != partition.group_in_keys) return directory.group < partition.group_in_keys;
  // A leader that has enabled tiering after the snapshot has at least the snapshot's epoch.
  return marker && !HasTrueConfig(topic, kTieringConfig) &&
         marker->term < Term(partition.end.leader_epoch);
}

}  // namespace garam::backup
