#include "broker/upkeep/background_tasks.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/dynamic_config.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kPasses{
    kCounter,
    {"garam_compaction_passes_total", "passes", "Completed compaction passes",
     "rate(garam_compaction_passes_total[5m])"}};
const MetricFamily kFailures{
    kCounter,
    {"garam_compaction_failures_total", "passes", "Failed compaction passes",
     "increase(garam_compaction_failures_total[1h]) > 0"}};
const MetricFamily kBytesRead{
    kCounter,
    {"garam_compaction_read_bytes_total", "bytes", "Log bytes read by compaction",
     "rate(garam_compaction_read_bytes_total[5m])"}};
const MetricFamily kBytesWritten{
    kCounter,
    {"garam_compaction_written_bytes_total", "bytes", "Log bytes written by compaction",
     "rate(garam_compaction_written_bytes_total[5m])"}};
const MetricFamily kRecordsDropped{
    kCounter,
    {"garam_compaction_dropped_records_total", "records", "Records removed by compaction",
     "rate(garam_compaction_dropped_records_total[5m])"}};

const MetricFamily kDirtyRatio{kGauge,
                               {"garam_compaction_dirty_ratio", "",
                                "Largest uncompacted fraction (0 to 1) among a topic's partitions "
                                "on this broker, excluding the active segment",
                                "max by (topic) (garam_compaction_dirty_ratio)"}};

constexpr Duration kBalanceEvery = Millis(1000);
// A search visits every partition, and restarts as long as topics or leaders change. The pause
// limits its share of the event loop, whatever the number of partitions.
constexpr size_t kPartitionsPerSearchStep = 128;
constexpr Duration kSearchStepPause = Millis(10);

}  // namespace

BackgroundTasks::BackgroundTasks(const BrokerConfig& config, Env env)
    : config_(config), env_(std::move(env)), balancer_({.settle = config.leader_settle}) {}

void BackgroundTasks::Start() {
  if (config_.auto_leader_rebalance) {
    balance_.emplace(env_.sweep, [this] { Balance(); });
    Balance();
  }
  retention_.emplace(env_.sweep, config_.retention_check_every);
  if (config_.scrub_bytes_per_second > 0) {
    scrubber_.emplace(env_.sweep,
                      ScrubSchedule::Options{.bytes_per_second = config_.scrub_bytes_per_second});
  }
  if (config_.cleaner.enable) {
    cleaner_.emplace(env_.sweep, config_.cleaner, env_.random, cleaner_counts_);
  }
}

void BackgroundTasks::Stop() {
  balance_.reset();
  retention_.reset();
  scrubber_.reset();
  cleaner_.reset();
}

void BackgroundTasks::ApplyConfig(const MetadataImage& image) {
  if (cleaner_) cleaner_->SetSettings(CleanerSettingsOf(image, config_));
}

// Each broker transfers only its own leaderships; see LeaderBalancer.
void BackgroundTasks::Balance() {
  if (!search_) {
    BalanceInput input{env_.image()->applied_index(), env_.leaders.DigestsOf(config_.node_id),
                       env_.live_brokers()};
    if (balanced_ == input) return balance_->StepAt(balance_->now() + kBalanceEvery);
    search_ = {.input = std::move(input)};
  }
  if (!ContinueSearch(*search_)) return balance_->StepAt(balance_->now() + kSearchStepPause);
  balance_->StepAt(balance_->now() + kBalanceEvery);
  const StraySearch search = *std::exchange(search_, std::nullopt);
  for (RaftGroupId group : balancer_.Pick(search.strays, balance_->now())) {
    const Sweep::PartitionPtr partition = env_.sweep.partitions.Find(group);
    if (partition == nullptr) continue;
    balance_->Visit(partition, [](DataPartition& local) { local.LetPreferredLead(); });
  }
  balanced_ = search.strays.empty() ? std::optional(search.input) : std::nullopt;
}

bool BackgroundTasks::ContinueSearch(StraySearch& search) const {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  const std::vector<LeaderState> states =
      env_.leaders.StatesFrom(search.next, kPartitionsPerSearchStep);
  for (const LeaderState& state : states) {
    search.next = RaftGroupId(state.group.value() + 1);
    if (state.leader != config_.node_id) continue;
    const GroupPlace* place = image->FindGroup(state.group);
    if (place == nullptr) continue;
    const PartitionImage& partition = place->image();
    const NodeId preferred = partition.replicas.front().node;
    const bool in_sync =
        std::ranges::contains(state.isr, preferred) && search.input.live.contains(preferred);
    if (preferred != config_.node_id && partition.target.empty() && in_sync) {
      search.strays.push_back({state.group, preferred});
    }
  }
  return states.size() < kPartitionsPerSearchStep;
}

void BackgroundTasks::CollectMetrics(MetricSink& sink) const {
  sink.Add(kPasses, cleaner_counts_.passes.load());
  sink.Add(kFailures, cleaner_counts_.failures.load());
  sink.Add(kBytesRead, cleaner_counts_.bytes_read.load());
  sink.Add(kBytesWritten, cleaner_counts_.bytes_written.load());
  sink.Add(kRecordsDropped, cleaner_counts_.records_dropped.load());
  std::map<std::string, double> ratios;
  {
    std::lock_guard lock(cleaner_counts_.mutex);
    for (const auto& [group, log] : cleaner_counts_.dirt) {
      double& ratio = ratios[log.topic];
      ratio = std::max(ratio, log.ratio);
    }
  }
  for (const auto& [topic, ratio] : ratios) sink.Add(kDirtyRatio, {{"topic", topic}}, ratio);
}

}  // namespace garam
