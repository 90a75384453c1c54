#include "broker/cluster/nodes/degradation_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/events/event_log.h"
#include "common/escape.h"
#include "common/logging.h"

namespace garam {
namespace {

const MetricFamily kDiskDegraded{MetricKind::kGauge,
                                 {"garam_disk_degraded", "",
                                  "1 while the disk of the data directory hangs (cause: hung), or "
                                  "is far slower than those of most other brokers (cause: slow)",
                                  "garam_disk_degraded == 1"}};
const MetricFamily kDiskProbeSeconds{MetricKind::kGauge,
                                     {"garam_disk_probe_seconds", "seconds",
                                      "The longest of the last four probes that write and sync one "
                                      "block, or the age of a probe that has not ended",
                                      "garam_disk_probe_seconds > 0.1"}};
const MetricFamily kNetworkDegraded{
    MetricKind::kGauge,
    {"garam_network_degraded", "",
     "1 while this broker lacks contact with a running node, in one direction or both",
     "garam_network_degraded == 1"}};

struct DegradationName {
  std::string_view cause;  // Of the event.
  std::string_view text;
};

DegradationName NameOfDegradation(raft::Degradation degradation) {
  using enum raft::Degradation;
  if (degradation == kNone) return {"recovered", "it is no longer degraded"};
  if (degradation == kNetwork) return {"network", "it cannot reach some running nodes"};
  if (degradation == kHungDisk) return {"hung_disk", "its disk hangs"};
  return {"slow_disk", "its disk is far slower than the others"};
}

std::string DescribeProblem(NodeId node, const NodeCondition& condition, std::string_view text,
                            std::string_view detail) {
  return fmt::format("{} {}: {} ({})", condition.controller_only ? "controller" : "broker",
                     node.value(), text, EscapeControls(detail));
}

std::string DescribeCondition(NodeId node, const NodeCondition& condition) {
  return DescribeProblem(node, condition, NameOfDegradation(condition.degradation).text,
                         condition.detail);
}

raft::Degradation DegradationForRaft(const NodeCondition& condition) {
  return condition.resigns ? condition.degradation : raft::Degradation::kNone;
}

// An operator who has slowed the detection of failures wants no faster moves from this one.
Duration DegradationLimit(const BrokerConfig& config) {
  return std::max({config.degraded_after, 10 * config.heartbeat, 2 * config.suspect});
}

}  // namespace

DegradationWatch::DegradationWatch(Options options)
    : options_(std::move(options)),
      detector_({options_.config.node_id, options_.config.controller_only, options_.directory,
                 options_.config.heartbeat, DegradationLimit(options_.config)}) {}

std::optional<NodeCondition> DegradationWatch::Beat(const std::set<NodeId>& peers) {
  if (!enabled()) return std::nullopt;
  const MonoTime now = options_.clock.Mono();
  if (const std::optional<Duration> took = options_.probe->TakeResult()) detector_.EndProbe(*took);
  const storage::FileSystem::Space space = options_.probe->space();
  detector_.SetDiskFull(space.usable_bytes < storage::KeptFreeBytes(space.total_bytes) ||
                        options_.lacks_space());
  const NodeCondition& condition = detector_.Tick(peers, now);
  if (detector_.BeginProbe(now)) options_.probe->Start();
  {
    const MutexLock lock(mutex_);
    own_ = condition;
  }
  Publish();
  return condition;
}

void DegradationWatch::OnHeartbeat(NodeId from, const Heartbeat& heartbeat) {
  if (!enabled()) return;
  detector_.OnHeartbeat(from, heartbeat, options_.clock.Mono());
  // The sender's transfers follow this heartbeat, so the news cannot wait for the next Beat.
  if (heartbeat.condition && heartbeat.condition->resigns) Publish();
}

void DegradationWatch::Publish() {
  const std::map<NodeId, NodeCondition> now = detector_.DegradedNodes();
  std::map<NodeId, NodeCondition> before = now;
  {
    const MutexLock lock(mutex_);
    degraded_.swap(before);
  }
  for (const auto& [node, condition] : before) {
    if (!now.contains(node)) ReportChange(node, condition, {});
  }
  for (const auto& [node, condition] : now) ReportChange(node, before[node], condition);
}

void DegradationWatch::ReportChange(NodeId node, const NodeCondition& before,
                                    const NodeCondition& now) const {
  if (before.degradation == now.degradation && before.resigns == now.resigns) return;
  if (DegradationForRaft(before) != DegradationForRaft(now))
    options_.on_change(node, DegradationForRaft(now));
  const bool has_same_cause =
      NameOfDegradation(before.degradation).cause == NameOfDegradation(now.degradation).cause;
  if (has_same_cause && before.resigns == now.resigns) return;
  const bool has_recovered = now.degradation == raft::Degradation::kNone;
  if (has_recovered) {
    LogInfo("node {} no longer reports that {}", node.value(),
            NameOfDegradation(before.degradation).text);
  } else {
    LogWarn("{}; {}", DescribeCondition(node, now),
            now.resigns ? "other replicas take over its leaderships where they can"
                        : "it keeps its leaderships, because the other nodes are no better or do "
                          "not report their condition");
  }
  if (node != options_.config.node_id || options_.event_log == nullptr || has_same_cause) return;
  options_.event_log->Add({has_recovered ? EventKind::kBrokerUp : EventKind::kBrokerDown,
                           NameOfDegradation(now.degradation).cause, node.value()});
}

NodeCondition DegradationWatch::own() const {
  const MutexLock lock(mutex_);
  return own_;
}

std::vector<std::string> DegradationWatch::Problems() const {
  std::vector<std::string> problems;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : degraded_) {
    if (condition.degradation != raft::Degradation::kNone) {
      problems.push_back(DescribeCondition(node, condition));
    }
    if (!condition.full_directory.empty()) {
      problems.push_back(
          DescribeProblem(node, condition, "its disk is full", condition.full_directory));
    }
  }
  return problems;
}

std::map<NodeId, NodeCondition> DegradationWatch::Conditions() const {
  const MutexLock lock(mutex_);
  return degraded_;
}

std::set<NodeId> DegradationWatch::HungNodes() const {
  std::set<NodeId> hung;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : degraded_) {
    if (condition.degradation == raft::Degradation::kHungDisk) hung.insert(node);
  }
  return hung;
}

std::set<NodeId> DegradationWatch::FullNodes() const {
  std::set<NodeId> full;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : degraded_) {
    if (!condition.full_directory.empty()) full.insert(node);
  }
  return full;
}

std::string DegradationWatch::WhyNotReady() const {
  const NodeCondition condition = own();
  if (!condition.FailsReadiness()) return "";
  return fmt::format("degraded: {}", NameOfDegradation(condition.degradation).text);
}

void DegradationWatch::CollectMetrics(MetricSink& sink) const {
  if (!enabled()) return;
  const NodeCondition condition = own();
  const std::string& path = options_.directory;
  const bool hangs = condition.degradation == raft::Degradation::kHungDisk;
  sink.Add(kDiskDegraded, {{"path", path}, {"cause", "hung"}}, hangs);
  sink.Add(kDiskDegraded, {{"path", path}, {"cause", "slow"}},
           raft::IsOfDisk(condition.degradation) && !hangs);
  sink.Add(kDiskProbeSeconds, {{"path", path}},
           std::chrono::duration<double>(condition.disk_latency).count());
  sink.Add(kNetworkDegraded, condition.degradation == raft::Degradation::kNetwork);
}

}  // namespace garam
