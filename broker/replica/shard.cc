#include "broker/replica/shard.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

// Draining so many replicas takes a few milliseconds.
constexpr size_t kIdleReplicasPerTurn = 128;

// A follower with the same limits takes full windows from several leaders without refusing any.
size_t CatchUpWindowBytes(const TailMemory::Limits& limits) {
  constexpr size_t kWindowBytesMax = size_t{8} << 20;
  return std::min(limits.unwritten_bytes_max / 4, kWindowBytesMax);
}

size_t EntryBytes(const raft::Message& message) {
  const auto* const append = std::get_if<raft::Append>(&message);
  return append == nullptr ? 0 : PayloadBytes(append->entries);
}

}  // namespace

Shard::Shard(ShardEnv env)
    : env_(std::move(env)),
      random_(env_.random_seed),
      batch_cache_(env_.batch_cache_bytes),
      copy_pacer_(env_.copy_bytes_per_second),
      tail_memory_(env_.tail_limits),
      catch_up_windows_(CatchUpWindowBytes(env_.tail_limits)),
      hard_state_store_(env_.kv),
      hard_states_(
          env_.executor, env_.pool, env_.clock,
          [this](const HardStateWriter::Records& records) { return Store(records); },
          env_.on_fatal),
      witnesses_(
          {env_.executor, env_.pool, hard_state_store_, hard_states_, env_.incarnation, env_.exists,
           [this](RaftGroupId group, raft::Outgoing reply) { Send(group, std::move(reply)); },
           env_.partition_name}) {
  table_.NodeStarted(env_.self, now());
}

Shard::~Shard() = default;

// On the pool.
absl::Status Shard::Store(const HardStateWriter::Records& records) {
  if (!records.states.empty() || !records.witnesses.empty()) {
    RETURN_IF_ERROR(hard_state_store_.Save(records.states, records.witnesses));
  }
  if (records.unflushed.empty()) return absl::OkStatus();
  return hard_state_store_.SaveUnflushed(records.unflushed, env_.boot_id);
}

void Shard::Add(Replica* replica) {
  replicas_[replica->group()] = replica;
  table_.Add(replica->core(), now());
  for (EarlyMessages::Early& early : early_.Take(replica->group(), now())) {
    replica->Step(early.from, std::move(early.message.message));
  }
}

void Shard::Remove(Replica* replica) {
  auto found = replicas_.find(replica->group());
  if (found == replicas_.end() || found->second != replica) return;
  replicas_.erase(found);
  table_.Remove(replica->group());
  std::erase(dirty_, replica);
  still_led_.erase(replica->group());
}

Replica* Shard::Find(RaftGroupId group) const {
  auto found = replicas_.find(group);
  return found == replicas_.end() ? nullptr : found->second;
}

void Shard::MarkDirty(const std::vector<RaftGroupId>& groups) {
  for (RaftGroupId group : groups) {
    if (Replica* replica = Find(group)) replica->MarkDirty();
  }
}

// The loss or return of a broker changes thousands of groups at once. The idle ones are spread over
// several turns, so that they do not delay the active ones.
bool Shard::MarkDirty(Replica* replica) {
  ScheduleTurnEnd();
  if (replica->IsActive() || idle_in_turn_++ < kIdleReplicasPerTurn) {
    dirty_.push_back(replica);
    return true;
  }
  if (in_backlog_.insert(replica->group()).second) backlog_.push_back(replica->group());
  return false;
}

// EndTurn may run many times in one iteration of the event loop, but this runs only once.
void Shard::TakeFromBacklog() {
  idle_in_turn_ = 0;
  while (!backlog_.empty() && idle_in_turn_ < kIdleReplicasPerTurn) {
    const RaftGroupId group = backlog_.front();
    backlog_.pop_front();
    in_backlog_.erase(group);
    if (Replica* replica = Find(group)) replica->MarkDirty();
  }
}

void Shard::SaveHardState(RaftGroupId group, HardState state, Task durable) {
  hard_states_.Save(group, state, std::move(durable));
}

void Shard::SaveUnflushed(RaftGroupId group, Task durable) {
  hard_states_.SaveUnflushed(group, std::move(durable));
}

