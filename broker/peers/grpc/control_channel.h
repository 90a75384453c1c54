// One connection to another node's control plane. It is made when it is first needed, and again
// after it has ended. An open connection is gRPC's own; a secured one is a tunnel, on which gRPC
// cannot reconnect.
//
// Threads:   any, except for dialling().
// Ownership: shared with its pending operations. The executor and the dialer outlive those.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/channel_arguments.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/peers/tunnel_dialer.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "proto/control.grpc.pb.h"

namespace garam {

class ControlChannel final : public std::enable_shared_from_this<ControlChannel> {
 public:
  struct Options {
    Executor& executor;     // 0.
    TunnelDialer* tunnels;  // Null for open connections.
    Duration backoff_min;
    Duration backoff_max;
    NodeId node;  // kNoNode if only the address is known.
  };
  using Stub = control::Control::Stub;
  using StubResult = absl::StatusOr<std::shared_ptr<Stub>>;
  using StubFn = absl::AnyInvocable<void(StubResult) &&>;

  ControlChannel(std::string host, uint16_t port, const Options& options);

  // Calls `use` at once, or on the executor when a tunnel has been made. The error is the dialer's,
  // or kDeadlineExceeded after `timeout`; the dial then continues.
  void WithStub(Duration timeout, StubFn use);

  const std::string& host() const { return host_; }
  bool connected() const;
  // Only on the executor.
  bool dialling() const { return dialling_; }
  void ResetBackoff();
  // The address at which a finished call has reached the node. gRPC forgets it if the call is
  // cancelled, even after it has succeeded.
  std::optional<std::string> IpAddressOf(const grpc::ClientContext& call) const;

 private:
  // Owned by its timer.
  struct Waiter {
    StubFn use;
    TimerId timer = kNoTimer;
  };

  grpc::ChannelArguments Arguments() const;
  // Null if a tunnel is needed.
  std::shared_ptr<Stub> UsableStub() const;
  void Wait(Duration timeout, StubFn use);
  StubResult TakeTunnel(absl::StatusOr<Tunnel> tunnel);
  void OnDialled(const StubResult& stub);

  const std::string host_;
  const uint16_t port_;
  const Options options_;
  std::shared_ptr<grpc::Channel> open_channel_;  // Null with tunnels.

  // Accessed only on the executor.
  bool dialling_ = false;
  std::vector<std::weak_ptr<Waiter>> waiters_;

  mutable Mutex mutex_;
  std::shared_ptr<Stub> stub_ ABSL_GUARDED_BY(mutex_);
  Tunnel tunnel_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
