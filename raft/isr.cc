#include "raft/isr.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"

namespace garam::raft {

IsrTracker::IsrTracker(NodeId self, Duration lag_max, Duration own_pause)
    : self_(self), lag_max_(lag_max), own_pause_(own_pause) {}

void IsrTracker::Start(const std::vector<NodeId>& replicas, LogIndex last, MonoTime now,
                       bool has_noop) {
  replicas_.clear();
  last_ = last;
  commit_ = last;  // Nobody joins before the no-op is committed.
  inherited_ = has_noop ? last - 1 : last;
  confirmed_ = false;
  settle_by_.reset();
  for (NodeId node : replicas) {
    // No follower lacks anything of an empty log.
    const bool has_log =
        node == self_ || inherited_ <= LogIndex(0) || Mutated(Mutation::kIsrAssumed);
    replicas_[node] = {
        Eligible(node) && has_log, Eligible(node) && !has_log, LogIndex(0), now, last, now, {}};
  }
  ++version_;
  CheckInvariants();
}

void IsrTracker::Confirm(MonoTime now) {
  confirmed_ = true;
  settle_by_ = now + kPromptly;
  for (auto& [node, replica] : replicas_) replica.caught_up_at = now;
  SettleIfNobodyIsAwaited();
  CheckInvariants();
}

void IsrTracker::SettleIfNobodyIsAwaited() {
  if (settle_by_ && std::none_of(replicas_.begin(), replicas_.end(),
                                 [](const auto& replica) { return replica.second.awaited; })) {
    settle_by_.reset();
  }
}

// Visits all replicas, so the calls that follow each append omit it.
void IsrTracker::CheckInvariants() const {
  GARAM_CHECK(confirmed_ || !settle_by_);
  GARAM_CHECK(inherited_ <= commit_, "log end at the election {}, commit index {}",
              inherited_.value(), commit_.value());
  for (const auto& [node, replica] : replicas_) {
    // The leader awaits only followers that are not members yet.
    GARAM_CHECK(!replica.awaited || (!replica.in_sync && node != self_), "node {}", node.value());
    // A replica that counts for min.insync.replicas is reachable, can append, and is in the
    // replication set.
    GARAM_CHECK(!(replica.in_sync || replica.awaited) || Eligible(node), "node {}", node.value());
    GARAM_CHECK(replica.match == LogIndex(0) || replica.match_before_reset == LogIndex(0),
                "node {}", node.value());
  }
}

void IsrTracker::SetReplicas(const std::vector<NodeId>& replicas, MonoTime now) {
  std::map<NodeId, Replica> kept;
  bool changed = false;
  for (NodeId node : replicas) {
    auto found = replicas_.find(node);
    kept[node] = found != replicas_.end() ? found->second
                                          : Replica{false, false, LogIndex(0), now, last_, now, {}};
  }
  for (const auto& [node, replica] : replicas_) {
    changed = changed || (replica.in_sync && !kept.contains(node));
  }
  replicas_ = std::move(kept);
  std::erase_if(not_counted_, [this](NodeId node) { return !replicas_.contains(node); });
  if (changed) ++version_;
  CheckInvariants();
}

void IsrTracker::OnLeaderEnd(LogIndex last, MonoTime now) {
  for (auto& [node, replica] : replicas_) {
    // It had everything until this moment, however long ago the last answer was.
    if (CaughtUp(replica)) replica.caught_up_at = now;
  }
  last_ = last;
}

void IsrTracker::OnCommit(LogIndex commit, MonoTime now) {
  commit_ = std::max(commit_, commit);
  for (auto& [node, replica] : replicas_) Reconsider(node, replica, now);
}

void IsrTracker::OnMatch(NodeId node, LogIndex match, MonoTime now) {
  auto found = replicas_.find(node);
  if (found == replicas_.end()) return;
  Replica& replica = found->second;
  const LogIndex before = std::exchange(replica.match, match);
  if (match < before) {
    replica.goal = before;
    replica.goal_at = replica.caught_up_at;
    replica.caught_up_at = std::min(replica.caught_up_at, now - lag_max_ + kPromptly);
    if (match == LogIndex(0)) replica.match_before_reset = before;
  } else if (match >= replica.goal || CaughtUp(replica)) {
    replica.caught_up_at =
        CaughtUp(replica) ? now : std::max(replica.caught_up_at, replica.goal_at);
    replica.goal = last_;
    replica.goal_at = now;
  }
  // Less than before the reset: the replica has lost entries that it had acknowledged.
  if (match > LogIndex(0) && match < std::exchange(replica.match_before_reset, LogIndex(0))) {
    Remove(replica);
  }
  Reconsider(node, replica, now);
}

void IsrTracker::SetReachable(NodeId node, bool reachable, MonoTime now) {
  if (reachable) {
    unreachable_since_.erase(node);
  } else {
    unreachable_since_.try_emplace(node, now);
  }
  auto found = replicas_.find(node);
  if (found != replicas_.end()) Reconsider(node, found->second, now);
  CheckInvariants();
}

void IsrTracker::SetCanAppend(NodeId node, bool can_append, MonoTime now) {
  cannot_append_[node] = !can_append;
  auto found = replicas_.find(node);
  if (found != replicas_.end()) Reconsider(node, found->second, now);
  CheckInvariants();
}

void IsrTracker::SetCounts(NodeId node, bool counts, MonoTime now) {
  const bool changed = counts ? not_counted_.erase(node) > 0 : not_counted_.insert(node).second;
  auto found = replicas_.find(node);
  if (!changed || found == replicas_.end()) return;
  Reconsider(node, found->second, now);
  CheckInvariants();
}

bool IsrTracker::SetDegraded(std::vector<NodeId> nodes, MonoTime now) {
  if (nodes == degraded_) return false;
  degraded_ = std::move(nodes);
  for (auto& [node, replica] : replicas_) Reconsider(node, replica, now);
  CheckInvariants();
  return true;
}

bool IsrTracker::CanAppend(NodeId node) const {
  if (std::ranges::find(degraded_, node) != degraded_.end()) return false;
  const auto found = cannot_append_.find(node);
  return found == cannot_append_.end() || !found->second;
}

bool IsrTracker::Eligible(NodeId node) const {
  return !unreachable_since_.contains(node) && !not_counted_.contains(node) && CanAppend(node);
}

std::optional<MonoTime> IsrTracker::UnreachableSince(NodeId node) const {
  const auto found = unreachable_since_.find(node);
  return found == unreachable_since_.end() ? std::nullopt : std::optional(found->second);
}

void IsrTracker::Reconsider(NodeId node, Replica& replica, MonoTime now) {
  if (!Eligible(node)) {
    Remove(replica);
  } else if (!replica.in_sync && confirmed_) {
    if (replica.match >= (replica.awaited ? inherited_ : commit_)) {
      // No replica joins without the log as of the election.
      GARAM_CHECK(replica.match >= inherited_, "node {} has {} of {}", node.value(),
                  replica.match.value(), inherited_.value());
      // An awaited replica has shown only that it was caught up at the election.
      if (!std::exchange(replica.awaited, false)) replica.caught_up_at = now;
      replica.in_sync = true;
      ++version_;
    } else if (settled() && replica.match > LogIndex(0)) {
      replica.awaited = false;
    }
  }
  SettleIfNobodyIsAwaited();
}

void IsrTracker::Remove(Replica& replica) {
  replica.awaited = false;
  if (std::exchange(replica.in_sync, false)) ++version_;
}

bool IsrTracker::MayExpire(NodeId node, const Replica& replica) const {
  return node != self_ && (replica.in_sync || replica.awaited) && !CaughtUp(replica);
}

void IsrTracker::Tick(MonoTime now) {
  const std::optional<MonoTime> deadline = NextDeadline();
  if (!deadline || now < *deadline) return;
  const Duration late = now - *deadline;
  if (late > own_pause_) {
    // We slept. The answers of that time are still unread: everybody gets it back, and a bit more.
    for (auto& [node, replica] : replicas_) {
      replica.caught_up_at = std::min(now, replica.caught_up_at + late + own_pause_);
    }
    if (settle_by_) *settle_by_ += late + own_pause_;
    return;
  }
  if (settle_by_ && now >= *settle_by_) settle_by_.reset();
  for (auto& [node, replica] : replicas_) {
    if (MayExpire(node, replica) && now - replica.caught_up_at >= lag_max_) Remove(replica);
  }
  CheckInvariants();
}

std::optional<MonoTime> IsrTracker::NextDeadline() const {
  std::optional<MonoTime> deadline = settle_by_;
  if (!confirmed_) return deadline;
  for (const auto& [node, replica] : replicas_) {
    if (!MayExpire(node, replica)) continue;
    const MonoTime at = replica.caught_up_at + lag_max_;
    deadline = deadline ? std::min(*deadline, at) : at;
  }
  return deadline;
}

std::vector<NodeId> IsrTracker::Members() const {
  std::vector<NodeId> members;
  for (const auto& [node, replica] : replicas_) {
    if (replica.in_sync) members.push_back(node);
  }
  return members;
}

bool IsrTracker::Contains(NodeId node) const {
  auto found = replicas_.find(node);
  return found != replicas_.end() && found->second.in_sync;
}

bool IsrTracker::Awaits(NodeId node) const {
  auto found = replicas_.find(node);
  return found != replicas_.end() && found->second.awaited;
}

size_t IsrTracker::expected_size() const {
  size_t count = 0;
  for (const auto& [node, replica] : replicas_) {
    if (replica.in_sync || replica.awaited) ++count;
  }
  return count;
}

size_t IsrTracker::CountHaving(LogIndex index) const {
  size_t count = 0;
  for (const auto& [node, replica] : replicas_) {
    if (replica.in_sync && replica.match >= index) ++count;
  }
  return count;
}

}  // namespace garam::raft
