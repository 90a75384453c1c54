#include "broker/upkeep/scrubber.h"

#include <optional>
#include <utility>

namespace garam {

Scrubber::Scrubber(const Sweep::Env& env, const ScrubSchedule::Options& schedule)
    : sweep_(env, [this] { Step(); }), schedule_(schedule, sweep_.now()) {
  sweep_.StepAt(schedule_.due());
}

void Scrubber::Step() {
  if (schedule_.WaitForLogs(sweep_.is_opening(), sweep_.now())) {
    return sweep_.StepAt(schedule_.due());
  }
  Sweep::PartitionPtr partition;
  const auto group_from = [&](RaftGroupId lowest) {
    partition = sweep_.PartitionFrom(lowest);
    return partition == nullptr ? std::nullopt : std::optional(partition->group());
  };
  const std::optional<ScrubSchedule::Step> step = schedule_.Next(group_from, sweep_.now());
  if (!step) return sweep_.StepAt(schedule_.due());
  auto done = sweep_.OnHomeExecutor([this](const auto& check) { OnChecked(check); });
  sweep_.Visit(partition, [step = *step, done = std::move(done)](DataPartition& here) mutable {
    here.Check(step.from, step.bytes_max, std::move(done));
  });
}

void Scrubber::OnChecked(const absl::StatusOr<storage::LogCheck>& check) {
  // A replica that is damaged, or on its way out, sees to that itself.
  if (check.ok() && check->bytes > 0) {
    schedule_.Read(check->next, check->bytes, sweep_.now());
    return sweep_.StepAfterWork(BackgroundWork::kScrubbing, check->bytes, schedule_.due());
  }
  schedule_.GroupDone(sweep_.now());
  sweep_.StepAt(schedule_.due());
}

}  // namespace garam
