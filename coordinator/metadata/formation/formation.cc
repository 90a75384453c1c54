#include "coordinator/metadata/formation/formation.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"
#include "common/uuid.h"

namespace garam {
namespace {

// An id that starts with '-' would look like a flag on a command line.
std::string NewClusterId(Random& random) {
  std::string id;
  do {
    id = Uuid::Generate(random).ToString();
  } while (id.front() == '-');
  return id;
}

absl::Status CheckProposal(const FormationProposal& proposal) {
  std::set<NodeId> nodes;
  for (const FormationVoter& voter : proposal.voters) nodes.insert(voter.node);
  if (proposal.cluster_id.empty() || nodes.empty() || nodes.size() != proposal.voters.size()) {
    return MakeError(Errc::kInvalidRequest, "a proposal needs a cluster id and distinct voters");
  }
  return absl::OkStatus();
}

}  // namespace

Formation::Formation(NodeIdentity self, std::string control_address, std::vector<ListedNode> listed,
                     std::optional<FormationProposal> stored, Random& random, FormationRules rules)
    : self_(std::move(self)),
      control_address_(std::move(control_address)),
      rules_(std::move(rules)),
      held_(std::move(stored)),
      random_(random) {
  if (rules_.awaits_list) return;
  for (ListedNode& entry : listed) listed_[entry.node] = std::move(entry.control_address);
  if (listed.empty()) listed_[self_.node] = control_address_;
  proposing_node_ = listed_.begin()->first;
}

void Formation::Start() {
  if (held_.has_value()) {
    return Adopted(*held_);
  }
  AskAll();
  Decide();
}

void Formation::Relist(const std::vector<ListedNode>& listed, NodeId proposer) {
  std::map<NodeId, std::string> addresses;
  for (const ListedNode& entry : listed) addresses[entry.node] = entry.control_address;
  if (phase_ != Phase::kAsking || (addresses == listed_ && proposer == proposing_node_)) return;
  listed_ = std::move(addresses);
  proposing_node_ = proposer;
  std::erase_if(answers_, [this](const auto& answer) { return !listed_.contains(answer.first); });
  std::erase_if(heard_, [this](NodeId node) { return !listed_.contains(node); });
  AskAll();
  Decide();
}

void Formation::Tick() {
  if (phase_ != Phase::kAsking) return;
  if (++rounds_ == kAnnouncementRounds) Decide();
  if (phase_ != Phase::kAsking) return;
  Say(WaitingFor());
  AskAll();
}

void Formation::AskAll() {
  for (const auto& [node, address] : listed_) {
    if (node == self_.node || !asked_.insert(node).second) continue;
    actions_.push_back(Ask{node});
  }
}

void Formation::OnStatus(NodeId node, const absl::StatusOr<FormationStatus>& status) {
  asked_.erase(node);
  if (phase_ != Phase::kAsking || !listed_.contains(node)) return;
  heard_.insert(node);
  if (status.ok() && status->self.node == node) {
    answers_[node] = *status;
  } else {
    answers_.erase(node);
  }
  if (status.ok() && status->self.node != node) {
    Say(absl::StrCat("the address of node.id ", node.value(), " in ", rules_.source,
                     " belongs to node.id ", status->self.node.value()));
  }
  Decide();
}

// Takes what names this node from anybody, at once; joins what does not name it only when everybody
// has been heard, for one of them may; proposes only when every listed voter is there and blank.
void Formation::Decide() {
  const FormationProposal* stranger = nullptr;
  size_t blank = 0;
  for (const auto& [node, answer] : answers_) {
    if (answer.blank) {
      ++blank;
      continue;
    }
    if (!CheckProposal(answer.proposal).ok()) continue;
    if (StandingIn(answer.proposal) == Standing::kNamed) return Take(answer.proposal);
    stranger = &answer.proposal;
  }
  const size_t others = listed_.size() - listed_.count(self_.node);
  if (stranger != nullptr && heard_.size() >= others) return Take(*stranger);
  if (others == 0 && rules_.is_reachable && rounds_ < kAnnouncementRounds) return;
  if (blank == others && proposing_node_ == self_.node) Propose();
}

void Formation::Propose() {
  FormationProposal proposal{.cluster_id = self_.cluster_id};
  if (proposal.cluster_id.empty()) proposal.cluster_id = rules_.preferred_cluster_id;
  if (proposal.cluster_id.empty()) proposal.cluster_id = NewClusterId(random_);
  for (const auto& [node, address] : listed_) {
    const bool own = node == self_.node;
    proposal.voters.push_back(
        {.node = node,
         .incarnation = own ? self_.incarnation : answers_[node].self.incarnation,
         .control_address = own ? control_address_ : address});
  }
  Take(std::move(proposal));
  proposer_ = true;
}

void Formation::Take(FormationProposal proposal) {
  if (!self_.cluster_id.empty() && self_.cluster_id != proposal.cluster_id) {
    return Finish(MakeError(
        Errc::kInconsistentClusterId,
        absl::StrCat("the data directory was formatted for cluster ", self_.cluster_id,
                     ", but the others belong to cluster ", proposal.cluster_id,
                     ": delete its meta.properties, or format all brokers with the same id")));
  }
  phase_ = Phase::kStoring;
  proposer_ = false;
  storing_ = std::move(proposal);
  actions_.push_back(Store{storing_});
}

void Formation::OnStored(const absl::Status& status) {
  if (phase_ != Phase::kStoring) return;
  if (!status.ok()) return Finish(status);
  held_ = storing_;
  Adopted(storing_);
  if (proposer_) {
    for (const FormationVoter& voter : storing_.voters) {
      if (voter.node != self_.node) actions_.push_back(Offer{voter.node, storing_});
    }
  }
  AnswerOffers(absl::OkStatus());
}

void Formation::OnOffer(FormationProposal proposal, OfferDone done) {
  if (absl::Status status = CheckProposal(proposal); !status.ok()) {
    return std::move(done)(status);
  }
  if (held_.has_value()) {
    return std::move(done)(
        proposal == *held_ ? absl::OkStatus()
                           : MakeError(Errc::kInconsistentClusterId,
                                       absl::StrCat("node ", self_.node.value(),
                                                    " belongs to cluster ", held_->cluster_id)));
  }
  if (phase_ == Phase::kRefused || StandingIn(proposal) != Standing::kNamed) {
    return std::move(done)(
        MakeError(Errc::kInvalidRequest,
                  absl::StrCat("the proposal does not match the data directory of node ",
                               self_.node.value())));
  }
  if (phase_ == Phase::kAsking) Take(proposal);
  if (proposal != storing_) {
    return std::move(done)(
        MakeError(Errc::kInconsistentClusterId, "another proposal is being stored at this moment"));
  }
  offers_.push_back(std::move(done));
}

bool Formation::MayJoin(const FormationProposal& proposal) const {
  const std::string& wanted =
      self_.cluster_id.empty() ? rules_.preferred_cluster_id : self_.cluster_id;
  return CheckProposal(proposal).ok() && (wanted.empty() || wanted == proposal.cluster_id);
}

void Formation::OnAnnounced(const FormationProposal& proposal) {
  // The cluster of the listed nodes comes first: the sender may be left over from an earlier one.
  if (heard_.size() < listed_.size() - listed_.count(self_.node)) return;
  if (phase_ == Phase::kAsking && MayJoin(proposal)) Take(proposal);
}

void Formation::Adopted(FormationProposal proposal) {
  phase_ = Phase::kAdopted;
  const bool founder = StandingIn(proposal) == Standing::kNamed;
  actions_.push_back(Adopt{std::move(proposal), founder});
}

void Formation::Finish(absl::Status refusal) {
  phase_ = Phase::kRefused;
  AnswerOffers(refusal);
  actions_.push_back(Refuse{std::move(refusal)});
}

void Formation::AnswerOffers(const absl::Status& status) {
  for (OfferDone& done : std::exchange(offers_, {})) std::move(done)(status);
}

Formation::Standing Formation::StandingIn(const FormationProposal& proposal) const {
  for (const FormationVoter& voter : proposal.voters) {
    if (voter.node != self_.node) continue;
    return voter.incarnation == self_.incarnation ? Standing::kNamed : Standing::kOtherIncarnation;
  }
  return Standing::kNotNamed;
}

FormationStatus Formation::Status() const {
  FormationStatus status{.self = self_, .blank = !held_.has_value()};
  status.self.cluster_id.clear();
  if (held_.has_value()) {
    status.self.cluster_id = held_->cluster_id;
    status.proposal = *held_;
  }
  return status;
}

std::vector<Formation::Action> Formation::TakeActions() { return std::exchange(actions_, {}); }

std::string Formation::WaitingFor() const {
  std::vector<int32_t> missing;
  for (const auto& [node, address] : listed_) {
    if (node != self_.node && !answers_.contains(node)) missing.push_back(node.value());
  }
  if (!missing.empty()) {
    return absl::StrCat("waiting for node.id ", absl::StrJoin(missing, ", "), " of ", rules_.source,
                        " to form a cluster", rules_.advice);
  }
  if (proposing_node_ == kNoNode || proposing_node_ == self_.node) return "";
  return absl::StrCat("waiting for node.id ", proposing_node_.value(), " to propose a cluster");
}

void Formation::Say(std::string line) {
  if (line.empty() || line == said_) return;
  said_ = line;
  actions_.push_back(Note{std::move(line)});
}

}  // namespace garam
