#include "broker/transactions/transaction_server.h"

#include <memory>
#include <utility>

#include "common/mutex.h"
#include "common/status.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {
namespace {

// Shorter than the caller's RPC timeout, so that the caller learns which calls have finished.
constexpr Duration kServeTimeout = Millis(500);

// How long the finished calls of a message wait for the others. The caller repeats those.
constexpr Duration kStragglersWait = Millis(25);

class ServedCalls : public std::enable_shared_from_this<ServedCalls> {
 public:
  ServedCalls(Executor& home, const Clock& clock, std::vector<TransactionCall> calls,
              TransactionsDone done)
      : home_(home),
        clock_(clock),
        calls_(std::move(calls)),
        done_(std::move(done)),
        results_(calls_.size()),
        unfinished_(calls_.size()) {}

  const std::vector<TransactionCall>& calls() const { return calls_; }

  // Called once per call, on any thread.
  void SetResult(size_t call, TransactionCallResult result) {
    MutexLock lock(mutex_);
    if (results_.empty()) return;
    results_[call] = std::move(result);
    const size_t unfinished = --unfinished_;
    lock.Unlock();
    if (unfinished == 0) {
      home_.Post([self = shared_from_this()] { self->Respond(); });
    } else if (unfinished == calls_.size() - 1) {
      home_.Post([self = shared_from_this()] { self->RespondSoon(); });
    }
  }

 private:
  void RespondSoon() {
    if (done_ == nullptr) return;
    timer_ = home_.PostAt(clock_.Mono() + kStragglersWait,
                          [self = shared_from_this()] { self->Respond(); });
  }

  void Respond() {
    if (done_ == nullptr) return;
    home_.Cancel(timer_);
    MutexLock lock(mutex_);
    TransactionCallResults results = std::exchange(results_, {});
    lock.Unlock();
    for (TransactionCallResult& result : results) {
      if (result.empty())
        result = {MakeError(Errc::kTimedOut, "the request is still in progress; try again")};
    }
    std::exchange(done_, nullptr)(std::move(results));
  }

  Executor& home_;
  const Clock& clock_;
  const std::vector<TransactionCall> calls_;
  TransactionsDone done_;  // On home_ only, as is timer_.
  TimerId timer_ = kNoTimer;
  Mutex mutex_;
  // Empty once the response has been sent.
  TransactionCallResults results_ ABSL_GUARDED_BY(mutex_);
  size_t unfinished_ ABSL_GUARDED_BY(mutex_);
};

// On the partition's shard.
void ServeOne(Partition& partition, const TransactionCall& call, MonoTime deadline,
              absl::AnyInvocable<void(TransactionCallResult) &&> done) {
  if (const auto* const marker = std::get_if<TransactionMarker>(&call.body)) {
    return partition.EndTransaction(*marker, deadline,
                                    [done = std::move(done)](absl::Status status) mutable {
                                      std::move(done)({std::move(status)});
                                    });
  }
  // A partition leader adds partitions only for clients that use transaction.version 2.
  const bool is_coordinator = partition.WithTransactions([&](TransactionCoordinator& coordinator) {
    coordinator.Join(
        std::get<TransactionJoin>(call.body), kVersionWithNewEpochs,
        [done = std::move(done)](absl::StatusOr<TransactionCallResult> joined) mutable {
          std::move(done)(joined.ok() ? *std::move(joined)
                                      : TransactionCallResult{joined.status()});
        });
  });
  if (!is_coordinator) {
    std::move(done)(
        {MakeError(Errc::kNotCoordinator, "the partition has no transaction coordinator")});
  }
}

}  // namespace

void ServeTransactions(const std::vector<Executor*>& executors, const Clock& clock,
                       const PartitionSet& partitions, std::vector<TransactionCall> calls,
                       TransactionsDone done) {
  if (calls.empty()) return std::move(done)(TransactionCallResults());
  const auto served =
      std::make_shared<ServedCalls>(*executors[0], clock, std::move(calls), std::move(done));
  std::vector<std::vector<std::pair<size_t, std::shared_ptr<DataPartition>>>> by_shard(
      executors.size());
  for (size_t i = 0; i < served->calls().size(); ++i) {
    std::shared_ptr<DataPartition> partition = partitions.Find(served->calls()[i].destination);
    if (partition != nullptr) {
      by_shard[partition->shard()].emplace_back(i, std::move(partition));
    } else {
      served->SetResult(i, {MakeError(Errc::kNotLeader, "the partition is not on this broker")});
    }
  }
  for (size_t shard = 0; shard < executors.size(); ++shard) {
    if (by_shard[shard].empty()) continue;
    executors[shard]->Post([served, local = std::move(by_shard[shard]),
                            deadline = clock.Mono() + kServeTimeout] {
      for (const auto& [i, partition] : local) {
        ServeOne(
            *partition, served->calls()[i], deadline,
            [served, i](TransactionCallResult result) { served->SetResult(i, std::move(result)); });
      }
    });
  }
}

}  // namespace garam
