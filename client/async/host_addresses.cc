#include "client/async/host_addresses.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <thread>
#include <utility>

namespace garam::async {
namespace {

std::optional<in_addr> LookUpInSystem(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return std::nullopt;
  const in_addr address = reinterpret_cast<const sockaddr_in*>(found->ai_addr)->sin_addr;
  freeaddrinfo(found);
  return address;
}

}  // namespace

HostAddresses& HostAddresses::OfProcess() {
  static HostAddresses addresses(LookUpInSystem);
  return addresses;
}

std::optional<in_addr> HostAddresses::Find(const std::string& host) {
  if (in_addr literal{}; inet_pton(AF_INET, host.c_str(), &literal) == 1) return literal;
  if (const std::optional<in_addr> last = FindAndRefresh(host)) return last;
  const std::optional<in_addr> address = lookup_(host);
  const MutexLock lock(known_->mutex);
  if (address) known_->hosts[host].address = *address;
  return address;
}

std::optional<in_addr> HostAddresses::FindAndRefresh(const std::string& host) {
  const MutexLock lock(known_->mutex);
  const auto found = known_->hosts.find(host);
  if (found == known_->hosts.end()) return std::nullopt;
  if (!std::exchange(found->second.is_refreshing, true)) {
    std::thread([known = known_, lookup = lookup_, host] {
      const std::optional<in_addr> address = lookup(host);
      const MutexLock refreshed(known->mutex);
      Host& entry = known->hosts[host];
      entry = {.address = address.value_or(entry.address)};
    }).detach();
  }
  return found->second.address;
}

}  // namespace garam::async
