#include "broker/cluster/metadata/metadata_group.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/controller/degraded_brokers.h"
#include "coordinator/metadata/controller/internal_topics.h"
#include "coordinator/metadata/controller/reassignment.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "raft/membership_plan.h"

namespace garam {
namespace {

constexpr size_t kApplyBytesMax = size_t{64} << 10;
// Applying lets other work of the event loop run after so many commands and changed partitions.
constexpr size_t kApplyCostMax = 64;
// Creating or deleting this many ACLs counts as one changed partition.
constexpr size_t kAclsPerApplyCost = 4;
// One that is being written, and one for members that are a little behind.
constexpr size_t kSegmentsMax = 3;
// After a node has joined, the controller expects another one for this long.
constexpr Duration kNextBrokerWait = std::chrono::seconds(10);

absl::Status MovedAway() {
  return MakeError(Errc::kNoController, "the controller has moved; try again");
}

// Whether it changes what clients may ask any broker for.
bool IsSeen(const ControllerRequest& request) {
  return !std::holds_alternative<RegisterBroker>(request) &&
         !std::holds_alternative<MembersReached>(request) &&
         !std::holds_alternative<ForgetTieredTopic>(request) &&
         !std::holds_alternative<AllocateProducerIds>(request);
}

// The highest replication factor of the partitions that the request creates. Zero if it creates
// none, or has a manual assignment.
int32_t ReplicasToPlace(const ControllerRequest& request, const ControllerTurn& turn) {
  int32_t highest = 0;
  if (const auto* create = std::get_if<CreateTopics>(&request)) {
    for (const TopicSpec& spec : create->topics) {
      if (!spec.assignments.empty()) return 0;
      highest = std::max(highest, ReplicasWanted(*turn.image, turn.defaults, spec));
    }
  } else if (const auto* more = std::get_if<CreatePartitions>(&request)) {
    for (const MorePartitionsSpec& spec : more->topics) {
      if (spec.assignments.has_value()) return 0;
      const std::shared_ptr<const TopicImage> topic = turn.image->FindTopic(spec.topic);
      if (topic == nullptr) continue;
      highest = std::max(highest, static_cast<int32_t>(topic->partitions.front().replicas.size()));
    }
  }
  return highest;
}

size_t ApplyCostOf(const MetadataImage& before, const MetadataImage::Applied& applied) {
  const auto [fewer, more] = std::minmax({before.acls().size(), applied.image->acls().size()});
  size_t cost = 1 + (more - fewer) / kAclsPerApplyCost;
  for (const TopicId& id : applied.changed_topics) {
    std::shared_ptr<const TopicImage> topic = applied.image->FindTopic(id);
    if (topic == nullptr) topic = before.FindTopic(id);
    cost += topic->partitions.size();
  }
  return cost;
}

raft::WantedMembers WantedBy(const MetadataImage& image) {
  raft::WantedMembers wanted{
      static_cast<uint64_t>(image.members_index().value()), VotersOf(image.voters()), {}};
  std::set<NodeId> voters;
  for (const raft::Member& voter : wanted.voters) voters.insert(voter.node);
  for (const auto& [node, broker] : image.nodes()) {
    if (voters.contains(node)) continue;
    wanted.learners.push_back({node, broker->incarnation, raft::MemberRole::kLearner});
  }
  return wanted;
}

}  // namespace

std::vector<raft::Member> VotersOf(const std::vector<FormationVoter>& voters) {
  std::vector<raft::Member> members;
  for (const FormationVoter& voter : voters) {
    members.push_back({voter.node, voter.incarnation, raft::MemberRole::kVoter});
  }
  return members;
}

MetadataGroup::MetadataGroup(Shard& shard, Options options)
    : shard_(shard),
      options_(std::move(options)),
      replica_(shard, kMetadataGroup, *this),
      applied_(options_.snapshot.image->applied_index()),
      applied_term_(options_.snapshot.term),
      mark_(options_.security_mark),
      voter_watch_(options_.voter_dead_max),
      image_(options_.snapshot.image) {}

void MetadataGroup::Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log) {
  open_ = true;
  led_at_ = shard_.now();
  replica_.Attach(std::move(core), std::move(log));
  ApplyNext();
}

