// A broker under the test's hand: partitions that keep their batches in memory and commit when
// told.
//
// Threads: each partition on its shard, the broker's own tables filled before the door opens.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/broker.h"
#include "broker/quota/quota_manager.h"
#include "broker/share/share_service.h"
#include "common/random.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "common/testing/fake_executor.h"
#include "common/types/term_rows.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/metadata/controller/acl_changes.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "security/acl.h"
#include "tests/unit/broker/share/fake_share_backend.h"

namespace garam {

class FakePartition final : public Partition {
 public:
  FakePartition(std::string topic, TopicId id, int32_t index, size_t shard)
      : topic_(std::move(topic)), id_(id), index_(index), shard_(shard) {}

  const TopicId& topic_id() const override { return id_; }
  const std::string& topic() const override { return topic_; }
  int32_t index() const override { return index_; }
  RaftGroupId group() const override { return RaftGroupId(1); }
  size_t shard() const override { return shard_; }
  LogSize Size() const override { return {.bytes = 100 + index_, .lag_offsets = 0}; }
  absl::StatusOr<std::vector<ActiveProducer>> Producers() const override {
    if (!error.ok()) return error;
    return producers;
  }
  std::shared_ptr<const TopicConfig> config() const override { return config_; }
  bool read_only() const override { return is_read_only; }

  void Produce(Bytes batch, Acks acks, MonoTime, ProduceDone done) override {
    if (!error.ok()) return std::move(done)(error);
    if (!produce_error.ok()) return std::move(done)(produce_error);
    const Offset base = next_;
    PatchRecordBatch(const_cast<char*>(batch.data()), base, epoch);
    const RecordBatchView view(batch.data());
    next_ = view.next_offset();
    if (view.transactional()) written_by = {view.producer_id(), view.producer_epoch()};
    batches_.push_back(batch);
    Pending pending{base, batch.size(), std::move(done)};
    if (acks == Acks::kNone) {
      std::move(pending.done)(ProduceResult{base, -1, log_start});
      pending.done = nullptr;
    }
    pending_.push_back(std::move(pending));
    if (commits_at_once) Commit();
  }

  void Restore(Bytes batch, MonoTime deadline, ProduceDone done) override {
    Produce(std::move(batch), Acks::kAll, deadline, std::move(done));
  }

  TransactionPermit EnterTransaction(const ProducerIdentity& producer,
                                     int32_t base_sequence) override {
    entered_sequences.push_back(base_sequence);
    if (!error.ok() && ErrcOf(error) == Errc::kNotLeader) return {};
    if (HasOpenTransaction(producer.id, producer.epoch)) return {.open_from = log_start};
    return {.ticket = entered_sequences.size()};
  }
  void ProduceInTransaction(const TransactionPermit& permit, Bytes batch, Acks acks,
                            MonoTime deadline, ProduceDone done) override {
    permits.push_back(permit);
    Produce(std::move(batch), acks, deadline, std::move(done));
  }
  void EndTransaction(const TransactionMarker& marker, MonoTime,
                      absl::AnyInvocable<void(absl::Status) &&> done) override {
    markers.push_back(marker);
    std::move(done)(error);
  }
  bool HasOpenTransaction(int64_t id, int16_t producer_epoch) const override {
    return written_by == ProducerIdentity{id, producer_epoch};
  }

  // Makes everything visible and answers its produces.
  void Commit() {
    std::vector<Pending> pending = std::exchange(pending_, {});
    size_t bytes = 0;
    high_watermark = next_;
    for (const Pending& each : pending) bytes += each.bytes;
    for (Pending& each : pending) {
      if (each.done) std::move(each.done)(ProduceResult{each.base, -1, log_start});
    }
    if (bytes > 0) Wake(bytes);
  }
  void FailPending(const absl::Status& status) {
    for (Pending& each : std::exchange(pending_, {})) std::move(each.done)(status);
  }
  // Appends and commits, as another client's produce would.
  void Append(Bytes batch) {
    const bool before = std::exchange(commits_at_once, true);
    Produce(std::move(batch), Acks::kAll, MonoTime(), [](absl::StatusOr<ProduceResult>) {});
    commits_at_once = before;
  }
  // From now on everything fails with this; who watches is told.
  void Fail(absl::Status status) {
    error = std::move(status);
    Wake(0);
  }

