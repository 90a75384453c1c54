#include "broker/partition/leaderless_state.h"

#include <utility>

#include "broker/replica/leaderless_report.h"
#include "broker/replica/shard.h"
#include "common/mutation.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {
namespace {

// No event tells a replica that a broker has returned with another data directory.
constexpr Duration kLeaderlessRecheck = Millis(1000);

// Once contact is restored, a replica learns within this time whether it has missed entries.
constexpr Duration kLagNoticedWithin = Millis(2000);

bool IsVoter(const raft::Core& core) {
  return core.configuration().MayStand(core.self(), core.incarnation());
}

}  // namespace

LeaderlessState::LeaderlessState(PartitionContext& context, const Leadership& leadership,
                                 CommitCheckpoint& checkpoint, Options options)
    : context_(context),
      leadership_(leadership),
      checkpoint_(checkpoint),
      options_(std::move(options)),
      alarm_(context.shard.executor(), [this] { context_.replica.MarkDirty(); }) {}

bool LeaderlessState::Update() {
  const Replica& replica = context_.replica;
  if (!context_.open || replica.failed() || replica.core().has_live_leader()) {
    if (!std::exchange(leaderless_since_, std::nullopt)) return false;
    may_have_missed_leader_ = false;
    alarm_.Cancel();
    return Publish({}, std::nullopt);
  }
  const MonoTime now = context_.shard.now();
  if (!leaderless_since_) leaderless_since_ = now;
  if (now < *leaderless_since_ + kDelay) {
    alarm_.ArmNoLaterThan(*leaderless_since_ + kDelay);
    return false;
  }
  alarm_.ArmNoLaterThan(now + kLeaderlessRecheck);
  if (checkpoint_.Restore()) return false;  // Update is called again after the commit.
  std::set<NodeId> missing = MissingMajority();
  if (missing.empty()) may_have_missed_leader_ = true;
  LeaderlessReplica report = LeaderlessReportOf(replica);
  report.since = options_.since;
  report.high_watermark = context_.offsets.high_watermark();
  report.wants_unclean_election = !missing.empty() && context_.config->unclean_leader_election;
  // A replica that is being rebuilt or filled would present a part of the log as all of it.
  report.serves_reads = !missing.empty() && options_.serves_reads && !replica.core().damaged() &&
                        IsVoter(replica.core());
  // An old part of a topic is still correct, but an old committed offset is not.
  if (report.serves_reads && context_.identity.topic == kOffsetsTopic) {
    report.serves_reads = !MayBeStale() || Mutated(Mutation::kStaleOffsetsServed);
  }
  if (!report.serves_reads) missing.clear();
  return Publish(std::move(missing), report);
}

// The unavailable members, if the others are not a majority; otherwise nothing.
std::set<NodeId> LeaderlessState::MissingMajority() const {
  const raft::Core& core = context_.replica.core();
  const std::set<NodeId> available = options_.available();
  std::set<NodeId> missing;
  if (leadership_.wanted().recovering && !IsVoter(core)) {
    // This replica waits for the recovered leader, and does not know the current voters.
    for (const raft::Member& member : leadership_.wanted().voters) {
      if (!available.contains(member.node)) missing.insert(member.node);
    }
    return missing;
  }
  missing = leadership_.LostVoters();
  for (const NodeId node : core.configuration().VoterNodes()) {
    if (!available.contains(node)) missing.insert(node);
  }
  for (const auto& [node, incarnation] : core.configuration().Witnesses()) {
    if (!available.contains(node)) missing.insert(node);
  }
  return core.HasQuorumWithout(missing) ? std::set<NodeId>() : missing;
}

// Whether the other members may have committed entries that this replica lacks.
bool LeaderlessState::MayBeStale() const {
  const raft::Core& core = context_.replica.core();
  return !core.was_up_to_date() || may_have_missed_leader_ ||
         core.HasQuorumIn(options_.out_of_contact(*leaderless_since_ - kLagNoticedWithin));
}

bool LeaderlessState::Publish(std::set<NodeId> missing,
                              const std::optional<LeaderlessReplica>& report) {
  const bool was_read_only = context_.read_only();
  context_.missing = std::move(missing);
  if (std::exchange(reported_, report) != report) options_.report(context_.identity.group, report);
  return was_read_only != context_.read_only();
}

}  // namespace garam