void MetadataGroup::Stop(Task closed) {
  GiveUpAnswers();
  shard_.executor().Cancel(std::exchange(apply_timer_, kNoTimer));
  if (!std::exchange(open_, false)) {
    std::move(closed)();
    return;
  }
  options_.save_snapshot({image(), applied_term_});
  replica_.Close(std::move(closed));
}

std::shared_ptr<const MetadataImage> MetadataGroup::image() const {
  std::lock_guard lock(mutex_);
  return image_;
}

void MetadataGroup::OnRole() {
  if (!replica_.leads()) {
    planned_.reset();
    quorum_watch_.Reset();
    recovery_watch_.Reset();
    GiveUpAnswers();
  }
  AnnounceLeader();
  options_.on_members();
}

// An only voter leads before its term is stored. If it lost that term in a crash, the nodes that
// had learned of it would ignore the leaders of lower terms.
void MetadataGroup::AnnounceLeader() {
  const raft::Core& core = replica_.core();
  is_announcement_due_ = core.is_leader() && !core.is_hard_state_durable();
  if (!is_announcement_due_) options_.on_leader(core.term(), core.leader());
}

void MetadataGroup::OnCommitted(LogIndex commit) {
  ApplyNext();
  const LogIndex members = replica_.core().configuration_index();
  if (members <= commit && std::exchange(members_, members) != members) options_.on_members();
}

void MetadataGroup::OnProgress() {
  if (is_announcement_due_) AnnounceLeader();
  MaybeStoreMark();
  ApplyIfDiskHangs();
  Reconfigure();
  if (answers_.deadline()) GiveAnswers();
}

// On a full disk it only votes until there is space again.
void MetadataGroup::OnStorageFailed(const absl::Status& reason) {
  if (replica_.failed()) return options_.on_fatal(reason);
  MaybeStoreMark();
}

// It goes on as a follower: what is damaged here has been applied, and is read by nobody who
// follows.
void MetadataGroup::OnReplaceable() {
  LogError(
      "the metadata log is corrupt, or differs from the controller's. With a new data directory, "
      "this broker rejoins as a new broker. Keep the old one: it may have the only copy of some "
      "records");
}

void MetadataGroup::ApplyNext() {
  LogIndex commit = replica_.core().commit_index();
  if (applying_ || AwaitsMark() || apply_timer_ != kNoTimer || !open_ || applied_ >= commit) {
    MaybeTakeControl();
    Reconfigure();
    return;
  }
  applying_ = true;
  replica_.ReadEntries(applied_ + 1, commit, kApplyBytesMax,
                       [this, installs = installs_](absl::StatusOr<std::vector<LogEntry>> entries) {
                         if (installs != installs_) return;
                         applying_ = false;
                         ApplyEntries(std::move(entries));
                       });
}

void MetadataGroup::ApplyEntries(absl::StatusOr<std::vector<LogEntry>> entries) {
  if (storage::IsPassing(entries.status())) {
    LogWarn("cannot read the metadata log, will retry: {}", entries.status().ToString());
    return ApplyAt(shard_.now() + storage::kPassingErrorRetry);
  }
  if (!entries.ok() || entries->empty()) {
    options_.on_fatal(entries.ok() ? MakeError(Errc::kStorage,
                                               "a committed entry is missing from the metadata log")
                                   : entries.status());
    return;
  }
  size_t cost = 0;
  for (auto entry = entries->begin(); entry != entries->end() && cost < kApplyCostMax; ++entry) {
    const std::optional<size_t> more = ApplyOne(*entry, entries->back());
    if (!more) return;
    cost += *more;
  }
  if (applied_ < replica_.core().commit_index()) ApplyAt(shard_.now());
  GiveAnswers();
  MaybeDropPrefix();
  ApplyNext();
}

