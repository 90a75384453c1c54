#include "broker/share/cluster/dead_letter_topics.h"

#include "absl/strings/str_cat.h"
#include "broker/config/dynamic_config.h"
#include "broker/config/share_config.h"
#include "broker/config/topic_config_parse.h"
#include "broker/share/cluster/dead_letter_checks.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kLetterTopicRefreshInterval = Millis(1000);

}  // namespace

void DeadLetterTopics::Find(const std::string& name, Done done) {
  absl::StatusOr<DeadLetterTopic> topic = Lookup(name);
  if (topic.ok()) return std::move(done)(std::move(topic));
  const auto [found, is_new] = refreshes_.try_emplace(name);
  Refresh& refresh = found->second;
  if (!is_new && refresh.waiters.empty()) {
    return std::move(done)(refresh.creation_error.ok() ? topic.status() : refresh.creation_error);
  }
  refresh.waiters.push_back(std::move(done));
  if (!is_new) return;
  env_.catch_up.Await([this, name](const absl::Status& status) { OnCaughtUp(name, status); });
}

absl::StatusOr<DeadLetterTopic> DeadLetterTopics::Lookup(const std::string& name) const {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  DeadLetterTopic topic{.image = image->FindTopic(name)};
  if (topic.image != nullptr) {
    topic.config = std::make_shared<const TopicConfig>(
        StoredTopicConfig(topic.image->configs, TopicDefaultsOf(*image, env_.config)));
  }
  RETURN_IF_ERROR(
      CheckLetterTopic(name, topic.config.get(), DeadLetterPolicyOf(*image, env_.config)));
  return topic;
}

void DeadLetterTopics::OnCaughtUp(const std::string& name, const absl::Status& caught_up) {
  const absl::Status problem = Lookup(name).status();
  if (!caught_up.ok() || problem.ok() || ErrcOf(problem) != Errc::kUnknownTopic ||
      !DeadLetterPolicyOf(*env_.image(), env_.config).creates_topics) {
    return FinishRefresh(name, absl::OkStatus());
  }
  env_.create_topic(
      {.name = name, .configs = {{"errors.deadletterqueue.group.enable", "true"}}},
      [this, name](const absl::Status& status) {
        if (status.ok()) LogInfo("created the dead-letter topic {}", name);
        if (status.ok() || ErrcOf(status) == Errc::kTopicExists) {
          return FinishRefresh(name, absl::OkStatus());
        }
        FinishRefresh(name,
                      MakeError(ErrcOf(status), absl::StrCat("cannot create the dead-letter topic ",
                                                             name, ": ", status.message())));
      });
}

void DeadLetterTopics::FinishRefresh(const std::string& name, absl::Status creation_error) {
  Refresh& refresh = refreshes_.at(name);
  refresh.creation_error = std::move(creation_error);
  env_.executor.PostAt(env_.clock.Mono() + kLetterTopicRefreshInterval,
                       lifetime_.Guard([this, name] { refreshes_.erase(name); }));
  for (Done& done : std::exchange(refresh.waiters, {})) Find(name, std::move(done));
}

bool DeadLetterTopics::MayUsePlaceholders() const {
  return ClusterLevelOf(*env_.image()) >= kShareUpdatesLevel;
}

}  // namespace garam