void Shard::ClearUnflushed(RaftGroupId group, std::string name, bool sync, Task done) {
  env_.pool.Submit([this, group, sync, name = std::move(name), done = std::move(done)]() mutable {
    absl::Status cleared = hard_state_store_.ClearUnflushed({group}, sync);
    if (!cleared.ok())
      LogWarn("{}: cannot record that the log is flushed: {}", name, cleared.ToString());
    env_.executor.Post(std::move(done));
  });
}

void Shard::NoteWrite(size_t bytes, bool are_committed, MonoTime at) {
  appended_.fetch_add(bytes, std::memory_order_relaxed);
  write_load_.Count(at);
  if (are_committed) return env_.background_budget.OnCatchUpReceived(bytes, at);
  unreported_bytes_ += bytes;
}

void Shard::NoteProducerWrite(MonoTime began) {
  const MonoTime ended = now();
  env_.background_budget.OnProducerWrite(std::exchange(unreported_bytes_, 0), ended - began, ended);
}

void Shard::Send(RaftGroupId group, raft::Outgoing outgoing) {
  replicated_out_.fetch_add(EntryBytes(outgoing.message), std::memory_order_relaxed);
  bool entries = std::holds_alternative<raft::Append>(outgoing.message) ||
                 std::holds_alternative<raft::AppendReply>(outgoing.message);
  if (raft::IsForWitness(outgoing.message)) {
    sent_to_witnesses_.fetch_add(1, std::memory_order_relaxed);
  }
  auto& queue = entries ? to_streams_ : to_control_;
  queue[outgoing.to].push_back({group, std::move(outgoing.message)});
  ScheduleTurnEnd();
}

void Shard::ScheduleTurnEnd() {
  if (turn_end_scheduled_ || ending_turn_) return;
  turn_end_scheduled_ = true;
  env_.executor.Post(lifetime_.Guard([this] {
    TakeFromBacklog();
    turn_end_scheduled_ = false;
    EndTurn();
  }));
}

void Shard::EndTurn() {
  if (ending_turn_) return;
  ending_turn_ = true;
  do {
    while (!dirty_.empty()) {
      Replica* replica = dirty_.back();
      dirty_.pop_back();
      replica->Drain();
      if (handing_over_) GiveAway(*replica);
    }
  } while (ResumeNextWaiting());
  if (tail_memory_.NeedsEviction()) ScheduleEviction();
  Flush();
  if (handed_over_ != nullptr && still_led_.empty() && backlog_.empty()) {
    std::exchange(handed_over_, nullptr)();
  }
  ending_turn_ = false;
  if (!dirty_.empty() || !backlog_.empty()) ScheduleTurnEnd();
  ArmTimer();
}

// False if nothing waits for which there is room.
bool Shard::ResumeNextWaiting() {
  if (const std::optional<CatchUpWindows::Read> read = catch_up_windows_.BeginRead()) {
    Replica* replica = Find(read->group);
    if (replica == nullptr || !replica->ServeRead(read->request)) catch_up_windows_.EndRead(*read);
    return true;
  }
  const std::optional<RaftGroupId> group = tail_memory_.TakeNextWaiting();
  if (!group) return false;
  if (Replica* replica = Find(*group)) replica->Resume();
  return true;
}

// In a task of its own, so that this turn's messages leave first.
void Shard::ScheduleEviction() {
  if (std::exchange(eviction_scheduled_, true)) return;
  env_.executor.Post(lifetime_.Guard([this] {
    eviction_scheduled_ = false;
    EvictTails();
  }));
}

// Committed entries go first: followers that keep up do not need them.
void Shard::EvictTails() {
  for (const auto limit : {&raft::Core::commit_index, &raft::Core::last_index}) {
    const std::set<RaftGroupId> holders = tail_memory_.holders();
    for (const RaftGroupId group : holders) {
      if (Replica* replica = Find(group)) replica->EvictTail((replica->core().*limit)());
    }
    if (tail_memory_.HasEvictedEnough()) return;
  }
}