void MetadataGroup::ApplyAt(MonoTime when) {
  shard_.executor().Cancel(apply_timer_);
  apply_timer_ = shard_.executor().PostAt(when, [this] {
    apply_timer_ = kNoTimer;
    ApplyNext();
  });
}

// Returns the cost. Returns nothing if the entry is not applied: after a fatal error, or because a
// SecurityMark must be stored first. That mark covers the committed entries up to `last_read`.
std::optional<size_t> MetadataGroup::ApplyOne(const LogEntry& entry, const LogEntry& last_read) {
  std::shared_ptr<const MetadataImage> before = image();
  MetadataImage::Applied applied;
  if (entry.kind == EntryKind::kCommand) {
    absl::StatusOr<MetadataImage::Applied> outcome =
        before->ApplyBytes(entry.index, entry.bytes.view());
    if (!outcome.ok()) {
      options_.on_fatal(outcome.status());
      return std::nullopt;
    }
    applied = *std::move(outcome);
  } else {
    applied.image = before->At(entry.index);
  }
  if (applied.security_changed &&
      next_mark_.value_or(mark_) < SecurityMark{entry.term, entry.index}) {
    next_mark_ = SecurityMark{last_read.term, last_read.index};
    MaybeStoreMark();
  }
  if (AwaitsMark()) return std::nullopt;
  Publish(applied.image, entry.index, entry.term);
  if (entry.kind == EntryKind::kCommand) {
    options_.on_applied(applied);
    options_.save_snapshot({applied.image, entry.term});
  }
  return ApplyCostOf(*before, applied);
}

void MetadataGroup::Publish(std::shared_ptr<const MetadataImage> image, LogIndex index, Term term) {
  applied_ = index;
  applied_term_ = term;
  std::lock_guard lock(mutex_);
  image_ = std::move(image);
}

// Once the log has grown by segments, all that is applied is kept as an image instead.
void MetadataGroup::MaybeDropPrefix() {
  if (dropping_ || !open_ || replica_.log().Segments().size() < kSegmentsMax) return;
  dropping_ = true;
  options_.keep_snapshot({image(), applied_term_},
                         [this, applied = applied_](const absl::Status& kept) {
                           dropping_ = false;
                           if (kept.ok() && open_) replica_.DropBefore(applied + 1);
                         });
}

void MetadataGroup::OnStillLeader(uint64_t round) {
  confirmed_round_ = round;
  GiveAnswers();
}

void MetadataGroup::GiveAnswers() {
  answers_.Give(applied_, confirmed_round_, shard_.now(), [this](LogIndex index) {
    return LiveMembersKnow(index, [](NodeId) { return true; });
  });
  if (answers_timer_ != kNoTimer || !answers_.deadline()) return;
  answers_timer_ = shard_.executor().PostAt(*answers_.deadline(), [this] {
    answers_timer_ = kNoTimer;
    GiveAnswers();
  });
}

void MetadataGroup::GiveUpAnswers() {
  shard_.executor().Cancel(std::exchange(answers_timer_, kNoTimer));
  answers_.GiveUp(EncodeControllerReply(MovedAway()));
}

// Of the members those that are up and asked for. (A newcomer gets the whole image first.)
bool MetadataGroup::LiveMembersKnow(LogIndex index, absl::FunctionRef<bool(NodeId)> asked) const {
  const raft::Core& core = replica_.core();
  const std::set<NodeId> live = options_.live();
  const raft::Configuration& members = core.configuration();
  for (const std::vector<raft::Member>* some : {&members.voters, &members.learners}) {
    for (const raft::Member& member : *some) {
      if (asked(member.node) && live.contains(member.node) && !core.IsHung(member.node) &&
          core.KnownCommit(member.node) < index) {
        return false;
      }
    }
  }
  return true;
}

