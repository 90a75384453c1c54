#include "broker/cluster/nodes/peer_pings.h"

namespace garam {

void PeerPings::Await(Task done) {
  if (lifetime_.ended()) return std::move(done)();
  next_.push_back(std::move(done));
  if (current_.empty()) BeginRound();
}

void PeerPings::Stop() {
  lifetime_.End();
  for (Task& done : std::exchange(next_, {})) current_.push_back(std::move(done));
  EndRound();
}

void PeerPings::BeginRound() {
  current_ = std::exchange(next_, {});
  const std::set<NodeId> peers = options_.peers();
  if (peers.empty()) return EndRound();
  pending_ = peers.size();
  timer_ = options_.executor.PostAt(options_.clock.Mono() + kRoundMax, lifetime_.Guard([this] {
    timer_ = kNoTimer;
    EndRound();
  }));
  for (const NodeId peer : peers) {
    options_.ping(peer, lifetime_.Guard([this, round = round_] {
      if (round == round_ && --pending_ == 0) EndRound();
    }));
  }
}

void PeerPings::EndRound() {
  ++round_;
  options_.executor.Cancel(std::exchange(timer_, kNoTimer));
  std::vector<Task> ended = std::exchange(current_, {});
  if (!next_.empty()) BeginRound();
  for (Task& done : ended) std::move(done)();
}

}  // namespace garam
