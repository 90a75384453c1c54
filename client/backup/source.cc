#include "client/backup/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "client/backup/plan.h"
#include "client/backup/requests.h"
#include "client/core/hint.h"
#include "client/requests/groups.h"
#include "client/requests/share_groups.h"
#include "client/requests/truncation.h"
#include "common/records/restore.h"

namespace garam::backup {
namespace {

// Brokers list only the groups that they coordinate, so a partition without a leader hides groups.
// Returns false if the user may not see the leaders.
absl::StatusOr<bool> AwaitOffsetsLeaders(client::Client& client) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->push_back({{}, client::kGroupOffsetsTopic});
  const auto has_leaders = [](const kafka::MetadataResponse& response) {
    for (const auto& topic : response.topics) {
      if (std::ranges::any_of(topic.partitions, [](const auto& p) { return p.leader_id < 0; })) {
        return client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable,
                                  "a partition of __consumer_offsets has no leader");
      }
    }
    return client::ErrorOf(response);
  };
  ASSIGN_OR_RETURN(const auto metadata, client.Send<kafka::MetadataResponse>(client::Target::Any(),
                                                                             request, has_leaders));
  return client::CodeOf(client::FirstError(metadata.topics)) !=
         kafka::ErrorCode::kTopicAuthorizationFailed;
}

// Returns false if the user may not check that `groups` is complete.
absl::StatusOr<bool> ListAndCheckGroups(client::Client& client,
                                        std::vector<client::GroupListing>& groups) {
  const auto list = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(groups, client::ListGroups(client));
    return absl::OkStatus();
  };
  ASSIGN_OR_RETURN(const bool sees_leaders, AwaitOffsetsLeaders(client));
  RETURN_IF_ERROR(list());
  if (sees_leaders) return true;
  std::vector<std::string> prefixes{"garam-probe-"};
  // A prefixed ACL that covers a group also covers the ids that begin with the group's.
  if (!groups.empty()) prefixes.push_back(groups.front().id);
  for (const std::string& prefix : prefixes) {
    const absl::Status status = client::ReadWhileCoordinated(client, prefix, list);
    if (client::CodeOf(status) == kafka::ErrorCode::kGroupAuthorizationFailed) continue;
    RETURN_IF_ERROR(status);
    return true;
  }
  return false;
}

// A run with --allow-stale expects offline partitions, so it waits only for an election.
absl::Status ReadWithShortTimeout(client::Client& client, client::RepeatableRead read) {
  constexpr std::chrono::milliseconds kTimeout{10'000};
  const client::ScopedApiTimeout timeout(client, std::min(kTimeout, client.settings().api_timeout));
  return read();
}

// Null if `topics`, which are sorted by name, do not include `name`.
template <class Topics>
auto* FindByName(Topics& topics, const std::string& name) {
  const auto found = std::ranges::lower_bound(topics, name, {}, &Topic::name);
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

using LeaderEpochs = std::map<client::TopicPartition, int32_t>;

// Adds the partitions' leader epochs to `epochs`, unless it is null.
absl::StatusOr<std::vector<Topic>> ListMatchingTopics(client::Client& client,
                                                      const TopicMatcher& matches,
                                                      LeaderEpochs* epochs) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  ASSIGN_OR_RETURN(const auto metadata,
                   client.Send<kafka::MetadataResponse>(client::Target::Controller(), request));
  std::vector<Topic> listed;
  for (const auto& each : metadata.topics) {
    if (!each.name) return client::IncompleteResponse();
    if (each.is_internal || !matches(*each.name)) continue;
    if (each.partitions.empty()) {
      return ErrorAbout(*each.name, client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable));
    }
    if (each.topic_id.IsZero()) {
      return client::ErrorWithHint(fmt::format("topic {} has no topic ID", *each.name),
                                   "The source must be Garam, or Apache Kafka 3.0 or later.");
    }
    Topic& topic = listed.emplace_back(Topic{*each.name, each.topic_id});
    topic.partitions.resize(each.partitions.size());
    // A partition that is being reassigned has additional replicas.
    size_t replicas = INT16_MAX;
    for (const auto& p : each.partitions) {
      replicas = std::min(replicas, p.replica_nodes.size());
      if (epochs != nullptr) (*epochs)[{topic.name, p.partition_index}] = p.leader_epoch;
    }
    topic.replicas = std::max(static_cast<int32_t>(replicas), 1);
  }
  std::ranges::sort(listed, {}, &Topic::name);
  return listed;
}

