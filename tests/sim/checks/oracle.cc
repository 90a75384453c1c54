#include "tests/sim/checks/oracle.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "common/types/expire_producers.h"
#include "common/types/log_start.h"
#include "storage/format/frame.h"
#include "tests/sim/world/sim_executor.h"

namespace garam::sim {

uint64_t ValueIn(std::string_view batch) {
  // The producers write "value=<number>#" before whatever else they write.
  constexpr std::string_view kMark = "value=";
  const std::string_view records = RecordBatchView(batch.data()).records();
  const size_t mark = records.find(kMark);
  if (mark == std::string_view::npos) return 0;
  return std::strtoull(std::string(records.substr(mark + kMark.size(), 20)).c_str(), nullptr, 10);
}

Oracle::Entry Oracle::Describe(const LogEntry& entry) const {
  Entry described;
  described.term = entry.term;
  described.kind = entry.kind;
  described.hash = Crc32c(entry.bytes.view());
  if (entry.kind == EntryKind::kBatch) {
    const RecordBatchView batch(entry.bytes.data());
    described.base_offset = batch.base_offset();
    described.next_offset = batch.next_offset();
    described.value = ValueIn(entry.bytes.view());
    described.sent = ProducerBatch::Of(batch);
    if (options_.keeps_batches) described.batch = Bytes::Copy(entry.bytes.view());
    if (options_.compacted) described.changes = KeyChangesIn(entry.bytes.view());
    described.max_timestamp_ms = batch.max_timestamp_ms();
    described.bytes = static_cast<int64_t>(batch.size_bytes());
    return described;
  }
  described.bytes = static_cast<int64_t>(storage::kPrivateFrameBytes + entry.bytes.size());
  if (entry.kind == EntryKind::kRoll) described.bytes += kAroundSegment;
  if (entry.kind == EntryKind::kSetLogStart) {
    described.tier = storage::DecodeTierState(entry.bytes.view());
    described.start = described.tier != nullptr
                          ? described.tier->start
                          : DecodeLogStart(entry.bytes.view()).value_or(Offset(0));
  } else if (entry.kind == EntryKind::kExpireProducers) {
    described.before = DecodeExpireProducers(entry.bytes.view()).value_or(LogIndex(0));
  }
  return described;
}

void Oracle::Fail(NodeId node, RaftGroupId group, const std::string& what) {
  world_.Fail(absl::StrCat("node ", node.value(), ", group ", group.value(), ": ", what));
}

// Most turns change nothing of most replicas. A log with the same end has not changed below it.
bool Oracle::IsAsSeen(const raft::Core& core, const View& view) {
  return !view.fresh && view.member_id == core.incarnation() && view.term == core.term() &&
         view.role == core.role() && view.commit == core.commit_index() &&
         view.durable == core.durable_index() && view.written == core.written_index() &&
         view.last() == core.last_index() &&
         (view.terms.empty() || view.terms.back() == core.terms().TermAt(view.last())) &&
         view.configuration == core.configuration();
}

void Oracle::Check(NodeId node, const Replica& replica) {
  const raft::Core& core = replica.core();
  const RaftGroupId group = replica.group();
  if (deleted_.contains(group)) return;
  View& view = views_[{node, group}];
  view.was_hung = core.IsHung(node) || (view.was_hung && core.has_ready());
  if (core.is_leader()) CheckMatches(node, group, core, view);
  if (options_.compacted) CheckCompaction(node, replica, view);
  if (IsAsSeen(core, view)) return;
  if (view.member_id != core.incarnation() && view.member_id != Incarnation(0)) OnLeft(node, group);
  view.member_id = core.incarnation();
  FollowHistory(node, core, view);
  if (view.fresh) CheckRestart(node, group, core, view);
  if (core.commit_index() > core.last_index() || core.durable_index() > core.written_index() ||
      core.written_index() > core.last_index()) {
    Fail(node, group, "commit, durable, written and last index are out of order");
  }
  if (core.term() < view.term) Fail(node, group, "the term decreased");
  view.term = core.term();
  CheckLog(node, group, core, view);
  view.durable = core.durable_index();
  view.written = core.written_index();
  CheckCommit(node, group, core, view);
  for (LogIndex index : std::exchange(asked_, {})) CheckAsked(node, group, core, index);
  if (group != kMetadataGroup) CheckStartCommitted(node, replica);
  CheckInForce(node, group, core);
  CheckRole(node, group, core, view);
  if (!(view.configuration == core.configuration())) {
    view.configuration = core.configuration();
    if (core.is_leader() && view.configuration.witness) {
      world_.Trace(absl::StrCat("node ", node.value(), " leads group ", group.value(),
                                " with witness ", view.configuration.witness->node.value(),
                                ", without ", view.configuration.witness->excluded.value()));
    }
  }
  view.configuration_index = core.configuration_index();
}

void Oracle::KeepNewEntries(NodeId node, const Replica& replica) {
  const raft::Core& core = replica.core();
  if (!core.is_leader() || deleted_.contains(replica.group())) return;
  const LogIndex checked = views_[{node, replica.group()}].last();
  for (LogIndex i = core.last_index(); i > checked && core.tail().Has(i); i = i - 1) {
    const LogEntry& entry = core.tail().At(i);
    groups_[replica.group()].kept.try_emplace(Key(i, entry.term), entry);
  }
}

// What a log no longer has is committed; it may have been only in this turn.
Term Oracle::TermOf(const raft::Core& core, const Truth& truth, const View& view, LogIndex index) {
  if (index >= core.first_index() - 1) return core.terms().TermAt(index);
  const auto at = static_cast<size_t>(index.value() - 1);
  if (at < truth.committed.size()) return truth.committed[at].term;
  return at < view.terms.size() ? view.terms[at] : Term(0);
}

// A node comes back with what it had promised.
void Oracle::CheckRestart(NodeId node, RaftGroupId group, const raft::Core& core, View& view) {
  if (rotten_.contains({node, group}) && core.in_doubt()) OnLeft(node, group);
  view.fresh = false;
  if (core.term() < view.term_promised)
    Fail(node, group, "a term that was sent to a peer is lost after a restart");
  const Truth& truth = TruthOf(node, group);
  LogIndex kept = view.after_power ? view.durable : view.written;
  // A copy took the place of the log as the process ended: it has nothing that is not committed.
  if (core.first_index() > view.commit + 1) kept = std::min(kept, view.commit);
  const bool lossless = !view.after_power || durable_counts(group);
  for (LogIndex i(1); i <= kept && lossless; i = i + 1) {
    const Term term = view.terms[static_cast<size_t>(i.value() - 1)];
    if (i > core.last_index()) {
      // A later leader may have truncated the log while it was being opened.
      if (core.leader() != kNoNode && core.term() > term && !truth.IsCommitted(i, term)) break;
      Fail(node, group,
           absl::StrCat("the log ends at ", core.last_index().value(),
                        " after a restart, but had entry ", kept.value()));
      break;
    }
    if (TermOf(core, truth, view, i) == term) continue;
    // What a leader sent while the log was being opened may have replaced the rest at once.
    if ((core.leader() != kNoNode || core.term() > view.term) && i > view.commit) break;
    Fail(node, group, absl::StrCat("entry ", i.value(), " has another term after a restart"));
    break;
  }
  view.terms.clear();
  Group& shared = groups_[group];
  for (LogIndex i(1); i <= core.last_index(); i = i + 1) {
    view.terms.push_back(TermOf(core, truth, view, i));
    // A leader may have appended the entry in the turn in which it closed its log.
    if (const auto last_turn = shared.kept.extract(Key(i, view.terms.back()))) {
      shared.seen.try_emplace(last_turn.key(), Describe(last_turn.mapped()));
    }
  }
  // The only voter after a recovery commits its own entries when it starts. CheckCommit adds those.
  view.commit = std::min(core.commit_index(), truth.frontier());
  view.term = core.term();
  view.role = raft::Role::kFollower;
  view.after_power = false;
}

// Log matching: the same index and term is the same entry, on whatever node.
void Oracle::CheckLog(NodeId node, RaftGroupId group, const raft::Core& core, View& view) {
  const LogIndex last = core.last_index();
  if (last < view.commit) Fail(node, group, "truncated below the commit index");
  if (last < view.last()) view.terms.resize(static_cast<size_t>(last.value()));
  const Truth& truth = TruthOf(node, group);
  Group& shared = groups_[group];
  // From the end: what is below an entry of a term that was there before has not changed.
  std::vector<std::pair<LogIndex, Term>> changed;
  for (LogIndex i = last; i > view.commit; i = i - 1) {
    const Term term = TermOf(core, truth, view, i);
    if (i <= view.last() && view.terms[static_cast<size_t>(i.value() - 1)] == term) break;
    changed.emplace_back(i, term);
  }
  if (core.configuration_index() > last) Fail(node, group, "a configuration is not in the log");
  if (changed.empty()) return;
  view.terms.resize(static_cast<size_t>(last.value()));
  for (const auto& [index, term] : changed) {
    view.terms[static_cast<size_t>(index.value() - 1)] = term;
    const auto kept = shared.kept.extract(Key(index, term));
    if (!core.tail().Has(index) && kept.empty()) continue;
    const Entry entry = Describe(kept.empty() ? core.tail().At(index) : kept.mapped());
    auto [found, added] = shared.seen.try_emplace(Key(index, term), entry);
    if (!added && found->second.hash != entry.hash) {
      Fail(node, group,
           absl::StrCat("entry ", index.value(), " of term ", term.value(),
                        " differs from another node's"));
    }
    if (!core.tail().Has(index)) continue;
    if (entry.kind == EntryKind::kConfiguration) CheckConfiguration(node, group, core, index);
    if (added && entry.kind == EntryKind::kSetLogStart) asked_.push_back(index);
  }
}

// The members of a configuration entry, whoever its replication set leaves out.
raft::Configuration Oracle::MembersIn(const LogEntry& entry) {
  raft::Configuration members = *raft::Configuration::Decode(entry.bytes.view());
  if (members.witness) members.witness->excluded = kNoNode;
  if (members.outgoing_witness) members.outgoing_witness->excluded = kNoNode;
  return members;
}

// The latest one in the log is in force, committed or not; and a leader makes one with other
// members only when the last is committed.
void Oracle::CheckConfiguration(NodeId node, RaftGroupId group, const raft::Core& core,
                                LogIndex index) {
  if (core.configuration_index() < index)
    Fail(node, group, "the latest configuration is not in effect");
  if (!core.is_leader() || core.terms().TermAt(index) != core.term()) return;
  for (LogIndex i = index - 1; i > core.commit_index(); i = i - 1) {
    // A recovery replaces the configuration, whether or not that is committed.
    if (HistoryOf(core.terms().TermAt(i)) != HistoryOf(core.term())) return;
    if (core.tail().Has(i) && core.tail().At(i).kind == EntryKind::kConfiguration) {
      if (MembersIn(core.tail().At(i)) == MembersIn(core.tail().At(index))) return;
      Fail(node, group,
           absl::StrCat("configurations ", i.value(), " and ", index.value(),
                        " are both uncommitted"));
    }
  }
}

// What a leader knows of a follower only grows, until it starts over with it.
void Oracle::CheckMatches(NodeId node, RaftGroupId group, const raft::Core& core, View& view) {
  for (const auto& [peer, progress] : core.progress()) {
    Match& seen = view.matches[peer];
    const bool same = seen.term == core.term() && seen.session == progress.session;
    if (same && (progress.written < seen.written || progress.durable < seen.durable)) {
      Fail(node, group, absl::StrCat("the match index of node ", peer.value(), " decreased"));
    }
    seen = {core.term(), progress.session, progress.written, progress.durable};
  }
}

// What is in force was read from the log: what is committed at its index is a configuration.
void Oracle::CheckInForce(NodeId node, RaftGroupId group, const raft::Core& core) {
  const LogIndex index = core.configuration_index();
  if (index == LogIndex(0) || index > core.commit_index()) return;
  const auto at = static_cast<size_t>(index.value() - 1);
  const std::vector<Entry>& committed = TruthOf(node, group).committed;
  if (at < committed.size() && committed[at].kind != EntryKind::kConfiguration) {
    Fail(node, group,
         absl::StrCat("entry ", index.value(), " is in effect as a configuration, but is not one"));
  }
}

// State machine safety: nobody commits two different entries at one index.
void Oracle::CheckCommit(NodeId node, RaftGroupId group, const raft::Core& core, View& view) {
  const LogIndex commit = core.commit_index();
  if (commit < view.commit) Fail(node, group, "the commit index decreased");
  const Truth& truth = TruthOf(node, group);
  for (LogIndex i = view.commit + 1; i <= commit; i = i + 1) {
    if (i > truth.frontier()) {
      Commit(node, group, core, i);
    } else if (truth.committed[static_cast<size_t>(i.value() - 1)].term !=
               TermOf(core, truth, view, i)) {
      Fail(node, group, absl::StrCat("commits a conflicting entry at index ", i.value()));
    }
    if (world_.failed()) return;
  }
  view.commit = commit;
}

void Oracle::Commit(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index) {
  Truth& truth = TruthOf(node, group);
  const Term term = TermOf(core, truth, views_[{node, group}], index);
  auto seen = groups_[group].seen.find(Key(index, term));
  if (seen == groups_[group].seen.end()) {
    return Fail(node, group,
                absl::StrCat("commits entry ", index.value(), " that no replica has written"));
  }
  Entry& entry = seen->second;
  entry.committed_in = core.term();
  Extend(node, group, truth, entry);
  ++committed_entries_;
  CheckQuorum(node, group, core, index, term);
}

// Adds the next committed entry to a history.
void Oracle::Extend(NodeId node, RaftGroupId group, Truth& truth, const Entry& entry) {
  if (entry.kind == EntryKind::kBatch) {
    if (entry.base_offset != truth.end_offset) {
      return Fail(node, group,
                  absl::StrCat("commits offset ", entry.base_offset.value(),
                               ", but the next offset is ", truth.end_offset.value()));
    }
    CheckSequence(node, group, truth, entry);
    truth.index_of[entry.base_offset] = truth.committed.size();
    truth.end_offset = entry.next_offset;
    truth.transactions.Apply(entry.sent, entry.value);
    if (world_.tracing() && entry.sent.step != TransactionStep::kNone) {
      static constexpr std::array kSteps = {"", "value ", "commit ", "abort "};
      world_.Trace(absl::StrCat("group ", group.value(), " has at ", entry.base_offset.value(), " ",
                                kSteps[static_cast<size_t>(entry.sent.step)], entry.value,
                                " of producer ", entry.sent.producer_id, " in epoch ",
                                entry.sent.epoch));
    }
  }
  if (entry.kind == EntryKind::kSetLogStart) Raise(truth.asked, entry.start);
  if (entry.tier != nullptr) truth.tier = entry.tier;
  if (entry.kind == EntryKind::kExpireProducers) {
    for (auto& [id, sender] : truth.senders) sender.known &= sender.last >= entry.before;
  }
  truth.committed.push_back(entry);
}

// What an idempotent producer sends is in the log once, and in its order, beginning anew with each
// epoch. One that was forgotten may repeat itself, and leaves nothing out.
void Oracle::CheckSequence(NodeId node, RaftGroupId group, Truth& truth, const Entry& entry) {
  const LogIndex index = truth.frontier() + 1;
  const ProducerBatch& sent = entry.sent;
  if (!sent.idempotent() || may_lose(group)) return;
  Sender& sender = truth.senders[sent.producer_id];
  if (sender.known && sent.epoch < sender.epoch) {
    Fail(node, group,
         absl::StrCat("epoch ", sent.epoch, " of producer ", sent.producer_id,
                      " is committed after its epoch ", sender.epoch));
  }
  if (sent.epoch != sender.epoch) sender = {sent.epoch, 0, index, true};
  sender.last = index;
  if (sent.base_sequence < 0) return;
  const bool fits =
      sender.known ? sent.base_sequence == sender.next : sent.base_sequence <= sender.next;
  if (!fits) {
    Fail(node, group,
         absl::StrCat("sequence ", sent.base_sequence,
                      " of a producer is committed, but the next one was ", sender.next));
  }
  sender.next = sent.base_sequence + sent.last_offset_delta + 1;
  sender.known = true;
}

bool Oracle::Has(NodeId node, RaftGroupId group, LogIndex index, Term term) const {
  for (const auto* views : {&views_, &lost_, &left_}) {
    // A recovery closes a replica although its last acknowledgement may still be in flight.
    if (views == &left_ && !options_.recoveries) continue;
    const auto found = views->find({node, group});
    if (found != views->end() && Has(found->second, group, index, term)) return true;
  }
  return false;
}

bool Oracle::Has(const View& view, RaftGroupId group, LogIndex index, Term term) const {
  const LogIndex end = durable_counts(group) ? view.durable : view.written;
  return index <= end && index <= view.last() &&
         view.terms[static_cast<size_t>(index.value() - 1)] == term;
}

// At its first commit an entry is on the disks of a quorum, those of dead nodes included.
void Oracle::CheckQuorum(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index,
                         Term term) {
  if (!durable_counts(group) && !lost_power_.empty()) return;  // What they had is gone.
  auto is_quorum = [&](const raft::Configuration& configuration, LogIndex at) {
    std::set<NodeId> told;
    for (const auto& [witness, incarnation] : configuration.Witnesses()) {
      const auto found = told_.find({witness, group});
      if (found != told_.end() && found->second >= std::pair(term, at)) told.insert(witness);
    }
    return configuration.QuorumIndex(
               [&](NodeId member) { return Has(member, group, index, term) ? index : LogIndex(0); },
               told) >= index;
  };
  // The one that this turn began with may be what it was committed under.
  const View& before = views_[{node, group}];
  if (!is_quorum(core.configuration(), core.configuration_index()) &&
      !is_quorum(before.configuration, before.configuration_index)) {
    Fail(node, group,
         absl::StrCat("entry ", index.value(), " of term ", term.value(),
                      " is committed, but not on a quorum of disks"));
  }
}

// Election safety and leader completeness.
void Oracle::CheckRole(NodeId node, RaftGroupId group, const raft::Core& core, View& view) {
  const raft::Role before = std::exchange(view.role, core.role());
  if (core.role() != raft::Role::kLeader) return;
  CheckNotLost(node, group, core.term());
  const Truth& truth = TruthOf(node, group);
  auto [leader, added] = groups_[group].leaders.try_emplace(core.term(), node);
  if (leader->second != node) {
    return Fail(node, group,
                absl::StrCat("term ", core.term().value(), " has two leaders; the other is node ",
                             leader->second.value()));
  }
  if (before == raft::Role::kLeader && !added) return;
  world_.Trace(absl::StrCat("node ", node.value(), " leads group ", group.value(), " in term ",
                            core.term().value()));
  if (may_lose(group)) return;
  for (size_t i = 0; i < truth.committed.size(); ++i) {
    const LogIndex index(static_cast<int64_t>(i) + 1);
    // One that was stopped may learn late of the votes for an older term.
    if (truth.committed[i].committed_in > core.term()) continue;
    if (index > core.last_index() || TermOf(core, truth, view, index) != truth.committed[i].term) {
      return Fail(node, group,
                  absl::StrCat("leads term ", core.term().value(), " without the committed entry ",
                               index.value()));
    }
  }
}

void Oracle::OnEnded(NodeId node, bool power) {
  if (power) lost_power_.insert(node);
  for (auto view = views_.lower_bound({node, RaftGroupId(0)});
       view != views_.end() && view->first.first == node; ++view) {
    view->second.fresh = true;
    view->second.role = raft::Role::kFollower;
    if (!power) continue;
    view->second.after_power = true;
    view->second.written = view->second.durable;
  }
}

bool Oracle::HasUnopenedWrites(NodeId node) const {
  return std::ranges::any_of(views_, [&](const auto& entry) {
    const auto& [replica, view] = entry;
    return replica.first == node && !deleted_.contains(replica.second) && view.fresh &&
           view.written > view.durable;
  });
}

void Oracle::OnWiped(NodeId node) {
  ++disks_[node];
  declared_lost_.erase(node);
  for (auto view = views_.lower_bound({node, RaftGroupId(0)});
       view != views_.end() && view->first.first == node;) {
    stored_.erase(view->first);
    lost_[view->first] = view->second;
    view = views_.erase(view);
  }
}

void Oracle::OnLeft(NodeId node, RaftGroupId group) {
  View& view = views_[{node, group}];
  if (rotten_.erase({node, group}) > 0) lost_[{node, group}] = view;
  left_[{node, group}] = view;
  // What it voted stays; its log does not.
  const Term promised = view.term_promised;
  view = View{};
  view.term_promised = promised;
}

void Oracle::OnAcked(RaftGroupId group, Offset offset, uint64_t value, int min_isr) {
  // The leader of an abandoned history acknowledges records until it learns of the recovery.
  const Entry* entry = nullptr;
  LogIndex index;
  for (const auto& [history, truth] : groups_[group].histories) {
    const auto found = truth.index_of.find(offset);
    if (found == truth.index_of.end() || truth.committed[found->second].value != value) continue;
    entry = &truth.committed[found->second];
    index = LogIndex(static_cast<int64_t>(found->second) + 1);
  }
  if (entry == nullptr) {
    return world_.Fail(absl::StrCat(
        "group ", group.value(), ": value ", value, " is acknowledged at offset ", offset.value(),
        ", but not committed there; the committed offsets end at ", end_offset(group).value()));
  }
  if (!durable_counts(group) && !lost_power_.empty()) return;
  int have = 0;
  const Term term = entry->term;
  for (int i = 1; i <= options_.nodes; ++i) {
    // A leader that was stopped for a while may say so after others have left the group.
    const auto left = left_.find({NodeId(i), group});
    const bool had = left != left_.end() && Has(left->second, group, index, term);
    if (had || Has(NodeId(i), group, index, term)) ++have;
  }
  if (have < min_isr) {
    world_.Fail(absl::StrCat("group ", group.value(), ": offset ", offset.value(),
                             " is acknowledged, but on only ", have, " disks"));
  }
}

std::string Oracle::ViolationInRead(const Truth& truth, Offset offset, uint64_t value,
                                    Offset high_watermark) const {
  if (high_watermark > truth.end_offset || offset >= truth.end_offset) {
    return absl::StrCat("a read shows offset ", offset.value(), " and high watermark ",
                        high_watermark.value(), ", but the committed offsets end at ",
                        truth.end_offset.value());
  }
  const auto found = truth.index_of.find(offset);
  const bool dropped = options_.compacted && value == 0;
  if (found != truth.index_of.end() && (truth.committed[found->second].value == value || dropped)) {
    return "";
  }
  return absl::StrCat("offset ", offset.value(), " is read with value ", value,
                      ", but another value was committed");
}

void Oracle::OnRead(const Source& source, Offset offset, uint64_t value, Offset high_watermark) {
  std::string wrong = "a replica serves records of a history that has not begun";
  for (const Truth* truth : HistoriesOf(source)) {
    wrong = ViolationInRead(*truth, offset, value, high_watermark);
    if (wrong.empty()) return;
  }
  world_.Fail(absl::StrCat("group ", source.group.value(), ": ", wrong));
}

void Oracle::OnReadCommitted(const Source& source, const ReadResult& read) {
  if (may_lose(source.group)) return;
  std::string wrong = "a replica serves records of a history that has not begun";
  for (const Truth* truth : HistoriesOf(source)) {
    wrong = truth->transactions.ViolationIn(read, truth->end_offset);
    if (wrong.empty()) return;
  }
  world_.Fail(absl::StrCat("group ", source.group.value(), ": ", wrong));
}

LogIndex Oracle::frontier(RaftGroupId group) const {
  auto found = groups_.find(group);
  return found == groups_.end() ? LogIndex(0) : found->second.histories.rbegin()->second.frontier();
}

Offset Oracle::end_offset(RaftGroupId group) const {
  auto found = groups_.find(group);
  return found == groups_.end() ? Offset(0) : found->second.histories.rbegin()->second.end_offset;
}

std::string_view Oracle::BatchWith(RaftGroupId group, Offset offset) {
  const Truth& truth = Latest(group);
  if (offset < Offset(0) || offset >= truth.end_offset) return {};
  return truth.committed[std::prev(truth.index_of.upper_bound(offset))->second].batch.view();
}

bool Oracle::Settled(NodeId node, RaftGroupId group) const {
  auto found = views_.find({node, group});
  if (found == views_.end() || found->second.fresh) return false;
  const View& view = found->second;
  const auto shared = groups_.find(group);
  if (shared != groups_.end() && view.history != shared->second.histories.rbegin()->first) {
    return false;
  }
  return view.commit == frontier(group) && view.last() == view.commit &&
         view.durable <= view.last();
}

bool Oracle::may_lose(RaftGroupId group) const {
  return !durable_counts(group) && 2 * static_cast<int>(lost_power_.size()) >= options_.nodes;
}

}  // namespace garam::sim
