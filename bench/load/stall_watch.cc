#include "bench/load/stall_watch.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "absl/strings/str_format.h"
#include "cli/experiment/traffic.h"
#include "client/async/cluster.h"

namespace garam::experiment {
namespace {

void RunTraffic(Traffic& traffic, int64_t duration_ms) {
  traffic.RunUntil(async::NowNs() + duration_ms * async::kNsPerMs, [] { return false; });
}

void ReportStall(Traffic& traffic) {
  int64_t longest_ns = 0;
  for (const Ledger::Gaps& gaps : traffic.Cut().partitions) {
    longest_ns = std::max(longest_ns, gaps.acknowledged.longest_ns);
  }
  absl::PrintF("{\"stall_ms\":%.1f}\n", static_cast<double>(longest_ns) / 1e6);
  std::fflush(stdout);
}

}  // namespace

absl::Status WatchStalls(const std::vector<async::Endpoint>& bootstrap, const std::string& topic) {
  constexpr int64_t kSettleMs = 300;
  constexpr int64_t kInputIntervalMs = 20;
  const TrafficOptions options{.topic = topic, .group = topic, .records_per_s = 500};
  RETURN_IF_ERROR(async::AwaitCoordinator(bootstrap, options.group, 60'000));
  ASSIGN_OR_RETURN(const async::ClusterState state, async::DescribeReady(bootstrap, topic));
  Traffic traffic(options, state);
  RunTraffic(traffic, kSettleMs);
  ReportStall(traffic);
  while (true) {
    RunTraffic(traffic, kInputIntervalMs);
    pollfd input{STDIN_FILENO, POLLIN, 0};
    for (char letter = 0; poll(&input, 1, 0) > 0;) {
      if (read(STDIN_FILENO, &letter, 1) != 1) return absl::OkStatus();
      if (letter == '\n') ReportStall(traffic);
    }
  }
}

}  // namespace garam::experiment
