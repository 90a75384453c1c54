#include "security/tls/principal_mapping.h"

#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

std::optional<std::string> MapWith(std::string_view rules, std::string_view subject) {
  return Must(PrincipalMapping::Parse(rules)).Map(subject);
}

TEST(PrincipalMappingTest, TheDefaultKeepsTheSubject) {
  EXPECT_EQ(PrincipalMapping().Map("CN=a,O=b"), "CN=a,O=b");
  EXPECT_EQ(MapWith("DEFAULT", "CN=a,O=b"), "CN=a,O=b");
  EXPECT_EQ(MapWith(" ", "CN=a,O=b"), "CN=a,O=b");
}

TEST(PrincipalMappingTest, TheFirstRuleThatMatchesTheWholeSubjectDecides) {
  constexpr std::string_view kRules =
      "RULE:CN=(\\w+)/only-$1/, RULE:^CN=(.*?),OU=Lab.*$/$1/L,\n"
      "RULE:^CN=(.*?),OU=(.*?),O=.{1,5}$/$1@$2/U ,";
  EXPECT_EQ(MapWith(kRules, "CN=Al"), "only-Al");
  EXPECT_EQ(MapWith(kRules, "CN=Al,OU=Lab,O=Garam"), "al");
  EXPECT_EQ(MapWith(kRules, "CN=Al,OU=Ops,O=Garam"), "AL@OPS");
  EXPECT_EQ(MapWith(kRules, "CN=Al,O=Garam"), std::nullopt);
  EXPECT_EQ(MapWith(std::string(kRules) + "DEFAULT", "CN=Al,O=Garam"), "CN=Al,O=Garam");
}

TEST(PrincipalMappingTest, ReplacementsFollowJava) {
  EXPECT_EQ(MapWith(R"(RULE:CN=(.*)\/(.*)/$2\/$1\$/)", "CN=a/b"), "b/a$");
  EXPECT_EQ(MapWith("RULE:CN=(?<user>.*)/${user}/", "CN=a"), "a");
  EXPECT_EQ(MapWith("RULE:CN=(.*)/$10$2/", "CN=a"), "a0$2");
  EXPECT_EQ(MapWith("RULE:CN=(x)?(.*)/$1$2/", "CN=a"), "a");
  EXPECT_EQ(MapWith("RULE:.*/all/", "CN=a"), "allall") << "the empty end matches too";
  EXPECT_EQ(MapWith("RULE:^CN=(.*)$/$1/L", "CN=ÉMILE$1\\U가"), "émile$1\\u가");
}

TEST(PrincipalMappingTest, ALineEndDoesNotHideTheRestOfASubject) {
  EXPECT_EQ(MapWith("RULE:^CN=(\\w+)$/$1/", "CN=admin\n"), std::nullopt);
  EXPECT_EQ(MapWith("RULE:^CN=(.*)$/$1/", "CN=admin\rx"), std::nullopt);
}

TEST(PrincipalMappingTest, ASubjectThatExceedsALimitDoesNotReachLaterRules) {
  constexpr std::string_view kRules = "RULE:CN=(a+)+[bc]/$1/,DEFAULT";
  EXPECT_EQ(MapWith(kRules, "CN=aaa"), "CN=aaa");
  EXPECT_EQ(MapWith(kRules, "CN=" + std::string(60, 'a')), std::nullopt);
  EXPECT_EQ(MapWith(kRules, "O=" + std::string(5000, 'a')), std::nullopt);
  EXPECT_EQ(MapWith(kRules, "CN=\xff"), std::nullopt);
}

TEST(PrincipalMappingTest, AnErrorQuotesTheInvalidRule) {
  for (const std::string rule : {"default", "DEFAULT/L", "RULE:a/b", "RULE:a/b/LU", "RULE:a/b/L/U",
                                 "RULE:(/b/", "RULE:a/$/", "RULE:a/${name}/", "RULE:a\\"}) {
    EXPECT_THAT(PrincipalMapping::Parse("RULE:x/y/," + rule), IsInvalid("'" + rule + "'"));
  }
  EXPECT_THAT(PrincipalMapping::Parse(","), IsInvalid("ssl.principal.mapping.rules"));
}

}  // namespace
}  // namespace garam::tls
