#include "broker/upkeep/retention_sweep.h"

#include <algorithm>

namespace garam {
namespace {

constexpr Duration kStart = Millis(30'000);
// Partitions that are due within this time share one step, so that an idle broker wakes up rarely.
constexpr Duration kRetentionStepSpan = Millis(500);
constexpr size_t kRetentionVisitsMax = 128;

}  // namespace

RetentionSweep::RetentionSweep(const Sweep::Env& env, Duration every)
    : every_(every), sweep_(env, [this] { Step(); }) {
  sweep_.StepAt(sweep_.now() + std::min(kStart, every_));
}

void RetentionSweep::Step() {
  if (next_ == round_.size()) {
    const std::vector<Sweep::PartitionPtr> partitions = sweep_.partitions();
    round_.assign(partitions.begin(), partitions.end());
    next_ = 0;
    began_ = sweep_.now();
  }
  if (round_.empty()) return sweep_.StepAt(began_ + every_);
  const Duration apart = every_ / static_cast<Duration::rep>(round_.size());
  const auto due = [&] { return began_ + apart * static_cast<Duration::rep>(next_); };
  const MonoTime until = due() + kRetentionStepSpan;
  const size_t end = std::min(round_.size(), next_ + kRetentionVisitsMax);
  for (; next_ < end && due() < until; ++next_) {
    if (const Sweep::PartitionPtr here = round_[next_].lock()) {
      sweep_.Visit(here, [](DataPartition& partition) { partition.ApplyRetention(); });
    }
  }
  sweep_.StepAt(due());
}

}  // namespace garam
