#include "broker/config/jmx_exporter.h"

#include <cerrno>
#include <cstring>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "broker/config/config_listeners.h"
#include "broker/config/ignored_settings.h"

namespace garam {
namespace {

// People rename the JAR file, so a YAML file also identifies the exporter. A comma separates the
// arguments of other agents.
bool LoadsJmxExporter(const JavaOption& option) {
  const std::string name = absl::AsciiStrToLower(option.name);
  return option.name.starts_with("-javaagent:") && !absl::StrContains(option.value, ',') &&
         (absl::StrContains(name, "prometheus") || absl::StrContains(name, "exporter") ||
          option.value.ends_with(".yml") || option.value.ends_with(".yaml"));
}

// Both the host and the file may contain colons, so the address is the shortest valid prefix.
std::optional<JmxExporter> ParseJmxExporter(const JavaOption& option) {
  const std::string& value = option.value;
  const size_t first = value.find(':');
  for (size_t end = first; end != std::string::npos; end = value.find(':', end + 1)) {
    const auto address = ParseHostPort((end == first ? ":" : "") + value.substr(0, end));
    if (address.ok() && address->port != 0) {
      return JmxExporter{option, *address, value.substr(end + 1)};
    }
  }
  return std::nullopt;
}

bool IsPortOfNode(uint16_t port, const BrokerConfig& config) {
  std::set<uint16_t> ports = {config.stream_port, config.http_listener.value_or(HostPort{}).port,
                              config.control_listener.value_or(HostPort{}).port};
  for (const Listener& listener : config.listeners) ports.insert(listener.address.port);
  return ports.contains(port);
}

// The words of the YAML file's section httpServer, in block or flow style. The section ends at the
// next line that begins with a letter.
std::set<std::string> HttpServerWords(const std::string& yaml) {
  std::set<std::string> words;
  bool inside = false;
  for (const absl::string_view line : absl::StrSplit(yaml, '\n', absl::SkipWhitespace())) {
    if (absl::StripLeadingAsciiWhitespace(line).front() == '#') continue;
    if (absl::ascii_isalpha(line.front())) inside = false;
    inside = inside || absl::StrContains(line, "httpServer");
    if (!inside) continue;
    for (const absl::string_view word : absl::StrSplit(line, absl::ByAnyChar(" \t\r:,{}\"'"))) {
      words.emplace(word);
    }
  }
  return words;
}

bool HttpNeedsLogin(const SecuritySettings& security) {
  return security.http_needs_certificate ||
         UsesSasl(security.listeners.at(kHttpListenerName).protocol);
}

bool IsLessProtected(const SecuritySettings& security, const std::string& yaml) {
  const std::set<std::string> words = HttpServerWords(yaml);
  const bool has_login = words.contains("authentication") || words.contains("mutualTLS");
  return (has_login && !HttpNeedsLogin(security)) ||
         (words.contains("ssl") && !UsesTls(security.listeners.at(kHttpListenerName).protocol));
}

}  // namespace

std::optional<JmxExporter> FindJmxExporter(const Variables& variables) {
  const JavaOptions options(variables, JavaProgram::kBroker);
  for (const JavaOption& option : options.all()) {
    if (!LoadsJmxExporter(option)) continue;
    if (std::optional<JmxExporter> exporter = ParseJmxExporter(option)) return exporter;
  }
  return std::nullopt;
}

bool AdmitJmxExporter(const JmxExporter& exporter, const ConfigSources& sources,
                      const BrokerConfig& config, std::vector<std::string>& warnings) {
  const std::string subject = absl::StrCat("environment variable ", exporter.option.variable, ": ",
                                           exporter.option.name, ": ");
  const auto refuse = [&](absl::string_view reason) {
    warnings.push_back(absl::StrCat(subject, kNotEnforced, reason));
    return false;
  };
  if (config.http_listener == exporter.address) return false;  // It already serves the metrics.
  if (IsPortOfNode(exporter.address.port, config)) {
    return refuse("another listener of this node has the exporter's port");
  }
  const absl::StatusOr<std::string> yaml = sources.read_file(exporter.file);
  if (yaml.ok()) {
    if (!IsLessProtected(config.security, *yaml)) return true;
    return refuse(
        "the exporter's file asks for TLS or a login, so its port stays closed until you add "
        "GARAM_HTTP:SASL_SSL to listener.security.protocol.map");
  }
  // The file was often part of the Kafka image that Garam has replaced.
  if (!absl::EndsWith(yaml.status().message(), std::strerror(ENOENT))) {
    return refuse(absl::StrCat(yaml.status().message(),
                               "; it may ask for TLS or a login, so the port stays closed"));
  }
  if (!HttpNeedsLogin(config.security)) {
    warnings.push_back(absl::StrCat(
        subject, "the exporter's file does not exist, so its port does not ask for a login"));
  }
  return true;
}

}  // namespace garam
