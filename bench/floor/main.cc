// floor-bench: the least that a replicated append costs on this machine. A client, a leader and two
// followers run as four processes. See bench/README.md.
#include <sys/wait.h>
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <cstdio>
#include <ctime>
#include <deque>
#include <functional>
#include <vector>

#include "bench/floor/loopback.h"
#include "bench/floor/replica.h"
#include "bench/load/report.h"
#include "client/async/poller.h"
#include "common/text/arguments.h"

namespace garam::floor {
namespace {

using async::NowNs;

struct Options {
  ReplicaOptions replica;
  int64_t in_flight = 1;
  double warmup_s = 0.5;
  double measure_s = 3;
};

// The three replica processes, and the client's connection to their leader.
class Replicas {
 public:
  explicit Replicas(const ReplicaOptions& options) {
    std::array<int, 2> followers{};
    for (int& follower : followers) {
      follower = Start([&](int leader) { RunFollower(options, leader); });
    }
    leader_ = Start([&](int client) { RunLeader(options, client, followers); });
    for (const int follower : followers) close(follower);
  }
  ~Replicas() {
    close(leader_);
    for (const pid_t process : processes_) waitpid(process, nullptr, 0);
  }

  int leader() const { return leader_; }

  double CpuSeconds() const {
    double seconds = 0;
    for (const pid_t process : processes_) {
      clockid_t clock = 0;
      timespec used{};
      Require(clock_getcpuclockid(process, &clock) == 0 && clock_gettime(clock, &used) == 0,
              "cannot read a replica's CPU time");
      seconds += static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
    }
    return seconds;
  }

 private:
  // Runs `serve` in a new process with one end of a connection, and returns the other end.
  int Start(const std::function<void(int)>& serve) {
    const auto [own, other] = ConnectedPair();
    const pid_t process = fork();
    Require(process >= 0, "cannot start a replica");
    if (process == 0) {
      close(own);
      serve(other);
      _exit(0);
    }
    close(other);
    processes_.push_back(process);
    return own;
  }

  std::vector<pid_t> processes_;
  int leader_ = -1;
};

// Keeps a fixed number of appends in flight.
class Appender {
 public:
  Appender(const Options& options, int leader)
      : in_flight_(static_cast<size_t>(options.in_flight)),
        leader_(leader),
        append_(static_cast<size_t>(options.replica.append_bytes), 'x') {}

  // Returns the latencies of the appends that were acknowledged, in microseconds.
  experiment::Histogram Run(double seconds) {
    experiment::Histogram latency_us;
    const int64_t end_ns = NowNs() + static_cast<int64_t>(seconds * 1e9);
    for (int64_t now_ns = NowNs(); now_ns < end_ns;) {
      while (sent_ns_.size() < in_flight_) {
        sent_ns_.push_back(NowNs());
        Require(SendAll(leader_, append_), "the leader has exited");
      }
      const std::optional<int64_t> count = ReceiveCount(leader_);
      Require(count.has_value(), "the leader has exited");
      for (now_ns = NowNs(); acknowledged_ < *count; ++acknowledged_) {
        latency_us.Record((now_ns - sent_ns_.front()) / 1000);
        sent_ns_.pop_front();
      }
    }
    return latency_us;
  }

 private:
  const size_t in_flight_;
  const int leader_;
  const std::string append_;
  std::deque<int64_t> sent_ns_;
  int64_t acknowledged_ = 0;
};

boost::json::object Measure(const Options& options) {
  const Replicas replicas(options.replica);
  Appender appender(options, replicas.leader());
  appender.Run(options.warmup_s);
  const double cpu_before = replicas.CpuSeconds();
  const int64_t began_ns = NowNs();
  const experiment::Histogram latency_us = appender.Run(options.measure_s);
  return {{"seconds", static_cast<double>(NowNs() - began_ns) / 1e9},
          {"replica_cpu_s", replicas.CpuSeconds() - cpu_before},
          {"latency_us", experiment::LatencyJson(latency_us)}};
}

}  // namespace
}  // namespace garam::floor

int main(int argc, char** argv) {
  garam::floor::Options options;
  garam::ArgumentParser parser("floor-bench", "Measures a minimal replicated append, as JSON.");
  parser.Bind({"bytes", "BYTES", "Size of an append."}, options.replica.append_bytes);
  parser.Bind({"in-flight", "COUNT", "Appends in flight."}, options.in_flight);
  parser.Bind({"fsync", "", "Acknowledge after fdatasync."}, options.replica.syncs);
  parser.Bind({"directory", "DIRECTORY", "Where the replicas write."}, options.replica.directory);
  parser.Bind({"warmup", "SECONDS", "Time before the measurement starts."}, options.warmup_s);
  parser.Bind({"seconds", "SECONDS", "Duration of the measurement."}, options.measure_s);
  if (const auto exit_code = parser.ParseMain(argc, argv)) return *exit_code;
  // The client reads no acknowledgements while it sends, so they must fit in a socket's buffer.
  if (options.replica.append_bytes < 1 || options.replica.append_bytes > (1 << 30) ||
      options.in_flight < 1 || options.in_flight > 1000) {
    std::fprintf(stderr, "floor-bench: --bytes must be 1 to 2^30, and --in-flight 1 to 1000\n");
    return 2;
  }
  std::printf("%s\n", boost::json::serialize(garam::floor::Measure(options)).c_str());
}
