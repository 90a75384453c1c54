// Finds the broker processes on this machine.
//
// Threads: any.
#pragma once

#include <string>
#include <vector>

namespace garam::cli {

struct ServerProcess {
  int pid = 0;
  // From the process's configuration file and flags. Empty if not set or not readable.
  std::string node_id{};
  std::string roles{};
};

// Sorted by pid. `proc` is the mount point of procfs.
std::vector<ServerProcess> FindServers(const std::string& proc);

}  // namespace garam::cli
