// The rules that all requests that create topics share: CreateTopics, Metadata and
// StreamsGroupHeartbeat.
//
// Threads: the request's shard.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "broker/gateway/request.h"

namespace garam {

// Whether the caller has Create on the cluster or on the topic. Reports a denial.
bool MayCreateTopic(Request& request, std::string_view topic);

// The controller's error for `topic`, as the caller may see it.
absl::Status CreationErrorFor(Request& request, std::string_view topic, const absl::Status& error);

void AuditTopicCreation(Request& request, std::string_view topic);

}  // namespace garam
