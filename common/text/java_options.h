// The JVM options that Kafka's start scripts and the JVM take from environment variables.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/text/variables.h"

namespace garam {

enum class JavaProgram { kBroker, kCommand };

struct JavaOption {
  std::string variable{};
  std::string name{};   // The text before the first '=', such as "-Djava.security.policy".
  std::string value{};  // It may be a password.

  bool HasWhiteSpace() const;
  bool RequestsRevocationLists() const;
  bool RequestsOcsp() const;
  // Whether the option restricts TLS versions or algorithms, directly or through a file.
  bool RestrictsTls() const;
};

class JavaOptions {
 public:
  JavaOptions(const Variables& variables, JavaProgram program);

  // Whether a broker takes options from this variable.
  static bool IsSource(std::string_view variable);

  // Of several options with one name, this has the one that the JVM would use.
  const std::vector<JavaOption>& all() const { return options_; }
  // The value of -D`name`.
  std::optional<std::string> SystemProperty(std::string_view name) const;
  // The file that replaces the system's certificate authorities, and its password.
  std::optional<std::string> TrustStore() const;
  std::optional<std::string> TrustStorePassword() const;
  // The -D options, separated by spaces. It omits those with white space in them.
  std::string Text() const;

 private:
  std::vector<JavaOption> options_;
};

}  // namespace garam
