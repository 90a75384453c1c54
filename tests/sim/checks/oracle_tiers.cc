// The oracle's checks of tiered partitions: uploads, fetches and searches.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "tests/sim/checks/oracle.h"

namespace garam::sim {
namespace {

// A leader's metadata is up to date when it disables tiering, apart from the time of one request.
constexpr Duration kDisablingDelayMax = std::chrono::seconds(3);

}  // namespace

void Oracle::OnTierConfig(RaftGroupId group, bool is_tiered) {
  MonoTime& until = groups_[group].may_disable_until;
  until = is_tiered ? std::min(until, world_.now() + kDisablingDelayMax) : MonoTime::max();
}

// Disabling deletes the records that are only remote. An unclean leader adopts the log start offset
// of an earlier history.
void Oracle::CheckProposedTier(NodeId node, RaftGroupId group, const storage::TierState& state) {
  world_.Trace(absl::StrCat("node ", node.value(), ", group ", group.value(), " proposes mode ",
                            static_cast<int>(state.mode), ", generation ", state.generation,
                            ", local start ", state.local_start.value(), ", uploaded end ",
                            state.end.value()));
  Truth& truth = TruthOf(node, group);
  Group& shared = groups_[group];
  Raise(truth.may_start, std::min(state.start, AbandonedStart(group)));
  if (state.mode == storage::TierState::Mode::kOn) {
    return Raise(shared.proposed_local_start, state.local_start);
  }
  if (state.mode != storage::TierState::Mode::kDeleting) return;
  const bool is_new =
      std::exchange(shared.disabled_generation, state.generation) != state.generation;
  if (is_new && world_.now() > shared.may_disable_until) {
    return Fail(node, group, "disables tiering, although the topic has it enabled");
  }
  Raise(truth.may_start, std::min(state.start, shared.proposed_local_start));
}

Offset Oracle::AbandonedStart(RaftGroupId group) {
  Offset start;
  for (const auto& [history, truth] : groups_[group].histories) {
    if (&truth != &Latest(group)) Raise(start, truth.asked);
  }
  return start;
}

Term Oracle::EpochAt(RaftGroupId group, Offset offset) {
  const Truth& truth = Latest(group);
  if (offset >= truth.end_offset) return Term(-1);
  return truth.committed[std::prev(truth.index_of.upper_bound(offset))->second].term;
}

// Compaction changes a batch, but keeps its offsets and its epoch.
bool Oracle::HasBatches(const Truth& truth, const std::vector<Bytes>& batches) const {
  return std::ranges::all_of(batches, [&](const Bytes& bytes) {
    const RecordBatchView batch(bytes.data());
    const auto found = truth.index_of.find(batch.base_offset());
    if (found == truth.index_of.end()) return false;
    const Entry& entry = truth.committed[found->second];
    if (!options_.compacted) return entry.hash == Crc32c(bytes.view());
    const uint64_t value = ValueIn(bytes.view());
    return entry.term == batch.leader_epoch() && (value == 0 || value == entry.value);
  });
}

void Oracle::OnUploaded(RaftGroupId group, const std::vector<Bytes>& batches) {
  const Offset end = RecordBatchView(batches.back().data()).next_offset();
  const char* wrong = "its batches are not the committed ones";
  for (const auto& [history, truth] : groups_[group].histories) {
    if (!HasBatches(truth, batches)) continue;
    if (end <= truth.transactions.StableEnd(truth.end_offset)) return;
    wrong = "one of its transactions is open";
  }
  world_.Fail(absl::StrCat("group ", group.value(), ": a segment is uploaded up to offset ",
                           end.value(), ", but ", wrong));
}

void Oracle::OnFetched(const Source& source, Offset from, const ReadResult& read) {
  Offset next = from;
  for (const Bytes& bytes : read.batches) {
    const RecordBatchView batch(bytes.data());
    if (batch.next_offset() <= next || (batch.base_offset() > next && !options_.compacted)) {
      return world_.Fail(absl::StrCat("group ", source.group.value(), ": a fetch returns offset ",
                                      batch.base_offset().value(), " instead of ", next.value()));
    }
    next = batch.next_offset();
  }
  for (const Truth* truth : HistoriesOf(source)) {
    if (HasBatches(*truth, read.batches)) return;
  }
  world_.Fail(absl::StrCat("group ", source.group.value(), ": a fetch from offset ", from.value(),
                           " returns other bytes than were committed"));
}

void Oracle::OnOutOfRange(RaftGroupId group, Offset from) {
  if (from < std::max(log_start(group), AbandonedStart(group))) return;
  world_.Fail(absl::StrCat("group ", group.value(), ": offset ", from.value(),
                           " is out of range, but the log starts at ", log_start(group).value()));
}

// All records of a batch have the same timestamp.
bool Oracle::IsFirstMatch(const Truth& truth, Offset start, const Search& search,
                          const FoundOffset& found) {
  const bool is_found = found.offset >= Offset(0);
  if (is_found) {
    if (found.offset >= truth.end_offset) return false;
    const Entry& entry =
        truth.committed[std::prev(truth.index_of.upper_bound(found.offset))->second];
    // The largest timestamp is searched in whole batches, and the log may start within one.
    if ((search.timestamp_ms ? found.offset : entry.next_offset - 1) < search.start) return false;
    if (entry.max_timestamp_ms != found.timestamp_ms) return false;
    if (found.timestamp_ms < search.timestamp_ms.value_or(0)) return false;
  }
  const int64_t wanted_ms = search.timestamp_ms.value_or(found.timestamp_ms + 1);
  const Offset end = is_found && search.timestamp_ms ? found.offset : search.end;
  for (auto at = truth.index_of.lower_bound(start); at != truth.index_of.end() && at->first < end;
       ++at) {
    if (truth.committed[at->second].max_timestamp_ms >= wanted_ms) return false;
  }
  return true;
}

void Oracle::OnFound(const Source& source, const Search& search, const FoundOffset& found) {
  if (options_.compacted) return;
  // The log start offset may have moved during the search.
  const Offset start = std::max(log_start(source.group), AbandonedStart(source.group));
  for (const Truth* truth : HistoriesOf(source)) {
    if (IsFirstMatch(*truth, start, search, found)) return;
  }
  world_.Fail(absl::StrCat("group ", source.group.value(), ": a search for the timestamp ",
                           search.timestamp_ms ? absl::StrCat(*search.timestamp_ms) : "maximum",
                           " in [", search.start.value(), ", ", search.end.value(),
                           ") wrongly finds offset ", found.offset.value()));
}

}  // namespace garam::sim
