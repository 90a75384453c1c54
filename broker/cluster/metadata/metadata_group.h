// Raft group 0 on this broker: applies committed commands to the image and, while it leads, is the
// controller.
//
// Threads:   executor 0, but for `image` (any).
// Ownership: shard 0 and the callbacks' targets outlive it.
// Errors:    a command that this build cannot understand ends the process (Options::on_fatal): to
//            go on would be to act on a picture of the cluster that is not true.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "broker/cluster/metadata/controller_answers.h"
#include "broker/cluster/metadata/metadata_snapshot.h"
#include "broker/cluster/metadata/security_mark.h"
#include "broker/replica/replica.h"
#include "common/ids.h"
#include "common/random.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/quorum_watch.h"
#include "coordinator/metadata/controller/recovery_watch.h"
#include "coordinator/metadata/controller/voter_watch.h"
#include "coordinator/metadata/controller/witnesses.h"
#include "coordinator/metadata/image/formation_types.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// As members of group 0.
std::vector<raft::Member> VotersOf(const std::vector<FormationVoter>& voters);

class MetadataGroup final : public ReplicaEvents {
 public:
  static constexpr char kTopicName[] = "__cluster_metadata";  // Kafka's name for this group.

  struct Options {
    ControllerDefaults defaults;
    Duration voter_dead_max;
    FormationProposal formed;   // The voters, and the first entry of a new cluster.
    MetadataSnapshot snapshot;  // To begin with.
    std::function<std::set<NodeId>()> live;
    // Whose process `node` was found to be; 0: not known.
    std::function<Incarnation(NodeId)> incarnation;
    // A command was applied, or the image is a copied one; `image()` has it.
    std::function<void(const MetadataImage::Applied&)> on_applied;
    // Who leads group 0 changed.
    std::function<void(Term, NodeId)> on_leader;
    // `LetsGo` may say more than before.
    std::function<void()> on_members;
    // Stores the snapshot, some time.
    std::function<void(MetadataSnapshot)> save_snapshot;
    // Stores it now; `done`, on executor 0, once it is on stable storage.
    std::function<void(MetadataSnapshot, absl::AnyInvocable<void(const absl::Status&) &&> done)>
        keep_snapshot;
    std::function<void(absl::Status)> on_fatal;
    BrokerImage self{};
    // The configuration does not say how many brokers the cluster is to have.
    bool brokers_are_unlisted = false;
    std::function<ReplicaView()> replicas{};
    std::function<bool()> disk_hangs{};  // This node's.
    // The partitions that have lost their majority and allow unclean elections.
    std::function<std::vector<RaftGroupId>()> wanting_unclean_election{};
    SecurityMark security_mark{};  // The stored one.
    // Stores the mark, and calls `done` on executor 0 once it is on stable storage.
    std::function<void(SecurityMark, absl::AnyInvocable<void(const absl::Status&) &&> done)>
        keep_security_mark{};
  };

  MetadataGroup(Shard& shard, Options options);