  void Read(ReadSpec spec, absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) override {
    ++reads;
    if (!read_error.ok()) return std::move(done)(read_error);
    if (absl::Status status = Check(spec); !status.ok()) return std::move(done)(status);
    ReadResult result;
    result.high_watermark = high_watermark;
    result.last_stable_offset = StableEnd();
    if (spec.isolation == Isolation::kReadCommitted) result.aborted = aborted;
    result.log_start_offset = log_start;
    if (Diverges(spec)) result.diverging = DivergingEpoch{epoch, high_watermark};
    if (Redirects(spec)) result.read_from = close_replica;
    for (const Bytes& batch : batches_) {
      const RecordBatchView view(batch.data());
      if (view.next_offset() <= spec.from || view.next_offset() > EndFor(spec)) continue;
      if (result.diverging.has_value() || result.read_from != kNoNode) break;
      const bool whole = result.batches.empty() && spec.first_batch_whole;
      if (!whole && result.bytes + batch.size() > spec.bytes_max) break;
      result.bytes += batch.size();
      result.batches.push_back(batch);
    }
    std::move(done)(std::move(result));
  }

  absl::StatusOr<ReadForecast> Forecast(const ReadSpec& spec) const override {
    if (absl::Status status = Check(spec); !status.ok()) return status;
    ReadForecast forecast;
    forecast.urgent = Diverges(spec) || Redirects(spec);
    for (const Bytes& batch : batches_) {
      const RecordBatchView view(batch.data());
      if (view.next_offset() > spec.from && view.next_offset() <= EndFor(spec))
        forecast.bytes += batch.size();
    }
    return forecast;
  }

  void DeleteRecords(Offset before, MonoTime deadline,
                     absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done) override {
    deletion_deadline = deadline;
    if (!error.ok()) return std::move(done)(error);
    if (before == kHighWatermark) before = high_watermark;
    if (before > high_watermark) {
      return std::move(done)(MakeError(Errc::kOffsetOutOfRange, "beyond the high watermark"));
    }
    log_start = std::max(log_start, before);
    std::move(done)(log_start);
  }

  WatchId Watch(std::function<void(size_t bytes)> wake) override {
    watches_.emplace(++last_watch_, std::move(wake));
    return last_watch_;
  }
  void Unwatch(WatchId id) override { watches_.erase(id); }
  size_t watches() const { return watches_.size(); }

  void FindSpecial(SpecialOffset which, Isolation isolation,
                   std::optional<Term> current_leader_epoch,
                   absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&> done) override {
    if (absl::Status status = CheckEpoch(current_leader_epoch); !status.ok())
      return std::move(done)(status);
    specials.push_back(which);
    const bool earliest = which == SpecialOffset::kEarliest;
    const Offset end = isolation == Isolation::kReadCommitted ? StableEnd() : high_watermark;
    std::move(done)(FoundOffset{earliest ? log_start : end, -1, epoch});
  }
  void FindByTimestamp(int64_t timestamp_ms, Isolation, std::optional<Term> current_leader_epoch,
                       absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&> done) override {
    if (absl::Status status = CheckEpoch(current_leader_epoch); !status.ok())
      return std::move(done)(status);
    std::move(done)(FoundOffset{Offset(7), timestamp_ms + 1, epoch});
  }
  absl::StatusOr<EpochEnd> EndOfEpoch(Term wanted,
                                      std::optional<Term> current_leader_epoch) const override {
    if (absl::Status status = CheckEpoch(current_leader_epoch); !status.ok()) return status;
    if (wanted > epoch) return EpochEnd{};
    if (const auto end = terms.EndOf(wanted, log_start))
      return EpochEnd{end->term, end->end_offset};
    return EpochEnd{wanted, high_watermark};
  }

  size_t pending() const { return pending_.size(); }
  const std::vector<Bytes>& batches() const { return batches_; }

  void ConfirmLeader(MonoTime, absl::AnyInvocable<void(absl::Status) &&> done) override {
    std::move(done)(still_leads);
  }
  bool WithGroups(const std::function<void(GroupCoordinator&)>& work) override {
    if (groups != nullptr) work(*groups);
    return groups != nullptr;
  }

  bool WithTransactions(const std::function<void(TransactionCoordinator&)>& work) override {
    if (transactions != nullptr) work(*transactions);
    return transactions != nullptr;
  }

