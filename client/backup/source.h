// Describes the topics and groups of a running cluster, Garam or Apache Kafka. It fails rather than
// return the state of a read-only replica, or of a broker without a controller.
//
// Threads and errors are those of Client. The arguments of the constructor must outlive it.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/meter.h"
#include "client/backup/topic.h"
#include "client/core/client.h"
#include "client/core/current_reads.h"
#include "client/requests/groups.h"
#include "client/requests/offsets.h"

namespace garam::backup {

using TopicMatcher = std::function<bool(const std::string& name)>;

enum class Freshness { kCurrent, kMayBeStale };

class Source {
 public:
  Source(client::Client& client, TopicMatcher matches, Meter& meter,
         Freshness freshness = Freshness::kCurrent)
      : client_(client), matches_(std::move(matches)), meter_(meter), freshness_(freshness) {}

  client::Client& client() { return client_; }
  // Whether the user has lacked the rights to check that a list of groups is complete.
  bool may_miss_groups() const { return may_miss_groups_; }
  // Groups' offsets then keep their leader epochs, and are not lowered to a truncation of the log.
  // That would need the partitions' leaders.
  void KeepCommitEpochs() { keeps_commit_epochs_ = true; }
  // The offline partitions that ReadLogOffsets leaves unchanged. Empty with kCurrent.
  const std::set<client::TopicPartition>& skipped() const { return skipped_; }

  // The matching topics, sorted by name, without configurations and offsets. Internal topics are
  // left out.
  absl::StatusOr<std::vector<Topic>> ListTopics();

  // Fills in the configurations, and removes the topics that are being restored.
  absl::Status ReadConfigs(std::vector<Topic>& topics);

  // Both of the above, with the groups' offsets and the share groups without their configurations.
  // The groups of `earlier` are looked up even if no broker lists them.
  absl::StatusOr<std::vector<Topic>> DescribeWithGroups(const std::vector<Topic>& earlier = {});

  // Fills in the partitions' start offsets and ends.
  absl::Status ReadLogOffsets(client::Isolation isolation, std::vector<Topic>& topics);

  // client::ReadFromLeaders for all partitions of `topics`.
  absl::Status ReadFromLeaders(const std::vector<Topic>& topics, client::RepeatableRead read);

  // The groups that have members, and have offsets or assignments in `topics`.
  absl::StatusOr<std::vector<std::string>> FindActiveGroups(const std::vector<Topic>& topics);

 private:
  absl::Status ConfirmMetadata();
  absl::StatusOr<std::vector<client::GroupListing>> ListEveryGroup();
  absl::Status ReadAvailableGroupOffsets(std::vector<Topic>& topics);
  absl::Status ReadFromCoordinators(client::RepeatableRead read);

  client::Client& client_;
  const TopicMatcher matches_;
  Meter& meter_;
  const Freshness freshness_;
  bool may_describe_cluster_ = true;
  bool may_miss_groups_ = false;
  bool keeps_commit_epochs_ = false;
  std::set<client::TopicPartition> skipped_;
};

std::string LoweredOffsetText(const std::string& group, const client::TopicPartition& partition,
                              int64_t offset);

}  // namespace garam::backup
