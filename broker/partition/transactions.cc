#include "broker/partition/transactions.h"

#include <utility>

#include "broker/replica/shard.h"
#include "coordinator/metadata/features.h"

namespace garam {
namespace {

// Of one attempt; the coordinator makes as many as it takes.
constexpr Duration kMarkersTimeout = Millis(5000);

constexpr Duration kTransactionAppendTimeout = Millis(5000);

}  // namespace

Transactions::Transactions(const CoordinatorHost::Parts& parts, const TransactionSettings& settings,
                           const Outside& outside, CoordinatorTimes& times)
    : settings_(settings),
      coordinator_(EnvOf(parts, outside, times)),
      host_(parts, coordinator_, {kTransactionAppendTimeout, settings.expiry_check_every}) {}

template <class Result>
absl::AnyInvocable<void(Result) &&> Transactions::Hosted(absl::AnyInvocable<void(Result) &&> done) {
  return [this, weak = std::weak_ptr<bool>(alive_), done = std::move(done)](Result result) mutable {
    if (!weak.expired()) host_.Run([&] { std::move(done)(std::move(result)); });
  };
}

TransactionCoordinator::Env Transactions::EnvOf(const CoordinatorHost::Parts& parts,
                                                const Outside& outside, CoordinatorTimes& times) {
  Shard& shard = parts.context.shard;
  return {
      .limits = settings_.limits,
      .now =
          [&shard] {
            return Moment{shard.now(), shard.clock().WallMs()};
          },
      .append =
          [this](const std::vector<KeyedRecord>& records, TransactionCoordinator::StatusDone done) {
            host_.Append(records, std::move(done));
          },
      .drain = [this](TransactionCoordinator::StatusDone done) { host_.Drain(std::move(done)); },
      .new_producer_id =
          [this, &shard, ask = outside.new_producer_id](TransactionCoordinator::IdDone done) {
            ask(shard.id(), Hosted(std::move(done)));
          },
      .send_markers =
          [this, &shard, write = outside.write_markers](const TransactionMarker& marker,
                                                        std::vector<TopicPartition> partitions,
                                                        TransactionCoordinator::MarkersDone done) {
            write(marker, std::move(partitions), shard.now() + kMarkersTimeout, shard.id(),
                  Hosted(std::move(done)));
          },
      .epoch =
          [&leadership = parts.leadership] {
            return static_cast<int32_t>(leadership.confirmed_term().value());
          },
      .version =
          [image = outside.image] { return FeatureLevelOf(*image(), kTransactionVersionFeature); },
      .memory = settings_.memory.get(),
      .ended = [&times](TransactionResult result,
                        Duration took) { times.AddTransaction(result, took); },
      .id_memory = settings_.id_memory.get()};
}

}  // namespace garam
