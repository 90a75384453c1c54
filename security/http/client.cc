#include "security/http/client.h"

#include <fmt/format.h>

#include "common/status.h"
#include "security/http/exchange.h"

namespace garam::http_client {
namespace {

// Servers and firewalls drop idle connections, and not all of them tell the client.
constexpr Duration kIdleTimeMax = std::chrono::seconds(15);

absl::StatusOr<std::string> HeaderTextOf(const Request& request, const Options& options) {
  std::string text = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: garam\r\n",
                                 request.method, request.target, options.authority);
  if (options.idle_connections_max == 0) text += "Connection: close\r\n";
  for (const auto& [name, value] : request.headers) {
    if (value.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      return absl::InvalidArgumentError(fmt::format("the header {} has a line break", name));
    }
    text += fmt::format("{}: {}\r\n", name, value);
  }
  if (request.write_body) text += fmt::format("Content-Length: {}\r\n", request.body_bytes);
  return text + "\r\n";
}

}  // namespace

absl::StatusOr<Response> Client::Send(const Request& request) {
  ASSIGN_OR_RETURN(const std::string header, HeaderTextOf(request, options_));
  MonoTime deadline = SystemClock().Mono() + request.timeout;
  std::unique_ptr<tls::SocketStream> stream = TakeIdle();
  while (true) {
    const bool was_idle = stream != nullptr;
    Exchange exchange(options_, std::exchange(stream, nullptr), deadline);
    absl::StatusOr<Response> response = exchange.Run(header, request);
    if (response.ok()) KeepIdle(exchange.TakeReusableStream());
    if (response.ok() || !was_idle || !exchange.was_closed_unanswered()) return response;
    deadline = exchange.deadline();
  }
}

std::unique_ptr<tls::SocketStream> Client::TakeIdle() {
  const MonoTime oldest = SystemClock().Mono() - kIdleTimeMax;
  const MutexLock lock(mutex_);
  std::erase_if(idle_, [oldest](const IdleConnection& each) { return each.since < oldest; });
  while (!idle_.empty()) {
    std::unique_ptr<tls::SocketStream> stream = std::move(idle_.back().stream);
    idle_.pop_back();
    // Bytes that have arrived meanwhile must not be taken for the next response.
    char byte = 0;
    const absl::StatusOr<size_t> count = stream->Read({&byte, 1});
    if (count.ok() && *count == 0) return stream;
  }
  return nullptr;
}

void Client::KeepIdle(std::unique_ptr<tls::SocketStream> stream) {
  const MutexLock lock(mutex_);
  if (stream == nullptr || idle_.size() >= options_.idle_connections_max) return;
  idle_.push_back({std::move(stream), SystemClock().Mono()});
}

}  // namespace garam::http_client
