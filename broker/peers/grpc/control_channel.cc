#include "broker/peers/grpc/control_channel.h"

#include <arpa/inet.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/create_channel_posix.h>
#include <grpcpp/security/credentials.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace garam {
namespace {

// A broker that joins is given the whole image of the metadata.
constexpr int kAnswerBytesMax = 512 << 20;

// A literal address needs no resolver.
std::string TargetOf(const std::string& host, uint16_t port) {
  in6_addr parsed;
  if (inet_pton(AF_INET, host.c_str(), &parsed) == 1) return absl::StrCat("ipv4:", host, ":", port);
  if (inet_pton(AF_INET6, host.c_str(), &parsed) == 1) {
    return absl::StrCat("ipv6:[", host, "]:", port);
  }
  return absl::StrCat("dns:///", host, ":", port);
}

// Extracts the address from a URI such as ipv4:10.0.0.1:9093 or ipv6:%5B::1%5D:9093. gRPC gives
// the channel's target, such as dns:///host:9093, for a call whose peer it does not know.
std::optional<std::string> IpAddressIn(const std::string& uri) {
  if (!uri.starts_with("ipv4:") && !uri.starts_with("ipv6:")) return std::nullopt;
  const size_t begin = uri.find(':') + 1;
  return absl::StrReplaceAll(uri.substr(begin, uri.rfind(':') - begin),
                             {{"%5B", ""}, {"%5D", ""}, {"[", ""}, {"]", ""}, {"%25", "%"}});
}

int ToMillis(Duration duration) {
  return static_cast<int>(std::chrono::duration_cast<Millis>(duration).count());
}

}  // namespace

ControlChannel::ControlChannel(std::string host, uint16_t port, const Options& options)
    : host_(std::move(host)), port_(port), options_(options) {
  if (options_.tunnels != nullptr) return;
  open_channel_ = grpc::CreateCustomChannel(TargetOf(host_, port_),
                                            grpc::InsecureChannelCredentials(), Arguments());
  stub_ = control::Control::NewStub(open_channel_);
}

grpc::ChannelArguments ControlChannel::Arguments() const {
  grpc::ChannelArguments args;
  // One peer's failures and back-off are its own; sharing would also undo dialling anew.
  args.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  args.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  args.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  args.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  args.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, ToMillis(options_.backoff_max));
  args.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, ToMillis(options_.backoff_min));
  args.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, ToMillis(options_.backoff_max));
  // This one is the time that a connection attempt is given.
  args.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, ToMillis(options_.backoff_max));
  // Heartbeats notice a silent peer; pings only free the socket of one that never closed it. They
  // are patient, so that a stopped process or a busy machine loses no connection.
  args.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 5000);
  args.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 5000);
  args.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  args.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  args.SetMaxReceiveMessageSize(kAnswerBytesMax);
  return args;
}

std::shared_ptr<ControlChannel::Stub> ControlChannel::UsableStub() const {
  MutexLock lock(mutex_);
  if (open_channel_ == nullptr && tunnel_.lifetime.expired()) return nullptr;
  return stub_;
}

bool ControlChannel::connected() const {
  if (open_channel_ == nullptr) return UsableStub() != nullptr;
  return open_channel_->GetState(false) == GRPC_CHANNEL_READY;
}

void ControlChannel::ResetBackoff() {
  if (open_channel_ == nullptr) return;
  grpc::experimental::ChannelResetConnectionBackoff(open_channel_.get());
}

std::optional<std::string> ControlChannel::IpAddressOf(const grpc::ClientContext& call) const {
  if (open_channel_ != nullptr) return IpAddressIn(call.peer());
  MutexLock lock(mutex_);
  return tunnel_.ip_address;
}

void ControlChannel::WithStub(Duration timeout, StubFn use) {
  if (auto stub = UsableStub()) return std::move(use)(std::move(stub));
  options_.executor.Post([self = shared_from_this(), timeout, use = std::move(use)]() mutable {
    self->Wait(timeout, std::move(use));
  });
}

void ControlChannel::Wait(Duration timeout, StubFn use) {
  if (auto stub = UsableStub()) return std::move(use)(std::move(stub));
  const auto waiter = std::make_shared<Waiter>();
  waiter->use = std::move(use);
  waiter->timer = options_.executor.PostAt(MonoTime::clock::now() + timeout, [waiter] {
    std::move(waiter->use)(absl::DeadlineExceededError("the connection was not ready in time"));
  });
  waiters_.push_back(waiter);
  if (std::exchange(dialling_, true)) return;
  options_.tunnels->Dial(
      options_.node, host_, port_, [self = shared_from_this()](absl::StatusOr<Tunnel> tunnel) {
        const StubResult result = self->TakeTunnel(std::move(tunnel));
        self->options_.executor.Post([self, result] { self->OnDialled(result); });
      });
}

// Runs on the dialer's thread, so that gRPC owns the descriptor even if the executor has stopped.
ControlChannel::StubResult ControlChannel::TakeTunnel(absl::StatusOr<Tunnel> tunnel) {
  if (!tunnel.ok()) return tunnel.status();
  const std::shared_ptr<Stub> stub = control::Control::NewStub(
      grpc::CreateCustomInsecureChannelFromFd(host_, tunnel->descriptor, Arguments()));
  MutexLock lock(mutex_);
  stub_ = stub;
  tunnel_ = *std::move(tunnel);
  return stub;
}

void ControlChannel::OnDialled(const StubResult& stub) {
  dialling_ = false;
  std::vector<std::weak_ptr<Waiter>> waiters;
  waiters.swap(waiters_);
  for (const std::weak_ptr<Waiter>& each : waiters) {
    const std::shared_ptr<Waiter> waiter = each.lock();
    if (waiter == nullptr) continue;
    options_.executor.Cancel(waiter->timer);
    std::move(waiter->use)(stub);
  }
}

}  // namespace garam
