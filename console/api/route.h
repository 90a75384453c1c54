// A route of the console's HTTP API (docs/design/console.md).
//
// A handler reaches the cluster only through Call::client, whose Kafka requests the brokers
// authorize as the caller's. Handlers therefore check no rights, except for the schema registry
// (record_encoding.h). They keep no state between calls.
//
// Threads: a handler runs on one of the console's threads, and may block on its client.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "common/types/console_settings.h"
#include "console/api/input.h"
#include "console/api/registry_access.h"

namespace garam::console {

struct Call {
  // Target::Any() is the broker that serves the request. The client stops retrying after
  // kReadTimeout in a GET, and after kChangeTimeout otherwise.
  client::Client& client;
  client::Network& network;  // For the monotonic clock and for pauses.
  const Input& input;
  RegistryAccess& registry;
  // From the broker's own metadata, which saves a request for every topic that is not tiered. It
  // checks no rights, so pass only a topic that the caller may describe.
  absl::FunctionRef<bool(std::string_view topic)> is_tiered;
};

inline constexpr client::milliseconds kReadTimeout{2'000};
inline constexpr client::milliseconds kChangeTimeout{10'000};

// The body of a response with status 200. StatusOfError (errors.h) gives the status of an error.
// Strings may hold any bytes, which are escaped as in common/escape.h.
using Result = absl::StatusOr<boost::json::object>;

struct Route {
  std::string_view method;
  std::string_view path;  // Below /console/api/v1, such as "/topics/{topic}".
  ConsoleMode mode;       // The lowest mode that offers the route.
  Result (*handler)(const Call& call);
  // The handler may keep a processor busy. Such requests run one at a time, at a low priority.
  bool is_scan = false;
};

// A 64-bit number is a string in the API, because JavaScript would round it.
inline std::string Exact(int64_t number) { return std::to_string(number); }

std::vector<Route> ClusterRoutes();
std::vector<Route> DeadLetterRoutes();
std::vector<Route> GroupRoutes();
std::vector<Route> QuotaRoutes();
std::vector<Route> RecordRoutes();
std::vector<Route> SecurityRoutes();
std::vector<Route> TopicRoutes();
std::vector<Route> TransactionRoutes();

}  // namespace garam::console
