// The oracle's checks of compaction, retention and DeleteRecords.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/world/sim_executor.h"

namespace garam::sim {

std::vector<KeyChange> KeyChangesIn(std::string_view batch) {
  std::vector<KeyChange> changes;
  const RecordBatchView header(batch.data());
  if (header.control()) return changes;
  RecordCursor cursor(header.records());
  RecordFields fields;
  for (int32_t i = 0; i < header.record_count() && cursor.Next(fields); ++i) {
    if (!fields.has_key) continue;
    changes.push_back({std::string(fields.key), header.base_offset() + fields.offset_delta,
                       !fields.value.has_value()});
  }
  return changes;
}

// A log may be compacted only below the bound that a leader has announced.
void Oracle::CheckCompaction(NodeId node, const Replica& replica, const View& view) {
  const raft::Core& core = replica.core();
  LogIndex& bound = groups_[replica.group()].compact_before;
  // The replica may have been the leader, and announced a bound, only during this iteration.
  if (core.is_leader() || view.role == raft::Role::kLeader)
    bound = std::max(bound, core.compact_before());
  const LogIndex whole_from = replica.log().whole_from();
  if (whole_from <= std::max(bound, replica.log().first_index()) ||
      replica.group() == kMetadataGroup)
    return;
  Fail(node, replica.group(),
       absl::StrCat("is compacted up to ", whole_from.value(), ", but its leaders allowed only ",
                    bound.value()));
}

std::map<std::string, Offset> Oracle::LiveKeys(RaftGroupId group) {
  std::map<std::string, Offset> expected;
  const Truth& truth = Latest(group);
  for (const Entry& entry : truth.committed) {
    if (truth.transactions.StatusOf(entry.base_offset) == BatchStatus::kAborted) continue;
    for (const KeyChange& change : entry.changes) change.ApplyTo(expected);
  }
  return expected;
}

void Oracle::CheckLive(NodeId node, RaftGroupId group, const std::map<std::string, Offset>& live) {
  const std::map<std::string, Offset> expected = LiveKeys(group);
  if (live == expected) return;
  std::string differences;
  for (const auto& [key, offset] : expected) {
    const auto found = live.find(key);
    if (found != live.end() && found->second == offset) continue;
    absl::StrAppend(&differences, " ", key, " at ",
                    found == live.end() ? -1 : found->second.value(), " not ", offset.value());
  }
  for (const auto& [key, offset] : live) {
    if (!expected.contains(key))
      absl::StrAppend(&differences, " ", key, " reappeared at ", offset.value());
  }
  Fail(node, group, absl::StrCat("the latest values of these keys are wrong:", differences));
}

void Oracle::OnTrim(RaftGroupId group, Offset start) {
  for (auto& [history, truth] : groups_[group].histories) Raise(truth.may_start, start);
}

void Oracle::OnTrimmed(const Source& leader, Offset start) {
  for (Truth* truth : HistoriesOf(leader)) Raise(truth->starts, start);
}

void Oracle::CheckStartCommitted(NodeId node, const Replica& replica) {
  const Offset start = replica.log().start_offset();
  // A replica that has deleted records keeps its log start offset after a recovery.
  Source source = SourceOf(replica.core());
  source.first_history = 0;
  for (const Truth* truth : HistoriesOf(source)) {
    if (start <= truth->asked && start <= replica.log().next_offset()) return;
  }
  Fail(node, replica.group(),
       absl::StrCat("the log starts at ", start.value(), ", which is not committed"));
}

void Oracle::CheckStart(RaftGroupId group, Offset start) {
  const Truth& truth = Latest(group);
  if (start >= truth.starts && start <= truth.may_start) return;
  world_.Fail(absl::StrCat("group ", group.value(), ": the log starts at ", start.value(),
                           ", but should start between ", truth.starts.value(), " and ",
                           truth.may_start.value()));
}

// A proposed log start offset must not exceed the committed offsets. The records below it must have
// been deleted by a client, or be past their retention.
void Oracle::CheckAsked(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index) {
  Truth& truth = TruthOf(node, group);
  const Entry& entry = groups_[group].seen.at(Key(index, core.terms().TermAt(index)));
  if (entry.tier != nullptr) CheckProposedTier(node, group, *entry.tier);
  const Offset start = entry.start;
  world_.Trace(absl::StrCat("node ", node.value(), ", group ", group.value(),
                            " proposes log start ", start.value()));
  if (start > truth.end_offset) {
    return Fail(node, group,
                absl::StrCat("proposes log start ", start.value(),
                             ", but the committed offsets end at ", truth.end_offset.value()));
  }
  if (start <= truth.may_start) return;
  if (start > truth.transactions.StableEnd(truth.end_offset)) {
    return Fail(node, group,
                absl::StrCat("proposes log start ", start.value(), ", above an open transaction"));
  }
  if (!MayGo(truth, core, index, start)) {
    return Fail(node, group,
                absl::StrCat("proposes log start ", start.value(),
                             ", which drops records that must be retained"));
  }
  Raise(truth.may_start, start);
}

// True if retention allowed this log start offset when the entry at `index` was created.
bool Oracle::MayGo(const Truth& truth, const raft::Core& core, LogIndex index, Offset start) {
  const Group& shared = groups_[core.group()];
  const int64_t now_ms = kWallStartMs + world_.now_us() / 1000;
  bool is_expired = options_.retention_ms >= 0 || options_.compacted;
  int64_t kept = kAroundSegment;
  // A segment that compaction has emptied has no timestamp, and may be deleted at once.
  std::set<Offset> live;
  if (options_.compacted) {
    for (const auto& [key, offset] : LiveKeys(core.group())) live.insert(offset);
  }
  // Above its commit index, a deposed leader's log may differ from the committed one.
  const LogIndex same = std::min(truth.frontier(), core.commit_index());
  for (LogIndex i(1); i < index; i = i + 1) {
    const Entry* entry = nullptr;
    if (i <= same) {
      entry = &truth.committed[static_cast<size_t>(i.value() - 1)];
    } else if (const auto seen = shared.seen.find(Key(i, core.terms().TermAt(i)));
               seen != shared.seen.end()) {
      entry = &seen->second;
    }
    if (entry == nullptr) continue;
    const bool is_dropped = entry->kind == EntryKind::kBatch && entry->next_offset <= start;
    const bool was_dropped = is_dropped && entry->next_offset <= truth.may_start;
    kept = is_dropped ? kAroundSegment : kept + entry->bytes;
    if (!is_dropped || was_dropped) continue;
    if (options_.compacted &&
        live.lower_bound(entry->base_offset) == live.lower_bound(entry->next_offset))
      continue;
    if (options_.retention_ms < 0 || now_ms - entry->max_timestamp_ms <= options_.retention_ms)
      is_expired = false;
  }
  return is_expired || (options_.retention_bytes >= 0 && kept >= options_.retention_bytes);
}

}  // namespace garam::sim
