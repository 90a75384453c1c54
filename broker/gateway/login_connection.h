// A client's connection until its TLS handshake and its SASL login have succeeded
// (docs/design/security.md#logins).
//
// It reads one frame at a time and never beyond it, so Connection receives the stream at the start
// of the first request after the login. It uses none of the memory that logged-in clients share.
//
// Threads:   one shard.
// Ownership: the listener outlives it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/asio/byte_stream.h"
#include "broker/gateway/client_connection.h"
#include "broker/gateway/request.h"
#include "broker/security/security.h"

namespace garam {

class LoginConnection final : public AnswerSink,
                              public ByteStream::Waiter,
                              public std::enable_shared_from_this<LoginConnection> {
 public:
  struct Events {
    // The size of the current frame has changed. The owner may call Fail from it.
    std::function<void(size_t bytes)> on_memory;
    // Called once, with the connection after a login, or with nothing after it was closed.
    std::function<void(std::optional<ClientConnection>)> on_end;
  };

  LoginConnection(std::shared_ptr<ShardServices> services, const ListenerSecurity& listener,
                  ClientConnection client, Events events);

  void Start();
  // Closes the connection, and writes `cause` to the audit log.
  void Fail(std::string_view cause);
  // Closes the connection without calling `on_end`.
  void Stop();

  void OnFinished(Request& request) override;
  void SetBlocking(Request& /*request*/, bool /*blocks*/) override {}
  void CloseBecause(std::string_view reason) override { Fail(reason); }
  bool ClientIsGone() const override { return !open() || client_.stream->PeerHasClosed(); }
  Login* login() override { return client_.login.get(); }

  void OnReadable() override;
  void OnWritable() override;

 private:
  bool open() const { return client_.stream != nullptr; }
  void LogInByCertificate();
  // Returns whether the frame is complete. If not, the connection waits or is closed.
  bool ReadFrame();
  size_t MissingBytes() const;
  void HandleRequest(Bytes frame);
  void HandleBareToken(Bytes token);
  void Send(std::string frame);
  void AfterResponse();
  void EndAfter(const absl::Status& error);
  void End(std::optional<ClientConnection> logged_in);

  const std::shared_ptr<ShardServices> services_;
  const ListenerSecurity& listener_;
  ClientConnection client_;  // Its stream is null after the end.
  const Events events_;
  std::string input_;  // The current frame, with its length.
  std::string output_;
};

}  // namespace garam
