// Finds the route of an API request, and reads the request's input.
//
// Threads: any. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "console/api/route.h"

namespace garam::console {

// The table of all routes that have a handler.
std::vector<Route> AllRoutes();

struct RouteMatch {
  const Route* route = nullptr;
  boost::json::object parameters{};  // From the path.
};

// `path` is below /console/api/v1. kNotFound if no route has the method and the path, and
// kPermissionDenied if `mode` does not offer the route.
absl::StatusOr<RouteMatch> FindRoute(std::span<const Route> routes, ConsoleMode mode,
                                     std::string_view method, std::string_view path);

// The object that an Input reads. A path parameter replaces a query parameter of the same name,
// which replaces a member of the body. kInvalidArgument if the body is not a JSON object.
absl::StatusOr<boost::json::value> ReadInput(const boost::json::object& path_parameters,
                                             std::string_view query, std::string_view body);

}  // namespace garam::console