// A new leader controls once its image has everything that its predecessors committed.
void MetadataGroup::MaybeTakeControl() {
  if (planned_ != nullptr || !open_ || !replica_.confirmed()) return;
  if (applied_ < replica_.core().last_index()) return;
  planned_ = image();
  LogInfo("this broker is the controller, term {}", replica_.core().term().value());
  absl::Status proposed;
  if (planned_->cluster_id().empty()) {
    proposed = Propose(FormClusterCommand(options_.formed));
    if (proposed.ok()) proposed = Propose(FirstFeatureLevels());
  }
  // Before any broker registers: brokers become voters only where there is no dedicated controller.
  if (proposed.ok() && options_.self.controller_only && planned_->nodes().empty()) {
    proposed = Plan(RegisterBroker{planned_->cluster_id(), options_.self}).status();
  }
  if (!proposed.ok()) planned_.reset();
}

// The next step towards the members that the image names. Only once everything is applied:
// an older image may not undo what a newer one has done.
void MetadataGroup::Reconfigure() {
  if (planned_ == nullptr || applied_ < replica_.core().commit_index()) return;
  const raft::Core& core = replica_.core();
  const raft::WantedMembers wanted = WantedBy(*image());
  const bool committed = core.configuration_index() <= core.commit_index();
  if (raft::HasMembers(core.configuration(), wanted)) {
    if (committed) SayVoters();
    return;
  }
  // A controller that has returned to its earlier data directory must not replace itself.
  if (raft::LostVoters(core.configuration(), wanted).contains(core.self())) return;
  if (!LeaversWereTold()) return;
  std::optional<raft::Configuration> next =
      raft::NextConfiguration(core.configuration(), committed, wanted,
                              [&core](NodeId node) { return core.IsCaughtUp(node); });
  if (!next) return;
  const LogEntry entry{LogIndex(0), core.term(), EntryKind::kConfiguration,
                       Bytes::Take(next->Encode())};
  // Refused while leadership is being handed over: whoever leads then goes on with it.
  absl::Status proposed = replica_.Propose(core.term(), {entry}).status();
  if (!proposed.ok()) LogDebug("cannot append to the metadata log: {}", proposed.ToString());
}

void MetadataGroup::SayVoters() {
  const raft::Core& core = replica_.core();
  if (std::exchange(said_, core.configuration_index()) == core.configuration_index()) return;
  std::string voters;
  for (const raft::Member& voter : core.configuration().voters) {
    absl::StrAppend(&voters, " ", voter.node.value());
  }
  LogInfo("metadata voters:{}", voters);
}

// Whoever is to leave hears why first: from then on nothing is sent to it.
bool MetadataGroup::LeaversWereTold() const {
  const std::shared_ptr<const MetadataImage> now = image();
  return LiveMembersKnow(applied_, [&](NodeId node) { return now->FindNode(node) == nullptr; });
}

bool MetadataGroup::LetsGo(NodeId node) const {
  if (!open_) return false;  // The log may have members that the snapshot lacks.
  const raft::Core& core = replica_.core();
  // Without a controller, a running node may have joined after the last entry of this log.
  if (!core.has_live_leader() && options_.live().contains(node)) return false;
  return core.leader() != node && !core.configuration().Find(node);
}

void MetadataGroup::WatchBrokers() {
  ApplyIfDiskHangs();
  if (open_ && replica_.core().has_live_leader()) led_at_ = shard_.now();
  if (planned_ == nullptr) return voter_watch_.Reset();
  LookAtMembers();
  ContinueRecovery();
  const raft::Core& core = replica_.core();
  // One after the other, and not on an image that has commands under way.
  if (applied_ < core.last_index() || !raft::HasMembers(core.configuration(), WantedBy(*image()))) {
    return;
  }
  const std::optional<std::string> command =
      voter_watch_.Look(*planned_, options_.live(), shard_.now());
  if (!command) {
    RaiseLevel();
    RaiseInternalTopics();
    return ChooseWitnesses();
  }
  LogWarn("replacing a metadata voter: it is down for too long, or a controller has returned");
  const absl::Status proposed = Propose(*command);
  if (!proposed.ok()) LogDebug("cannot append to the metadata log: {}", proposed.ToString());
}

