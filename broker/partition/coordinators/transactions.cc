#include "broker/partition/coordinators/transactions.h"

#include <algorithm>
#include <utility>

#include "broker/partition/producers/lost_markers.h"
#include "broker/replica/shard.h"
#include "coordinator/metadata/controller/features.h"
#include "raft/limits.h"

namespace garam {
namespace {

// The timeout of one attempt. The coordinator retries until it succeeds.
constexpr Duration kMarkersTimeout = Millis(5000);

constexpr Duration kTransactionAppendTimeout = Millis(5000);

// The metadata shows a recovery before its leader is known.
Term LastLeaderEpochOf(const Transactions::Services& services, const TopicPartition& name) {
  const auto& [topic_name, index] = name;
  const std::shared_ptr<const TopicImage> topic = services.image()->FindTopic(topic_name);
  const PartitionImage* const partition = topic == nullptr ? nullptr : topic->Find(index);
  if (partition == nullptr) return Term(0);
  return std::max(services.leader_term(partition->group),
                  partition->recovery ? partition->recovery->term : Term(0));
}

}  // namespace

Transactions::Transactions(const CoordinatorHost::Parts& parts, const TransactionSettings& settings,
                           const Services& services, CoordinatorTimes& times)
    : settings_(settings),
      coordinator_(EnvOf(parts, services, times)),
      host_(parts, coordinator_, {kTransactionAppendTimeout, settings.expiry_check_every}) {}

template <class Result>
absl::AnyInvocable<void(Result) &&> Transactions::OnHost(absl::AnyInvocable<void(Result) &&> done) {
  return lifetime_.Guard([this, done = std::move(done)](Result result) mutable {
    host_.Run([&] { std::move(done)(std::move(result)); });
  });
}

TransactionCoordinator::Env Transactions::EnvOf(const CoordinatorHost::Parts& parts,
                                                const Services& services, CoordinatorTimes& times) {
  Shard& shard = parts.context.shard;
  return {
      .limits = settings_.limits,
      .now = [&shard] { return Moment{shard.now(), shard.clock().WallMs()}; },
      .append =
          [this](const std::vector<KeyedRecord>& records, TransactionCoordinator::StatusDone done) {
            host_.Append(records, std::move(done));
          },
      .drain = [this](TransactionCoordinator::StatusDone done) { host_.Drain(std::move(done)); },
      .new_producer_id =
          [this, &shard, allocate = services.new_producer_id](TransactionCoordinator::IdDone done) {
            allocate(shard.id(), OnHost(std::move(done)));
          },
      .send_markers =
          [this, &shard, write = services.write_markers](const TransactionMarker& marker,
                                                         std::vector<TopicPartition> partitions,
                                                         TransactionCoordinator::MarkersDone done) {
            write(marker, std::move(partitions), shard.now() + kMarkersTimeout, shard.id(),
                  OnHost(std::move(done)));
          },
      .epoch =
          [&leadership = parts.leadership] {
            return static_cast<int32_t>(leadership.confirmed_term().value());
          },
      .version =
          [image = services.image] { return FeatureLevelOf(*image(), kTransactionVersionFeature); },
      .memory = settings_.memory.get(),
      .ended = [&times](TransactionResult result,
                        Duration took) { times.AddTransaction(result, took); },
      .id_memory = settings_.id_memory.get(),
      .may_lack_records_after =
          [&replica = parts.context.replica](Offset offset) {
            return MayLackRecordsAfter(offset, replica.log().terms(), replica.core());
          },
      .leader_epoch_of = std::bind_front(LastLeaderEpochOf, services),
      .may_have_lost_since =
          [services](const TopicPartition& partition, Term epoch) {
            const Term current = LastLeaderEpochOf(services, partition);
            // A starting broker knew of past recoveries, but not of past elections.
            if (epoch == Term(0) && !raft::RecoveredBetween(epoch, current)) return false;
            return raft::LossBetween(epoch, current);
          }};
}

}  // namespace garam
