// Who a node is, and what nodes tell each other before they belong to a cluster.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"

namespace garam {

// Whether the text fits into the identity file and into responses.
inline bool IsClusterId(std::string_view text) {
  constexpr size_t kLongest = 100;
  return !text.empty() && text.size() <= kLongest &&
         std::ranges::all_of(text, [](char each) { return each > ' ' && each <= '~'; });
}

// Who a process is. `incarnation` changes with the data folder, `start_id` with every start.
struct NodeIdentity {
  NodeId node{};
  Incarnation incarnation{};
  StartId start_id{};
  std::string cluster_id{};       // Empty while blank: no cluster has been formed or joined.
  std::string control_address{};  // host:port, where others reach it now; empty: it does not say.
  // Differs between clusters even if their ids are equal; see FormationIdOf. 0 while blank, and
  // from releases up to 0.2.0.
  uint64_t formation_id = 0;
};

// Formation: what a node tells of itself before it belongs to a cluster.
struct FormationVoter {
  NodeId node{};
  Incarnation incarnation{};
  std::string control_address{};
  friend bool operator==(const FormationVoter&, const FormationVoter&) = default;
};
struct FormationProposal {
  std::string cluster_id{};
  std::vector<FormationVoter> voters{};
  friend bool operator==(const FormationProposal&, const FormationProposal&) = default;
};
// A node that a blank node asks for the cluster, and that may form one with it.
struct ListedNode {
  NodeId node{};
  std::string control_address{};
  friend bool operator==(const ListedNode&, const ListedNode&) = default;
};
// Whether a cluster has ACLs, or topics other than the internal ones. On the wire: never renumber.
enum class ClusterUse : uint8_t { kUnknown = 0, kUnused = 1, kUsed = 2 };
struct FormationStatus {
  NodeIdentity self{};
  bool blank = true;             // Holds no proposal and belongs to no cluster.
  FormationProposal proposal{};  // Empty when blank.
  ClusterUse use = ClusterUse::kUnknown;
};
// A member's message to an address that its configuration names.
struct Announcement {
  FormationStatus sender{};
  NodeId to = kNoNode;  // kNoNode: the configuration has no node id for the address.
};

}  // namespace garam
