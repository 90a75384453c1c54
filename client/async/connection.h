// One TCP connection to a broker: frames out, answers in, in order.
//
// With the endpoint's security settings, it first makes a TLS handshake and logs in, and it logs in
// again before the session expires. Frames that are sent meanwhile wait.
//
// Threads:   the poller's.
// Ownership: owns its socket; the poller and the listener must outlive it. A listener that drops a
//            connection from within a call of it hands it to Poller::Retire.
// Errors:    never from Send: a broken connection says so once through OnClosed, from the poller.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "client/async/poller.h"
#include "client/async/requests.h"
#include "client/core/login.h"
#include "common/status.h"
#include "security/tls/socket_stream.h"

namespace garam::async {

class Connection final : public EventHandler {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // `cookie` is the one given to the send that `body` answers; `body` is gone after the call.
    virtual void OnAnswer(Connection& connection, int64_t cookie, std::string_view body) = 0;
    // The last call.
    virtual void OnClosed(Connection& connection) = 0;
  };

  // Does not wait for the connection: that it fails may come through OnClosed, too.
  static absl::StatusOr<std::unique_ptr<Connection>> Open(Poller& poller, const Endpoint& endpoint,
                                                          Listener* listener);
  ~Connection() override;

  // Sends `frame` (see requests.h). SendShared borrows it until it has left: the caller keeps it
  // alive and unchanged as long as the connection lives.
  void SendOwned(std::string frame, int64_t cookie);
  void SendShared(std::string_view frame, int64_t cookie);
  // A request that is not answered (acks=0).
  void SendUnanswered(std::string_view frame);

  // Nothing is delivered any more, OnClosed included: for a connection that is given up.
  void Abandon() { closed_ = true; }

  size_t in_flight() const { return unanswered_; }
  size_t unsent_bytes() const { return unsent_bytes_; }
  int32_t node() const { return endpoint_.node; }

  void OnEvents(uint32_t events) override;

 private:
  struct Outgoing {
    std::array<char, kFramePrefixBytes> prefix;  // With the correlation id of this send.
    std::string owned;
    std::string_view rest;  // The frame after the prefix: of `owned`, or borrowed.
    size_t sent = 0;        // Of prefix and rest together.
  };
  struct Waiting {
    int32_t correlation;
    std::optional<int64_t> cookie;  // Empty for a request of the login.
  };
  struct Submitted {
    std::string owned;
    std::string_view shared;        // The frame, if `owned` is empty.
    std::optional<int64_t> cookie;  // Empty if no response will come.
  };

  Connection(Poller& poller, int fd, Endpoint endpoint, Listener* listener);

  void Submit(Submitted frame);
  void Release(Submitted frame);
  int32_t Enqueue(std::string_view frame, std::string owned);
  void ContinueHandshake();
  absl::Status BeginLogin();
  void EnqueueLoginRequest();
  // Returns false if the login has failed.
  bool OnLoginResponse(std::string_view response);
  void WatchWritable(bool wants_write);
  void Flush();
  void Sent(size_t bytes);
  void Receive();
  // Answers every whole frame in the buffer. False after a frame that cannot be.
  bool Deliver();
  void Close();

  Poller& poller_;
  tls::SocketStream stream_;
  const Endpoint endpoint_;
  Listener* const listener_;
  bool is_handshaking_ = false;
  std::optional<client::Login> login_;  // Set while a login is in progress.
  int64_t login_began_ns_ = 0;
  std::optional<int64_t> renew_at_ns_;
  std::deque<Submitted> held_;  // These wait for the login.
  size_t unanswered_ = 0;       // The listener's requests, including the held ones.
  int32_t next_correlation_ = 1;
  std::deque<Outgoing> outgoing_;
  std::deque<Waiting> in_flight_;
  size_t unsent_bytes_ = 0;
  bool wants_write_ = false;
  bool closed_ = false;
  std::string received_;
  size_t received_bytes_ = 0;
};

}  // namespace garam::async
