#include "raft/configuration.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "common/endian.h"
#include "common/status.h"

namespace garam::raft {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kFormatWithWitness = 2;  // Written only where there is one: older builds read 1.
constexpr size_t kMemberBytes = 4 + 8 + 1;
constexpr size_t kSeatBytes = 4 + 8 + 4;

absl::Status Incomplete() {
  return MakeError(Errc::kCorruptRecord, "the Raft configuration is malformed");
}

bool Holds(const std::vector<Member>& members, NodeId node) {
  return std::any_of(members.begin(), members.end(),
                     [node](const Member& member) { return member.node == node; });
}

// Half of a joint configuration, or all of another one.
struct Half {
  const std::vector<Member>& voters;
  const std::optional<WitnessSeat>& witness;
  // Another witness has come to its node: the data of this one are gone, and its word with them.
  bool witness_replaced = false;

  size_t quorum() const { return (voters.size() + (witness ? 1 : 0)) / 2 + 1; }
};

Half NewHalf(const Configuration& of) { return {of.voters, of.witness}; }

Half OldHalf(const Configuration& of) {
  const bool replaced = of.witness && of.outgoing_witness &&
                        of.witness->node == of.outgoing_witness->node &&
                        of.witness->incarnation != of.outgoing_witness->incarnation;
  return {of.outgoing, of.outgoing_witness, replaced};
}

LogIndex QuorumIndexOf(const Configuration& configuration, Half half,
                       const std::function<LogIndex(NodeId)>& match_of,
                       const std::set<NodeId>& told) {
  std::vector<LogIndex> matches;
  matches.reserve(half.voters.size());
  for (const Member& voter : half.voters) {
    if (half.witness && half.witness->excluded == voter.node) continue;
    matches.push_back(configuration.IsReplaced(voter) ? LogIndex(0) : match_of(voter.node));
  }
  if (half.witness && half.witness->excluded != kNoNode && !half.witness_replaced &&
      told.contains(half.witness->node)) {
    matches.push_back(LogIndex(std::numeric_limits<int64_t>::max()));
  }
  if (matches.size() < half.quorum()) return LogIndex(0);
  std::sort(matches.begin(), matches.end());
  return matches[matches.size() - half.quorum()];
}

VoteResult CountHalf(const Configuration& configuration, Half half, const std::set<NodeId>& yes,
                     const std::set<NodeId>& no, const WitnessVotes& witnesses) {
  size_t all = half.voters.size();
  size_t in_favour = 0;
  size_t against = 0;
  for (const Member& voter : half.voters) {
    const bool replaced = configuration.IsReplaced(voter);
    if (!replaced && yes.contains(voter.node)) ++in_favour;
    if (replaced || no.contains(voter.node)) ++against;
  }
  if (half.witness) {
    ++all;
    if (!half.witness_replaced && witnesses.yes.contains(half.witness->node)) ++in_favour;
    if (half.witness_replaced || witnesses.no.contains(half.witness->node)) ++against;
  }
  if (in_favour >= half.quorum()) return VoteResult::kWon;
  return all - against < half.quorum() ? VoteResult::kLost : VoteResult::kPending;
}

void PutMembers(std::string& out, const std::vector<Member>& members) {
  char number[8];
  StoreBigEndian(number, static_cast<uint16_t>(members.size()));
  out.append(number, 2);
  for (const Member& member : members) {
    StoreBigEndian(number, member.node.value());
    out.append(number, 4);
    StoreBigEndian(number, member.incarnation.value());
    out.append(number, 8);
    out.push_back(static_cast<char>(member.role));
  }
}

bool GetMembers(std::string_view& in, std::vector<Member>& members) {
  if (in.size() < 2) return false;
  const size_t count = LoadBigEndian<uint16_t>(in.data());
  in.remove_prefix(2);
  if (in.size() < count * kMemberBytes) return false;
  for (size_t i = 0; i < count; ++i, in.remove_prefix(kMemberBytes)) {
    const auto role = static_cast<uint8_t>(in[12]);
    if (role > static_cast<uint8_t>(MemberRole::kWitness)) return false;
    members.push_back({NodeId(LoadBigEndian<int32_t>(in.data())),
                       Incarnation(LoadBigEndian<uint64_t>(in.data() + 4)),
                       static_cast<MemberRole>(role)});
  }
  return true;
}

// Behind a byte that says whether there is one.
void PutSeat(std::string& out, const std::optional<WitnessSeat>& seat) {
  out.push_back(seat ? 1 : 0);
  if (!seat) return;
  char fields[kSeatBytes];
  StoreBigEndian(fields, seat->node.value());
  StoreBigEndian(fields + 4, seat->incarnation.value());
  StoreBigEndian(fields + 12, seat->excluded.value());
  out.append(fields, sizeof(fields));
}

bool GetSeat(std::string_view& in, std::optional<WitnessSeat>& seat) {
  if (in.empty() || static_cast<uint8_t>(in[0]) > 1) return false;
  const bool there = in[0] != 0;
  in.remove_prefix(1);
  if (!there) return true;
  if (in.size() < kSeatBytes) return false;
  seat = WitnessSeat{NodeId(LoadBigEndian<int32_t>(in.data())),
                     Incarnation(LoadBigEndian<uint64_t>(in.data() + 4)),
                     NodeId(LoadBigEndian<int32_t>(in.data() + 12))};
  in.remove_prefix(kSeatBytes);
  return true;
}

}  // namespace

bool Configuration::IsVoter(NodeId node) const {
  return Holds(voters, node) || Holds(outgoing, node);
}

