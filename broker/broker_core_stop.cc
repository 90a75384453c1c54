// The shutdown of BrokerCore: it may wait until it can stop, hands over its leaderships, and then
// closes everything.
#include <utility>

#include "broker/broker_core.h"
#include "broker/share/cluster/cluster_share_backend.h"
#include "broker/share/share_service.h"
#include "storage/log/append_journal.h"

namespace garam {
namespace {

// A client learns from its next response that the leader has moved, and then refreshes its metadata
// (librdkafka within 100 ms). If the connection closed earlier, the client would wait to reconnect.
constexpr Duration kClientRefreshWait = Millis(200);

}  // namespace

void BrokerCore::CheckStop(NodeId node, size_t shard, StopDone done) {
  StopDone respond = [&home = executor(shard),
                      done = std::move(done)](absl::StatusOr<StopVerdict> verdict) mutable {
    home.Post([done = std::move(done), verdict = std::move(verdict)]() mutable {
      std::move(done)(std::move(verdict));
    });
  };
  executor(0).Post([this, node, respond = std::move(respond)]() mutable {
    cluster_.CheckStop(node, std::move(respond));
  });
}

void BrokerCore::AwaitSafeStop(Task done) {
  executor(0).Post(
      [this, done = std::move(done)]() mutable { cluster_.AwaitSafeStop(std::move(done)); });
}

void BrokerCore::HandOver(MonoTime deadline, Task done) {
  env_.executors[0]->Post([this, deadline, done = std::move(done)]() mutable {
    stopping_ = true;
    event_log_.Add({.kind = EventKind::kStopping});
    cluster_.BeginStop();
    background_tasks_->Stop();
    handed_over_ = std::move(done);
    env_.executors[0]->PostAt(deadline, lifetime_.Guard([this] { FinishHandOver(); }));
    auto pending_shards = std::make_shared<size_t>(shards_.size());
    for (const auto& shard : shards_) {
      shard->executor().Post([this, shard = shard.get(), pending_shards] {
        shard->HandOverLeaderships([this, pending_shards] {
          env_.executors[0]->Post([this, pending_shards] {
            if (--*pending_shards == 0) FinishHandOver();
          });
        });
      });
    }
  });
}

void BrokerCore::FinishHandOver() {
  if (handed_over_ == nullptr) return;
  Task done = std::exchange(handed_over_, nullptr);
  bool transferred = false;
  for (const auto& shard : shards_) transferred = transferred || shard->gave_leaderships();
  if (!transferred) return std::move(done)();
  env_.executors[0]->PostAt(env_.clock.Mono() + kClientRefreshWait, std::move(done));
}

void BrokerCore::Stop(Task done) {
  env_.executors[0]->Post([this, done = std::move(done)]() mutable {
    stopping_ = true;
    lifetime_.End();
    background_tasks_->Stop();
    cluster_.Disconnect();
    transactions_->Stop();
    shares_->Stop();
    share_backend_->Stop();
    for (const auto& shard : shards_) {
      shard->executor().Post([shard = shard.get()] { shard->StopWitnesses(); });
    }
    partitions_->Stop([this, done = std::move(done)]() mutable {
      StopTiering();
      cluster_.Close([this, done = std::move(done)]() mutable { FinishStop(std::move(done)); });
    });
  });
}

// No log of an idle core needs the append journals, and an older release cannot start with them.
void BrokerCore::FinishStop(Task done) {
  AwaitQuiet([this, done = std::move(done)]() mutable {
    env_.pool.Submit([this, done = std::move(done)]() mutable {
      storage::EmptyJournals(files_, env_.kv, env_.folder.path());
      env_.executors[0]->Post(std::move(done));
    });
  });
}

// A pool job posts its completion to a shard, and the completion may submit another job. The core
// is idle when no job was submitted during one pass over all shards that began with an idle pool.
void BrokerCore::AwaitQuiet(Task done) {
  pool_.WhenIdle([this, done = std::move(done)]() mutable {
    VisitExecutors(0, [this, before = pool_.submitted(), done = std::move(done)]() mutable {
      if (pool_.submitted() != before) return AwaitQuiet(std::move(done));
      std::move(done)();
    });
  });
}

void BrokerCore::VisitExecutors(size_t first, Task done) {
  if (first == env_.executors.size()) return std::move(done)();
  env_.executors[first]->Post([this, first, done = std::move(done)]() mutable {
    VisitExecutors(first + 1, std::move(done));
  });
}

}  // namespace garam
