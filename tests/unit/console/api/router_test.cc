#include "console/api/router.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "broker/console/files.h"

namespace garam::console {
namespace {

using enum ConsoleMode;

constexpr Route kTestRoutes[] = {{"GET", "/topics/{topic}", kMetadata, nullptr},
                                 {"DELETE", "/topics/{topic}", kReadWrite, nullptr},
                                 {"GET", "/forgotten", ConsoleMode{}, nullptr}};

TEST(ConsoleRouterTest, MatchesTheMethodAndEverySegment) {
  const auto match = FindRoute(kTestRoutes, kReadWrite, "DELETE", "/topics/a%2Fb+%zz%4");
  ASSERT_TRUE(match.ok());
  EXPECT_EQ(match->route, &kTestRoutes[1]);
  EXPECT_EQ(match->parameters.at("topic"), "a/b+%zz%4");
  for (const char* path : {"/topics", "/topics/", "/topics/a/", "topics/a", ""}) {
    EXPECT_TRUE(absl::IsNotFound(FindRoute(kTestRoutes, kReadWrite, "GET", path).status())) << path;
  }
  EXPECT_TRUE(absl::IsNotFound(FindRoute(kTestRoutes, kReadWrite, "PUT", "/topics/a").status()));
}

TEST(ConsoleRouterTest, RejectsARouteAboveTheModeOrWithoutOne) {
  EXPECT_TRUE(
      absl::IsPermissionDenied(FindRoute(kTestRoutes, kReadOnly, "DELETE", "/topics/a").status()));
  EXPECT_TRUE(
      absl::IsPermissionDenied(FindRoute(kTestRoutes, kReadWrite, "GET", "/forgotten").status()));
}

TEST(ConsoleRouterTest, CombinesThePathTheQueryAndTheBody) {
  const auto input = ReadInput({{"topic", "path"}}, "topic=query&n=1&n=2&n=3&text=a+b%FF%2B&empty&",
                               R"({"topic": "body", "n": 0, "own": true})");
  ASSERT_TRUE(input.ok());
  EXPECT_EQ(boost::json::serialize(*input),
            "{\"topic\":\"path\",\"n\":[\"1\",\"2\",\"3\"],\"own\":true,\"text\":\"a "
            "b\xFF+\",\"empty\":\"\"}");
  for (const std::string& body : {std::string("[]"), std::string("{"), std::string(100'000, '[')}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ReadInput({}, "", body).status()));
  }
}

TEST(ConsoleRouterTest, TheOpenApiDescriptionHasExactlyTheRoutesAndTheirModes) {
  const auto description = boost::json::parse(ServeFile("api/v1/openapi.json", {}).value().body);
  std::set<std::string> described;
  for (const auto& [path, operations] : description.at("paths").as_object()) {
    for (const auto& [method, operation] : operations.as_object()) {
      described.insert(absl::StrCat(absl::AsciiStrToUpper(std::string(method)), " ",
                                    std::string(path), " ",
                                    operation.at("x-mode").as_string().c_str()));
    }
  }
  std::set<std::string> served{"GET /session metadata"};
  for (const Route& route : AllRoutes()) {
    served.insert(absl::StrCat(std::string(route.method), " ", std::string(route.path), " ",
                               kConsoleModeNames[static_cast<int>(route.mode)]));
  }
  EXPECT_THAT(described, testing::ContainerEq(served));
}

TEST(ConsoleRouterTest, NoRouteHidesAnother) {
  const std::vector<Route> routes = AllRoutes();
  for (const Route& route : routes) {
    EXPECT_EQ(FindRoute(routes, kReadWrite, route.method, route.path).value().route, &route)
        << route.path;
  }
}

}  // namespace
}  // namespace garam::console