void Shard::Flush() {
  for (auto& [node, messages] : std::exchange(to_streams_, {})) {
    std::vector<RaftGroupId> appends;
    for (const GroupMessage& one : messages) {
      if (std::holds_alternative<raft::Append>(one.message)) appends.push_back(one.group);
    }
    if (env_.streams.Send(node, env_.id, std::move(messages))) continue;
    for (RaftGroupId group : appends) {
      if (Replica* replica = Find(group)) replica->core().SendFailed(node, now());
      table_.Touch(group);
    }
  }
  for (auto& [node, messages] : std::exchange(to_control_, {})) {
    env_.control.SendRaft(node, std::move(messages));
  }
}

void Shard::ArmTimer() {
  std::optional<MonoTime> next = table_.NextDeadline();
  if (!next) return;
  if (timer_ != kNoTimer) {
    if (timer_for_ <= *next) return;
    env_.executor.Cancel(timer_);
  }
  timer_for_ = *next;
  timer_ = env_.executor.PostAt(*next, lifetime_.Guard([this] { OnTimer(); }));
}

void Shard::OnTimer() {
  timer_ = kNoTimer;
  MarkDirty(table_.Tick(now()));
  EndTurn();
}

void Shard::Deliver(NodeId from, std::vector<GroupMessage> messages) {
  for (GroupMessage& one : messages) {
    replicated_in_.fetch_add(EntryBytes(one.message), std::memory_order_relaxed);
    if (raft::IsForWitness(one.message)) {
      witnesses_.Deliver(from, std::move(one));
    } else if (Replica* replica = Find(one.group)) {
      replica->Step(from, std::move(one.message));
    } else {
      KeepEarly(from, std::move(one));
    }
  }
  EndTurn();
}

void Shard::KeepEarly(NodeId from, GroupMessage message) {
  // Batches may be large, and their leader sends them again.
  const auto* const append = std::get_if<raft::Append>(&message.message);
  if (append != nullptr && HasBatch(append->entries)) return;
  early_.Keep(from, std::move(message), now());
}

void Shard::TellNode(NodeId node, bool reachable) {
  for (auto& [group, replica] : replicas_) replica->events().OnNode(node, reachable);
}

void Shard::NodeUp(NodeId node) {
  TellNode(node, true);
  MarkDirty(table_.NodeUp(node, now()));
  EndTurn();
}

void Shard::NodeSuspect(NodeId node) {
  TellNode(node, false);
  MarkDirty(table_.NodeSuspect(node, now()));
  EndTurn();
}

void Shard::NodeDown(NodeId node) {
  TellNode(node, false);
  MarkDirty(table_.NodeDown(node, now()));
  EndTurn();
}

void Shard::NodeDegraded(NodeId node, raft::Degradation degradation) {
  MarkDirty(table_.NodeDegraded(node, degradation, now()));
  // Followers also have reads that wait for the disk.
  if (node == self()) {
    for (auto& [group, replica] : replicas_) replica->MarkDirty();
  }
  EndTurn();
}

void Shard::NodeRestarted(NodeId node) {
  MarkDirty(table_.NodeRestarted(node, now()));
  EndTurn();
}

void Shard::PeerReset(NodeId node) {
  MarkDirty(table_.PeerReset(node, now()));
  EndTurn();
}

void Shard::LeaderLost(NodeId node, RaftGroupId group, Term term) {
  Replica* replica = Find(group);
  if (replica == nullptr) return;
  replica->core().LeaderLost(node, term, now());
  replica->MarkDirty();
}

void Shard::HandOverLeaderships(Task done) {
  handing_over_ = true;
  handed_over_ = std::move(done);
  for (auto& [group, replica] : replicas_) replica->MarkDirty();
  ScheduleTurnEnd();
}

// A leadership that cannot move at once is tried again whenever something happens in its group.
void Shard::GiveAway(Replica& replica) {
  // A group of one has nobody to hand over to; and a turn may close a replica.
  if (!replica.leads() || replica.core().progress().empty() || Find(replica.group()) != &replica) {
    still_led_.erase(replica.group());
    return;
  }
  still_led_.insert(replica.group());
  gave_leaderships_ = true;
  replica.HandOver(kNoNode);
}

}  // namespace garam