// Lowers the offsets to where their logs were truncated, as `garam cluster recover` does. Nothing
// could do that later, because a copy has other leader epochs.
absl::Status LowerGroupOffsets(client::Client& client, const LeaderEpochs& epochs, Meter& meter,
                               std::vector<Topic>& topics) {
  for (const auto& [where, current_epoch] : epochs) {
    Topic& topic = *FindByName(topics, where.topic);
    const auto index = static_cast<size_t>(where.partition);
    if (index >= topic.partitions.size()) return client::IncompleteResponse();
    for (auto& [group, committed] : topic.partitions[index].groups) {
      const absl::StatusOr<int64_t> lowered = client::LowerToTruncation(
          client, where, committed.offset, committed.leader_epoch, current_epoch);
      if (!lowered.ok()) return ErrorAbout(where.ToString(), lowered.status());
      if (*lowered < committed.offset) meter.Warn(LoweredOffsetText(group, where, *lowered));
      committed.offset = *lowered;
    }
  }
  return absl::OkStatus();
}

absl::Status ReadOffsetsOfGroup(client::Client& client, const client::GroupListing& group,
                                std::vector<Topic>& topics) {
  const bool is_share = group.type == "Share";
  const absl::StatusOr<client::CommittedOffsets> offsets =
      is_share ? client::ListShareOffsets(client, group.id)
               : client::FetchOffsets(client, group.id);
  if (!offsets.ok()) return ErrorAbout("group " + group.id, offsets.status());
  for (const auto& [where, committed] : *offsets) {
    Topic* const topic = FindByName(topics, where.topic);
    const auto index = static_cast<size_t>(where.partition);
    if (topic == nullptr || index >= topic->partitions.size()) continue;
    Partition& partition = topic->partitions[index];
    if (is_share) {
      topic->share_groups.try_emplace(group.id);
      if (committed.offset >= 0) partition.share_starts[group.id] = committed.offset;
    } else {
      partition.groups[group.id] = {committed.offset, committed.metadata,
                                    std::max(committed.leader_epoch.value_or(0), 0)};
    }
  }
  return absl::OkStatus();
}

void ForgetCommitEpochs(std::vector<Topic>& topics) {
  for (Topic& topic : topics) {
    for (Partition& partition : topic.partitions) {
      for (auto& [group, committed] : partition.groups) committed.leader_epoch = 0;
    }
  }
}

