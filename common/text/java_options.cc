#include "common/text/java_options.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace garam {
namespace {

struct JavaOptionSource {
  std::string_view variable;
  bool has_quoting = false;  // The JVM interprets quotes, and Kafka's scripts do not.
};

// A later option overrides an earlier one.
constexpr JavaOptionSource kJavaOptionSources[] = {
    {"JAVA_TOOL_OPTIONS", true},
    {"JDK_JAVA_OPTIONS", true},
    {"KAFKA_HEAP_OPTS"},
    {"KAFKA_JVM_PERFORMANCE_OPTS"},
    {"KAFKA_GC_LOG_OPTS"},
    {"KAFKA_JMX_OPTS"},
    {"KAFKA_LOG4J_OPTS"},
    {"JAVA_DEBUG_OPTS"},
    {"KAFKA_OPTS"},
    {"EXTRA_ARGS"},
    {"_JAVA_OPTIONS", true},
};

constexpr std::string_view kTlsRestrictions[] = {
    "-Dcom.redhat.fips",
    "-Djava.security.properties",
    "-Djdk.certpath.disabledAlgorithms",
    "-Djdk.disabled.namedCurves",
    "-Djdk.tls.client.SignatureSchemes",
    "-Djdk.tls.client.cipherSuites",
    "-Djdk.tls.client.protocols",
    "-Djdk.tls.disabledAlgorithms",
    "-Djdk.tls.ephemeralDHKeySize",
    "-Djdk.tls.namedGroups",
    "-Djdk.tls.server.SignatureSchemes",
    "-Djdk.tls.server.cipherSuites",
    "-Djdk.tls.server.protocols",
    "-Dorg.bouncycastle.fips.approved_only",
};

std::vector<std::string> JavaWordsOf(const JavaOptionSource& source, std::string text) {
  absl::StripAsciiWhitespace(&text);
  // A compose file's list of variables keeps the quotes around a value.
  if (!source.has_quoting && text.size() >= 2 && text.starts_with('"') && text.ends_with('"')) {
    text = text.substr(1, text.size() - 2);
  }
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : text) {
    if (c == quote) {
      quote = 0;
    } else if (quote == 0 && source.has_quoting && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote == 0 && absl::ascii_isspace(static_cast<unsigned char>(c))) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return words;
}

}  // namespace

bool JavaOption::HasWhiteSpace() const {
  return std::ranges::any_of(name + value, absl::ascii_isspace);
}

bool JavaOption::RequestsRevocationLists() const {
  return absl::EqualsIgnoreCase(value, "true") &&
         (name == "-Dcom.sun.net.ssl.checkRevocation" || name == "-Dcom.sun.security.enableCRLDP");
}

bool JavaOption::RequestsOcsp() const {
  return absl::EqualsIgnoreCase(value, "true") &&
         (name == "-Docsp.enable" || name.ends_with(".enableStatusRequestExtension"));
}

bool JavaOption::RestrictsTls() const {
  return value != "false" && std::ranges::contains(kTlsRestrictions, std::string_view(name));
}

JavaOptions::JavaOptions(const Variables& variables, JavaProgram program) {
  const auto text_of = [&](std::string_view name) {
    return FindVariable(variables, name).value_or("");
  };
  for (const JavaOptionSource& source : kJavaOptionSources) {
    if (source.variable == "EXTRA_ARGS" && program != JavaProgram::kBroker) continue;
    if (source.variable == "JAVA_DEBUG_OPTS" && text_of("KAFKA_DEBUG").empty()) continue;
    for (const std::string& word : JavaWordsOf(source, text_of(source.variable))) {
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(word, absl::MaxSplits('=', 1));
      std::erase_if(options_, [&](const JavaOption& other) { return other.name == parts.first; });
      options_.push_back({std::string(source.variable), parts.first, parts.second});
    }
  }
}

bool JavaOptions::IsSource(std::string_view variable) {
  return std::ranges::contains(kJavaOptionSources, variable, &JavaOptionSource::variable);
}

std::optional<std::string> JavaOptions::SystemProperty(std::string_view name) const {
  const auto found =
      std::ranges::find(options_, absl::StrCat("-D", std::string(name)), &JavaOption::name);
  return found == options_.end() ? std::nullopt : std::optional(found->value);
}

std::optional<std::string> JavaOptions::TrustStore() const {
  const std::optional<std::string> path = SystemProperty("javax.net.ssl.trustStore");
  return path == "" ? std::nullopt : path;
}

std::optional<std::string> JavaOptions::TrustStorePassword() const {
  return SystemProperty("javax.net.ssl.trustStorePassword");
}

std::string JavaOptions::Text() const {
  std::string text;
  for (const JavaOption& option : options_) {
    if (!option.name.starts_with("-D") || option.HasWhiteSpace()) continue;
    absl::StrAppend(&text, text.empty() ? "" : " ", option.name, "=", option.value);
  }
  return text;
}

}  // namespace garam
