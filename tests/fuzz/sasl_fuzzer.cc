// The messages of a SASL exchange. The first byte selects the side and the mechanism, and the
// pieces after it are the other side's messages.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "security/sasl/client.h"
#include "security/sasl/scram_client.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/server.h"
#include "security/sasl/server_exchanges.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/pieces.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

constexpr int64_t kNowMs = 1'700'000'000'000;

// No input knows the password of this SCRAM user.
std::optional<sasl::ScramCredential> FindUser(sasl::Mechanism mechanism, std::string_view user) {
  if (user != "user") return std::nullopt;
  return sasl::CredentialOf(mechanism, sasl::SecureRandomBytes(32), "salt", 4096);
}

std::shared_ptr<sasl::Authenticator> OpenListener() {
  std::vector<std::string> warnings;
  return sasl::Authenticator::Open(
             {.mechanisms = {sasl::kMechanisms.begin(), sasl::kMechanisms.end()},
              .plain_users = {{"alice", "secret"}},
              .oauth = {.unsecured_validator_named = true}},
             FindUser, warnings)
      .value();
}

void RunServer(sasl::ServerExchange& server, sasl::Mechanism mechanism, Pieces& messages) {
  sasl::Step step{.kind = sasl::Step::Kind::kChallenge};
  std::string_view message;
  for (int count = 0; step.kind == sasl::Step::Kind::kChallenge; ++count) {
    Require(count < 2, "an exchange has more than two steps");
    message = messages.Piece();
    step = server.Next(message, kNowMs);
  }
  if (step.kind == sasl::Step::Kind::kFailure) {
    Require(!step.response.empty() && !step.cause.empty(), "a failure has no reason");
    return;
  }
  Require(!sasl::IsScram(mechanism), "SCRAM succeeded without the password");
  if (mechanism == sasl::Mechanism::kPlain) {
    Require(step.user == "alice" && message.ends_with(std::string_view("\0secret", 7)),
            "PLAIN succeeded without the password");
  } else {
    Require(!step.user.empty() && step.expires_at_ms > kNowMs, "a token has no user, or expired");
  }
}

void RunScramClient(sasl::Mechanism mechanism, Pieces& messages) {
  const auto client = sasl::BeginScramClient({mechanism, "user", sasl::NewScramSalt()}, "client");
  auto token = client->Next("");
  while (token.ok()) {
    Require(token->has_value(), "the client trusts a server without the credential");
    token = client->Next(messages.Piece());
  }
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace garam;
  static const std::shared_ptr<sasl::Authenticator> listener = fuzz::OpenListener();
  fuzz::Pieces input({reinterpret_cast<const char*>(data), size});
  const uint8_t choice = input.Byte();
  const sasl::Mechanism mechanism = sasl::kMechanisms[choice % 4];
  const fuzz::AllocationLimit limit(size, 100, 64 << 10);
  if (!sasl::IsScram(mechanism)) {
    fuzz::RunServer(*listener->Begin(mechanism), mechanism, input);
  } else if ((choice & 4) == 0) {
    // The nonce is fixed, so that inputs reach the check of the proof.
    fuzz::RunServer(*sasl::BeginScramServer(mechanism, fuzz::FindUser, "server"), mechanism, input);
  } else {
    fuzz::RunScramClient(mechanism, input);
  }
  return 0;
}