void MetadataGroup::RaiseLevel() {
  std::string command = PlanLevel(*planned_, WantedLevelOf(*planned_));
  if (command.empty() || !Propose(std::move(command)).ok()) return;
  LogInfo("the cluster is now at level {}, which every broker supports", ClusterLevelOf(*planned_));
}

void MetadataGroup::RaiseInternalTopics() {
  const std::set<NodeId> live = options_.live();
  const std::vector<MoveSpec> moves =
      PlanRaise(*planned_, live, options_.defaults.internal_replication_factor, shard_.random());
  for (const MoveSpec& move : moves) {
    absl::StatusOr<std::string> command = PlanMove(*planned_, move, live);
    if (!command.ok() || !Propose(*std::move(command)).ok()) return;
  }
  if (!moves.empty()) LogInfo("adding replicas to {} partitions of internal topics", moves.size());
}

void MetadataGroup::ChooseWitnesses() {
  const absl::Status proposed =
      Propose(witness_watch_.Plan(*planned_, options_.live(), voter_watch_.dead()));
  if (!proposed.ok()) LogDebug("cannot append to the metadata log: {}", proposed.ToString());
}

void MetadataGroup::Handle(std::string request, ControllerAnswers::Done done) {
  absl::StatusOr<ControllerRequest> decoded = DecodeControllerRequest(request);
  if (const auto* fence = decoded.ok() ? std::get_if<FenceBrokers>(&*decoded) : nullptr) {
    // After a success, the caller repeats the request until this broker is the controller.
    const absl::Status seized = SeizeControl(*fence);
    if (!seized.ok()) return std::move(done)(EncodeControllerReply(seized));
  }
  if (planned_ == nullptr || !decoded.ok()) {
    const absl::Status refused = decoded.ok() ? MovedAway() : decoded.status();
    return std::move(done)(EncodeControllerReply(refused));
  }
  if (std::holds_alternative<RegisterBroker>(*decoded)) {
    return RespondAfterQuorum(*std::move(decoded), std::move(done));
  }
  Respond(*decoded, std::move(done));
}

// A registration that stays uncommitted could replace a data directory after its broker has
// returned to it. All registrations wait here, so that those of one node keep their order.
void MetadataGroup::RespondAfterQuorum(ControllerRequest request, ControllerAnswers::Done done) {
  const absl::StatusOr<uint64_t> round = replica_.AskStillLeader();
  if (!round.ok()) return std::move(done)(EncodeControllerReply(MovedAway()));
  auto respond = [this, request = std::move(request),
                  done = std::move(done)](absl::StatusOr<std::string> rejection) mutable {
    if (!rejection.ok() || !rejection->empty()) return std::move(done)(std::move(rejection));
    Respond(request, std::move(done));
  };
  answers_.Add({replica_.core().last_index(), *round, /*tell=*/false, "", std::move(respond)});
  GiveAnswers();
}

void MetadataGroup::Respond(const ControllerRequest& request, ControllerAnswers::Done done) {
  // The caller tries again after this error.
  const auto postpone = [&done](const char* reason) {
    std::move(done)(EncodeControllerReply(MakeError(Errc::kNoController, reason)));
  };
  if (AwaitsBrokers(request)) return postpone("brokers are still joining");
  if (WouldReplaceMajority(request)) {
    return postpone("the other available metadata voters are not a majority");
  }
  const LogIndex before = replica_.core().last_index();
  const absl::StatusOr<ControllerReply> reply = Plan(request);
  // What was proposed is committed by a leader only. What was refused, or is so already, must not
  // be the word of one that has been replaced. A registration has already waited for a quorum.
  uint64_t round = 0;
  if (replica_.core().last_index() == before && !std::holds_alternative<RegisterBroker>(request)) {
    absl::StatusOr<uint64_t> asked = replica_.AskStillLeader();
    if (!asked.ok()) return std::move(done)(EncodeControllerReply(MovedAway()));
    round = *asked;
  }
  const bool tell = round == 0 && IsSeen(request);
  // The answer waits for it: a new topic has its witness when it is used.
  if (tell) ChooseWitnesses();
  answers_.Add(
      {replica_.core().last_index(), round, tell, EncodeControllerReply(reply), std::move(done)});
  GiveAnswers();
}

