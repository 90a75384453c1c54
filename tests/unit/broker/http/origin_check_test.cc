#include "broker/http/origin_check.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(OriginCheckTest, TrustsClientsThatAreNotBrowsers) {
  EXPECT_TRUE(IsTrustedOrigin("localhost:9644", "", ""));
  EXPECT_TRUE(IsTrustedOrigin("broker-1.example:9644", "", ""));
  EXPECT_TRUE(IsTrustedOrigin("", "", ""));
}

TEST(OriginCheckTest, RejectsPagesOfOtherSites) {
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "http://evil.example", ""));
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "http://127.0.0.1:8080", ""));
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "null", ""));
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "", "cross-site"));
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "", "same-site"));
  EXPECT_FALSE(IsTrustedOrigin("127.0.0.1:9644", "http://127.0.0.1:9644", "cross-site"));
}

TEST(OriginCheckTest, TrustsItsOwnPagesOnlyByAddressOrLocalhost) {
  EXPECT_TRUE(IsTrustedOrigin("127.0.0.1:9644", "http://127.0.0.1:9644", "same-origin"));
  EXPECT_TRUE(IsTrustedOrigin("[::1]:9644", "http://[::1]:9644", ""));
  EXPECT_TRUE(IsTrustedOrigin("localhost:9644", "http://LOCALHOST:9644", ""));
  EXPECT_FALSE(IsTrustedOrigin("evil.example:9644", "http://evil.example:9644", "same-origin"));
}

}  // namespace
}  // namespace garam
