#include "security/tls/host_connection.h"

#include <netdb.h>
#include <sys/socket.h>

#include <future>
#include <system_error>
#include <thread>
#include <utility>

#include "common/status.h"

namespace garam::tls {
namespace {

using AddressList = std::shared_ptr<const addrinfo>;

absl::StatusOr<AddressList> LookUpHost(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int error = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
  if (error != 0) return absl::NotFoundError(gai_strerror(error));
  return AddressList(list, &freeaddrinfo);
}

// getaddrinfo has no timeout, so it runs on a thread that may outlive the request.
absl::StatusOr<AddressList> ResolveBefore(const std::string& host, uint16_t port,
                                          MonoTime deadline) {
  std::packaged_task<absl::StatusOr<AddressList>()> task(
      [host, port] { return LookUpHost(host, port); });
  std::future<absl::StatusOr<AddressList>> result = task.get_future();
  std::thread thread;
  try {
    thread = std::thread(std::move(task));
  } catch (const std::system_error& error) {
    return absl::UnavailableError(error.code().message());
  }
  if (result.wait_until(deadline) != std::future_status::ready) {
    thread.detach();
    return absl::UnavailableError("the lookup of the host name timed out");
  }
  thread.join();
  return result.get();
}

}  // namespace

absl::StatusOr<std::unique_ptr<SocketStream>> ConnectToHost(const std::string& host, uint16_t port,
                                                            MonoTime deadline) {
  ASSIGN_OR_RETURN(const AddressList list, ResolveBefore(host, port, deadline));
  const addrinfo* address = list.get();
  for (; address->ai_next != nullptr; address = address->ai_next) {
    // An address that does not respond must leave time for the next one.
    const MonoTime now = SystemClock().Mono();
    auto stream = SocketStream::Connect(*address, now + (deadline - now) / 3);
    if (stream.ok()) return stream;
  }
  return SocketStream::Connect(*address, deadline);
}

}  // namespace garam::tls