  storage::LogObserver& observer() { return replica_; }
  void Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log);
  void Stop(Task closed);
  const Replica& replica() const { return replica_; }

  // Any thread.
  std::shared_ptr<const MetadataImage> image() const;

  // A serialized controller request; answered once it is committed and, where people change
  // something, known by every live broker. kNoController when this broker does not lead group 0, or
  // does so but has not caught up yet.
  void Handle(std::string request, ControllerAnswers::Done done);
  // Whether this broker needs no connection to a node that its image does not have. While the group
  // has the node, it does: a leader tells the node that it was unregistered; and a follower that
  // was away may have an image from before the node came, which leads by now.
  bool LetsGo(NodeId node) const;
  // Call it every second or so. The controller then replaces voters that stay away, raises the
  // cluster's level as brokers are upgraded, gives internal topics replicas as brokers come, and
  // chooses witnesses. It also continues a recovery (RecoveryWatch).
  void WatchBrokers();
  // Whether no controller can provide newer ACLs and users, and the image has all changes of them
  // that this broker has ever applied.
  bool HasNewestKnownSecurity() const;

  // ReplicaEvents
  void OnRole() override;
  void OnAppended(const std::vector<LogEntry>&) override {}
  void OnTruncated(LogIndex, Offset) override {}
  void OnCommitted(LogIndex commit) override;
  void OnProgress() override;
  void OnStorageFailed(const absl::Status& reason) override;
  void OnStorageFree() override {}
  void OnReplaceable() override;
  void OnNode(NodeId, bool) override { Reconfigure(); }
  void KeepSnapshot(std::string snapshot,
                    absl::AnyInvocable<void(const absl::Status&) &&> done) override;
  void OnInstalled() override;
  void OnStillLeader(uint64_t round) override;

  // The image, for a member that lacks what the log no longer has. `done` runs on any thread.
  void GiveCopy(CopyDone done) const;
  // Takes the committed metadata of another node, which need not be the controller.
  void CopyFrom(NodeId node) { replica_.CopyFrom(node); }

 private:
  void ApplyNext();
  void ApplyEntries(absl::StatusOr<std::vector<LogEntry>> entries);
  void ApplyAt(MonoTime when);
  std::optional<size_t> ApplyOne(const LogEntry& entry, const LogEntry& last_read);
  void GiveAnswers();
  bool LiveMembersKnow(LogIndex index, absl::FunctionRef<bool(NodeId)> asked) const;
  void MaybeDropPrefix();
  void Publish(std::shared_ptr<const MetadataImage> image, LogIndex index, Term term);
  void GiveUpAnswers();
  void MaybeTakeControl();
  void Reconfigure();
  bool LeaversWereTold() const;
  void SayVoters();
  void RespondAfterQuorum(ControllerRequest request, ControllerAnswers::Done done);
  void Respond(const ControllerRequest& request, ControllerAnswers::Done done);
  bool AwaitsBrokers(const ControllerRequest& request) const;
  absl::StatusOr<ControllerReply> Plan(const ControllerRequest& request);
  // metadata_group_recovery.cc
  bool WouldReplaceMajority(const ControllerRequest& request) const;
  absl::Status SeizeControl(const FenceBrokers& request);
  void ContinueRecovery();
  void AnnounceLeader();
  // metadata_group_security.cc
  void MaybeStoreMark();
  bool AwaitsMark() const;
  void ApplyIfDiskHangs();

  void RaiseLevel();
  void RaiseInternalTopics();
  void ChooseWitnesses();
  QuorumState TellQuorum();
  std::vector<QuorumMember> LookAtMembers();
  absl::Status Propose(std::string command);

  Shard& shard_;
  Options options_;
  Replica replica_;
  LogIndex applied_;
  Term applied_term_;
  SecurityMark mark_;
  std::optional<SecurityMark> next_mark_;  // Not yet stored.
  bool storing_mark_ = false;
  bool applying_ = false;
  TimerId apply_timer_ = kNoTimer;  // Applying goes on when it is due, and not before.
  uint64_t installs_ = 0;           // What was being read when the log was replaced is not applied.
  std::optional<MetadataSnapshot> copied_;  // Kept, and of the log that is about to be ours.
  bool dropping_ = false;
  uint64_t confirmed_round_ = 0;
  ControllerAnswers answers_;
  TimerId answers_timer_ = kNoTimer;
  // As controller: the image with every own command, committed or not. Null: not the controller.
  std::shared_ptr<const MetadataImage> planned_;
  MonoTime joining_until_{};
  MonoTime led_at_;  // When WatchBrokers last found a live leader.
  VoterWatch voter_watch_;
  WitnessWatch witness_watch_;
  RecoveryWatch recovery_watch_;
  QuorumWatch quorum_watch_;
  LogIndex said_;                     // The configuration that was told last.
  bool is_announcement_due_ = false;  // This node leads, and on_leader has not been called yet.
  LogIndex members_;  // The committed configuration that on_members was last called for.
  bool open_ = false;

  mutable std::mutex mutex_;
  std::shared_ptr<const MetadataImage> image_;  // Guarded by mutex_.
};

}  // namespace garam
