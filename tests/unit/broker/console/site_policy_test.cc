#include "broker/console/site_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

namespace garam::console {
namespace {

class SitePolicyTest : public testing::Test {
 protected:
  bool Admits(const char* origin, const char* site) const {
    return policy_.CheckPage({.host = "10.0.0.1:9644", .origin = origin, .sec_fetch_site = site})
        .ok();
  }
  std::map<std::string, std::string> HeadersFor(const std::string& origin) const {
    HttpResponse response;
    policy_.AddHeaders(origin, response);
    return {response.headers.begin(), response.headers.end()};
  }

  const SitePolicy policy_{
      {"http://localhost:9645", "https://Garam.example:443/one", "http://[::1]:9646"}};
};

TEST_F(SitePolicyTest, AcceptsOnlyAddressesAndListedNames) {
  for (const char* host :
       {"localhost:1", "10.0.0.1", "[::1]:9644", "garam.EXAMPLE", "garam.example:8"}) {
    EXPECT_TRUE(policy_.CheckHost({.host = host}).ok()) << host;
  }
  for (const char* host :
       {"", "other.example:9644", "garam.example.other.example", "localhost.example"}) {
    EXPECT_FALSE(policy_.CheckHost({.host = host}).ok()) << host;
  }
}

TEST_F(SitePolicyTest, AdmitsProgramsAndThePagesOfTheBrokers) {
  EXPECT_TRUE(Admits("", ""));
  EXPECT_TRUE(Admits("", "same-origin"));
  for (const char* origin :
       {"http://10.0.0.1:9644", "http://localhost:9645", "http://127.0.0.1:9645",
        "https://garam.example", "http://[::1]:9646"}) {
    EXPECT_TRUE(Admits(origin, "cross-site")) << origin;
  }
}

TEST_F(SitePolicyTest, RejectsOtherPages) {
  EXPECT_FALSE(Admits("", "cross-site"));
  EXPECT_FALSE(Admits("", "same-site"));
  for (const char* origin :
       {"null", "http://localhost:3000", "http://garam.example", "http://10.0.0.1"}) {
    EXPECT_FALSE(Admits(origin, "")) << origin;
    EXPECT_FALSE(HeadersFor(origin).contains("Access-Control-Allow-Origin")) << origin;
  }
}

TEST_F(SitePolicyTest, APageMayConnectToTheBrokersOnly) {
  const auto headers = HeadersFor("https://garam.example");
  EXPECT_EQ(headers.at("Access-Control-Allow-Origin"), "https://garam.example");
  EXPECT_THAT(headers.at("Content-Security-Policy"),
              testing::HasSubstr("connect-src 'self' http://127.0.0.1:9645 http://[::1]:9646 "
                                 "http://localhost:9645 https://garam.example;"));
}

}  // namespace
}  // namespace garam::console
