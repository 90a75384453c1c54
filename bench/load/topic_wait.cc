#include "bench/load/topic_wait.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "bench/load/produce_load.h"
#include "client/async/cluster.h"

namespace garam::experiment {
namespace {

absl::Status Retry(const TopicWait& wait, int64_t deadline_ns,
                   absl::FunctionRef<absl::Status()> attempt) {
  while (true) {
    const absl::Status status = attempt();
    if (status.ok()) return status;
    if (async::NowNs() >= deadline_ns) {
      return MakeError(Errc::kTimedOut,
                       absl::StrCat("timed out on topic ", wait.topic, ": ", status.message()));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(wait.interval_ms));
  }
}

absl::Status CheckGoal(const TopicWait& wait, const async::Endpoint& broker,
                       async::TopicState& seen) {
  ASSIGN_OR_RETURN(const async::ClusterState state, async::DescribeReady({broker}, wait.topic));
  seen = *state.Find(wait.topic);
  if (ShowsGoal(seen, wait.goal, wait.absent)) return absl::OkStatus();
  return MakeError(Errc::kNotLeader, "a partition does not have the expected leader or ISR");
}

}  // namespace

std::optional<TopicGoal> TopicGoalOf(std::string_view name) {
  if (name == "leaders") return TopicGoal::kLeaders;
  if (name == "shrunk") return TopicGoal::kShrunk;
  if (name == "in-sync") return TopicGoal::kInSync;
  if (name == "writable") return TopicGoal::kWritable;
  return std::nullopt;
}

bool ShowsGoal(const async::TopicState& topic, TopicGoal goal, int32_t absent) {
  const auto shows = [&](const async::PartitionState& partition) {
    if (partition.leader < 0 || partition.leader == absent) return false;
    if (goal == TopicGoal::kShrunk) return !std::ranges::contains(partition.isr, absent);
    return goal != TopicGoal::kInSync || partition.isr.size() == partition.replicas.size();
  };
  return !topic.partitions.empty() && std::ranges::all_of(topic.partitions, shows);
}

absl::StatusOr<async::TopicState> AwaitTopic(const TopicWait& wait) {
  const int64_t deadline_ns = async::NowNs() + wait.timeout_ms * async::kNsPerMs;
  async::TopicState seen;
  for (const async::Endpoint& broker : wait.brokers) {
    RETURN_IF_ERROR(Retry(wait, deadline_ns, [&] { return CheckGoal(wait, broker, seen); }));
  }
  if (wait.goal != TopicGoal::kWritable) return seen;
  const ProduceOptions options{.bootstrap = wait.brokers,
                               .topic = wait.topic,
                               .record_bytes = 100,
                               .partitions_per_request = seen.partitions.size()};
  RETURN_IF_ERROR(Retry(wait, deadline_ns, [&] { return ProduceLoad(options).WriteOnce(); }));
  return seen;
}

}  // namespace garam::experiment