absl::Status ReadGroupOffsets(client::Client& client,
                              const std::vector<client::GroupListing>& groups,
                              const std::vector<Topic>& earlier, std::vector<Topic>& topics) {
  std::map<std::string, std::string> unlisted_types;
  for (const std::string& id : GroupsOf(earlier)) unlisted_types[id] = "Consumer";
  for (const Topic& topic : earlier) {
    for (const auto& [id, configs] : topic.share_groups) unlisted_types[id] = "Share";
  }
  for (const client::GroupListing& group : groups) {
    RETURN_IF_ERROR(ReadOffsetsOfGroup(client, group, topics));
    unlisted_types.erase(group.id);
  }
  // A user with few rights cannot see that a coordinator is missing. Other errors
  // mean that the group is deleted or hidden.
  for (const auto& [id, type] : unlisted_types) {
    absl::Status status = ReadOffsetsOfGroup(client, {id, type, ""}, topics);
    if (kafka::IsRetriable(client::CodeOf(status))) return status;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> ListActiveGroups(
    client::Client& client, const std::vector<client::GroupListing>& groups,
    const std::vector<Topic>& topics) {
  const std::set<std::string> with_offsets = GroupsOf(topics);
  const auto reads_topics = [&](const client::GroupMember& member) {
    return std::ranges::any_of(member.assigned, [&](const client::TopicPartition& partition) {
      return FindByName(topics, partition.topic) != nullptr;
    });
  };
  std::vector<std::string> active;
  for (const client::GroupListing& listing : groups) {
    if (listing.state == "Empty") continue;
    const absl::StatusOr<client::GroupDescription> group =
        client::DescribeGroup(client, listing.id);
    if (client::CodeOf(group.status()) == kafka::ErrorCode::kGroupIdNotFound) continue;
    if (!group.ok()) return ErrorAbout("group " + listing.id, group.status());
    if (group->members.empty()) continue;
    if (with_offsets.contains(listing.id) || std::ranges::any_of(group->members, reads_topics)) {
      active.push_back(listing.id);
    }
  }
  return active;
}

}  // namespace

std::string LoweredOffsetText(const std::string& group, const client::TopicPartition& partition,
                              int64_t offset) {
  return fmt::format("group {} gets offset {} in {}, where the log was truncated after its commit",
                     group, offset, partition.ToString());
}

absl::Status Source::ConfirmMetadata() {
  if (freshness_ == Freshness::kMayBeStale || !may_describe_cluster_) return absl::OkStatus();
  absl::Status status = client::AwaitCurrentMetadata(client_);
  if (status.ok() || client::IsAuthenticationError(status)) return status;
  if (client::CodeOf(status) != kafka::ErrorCode::kClusterAuthorizationFailed) {
    return ErrorAbout("no controller confirms that the source's topics are up to date", status);
  }
  may_describe_cluster_ = false;
  meter_.Warn("cannot check that the source has a controller: that needs Describe on the cluster");
  return absl::OkStatus();
}

absl::StatusOr<std::vector<client::GroupListing>> Source::ListEveryGroup() {
  std::vector<client::GroupListing> groups;
  const absl::StatusOr<bool> is_checked = ListAndCheckGroups(client_, groups);
  if (!is_checked.ok()) return ErrorAbout("cannot list all groups", is_checked.status());
  if (!*is_checked) {
    may_miss_groups_ = true;
    meter_.Warn(
        "cannot check that all groups are listed: that needs Describe on __consumer_offsets");
  }
  return groups;
}

absl::Status Source::ReadAvailableGroupOffsets(std::vector<Topic>& topics) {
  const auto skip_if_unavailable = [this](const char* what,
                                          const absl::Status& status) -> absl::Status {
    if (!kafka::IsRetriable(client::CodeOf(status))) return status;
    meter_.Warn(fmt::format("skipping the offsets of {}: {}", what, std::string(status.message())));
    return absl::OkStatus();
  };
  auto groups = ListEveryGroup();
  if (!groups.ok()) {
    const absl::Status cause = groups.status();
    groups = client::ListGroups(client_);
    RETURN_IF_ERROR(
        skip_if_unavailable(groups.ok() ? "groups without a coordinator" : "all groups", cause));
    if (!groups.ok()) return absl::OkStatus();
  }
  for (const client::GroupListing& group : *groups) {
    RETURN_IF_ERROR(skip_if_unavailable("one group", ReadOffsetsOfGroup(client_, group, topics)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Topic>> Source::ListTopics() {
  RETURN_IF_ERROR(ConfirmMetadata());
  return ListMatchingTopics(client_, matches_, /*epochs=*/nullptr);
}

absl::Status Source::ReadConfigs(std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const auto configs, DescribeTopicConfigs(client_, topics));
  for (Topic& topic : std::exchange(topics, {})) {
    const auto found = configs.find(topic.name);
    if (found == configs.end()) {
      return ErrorAbout(topic.name, client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition));
    }
    if (!RestoreIdIn(found->second.own).empty()) {
      meter_.Warn(fmt::format("skipping topic {}, which is being restored", topic.name));
      continue;
    }
    KeepPortableConfigs(found->second.own, found->second.defaults, topic);
    topics.push_back(std::move(topic));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Topic>> Source::DescribeWithGroups(const std::vector<Topic>& earlier) {
  std::vector<Topic> with_groups;
  const auto read = [&]() -> absl::Status {
    RETURN_IF_ERROR(ConfirmMetadata());
    LeaderEpochs epochs;
    ASSIGN_OR_RETURN(with_groups, ListMatchingTopics(client_, matches_, &epochs));
    if (freshness_ == Freshness::kMayBeStale) return ReadAvailableGroupOffsets(with_groups);
    ASSIGN_OR_RETURN(const auto groups, ListEveryGroup());
    RETURN_IF_ERROR(ReadGroupOffsets(client_, groups, earlier, with_groups));
    if (keeps_commit_epochs_) return absl::OkStatus();
    return LowerGroupOffsets(client_, epochs, meter_, with_groups);
  };
  RETURN_IF_ERROR(ReadFromCoordinators(read));
  if (!keeps_commit_epochs_) ForgetCommitEpochs(with_groups);
  // The offsets may depend on output in a topic or partition that was created in the meantime.
  ASSIGN_OR_RETURN(std::vector<Topic> topics, ListTopics());
  for (Topic& topic : topics) {
    Topic* const before = FindByName(with_groups, topic.name);
    if (before == nullptr || before->id != topic.id) continue;
    before->partitions.resize(topic.partitions.size());
    topic.partitions = std::move(before->partitions);
    topic.share_groups = std::move(before->share_groups);
  }
  RETURN_IF_ERROR(ReadConfigs(topics));
  return topics;
}

absl::Status Source::ReadLogOffsets(client::Isolation isolation, std::vector<Topic>& topics) {
  Positions starts;
  Positions ends;
  auto* const skipped = freshness_ == Freshness::kMayBeStale ? &skipped_ : nullptr;
  const auto read = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(starts, ListPositions(client_, topics, client::kEarliest,
                                           client::Isolation::kReadUncommitted, skipped));
    ASSIGN_OR_RETURN(ends, ListPositions(client_, topics, client::kLatest, isolation, skipped));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(ReadFromLeaders(topics, read));
  for (size_t topic = 0; topic < topics.size(); ++topic) {
    for (size_t i = 0; i < topics[topic].partitions.size(); ++i) {
      const client::TopicPartition each{topics[topic].name, static_cast<int32_t>(i)};
      if (skipped_.contains(each)) {
        meter_.Warn(fmt::format("skipping partition {}, which is offline", each.ToString()));
        continue;
      }
      Partition& partition = topics[topic].partitions[i];
      partition.start_offset = starts[topic][i].offset;
      partition.end.offset = std::max(ends[topic][i].offset, partition.start_offset);
    }
  }
  return absl::OkStatus();
}

absl::Status Source::ReadFromLeaders(const std::vector<Topic>& topics,
                                     client::RepeatableRead read) {
  if (freshness_ == Freshness::kMayBeStale) return ReadWithShortTimeout(client_, read);
  std::set<client::TopicPartition> partitions;
  for (const Topic& topic : topics) {
    for (int32_t i = 0; i < std::ssize(topic.partitions); ++i) partitions.insert({topic.name, i});
  }
  return client::ReadFromLeaders(client_, partitions, read);
}

absl::Status Source::ReadFromCoordinators(client::RepeatableRead read) {
  return freshness_ == Freshness::kMayBeStale ? ReadWithShortTimeout(client_, read)
                                              : client::ReadFromCoordinators(client_, read);
}

absl::StatusOr<std::vector<std::string>> Source::FindActiveGroups(
    const std::vector<Topic>& topics) {
  std::vector<std::string> active;
  const auto read = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(const auto groups, ListEveryGroup());
    ASSIGN_OR_RETURN(active, ListActiveGroups(client_, groups, topics));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(ReadFromCoordinators(read));
  return active;
}

}  // namespace garam::backup
