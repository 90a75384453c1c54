// The text that operators give to SASL: JAAS, KAFKA_OPTS, URLs, --add-scram and the file of users.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "security/sasl/jaas.h"
#include "security/sasl/scram_users.h"
#include "security/sasl/url.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

std::string QuotedForJaas(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') quoted += '\\';
    quoted += c == '\n' ? 'n' : c;
  }
  return quoted + "\"";
}

void CheckJaas(std::string_view text) {
  // Any result is acceptable. The sanitizers check the parsing.
  sasl::ParseJaasModule(text).IgnoreError();
  sasl::ParseJaasFile(text, {{"x", "y"}}).IgnoreError();
  const std::string head(sasl::LoginModuleOf(sasl::Mechanism::kPlain));
  const auto module = sasl::ParseJaasModule(head + " required p=" + QuotedForJaas(text) + ";");
  Require(module.ok() && module->options.size() == 1 && module->Option("p") == text,
          "a quoted value changed");
}

void CheckUsers(std::string_view text) {
  auto users = sasl::DecodeScramUsers(text);
  if (const auto user = sasl::ParseAddScram(text); user.ok()) users = std::vector{*user};
  if (!users.ok()) return;
  const auto again = sasl::DecodeScramUsers(sasl::EncodeScramUsers(*users));
  Require(again.ok() && *again == *users, "SCRAM users changed in their file");
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace garam;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const fuzz::AllocationLimit limit(size, 200, 64 << 10);
  fuzz::CheckJaas(text);
  fuzz::CheckUsers(text);
  sasl::JaasPathOf(sasl::SystemPropertiesOf(text));
  if (const auto url = sasl::ParseUrl(text); url.ok() && url->scheme != sasl::Url::Scheme::kFile) {
    fuzz::Require((url->authority + url->target).find_first_of(" \r\n") == std::string::npos,
                  "a URL could alter the HTTP request");
  }
  return 0;
}
