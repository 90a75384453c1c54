// Finds dead-letter topics in the metadata, and creates them where the policy allows it.
//
// It catches up on the metadata before it reports a problem or creates a topic. Share partitions
// retry often, so it asks the controller about one topic at most once a second.
//
// Threads:   one shard's executor.
// Ownership: it must outlive the lookups in progress, and so must the objects that Env refers to.
// Errors:    those of CheckLetterTopic, and of the creation of the topic.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "broker/config/topic_config.h"
#include "broker/share/cluster/shared_catch_up.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

struct DeadLetterTopic {
  std::shared_ptr<const TopicImage> image{};
  std::shared_ptr<const TopicConfig> config{};
};

class DeadLetterTopics {
 public:
  using CreateDone = absl::AnyInvocable<void(absl::Status) &&>;
  struct Env {
    Executor& executor;
    const Clock& clock;
    const BrokerConfig& config;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    SharedCatchUp& catch_up;
    // Completes on `executor`. After a success, the image has the topic.
    std::function<void(TopicSpec, CreateDone)> create_topic;
  };

  explicit DeadLetterTopics(Env env) : env_(std::move(env)) {}

  // `done` may run before Find has returned.
  using Done = absl::AnyInvocable<void(absl::StatusOr<DeadLetterTopic>) &&>;
  void Find(const std::string& name, Done done);

  // Whether a letter may have a generated key, or an empty value in place of its record's.
  // Release 0.2.0 would redrive them.
  bool MayUsePlaceholders() const;

 private:
  // A catch-up, and possibly a creation, for one topic.
  struct Refresh {
    std::vector<Done> waiters{};  // Empty once it has finished.
    absl::Status creation_error{};
  };

  absl::StatusOr<DeadLetterTopic> Lookup(const std::string& name) const;
  void OnCaughtUp(const std::string& name, const absl::Status& caught_up);
  void FinishRefresh(const std::string& name, absl::Status creation_error);

  const Env env_;
  std::map<std::string, Refresh> refreshes_;  // In progress, or finished within the last second.
  Lifetime lifetime_;
};

}  // namespace garam
