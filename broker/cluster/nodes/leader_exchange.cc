#include "broker/cluster/nodes/leader_exchange.h"

#include <utility>

#include "common/mutation.h"

namespace garam {
namespace {

// A push in flight makes the digests differ for a moment. Only a lasting difference means a loss.
constexpr int kMismatchesMax = 2;
// While leaderships keep changing, a push is always in flight, and a fetch may cost work for every
// partition. The fetch then waits one more heartbeat per this many partitions that the peer leads.
constexpr uint64_t kLedPerHeartbeat = 100;

}  // namespace

void LeaderExchange::Push(LeaderState state) {
  if (pushes_.empty()) options_.executor.Post(lifetime_.Guard([this] { SendPushes(); }));
  pushes_.push_back(std::move(state));
}

void LeaderExchange::SendPushes() {
  const std::vector<LeaderState> states = std::exchange(pushes_, {});
  for (const auto& [node, peer] : peers_) control_->PushLeaderStates(node, states);
}

void LeaderExchange::OnPushed(NodeId from, const std::vector<LeaderState>& states) {
  for (const LeaderState& state : states) {
    if (state.leader == from) options_.leaders.Merge(state);
  }
}

void LeaderExchange::CompareDigests(NodeId from, const HeartbeatDigests& digests) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  const std::pair compared(digests, options_.leaders.DigestsOf(from));
  const bool changing = std::exchange(peer.compared, compared) != compared;
  if (peer.beats_until_prompt_fetch > 0) --peer.beats_until_prompt_fetch;
  if (compared.first == compared.second || Mutated(Mutation::kDigestsIgnored)) {
    options_.on_confirmed(from);
    peer.digest_mismatches = 0;
    return;
  }
  // A difference that stays the same is normally a lost push, and is corrected promptly. It also
  // appears whenever a long series of changes pauses, so only one fetch in each wait is prompt.
  const uint64_t wait = digests.led_count / kLedPerHeartbeat;
  const bool prompt = !changing && peer.beats_until_prompt_fetch == 0;
  if (std::cmp_less(++peer.digest_mismatches, kMismatchesMax + (prompt ? 0 : wait))) return;
  if (prompt) peer.beats_until_prompt_fetch = wait;
  FetchFullState(from);
}

void LeaderExchange::FetchFullState(NodeId node) {
  const auto found = peers_.find(node);
  if (found == peers_.end() || found->second.fetching || lifetime_.ended()) return;
  found->second.fetching = true;
  control_->FetchFullState(node, options_.leaders.RangesOf(node),
                           lifetime_.Guard([this, node](const absl::StatusOr<FullState>& state) {
                             OnFetched(node, state);
                           }));
}

void LeaderExchange::OnFetched(NodeId node, const absl::StatusOr<FullState>& state) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  found->second.fetching = false;
  found->second.digest_mismatches = 0;
  if (!state.ok()) return;
  if (state->controller) options_.on_controller(*state->controller);
  ReplaceReports(node, *state);
  options_.on_confirmed(node);
}

void LeaderExchange::ReplaceReports(NodeId node, const FullState& state) {
  std::vector<LeaderState> leaderless;
  for (const RaftGroupId group : options_.leaders.Replace(node, state)) {
    LeaderState record = options_.leaders.Get(group);
    if (record.leader == kNoNode) leaderless.push_back(std::move(record));
  }
  if (!leaderless.empty()) options_.on_not_leading(node, leaderless);
  options_.on_failed_list(node);
}

}  // namespace garam
