#include "coordinator/metadata/formation_conflict.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/mutation.h"

namespace garam {
namespace {

bool HasFounderWithId(const FormationProposal& proposal, NodeId node) {
  return std::ranges::count(proposal.voters, node, &FormationVoter::node) > 0;
}

// Founders ask only each other for a cluster, so they cannot know of a member that joined later.
bool FormedWithout(const FormationStatus& founder, const FormationStatus& member) {
  return HaveSameConfiguration(founder.proposal, member.proposal) && IsFounder(founder) &&
         !IsFounder(member) && !HasFounderWithId(founder.proposal, member.self.node);
}

// Whether `founder` has the node id of a founder of the member's cluster, and has joined another.
bool FounderHasLeft(const FormationStatus& founder, const FormationStatus& member) {
  return HaveSameConfiguration(founder.proposal, member.proposal) && !IsFounder(founder) &&
         HasFounderWithId(member.proposal, founder.self.node) &&
         !HasFounderWithId(member.proposal, member.self.node);
}

}  // namespace

// Incarnations are random, so a simple polynomial is enough.
uint64_t FormationIdOf(const FormationProposal& proposal) {
  if (Mutated(Mutation::kFoundersIgnored)) return 1;
  constexpr uint64_t kMultiplier = 0x100000001b3;
  uint64_t id = 0;
  for (const FormationVoter& voter : proposal.voters) {
    id = id * kMultiplier + voter.incarnation.value();
  }
  return std::max<uint64_t>(id, 1);
}

bool IsSameCluster(const FormationProposal& one, const FormationProposal& other) {
  return one.cluster_id == other.cluster_id && FormationIdOf(one) == FormationIdOf(other);
}

bool IsFounder(const FormationStatus& node) {
  return std::ranges::any_of(node.proposal.voters, [&](const FormationVoter& voter) {
    return voter.node == node.self.node && voter.incarnation == node.self.incarnation;
  });
}

bool HaveSameConfiguration(const FormationProposal& one, const FormationProposal& other) {
  const auto same_place = [](const FormationVoter& a, const FormationVoter& b) {
    return a.node == b.node && a.control_address == b.control_address;
  };
  return one.cluster_id == other.cluster_id ||
         std::ranges::find_first_of(one.voters, other.voters, same_place) != one.voters.end();
}

bool ShouldLeave(const FormationStatus& own, const FormationStatus& other) {
  if (own.use != ClusterUse::kUnused || Mutated(Mutation::kSecondClusterKept)) return false;
  return FormedWithout(own, other) ||
         (other.use == ClusterUse::kUsed && FounderHasLeft(other, own));
}

std::string DescribeConflict(const FormationStatus& own, const FormationStatus& other) {
  const std::string& id = own.proposal.cluster_id;
  const std::string ids = id == other.proposal.cluster_id
                              ? absl::StrCat("both have the id ", id)
                              : absl::StrCat("ids ", id, " and ", other.proposal.cluster_id);
  return absl::StrCat(
      "nodes ", own.self.node.value(), " and ", other.self.node.value(),
      " belong to two clusters that were formed separately (", ids,
      "): voters have started with empty data directories, or their addresses are wrong. Choose "
      "the cluster to keep. Save the records of the other with `garam backup`, stop all its "
      "nodes, and start them one at a time with new data directories");
}

}  // namespace garam
