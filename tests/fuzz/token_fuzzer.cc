// Tokens and key sets. An input has four pieces: a key set, and the header, the claims and the
// signature of a token before Base64. The rest is a second token, as text.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "security/sasl/jwt.h"
#include "security/sasl/key_set.h"
#include "security/sasl/text.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/pieces.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

void CheckToken(const absl::StatusOr<sasl::KeySet>& keys, std::string_view text) {
  constexpr int64_t kNowMs = 1'700'000'000'000;
  const absl::StatusOr<sasl::Jwt> token = sasl::ParseJwt(text);
  if (!token.ok()) return;
  if (keys.ok() && keys->Verify(*token).ok()) {
    const std::string algorithm = sasl::TextMember(token->header, "alg");
    Require(token->signature.size() >= 64 && algorithm != "none" && !algorithm.starts_with("HS"),
            "a token without a public-key signature was accepted");
  }
  const absl::StatusOr<int64_t> expires_at_ms = sasl::CheckClaims(
      *token, {.clock_skew_ms = 30'000, .issuer = "idp", .audiences = {"kafka"}, .scopes = {"a"}},
      kNowMs);
  Require(!expires_at_ms.ok() ||
              (*expires_at_ms > kNowMs && sasl::TextMember(token->claims, "iss") == "idp"),
          "invalid claims were accepted");
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace garam;
  fuzz::Pieces input({reinterpret_cast<const char*>(data), size});
  const fuzz::AllocationLimit limit(size, 100, 64 << 10);
  const absl::StatusOr<sasl::KeySet> keys = sasl::KeySet::Parse(input.Piece());
  std::string token = sasl::EncodeBase64Url(input.Piece());
  for (int i = 0; i < 2; ++i) token += "." + sasl::EncodeBase64Url(input.Piece());
  fuzz::CheckToken(keys, token);
  fuzz::CheckToken(keys, input.Rest());
  return 0;
}
