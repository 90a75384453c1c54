// A connection over a real socket. Besides Call, it can have several requests in flight, and
// another thread can end its waits.
//
// Threads: one at a time, but any for an Event.
// Errors:  those of network.h, and kCancelled.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "security/tls/socket_stream.h"

namespace garam::client {

// A flag that a thread can wait for together with a socket.
class Event {
 public:
  static absl::StatusOr<std::unique_ptr<Event>> Make();
  ~Event();
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  void Set() const;
  void Clear() const;
  // Returns whether the flag is set.
  bool Wait(Time deadline) const;
  int descriptor() const { return descriptor_; }

 private:
  explicit Event(int descriptor) : descriptor_(descriptor) {}

  const int descriptor_;
};

// 0 keeps the system's size. The system may use a smaller size than the one given.
struct SocketBufferBytes {
  int send = 0;
  int receive = 0;
};

class TcpConnection final : public Connection {
 public:
  static bool CanResolve(const std::string& host);
  // Tries each address of the host. Once `cancel` is set, every wait fails. It may be null, and
  // must outlive the connection.
  static absl::StatusOr<std::unique_ptr<TcpConnection>> Open(const Endpoint& to, Time deadline,
                                                             const Event* cancel,
                                                             SocketBufferBytes buffers = {});

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) override;
  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) override;

  // Returns when the socket has taken the whole frame.
  absl::Status Send(const std::vector<Bytes>& frame, Time deadline);
  // The next response without its length prefix. Returns nothing at `until`, or when `wake` is set,
  // which it then clears. The next call continues a response that has arrived in part.
  absl::StatusOr<std::optional<Bytes>> Receive(Time until, const Event* wake = nullptr);

 private:
  TcpConnection(int descriptor, Endpoint peer, const Event* cancel);

  absl::Status Connect(const addrinfo& address, Time deadline);
  // Waits for the poll `events`. Returns false at `until`, or when `wake` is set.
  absl::StatusOr<bool> Await(int16_t events, Time until, const Event* wake) const;
  // The same, but reaching the deadline is an error.
  absl::Status AwaitOrTimeOut(int16_t events, Time deadline) const;
  // The poll events that the stream's last call waits for.
  int16_t AwaitedEvents() const;
  // Makes room for the response whose length prefix has arrived.
  absl::Status BeginResponse();

  tls::SocketStream stream_;
  const Endpoint peer_;
  const Event* const cancel_;
  std::string incoming_;  // Room for the length prefix, and then for the response.
  size_t received_bytes_ = 0;
  bool has_length_ = false;
  bool has_responded_ = false;
};

// The real network and clock. Once `cancel` is set, its connections fail and its pauses end.
class SystemNetwork final : public Network {
 public:
  explicit SystemNetwork(const Event* cancel = nullptr) : cancel_(cancel) {}

  bool CanResolve(const std::string& host) override { return TcpConnection::CanResolve(host); }
  absl::StatusOr<std::unique_ptr<Connection>> Connect(const Endpoint& to, Time deadline) override;
  Time Now() override { return std::chrono::steady_clock::now(); }
  void Pause(std::chrono::milliseconds duration) override;

 private:
  const Event* const cancel_;
};

}  // namespace garam::client
