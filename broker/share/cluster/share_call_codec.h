// Serializes share calls and their results (proto/share.proto).
//
// Threads: any. Pure.
// Errors:  kInvalidRequest for bytes that are malformed or describe an impossible value.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/share/cluster/share_call.h"

namespace garam {

std::string EncodeShareCalls(const std::vector<ShareCall>& calls);
absl::StatusOr<std::vector<ShareCall>> DecodeShareCalls(std::string_view bytes);

std::string EncodeShareResults(const std::vector<ShareCallResult>& results);
absl::StatusOr<std::vector<ShareCallResult>> DecodeShareResults(std::string_view bytes);

}  // namespace garam
