#include "broker/partition/lifecycle/data_partition.h"

#include <algorithm>
#include <utility>

#include "broker/partition/lifecycle/log_settings.h"
#include "broker/partition/tiering/tiering.h"
#include "broker/replica/shard.h"
#include "common/status.h"

namespace garam {
namespace {

// A throttle that is taken away, or widened, is in force after this.
constexpr Duration kLookAtThrottle = Millis(500);

}  // namespace

DataPartition::DataPartition(Shard& shard, PartitionIdentity identity,
                             std::shared_ptr<const TopicConfig> config,
                             std::vector<NodeId> replicas, Duration replica_lag_max, Events events)
    : events_(std::move(events)),
      context_(shard, std::move(identity), std::move(config), *this),
      leadership_(context_, std::move(replicas), replica_lag_max,
                  {.announce = events_.announce,
                   .members = events_.members,
                   .ended = [this] { OnLeadershipEnded(); },
                   .isr_changed = [this] { OnProgress(); },
                   .directory_state = events_.directory_state}),
      checkpoint_(context_),
      leaderless_(context_, leadership_, checkpoint_, events_.leaderless),
      producers_(shard, context_.replica,
                 {.on_ready = [this] { OnProducersReady(); },
                  .expire = [this](LogIndex before) { writer_.ExpireProducers(before); },
                  .roll = [this] { writer_.RollActiveSegment(); }}),
      writer_(context_, leadership_, producers_),
      reader_(context_, leadership_, producers_),
      search_(context_, leadership_, producers_),
      compaction_(std::make_shared<LogCompaction>(context_, leadership_, producers_)) {}

DataPartition::~DataPartition() { compaction_->Abandon(); }

void DataPartition::CoordinateGroups(const GroupSettings& settings,
                                     const ConsumerGroups::Image& image,
                                     const ConsumerGroups::CatchUp& catch_up,
                                     CoordinatorTimes& times) {
  groups_ = std::make_unique<ConsumerGroups>(
      CoordinatorHost::Parts{context_, leadership_, reader_, writer_}, settings, image, catch_up,
      times);
}

void DataPartition::CoordinateTransactions(const TransactionSettings& settings,
                                           const Transactions::Services& outside,
                                           CoordinatorTimes& times) {
  transactions_ = std::make_unique<Transactions>(
      CoordinatorHost::Parts{context_, leadership_, reader_, writer_}, settings, outside, times);
}

void DataPartition::Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log,
                           bool noted, const std::optional<CommitPoint>& committed) {
  context_.open = true;
  context_.offsets.Open(log->local_start_offset(), log->last_index(), log->next_offset());
  leadership_.Open();
  // By the core's time: a later one would hold the learner back for ever.
  core->SetPace([this](NodeId learner, size_t bytes, MonoTime now) {
    return FillAgainAt(context_.shard.self(), learner, bytes, now);
  });
  core->SetMinIsr(static_cast<size_t>(context_.config->min_insync_replicas));
  context_.replica.Attach(std::move(core), std::move(log), noted);
  checkpoint_.Open(committed);
  // A log that is compacted to its end is committed from the start, and no event reports that.
  context_.offsets.OnCommitted(context_.replica.core().commit_index());
  producers_.Start();
  StartTieringIfNeeded();
  if (groups_ != nullptr) groups_->Start();
  if (transactions_ != nullptr) transactions_->Start();
}

void DataPartition::Stop(const absl::Status& reason, Task closed) {
  const bool was_open = std::exchange(context_.open, false);
  context_.deleted = ErrcOf(reason) == Errc::kUnknownTopic;
  leadership_.Close();
  UpdateLeaderless();
  if (groups_ != nullptr) groups_->Stop();
  if (transactions_ != nullptr) transactions_->Stop();
  context_.remote = nullptr;
  if (const std::unique_ptr<Tiering> tiering = std::move(tiering_)) tiering->Stop(reason);
  writer_.Fail(reason);
  reader_.Wake(0);
  reader_.Clear();
  if (!was_open) return std::move(closed)();
  closing_ = shared_from_this();
  compaction_->Stop(
      [this, closed = std::move(closed)]() mutable { CloseReplica(std::move(closed)); });
}

void DataPartition::Abandon() {
  context_.remote = nullptr;
  tiering_.reset();
  if (groups_ != nullptr) groups_->Abandon();
  if (transactions_ != nullptr) transactions_->Abandon();
  writer_.Abandon();
  closing_.reset();
}

void DataPartition::StartTieringIfNeeded() {
  if (tiering_ != nullptr || (!context_.config->remote_storage && !context_.replica.log().tier())) {
    return;
  }
  tiering_ = std::make_unique<Tiering>(context_, events_.remote, leadership_, producers_, writer_,
                                       [this] { reader_.Wake(kRecount); });
  context_.remote = tiering_.get();
}

void DataPartition::CloseReplica(Task closed) {
  context_.replica.Close([this, closed = std::move(closed)]() mutable {
    producers_.Close([this, closed = std::move(closed)]() mutable {
      checkpoint_.Close([this, closed = std::move(closed)]() mutable {
        const std::shared_ptr<DataPartition> self = std::move(closing_);
        std::move(closed)();
      });
    });
  });
}

