#include "cli/experiment/probe.h"

#include <limits>
#include <utility>

namespace garam::experiment {

Probe::Probe(async::Poller& poller, const async::Endpoint& broker, const std::string& topic)
    : request_(async::MetadataRequest(topic)), responded_ns_(async::NowNs()) {
  absl::StatusOr<std::unique_ptr<async::Connection>> opened =
      async::Connection::Open(poller, broker, this);
  if (opened.ok()) connection_ = *std::move(opened);
}

int64_t Probe::Poll(int64_t now_ns) {
  constexpr int64_t kProbeEveryNs = 2 * async::kNsPerMs;
  if (connection_ != nullptr && !is_waiting_) {
    if (now_ns < responded_ns_ + kProbeEveryNs) return responded_ns_ + kProbeEveryNs;
    is_waiting_ = true;
    connection_->SendOwned(request_, 0);
  }
  return std::numeric_limits<int64_t>::max();
}

void Probe::OnAnswer(async::Connection& /*connection*/, int64_t /*cookie*/,
                     std::string_view /*body*/) {
  responded_ns_ = async::NowNs();
  is_waiting_ = false;
}

}  // namespace garam::experiment
