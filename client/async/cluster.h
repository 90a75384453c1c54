// Questions to a cluster that may block: what is there before and after a measurement.
//
// Threads: any; every call opens connections of its own.
// Errors:  those of client/core/client.h, which asks until time is up.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/async/batch.h"
#include "client/async/requests.h"
#include "client/core/client.h"
#include "client/core/security.h"
#include "common/status.h"

namespace garam::async {

// `list` is "host:port,host:port". The endpoints get the security settings among `properties`, and
// pass them on to the brokers that are discovered through them.
absl::StatusOr<std::vector<Endpoint>> ParseBootstrap(std::string_view list,
                                                     const client::Properties& properties = {});

// A client of `brokers`, with their security settings, that retries quickly until the timeout.
client::Client ClientOf(const std::vector<Endpoint>& brokers, int64_t timeout_ms);

// The cluster as the first broker of `bootstrap` that answers sees it; every topic when empty.
absl::StatusOr<ClusterState> Describe(const std::vector<Endpoint>& bootstrap,
                                      std::string_view topic);

// Makes the topic, unless it is there, and waits until every broker of the cluster reports a leader
// and a full ISR for each partition.
absl::Status CreateTopic(const std::vector<Endpoint>& bootstrap, const CreateTopicSpec& spec,
                         int64_t timeout_ms);

absl::Status DeleteTopic(const std::vector<Endpoint>& bootstrap, std::string_view topic,
                         int64_t timeout_ms);

// Waits until each broker of `bootstrap` answers, lists `brokers` brokers and knows a controller.
absl::Status WaitReady(const std::vector<Endpoint>& bootstrap, size_t brokers, int64_t timeout_ms);

// The offset after the partition's last visible record.
absl::StatusOr<int64_t> EndOffset(const Endpoint& broker, const std::string& topic,
                                  int32_t partition);

// Who leads the metadata: Kafka's brokers name any of themselves as the controller.
absl::StatusOr<int32_t> ControllerOf(const std::vector<Endpoint>& bootstrap);

// The id and epoch of a new idempotent producer.
absl::StatusOr<ProducerStamp> NewProducer(const std::vector<Endpoint>& bootstrap);

// Waits until somebody coordinates the group.
absl::Status AwaitCoordinator(const std::vector<Endpoint>& bootstrap, const std::string& group,
                              int64_t timeout_ms);

// The topic's state, with a leader for every partition.
absl::StatusOr<ClusterState> DescribeReady(const std::vector<Endpoint>& bootstrap,
                                           std::string_view topic);

}  // namespace garam::async