size_t DataPartition::shard() const { return context_.shard.id(); }

std::shared_ptr<const TopicConfig> DataPartition::config() const {
  std::lock_guard lock(config_mutex_);
  return context_.config;
}

void DataPartition::SetConfig(std::shared_ptr<const TopicConfig> config) {
  {
    std::lock_guard lock(config_mutex_);
    context_.config = std::move(config);
  }
  if (!context_.open) return;
  const TopicConfig& now = *context_.config;
  context_.replica.core().SetMinIsr(static_cast<size_t>(now.min_insync_replicas));
  context_.replica.SetOptions(LogOptionsOf(now), StageOf(now), now.unclean_leader_election);
  OnProgress();  // Fewer in-sync replicas may be enough now.
}

void DataPartition::SetWanted(raft::WantedMembers wanted, NodeId preferred) {
  const bool may_hand_over = leadership_.SetWanted(std::move(wanted), preferred);
  OnProgress();
  if (may_hand_over) leadership_.LetPreferredLead();
}

void DataPartition::SetCanAppend(NodeId node, bool can_append) {
  leadership_.SetCanAppend(node, can_append);
  OnProgress();
}

void DataPartition::OnNode(NodeId node, bool reachable) { leadership_.OnNode(node, reachable); }

// Batches wait for that, and readers of committed transactions.
void DataPartition::OnProducersReady() {
  writer_.ProposeQueued();
  if (tiering_ != nullptr) tiering_->OnProgress();
  reader_.Wake(0);
}

// What is under way may outlast the closing of the partition, which it refers to.
template <class Result>
absl::AnyInvocable<void(Result) &&> DataPartition::Holding(
    absl::AnyInvocable<void(Result) &&> done) {
  return [self = shared_from_this(), done = std::move(done)](Result result) mutable {
    std::move(done)(std::move(result));
  };
}

void DataPartition::UpdateLeaderless() {
  if (!leaderless_.Update()) return;
  read_only_.store(context_.read_only(), std::memory_order_relaxed);
  if (context_.open) reader_.Wake(0);
}

// A read-only group coordinator decides itself which offsets may be outdated.
void DataPartition::ConfirmLeader(MonoTime deadline,
                                  absl::AnyInvocable<void(absl::Status) &&> done) {
  if (!context_.open) return std::move(done)(NotLeader());
  if (context_.read_only() && groups_ != nullptr) return std::move(done)(absl::OkStatus());
  writer_.ConfirmLeader(deadline, std::move(done));
}

void DataPartition::OnRole() {
  leadership_.OnRole();
  if (context_.read_only()) UpdateLeaderless();
  reader_.Wake(0);
}

void DataPartition::OnLeadershipEnded() {
  context_.offsets.DropProposed();
  if (tiering_ != nullptr) tiering_->OnLeadershipEnded();
  producers_.OnLeadershipEnd();
  reader_.Clear();
  writer_.ClearLeaderState();
  writer_.Fail(NotLeader());
}

void DataPartition::OnAppended(const std::vector<LogEntry>& entries) {
  producers_.OnAppended(entries);
  reader_.OnAppended(entries);
  context_.offsets.OnAppended(entries);
}

void DataPartition::OnTruncated(LogIndex from, Offset next_offset) {
  producers_.OnTruncated(from);
  context_.offsets.OnTruncated(from, next_offset);
  reader_.TruncateTo(context_.offsets.next());
}

void DataPartition::OnCommitted(LogIndex commit) {
  const size_t visible = context_.offsets.OnCommitted(commit);
  producers_.OnCommitted(commit);
  checkpoint_.OnCommitted();
  OnProgress();
  if (visible > 0) reader_.Wake(visible);
}

void DataPartition::OnProgress() {
  if (!context_.open) return;
  UpdateLeaderless();
  leadership_.WarnIfLackingRecords();
  if (context_.DiskHangs()) context_.disk_waiters.FailAll(context_.HungDiskError());
  StartTieringIfNeeded();
  if (!leadership_.leading()) return;
  if (leadership_.OnProgress()) {
    producers_.OnLeaderConfirmed();
    reader_.Wake(0);
  }
  writer_.OnProgress();
  leadership_.Reconfigure();
  compaction_->RaiseBound();
  if (tiering_ != nullptr) tiering_->OnProgress();
}

void DataPartition::OnStorageFailed(const absl::Status& reason) {
  writer_.Fail(MakeError(Errc::kStorage, std::string(reason.message())));
  UpdateLeaderless();
  reader_.Wake(0);
  // With a full disk it leads, and is read, until another replica can.
  if (context_.replica.failed()) leadership_.AnnounceNoLeader();
  events_.can_append(group(), reason);
}

void DataPartition::OnStorageFree() { events_.can_append(group(), absl::OkStatus()); }

void DataPartition::OnReplaceable() { events_.replaceable(group()); }

