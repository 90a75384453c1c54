// Checks that finished reassignments have had their planned result. A move also ends when it is
// cancelled, or when its partition is recovered.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/status/status.h"
#include "cli/garam/session.h"
#include "client/admin/cluster_view.h"
#include "client/admin/reassignment.h"
#include "client/core/client.h"

namespace garam::cli {

inline constexpr client::milliseconds kMovesPollInterval{500};

struct ExpectedReplicas {
  std::set<int32_t> brokers{};
  // No move changes the replication factor, so any further replicas are the controller's.
  bool may_have_more = false;
};

// The replicas that a partition has after its move, or the brokers that it must have left.
struct MoveResult {
  std::map<client::TopicPartition, ExpectedReplicas> replicas{};
  std::set<int32_t> drained{};
};

MoveResult ResultOfSpread(const admin::ClusterView& view, const admin::ReassignmentPlan& plan,
                          bool keeps_factors);

// Fails if a partition does not have the `expected` result. Prints a note about internal topics
// for which the command cannot tell.
absl::Status CheckMoved(Session& session, client::Client& client, const MoveResult& expected);

}  // namespace garam::cli
