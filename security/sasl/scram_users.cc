#include "security/sasl/scram_users.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "common/status.h"
#include "common/text/numbers.h"
#include "common/text/text_file.h"
#include "security/sasl/jaas.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

// The lines between these two are: mechanism, iterations, name, salt, stored key, server key.
constexpr std::string_view kUsersFirstLine = "garam-scram-users 1";
constexpr std::string_view kUsersLastLine = "end";

constexpr std::array<std::string_view, 5> kAddScramKeys = {"name", "password", "iterations", "salt",
                                                           "saltedpassword"};

std::optional<int32_t> IterationsIn(std::string_view text) {
  int32_t count = 0;
  if (!ParseNumber(text, count) || count < kScramIterationsMin || count > kScramIterationsMax) {
    return std::nullopt;
  }
  return count;
}

// Removes a value and the comma after it from `text`.
std::string_view TakeAddScramValue(std::string_view& text) {
  size_t end = std::min(text.find(','), text.size());
  bool quoted = false;
  if (text.starts_with('"')) {
    size_t closing = text.find("\",", 1);
    if (closing == std::string_view::npos && text.size() > 1 && text.ends_with('"')) {
      closing = text.size() - 1;
    }
    quoted = closing != std::string_view::npos;
    if (quoted) end = closing + 1;
  }
  const std::string_view value = quoted ? text.substr(1, end - 2) : text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return value;
}

absl::StatusOr<TextMap> ParseAddScramFields(std::string_view text) {
  TextMap fields;
  while (!text.empty()) {
    const size_t equals = text.find('=');
    const std::string_view key = Trimmed(text.substr(0, equals));
    // An unknown key may be the rest of a password with a comma, so the message omits it.
    if (equals == std::string_view::npos || !std::ranges::contains(kAddScramKeys, key)) {
      return InvalidSetting(
          "--add-scram takes the keys name, password, iterations, salt and saltedpassword; put a "
          "value that contains a comma in double quotes");
    }
    text.remove_prefix(equals + 1);
    fields.insert_or_assign(std::string(key), std::string(TakeAddScramValue(text)));
  }
  return fields;
}

absl::StatusOr<ScramCredential> AddScramCredential(Mechanism mechanism, TextMap& fields) {
  const std::optional<int32_t> iterations =
      fields.contains("iterations") ? IterationsIn(fields["iterations"]) : kScramIterationsMin;
  if (!iterations) {
    return InvalidSetting(fmt::format("'iterations' of --add-scram must be from {} to {}",
                                      kScramIterationsMin, kScramIterationsMax));
  }
  const bool has_salt = fields.contains("salt");
  const std::string salt = has_salt ? DecodeBase64(fields["salt"]).value_or("") : NewScramSalt();
  if (salt.empty()) return InvalidSetting("'salt' of --add-scram must be Base64, and not empty");
  std::string salted;
  if (const std::string& password = fields["password"]; !password.empty()) {
    salted = SaltPassword(mechanism, password, salt, *iterations);
  } else if (!fields.contains("saltedpassword") || !has_salt) {
    return InvalidSetting("--add-scram needs a 'password', or a 'saltedpassword' with its 'salt'");
  } else {
    salted = DecodeBase64(fields["saltedpassword"]).value_or("");
    if (salted.empty()) return InvalidSetting("'saltedpassword' of --add-scram must be Base64");
  }
  return CredentialOf(mechanism, salted, salt, *iterations);
}

std::optional<ScramUser> DecodeScramUserLine(std::string_view line) {
  const std::vector<std::string_view> words = SplitAt(line, ' ');
  if (words.size() != 6) return std::nullopt;
  const std::optional<Mechanism> mechanism = MechanismNamed(words[0]);
  const std::optional<int32_t> iterations = IterationsIn(words[1]);
  if (!mechanism || !IsScram(*mechanism) || !iterations) return std::nullopt;
  ScramUser user{.name = DecodeBase64(words[2]).value_or(""),
                 .mechanism = *mechanism,
                 .credential = {.salt = DecodeBase64(words[3]).value_or(""),
                                .stored_key = DecodeBase64(words[4]).value_or(""),
                                .server_key = DecodeBase64(words[5]).value_or(""),
                                .iterations = *iterations}};
  const size_t key_size = ScramKeySize(*mechanism);
  if (user.name.empty() || user.credential.salt.empty() ||
      user.credential.stored_key.size() != key_size ||
      user.credential.server_key.size() != key_size) {
    return std::nullopt;
  }
  return user;
}

}  // namespace

ScramUser MakeScramUser(std::string name, Mechanism mechanism, std::string_view password,
                        int32_t iterations) {
  const std::string salt = NewScramSalt();
  const std::string salted = SaltPassword(mechanism, password, salt, iterations);
  return {std::move(name), mechanism, CredentialOf(mechanism, salted, salt, iterations)};
}

absl::StatusOr<ScramUser> ParseAddScram(std::string_view argument) {
  argument = Trimmed(argument);
  const size_t opening = argument.find("=[");
  if (opening == std::string_view::npos || !argument.ends_with(']')) {
    return InvalidSetting("--add-scram must have the form SCRAM-SHA-256=[name=NAME,password=TEXT]");
  }
  const std::optional<Mechanism> mechanism = MechanismNamed(argument.substr(0, opening));
  if (!mechanism || !IsScram(*mechanism)) {
    return InvalidSetting("the mechanism of --add-scram must be SCRAM-SHA-256 or SCRAM-SHA-512");
  }
  argument.remove_prefix(opening + 2);
  argument.remove_suffix(1);
  ASSIGN_OR_RETURN(TextMap fields, ParseAddScramFields(argument));
  if (fields["name"].empty()) return InvalidSetting("--add-scram needs a 'name'");
  if (!CheckUtf8(fields["name"]).ok()) return InvalidSetting("'name' of --add-scram must be UTF-8");
  ASSIGN_OR_RETURN(ScramCredential credential, AddScramCredential(*mechanism, fields));
  return ScramUser{fields["name"], *mechanism, std::move(credential)};
}

std::string EncodeScramUsers(const std::vector<ScramUser>& users) {
  std::string text = fmt::format("{}\n", kUsersFirstLine);
  for (const auto& [name, mechanism, credential] : users) {
    text += fmt::format("{} {} {} {} {} {}\n", NameOf(mechanism), credential.iterations,
                        EncodeBase64(name), EncodeBase64(credential.salt),
                        EncodeBase64(credential.stored_key), EncodeBase64(credential.server_key));
  }
  return fmt::format("{}{}\n", text, kUsersLastLine);
}

absl::StatusOr<std::vector<ScramUser>> DecodeScramUsers(std::string_view text) {
  const std::vector<std::string> lines = SplitList(text, '\n');
  if (lines.empty() || lines.front() != kUsersFirstLine) {
    return InvalidSetting(fmt::format(
        "the list of SCRAM users does not begin with '{}': it is damaged or from a later release",
        kUsersFirstLine));
  }
  if (lines.back() != kUsersLastLine) return InvalidSetting("the list of SCRAM users is truncated");
  std::vector<ScramUser> users;
  for (size_t i = 1; i + 1 < lines.size(); ++i) {
    std::optional<ScramUser> user = DecodeScramUserLine(lines[i]);
    if (!user) return InvalidSetting(fmt::format("entry {} of the SCRAM users is damaged", i));
    users.push_back(*std::move(user));
  }
  return users;
}

}  // namespace garam::sasl