bool Configuration::MayStand(NodeId node, Incarnation incarnation) const {
  const Member self{node, incarnation, MemberRole::kVoter};
  return std::count(voters.begin(), voters.end(), self) > 0 ||
         std::count(outgoing.begin(), outgoing.end(), self) > 0;
}

std::optional<Member> Configuration::Find(NodeId node) const {
  for (const std::vector<Member>* members : {&voters, &outgoing, &learners}) {
    for (const Member& member : *members) {
      if (member.node == node) return member;
    }
  }
  return std::nullopt;
}

bool Configuration::Contains(NodeId node, Incarnation incarnation) const {
  for (const std::vector<Member>* members : {&voters, &outgoing, &learners}) {
    for (const Member& member : *members) {
      if (member.node == node && member.incarnation == incarnation) return true;
    }
  }
  return false;
}

Incarnation Configuration::LatestOf(NodeId node) const {
  for (const std::vector<Member>* members : {&learners, &voters, &outgoing}) {
    for (const Member& member : *members) {
      if (member.node == node) return member.incarnation;
    }
  }
  return Incarnation(0);
}

bool Configuration::IsReplaced(const Member& voter) const {
  auto succeeds = [&voter](const Member& other) {
    return other.node == voter.node && other.incarnation != voter.incarnation;
  };
  if (std::any_of(learners.begin(), learners.end(), succeeds)) return true;
  // In a joint configuration the incoming voters are the newer ones.
  const bool leaves = std::count(outgoing.begin(), outgoing.end(), voter) > 0 &&
                      std::count(voters.begin(), voters.end(), voter) == 0;
  return leaves && std::any_of(voters.begin(), voters.end(), succeeds);
}

std::vector<NodeId> Configuration::Nodes() const {
  std::set<NodeId> nodes;
  for (const std::vector<Member>* members : {&voters, &outgoing, &learners}) {
    for (const Member& member : *members) nodes.insert(member.node);
  }
  return {nodes.begin(), nodes.end()};
}

std::vector<NodeId> Configuration::VoterNodes() const {
  std::vector<NodeId> nodes;
  nodes.reserve(voters.size() + outgoing.size());
  for (const Member& member : voters) nodes.push_back(member.node);
  for (const Member& member : outgoing) nodes.push_back(member.node);
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

std::map<NodeId, Incarnation> Configuration::Witnesses() const {
  std::map<NodeId, Incarnation> witnesses;
  if (outgoing_witness) witnesses[outgoing_witness->node] = outgoing_witness->incarnation;
  if (witness) witnesses[witness->node] = witness->incarnation;
  return witnesses;
}

bool Configuration::has_excluded() const {
  return (witness && witness->excluded != kNoNode) ||
         (outgoing_witness && outgoing_witness->excluded != kNoNode);
}

bool Configuration::IsExcluded(NodeId voter) const {
  return (witness && witness->excluded == voter) ||
         (outgoing_witness && outgoing_witness->excluded == voter);
}

LogIndex Configuration::QuorumIndex(const std::function<LogIndex(NodeId)>& match_of,
                                    const std::set<NodeId>& told) const {
  const LogIndex incoming = QuorumIndexOf(*this, NewHalf(*this), match_of, told);
  if (!joint()) return incoming;
  return std::min(incoming, QuorumIndexOf(*this, OldHalf(*this), match_of, told));
}

VoteResult Configuration::Count(const std::set<NodeId>& yes, const std::set<NodeId>& no,
                                const WitnessVotes& witnesses) const {
  const VoteResult incoming = CountHalf(*this, NewHalf(*this), yes, no, witnesses);
  if (!joint()) return incoming;
  const VoteResult old = CountHalf(*this, OldHalf(*this), yes, no, witnesses);
  if (incoming == VoteResult::kLost || old == VoteResult::kLost) return VoteResult::kLost;
  return incoming == VoteResult::kWon ? old : incoming;
}

std::string Configuration::Encode() const {
  std::string out(1, static_cast<char>(has_witness() ? kFormatWithWitness : kFormat));
  PutMembers(out, voters);
  PutMembers(out, outgoing);
  PutMembers(out, learners);
  char number[8];
  StoreBigEndian(number, version);
  out.append(number, sizeof(number));
  if (!has_witness()) return out;
  PutSeat(out, witness);
  PutSeat(out, outgoing_witness);
  return out;
}

absl::StatusOr<Configuration> Configuration::Decode(std::string_view encoded) {
  if (encoded.empty()) return MakeError(Errc::kCorruptRecord, "the Raft configuration is empty");
  const auto format = static_cast<uint8_t>(encoded[0]);
  if (format != kFormat && format != kFormatWithWitness) {
    return MakeError(Errc::kUnsupportedVersion,
                     absl::StrCat("the Raft configuration has format ", int{format},
                                  "; this release reads formats up to ", int{kFormatWithWitness}));
  }
  encoded.remove_prefix(1);
  Configuration configuration;
  if (!GetMembers(encoded, configuration.voters) || !GetMembers(encoded, configuration.outgoing) ||
      !GetMembers(encoded, configuration.learners) || encoded.size() < sizeof(uint64_t) ||
      configuration.voters.empty()) {
    return Incomplete();
  }
  configuration.version = LoadBigEndian<uint64_t>(encoded.data());
  encoded.remove_prefix(sizeof(uint64_t));
  if (format == kFormatWithWitness && (!GetSeat(encoded, configuration.witness) ||
                                       !GetSeat(encoded, configuration.outgoing_witness))) {
    return Incomplete();
  }
  if (format == kFormatWithWitness && !configuration.has_witness()) return Incomplete();
  if (!encoded.empty()) return Incomplete();
  return configuration;
}

}  // namespace garam::raft
