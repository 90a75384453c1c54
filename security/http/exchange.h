// One request and its response on one connection. Only security/http/ includes this header.
//
// Threads:   one. It blocks.
// Ownership: owns the connection. `options` outlives it.
// Errors:    as those of Client.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "security/http/client.h"

namespace garam::http_client {

class Exchange {
 public:
  // With a null `stream`, Run opens a connection.
  Exchange(const Options& options, std::unique_ptr<tls::SocketStream> stream, MonoTime deadline)
      : options_(options), stream_(std::move(stream)), deadline_(deadline) {}

  // Call it once. `header` is the request's text up to its body.
  absl::StatusOr<Response> Run(std::string_view header, const Request& request);

  // Null unless the connection can carry another request.
  std::unique_ptr<tls::SocketStream> TakeReusableStream() {
    return is_reusable_ ? std::move(stream_) : nullptr;
  }
  bool was_closed_unanswered() const { return is_closed_ && !has_received_; }
  // It moves by the time that the request's body has taken to produce.
  MonoTime deadline() const { return deadline_; }

 private:
  absl::Status Connect();
  absl::Status CheckInTime() const;
  absl::Status Await(int events, MonoTime active_at) const;
  absl::Status Write(std::string_view bytes);
  absl::Status WriteBody(const Request& request);
  absl::Status CheckForEarlyResponse();
  // These return 0 and false at the end of the connection.
  absl::StatusOr<size_t> ReadSome(std::span<char> space);
  absl::StatusOr<bool> ReadMore();
  absl::StatusOr<Bytes> ReadBody(size_t size);
  absl::StatusOr<Response> ReadResponse(size_t body_bytes_max);

  const Options& options_;
  std::unique_ptr<tls::SocketStream> stream_;
  MonoTime deadline_;
  std::string input_;  // Received, and not yet parsed.
  bool has_received_ = false;
  bool is_closed_ = false;
  bool is_reusable_ = false;
};

}  // namespace garam::http_client
