// How a broker's core goes: first its leaderships, then everything else.
#include <utility>

#include "broker/broker_core.h"

namespace garam {
namespace {

// Clients learn by their next request that the leader has moved, and ask where to: librdkafka
// within 100 ms. Were the connection gone by then, they would wait for it to come back.
constexpr Duration kClientsFollow = Millis(200);

}  // namespace

void BrokerCore::HandOver(MonoTime deadline, Task done) {
  env_.executors[0]->Post([this, deadline, done = std::move(done)]() mutable {
    stopping_ = true;
    cluster_.BeginStop();
    background_tasks_->Stop();
    handed_over_ = std::move(done);
    env_.executors[0]->PostAt(deadline, [this, weak = std::weak_ptr<bool>(alive_)] {
      if (!weak.expired()) FinishHandOver();
    });
    auto left = std::make_shared<size_t>(shards_.size());
    for (const auto& shard : shards_) {
      shard->executor().Post([this, shard = shard.get(), left] {
        shard->HandOverLeaderships([this, left] {
          env_.executors[0]->Post([this, left] {
            if (--*left == 0) FinishHandOver();
          });
        });
      });
    }
  });
}

void BrokerCore::FinishHandOver() {
  if (handed_over_ == nullptr) return;
  Task done = std::exchange(handed_over_, nullptr);
  bool led = false;
  for (const auto& shard : shards_) led = led || shard->gave_leaderships();
  if (!led) return std::move(done)();
  env_.executors[0]->PostAt(env_.clock.Mono() + kClientsFollow, std::move(done));
}

void BrokerCore::Stop(Task done) {
  env_.executors[0]->Post([this, done = std::move(done)]() mutable {
    stopping_ = true;
    alive_.reset();
    background_tasks_->Stop();
    cluster_.Disconnect();
    transactions_->Stop();
    for (const auto& shard : shards_) {
      shard->executor().Post([shard = shard.get()] { shard->StopWitnesses(); });
    }
    partitions_->Stop([this, done = std::move(done)]() mutable {
      cluster_.Close([this, done = std::move(done)]() mutable { AwaitQuiet(std::move(done)); });
    });
  });
}

// A job that ends posts what comes of it, which may submit another: quiet is when a walk through
// all shards after the last job has found no new one.
void BrokerCore::AwaitQuiet(Task done) {
  pool_.WhenIdle([this, done = std::move(done)]() mutable {
    VisitExecutors(0, [this, before = pool_.submitted(), done = std::move(done)]() mutable {
      if (pool_.submitted() != before) return AwaitQuiet(std::move(done));
      env_.executors[0]->Post(std::move(done));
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
