#include "security/sasl/client.h"

#include <boost/json/value.hpp>

#include "security/sasl/jwt.h"
#include "security/sasl/text.h"
#include "security/sasl/token_sources.h"
#include "tests/unit/security/sasl/mock_provider.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

class SaslClientTest : public SaslFixture {
 protected:
  absl::StatusOr<ClientSettings> BearerClient(std::string_view options, TextMap keys = {}) {
    keys["sasl.mechanism"] = "OAUTHBEARER";
    keys["sasl.jaas.config"] = ModuleText(Mechanism::kOAuthBearer, options);
    return Client(keys);
  }

  static std::string TokenOf(const std::string& user) {
    return EncodeUnsignedJwt({{"sub", user}, {"exp", kNowS + 600}});
  }

  static constexpr char kUrlKey[] = "sasl.oauthbearer.token.endpoint.url";
};

TEST_F(SaslClientTest, PrefersTheJaasKeyThenLibrdkafkasKeysThenTheFile) {
  TextMap keys = {{"sasl.mechanism", "SCRAM-SHA-512"}};
  EXPECT_THAT(Client(keys), AllOf(FailsSaying("ScramLoginModule"), FailsSaying("KafkaClient")));
  WriteJaasFile("KafkaClient {" + ModuleText(Mechanism::kPlain, "username=other password=0") +
                ModuleText(Mechanism::kScramSha512, "username=file password=1") + "};");
  EXPECT_EQ(Client(keys).value().username, "file");
  keys.insert({{"sasl.username", "librdkafka"}, {"sasl.password", "2"}});
  EXPECT_EQ(Client(keys).value().username, "librdkafka");
  keys["sasl.jaas.config"] = ModuleText(Mechanism::kScramSha512, "username=key password=3");
  EXPECT_EQ(Client(keys).value().password, "3");
}

TEST_F(SaslClientTest, RefusesGssapiDelegationTokensAndCustomClasses) {
  EXPECT_THAT(Client({}), FailsSaying("GSSAPI (Kerberos), which is Kafka's default"));
  EXPECT_THAT(Client({{"sasl.mechanism", "SCRAM-SHA-256"},
                      {"sasl.jaas.config", ModuleText(Mechanism::kScramSha256,
                                                      "username=a password=b tokenauth=true")}}),
              FailsSaying("delegation tokens"));
  EXPECT_THAT(BearerClient("", {{"sasl.login.callback.handler.class", "com.example.Login"}}),
              FailsSaying("cannot load the Java class"));
}

