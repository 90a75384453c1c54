#include "cli/kafka/server/server_processes.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "absl/strings/str_split.h"
#include "client/core/settings.h"
#include "common/text/text_file.h"

namespace garam::cli {
namespace {

using client::Properties;

std::vector<std::string> CommandLineOf(const std::string& directory) {
  const absl::StatusOr<std::string> bytes = ReadFileBytes(directory + "/cmdline");
  if (!bytes.ok()) return {};
  return absl::StrSplit(*bytes, '\0', absl::SkipEmpty());
}

// The process's configuration: its --config file, overridden by its --set flags.
Properties SettingsOf(const std::string& directory) {
  const std::vector<std::string> words = CommandLineOf(directory);
  Properties in_file;
  Properties set;
  for (size_t at = 1; at < words.size(); ++at) {
    const size_t equals = words[at].find('=');
    const std::string name = words[at].substr(0, equals);
    if (name != "--config" && name != "--set") continue;
    std::string value;
    if (equals != std::string::npos) {
      value = words[at].substr(equals + 1);
    } else if (at + 1 < words.size()) {
      value = words[++at];
    }
    if (name == "--set") {
      set[value.substr(0, value.find('='))] =
          value.substr(std::min(value.size(), value.find('=') + 1));
      continue;
    }
    auto read =
        client::ReadPropertyMap(value.starts_with('/') ? value : directory + "/cwd/" + value);
    if (read.ok()) in_file = *std::move(read);
  }
  set.merge(in_file);
  return set;
}

}  // namespace

std::vector<ServerProcess> FindServers(const std::string& proc) {
  std::vector<ServerProcess> servers;
  std::error_code ignored;  // Processes may exit during the scan.
  for (const auto& entry : std::filesystem::directory_iterator(proc, ignored)) {
    const std::string name = entry.path().filename();
    ServerProcess server;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), server.pid);
    if (error != std::errc() || end != name.data() + name.size()) continue;
    const absl::StatusOr<std::string> program = ReadFileBytes(entry.path().string() + "/comm");
    if (!program.ok() || *program != "garamd\n") continue;
    const Properties settings = SettingsOf(entry.path());
    for (const std::string_view key : {"broker.id", "node.id"}) {
      if (const auto id = settings.find(key); id != settings.end()) server.node_id = id->second;
    }
    if (const auto roles = settings.find("process.roles"); roles != settings.end()) {
      server.roles = roles->second;
    }
    servers.push_back(std::move(server));
  }
  std::sort(servers.begin(), servers.end(),
            [](const ServerProcess& a, const ServerProcess& b) { return a.pid < b.pid; });
  return servers;
}

}  // namespace garam::cli
