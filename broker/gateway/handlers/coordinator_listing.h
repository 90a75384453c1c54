// Visits all coordinators that this broker leads, for ListGroups and ListTransactions. A listing is
// complete or fails.
//
// Threads: the request's shard.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/gateway/request.h"
#include "broker/partition/partition.h"

namespace garam {

using ListingDone = absl::AnyInvocable<void(absl::Status) &&>;
// Adds one partition's entries to the listing. kNotCoordinator: its coordinator does not lead.
using ListPartition = std::function<void(std::shared_ptr<Partition>, ListingDone)>;

// Calls `list` for the partitions of the internal `topic` on this broker, one per iteration of the
// event loop. `done` gets the first error of `list` other than kNotCoordinator. It gets
// kCoordinatorLoading if, after a short wait, a partition that no other broker leads is still being
// opened, elected or loaded here. `done` is not called if the client has disconnected.
void ListCoordinators(RequestPtr request, std::string_view topic, ListPartition list,
                      ListingDone done);

}  // namespace garam
