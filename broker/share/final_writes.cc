#include "broker/share/final_writes.h"

#include <utility>

#include "common/status.h"

namespace garam {
namespace {

// It is shorter than the delay between the next leader's loads, which would fence the write.
constexpr Duration kFinalWriteRetryDelayMax = Millis(50);
// An estimate for a write without its group ID and its ranges.
constexpr size_t kFinalWriteBytes = 512;

}  // namespace

void FinalWrites::Start(ShareStateWrite write) {
  if (lifetime_.ended()) return;
  const auto bytes = static_cast<int64_t>(kFinalWriteBytes + write.key.group.size() +
                                          write.state.ranges.capacity() * sizeof(DeliveryRange));
  resources_.metrics.bytes += bytes;
  pending_.push_front({std::move(write), bytes, RetryDelay(kFinalWriteRetryDelayMax)});
  Send(pending_.begin());
}

void FinalWrites::Send(Position pending) {
  ShareStateWrite& write = pending->write;
  resources_.env.backend.Store(
      write.key, write.owner, ++write.sequence, write.state, shard_,
      lifetime_.Guard([this, pending](const absl::Status& status) { OnStored(pending, status); }));
}

void FinalWrites::OnStored(Position pending, const absl::Status& status) {
  if (status.ok() || ErrcOf(status) == Errc::kFencedStateEpoch) return Remove(pending);
  const MonoTime now = resources_.env.clock.Mono();
  resources_.env.executors[shard_]->PostAt(now + pending->delay.Next(now),
                                           lifetime_.Guard([this, pending] { Send(pending); }));
}

void FinalWrites::Remove(Position pending) {
  resources_.metrics.bytes -= pending->bytes;
  pending_.erase(pending);
}

void FinalWrites::Stop() {
  lifetime_.End();
  while (!pending_.empty()) Remove(pending_.begin());
}

}  // namespace garam
