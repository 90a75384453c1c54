#include "security/sasl/server_settings.h"

#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

using SaslSettingsTest = SaslFixture;

constexpr char kOAuthHandlerKey[] =
    "listener.name.out.oauthbearer.sasl.server.callback.handler.class";

TEST_F(SaslSettingsTest, TheListenersMechanismsOverrideTheBrokers) {
  keys_ = {{"sasl.enabled.mechanisms", "PLAIN"},
           {"listener.name.out.sasl.enabled.mechanisms", "SCRAM-SHA-512, PLAIN,SCRAM-SHA-512"}};
  EXPECT_THAT(Settings().value().mechanisms,
              ElementsAre(Mechanism::kScramSha512, Mechanism::kPlain));
}

TEST_F(SaslSettingsTest, GssapiAloneIsAnErrorAndBesideOthersAWarning) {
  EXPECT_THAT(Settings(), AllOf(FailsSaying("sasl.enabled.mechanisms"), FailsSaying("GSSAPI"),
                                FailsSaying("SCRAM-SHA-256")));
  keys_["sasl.enabled.mechanisms"] = "GSSAPI";
  EXPECT_THAT(Settings(), FailsWith(Errc::kInvalidConfig));
  keys_["sasl.enabled.mechanisms"] = "GSSAPI,SCRAM-SHA-256";
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(listener_->mechanisms(), ElementsAre(Mechanism::kScramSha256));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("GSSAPI")));
  keys_["sasl.enabled.mechanisms"] = "PLAIN,DIGEST-MD5";
  EXPECT_THAT(Settings(), FailsSaying("'DIGEST-MD5' is not among"));
}

TEST_F(SaslSettingsTest, RefusesACustomCallbackHandler) {
  const std::string key = "listener.name.out.plain.sasl.server.callback.handler.class";
  keys_ = {{"sasl.enabled.mechanisms", "PLAIN"}, {key, "com.example.PlainServerCallbackHandler"}};
  EXPECT_THAT(Settings(), FailsSaying(key + ": Garam cannot load the Java class"));
  keys_[key] = "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler";
  EXPECT_THAT(Settings(), IsOk());
}

TEST_F(SaslSettingsTest, WarnsThatAKeyWithoutAMechanismIsIgnored) {
  keys_ = {{"sasl.enabled.mechanisms", "PLAIN"},
           {"sasl.jaas.config", ModuleText(Mechanism::kPlain, "user_a=b")}};
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(warnings_, Contains(HasSubstr("ignores sasl.jaas.config")));
  EXPECT_THAT(LogInPlain("a", "b"), IsRefused("unknown"));
}

TEST_F(SaslSettingsTest, ReadsTheJaasFileOnlyWhenTheListenerOpens) {
  keys_["sasl.enabled.mechanisms"] = "PLAIN";
  java_options_ = "-Djava.security.auth.login.config=" + directory_.path() + "/missing.conf";
  EXPECT_THAT(Settings(), IsOk());
  EXPECT_THAT(Open(), FailsSaying("missing.conf"));
}

TEST_F(SaslSettingsTest, AKeySetNeedsAnIssuerAndAnAudienceCve2026110985And110952) {
  keys_ = {{"sasl.enabled.mechanisms", "OAUTHBEARER"},
           {"sasl.oauthbearer.jwks.endpoint.url", "file:/keys.json"}};
  EXPECT_THAT(Settings(), FailsSaying("sasl.oauthbearer.expected.issuer"));
  keys_["listener.name.out.sasl.oauthbearer.expected.issuer"] = "idp";
  EXPECT_THAT(Settings(), FailsSaying("sasl.oauthbearer.expected.audience"));
  keys_["sasl.oauthbearer.allow.unverified.audience"] = "TRUE";
  EXPECT_EQ(Settings().value().oauth.issuer, "idp");
  keys_["sasl.oauthbearer.clock.skew.seconds"] = "-1";
  EXPECT_THAT(Settings(), FailsSaying("sasl.oauthbearer.clock.skew.seconds: expected"));
}

TEST_F(SaslSettingsTest, KeysOfSignedTokensNeverLeadToUnsignedTokensCve202633557) {
  for (const auto& [key, value] :
       TextMap{{kOAuthHandlerKey,
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"},
               {"sasl.oauthbearer.jwt.validator.class", "com.example.Validator"},
               {"sasl.oauthbearer.expected.issuer", "idp"},
               {"sasl.oauthbearer.expected.audience", "kafka"}}) {
    keys_ = {{"sasl.enabled.mechanisms", "OAUTHBEARER"}, {key, value}};
    EXPECT_THAT(Settings(), FailsSaying("sasl.oauthbearer.jwks.endpoint.url")) << key;
  }
}

TEST_F(SaslSettingsTest, UnsignedTokensNeedALoginModuleOrTheNamedValidator) {
  keys_["sasl.enabled.mechanisms"] = "OAUTHBEARER";
  WriteJaasFile("KafkaServer {" + ModuleText(Mechanism::kPlain, "") + "};");
  EXPECT_THAT(Open(),
              AllOf(FailsSaying("listener.name.out.oauthbearer.sasl.jaas.config"),
                    FailsSaying("out.KafkaServer and KafkaServer"), FailsSaying("jaas.conf")));
  keys_[kOAuthHandlerKey] =
      "org.apache.kafka.common.security.oauthbearer.internals.unsecured."
      "OAuthBearerUnsecuredValidatorCallbackHandler";
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("any client can log in as any user")));
}

}  // namespace
}  // namespace garam::sasl
