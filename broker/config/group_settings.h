// How groups are coordinated, as the configuration says.
#pragma once

#include <memory>

#include "broker/config/share_settings.h"
#include "common/memory_budget.h"
#include "coordinator/groups/base/group_types.h"
#include "coordinator/metadata/controller/internal_topic_settings.h"

namespace garam {

struct GroupSettings {
  GroupLimits limits{};
  Duration commit_timeout = Millis(5000);  // offsets.commit.timeout.ms
  Duration expiry_check_every = std::chrono::minutes(10);
  InternalTopicSettings topic{};  // __consumer_offsets
  ShareBrokerSettings shares{};
  // What all groups may keep on this broker; null: no limit.
  std::shared_ptr<MemoryBudget> memory{};
};

}  // namespace garam
