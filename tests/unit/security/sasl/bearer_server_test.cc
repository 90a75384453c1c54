#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "security/sasl/jwt.h"
#include "security/sasl/key_set_schedule.h"
#include "security/tls/authority.h"
#include "tests/unit/security/sasl/mock_provider.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

constexpr char kKeySetUrlKey[] = "sasl.oauthbearer.jwks.endpoint.url";
constexpr char kBearerJaasKey[] = "listener.name.out.oauthbearer.sasl.jaas.config";

class SaslBearerTest : public SaslFixture {
 protected:
  SaslBearerTest() { keys_["sasl.enabled.mechanisms"] = "OAUTHBEARER"; }

  absl::Status OpenUnsigned(std::string_view options = "") {
    keys_[kBearerJaasKey] = ModuleText(Mechanism::kOAuthBearer, options);
    return Open();
  }

  absl::Status OpenSigned(const std::string& url) {
    keys_[kKeySetUrlKey] = url;
    keys_["sasl.oauthbearer.expected.issuer"] = "idp";
    keys_["sasl.oauthbearer.expected.audience"] = "kafka, garam";
    return Open();
  }

  absl::Status OpenWithKeyFile() {
    return OpenSigned("file:" + WriteFile("keys.json", KeySetText(key_.Json())));
  }

  // Valid claims with `changes`. A null removes a claim.
  static boost::json::object Claims(const boost::json::object& changes = {}) {
    boost::json::object claims{
        {"sub", "alice"}, {"iss", "idp"}, {"aud", "garam"}, {"iat", kNowS}, {"exp", kNowS + 600}};
    for (const auto& change : changes) {
      claims[change.key()] = change.value();
      if (change.value().is_null()) claims.erase(change.key());
    }
    return claims;
  }

  // `changes` are JSON members.
  std::string Token(const std::string& changes = "") const {
    return key_.Sign("ES256",
                     boost::json::serialize(Claims(ParseJsonObject("{" + changes + "}").value())));
  }

  // '|' stands for the separator. Acknowledges an error, as clients do.
  Step SendMessage(std::string message, int64_t now_ms = kNowMs) {
    std::ranges::replace(message, '|', '\x01');
    const std::unique_ptr<ServerExchange> exchange = listener_->Begin(Mechanism::kOAuthBearer);
    const Step step = exchange->Next(message, now_ms);
    return step.kind == Step::Kind::kChallenge ? exchange->Next("\x01", now_ms) : step;
  }

  Step Send(const std::string& token, int64_t now_ms = kNowMs) {
    return SendMessage("n,,|auth=Bearer " + token + "||", now_ms);
  }

  SigningKey key_ = SigningKey::Ec("first");
};

TEST_F(SaslBearerTest, ABadTokenGetsAChallengeAndThenAFailure) {
  ASSERT_THAT(OpenUnsigned(), IsOk());
  const std::unique_ptr<ServerExchange> exchange = listener_->Begin(Mechanism::kOAuthBearer);
  const Step challenge = exchange->Next("n,,\1auth=Bearer hunter2\1\1", kNowMs);
  EXPECT_EQ(challenge.kind, Step::Kind::kChallenge);
  EXPECT_EQ(challenge.response, R"({"status":"invalid_token"})");
  EXPECT_THAT(challenge.cause, Not(HasSubstr("hunter2")));
  const Step last = exchange->Next("\1", kNowMs);
  EXPECT_THAT(last, IsRefused("not a JWT"));
  EXPECT_EQ(last.response, challenge.response);
}

TEST_F(SaslBearerTest, ChecksTheSyntaxOfExtensionsAndIgnoresThem) {
  ASSERT_THAT(OpenUnsigned(), IsOk());
  const std::string auth = "auth=bearer  " + EncodeUnsignedJwt(Claims());
  EXPECT_THAT(SendMessage("n,,|host=a|" + auth + "|traceId=1 =2||"), LogsIn("alice"));
  for (const std::string& message :
       std::vector<std::string>{"", "|", "n,,||", "n,,|" + auth + "|", "n,,|" + auth + "|a1=b||",
                                "n,,|" + auth + "|a=||", "n,,|" + auth + "|" + auth + "||",
                                "n,,|auth=Basic YTpi||", "|" + auth + "||"}) {
    EXPECT_THAT(SendMessage(message), IsRefused("malformed")) << message;
  }
}

TEST_F(SaslBearerTest, RefusesAnotherAuthorizationIdCve201712610) {
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  EXPECT_THAT(SendMessage("n,a=alice,|auth=Bearer " + Token() + "||"), LogsIn("alice"));
  EXPECT_THAT(SendMessage("n,a=admin,|auth=Bearer " + Token() + "||"), IsRefused("act as 'admin'"));
}