  GroupCoordinator* groups = nullptr;  // Who coordinates here; the test's.
  TransactionCoordinator* transactions = nullptr;
  bool commits_at_once = true;
  bool is_read_only = false;
  std::vector<TransactionMarker> markers;
  std::vector<int32_t> entered_sequences;
  std::vector<TransactionPermit> permits;  // That batches came with.
  ProducerIdentity written_by{-2};         // In its transaction.
  std::vector<AbortedTransaction> aborted;
  std::optional<Offset> open_transaction;  // Where it begins.
  absl::Status still_leads;
  absl::Status produce_error;
  absl::Status read_error;
  absl::Status error;
  Term epoch{3};
  TermRows terms;
  Offset high_watermark;
  Offset log_start;
  MonoTime deletion_deadline;
  std::vector<ActiveProducer> producers;
  int reads = 0;
  NodeId close_replica = kNoNode;  // Where clients near it are sent.
  std::vector<SpecialOffset> specials;

  void SetConfig(TopicConfig config) { config_ = std::make_shared<const TopicConfig>(config); }

 private:
  struct Pending {
    Offset base;
    size_t bytes;
    ProduceDone done;
  };

  Offset StableEnd() const { return open_transaction.value_or(high_watermark); }
  Offset EndFor(const ReadSpec& spec) const {
    return spec.isolation == Isolation::kReadCommitted ? StableEnd() : high_watermark;
  }
  absl::Status CheckEpoch(std::optional<Term> believed) const {
    if (!error.ok()) return error;
    if (believed.has_value() && *believed < epoch)
      return MakeError(Errc::kFencedLeaderEpoch, "older epoch");
    if (believed.has_value() && *believed > epoch)
      return MakeError(Errc::kUnknownLeaderEpoch, "newer epoch");
    return absl::OkStatus();
  }
  bool Diverges(const ReadSpec& spec) const {
    return spec.last_fetched_epoch.has_value() && *spec.last_fetched_epoch > epoch;
  }
  bool Redirects(const ReadSpec& spec) const {
    return spec.nearby != nullptr && spec.nearby->contains(close_replica);
  }
  absl::Status Check(const ReadSpec& spec) const {
    if (absl::Status status = CheckEpoch(spec.current_leader_epoch); !status.ok()) return status;
    if (spec.from < log_start || spec.from > next_)
      return MakeError(Errc::kOffsetOutOfRange, "outside the log");
    return absl::OkStatus();
  }
  void Wake(size_t bytes) {
    const auto watches = watches_;
    for (const auto& [id, wake] : watches) wake(bytes);
  }

  const std::string topic_;
  const TopicId id_;
  const int32_t index_;
  const size_t shard_;
  std::shared_ptr<const TopicConfig> config_ = std::make_shared<const TopicConfig>();
  std::vector<Bytes> batches_;
  Offset next_;
  std::vector<Pending> pending_;
  std::map<WatchId, std::function<void(size_t)>> watches_;
  WatchId last_watch_ = 0;
};

class FakeBroker final : public Broker {
 public:
  FakeBroker(const Clock& clock, std::vector<Executor*> executors)
      : clock_(clock), executors_(std::move(executors)), image_(MetadataImage::Empty()) {}

  const BrokerConfig& config() const override { return config_; }
  const Clock& clock() const override { return clock_; }
  size_t shard_count() const override { return executors_.size(); }
  Executor& executor(size_t shard) override { return *executors_[shard]; }
  FakeBlockingPool& heavy_pool(size_t = 0) override { return pool_; }
  BlockingPool& disk_pool() override { return pool_; }

  std::shared_ptr<const MetadataImage> image() const override { return image_; }
  std::set<NodeId> live_brokers() const override { return live; }
  std::string cluster_problem() const override { return ""; }
  std::set<NodeId> listed_brokers() const override {
    std::set<NodeId> listed = live;
    listed.insert(just_gone.begin(), just_gone.end());
    return listed;
  }
  NodeId controller() const override { return controller_node; }
  bool may_be_cut_off() const override { return cut_off; }
  ReplicaView replica_view() const override { return replicas; }
  bool is_catching_up() const override { return catching_up; }
  bool is_starting() const override { return starting; }
  bool is_failing_over() const override { return failing_over; }
  const EventLog* event_log() const override { return events; }
  const EventLog* events = nullptr;
  bool catching_up = false;
  bool starting = false;
  bool failing_over = false;
  void PingPeers(size_t /*shard*/, Task done) override {
    if (!holds_ping) return std::move(done)();
    held_ping = std::move(done);
  }
  void CheckStop(NodeId node, size_t /*shard*/, StopDone done) override {
    checked_stop = node;
    std::move(done)(stop_verdict);
  }
  NodeId checked_stop = kNoNode;
  absl::StatusOr<StopVerdict> stop_verdict = StopVerdict();
  bool holds_ping = false;
  Task held_ping;
  bool cut_off = false;
  ReplicaView replicas;
  void RequestUncleanElections(std::vector<RaftGroupId> groups) override {
    unclean_elections = std::move(groups);
  }
  PartitionState StateOf(const TopicImage& topic, int32_t partition) const override {
    auto found = states.find({topic.name, partition});
    return found == states.end() ? PartitionState{} : found->second;
  }

