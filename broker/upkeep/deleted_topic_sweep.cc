#include "broker/upkeep/deleted_topic_sweep.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/remote/object_keys.h"

namespace garam {
namespace {

const MetricFamily kDeletedTieredTopics{
    MetricKind::kGauge,
    {"garam_remote_deleted_topics", "topics",
     "Deleted topics that may still have objects. A topic counts for at least 15 minutes",
     "min_over_time(garam_remote_deleted_topics[6h]) > 0"}};

constexpr size_t kTopicSweepPageKeys = 100;
// The leaders stop their uploads meanwhile.
constexpr Duration kTopicSweepDelay = std::chrono::seconds(1);
constexpr Duration kTopicSweepStagger = std::chrono::seconds(10);

// Deletes one page of objects, and returns whether there was none.
absl::StatusOr<bool> DeletePage(storage::ObjectStore& store, const std::string& prefix) {
  ASSIGN_OR_RETURN(const storage::ObjectPage page, store.List(prefix, "", kTopicSweepPageKeys));
  for (const storage::ObjectInfo& object : page.objects) RETURN_IF_ERROR(store.Delete(object.key));
  return page.objects.empty();
}

}  // namespace

DeletedTopicSweep::DeletedTopicSweep(Env env)
    : env_(std::move(env)), alarm_(env_.executor, [this] { Step(); }) {}

void DeletedTopicSweep::Follow(const MetadataImage& image) {
  std::erase_if(topics_, [&image](const auto& topic) {
    return image.deleted_tiered_topics().Find(topic.first) == nullptr;
  });
  if (topics_.empty()) failures_ = 0;
  if (topics_.size() == image.deleted_tiered_topics().size()) return;
  const Topic added{
      now() + kTopicSweepDelay + kTopicSweepStagger * static_cast<Duration::rep>(env_.rank()),
      now() + env_.remote->settings().late_write_max};
  image.deleted_tiered_topics().ForEach(
      [&](const TopicId& id, std::monostate) { topics_.try_emplace(id, added); });
  alarm_.ArmNoLaterThan(added.due);
}

void DeletedTopicSweep::Step() {
  if (is_running_ || topics_.empty()) return;
  const auto& [id, topic] =
      *std::ranges::min_element(topics_, {}, [](const auto& one) { return one.second.due; });
  if (const MonoTime due = std::max(topic.due, retry_at_); now() < due) {
    return alarm_.ArmNoLaterThan(due);
  }
  is_running_ = true;
  env_.remote->Run(
      RemoteStorage::Lane::kWrite, env_.executor,
      [prefix = storage::TopicPrefix(env_.remote->env().image()->remote_store_id(), id)](
          storage::ObjectStore& store) { return DeletePage(store, prefix); },
      lifetime_.Guard([this, swept = id, began = now()](const absl::StatusOr<bool>& was_empty) {
        OnSwept(swept, began, was_empty);
      }));
}

void DeletedTopicSweep::OnSwept(const TopicId& id, MonoTime began,
                                const absl::StatusOr<bool>& was_empty) {
  const auto found = topics_.find(id);
  if (found == topics_.end()) return EndAttempt(was_empty.status());
  Topic& topic = found->second;
  topic.due = now();
  if (!was_empty.value_or(false)) return EndAttempt(was_empty.status());
  if (began < topic.forget_at) {
    topic.due = topic.forget_at;
    return EndAttempt(absl::OkStatus());
  }
  Forget(id);
}

// The prefix is empty in a wrong store too.
void DeletedTopicSweep::Forget(const TopicId& id) {
  env_.remote->CheckStore(
      0, env_.executor, lifetime_.Guard([this, id](const absl::Status& checked) {
        if (!checked.ok()) return EndAttempt(checked);
        env_.forget(id,
                    lifetime_.Guard([this](const absl::Status& status) { EndAttempt(status); }));
      }));
}

void DeletedTopicSweep::EndAttempt(const absl::Status& status) {
  is_running_ = false;
  failures_ = status.ok() || topics_.empty() ? 0 : failures_ + 1;
  if (!status.ok()) {
    env_.remote->Warn("a deleted topic", "delete its objects", status);
    retry_at_ = now() + env_.remote->Backoff(failures_);
  }
  alarm_.ArmNoLaterThan(now());
}

void DeletedTopicSweep::CollectMetrics(const MetadataImage& image, MetricSink& sink) {
  sink.Add(kDeletedTieredTopics, image.deleted_tiered_topics().size());
}

}  // namespace garam
