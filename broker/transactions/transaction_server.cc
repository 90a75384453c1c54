#include "broker/transactions/transaction_server.h"

#include <memory>
#include <mutex>
#include <utility>

#include "common/status.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {
namespace {

// Below the peers' patience, so that they hear of what is done.
constexpr Duration kServeMax = Millis(500);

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
        answers_(calls_.size()),
        missing_(calls_.size()) {}

  const std::vector<TransactionCall>& calls() const { return calls_; }

  // Any thread, once a call.
  void Answer(size_t call, TransactionAnswer answer) {
    std::unique_lock lock(mutex_);
    if (answers_.empty()) return;
    answers_[call] = std::move(answer);
    const size_t missing = --missing_;
    lock.unlock();
    if (missing == 0) {
      home_.Post([self = shared_from_this()] { self->Respond(); });
    } else if (missing == calls_.size() - 1) {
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
    std::unique_lock lock(mutex_);
    TransactionAnswers answers = std::exchange(answers_, {});
    lock.unlock();
    for (TransactionAnswer& answer : answers) {
      if (answer.empty()) answer = {MakeError(Errc::kTimedOut, "still in progress: try again")};
    }
    std::exchange(done_, nullptr)(std::move(answers));
  }

  Executor& home_;
  const Clock& clock_;
  const std::vector<TransactionCall> calls_;
  TransactionsDone done_;  // On home_ only, as is timer_.
  TimerId timer_ = kNoTimer;
  std::mutex mutex_;            // Guards everything below.
  TransactionAnswers answers_;  // Empty once the response has been sent.
  size_t missing_;
};

// On the partition's shard.
void ServeOne(Partition& partition, const TransactionCall& call, MonoTime deadline,
              absl::AnyInvocable<void(TransactionAnswer) &&> done) {
  if (const auto* const marker = std::get_if<TransactionMarker>(&call.what)) {
    return partition.EndTransaction(*marker, deadline,
                                    [done = std::move(done)](absl::Status status) mutable {
                                      std::move(done)({std::move(status)});
                                    });
  }
  // Only clients of the new generation leave it to the partitions' leaders to join.
  const bool here = partition.WithTransactions([&](TransactionCoordinator& coordinator) {
    coordinator.Join(
        std::get<TransactionJoin>(call.what), kVersionWithNewEpochs,
        [done = std::move(done)](absl::StatusOr<TransactionAnswer> joined) mutable {
          std::move(done)(joined.ok() ? *std::move(joined) : TransactionAnswer{joined.status()});
        });
  });
  if (!here) std::move(done)({MakeError(Errc::kNotCoordinator, "no transactional ids are here")});
}

}  // namespace

void ServeTransactions(const std::vector<Executor*>& executors, const Clock& clock,
                       const PartitionSet& partitions, std::vector<TransactionCall> calls,
                       TransactionsDone done) {
  if (calls.empty()) return std::move(done)(TransactionAnswers());
  const auto served =
      std::make_shared<ServedCalls>(*executors[0], clock, std::move(calls), std::move(done));
  std::vector<std::vector<std::pair<size_t, std::shared_ptr<DataPartition>>>> of_shard(
      executors.size());
  for (size_t i = 0; i < served->calls().size(); ++i) {
    std::shared_ptr<DataPartition> partition = partitions.Find(served->calls()[i].at);
    if (partition != nullptr) {
      of_shard[partition->shard()].emplace_back(i, std::move(partition));
    } else {
      served->Answer(i, {MakeError(Errc::kNotLeader, "the partition is elsewhere")});
    }
  }
  for (size_t shard = 0; shard < executors.size(); ++shard) {
    if (of_shard[shard].empty()) continue;
    executors[shard]->Post([served, here = std::move(of_shard[shard]),
                            deadline = clock.Mono() + kServeMax] {
      for (const auto& [i, partition] : here) {
        ServeOne(
            *partition, served->calls()[i], deadline,
            [served, i = i](TransactionAnswer answer) { served->Answer(i, std::move(answer)); });
      }
    });
  }
}

}  // namespace garam
