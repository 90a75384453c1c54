// Keeps a consumer's subscription up to date, as Kafka's consumer does: it creates missing topics,
// notices when they appear, and matches topics with Java's regular expressions. librdkafka never
// creates a subscribed topic, and looks for it again only after minutes.
//
// Threads:   one.
// Ownership: the handle, its owner and the client must outlive it.
// Errors:    an invalid topic name, or an assigned topic that the ACLs deny. If the cluster does
//            not respond, librdkafka warns about it.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/core/client.h"
#include "client/rdkafka/consumer.h"
#include "client/rdkafka/handle.h"
#include "client/rdkafka/settings.h"

namespace garam::rdkafka {

class Subscription {
 public:
  Subscription(ConsumerSettings settings, rd_kafka_t& handle, HandleOwner& owner,
               client::Client& client)
      : settings_(std::move(settings)), handle_(handle), owner_(owner), client_(client) {}

  absl::Status Subscribe(const std::vector<std::string>& topics);
  void SubscribeMatching(Consumer::TopicMatcher matches) { matches_ = std::move(matches); }
  // Refresh then looks for the topics of the assigned partitions until it has found them all.
  void OnAssignedWithoutGroup() { lacks_assigned_topics_ = true; }

  // librdkafka has not found a subscribed topic. True if a broker with current metadata confirms
  // that it does not exist.
  bool OnMissing(const std::string& topic);

  // Call it before each poll. It occasionally blocks for a metadata request.
  absl::Status Refresh();

 private:
  absl::Status RefreshMatching();
  absl::Status RefreshMissing();
  absl::Status RefreshAssigned();

  const ConsumerSettings settings_;
  rd_kafka_t& handle_;
  HandleOwner& owner_;
  client::Client& client_;
  std::set<std::string> missing_;
  bool lacks_assigned_topics_ = false;
  Consumer::TopicMatcher matches_;
  std::vector<std::string> matched_;     // The topics that are subscribed to because they match.
  std::vector<std::string> candidates_;  // The last matches that differed from those.
  std::chrono::steady_clock::time_point next_refresh_{};
};

}  // namespace garam::rdkafka
