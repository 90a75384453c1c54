#include "coordinator/metadata/image/scram_user_image.h"

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

constexpr size_t kSha256Bytes = 32;
constexpr size_t kSha512Bytes = 64;

absl::Status UnacceptableCredential(std::string_view message) {
  return MakeError(Errc::kUnacceptableCredential, message);
}

}  // namespace

absl::Status CheckScramName(std::string_view user) {
  if (user.empty()) return UnacceptableCredential("Username must not be empty");
  if (user.size() > kScramNameBytesMax) {
    return UnacceptableCredential(
        absl::StrCat("Username must have at most ", kScramNameBytesMax, " bytes"));
  }
  if (!CheckUtf8(user).ok()) return UnacceptableCredential("Username must be valid UTF-8");
  return absl::OkStatus();
}

absl::StatusOr<sasl::Mechanism> ScramMechanismOf(int32_t number) {
  for (const auto mechanism : {sasl::Mechanism::kScramSha256, sasl::Mechanism::kScramSha512}) {
    if (number == static_cast<int32_t>(mechanism)) return mechanism;
  }
  return MakeError(Errc::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism");
}

absl::Status CheckScramParameters(std::string_view salt, int32_t iterations) {
  if (iterations < sasl::kScramIterationsMin) return UnacceptableCredential("Too few iterations");
  if (iterations > sasl::kScramIterationsMax) return UnacceptableCredential("Too many iterations");
  if (!salt.empty() && salt.size() <= kScramSaltBytesMax) return absl::OkStatus();
  return UnacceptableCredential(absl::StrCat("Salt must have 1 to ", kScramSaltBytesMax, " bytes"));
}

absl::Status CheckScramUser(std::string_view user, const ScramCredentials& credentials) {
  RETURN_IF_ERROR(CheckScramName(user));
  for (const auto& [mechanism, credential] : credentials) {
    RETURN_IF_ERROR(ScramMechanismOf(static_cast<int32_t>(mechanism)).status());
    RETURN_IF_ERROR(CheckScramParameters(credential.salt, credential.iterations));
    const size_t bytes = mechanism == sasl::Mechanism::kScramSha256 ? kSha256Bytes : kSha512Bytes;
    if (credential.stored_key.size() != bytes || credential.server_key.size() != bytes) {
      return UnacceptableCredential(absl::StrCat("Each key must have ", bytes, " bytes"));
    }
  }
  return absl::OkStatus();
}

}  // namespace garam
