#include "cli/shared/broker_program.h"

#include <unistd.h>

#include <climits>

namespace garam::cli {

std::string BrokerProgram() {
  char path[PATH_MAX];
  const ssize_t size = readlink("/proc/self/exe", path, sizeof(path));
  const std::string own(path, size < 0 ? 0 : static_cast<size_t>(size));
  const std::string beside = own.substr(0, own.rfind('/') + 1) + kBrokerProgram;
  return access(beside.c_str(), X_OK) == 0 ? beside : kBrokerProgram;
}

}  // namespace garam::cli
