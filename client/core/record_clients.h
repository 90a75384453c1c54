// The checks with which the producer and the consumer of the commands begin.
//
// Threads: any.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "client/core/client.h"
#include "client/core/network.h"
#include "client/core/security.h"

namespace garam::client {

// The warning of Kafka's clients about the keys that are neither common to all of them nor among
// `own_keys`, in which a name that ends with a dot is a prefix.
std::optional<std::string> UnusedKeysWarning(const Properties& properties,
                                             std::span<const std::string_view> own_keys);

// Makes one attempt to reach the cluster, and fails only if its certificate or the client's login
// is rejected. The error includes the remedy.
absl::Status CheckAuthentication(ClientSettings settings, Network& network);
// The same. It leaves invalid properties to the caller.
absl::Status CheckAuthentication(const Properties& properties, Network& network);

}  // namespace garam::client
