// The coordinator of the groups whose names hash to one partition of __consumer_offsets.
//
// Applies committed records on every replica; on the leader it also runs the groups: it answers
// members, and appends what is to be kept. What it answers is committed.
//
// Pure: time and randomness are passed in, the log is behind `append`.
//
// Threads:   its owner's; completions run inside calls into it or into what `append` was given.
// Ownership: what Env refers to outlives it.
// Errors:    kNotCoordinator while it does not lead; else Errc as each call says.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "common/memory_budget.h"
#include "common/random.h"
#include "common/types/hosted_coordinator.h"
#include "common/types/transaction_permit.h"
#include "coordinator/groups/base/group_types.h"
#include "coordinator/groups/base/rebalance.h"
#include "coordinator/groups/classic/classic_group.h"
#include "coordinator/groups/consumer/consumer_group.h"
#include "coordinator/groups/group_store.h"
#include "coordinator/groups/share/share_coordinator.h"
#include "coordinator/groups/streams/streams_group.h"

namespace garam {

class GroupCoordinator final : public HostedCoordinator, private ShareGroupHost {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

  struct Env {
    GroupLimits limits;
    Random& random;
    std::function<Moment()> now;
    // Appends the records together; `done` once they are committed and applied here, or are not
    // going to be. Several may be under way; they are applied in the order of the calls.
    std::function<void(std::vector<GroupRecord>, StatusDone done)> append;
    // The cluster's topics as they are now.
    std::function<std::shared_ptr<const GroupTopics>()> topics;
    // Calls `done` once everything that has been appended so far is applied here, or is lost.
    std::function<void(StatusDone done)> drain;
    // What is in force for one group of the consumer protocol; none: what `limits` has.
    std::function<ConsumerTimes(const std::string& group)> times{};
    // What all coordinators of the broker may keep together; null: no limit.
    MemoryBudget* memory = nullptr;
    // As `append`, but in the transaction of a producer.
    std::function<void(std::vector<GroupRecord>, const ProducerIdentity&, const TransactionPermit&,
                       StatusDone done)>
        append_pending{};
    // Called when every member of a group has its partitions, or the group has become empty.
    // Optional.
    std::function<void(const CompletedRebalance&)> rebalanced{};
    // As `times`, of streams groups.
    std::function<StreamsSettings(const std::string& group)> streams_settings{};
    // As `times`, of share groups.
    std::function<ConsumerTimes(const std::string& group)> share_times{};
    // Whether every broker can read updates of share states. None: only whole states are stored.
    std::function<bool()> may_store_share_updates{};
  };

  explicit GroupCoordinator(Env env);
  ~GroupCoordinator() override;

  // HostedCoordinator. Expire drops offsets that nobody has used for as long as they are to be kept
  // (KIP-211).
  absl::Status Apply(const GroupRecord& record) override;
  absl::Status ApplyPending(const GroupRecord& record, int64_t producer_id) override;
  void EndTransaction(int64_t producer_id, TransactionResult result) override;
  void Clear() override;
  void Lead() override;
  // Members join, leave and keep their assignments. Changes of offsets, deletions, and loading or
  // storing share states fail with kCoordinatorNotAvailable.
  void LeadInMemory() override;
  void Resign() override;
  void Tick() override;
  std::optional<MonoTime> NextDeadline() const override;
  void Expire() override;
  bool leads() const { return leads_; }

  // kInvalidGroupId, kInvalidSessionTimeout, kUnknownMemberId, kMemberIdRequired, kGroupFull (so
  // are those of limits.groups_max, also where a first commit would make a group, and what is more
  // than a group, or all of them, may keep),
  // kInconsistentGroupProtocol, kFencedInstanceId, kCoordinatorLoading (the group is being
  // deleted).
  void Join(const std::string& group, JoinRequest request, JoinDone done);
  // Besides: kIllegalGeneration, kRebalanceInProgress.
  void Sync(const std::string& group, SyncRequest request, SyncDone done);
  absl::Status Heartbeat(const std::string& group, const MemberName& member, int32_t generation);
  // One status a member.
  absl::StatusOr<std::vector<absl::Status>> Leave(const std::string& group,
                                                  const std::vector<MemberName>& members);

  // A heartbeat of the consumer protocol, joins and leaves included. An empty member id is replaced
  // by a fresh one. As ConsumerGroup::Heartbeat, and kGroupNotFound.
  using ConsumerDone = absl::AnyInvocable<void(absl::StatusOr<ConsumerHeartbeatAnswer>) &&>;
  void Heartbeat(const std::string& group, ConsumerHeartbeat request, ConsumerDone done);
  // kGroupNotFound for other groups too.
  absl::StatusOr<ConsumerGroupDescription> DescribeConsumers(const std::string& group) const;

  // The same for streams groups; as StreamsGroup::Heartbeat.
  using StreamsDone = absl::AnyInvocable<void(absl::StatusOr<StreamsHeartbeatResult>) &&>;
  void Heartbeat(const std::string& group, const StreamsHeartbeat& request, StreamsDone done);
  absl::StatusOr<StreamsGroupDescription> DescribeStreams(const std::string& group) const;

