#include "coordinator/metadata/controller/voter_watch.h"

#include <algorithm>
#include <utility>

#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

bool Votes(const MetadataImage& image, NodeId node) {
  return std::any_of(image.voters().begin(), image.voters().end(),
                     [node](const FormationVoter& voter) { return voter.node == node; });
}

const BrokerImage* FindSuccessor(const MetadataImage& image, const std::set<NodeId>& live) {
  for (const auto& [node, broker] : image.candidates()) {
    if (live.contains(node) && !Votes(image, node)) return broker.get();
  }
  return nullptr;
}

// A recovery that leaves no dedicated controller makes brokers the voters. Returns the one that
// gives its vote to the next controller, preferably one that is down.
const FormationVoter* FindInterimVoter(const MetadataImage& image, const std::set<NodeId>& live) {
  if (image.fenced().empty() || image.controllers().empty()) return nullptr;
  const FormationVoter* found = nullptr;
  for (const FormationVoter& voter : image.voters()) {
    if (image.FindBroker(voter.node) == nullptr) continue;
    if (!live.contains(voter.node)) return &voter;
    found = &voter;
  }
  return found;
}

std::string ReplaceCommand(const FormationVoter& voter, const BrokerImage& successor) {
  metadata::Command command = NewCommand();
  metadata::ReplaceVoter& replace = *command.mutable_replace_voter();
  replace.set_node(voter.node.value());
  replace.set_incarnation(voter.incarnation.value());
  replace.set_successor(successor.node.value());
  replace.set_successor_incarnation(successor.incarnation.value());
  return command.SerializeAsString();
}

}  // namespace

void VoterWatch::Reset() {
  away_since_.clear();
  dead_.clear();
}

void VoterWatch::Count(const MetadataImage& image, const std::set<NodeId>& live, MonoTime now) {
  const std::map<NodeId, MonoTime> before = std::exchange(away_since_, {});
  dead_.clear();
  const auto count = [&](NodeId node) {
    if (live.contains(node)) return;
    const auto known = before.find(node);
    const MonoTime since = known == before.end() ? now : known->second;
    away_since_[node] = since;
    if (now - since >= dead_max_) dead_.insert(node);
  };
  for (const auto& [node, broker] : image.brokers()) count(node);
  for (const FormationVoter& voter : image.voters()) count(voter.node);
}

std::optional<std::string> VoterWatch::Look(const MetadataImage& image,
                                            const std::set<NodeId>& live, MonoTime now) {
  Count(image, live, now);
  const FormationVoter* longest = nullptr;
  for (const FormationVoter& voter : image.voters()) {
    if (!dead_.contains(voter.node)) continue;
    if (longest == nullptr || away_since_[voter.node] < away_since_[longest->node]) {
      longest = &voter;
    }
  }
  const FormationVoter* const replaced =
      longest != nullptr ? longest : FindInterimVoter(image, live);
  if (replaced == nullptr) return std::nullopt;
  const BrokerImage* successor = FindSuccessor(image, live);
  if (successor == nullptr) return std::nullopt;
  return ReplaceCommand(*replaced, *successor);
}

}  // namespace garam
