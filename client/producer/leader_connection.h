// The connection on which a producer sends its Produce requests to one broker, several at a time.
// It logs in again before its SASL session expires.
//
// Threads:   one.
// Ownership: the settings and `cancel` must outlive it.
// Errors:    those of TcpConnection and Login. Call Close after an error.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "absl/status/statusor.h"
#include "client/core/tcp_connection.h"
#include "client/producer/partition_queue.h"
#include "client/producer/settings.h"
#include "proto/kafka/produce.h"

namespace garam::producer {

class LeaderConnection {
 public:
  LeaderConnection(const Settings& settings, const client::Event& cancel)
      : settings_(settings), cancel_(cancel) {}

  bool is_open() const { return connection_ != nullptr; }
  bool has_requests_in_flight() const { return in_flight_ > 0; }
  bool CanSend(MonoTime now) const { return is_open() && now < next_login_; }

  // Connects, or else logs in again. No request may be in flight.
  absl::Status Prepare(const client::Endpoint& broker);
  // `acks` may be 0 only if no request is in flight.
  absl::Status Send(std::span<QueuedBatch* const> batches, int16_t acks);
  // The response to the oldest request. Returns nothing at `until`, or when `wake` is set, which it
  // then clears. It closes a connection that has been idle for connections.max.idle.ms.
  absl::StatusOr<std::optional<kafka::ProduceResponse>> Receive(MonoTime until,
                                                                const client::Event& wake);
  void Close();

 private:
  absl::Status LogIn(const client::Endpoint& broker, MonoTime deadline);
  absl::Status ChooseVersion(MonoTime deadline);
  absl::StatusOr<kafka::ProduceResponse> Decode(Bytes frame) const;

  const Settings& settings_;
  const client::Event& cancel_;
  std::unique_ptr<client::TcpConnection> connection_;
  int16_t version_ = 0;
  uint32_t sent_ = 0;  // The correlation id of the next request.
  uint32_t in_flight_ = 0;
  MonoTime last_login_{};
  MonoTime next_login_ = MonoTime::max();
  // The request timeout and the idle time count from here. A throttle time postpones it.
  MonoTime silent_since_{};
};

}  // namespace garam::producer