  // The requests of share groups.
  ShareCoordinator& shares() { return shares_; }
  const ShareCoordinator& shares() const { return shares_; }

  struct OffsetCommit {
    MemberName member{};
    int32_t generation = -1;  // Or the member's epoch.
    // The request's version may be of a member of the consumer protocol.
    bool knows_epochs = false;
    // Nobody sees the offsets before its transaction is committed (KIP-98).
    std::optional<ProducerIdentity> producer{};
    TransactionPermit permit{};  // With a producer: what the group's partition gave the request.
    std::vector<std::pair<TopicPartition, CommittedOffset>> offsets{};
  };
  // All of them, or none. What is too long is the caller's to sort out before;
  // kOffsetMetadataTooLarge for what is too much all together.
  void CommitOffsets(const std::string& group, OffsetCommit commit, StatusDone done);
  // Null when nothing is kept; valid until the next call. Members of the consumer protocol say who
  // they are: kUnknownMemberId, kStaleMemberEpoch.
  struct EpochOfMember {
    std::string member{};
    int32_t epoch = -1;
  };
  absl::StatusOr<const GroupStore::Offsets*> OffsetsOf(
      const std::string& group, const std::optional<EpochOfMember>& by = std::nullopt) const;

  // An error if the group commits offsets in transactions, and its latest ones may be missing here.
  // Its consumers would process records twice.
  absl::Status CheckStableOffsetsKnown(const std::string& group) const;
  // Whether a transaction that is open has committed an offset of the partition.
  bool HasPending(const std::string& group, const TopicPartition& partition) const;