  absl::StatusOr<std::shared_ptr<Partition>> Find(std::string_view topic,
                                                  int32_t partition) const override {
    for (const auto& each : partitions) {
      if (each->topic() == topic && each->index() == partition) return Found(each);
    }
    return MakeError(Errc::kUnknownTopic, "no such partition");
  }
  absl::StatusOr<std::shared_ptr<Partition>> Find(const TopicId& topic,
                                                  int32_t partition) const override {
    for (const auto& each : partitions) {
      if (each->topic_id() == topic && each->index() == partition) return Found(each);
    }
    return MakeError(Errc::kUnknownTopicId, "no such topic id");
  }

  void DescribeFolder(size_t,
                      absl::AnyInvocable<void(absl::StatusOr<LogFolder>) &&> done) override {
    std::move(done)(LogFolder{.path = "/data", .total_bytes = 1000, .usable_bytes = 400});
  }
  QuotaManager& quotas() override { return quota_manager; }
  ShareService& shares() override {
    if (shares_ == nullptr) {
      shares_ =
          std::make_shared<ShareService>(ShareService::Env{executors_, clock_, share_backend});
    }
    return *shares_;
  }
  FakeShareBackend share_backend{[this](size_t shard) -> Executor& { return executor(shard); }};

  void NewProducerId(size_t, absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&> done) override {
    std::move(done)(new_producer_id);
  }
  void JoinTransaction(TransactionJoin join, MonoTime deadline, size_t, EachDone done) override {
    joins.push_back(join);
    join_deadline = deadline;
    std::move(done)(std::vector<absl::Status>(join.partitions.size(), join_error));
  }
  std::shared_ptr<FakePartition> AddPartition(std::string topic, int32_t index, size_t shard = 0) {
    TopicId id;
    id.bytes[0] = static_cast<uint8_t>(topic[0]);
    auto partition = std::make_shared<FakePartition>(std::move(topic), id, index, shard);
    partitions.push_back(partition);
    return partition;
  }
  // The ACLs from AddAcl stay in force.
  void SetImage(std::shared_ptr<const MetadataImage> image) {
    image_ = std::move(image);
    ApplyCommand(CreateAclsCommand(acls_));
  }

  // Returns the settings, in which a test may set super users.
  AuthorizerSettings& EnableAuthorizer() {
    config_.security.authorizer.enabled = true;
    return config_.security.authorizer;
  }
  // These two do not enable the authorizer.
  void AddAcl(const Acl& acl) {
    acls_.push_back(acl);
    ApplyCommand(CreateAclsCommand({acl}));
  }
  void RemoveAcl(const Acl& acl) {
    std::erase(acls_, acl);
    ApplyCommand(DeleteAclsCommand({acl}));
  }

  BrokerConfig config_;
  std::vector<std::shared_ptr<FakePartition>> partitions;
  std::set<std::pair<std::string, int32_t>> elsewhere;  // Partitions that live on other brokers.
  std::set<NodeId> live;
  std::set<NodeId> just_gone;  // Not alive, but still listed.
  NodeId controller_node = kNoNode;
  std::vector<RaftGroupId> unclean_elections;  // Requested last.
  absl::StatusOr<int64_t> new_producer_id = 4000;
  std::map<std::pair<std::string, int32_t>, PartitionState> states;
  std::vector<TransactionJoin> joins;  // Asked for.
  MonoTime join_deadline{};
  absl::Status join_error;
  absl::Status create_error;
  std::function<void()> on_create;
  absl::Status delete_error;
  absl::Status move_error;
  absl::Status unregister_error;
  std::vector<NodeId> unregistered;
  std::vector<NodeIncarnation> fenced;
  std::vector<RaftGroupId> recovered;
  std::vector<MoveSpec> moved;
  absl::Status change_error;
  bool only_validated = false;
  std::vector<MorePartitionsSpec> enlarged;
  std::vector<ConfigChange> altered;
  std::vector<QuotaChange> quota_changes;
  std::vector<FeatureUpdate> feature_updates;
  absl::StatusOr<QuorumState> quorum = QuorumState{};
  QuotaManager quota_manager{{}};
  std::vector<TopicSpec> created;
  std::vector<TopicId> deleted;
  size_t controller_calls = 0;

