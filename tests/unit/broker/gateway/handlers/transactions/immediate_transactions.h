// The environment of a transaction coordinator whose appends and markers succeed in the next turn.
#pragma once

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "common/testing/fake_executor.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {

// `coordinator` is the one that is constructed from the result, and `shard` is its executor.
inline TransactionCoordinator::Env ImmediateTransactions(const Clock* clock, Executor* shard,
                                                         TransactionCoordinator* coordinator) {
  return {
      .limits = {},
      .now = [clock] { return Moment{clock->Mono(), clock->WallMs()}; },
      .append =
          [shard, coordinator](const std::vector<KeyedRecord>& records,
                               TransactionCoordinator::StatusDone done) {
            shard->Post([coordinator, records, done = std::move(done)]() mutable {
              for (const KeyedRecord& record : records) {
                EXPECT_TRUE(coordinator->Apply(record).ok());
              }
              std::move(done)(absl::OkStatus());
            });
          },
      .drain = [](const TransactionCoordinator::StatusDone&) { FAIL() << "nothing has failed"; },
      .new_producer_id = [](TransactionCoordinator::IdDone done) { std::move(done)(4000); },
      .send_markers =
          [shard](const TransactionMarker&, const std::vector<TopicPartition>& partitions,
                  TransactionCoordinator::MarkersDone done) {
            shard->Post([count = partitions.size(), done = std::move(done)]() mutable {
              std::move(done)(std::vector<absl::Status>(count));
            });
          },
      .epoch = [] { return 1; },
      .version = [] { return int16_t{2}; }};
}

}  // namespace garam
