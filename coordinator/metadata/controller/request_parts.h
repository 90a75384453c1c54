// Splits a request with many items into parts that are sent to the controller one after the other,
// and joins their replies. The controller plans a request in one iteration of its event loop, so
// the size of a part bounds how long heartbeats and other partitions wait for it.
//
// Threads: one at a time. Pure.
#pragma once

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "coordinator/metadata/controller/controller_messages.h"

namespace garam {

class RequestParts {
 public:
  static constexpr size_t kItemsMax = 25;
  // An ACL takes less work than other items, and the ACLs of a part become one command.
  static constexpr size_t kAclsPerPartMax = 200;

  explicit RequestParts(ControllerRequest request);

  // Returns the next part to send. Pass the reply to the previous part to Add first.
  ControllerRequest Next();
  // Takes the reply to the last part. Returns the reply to the whole request when it is complete.
  // When a later part fails, its items and all after it get that error, and the earlier items keep
  // their results.
  std::optional<absl::StatusOr<ControllerResult>> Add(absl::StatusOr<ControllerResult> reply);

 private:
  ControllerRequest request_;  // Items that have been sent are in the moved-from state.
  size_t sent_ = 0;
  ControllerResult joined_;
};

}  // namespace garam
