// Deletes the objects of deleted tiered topics. The metadata lists such a topic until its prefix is
// empty and no late upload can arrive. A topic's absence from the metadata never causes a deletion.
//
// Every broker with a store does this work, because any of them may be down. They begin one after
// the other, so the later ones normally find nothing.
//
// Threads:   executor 0.
// Ownership: the objects that Env refers to outlive it. Its jobs may outlive it.
// Errors:    a failure is logged and retried.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "broker/partition/tiering/remote_storage.h"
#include "common/alarm.h"
#include "common/lifetime.h"
#include "common/uuid.h"

namespace garam {

class DeletedTopicSweep {
 public:
  struct Env {
    Executor& executor;
    std::shared_ptr<RemoteStorage> remote;
    // How many live brokers have a lower ID than this one.
    std::function<size_t()> rank;
    // Has the controller remove the topic from the list.
    std::function<void(const TopicId&, RemoteStorage::StatusDone)> forget;
  };

  explicit DeletedTopicSweep(Env env);

  // Call it when the list in `image` may have changed.
  void Follow(const MetadataImage& image);
  bool is_failing() const { return failures_ > 0; }

  // Any thread.
  static void CollectMetrics(const MetadataImage& image, MetricSink& sink);

 private:
  struct Topic {
    MonoTime due;
    MonoTime forget_at;
  };

  MonoTime now() const { return env_.remote->env().clock.Mono(); }
  void Step();
  void OnSwept(const TopicId& id, MonoTime began, const absl::StatusOr<bool>& was_empty);
  void Forget(const TopicId& id);
  void EndAttempt(const absl::Status& status);

  const Env env_;
  std::map<TopicId, Topic> topics_;
  bool is_running_ = false;
  int failures_ = 0;
  MonoTime retry_at_{};
  Alarm alarm_;
  Lifetime lifetime_;
};

}  // namespace garam
