#include <algorithm>

#include "security/sasl/scram_keys.h"
#include "security/sasl/scram_users.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

class SaslPlainTest : public SaslFixture {
 protected:
  SaslPlainTest() { keys_["sasl.enabled.mechanisms"] = "PLAIN"; }

  void WriteUsers(std::string_view options) {
    WriteJaasFile("KafkaServer {" + ModuleText(Mechanism::kPlain, options) + "};");
  }

  // '|' stands for a zero byte.
  Step Send(std::string message) {
    std::ranges::replace(message, '|', '\0');
    return listener_->Begin(Mechanism::kPlain)->Next(message, kNowMs);
  }
};

TEST_F(SaslPlainTest, UsersAreTheUserOptionsAndThoseThatTheCallerAdds) {
  WriteUsers("username=broker password=own user_alice=secret user_가람=\"비밀\" user_empty=\"\"");
  ASSERT_THAT(Open({{"bob", "added"}, {"alice", "overridden"}}), IsOk());
  EXPECT_THAT(warnings_, IsEmpty());
  EXPECT_THAT(LogInPlain("alice", "secret"), LogsIn("alice"));
  EXPECT_THAT(LogInPlain("가람", "비밀"), LogsIn("가람"));
  EXPECT_THAT(LogInPlain("bob", "added"), LogsIn("bob"));
  EXPECT_THAT(LogInPlain("alice", "overridden"), IsRefused("password is wrong"));
  EXPECT_THAT(LogInPlain("broker", "own"), IsRefused("unknown"));
  EXPECT_THAT(LogInPlain("empty", ""), IsRefused("password is empty"));
  EXPECT_THAT(LogInPlain("\xff", "secret"), IsRefused("unknown"));
}

TEST_F(SaslPlainTest, RefusesAnotherAuthorizationIdCve201712610) {
  ASSERT_THAT(Open({{"alice", "secret"}}), IsOk());
  EXPECT_THAT(Send("alice|alice|secret"), LogsIn("alice"));
  EXPECT_THAT(Send("admin|alice|secret"), IsRefused("act as 'admin'"));
}

