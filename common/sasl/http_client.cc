#include "common/sasl/http_client.h"

#include <fmt/format.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cerrno>
#include <future>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "common/status.h"
#include "common/tls/context.h"
#include "common/tls/session.h"

namespace garam::sasl {
namespace {

using AddressList = std::shared_ptr<const addrinfo>;

absl::Status SocketError(int error) {
  return absl::UnavailableError(std::generic_category().message(error));
}

absl::StatusOr<AddressList> LookUpHost(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int error = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  return AddressList(list, &freeaddrinfo);
}

// getaddrinfo has no timeout, so it runs on a thread that may outlive the request.
absl::StatusOr<AddressList> ResolveBefore(const Url& url, MonoTime deadline) {
  std::packaged_task<absl::StatusOr<AddressList>()> task(
      [host = url.host, port = url.port] { return LookUpHost(host, port); });
  std::future<absl::StatusOr<AddressList>> result = task.get_future();
  std::thread thread;
  try {
    thread = std::thread(std::move(task));
  } catch (const std::system_error& error) {
    return SocketError(error.code().value());
  }
  if (result.wait_until(deadline) != std::future_status::ready) {
    thread.detach();
    return absl::UnavailableError("the lookup of the host name timed out");
  }
  thread.join();
  return result.get();
}

class ProviderConnection {
 public:
  explicit ProviderConnection(MonoTime deadline) : deadline_(deadline) {}
  ProviderConnection(const ProviderConnection&) = delete;
  ProviderConnection& operator=(const ProviderConnection&) = delete;
  ~ProviderConnection() {
    session_.reset();
    if (socket_ >= 0) close(socket_);
  }

  absl::Status Connect(const Url& url) {
    ASSIGN_OR_RETURN(const AddressList list, ResolveBefore(url, deadline_));
    absl::Status status;
    for (const addrinfo* address = list.get(); address != nullptr; address = address->ai_next) {
      // An address that does not respond must leave time for the next one.
      const MonoTime now = SystemClock().Mono();
      status = ConnectTo(*address, address->ai_next ? now + (deadline_ - now) / 3 : deadline_);
      if (status.ok()) break;
    }
    return status;
  }

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, const std::string& host) {
    session_.emplace(std::move(context), socket_, host);
    while (true) {
      ASSIGN_OR_RETURN(const tls::Session::Wait wait, session_->Handshake());
      if (wait == tls::Session::Wait::kNone) return absl::OkStatus();
      RETURN_IF_ERROR(Await(EventOf(wait), deadline_));
    }
  }

  absl::Status Write(std::string bytes) {
    for (size_t sent = 0; sent < bytes.size();) {
      iovec piece{bytes.data() + sent, bytes.size() - sent};
      ASSIGN_OR_RETURN(const size_t count, session_ ? session_->Write({&piece, 1})
                                                    : CountOf(send(socket_, piece.iov_base,
                                                                   piece.iov_len, MSG_NOSIGNAL)));
      sent += count;
      if (count == 0) {
        RETURN_IF_ERROR(Await(session_ ? EventOf(session_->wait()) : POLLOUT, deadline_));
      }
    }
    return absl::OkStatus();
  }

  // Appends to `input`. Returns false at the end of the connection.
  absl::StatusOr<bool> Read(std::string& input) {
    std::array<char, 16384> buffer;
    while (SystemClock().Mono() < deadline_) {
      iovec space{buffer.data(), buffer.size()};
      const absl::StatusOr<size_t> count =
          session_ ? session_->Read({&space, 1})
                   : CountOf(recv(socket_, buffer.data(), buffer.size(), 0));
      if (absl::IsUnauthenticated(count.status())) return count.status();
      if (!count.ok()) return false;
      input.append(buffer.data(), *count);
      if (*count > 0) return true;
      if (session_ && session_->has_buffered_input()) continue;
      RETURN_IF_ERROR(Await(session_ ? EventOf(session_->wait()) : POLLIN, deadline_));
    }
    return SocketError(ETIMEDOUT);
  }

 private:
  static int EventOf(tls::Session::Wait wait) {
    return wait == tls::Session::Wait::kWritable ? POLLOUT : POLLIN;
  }

  // Converts the result of send or recv to that of a TLS session.
  static absl::StatusOr<size_t> CountOf(ssize_t result) {
    if (result > 0) return static_cast<size_t>(result);
    if (result < 0 && (errno == EAGAIN || errno == EINTR)) return size_t{0};
    return SocketError(result == 0 ? ECONNRESET : errno);
  }

