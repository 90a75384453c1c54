#include "broker/share/cluster/share_call_server.h"

#include <atomic>

#include "broker/share/cluster/dead_letter_checks.h"
#include "broker/share/share_state_loader.h"
#include "common/status.h"
#include "coordinator/groups/group_coordinator.h"

namespace garam {
namespace {

// Shorter than the caller's timeout, so that the caller learns the reason for a failure.
constexpr Duration kAppendLettersTimeout = Millis(5000);

// The results of the calls in one message.
class ShareCallResults {
 public:
  ShareCallResults(size_t count, ShareCallsDone done)
      : results_(count), missing_(count), done_(std::move(done)) {}

  // Called once per call, on any thread.
  void Set(size_t call, ShareCallResult result) {
    results_[call] = std::move(result);
    if (missing_.fetch_sub(1) == 1) std::exchange(done_, nullptr)(std::move(results_));
  }

 private:
  std::vector<ShareCallResult> results_;
  std::atomic<size_t> missing_;
  ShareCallsDone done_;
};

ShareCallResult ResultWithoutValue(const absl::Status& status) {
  if (!status.ok()) return status;
  return ShareCallValue();
}

void CallCoordinator(GroupCoordinator& coordinator, ShareCall call, ShareCallDone done) {
  if (auto* const store = std::get_if<StoreStateCall>(&call.body)) {
    return coordinator.shares().StoreState(
        store->key, store->owner, store->sequence, std::move(store->state),
        [done = std::move(done)](const absl::Status& status) mutable {
          std::move(done)(ResultWithoutValue(status));
        });
  }
  const auto& load = std::get<LoadStateCall>(call.body);
  coordinator.shares().LoadState(
      load.key, load.owner, [done = std::move(done)](absl::StatusOr<ShareState> state) mutable {
        if (!state.ok()) return std::move(done)(state.status());
        std::move(done)(ShareCallValue{.state = *std::move(state)});
      });
}

void ServeAtCoordinator(Partition& partition, ShareCall call, ShareCallDone done) {
  // The partition stores the callback, so the callback must not own the partition.
  partition.AwaitCoordinator([&partition, call = std::move(call),
                              done = std::move(done)](const absl::Status& ready) mutable {
    if (!ready.ok()) return std::move(done)(ready);
    const bool coordinates = partition.WithGroups([&](GroupCoordinator& coordinator) {
      CallCoordinator(coordinator, std::move(call), std::exchange(done, nullptr));
    });
    if (coordinates) return;
    std::move(done)(MakeError(Errc::kNotCoordinator, "the partition has no group coordinator"));
  });
}

void ServeAppendLetters(Partition& partition, Bytes batch, MonoTime deadline, ShareCallDone done) {
  const absl::Status valid = CheckLetterBatch(batch.view(), partition.topic(), *partition.config());
  if (!valid.ok()) return std::move(done)(valid);
  partition.Produce(std::move(batch), Acks::kAll, deadline,
                    [done = std::move(done)](const absl::StatusOr<ProduceResult>& result) mutable {
                      std::move(done)(ResultWithoutValue(result.status()));
                    });
}

ShareCallResult FindEndAndEpochs(Partition& partition) {
  ASSIGN_OR_RETURN(const FoundOffset end, FindPartitionEnd(partition));
  ShareCallValue value{.end = end.offset};
  if (partition.read_only()) return value;
  ASSIGN_OR_RETURN(value.state.epochs, LastEpochsOf(partition, end.leader_epoch));
  return value;
}

}  // namespace

void ShareCallServer::Serve(std::vector<ShareCall> calls, size_t shard, ShareCallsDone done) const {
  if (calls.empty()) return std::move(done)({});
  struct LocalCall {
    size_t index;
    std::shared_ptr<Partition> partition;
    ShareCall call;
  };
  const auto results = std::make_shared<ShareCallResults>(calls.size(), std::move(done));
  std::vector<std::vector<LocalCall>> by_shard(env_.executors.size());
  for (size_t i = 0; i < calls.size(); ++i) {
    const std::shared_ptr<Partition> partition = env_.find(calls[i].destination);
    if (partition == nullptr) {
      results->Set(i, MakeError(Errc::kNotLeader, "the partition is not on this broker"));
    } else {
      by_shard[partition->shard()].push_back({i, partition, std::move(calls[i])});
    }
  }
  for (size_t to = 0; to < by_shard.size(); ++to) {
    if (by_shard[to].empty()) continue;
    auto serve = [this, results, local = std::move(by_shard[to])]() mutable {
      for (LocalCall& one : local) {
        ServeCall(one.partition, std::move(one.call),
                  [results, index = one.index](ShareCallResult result) {
                    results->Set(index, std::move(result));
                  });
      }
    };
    if (to == shard) {
      serve();
    } else {
      env_.executors[to]->Post(std::move(serve));
    }
  }
}

void ShareCallServer::ServeCall(const std::shared_ptr<Partition>& partition, ShareCall call,
                                ShareCallDone done) const {
  if (auto* const append = std::get_if<AppendLettersCall>(&call.body)) {
    ServeAppendLetters(*partition, std::move(append->batch),
                       env_.clock.Mono() + kAppendLettersTimeout, std::move(done));
  } else if (const auto* const resume = std::get_if<ResumeLettersCall>(&call.body)) {
    env_.resume_letters(resume->group, partition);
    std::move(done)(ShareCallValue());
  } else if (const auto* const check = std::get_if<CheckOwnerCall>(&call.body)) {
    env_.check_owner(check->group, partition);
    std::move(done)(ShareCallValue());
  } else if (std::holds_alternative<FindEndCall>(call.body)) {
    std::move(done)(FindEndAndEpochs(*partition));
  } else {
    ServeAtCoordinator(*partition, std::move(call), std::move(done));
  }
}

}  // namespace garam