 private:
  using Answer = absl::StatusOr<ControllerResult>;

  void CallController(ControllerRequest request, MonoTime, size_t, ControllerDone done) override {
    ++controller_calls;
    std::move(done)(std::visit(
        [this](const auto& kind) {
          if constexpr (requires { kind.validate_only; }) only_validated = kind.validate_only;
          return Take(kind);
        },
        request));
  }
  Answer Take(const CreateTopics& asked) {
    created.insert(created.end(), asked.topics.begin(), asked.topics.end());
    if (on_create) on_create();
    CreateTopics::Reply results;
    for (const TopicSpec& spec : asked.topics) {
      if (!create_error.ok()) {
        results.push_back(create_error);
        continue;
      }
      CreatedTopic topic;
      topic.name = spec.name;
      topic.num_partitions = 4;
      topic.replication_factor = 3;
      if (!asked.validate_only) topic.id.bytes[0] = 9;
      topic.configs.push_back({"flush.messages", "1", ConfigSource::kDefault, false, false});
      results.push_back(topic);
    }
    return results;
  }
  Answer Take(const DeleteTopics& asked) { return Note(asked.topics, deleted, delete_error); }
  Answer Take(const MoveReplicas& asked) { return Note(asked.moves, moved, move_error); }
  Answer Take(const CreatePartitions& asked) { return Note(asked.topics, enlarged, change_error); }
  Answer Take(const AlterConfigs& asked) { return Note(asked.changes, altered, change_error); }
  Answer Take(const AlterQuotas& asked) { return Note(asked.changes, quota_changes, change_error); }
  Answer Take(const UpdateFeatures& asked) {
    Note(asked.updates, feature_updates, change_error);
    return Done(change_error);
  }
  Answer Take(const UnregisterBroker& asked) {
    unregistered.push_back(asked.node);
    return Done(unregister_error);
  }
  Answer Take(const FenceBrokers& asked) {
    Note(asked.brokers, fenced, change_error);
    return Done(change_error);
  }
  Answer Take(const RecoverPartitions& asked) {
    return Note(asked.groups, recovered, change_error);
  }
  Answer Take(const DescribeQuorum&) {
    return quorum.ok() ? Answer(*quorum) : Answer(quorum.status());
  }
  Answer Take(const CreateAcls& asked) { return PlanHere(asked); }
  Answer Take(const DeleteAcls& asked) { return PlanHere(asked); }
  Answer Take(const AlterScramUsers& asked) { return PlanHere(asked); }
  template <class Other>
  Answer Take(const Other&) {
    return MakeError(Errc::kUnknown, "a request that this fake does not know");
  }

  // Runs the controller's code on this broker's image.
  Answer PlanHere(const ControllerRequest& asked) {
    if (!change_error.ok()) return change_error;
    const ControllerDefaults defaults;
    SeededRandom random(1);
    const auto propose = [this](std::string command) {
      ApplyCommand(command);
      return absl::OkStatus();
    };
    ControllerTurn turn{image_, live, defaults, random, propose, nullptr, nullptr};
    ASSIGN_OR_RETURN(ControllerReply reply, PlanRequest(asked, turn));
    return std::move(reply.result);
  }
  void ApplyCommand(const std::string& command) {
    if (command.empty()) return;
    image_ = image_->ApplyBytes(image_->applied_index() + 1, command).value().image;
  }

  template <class Item>
  static std::vector<absl::Status> Note(const std::vector<Item>& items, std::vector<Item>& seen,
                                        const absl::Status& outcome) {
    seen.insert(seen.end(), items.begin(), items.end());
    return std::vector<absl::Status>(items.size(), outcome);
  }
  static Answer Done(const absl::Status& outcome) {
    return outcome.ok() ? Answer(std::monostate()) : Answer(outcome);
  }
  absl::StatusOr<std::shared_ptr<Partition>> Found(
      const std::shared_ptr<FakePartition>& partition) const {
    if (elsewhere.contains({partition->topic(), partition->index()}))
      return MakeError(Errc::kNotLeader, "it lives elsewhere");
    return std::shared_ptr<Partition>(partition);
  }

  const Clock& clock_;
  const std::vector<Executor*> executors_;
  FakeBlockingPool pool_;
  std::shared_ptr<const MetadataImage> image_;
  std::vector<Acl> acls_;
  std::shared_ptr<ShareService> shares_;  // Created by the first call of shares().
};

}  // namespace garam
