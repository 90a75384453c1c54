#include "tests/sim/faults/stale_metadata.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/transactions/transaction_gateway.h"

namespace garam::sim {
namespace {

constexpr Duration kFreshMax = Millis(1500);
constexpr Duration kStaleMin = Millis(1000);
constexpr Duration kStaleMax = Millis(8000);
constexpr Duration kTopicPollInterval = Millis(50);

}  // namespace

void StaleMetadata::Stop() {
  stopped_ = true;
  End();
}

void StaleMetadata::BeginSoon() {
  world_.After(world_.Between(Millis(100), kFreshMax), [this] {
    if (!stopped_) Begin();
  });
}

void StaleMetadata::Begin() {
  const auto partition = static_cast<int32_t>(world_.Below(TransactionGateway::kPartitions));
  SimNode* node = workload_.BelievedLeader({std::string(kTransactionsTopic), partition});
  if (node == nullptr || node->core().controller() == node->id()) return BeginSoon();
  world_.Trace(absl::StrCat("node ", node->id().value(), " receives no metadata"));
  stale_ = node;
  stale_->SetMetadataWithheld(true);
  const std::string topic = absl::StrCat("new", ++topics_);
  workload_.EnsureTopic(topic, 1);
  UseOnceCreated(topic);
  world_.After(world_.Between(kStaleMin, kStaleMax), [this] {
    End();
    BeginSoon();
  });
}

// A stream never loses single messages, so reset the connections to let the peers recover.
void StaleMetadata::End() {
  SimNode* node = std::exchange(stale_, nullptr);
  if (node == nullptr) return;
  world_.Trace(absl::StrCat("node ", node->id().value(), " receives metadata again"));
  node->SetMetadataWithheld(false);
  for (const auto& other : nodes_) {
    if (other.get() != node) network_.Reset(node->id(), other->id());
  }
}

void StaleMetadata::UseOnceCreated(const std::string& topic) {
  if (stopped_) return;
  for (const auto& node : nodes_) {
    const auto created = node->running() ? node->core().image()->FindTopic(topic) : nullptr;
    if (created == nullptr) continue;
    // The partition cannot survive a lost disk until its first leader has added the witness.
    const bool needs_witness = created->partitions[0].replicas.size() % 2 == 0;
    if (needs_witness && workload_.LeaderOf({topic, 0}) == nullptr) break;
    return workload_.AddTarget({topic, 0});
  }
  world_.After(kTopicPollInterval, [this, topic] { UseOnceCreated(topic); });
}

}  // namespace garam::sim