  // kGroupNotFound, kGroupNotEmpty: it has members, or a transaction that is open commits offsets
  // of it.
  void DeleteGroup(const std::string& group, StatusDone done);
  using DeletedDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<absl::Status>>) &&>;
  // One status a partition: kGroupSubscribed where a member reads the topic, or a transaction that
  // is open has committed an offset. kGroupNotFound, and
  // kGroupNotEmpty for members of other protocol types, for all of it.
  void DeleteOffsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                     DeletedDone done);
  // A group that is not there is Dead, and so is one of another protocol.
  absl::StatusOr<GroupDescription> Describe(const std::string& group) const;
  absl::StatusOr<std::vector<GroupListing>> List() const;
  // The topics that the group's members subscribe to. Empty if the group does not run here.
  std::set<std::string> SubscriptionsOf(const std::string& group) const;

  // The topic is gone: so are the offsets committed for it, and its share states.
  void DropTopic(const std::string& topic, const TopicId& id);

  const GroupStore& store() const { return store_; }

 private:
  // Exactly one of the four pointers is set.
  struct Group {
    std::unique_ptr<ClassicGroup> classic;
    std::unique_ptr<ConsumerGroup> consumer;
    std::unique_ptr<StreamsGroup> streams;
    std::unique_ptr<ShareGroup> share;
    bool deleting = false;
    bool reloading = false;            // What it holds for appended was not: it is made anew.
    std::optional<MonoTime> deadline;  // As it is in deadlines_.
    size_t bytes = 0;                  // As it is in live_bytes_.
    // Who waits for the last append under way of a group that the broker assigns to; null: none is.
    std::shared_ptr<std::vector<StatusDone>> last_append;

    uint64_t offset_commits = 0;  // Since it is here.

    // As it was last looked at.
    size_t members = 0;
    int32_t generation = 0;
    struct Rebalance {
      const char* cause;
      MonoTime since;
      MemberLabel member;
    };
    std::optional<Rebalance> rebalance{};  // In progress.

    // The one that the broker assigns to; null: it is a classic group.
    AssignedGroup* assigned() const;
    bool empty() const { return assigned() != nullptr ? assigned()->empty() : classic->empty(); }
    size_t size() const { return assigned() != nullptr ? assigned()->size() : classic->size(); }
    // Or epoch.
    int32_t current() const {
      return assigned() != nullptr ? assigned()->epoch() : classic->generation();
    }
    bool AllHavePartitions() const {
      return classic ? classic->state() == ClassicGroup::State::kStable
                     : assigned()->IsReconciled();
    }
    bool TakesClassicMembers() const { return classic || consumer; }
    bool CommitsOffsets() const { return classic || assigned()->CommitsOffsets(); }
    bool IsPermanent() const { return !classic && assigned()->IsPermanent(); }
    // Whether it may expire, or be replaced by a group of another type.
    bool IsUnused() const { return empty() && !IsPermanent(); }
  };

  // Whether a member has asked for something, or its time is up.
  enum class Cause { kRequest, kTime };
  // Calls `work`, then gives the answers that came of it and looks at the group's deadline.
  template <class Work>
  auto With(const std::string& group, Work work, Cause cause = Cause::kRequest);
  absl::StatusOr<Group*> Find(const std::string& group) const;
  // The same for what only groups with members do: they have a name. kInvalidGroupId.
  absl::StatusOr<Group*> FindNamed(const std::string& group) const;
  // What stands in the store makes it one or the other; nothing: an empty classic group.
  Group& Make(const std::string& group, const GroupStore::Group* stored);
  ClassicGroup::Env EnvOf(const std::string& group);
  absl::Status CheckRoom() const override;
  absl::Status CheckJoin(const JoinRequest& request) const;
  absl::Status CheckFirstCommit(const std::string& group, const OffsetCommit& commit) const;
  void Settle(const std::string& group, Cause cause = Cause::kRequest);
  void WatchRebalance(const std::string& name, Group& group, Cause cause) const;
  void Erase(const std::string& group);
  void RunReplies();
  void Append(std::vector<GroupRecord> records, StatusDone done,
              const std::optional<ProducerIdentity>& producer = std::nullopt,
              const TransactionPermit& permit = {});
  // The same for any number of tombstones, in as many batches as it takes; `done` hears of the
  // first failure once all are through.
  void AppendInParts(std::vector<GroupRecord> records, StatusDone done);
  // Charges what is kept here by now.
  void Charge();
  // Of the offsets of `stored` those that are to go, as records.
  std::vector<GroupRecord> Expired(const std::string& group, const GroupStore::Group& stored,
                                   int64_t now_ms) const;
  std::string FreshMemberId(const JoinRequest& request);

  // Groups that the broker assigns to: group_coordinator_consumers.cc,
  // group_coordinator_streams.cc.
  ConsumerGroup::Env ConsumerEnvOf(const std::string& group) const;
  StreamsGroup::Env StreamsEnvOf(const std::string& group) const;
  void BecomeClassic(const std::string& group);
  // A place for a group that is made anew, maybe of another kind: `records` begin with the end of
  // what it was.
  Group& Vacate(const std::string& group, std::vector<GroupRecord>& records);
  // A group with members goes on under the other protocol. Null: it may not.
  std::unique_ptr<ConsumerGroup> Upgraded(const std::string& group, const ClassicGroup& classic,
                                          std::vector<GroupRecord>& records) const;
  void MaybeDowngrade(const std::string& group, Group& entry, std::vector<GroupRecord>& records);
  void JoinConsumers(const std::string& group, Group& entry, const JoinRequest& request,
                     JoinDone done);
  void SyncConsumers(const std::string& group, Group& entry, const SyncRequest& request,
                     SyncDone done);
  std::vector<absl::Status> LeaveConsumers(const std::string& group, Group& entry,
                                           const std::vector<MemberName>& members);
  // Appends `records`, and calls `then` once they, and all that the group has appended before, are
  // committed.
  void AppendOf(const std::string& group, Group& entry, std::vector<GroupRecord> records,
                StatusDone then);
  void Reload(const std::string& group);
  // Gives `answer` once `records` are committed.
  template <class Answer, class Done>
  void AnswerAfter(const std::string& group, Group& entry, std::vector<GroupRecord> records,
                   Answer answer, Done done);
  absl::Status CheckCommit(const std::string& group, Group& entry, const OffsetCommit& commit);
  static bool SubscribesTo(const Group& group, const std::string& topic);

  // ShareGroupHost, with CheckRoom: group_coordinator_shares.cc.
  absl::StatusOr<ShareGroup*> FindShareGroup(const std::string& group) const override;
  void ForEachShareGroup(
      absl::FunctionRef<void(const std::string& group, ShareGroup&)> visit) const override;
  absl::StatusOr<const StoredShareStates*> CommittedShareStates(
      const std::string& group) const override;
  bool IsReadOnly() const override { return in_memory_; }
  void OnShareGroupChanged(const std::string& group, std::unique_ptr<ShareGroup> created) override;
  void AppendForGroup(const std::string& group, std::vector<GroupRecord> records,
                      StatusDone done) override;

  const Env env_;
  GroupStore store_;
  ShareCoordinator shares_;
  bool leads_ = false;
  bool in_memory_ = false;
  uint64_t leadership_ = 0;  // Completions of an earlier one say nothing any more.
  mutable absl::flat_hash_map<std::string, std::unique_ptr<Group>> groups_;  // While it leads.
  std::set<std::pair<MonoTime, std::string>> deadlines_;
  std::vector<Task> replies_;
  size_t live_bytes_ = 0;  // Of classic groups, beside what is stored.
  MemoryBudget::Charge charge_;
  Lifetime lifetime_;
};

template <class Answer, class Done>
void GroupCoordinator::AnswerAfter(const std::string& group, Group& entry,
                                   std::vector<GroupRecord> records, Answer answer, Done done) {
  Settle(group);
  AppendOf(group, entry, std::move(records),
           [answer = std::move(answer), done = std::move(done)](absl::Status status) mutable {
             if (!status.ok()) return std::move(done)(std::move(status));
             std::move(done)(std::move(answer));
           });
  RunReplies();
}

}  // namespace garam