TEST_F(SaslPlainTest, RefusesMalformedMessages) {
  ASSERT_THAT(Open({{"alice", "secret"}}), IsOk());
  for (const char* message : {"", "alice|secret", "|alice|secret|"}) {
    EXPECT_THAT(Send(message), IsRefused("malformed")) << message;
  }
  EXPECT_EQ(Send("||secret").response, "Authentication failed: username not specified");
  EXPECT_LE(Send("|" + std::string(500'000, 'a') + "|x").user.size(), 1024);
}

TEST_F(SaslPlainTest, AUserThatJaasLacksIsCheckedAgainstScram) {
  scram_users_ = {MakeScramUser("a", Mechanism::kScramSha256, "one"),
                  MakeScramUser("b", Mechanism::kScramSha512, "two", 8192),
                  MakeScramUser("listed", Mechanism::kScramSha256, "scram")};
  ASSERT_THAT(Open({{"listed", "jaas"}}), IsOk());
  EXPECT_THAT(LogInPlain("a", "one"), LogsIn("a"));
  EXPECT_THAT(LogInPlain("b", "two"), LogsIn("b"));
  EXPECT_THAT(LogInPlain("b", "one"), IsRefused("password is wrong"));
  EXPECT_THAT(LogInPlain("listed", "scram"), IsRefused("password is wrong"));
}

TEST_F(SaslPlainTest, AKeyKeepsScramUsersOut) {
  scram_users_ = {MakeScramUser("a", Mechanism::kScramSha256, "one")};
  keys_[kPlainScramUsersKey] = "false";
  ASSERT_THAT(Open({{"listed", "jaas"}}), IsOk());
  EXPECT_THAT(LogInPlain("a", "one"), IsRefused(kPlainScramUsersKey));
  EXPECT_THAT(LogInPlain("listed", "one"), IsRefused("password is wrong"));
  EXPECT_THAT(LogInPlain("listed", "jaas"), LogsIn("listed"));
}

TEST_F(SaslPlainTest, TheFirstModuleThatListsAUserGivesItsPassword) {
  WriteJaasFile("KafkaServer {" + ModuleText(Mechanism::kPlain, "user_a=1") +
                ModuleText(Mechanism::kScramSha256, "user_c=4") +
                ModuleText(Mechanism::kPlain, "user_a=2 user_b=3") + "};");
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(LogInPlain("a", "1"), LogsIn("a"));
  EXPECT_THAT(LogInPlain("b", "3"), LogsIn("b"));
  EXPECT_THAT(LogInPlain("c", "4"), IsRefused("unknown"));
}

TEST_F(SaslPlainTest, OnlyCommentsMayHaveAnotherEncoding) {
  WriteUsers("// \xBB\xE7\n /* \xBF\xEB */ user_a=1");
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(LogInPlain("a", "1"), LogsIn("a"));
  WriteUsers("user_a=\"\xBB\xE7\"");
  EXPECT_THAT(Open(), FailsSaying("save the file as UTF-8"));
}

TEST_F(SaslPlainTest, EveryRefusalHasTheSameTextAndStepsCve202138153) {
  scram_users_ = {MakeScramUser("scram", Mechanism::kScramSha256, "secret")};
  ASSERT_THAT(Open({{"listed", "secret"}}), IsOk());
  for (const char* user : {"listed", "scram", "nobody"}) {
    scram_lookups_ = 0;
    const Step step = LogInPlain(user, "secreT");
    EXPECT_EQ(step.response, "Authentication failed: Invalid username or password");
    EXPECT_EQ(step.user, user);
    EXPECT_THAT(step.cause, Not(HasSubstr("secre")));
    EXPECT_EQ(scram_lookups_, 2) << user;  // A password is hashed after each lookup.
  }
  EXPECT_TRUE(SecretsEqual("", {}));
  EXPECT_FALSE(SecretsEqual("secret", "secre"));
}

TEST_F(SaslPlainTest, StartsWithoutJaasAndNamesThePlacesTried) {
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(warnings_, ElementsAre(AllOf(HasSubstr("listener.name.out.plain.sasl.jaas.config"),
                                           HasSubstr("KAFKA_OPTS"))));
}

TEST_F(SaslPlainTest, RereadsAChangedFile) {
  WriteUsers("user_old=1");
  ASSERT_THAT(Open(), IsOk());
  EXPECT_FALSE(listener_->Refresh(kNowMs).value());
  WriteUsers("user_new=2");
  EXPECT_TRUE(listener_->Refresh(kNowMs).value());
  EXPECT_THAT(LogInPlain("new", "2"), LogsIn("new"));
  EXPECT_THAT(LogInPlain("old", "1"), IsRefused("unknown"));
}

TEST_F(SaslPlainTest, ABadFileIsReportedOnceAndLeavesTheOldUsers) {
  WriteUsers("user_a=1");
  ASSERT_THAT(Open(), IsOk());
  for (const char* text : {"", "KafkaServer {", ""}) {
    WriteJaasFile(text);
    EXPECT_THAT(listener_->Refresh(kNowMs), FailsSaying("jaas.conf"));
    EXPECT_THAT(listener_->Refresh(kNowMs), IsOk());
    EXPECT_THAT(LogInPlain("a", "1"), LogsIn("a"));
  }
  WriteUsers("");
  EXPECT_TRUE(listener_->Refresh(kNowMs).value());
  EXPECT_THAT(LogInPlain("a", "1"), IsRefused("unknown"));
}

TEST_F(SaslPlainTest, AnExchangeOutlivesItsListener) {
  ASSERT_THAT(Open({{"a", "1"}}), IsOk());
  const std::unique_ptr<ServerExchange> exchange = listener_->Begin(Mechanism::kPlain);
  listener_.reset();
  EXPECT_THAT(exchange->Next({"\0a\0"
                              "1",
                              4},
                             kNowMs),
              LogsIn("a"));
}

}  // namespace
}  // namespace garam::sasl
