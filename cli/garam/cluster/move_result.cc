#include "cli/garam/cluster/move_result.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "cli/garam/hints.h"
#include "cli/garam/terminal.h"
#include "client/core/current_reads.h"
#include "common/majority.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Partition = client::TopicPartition;

// Whether a move in progress lowers the partition's replication factor, and no restoration raises
// it above `planned` again.
bool IsBeingLowered(const admin::ClusterView& view, const Partition& partition, size_t planned) {
  const auto restoration = view.restorations.find(partition);
  if (restoration != view.restorations.end() && restoration->second > planned) return false;
  const auto move = view.moving.find(partition);
  return move != view.moving.end() && move->second.removing.size() > move->second.adding.size();
}

enum class MoveOutcome : uint8_t { kMoved, kUnmoved, kRaisedOrCancelled };

MoveOutcome OutcomeOf(const Partition& partition, const std::set<int32_t>& replicas,
                      bool is_internal, const MoveResult& expected) {
  using enum MoveOutcome;
  const auto found = expected.replicas.find(partition);
  if (found == expected.replicas.end()) {
    const bool has_left = std::ranges::find_first_of(replicas, expected.drained) == replicas.end();
    return has_left ? kMoved : kUnmoved;
  }
  const auto& [wanted, may_have_more] = found->second;
  if (replicas == wanted) return kMoved;
  if (!std::ranges::includes(replicas, wanted)) return kUnmoved;
  // The controller adds replicas after a recovery. It also adds some to an internal topic if that
  // tolerates more failed brokers, up to a factor that clients cannot always read.
  if (may_have_more) return kMoved;
  return is_internal && ToleratesMoreFailures(replicas.size(), wanted.size()) ? kRaisedOrCancelled
                                                                              : kUnmoved;
}

std::map<MoveOutcome, std::vector<Partition>> ByOutcome(const std::vector<admin::Topic>& topics,
                                                        const MoveResult& expected) {
  std::map<MoveOutcome, std::vector<Partition>> found;
  for (const admin::Topic& topic : topics) {
    for (const auto& each : topic.partitions) {
      const Partition partition{*topic.name, each.partition_index};
      const std::set<int32_t> replicas(each.replica_nodes.begin(), each.replica_nodes.end());
      found[OutcomeOf(partition, replicas, topic.is_internal, expected)].push_back(partition);
    }
  }
  return found;
}

void NoteRaised(Session& session, const std::vector<Partition>& raised) {
  if (raised.empty()) return;
  session.PrintNote(fmt::format(
      "There are more replicas than planned in {} of internal topics, such as {}. The controller "
      "has added them, or the moves were cancelled.",
      Counted(raised.size(), "partition"), raised.front().ToString()));
}

}  // namespace

MoveResult ResultOfSpread(const admin::ClusterView& view, const admin::ReassignmentPlan& plan,
                          bool keeps_factors) {
  MoveResult result;
  const auto expect = [&](const admin::Placement& each) {
    const Partition partition{each.topic, each.partition};
    result.replicas[partition] = {
        .brokers = {each.replicas.begin(), each.replicas.end()},
        .may_have_more = keeps_factors && !IsBeingLowered(view, partition, each.replicas.size())};
  };
  for (const admin::Placement& placement : plan.placements) {
    if (plan.in_progress.contains({placement.topic, placement.partition})) expect(placement);
  }
  for (const admin::Placement& move : plan.moves) expect(move);
  return result;
}

absl::Status CheckMoved(Session& session, client::Client& client, const MoveResult& expected) {
  constexpr int kChecksMax = 10;  // A broker's metadata may be behind the controller's.
  for (int attempt = 1;; ++attempt) {
    RETURN_IF_ERROR(client::AwaitCurrentMetadata(client));
    ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics,
                     admin::ReadTopics(client, client::Target::Controller()));
    auto partitions = ByOutcome(topics, expected);
    const std::vector<Partition>& left = partitions[MoveOutcome::kUnmoved];
    if (left.empty()) {
      NoteRaised(session, partitions[MoveOutcome::kRaisedOrCancelled]);
      return absl::OkStatus();
    }
    if (attempt == kChecksMax) {
      return ErrorWithHint(fmt::format("{} did not move, such as {}",
                                       Counted(left.size(), "partition"), left.front().ToString()),
                           "A cancellation, a recovery or a new topic has changed the replicas. "
                           "Run the command again.");
    }
    session.invocation().network.Pause(kMovesPollInterval);
  }
}

}  // namespace garam::cli
