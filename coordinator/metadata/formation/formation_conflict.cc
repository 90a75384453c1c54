#include "coordinator/metadata/formation/formation_conflict.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/mutation.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {
namespace {

bool HasFounderWithId(const FormationProposal& proposal, NodeId node) {
  return std::ranges::contains(proposal.voters, node, &FormationVoter::node);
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

// A restarted founder cannot confirm that its cluster is unused once the other founders have left.
// A backup of that cluster fails too, because it has no controller.
std::string AdviceForLastFounder(const FormationStatus& founder, const FormationStatus& member) {
  if (founder.use != ClusterUse::kUnknown || !IsFounder(founder) || IsFounder(member) ||
      !HaveSameConfiguration(founder.proposal, member.proposal)) {
    return "";
  }
  return absl::StrCat(". Node ", founder.self.node.value(),
                      " cannot tell whether clients have used its cluster. If they have not, skip "
                      "the backup: start node ",
                      founder.self.node.value(),
                      " with a new data directory, and keep the old one");
}

bool HasChangedUsers(const MetadataImage& image) {
  bool changed = false;
  image.scram_users().ForEach([&changed](const std::string&, const auto& user) {
    changed |= !user->was_initial || user->credentials.empty();
  });
  return changed;
}

bool HasDynamicConfigs(const MetadataImage& image) {
  const auto has_own = [&image](const auto& node) {
    return !image.BrokerConfigs(node.first).empty();
  };
  return !image.BrokerConfigs(kNoNode).empty() || std::ranges::any_of(image.nodes(), has_own) ||
         !image.NamesOf(ConfiguredKind::kGroup).empty() ||
         !image.NamesOf(ConfiguredKind::kClientMetrics).empty();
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

bool IsInUse(const MetadataImage& image) {
  size_t topics = image.topic_count();
  for (const std::string_view internal : {kOffsetsTopic, kTransactionsTopic}) {
    if (image.FindTopic(internal) != nullptr) --topics;
  }
  return topics > 0 || image.acls().size() > 0 || !image.client_quotas()->empty() ||
         HasChangedUsers(image) || HasDynamicConfigs(image);
}

bool ShouldLeave(const FormationStatus& own, const FormationStatus& other) {
  if (own.use != ClusterUse::kUnused || Mutated(Mutation::kSecondClusterKept)) return false;
  return FormedWithout(own, other) ||
         (other.use == ClusterUse::kUsed && FounderHasLeft(other, own));
}

std::string DescribeConflict(const FormationStatus& own, const FormationStatus& other) {
  constexpr char kAdvice[] =
      "Choose the cluster to keep. Save the records of the other with `garam backup`, stop all its "
      "nodes, and start them one at a time with new data directories";
  if (IsSameCluster(own.proposal, other.proposal)) {
    return absl::StrCat("nodes ", own.self.node.value(), " and ", other.self.node.value(),
                        " run as two clusters: a recovery has declared node ",
                        other.self.node.value(), " lost, but it still runs with its old data. ",
                        kAdvice);
  }
  const std::string& id = own.proposal.cluster_id;
  const std::string ids = id == other.proposal.cluster_id
                              ? absl::StrCat("both have the id ", id)
                              : absl::StrCat("ids ", id, " and ", other.proposal.cluster_id);
  return absl::StrCat(
      "nodes ", own.self.node.value(), " and ", other.self.node.value(),
      " belong to two clusters that were formed separately (", ids,
      "): voters have started with empty data directories, or their addresses are wrong. ", kAdvice,
      AdviceForLastFounder(own, other), AdviceForLastFounder(other, own));
}

}  // namespace garam
