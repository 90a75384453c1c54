#include "broker/gateway/relayed_requests.h"

#include <algorithm>
#include <utility>

#include "broker/gateway/request.h"
#include "broker/gateway/request_start.h"
#include "common/status.h"

namespace garam {
namespace {

// Each console sends a few requests at a time, but gives up on those that take too long.
constexpr size_t kExchangesMax = 256;
// There is no connection to mute, so the response to a throttled request is delayed instead.
constexpr Duration kThrottleDelayMax = Millis(1000);

}  // namespace

// One request and its response.
class RelayedRequests::Exchange final : public AnswerSink,
                                        public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(RelayedRequests& owner, RelayDone done) : owner_(owner), done_(std::move(done)) {}

  void Start(RelayedRequest relayed) {
    kafka::Reader reader(Bytes::Take(std::move(relayed.frame)));
    const absl::StatusOr<RequestStart> start = ReadRequestStart(reader);
    if (!start.ok()) return CloseBecause(std::string(start.status().message()));
    auto caller = std::make_shared<const Caller>(
        Caller{.listener = kHttpListenerName,
               .host = "/" + relayed.caller.address,
               .principal = std::move(relayed.caller.user),
               .protocol = relayed.caller.protocol,
               .login_method = std::move(relayed.caller.login_method)});
    request_ = std::make_shared<Request>(owner_.services_, weak_from_this(), std::move(caller),
                                         MemoryBudget::Charge(), start->header, std::move(reader));
    CallHandler(*start->row, request_);
  }

  void Cancel() {
    if (request_ != nullptr) request_->Cancel();
  }

  void OnFinished(Request& request) override {
    const MonoTime at =
        request.broker().clock().Mono() + std::min(request.throttle(), kThrottleDelayMax);
    request.services().executor().PostAt(at, [weak = weak_from_this()] {
      if (const std::shared_ptr<Exchange> self = weak.lock()) self->Respond();
    });
  }
  void SetBlocking(Request& /*request*/, bool /*blocks*/) override {}
  void CloseBecause(std::string_view reason) override {
    End(MakeError(Errc::kInvalidRequest, std::string(reason)));
  }
  bool ClientIsGone() const override { return false; }

 private:
  void Respond() { End(WithoutLengthPrefix(request_->TakeFrame().pieces)); }

  void End(absl::StatusOr<std::string> response) {
    std::move(done_)(std::move(response));
    owner_.exchanges_.erase(shared_from_this());
  }

  RelayedRequests& owner_;
  RelayDone done_;
  RequestPtr request_;
};

void RelayedRequests::Handle(RelayedRequest relayed, RelayDone done) {
  if (stopped_) return std::move(done)(MakeError(Errc::kShuttingDown, "the broker is stopping"));
  if (exchanges_.size() >= kExchangesMax) {
    return std::move(done)(
        MakeError(Errc::kThrottled, "too many console requests are in progress"));
  }
  const auto exchange = std::make_shared<Exchange>(*this, std::move(done));
  exchanges_.insert(exchange);
  exchange->Start(std::move(relayed));
}

void RelayedRequests::Stop() {
  stopped_ = true;
  for (const std::shared_ptr<Exchange>& exchange : std::exchange(exchanges_, {}))
    exchange->Cancel();
}

}  // namespace garam