// Whether a topic needs more brokers than have registered, while more may be about to.
bool MetadataGroup::AwaitsBrokers(const ControllerRequest& request) const {
  const auto* const create = std::get_if<CreateTopics>(&request);
  if (create == nullptr || shard_.now() >= joining_until_) return false;
  const bool any_number = options_.brokers_are_unlisted || !planned_->controllers().empty();
  return std::ranges::any_of(create->topics, [&](const TopicSpec& spec) {
    const int32_t replicas = ReplicasWanted(*planned_, options_.defaults, spec);
    return std::cmp_greater(replicas, planned_->brokers().size()) &&
           (any_number || std::cmp_less_equal(replicas, planned_->ExpectedBrokers()));
  });
}

absl::StatusOr<ControllerReply> MetadataGroup::Plan(const ControllerRequest& request) {
  const size_t nodes_before = planned_->nodes().size();
  ControllerTurn turn{planned_,
                      options_.live(),
                      options_.defaults,
                      shard_.random(),
                      [this](std::string command) { return Propose(std::move(command)); },
                      options_.incarnation,
                      [this] { return TellQuorum(); }};
  turn.replicas = options_.replicas();
  const auto is_degraded = [this](NodeId node) { return replica_.core().IsDegraded(node); };
  AvoidDegradedBrokers(ReplicasToPlace(request, turn), is_degraded, turn);
  absl::StatusOr<ControllerReply> reply = PlanRequest(request, turn);
  if (planned_->nodes().size() > nodes_before) joining_until_ = shard_.now() + kNextBrokerWait;
  for (const std::string& warning : turn.warnings) LogWarn("{}", warning);
  if (reply.ok()) reply->index = replica_.core().last_index();
  return reply;
}

QuorumState MetadataGroup::TellQuorum() {
  const raft::Core& core = replica_.core();
  return {core.leader(), core.term(), core.commit_index(), LookAtMembers()};
}

std::vector<QuorumMember> MetadataGroup::LookAtMembers() {
  const raft::Core& core = replica_.core();
  const raft::Configuration& members = core.configuration();
  std::vector<QuorumMember> seen;
  for (const bool votes : {true, false}) {
    for (const raft::Member& member : votes ? members.voters : members.learners) {
      const bool self = member.node == core.self();
      seen.push_back({member.node, member.incarnation, votes,
                      self ? core.last_index() : core.MatchOf(member.node)});
    }
  }
  quorum_watch_.Look(seen, core.commit_index(), options_.live(), shard_.clock().WallMs());
  return seen;
}

absl::Status MetadataGroup::Propose(std::string command) {
  if (command.empty()) return absl::OkStatus();
  Bytes bytes = Bytes::Take(std::move(command));
  std::vector<LogEntry> entries;
  const storage::Log& log = replica_.log();
  if (storage::EndsBefore(log.last_segment(), log.options(), kMetadataGroup,
                          {bytes.size(), -1, shard_.clock().WallMs()})) {
    entries.push_back({LogIndex(0), Term(0), EntryKind::kRoll, Bytes()});
  }
  entries.push_back({LogIndex(0), Term(0), EntryKind::kCommand, bytes});
  absl::StatusOr<LogIndex> index = replica_.Propose(replica_.core().term(), std::move(entries));
  if (!index.ok()) return MovedAway();
  // The command is the last of what was proposed.
  absl::StatusOr<MetadataImage::Applied> applied =
      planned_->ApplyBytes(replica_.core().last_index(), bytes.view());
  if (!applied.ok()) return applied.status();
  planned_ = applied->image;
  return absl::OkStatus();
}

}  // namespace garam
