#include "broker/app/machine_facts.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/control_group.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

std::optional<std::string> ReadSystemFile(const std::string& path) {
  absl::StatusOr<std::string> bytes = ReadFileBytes(path);
  if (!bytes.ok()) return std::nullopt;
  return *std::move(bytes);
}

std::vector<std::string> AddressesOfInterfaces() {
  std::vector<std::string> addresses;
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return addresses;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr) continue;
    const void* bytes = nullptr;
    const sa_family_t family = entry->ifa_addr->sa_family;
    if (family == AF_INET) bytes = &reinterpret_cast<sockaddr_in*>(entry->ifa_addr)->sin_addr;
    if (family == AF_INET6) bytes = &reinterpret_cast<sockaddr_in6*>(entry->ifa_addr)->sin6_addr;
    char text[INET6_ADDRSTRLEN] = {};
    if (bytes == nullptr || inet_ntop(family, bytes, text, sizeof(text)) == nullptr) continue;
    addresses.emplace_back(text);
  }
  freeifaddrs(first);
  return addresses;
}

}  // namespace

MachineFacts DetectMachineFacts() {
  MachineFacts facts;
  const ControlGroupLimits limits = ReadControlGroupLimits(ReadSystemFile);
  const double cores = std::max(1u, std::thread::hardware_concurrency());
  facts.cores = static_cast<size_t>(std::ceil(std::min(cores, limits.cores.value_or(cores))));
  const int64_t memory = static_cast<int64_t>(sysconf(_SC_PHYS_PAGES)) * sysconf(_SC_PAGE_SIZE);
  facts.memory_bytes = std::min(memory, limits.memory_bytes.value_or(memory));
  char name[256] = {};
  if (gethostname(name, sizeof(name) - 1) == 0 && name[0] != '\0') facts.host_name = name;
  facts.addresses = AddressesOfInterfaces();
  return facts;
}

}  // namespace garam
