// The oracle's checks of recoveries (docs/design/recovery.md#separate-histories).
#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "broker/partition/lifecycle/data_partition.h"
#include "raft/limits.h"
#include "tests/sim/checks/oracle.h"

namespace garam::sim {

// The elections of one run raise a term by far less than half of a recovery's step.
int HistoryOf(Term term) {
  return static_cast<int>((int64_t{term.value()} + raft::kRecoveryTermStep / 2) /
                          raft::kRecoveryTermStep);
}

Source SourceOf(const raft::Core& core) {
  return {core.group(), HistoryOf(core.last_term()), HistoryOf(core.term())};
}

Source SourceOf(const Partition& partition) {
  return SourceOf(dynamic_cast<const DataPartition&>(partition).replica().core());
}

std::vector<Oracle::Truth*> Oracle::HistoriesOf(const Source& source) {
  std::vector<Truth*> found;
  for (auto& [history, truth] : groups_[source.group].histories) {
    if (history >= source.first_history && history <= source.last_history) found.push_back(&truth);
  }
  return found;
}

bool Oracle::IsAbandoned(RaftGroupId group, Term term) {
  return options_.recoveries && HistoryOf(term) < groups_[group].histories.rbegin()->first;
}

void Oracle::OnLost(const std::set<NodeId>& nodes) {
  declared_lost_.insert(nodes.begin(), nodes.end());
  for (auto& [group, shared] : groups_) {
    shared.history_at_loss = shared.histories.rbegin()->first;
    shared.best_at_loss = {};
  }
  for (const auto& [replica, view] : views_) {
    const LogIndex end = std::min(view.durable, view.last());
    if (nodes.contains(replica.first) || end == LogIndex(0)) continue;
    std::pair<Term, LogIndex>& best = groups_[replica.second].best_at_loss;
    best = std::max(best, std::pair(view.terms[static_cast<size_t>(end.value() - 1)], end));
  }
}

// Sets the history that the other checks compare the replica with.
void Oracle::FollowHistory(NodeId node, const raft::Core& core, View& view) {
  const Source source = SourceOf(core);
  if (source.last_history == 0 && view.log_history == 0 && view.history == 0) return;
  if (!options_.recoveries) {
    return Fail(node, core.group(), "has the term of a recovery that nobody has asked for");
  }
  if (!groups_[core.group()].histories.contains(source.first_history)) {
    BeginHistory(node, core, view);
  }
  if (std::exchange(view.log_history, source.first_history) != source.first_history) {
    CheckInherited(node, core);
  }
  const int history = HistoryOfCommitted(core);
  if (std::exchange(view.history, history) == history) return;
  // A segment copy may have replaced entries that were committed in the other history.
  const Truth& truth = TruthOf(node, core.group());
  const LogIndex dropped = std::min({core.first_index() - 1, view.last(), truth.frontier()});
  for (size_t at = 0; std::cmp_less(at, dropped.value()); ++at) {
    view.terms[at] = truth.committed[at].term;
  }
}

// The replica is the first to have an entry of its history. Its earlier entries are the log that
// the recovery has chosen. Those that were not committed yet are committed in the new history.
void Oracle::BeginHistory(NodeId node, const raft::Core& core, const View& view) {
  Group& shared = groups_[core.group()];
  const int history = HistoryOf(core.last_term());
  const Truth& before = shared.histories.at(view.history);
  Truth& truth = shared.histories[history];
  truth.may_start = before.may_start;
  for (LogIndex i(1); i <= core.last_index(); i = i + 1) {
    const Term term = TermOf(core, before, view, i);
    if (HistoryOf(term) == history) break;
    const size_t at = truth.inherited.size();
    truth.inherited.push_back(term);
    if (truth.committed.size() == at && before.IsCommitted(i, term)) {
      Extend(node, core.group(), truth, before.committed[at]);
    }
  }
  truth.starts = std::min(before.starts, truth.asked);
  ++recoveries_;
  const std::pair end(truth.inherited.empty() ? Term(0) : truth.inherited.back(),
                      LogIndex(static_cast<int64_t>(truth.inherited.size())));
  world_.Trace(absl::StrCat("node ", node.value(), " recovers group ", core.group().value(),
                            " from entry ", end.second.value(), "; ", before.committed.size(),
                            " were committed"));
  if (end >= shared.best_at_loss) return;
  Fail(node, core.group(),
       absl::StrCat("recovers from entry ", end.second.value(), " of term ", end.first.value(),
                    ", but a survivor has entry ", shared.best_at_loss.second.value(), " of term ",
                    shared.best_at_loss.first.value()));
}

// The earliest of the replica's possible histories that has committed its last committed entry. If
// there is none, the replica commits new entries, which is possible only in its term's history.
int Oracle::HistoryOfCommitted(const raft::Core& core) {
  const Source source = SourceOf(core);
  const LogIndex commit = core.commit_index();
  int found = source.first_history;
  for (const auto& [history, truth] : groups_[core.group()].histories) {
    if (history < source.first_history || history > source.last_history) continue;
    found = history;
    if (commit == LogIndex(0)) break;
    if (truth.IsCommitted(commit, core.terms().TermAt(commit))) break;
  }
  return found;
}

// Histories never merge: a log with an entry of a history begins with exactly the inherited log.
void Oracle::CheckInherited(NodeId node, const raft::Core& core) {
  const int history = HistoryOf(core.last_term());
  const std::vector<Term>& inherited = groups_[core.group()].histories.at(history).inherited;
  for (LogIndex i = std::max(LogIndex(1), core.first_index() - 1); i <= core.last_index();
       i = i + 1) {
    const auto at = static_cast<size_t>(i.value() - 1);
    const Term term = core.terms().TermAt(i);
    if (at < inherited.size() ? term == inherited[at] : HistoryOf(term) == history) continue;
    return Fail(node, core.group(),
                absl::StrCat("entry ", i.value(), " of term ", term.value(),
                             " is not part of the history of term ", core.last_term().value()));
  }
}

void Oracle::CheckSeparation(NodeId node, const GroupMessage& message) {
  if (!options_.recoveries) return;
  int& requested = groups_[message.group].requested_history;
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.message)) {
    requested = std::max(requested, HistoryOf(request->term));
    CheckNotLost(node, message.group, request->term);
  } else if (const auto* reply = std::get_if<raft::VoteReply>(&message.message)) {
    if (reply->granted) CheckNotLost(node, message.group, reply->term);
    if (HistoryOf(reply->term) <= requested) return;
    Fail(node, message.group,
         absl::StrCat("tells term ", reply->term.value(), " to a replica of an earlier history"));
  }
}

void Oracle::CheckNotLost(NodeId node, RaftGroupId group, Term term) {
  if (!declared_lost_.contains(node) || HistoryOf(term) <= groups_[group].history_at_loss) return;
  Fail(node, group,
       absl::StrCat("was declared lost, but votes or leads in term ", term.value(),
                    " of the recovered group"));
}

}  // namespace garam::sim