TEST_F(SaslBearerTest, UnsignedTokensFollowTheOptionsOfTheLoginModule) {
  ASSERT_THAT(OpenUnsigned("unsecuredValidatorPrincipalClaimName=iss "
                           "unsecuredValidatorRequiredScope=\"a b\" "
                           "unsecuredValidatorAllowableClockSkewMs=3000"),
              IsOk());
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("unsigned")));
  const std::string token = EncodeUnsignedJwt(Claims({{"scope", "b c a"}, {"iat", nullptr}}));
  EXPECT_THAT(Send(token, kNowMs + 602'999), LogsIn("idp"));
  EXPECT_THAT(Send(token, kNowMs + 603'000), IsRefused("expired"));
  EXPECT_EQ(Send(EncodeUnsignedJwt(Claims({{"scope", "a"}, {"x", 1}}))).response,
            R"({"status":"insufficient_scope","scope":"a b"})");
  EXPECT_THAT(Send(Token()), IsRefused("the token is signed"));
}

TEST_F(SaslBearerTest, AKeySetRequiresSignaturesWithoutAHandlerClassCve202633557) {
  keys_[kBearerJaasKey] = ModuleText(Mechanism::kOAuthBearer, "");
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  EXPECT_THAT(warnings_, IsEmpty());
  EXPECT_THAT(Send(Token()), LogsIn("alice"));
  EXPECT_THAT(Send(EncodeUnsignedJwt(Claims())), IsRefused("algorithm is 'none'"));
  key_ = SigningKey::Ec("first");
  EXPECT_THAT(Send(Token()), IsRefused("signature is invalid"));
}

TEST_F(SaslBearerTest, ChecksTheIssuerAndTheAudienceCve2026110985And110952) {
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  EXPECT_THAT(Send(Token(R"("aud":["other","kafka"])")), LogsIn("alice"));
  for (const char* change : {R"("iss":"idp2")", R"("iss":null)", R"("iss":["idp"])"}) {
    EXPECT_THAT(Send(Token(change)), IsRefused("expected.issuer")) << change;
  }
  for (const char* change : {R"("aud":"other")", R"("aud":null)", R"("aud":[])", R"("aud":1)"}) {
    EXPECT_THAT(Send(Token(change)), IsRefused("expected.audience")) << change;
  }
}

TEST_F(SaslBearerTest, ChecksTheTimesWithTheClockSkew) {
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  EXPECT_EQ(Send(Token()).expires_at_ms, kNowMs + 600'000);
  EXPECT_EQ(Send(Token(), kNowMs + 629'999).expires_at_ms, kNowMs + 630'000);
  EXPECT_THAT(Send(Token(), kNowMs + 630'000), IsRefused("expired 30 s ago"));
  EXPECT_THAT(Send(Token(), kNowMs - 30'000), LogsIn("alice"));
  EXPECT_THAT(Send(Token(), kNowMs - 30'001), IsRefused("'iat' is 30001 ms in the future"));
  EXPECT_THAT(Send(Token(fmt::format("\"nbf\":{}", kNowS + 31))), IsRefused("'nbf'"));
  EXPECT_THAT(Send(Token(R"("exp":1e300)")), LogsIn("alice"));
  for (const char* change :
       {R"("exp":null)", R"("exp":"9999999999")", R"("iat":null)", R"("nbf":"")"}) {
    EXPECT_THAT(Send(Token(change)), IsRefused("no time")) << change;
  }
}

TEST_F(SaslBearerTest, TheUserIsTheConfiguredClaim) {
  keys_["listener.name.out.oauthbearer.sasl.oauthbearer.sub.claim.name"] = "email";
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  EXPECT_THAT(Send(Token(R"("email":"a@b")")), LogsIn("a@b"));
  for (const char* change : {"", R"("email":" ")", R"("email":7)"}) {
    EXPECT_THAT(Send(Token(change)), IsRefused("no claim 'email'")) << change;
  }
}

TEST_F(SaslBearerTest, RefusesLongAndDeeplyNestedTokensCve202234917) {
  ASSERT_THAT(OpenUnsigned(), IsOk());
  EXPECT_THAT(Send(std::string(kTokenBytesMax + 1, 'a')), IsRefused("more than"));
  std::string nested;
  for (int i = 0; i < 10'000; ++i) nested += "W1tb";  // "[[[" in Base64.
  EXPECT_THAT(Send(nested + ".e30."), IsRefused("invalid Base64 or JSON"));
}

TEST_F(SaslBearerTest, RereadsAKeyFileAndKeepsTheKeysIfItIsInvalid) {
  EXPECT_THAT(OpenSigned("file:" + directory_.path() + "/keys.json"), FailsSaying("cannot read"));
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  WriteFile("keys.json", "{");
  EXPECT_THAT(listener_->Refresh(kNowMs), FailsSaying("keys.json"));
  EXPECT_THAT(listener_->Refresh(kNowMs), IsOk());
  EXPECT_THAT(Send(Token()), LogsIn("alice"));
  WriteFile("keys.json", KeySetText(""));
  EXPECT_THAT(listener_->Refresh(kNowMs), FailsSaying("all tokens are refused"));
  EXPECT_THAT(Send(Token()), IsRefused("no key 'first'"));
}

TEST_F(SaslBearerTest, AProviderThatIsDownAtTheStartIsRetried) {
  MockProvider provider;
  provider.Respond(503, "");
  ASSERT_THAT(OpenSigned(provider.url("/keys?secret=hunter2")), IsOk());
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("without TLS"), HasSubstr("HTTP status 503")));
  EXPECT_THAT(warnings_, Not(Contains(HasSubstr("hunter2"))));
  for (const int64_t ms : {0, 1000}) EXPECT_FALSE(listener_->Refresh(kNowMs + ms).value());
  EXPECT_EQ(provider.requests().size(), 2);
  EXPECT_THAT(Send(Token()), IsRefused("not yet received"));
  provider.Respond(200, KeySetText(key_.Json()));
  EXPECT_TRUE(listener_->Refresh(kNowMs + 2000).value());
  EXPECT_THAT(Send(Token()), LogsIn("alice"));
}

TEST_F(SaslBearerTest, RequestsTheKeysWhenDueAndKeepsThemWhileTheProviderIsDown) {
  MockProvider provider;
  provider.Respond(200, KeySetText(key_.Json()));
  ASSERT_THAT(OpenSigned(provider.url("/keys")), IsOk());
  provider.RespondRaw("");
  for (const int64_t ms : {0, 3'599'999}) EXPECT_THAT(listener_->Refresh(kNowMs + ms), IsOk());
  EXPECT_THAT(listener_->Refresh(kNowMs + 3'600'000), FailsSaying("connection was closed"));
  EXPECT_EQ(provider.requests().size(), 2);
  EXPECT_THAT(Send(Token()), LogsIn("alice"));
}

TEST_F(SaslBearerTest, UnknownKeyIdsCauseOneRequestForEachPause) {
  MockProvider provider;
  provider.Respond(200, KeySetText(key_.Json()));
  ASSERT_THAT(OpenSigned(provider.url("/keys")), IsOk());
  key_ = SigningKey::Ec("second");
  for (int64_t ms = 0; ms < KeySetSchedule::kUnknownKeyPauseMs; ms += 1000) {
    EXPECT_THAT(Send(Token()), IsRefused("no key 'second'"));
    EXPECT_FALSE(listener_->Refresh(kNowMs + ms).value());
  }
  EXPECT_EQ(provider.requests().size(), 2);
  provider.Respond(200, KeySetText(key_.Json()));
  EXPECT_TRUE(listener_->Refresh(kNowMs + KeySetSchedule::kUnknownKeyPauseMs).value());
  EXPECT_THAT(Send(Token()), LogsIn("alice"));
}

TEST_F(SaslBearerTest, OpensNoUrlThatATokenNamesCve202527817) {
  ASSERT_THAT(OpenWithKeyFile(), IsOk());
  const SigningKey other = SigningKey::Ec("other");
  MockProvider provider;
  provider.Respond(200, KeySetText(other.Json()));
  const std::string token = other.Sign("ES256", boost::json::serialize(Claims()),
                                       {{"jku", provider.url("/")}, {"x5u", provider.url("/")}});
  EXPECT_THAT(Send(token), IsRefused("no key"));
  EXPECT_FALSE(listener_->Refresh(kNowMs).value());
  EXPECT_THAT(provider.requests(), IsEmpty());
}

TEST_F(SaslBearerTest, HttpsChecksTheProvidersCertificateAndName) {
  const tls::Authority authority = tls::Authority::Create({.common_name = "CA"}).value();
  const std::string store = WriteFile("ca.pem", authority.certificate_pem());
  const auto log_in = [&](const std::string& name) {
    const auto material = authority.Issue({.common_name = "idp", .names = {name}});
    MockProvider provider(
        tls::ContextSource::Open(tls::Role::kServer, tls::InlineSettings(material.value()))
            .value()
            ->current());
    provider.Respond(200, KeySetText(key_.Json()));
    EXPECT_THAT(OpenSigned(provider.url("/keys")), IsOk());
    return Send(Token());
  };
  EXPECT_THAT(log_in("127.0.0.1"), IsRefused("not yet received"));
  java_options_ = "-Djavax.net.ssl.trustStore=" + store;
  EXPECT_THAT(log_in("127.0.0.1"), LogsIn("alice"));
  java_options_.clear();
  keys_[kBearerJaasKey] =
      ModuleText(Mechanism::kOAuthBearer, "ssl.truststore.location=\"" + store + "\"");
  EXPECT_THAT(log_in("127.0.0.1"), LogsIn("alice"));
  EXPECT_THAT(log_in("other.invalid"), IsRefused("not yet received"));
}

}  // namespace
}  // namespace garam::sasl