void DataPartition::OnInstalled() {
  producers_.OnInstalled();
  reader_.Clear();
  const storage::Log& log = context_.replica.log();
  context_.offsets.Replace(log.last_index(), log.next_offset());
  OnReplaced(log.next_offset());
}

void DataPartition::OnCompacted(Offset before) {
  reader_.DropBefore(before);
  OnReplaced(before);
}

void DataPartition::OnReplaced(Offset end) {
  if (groups_ != nullptr) groups_->OnReplaced(end);
  if (transactions_ != nullptr) transactions_->OnReplaced(end);
}

MonoTime DataPartition::CopyAgainAt(NodeId from, size_t bytes) {
  return FillAgainAt(from, context_.shard.self(), bytes, context_.shard.now());
}

// `bytes` of the log went from one broker to another that is being filled: when more may.
MonoTime DataPartition::FillAgainAt(NodeId from, NodeId to, size_t bytes, MonoTime now) const {
  using enum ReplicationThrottle::Side;
  ReplicationThrottle& throttle = context_.shard.throttle();
  const TopicConfig& config = *context_.config;
  MonoTime at = now;
  if (config.leader_throttled.Has(index(), from)) {
    at = std::max(at, throttle.Count(from, kLeader, bytes, now));
  }
  if (config.follower_throttled.Has(index(), to)) {
    at = std::max(at, throttle.Count(to, kFollower, bytes, now));
  }
  return std::min(at, now + kLookAtThrottle);
}

void DataPartition::GiveCopy(const CopyRequest& request, CopyDone done) {
  if (!context_.open) return std::move(done)(NotLeader());
  compaction_->OnCopied();
  context_.replica.GiveCopy(request, std::move(done));
}

void DataPartition::Check(LogIndex from, size_t bytes_max, storage::Log::CheckDone done) {
  if (!context_.open) {
    return std::move(done)(MakeError(Errc::kNotLeader, "the replica was removed from this broker"));
  }
  context_.replica.log().Check(from, bytes_max, std::move(done));
}

void DataPartition::ApplyRetention() {
  // Coordinators have their own rules for what they keep.
  if (!context_.open || groups_ != nullptr || transactions_ != nullptr) return;
  if (tiering_ != nullptr) return tiering_->ApplyRetention();
  writer_.ApplyRetention({});
}

void DataPartition::AwaitCoordinator(absl::AnyInvocable<void(absl::Status) &&> done) {
  if (groups_ != nullptr) return groups_->Await(std::move(done));
  if (transactions_ != nullptr) return transactions_->Await(std::move(done));
  std::move(done)(absl::OkStatus());
}

bool DataPartition::WithGroups(const std::function<void(GroupCoordinator&)>& work) {
  if (groups_ != nullptr) groups_->With(work);
  return groups_ != nullptr;
}

bool DataPartition::WithTransactions(const std::function<void(TransactionCoordinator&)>& work) {
  if (transactions_ != nullptr) transactions_->With(work);
  return transactions_ != nullptr;
}

void DataPartition::Read(ReadSpec spec,
                         absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) {
  if (spec.isolation == Isolation::kReadCommitted) done = Holding(std::move(done));
  reader_.Read(spec, std::move(done));
}

void DataPartition::FindRecord(Offset from, OffsetSearch::Done done) {
  done = context_.disk_waiters.Track(std::move(done));
  search_.FindRecord(from, Holding(std::move(done)));
}

void DataPartition::FindSpecial(SpecialOffset which, Isolation isolation,
                                std::optional<Term> current_leader_epoch, OffsetSearch::Done done) {
  done = context_.disk_waiters.Track(std::move(done));
  search_.FindSpecial(which, isolation, current_leader_epoch, Holding(std::move(done)));
}

void DataPartition::FindByTimestamp(int64_t timestamp_ms, Isolation isolation,
                                    std::optional<Term> current_leader_epoch,
                                    OffsetSearch::Done done) {
  done = context_.disk_waiters.Track(std::move(done));
  search_.FindByTimestamp(timestamp_ms, isolation, current_leader_epoch, Holding(std::move(done)));
}

LogSize DataPartition::Size() const {
  if (!context_.open) return {};
  const LogOffsets& offsets = context_.offsets;
  const int64_t lag = offsets.high_watermark().value() - offsets.appended().value();
  return {.bytes = context_.replica.log().size_bytes(), .lag_offsets = std::max<int64_t>(0, lag)};
}

absl::StatusOr<std::vector<ActiveProducer>> DataPartition::Producers() const {
  if (!context_.open || !producers_.ready()) {
    return MakeError(Errc::kNotLeader, "the producer state is still being loaded; try again");
  }
  std::vector<ActiveProducer> active;
  active.reserve(producers_.state().size());
  producers_.state().ForEach([&active](const ProducerState::Producer& producer) {
    active.push_back({producer.id, producer.epoch, producer.last_sequence,
                      producer.last_timestamp_ms, producer.coordinator_epoch,
                      producer.transaction_start});
  });
  return active;
}

}  // namespace garam
