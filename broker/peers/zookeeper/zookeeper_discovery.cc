#include "broker/peers/zookeeper/zookeeper_discovery.h"

#include <condition_variable>
#include <optional>
#include <utility>

#include "broker/peers/zookeeper/zookeeper_roster.h"
#include "broker/peers/zookeeper/zookeeper_session.h"
#include "common/mutex.h"
#include "common/status.h"

namespace garam {

class ZooKeeperDiscovery::Worker {
 public:
  Worker(ZooKeeperSettings settings, Executor& executor)
      : settings_(std::move(settings)), executor_(executor) {}

  void Request(NodeIdentity self, Done done) {
    MutexLock lock(mutex_);
    self_ = std::move(self);
    done_ = std::move(done);
    changed_.notify_all();
  }

  // Returns whether the thread ended within kCloseMax.
  bool Stop() {
    constexpr Duration kCloseMax = Millis(200);
    MutexLock lock(mutex_);
    stopping_ = true;
    done_ = nullptr;
    changed_.notify_all();
    return changed_.wait_for(lock.native(), kCloseMax,
                             [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return ended_; });
  }

  void Run() {
    while (const std::optional<NodeIdentity> self = NextRequest()) Finish(RefreshAs(*self));
    session_.reset();
    MutexLock lock(mutex_);
    ended_ = true;
    changed_.notify_all();
  }

 private:
  std::optional<NodeIdentity> NextRequest() {
    MutexLock lock(mutex_);
    changed_.wait(lock.native(), [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return stopping_ || self_.has_value();
    });
    return stopping_ ? std::nullopt : std::exchange(self_, std::nullopt);
  }

  // Any failure ends the session: a ZooKeeper that has lost its data never accepts an old one.
  absl::StatusOr<Roster> RefreshAs(const NodeIdentity& self) {
    if (session_ == nullptr) {
      ASSIGN_OR_RETURN(session_, ZooKeeperSession::Open(settings_));
    }
    absl::StatusOr<Roster> roster = RegisterAndRead(*session_, settings_.chroot, self);
    if (roster.ok()) return roster;
    session_.reset();
    return absl::UnavailableError(roster.status().message());
  }

  void Finish(absl::StatusOr<Roster> roster) {
    MutexLock lock(mutex_);
    if (stopping_) return;
    executor_.Post([done = std::move(done_), roster = std::move(roster)]() mutable {
      std::move(done)(std::move(roster));
    });
  }

  ZooKeeperSettings settings_;  // Used only by the worker thread.
  Executor& executor_;
  std::unique_ptr<ZooKeeperSession> session_;  // Used only by the worker thread.

  Mutex mutex_;
  std::condition_variable changed_;
  std::optional<NodeIdentity> self_ ABSL_GUARDED_BY(mutex_);
  Done done_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;
};

ZooKeeperDiscovery::ZooKeeperDiscovery(ZooKeeperSettings settings, Executor& executor)
    : worker_(std::make_shared<Worker>(std::move(settings), executor)),
      thread_([worker = worker_] { worker->Run(); }) {}

ZooKeeperDiscovery::~ZooKeeperDiscovery() { Stop(); }

void ZooKeeperDiscovery::Refresh(NodeIdentity self, Done done) {
  worker_->Request(std::move(self), std::move(done));
}

void ZooKeeperDiscovery::Stop() {
  if (!thread_.joinable()) return;
  if (worker_->Stop()) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

}  // namespace garam