  absl::Status ConnectTo(const addrinfo& address, MonoTime deadline) {
    if (socket_ >= 0) close(socket_);
    socket_ = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket_ < 0) return SocketError(errno);
    if (connect(socket_, address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS) {
      return SocketError(errno);
    }
    RETURN_IF_ERROR(Await(POLLOUT, deadline));
    int error = 0;
    socklen_t size = sizeof(error);
    if (getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    return error == 0 ? absl::OkStatus() : SocketError(error);
  }

  absl::Status Await(int event, MonoTime deadline) const {
    while (true) {
      const int64_t left_ms = std::chrono::ceil<Millis>(deadline - SystemClock().Mono()).count();
      if (left_ms <= 0) return SocketError(ETIMEDOUT);
      pollfd entry{socket_, static_cast<int16_t>(event), 0};
      const int ready = poll(&entry, 1, static_cast<int>(std::min<int64_t>(left_ms, 60'000)));
      if (ready > 0) return absl::OkStatus();
      if (ready < 0 && errno != EINTR) return SocketError(errno);
    }
  }

  const MonoTime deadline_;
  int socket_ = -1;
  std::optional<tls::Session> session_;
};

std::string HttpTextOf(const ProviderRequest& request) {
  std::string text = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: garam\r\nAccept: application/json, */*\r\n"
      "Connection: close\r\n",
      request.form.empty() ? "GET" : "POST", request.url.target, request.url.authority);
  if (!request.authorization.empty()) text += "Authorization: " + request.authorization + "\r\n";
  if (!request.form.empty()) {
    text += fmt::format("Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n",
                        request.form.size());
  }
  return text + "\r\n" + request.form;
}

absl::StatusOr<ProviderResponse> ReadHttpResponse(ProviderConnection& connection) {
  namespace http = boost::beast::http;
  http::response_parser<http::string_body> parser;
  parser.header_limit(64 * 1024);
  parser.body_limit(kProviderResponseBytesMax);
  std::string input;
  while (!parser.is_done()) {
    boost::system::error_code error = http::error::need_more;
    if (!input.empty()) input.erase(0, parser.put(boost::asio::buffer(input), error));
    // The parser's limits do not cover the line that begins a chunk.
    if (error == http::error::need_more && input.size() <= kProviderResponseBytesMax) {
      ASSIGN_OR_RETURN(const bool open, connection.Read(input));
      if (open) continue;
      if (!parser.is_header_done()) return absl::UnavailableError("the connection was closed");
      parser.put_eof(error);
    }
    if (error) return absl::UnavailableError("invalid HTTP response: " + error.message());
  }
  return ProviderResponse{parser.get().result_int(), std::move(parser.get().body())};
}

// `context` is null for http.
absl::StatusOr<ProviderResponse> ExchangeHttp(const ProviderRequest& request,
                                              std::shared_ptr<const tls::Context> context) {
  ProviderConnection connection(SystemClock().Mono() + request.timeout);
  RETURN_IF_ERROR(connection.Connect(request.url));
  if (context != nullptr)
    RETURN_IF_ERROR(connection.StartTls(std::move(context), request.url.host));
  RETURN_IF_ERROR(connection.Write(HttpTextOf(request)));
  return ReadHttpResponse(connection);
}

}  // namespace

absl::StatusOr<ProviderResponse> AskProvider(const ProviderRequest& request) {
  std::shared_ptr<const tls::Context> context;
  if (request.url.scheme == Url::Scheme::kHttps) {
    ASSIGN_OR_RETURN(const auto source, tls::ContextSource::Open(tls::Role::kClient, request.tls));
    context = source->current();
  }
  absl::StatusOr<ProviderResponse> response = ExchangeHttp(request, std::move(context));
  if (response.ok()) return response;
  return absl::UnavailableError(fmt::format("the request to {} failed: {}", request.url.Describe(),
                                            std::string(response.status().message())));
}

absl::StatusOr<tls::Settings> ProviderTlsSettings(const JaasModule& module,
                                                  const TextMap& system_properties) {
  ASSIGN_OR_RETURN(tls::Settings settings,
                   tls::SettingsOf([&module](std::string_view key) { return module.Option(key); }));
  const auto store = system_properties.find("javax.net.ssl.trustStore");
  if (store != system_properties.end() && settings.truststore_location.empty() &&
      settings.truststore_certificates.empty()) {
    settings.truststore_location = store->second;
    const auto password = system_properties.find("javax.net.ssl.trustStorePassword");
    if (password != system_properties.end()) settings.truststore_password = password->second;
  }
  return settings;
}

}  // namespace garam::sasl
