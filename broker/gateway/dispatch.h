// The table of the APIs that this broker handles: adding one is adding its handler and its row.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "broker/gateway/request.h"
#include "proto/kafka/api_key.h"
#include "security/acl.h"

namespace garam {

using Handler = void (*)(RequestPtr request);

// An operation on a type of resource.
struct AclRight {
  AclOperation operation = AclOperation::kUnknown;
  AclResourceType resource_type = AclResourceType::kUnknown;
  friend bool operator==(const AclRight&, const AclRight&) = default;
};

// All rights that an API's handler checks (broker/gateway/access.h). Some are alternatives, or
// apply to a part of the request. Tests compare each rule with its handler and with docs/acls.md.
//
// There is no default constructor, so a row without a rule does not compile.
class AccessRule {
 public:
  template <class... More>
  constexpr AccessRule(AclRight first, More... more)
      : rights_{first, more...}, count_(1 + sizeof...(more)) {}
  // For an API that every client may call.
  static constexpr AccessRule NoRightNeeded() { return AccessRule(0); }

  std::span<const AclRight> rights() const { return {rights_.data(), count_}; }

 private:
  explicit constexpr AccessRule(size_t count) : count_(count) {}

  std::array<AclRight, 4> rights_{};
  size_t count_;
};

struct ApiRow {
  kafka::ApiKey key;
  Handler handler;
  AccessRule rule;
  // The connection's next request starts as soon as the handler has returned, not when the answer
  // is known: the order of what it does is fixed by then.
  bool overlaps = false;
};

// In the order of their keys; what ApiVersions shows.
std::span<const ApiRow> HandledApis();

// Null for what is not handled.
const ApiRow* FindHandled(int16_t key);

}  // namespace garam
