#include "broker/http/http_credentials.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace garam {
namespace {

TEST(HttpCredentialsTest, ABasicPasswordMayContainColons) {
  const auto credentials = ParseAuthorization("basic  " + absl::Base64Escape("alice:a:b"));
  ASSERT_TRUE(credentials.has_value());
  EXPECT_FALSE(credentials->bearer);
  EXPECT_EQ(credentials->user, "alice");
  EXPECT_EQ(credentials->secret, "a:b");
}

TEST(HttpCredentialsTest, ABearerTokenIsKeptAsItIs) {
  const auto credentials = ParseAuthorization("Bearer a.b.c");
  ASSERT_TRUE(credentials.has_value());
  EXPECT_TRUE(credentials->bearer);
  EXPECT_EQ(credentials->secret, "a.b.c");
}

TEST(HttpCredentialsTest, OtherHeadersAreRefused) {
  for (const char* header : {"", "Basic", "Basic !", "Basic YWxpY2U=", "Digest YTpi", "Bearer "}) {
    EXPECT_FALSE(ParseAuthorization(header).has_value()) << header;
  }
}

// CVE-2017-12610: a header must not add an authorization identity or an extension to the token.
TEST(HttpCredentialsTest, TheSeparatorsOfSaslTokensAreRefused) {
  const std::string two_names = std::string("admin") + '\0' + "alice:secret";
  EXPECT_FALSE(ParseAuthorization("Basic " + absl::Base64Escape(two_names)).has_value());
  EXPECT_FALSE(ParseAuthorization("Bearer a.b.\001key=value").has_value());
}

}  // namespace
}  // namespace garam
