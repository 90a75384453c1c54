#include "broker/app/idle_metrics.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "absl/strings/str_cat.h"

namespace garam {
namespace {

const MetricFamily kLoopsIdle{
    MetricKind::kGauge,
    {"kafka_network_socketserver_networkprocessoravgidle_percent", "",
     "Fraction of the last one to two minutes in which the event loops were idle, from 0 to 1",
     "kafka_network_socketserver_networkprocessoravgidle_percent < 0.3"}};
const MetricFamily kPoolIdle{
    MetricKind::kGauge,
    {"kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", "",
     "Fraction of the last one to two minutes in which the threads for disk I/O and batch "
     "validation were idle, from 0 to 1",
     "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.3"}};

const MetricFamily kLoopSeconds{
    MetricKind::kCounter,
    {"garam_cpu_busy_seconds_total", "seconds",
     "CPU time of each event loop. A rate near 1 means that the loop is saturated",
     "max by (instance) (rate(garam_cpu_busy_seconds_total[1m]))"}};

// The /proc file with the scheduler statistics of each loop's thread.
std::vector<std::string> SchedstatPaths(const std::vector<std::unique_ptr<ShardLoop>>& loops) {
  std::vector<std::string> paths;
  for (const auto& loop : loops) {
    loop->RunAndWait(
        [&paths] { paths.push_back(absl::StrCat("/proc/self/task/", gettid(), "/schedstat")); });
  }
  return paths;
}

double IdleShare(Recent<Duration>& recent, Duration busy, MonoTime now, size_t threads) {
  const auto& before = recent.Before({now, busy});
  const std::chrono::duration<double> available = (now - before.at) * static_cast<int64_t>(threads);
  const std::chrono::duration<double> worked = busy - before.total;
  return available.count() > 0 ? std::clamp(1 - worked / available, 0.0, 1.0) : 1;
}

}  // namespace

IdleMetrics::IdleMetrics(const std::vector<std::unique_ptr<ShardLoop>>& loops, ThreadPool& pool)
    : schedstat_paths_(SchedstatPaths(loops)),
      pool_(pool),
      loop_time_({MonoTime::clock::now(), LoopTime().value_or(Duration())}),
      pool_time_({MonoTime::clock::now(), pool.busy_time()}) {}

// Busy time is time on a CPU plus time in the run queue: a loop with work blocks on nothing else.
std::optional<Duration> IdleMetrics::LoopTime(MetricSink* sink) const {
  Duration sum{};
  for (size_t i = 0; i < schedstat_paths_.size(); ++i) {
    std::ifstream file(schedstat_paths_[i]);
    int64_t run_ns = 0;
    int64_t wait_ns = 0;
    if (!(file >> run_ns >> wait_ns)) return std::nullopt;
    sum += std::chrono::nanoseconds(run_ns + wait_ns);
    if (sink == nullptr) continue;
    const std::chrono::duration<double> run = std::chrono::nanoseconds(run_ns);
    sink->Add(kLoopSeconds, {{"shard", absl::StrCat(i)}}, run.count());
  }
  return sum;
}

void IdleMetrics::Collect(MetricSink& sink) {
  const std::optional<Duration> loops = LoopTime(&sink);
  const Duration pool = pool_.busy_time();
  const MonoTime now = MonoTime::clock::now();
  MutexLock lock(mutex_);
  if (loops) sink.Add(kLoopsIdle, IdleShare(loop_time_, *loops, now, schedstat_paths_.size()));
  sink.Add(kPoolIdle, IdleShare(pool_time_, pool, now, pool_.threads_max()));
}

}  // namespace garam