TEST_F(SaslClientTest, MakesAnUnsignedTokenFromJaasOptions) {
  const auto client = BearerClient(
      "unsecuredLoginStringClaim_sub=alice unsecuredLoginListClaim_scope=\"|a|b\" "
      "unsecuredLoginNumberClaim_n=1.5 unsecuredLoginLifetimeSeconds=60 "
      "unsecuredLoginExtension_traceId=7");
  ASSERT_THAT(client, IsOk());
  const BearerToken token = ObtainToken(*client, kNowMs).value();
  EXPECT_EQ(token.principal, "alice");
  EXPECT_EQ(token.expires_at_ms, kNowMs + 60'000);
  EXPECT_EQ(ParseJwt(token.value).value().claims.at("n"), 1.5);
  EXPECT_EQ(BeginLogin(*client, kNowMs).value()->Next("").value(),
            "n,,\1auth=Bearer " + token.value + "\1traceId=7\1\1");

  keys_ = {{"sasl.enabled.mechanisms", "OAUTHBEARER"},
           {"listener.name.out.oauthbearer.sasl.jaas.config",
            ModuleText(Mechanism::kOAuthBearer, "unsecuredValidatorRequiredScope=b")}};
  ASSERT_THAT(Open(), IsOk());
  EXPECT_THAT(LogIn(*client), LogsIn("alice"));
  EXPECT_THAT(LogIn(BearerClient("unsecuredLoginStringClaim_sub=bob").value()),
              IsRefused("lacks the scope 'b'"));
}

TEST_F(SaslClientTest, RefusesInvalidOptionsOfUnsignedTokens) {
  EXPECT_THAT(BearerClient(""), FailsSaying("unsecuredLoginStringClaim_sub"));
  for (const char* option : {"unsecuredLoginNumberClaim_exp=1", "unsecuredLoginNumberClaim_n=x",
                             "unsecuredLoginExtension_auth=x", "unsecuredLoginLifetimeSeconds=x"}) {
    EXPECT_THAT(BearerClient(std::string("unsecuredLoginStringClaim_sub=a ") + option),
                FailsWith(Errc::kInvalidConfig))
        << option;
  }
}

TEST_F(SaslClientTest, RereadsATokenFileAndSendsNothingButATokenCve202527817) {
  const auto client = BearerClient("", {{kUrlKey, "file:" + WriteFile("t", TokenOf("a") + "\n")}});
  ASSERT_THAT(client, IsOk());
  EXPECT_EQ(ObtainToken(*client, kNowMs).value().value, TokenOf("a"));
  WriteFile("t", "hunter2");
  EXPECT_THAT(ObtainToken(*client, kNowMs),
              AllOf(FailsSaying("not a JWT"), Not(FailsSaying("hunter2"))));
  EXPECT_TRUE(IsTokenOutage(ObtainToken(*client, kNowMs).status()));
}

TEST_F(SaslClientTest, RequestsATokenWithClientCredentialsAndReusesItForHalfItsLifetime) {
  MockProvider provider;
  provider.Respond(200, R"({"access_token":")" + TokenOf("app") + "\"}");
  auto client = BearerClient("clientId=id clientSecret=\"s+t\" scope=\"a b\" extension_x=y",
                             {{kUrlKey, provider.url("/token")}});
  ASSERT_THAT(client, IsOk());
  const BearerToken token = ObtainToken(*client, kNowMs).value();
  EXPECT_EQ(token.principal, "app");
  EXPECT_EQ(token.extensions, (TextMap{{"x", "y"}}));
  EXPECT_THAT(ObtainToken(ClientSettings(*client), kNowMs + 299'999), IsOk());
  EXPECT_THAT(provider.requests(),
              ElementsAre(AllOf(HasSubstr("POST /token HTTP/1.1\r\n"),
                                HasSubstr("Authorization: Basic " + EncodeBase64("id:s+t")),
                                HasSubstr("\r\n\r\ngrant_type=client_credentials&scope=a+b"))));
  EXPECT_THAT(ObtainToken(*client, kNowMs + 300'000), IsOk());
  client->tokens.reset();  // Waits for the request.
  EXPECT_EQ(provider.requests().size(), 2);
}

TEST_F(SaslClientTest, UsesTheCachedTokenWhileTheProviderFails) {
  MockProvider provider;
  const auto client = BearerClient("clientId=id clientSecret=s", {{kUrlKey, provider.url("/")}});
  ASSERT_THAT(client, IsOk());
  const auto status_after = [&](int64_t seconds) {
    return ObtainToken(*client, kNowMs + 1000 * seconds).status();
  };
  provider.Respond(503, "{}");
  EXPECT_FALSE(IsTokenOutage(status_after(0)));
  provider.Respond(200, R"({"access_token":")" + TokenOf("app") + "\"}");
  EXPECT_THAT(status_after(0), IsOk());
  provider.Respond(503, "{}");
  EXPECT_THAT(status_after(300), IsOk());
  EXPECT_THAT(status_after(400), IsOk());
  EXPECT_TRUE(IsTokenOutage(status_after(599)));
  EXPECT_LE(provider.requests().size(), 4) << "The next request waits for half of the time left";
  provider.Respond(429, "{}");
  EXPECT_TRUE(IsTokenOutage(status_after(600)));
  provider.Respond(401, "{}");
  EXPECT_TRUE(absl::IsUnauthenticated(status_after(600)));
  EXPECT_FALSE(IsTokenOutage(status_after(600)));
}

TEST_F(SaslClientTest, UsesTheCachedTokenWhileTheProviderHangs) {
  MockProvider provider;
  auto client = BearerClient("clientId=id clientSecret=s", {{kUrlKey, provider.url("/")}});
  provider.Respond(200, R"({"access_token":")" + TokenOf("old") + "\"}");
  ASSERT_THAT(ObtainToken(client.value(), kNowMs), IsOk());
  provider.Respond(200, R"({"access_token":")" + TokenOf("new") + "\"}");
  {
    const auto paused = provider.Pause();
    EXPECT_THAT(ObtainToken(*client, kNowMs + 300'000), IsOk());
    EXPECT_THAT(ObtainToken(*client, kNowMs + 590'000), IsOk());
  }
  EXPECT_EQ(ObtainToken(*client, kNowMs + 599'500).value().principal, "new");
}

TEST_F(SaslClientTest, ReportsTheRefusalOfTheProviderWithoutTheSecretCve202633558) {
  MockProvider provider;
  provider.Respond(401, R"({"error":"invalid_client","error_description":"no\nsuch"})");
  TextMap keys = {{kUrlKey, provider.url("/token")}};
  EXPECT_THAT(BearerClient("", keys), FailsSaying("clientSecret"));
  keys.insert({{"sasl.oauthbearer.client.credentials.client.id", "id"},
               {"sasl.oauthbearer.client.credentials.client.secret", "hunter2+"},
               {"sasl.oauthbearer.header.urlencode", "true"}});
  EXPECT_THAT(ObtainToken(BearerClient("", keys).value(), kNowMs),
              AllOf(FailsSaying("401: 'invalid_client no\\nsuch'"), Not(FailsSaying("hunter2"))));
  EXPECT_THAT(provider.requests(), ElementsAre(HasSubstr(EncodeBase64("id:hunter2%2B"))));
}

}  // namespace
}  // namespace garam::sasl
