// An HTTP server on loopback that gives prepared responses in order, on one connection at a time.
#pragma once

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/mutex.h"
#include "common/text/numbers.h"
#include "security/tls/socket_stream.h"

namespace garam::storage {

struct ScriptedReply {
  std::string bytes{};
  bool closes = false;      // After the bytes.
  bool skips_body = false;  // It responds after the header, and then reads nothing more.
  bool trickles = false;    // After the bytes, it sends one more at short intervals.
};

inline ScriptedReply HttpReply(int status, std::string_view body = "",
                               std::string_view headers = "") {
  return {fmt::format("HTTP/1.1 {} X\r\n{}Content-Length: {}\r\n\r\n{}", status, headers,
                      body.size(), body)};
}

class ScriptedServer {
 public:
  // A client of another test may still connect to a port of 127.0.0.1 that its server has released.
  static constexpr char kHost[] = "127.0.83.3";

  // With a context, the server uses TLS.
  explicit ScriptedServer(std::shared_ptr<const tls::Context> context = nullptr)
      : context_(std::move(context)), listener_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{
        .sin_family = AF_INET, .sin_port = 0, .sin_addr = {inet_addr(kHost)}, .sin_zero = {}};
    socklen_t size = sizeof(address);
    GARAM_CHECK(bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    GARAM_CHECK(getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    GARAM_CHECK(listen(listener_, 8) == 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] {
      for (int client; (client = accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK)) >= 0;) {
        ++connections_;
        tls::SocketStream stream(client);
        Serve(stream);
      }
    });
  }

  ~ScriptedServer() {
    is_stopping_ = true;
    shutdown(listener_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }

  uint16_t port() const { return port_; }
  std::string url() const {
    return fmt::format("http{}://{}:{}", context_ ? "s" : "", kHost, port_);
  }
  int connections() const { return connections_; }

  // A request beyond the script gets no response.
  void Add(std::vector<ScriptedReply> replies) {
    const MutexLock lock(mutex_);
    for (ScriptedReply& reply : replies) script_.push_back(std::move(reply));
  }

  // Waits until there are at least `count`.
  std::vector<std::string> Requests(size_t count = 0) {
    MutexLock lock(mutex_);
    while (requests_.size() < count) received_.wait(lock.native());
    return requests_;
  }

 private:
  static MonoTime Soon() { return SystemClock().Mono() + Millis(10); }
  static MonoTime Late() { return SystemClock().Mono() + std::chrono::minutes(5); }

  // Returns false at the end of the connection.
  bool ReadMore(tls::SocketStream& stream, std::string& input) const {
    std::array<char, 1 << 16> buffer;
    const absl::StatusOr<size_t> count = stream.Read(buffer);
    input.append(buffer.data(), count.value_or(0));
    if (count.ok() && *count == 0) std::this_thread::sleep_for(Millis(1));
    return count.ok() && !is_stopping_;
  }

  static size_t SizeOfRequest(std::string_view input) {
    const size_t header_end = input.find("\r\n\r\n") + 4;
    size_t length = 0;
    if (const size_t field = input.find("Content-Length: "); field < header_end) {
      input.remove_prefix(field + 16);
      GARAM_CHECK(ParseNumber(input.substr(0, input.find('\r')), length));
    }
    return header_end + length;
  }

  ScriptedReply NextReply() {
    const MutexLock lock(mutex_);
    if (script_.empty()) return {};
    ScriptedReply reply = std::move(script_.front());
    script_.pop_front();
    return reply;
  }

  void Record(std::string request) {
    const MutexLock lock(mutex_);
    requests_.push_back(std::move(request));
    received_.notify_all();
  }

  void Serve(tls::SocketStream& stream) {
    if (context_) stream.StartTls(context_, "");
    if (context_ && !stream.FinishHandshake(Late()).ok()) return;
    for (std::string input; true; input.clear()) {
      while (!input.contains("\r\n\r\n")) {
        if (!ReadMore(stream, input)) return;
      }
      const ScriptedReply reply = NextReply();
      while (!reply.skips_body && input.size() < SizeOfRequest(input)) {
        if (!ReadMore(stream, input)) return;
      }
      Record(input);
      if (!stream.WriteAll(reply.bytes, Late()).ok() || reply.closes) return;
      while ((reply.trickles || reply.skips_body) && !is_stopping_) {
        if (reply.trickles && !stream.WriteAll("x", Late()).ok()) return;
        std::this_thread::sleep_until(Soon());
      }
      if (is_stopping_) return;
    }
  }

  const std::shared_ptr<const tls::Context> context_;
  const int listener_;
  uint16_t port_ = 0;
  std::atomic<int> connections_ = 0;
  std::atomic<bool> is_stopping_ = false;
  Mutex mutex_;
  std::condition_variable received_;
  std::deque<ScriptedReply> script_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::string> requests_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace garam::storage
