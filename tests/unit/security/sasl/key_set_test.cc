#include "security/sasl/key_set.h"

#include "security/sasl/key_set_schedule.h"
#include "security/sasl/text.h"
#include "tests/unit/security/sasl/mock_provider.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

constexpr char kAnyClaims[] = R"({"sub":"alice"})";

absl::Status VerifyWith(std::string_view keys, std::string_view text) {
  ASSIGN_OR_RETURN(const KeySet set, KeySet::Parse(KeySetText(keys)));
  ASSIGN_OR_RETURN(const Jwt token, ParseJwt(text));
  return set.Verify(token);
}

const SigningKey& SharedRsaKey() {
  static const auto* const key = new SigningKey(SigningKey::Rsa("rsa"));
  return *key;
}

TEST(KeySetTest, VerifiesTheExampleOfRfc7515) {
  EXPECT_THAT(
      VerifyWith(R"({"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",)"
                 R"("y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})",
                 "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9"
                 "leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ.DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFC"
                 "gfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q"),
      IsOk());
}

TEST(KeySetTest, VerifiesEachAlgorithmAndRefusesAlteredClaimsCve202633557) {
  std::map<std::string, SigningKey> keys = {{"ES256", SigningKey::Ec("a")},
                                            {"ES384", SigningKey::Ec("b", CJOSE_JWK_EC_P_384)},
                                            {"ES512", SigningKey::Ec("c", CJOSE_JWK_EC_P_521)}};
  for (const char* name : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}) {
    keys.emplace(name, SharedRsaKey());
  }
  for (const auto& [algorithm, key] : keys) {
    const std::string token = key.Sign(algorithm, kAnyClaims);
    EXPECT_THAT(VerifyWith(key.Json(), token), IsOk()) << algorithm;
    const std::vector<std::string_view> parts = SplitAt(token, '.');
    const std::string altered =
        fmt::format("{}.{}.{}", parts[0], EncodeBase64Url(R"({"sub":"admin"})"), parts[2]);
    EXPECT_THAT(VerifyWith(key.Json(), altered), FailsSaying("signature is invalid")) << algorithm;
  }
}

TEST(KeySetTest, TheAlgorithmMustFitTheKey) {
  const SigningKey& rsa = SharedRsaKey();
  const SigningKey ec = SigningKey::Ec("rsa");
  const std::string hmac = SigningKey::Hmac("rsa", rsa.Json()).Sign("HS256", kAnyClaims);
  EXPECT_THAT(VerifyWith(rsa.Json(), hmac), FailsSaying("algorithm is 'HS256'"));
  EXPECT_THAT(VerifyWith(rsa.Json(), EncodeUnsignedJwt({})), FailsSaying("algorithm is 'none'"));
  EXPECT_THAT(VerifyWith(rsa.Json(), ec.Sign("ES256", kAnyClaims)), FailsSaying("no key"));
  EXPECT_THAT(VerifyWith(ec.Json(), ec.Sign("ES384", kAnyClaims)), FailsSaying("no key"));
  EXPECT_THAT(VerifyWith(rsa.Json(R"("alg":"RS256",)"), rsa.Sign("PS256", kAnyClaims)),
              FailsSaying("no key"));
  EXPECT_THAT(VerifyWith(rsa.Json() + "," + ec.Json(), ec.Sign("ES256", kAnyClaims)), IsOk());
}

TEST(KeySetTest, ATokenWithoutAKeyIdNeedsASetWithOneFittingKey) {
  const SigningKey key = SigningKey::Ec("a");
  const std::string token = key.Sign("ES256", kAnyClaims, {{"kid", ""}});
  EXPECT_THAT(VerifyWith(key.Json() + "," + SharedRsaKey().Json(), token), IsOk());
  EXPECT_THAT(VerifyWith(key.Json() + "," + SigningKey::Ec("b").Json(), token),
              FailsSaying("no 'kid'"));
}

TEST(KeySetTest, RefusesPaddingEmptyAndZeroSignaturesAndCriticalExtensions) {
  const SigningKey key = SigningKey::Ec("a");
  const std::string token = key.Sign("ES256", kAnyClaims);
  const std::string signed_part = token.substr(0, token.rfind('.') + 1);
  for (const std::string& text : {token + "==", signed_part, signed_part + "A===",
                                  signed_part + EncodeBase64Url(std::string(64, '\0')),
                                  key.Sign("ES256", kAnyClaims, {{"crit", "b64"}})}) {
    EXPECT_THAT(VerifyWith(key.Json(), text), Not(IsOk())) << text;
  }
}

TEST(KeySetTest, SkipsKeysThatAreWeakInvalidOrNotForSignatures) {
  const SigningKey ec = SigningKey::Ec("a");
  const std::string modulus = TextMember(ParseJsonObject(SharedRsaKey().Json()).value(), "n");
  for (const std::string& key : std::vector<std::string>{
           SigningKey::Rsa("short", 1024).Json(), ec.Json(R"("use":"enc",)"),
           ec.Json(R"("key_ops":["encrypt"],)"), ec.Json(R"("alg":"HS256",)"), "7", "{}",
           R"({"kty":"oct","k":"AAAA"})", R"({"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"})",
           R"({"kty":"RSA","e":"AAE","n":")" + modulus + "\"}",
           R"({"kty":"RSA","n":")" + modulus + "\"}"}) {
    EXPECT_EQ(KeySet::Parse(KeySetText(key + "," + ec.Json())).value().size(), 1) << key;
  }
  for (const char* text : {"", "<html>", "[]", "{}", R"({"keys":{}})"}) {
    EXPECT_THAT(KeySet::Parse(text), FailsWith(Errc::kInvalidConfig)) << text;
  }
}

TEST(KeySetScheduleTest, RetriesWithABackoffThatDoublesUpToItsLimit) {
  KeySetSchedule schedule(
      {.refresh_ms = 9000, .retry_backoff_ms = 100, .retry_backoff_max_ms = 300});
  for (const int64_t wait_ms : {100, 200, 300, 300, 9000, 100}) {
    schedule.OnResponse(wait_ms == 9000);
    EXPECT_FALSE(schedule.TakeDue(kNowMs));
    EXPECT_FALSE(schedule.TakeDue(kNowMs + wait_ms - 1));
    EXPECT_TRUE(schedule.TakeDue(kNowMs + wait_ms));
  }
}

TEST(KeySetScheduleTest, AClockThatIsSetBackDoesNotPostponeTheRequest) {
  KeySetSchedule schedule(OAuthServerSettings{});
  schedule.OnResponse(true);
  EXPECT_FALSE(schedule.TakeDue(kNowMs));
  EXPECT_TRUE(schedule.TakeDue(kNowMs - 86'400'000));
}

}  // namespace
}  // namespace garam::sasl
