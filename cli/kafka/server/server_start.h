// Translates the command line of kafka-server-start to the command line of garamd.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace garam::cli {

struct ServerStart {
  bool is_daemon = false;
  std::vector<std::string> arguments;  // The arguments for garamd.
};

// Parses `[-daemon] server.properties [--override key=value]…`. Returns nullopt for anything else.
std::optional<ServerStart> ParseServerStart(const std::vector<std::string>& words);

}  // namespace garam::cli
