#include "cli/backup/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/backup/plan.h"
#include "cli/backup/requests.h"
#include "cli/client/groups.h"
#include "cli/client/hint.h"
#include "cli/client/share_groups.h"
#include "common/restore.h"

namespace garam::backup {
namespace {

// Brokers list only the groups that they coordinate, so a partition without a leader hides groups.
absl::StatusOr<std::vector<client::GroupListing>> ListEveryGroup(client::Client& client) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->push_back({{}, "__consumer_offsets"});
  const auto has_leaders = [](const kafka::MetadataResponse& response) {
    for (const auto& topic : response.topics) {
      if (std::ranges::any_of(topic.partitions, [](const auto& p) { return p.leader_id < 0; })) {
        return client::KafkaError(
            kafka::ErrorCode::kLeaderNotAvailable,
            "cannot list all groups: a partition of __consumer_offsets has no leader");
      }
    }
    return client::ErrorOf(response);
  };
  RETURN_IF_ERROR(
      client.Send<kafka::MetadataResponse>(client::Target::Any(), request, has_leaders).status());
  return client::ListGroups(client);
}

// Null if `topics`, which are sorted by name, do not include `name`.
template <class Topics>
auto* FindByName(Topics& topics, const std::string& name) {
  const auto found = std::ranges::lower_bound(topics, name, {}, &Topic::name);
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

}  // namespace

absl::StatusOr<std::vector<Topic>> DescribeSourceTopics(client::Client& client,
                                                        const TopicMatcher& matches, Meter& meter) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
  std::vector<Topic> listed;
  for (const auto& each : metadata.topics) {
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
    for (const auto& p : each.partitions) replicas = std::min(replicas, p.replica_nodes.size());
    topic.replicas = std::max(static_cast<int32_t>(replicas), 1);
  }
  std::ranges::sort(listed, {}, &Topic::name);
  ASSIGN_OR_RETURN(const auto configs, DescribeTopicConfigs(client, listed));
  std::vector<Topic> topics;
  for (Topic& topic : listed) {
    const auto found = configs.find(topic.name);
    if (found == configs.end()) {
      return ErrorAbout(topic.name, client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition));
    }
    if (!RestoreIdIn(found->second.own).empty()) {
      meter.Warn(fmt::format("skipping topic {}, which is being restored", topic.name));
      continue;
    }
    KeepPortableConfigs(found->second.own, found->second.defaults, topic);
    topics.push_back(std::move(topic));
  }
  return topics;
}

absl::Status ReadGroupOffsets(client::Client& client, std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const auto groups, ListEveryGroup(client));
  for (const client::GroupListing& group : groups) {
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
        partition.groups[group.id] = {committed.offset, committed.metadata};
      }
    }
  }
  return absl::OkStatus();
}

absl::Status ReadLogOffsets(client::Client& client, client::Isolation isolation,
                            std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const Positions starts, ListPositions(client, topics, client::kEarliest));
  ASSIGN_OR_RETURN(const Positions ends, ListPositions(client, topics, client::kLatest, isolation));
  for (size_t topic = 0; topic < topics.size(); ++topic) {
    for (size_t i = 0; i < topics[topic].partitions.size(); ++i) {
      Partition& partition = topics[topic].partitions[i];
      partition.start_offset = starts[topic][i].offset;
      partition.end.offset = std::max(ends[topic][i].offset, partition.start_offset);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> FindActiveGroups(client::Client& client,
                                                          const std::vector<Topic>& topics) {
  const std::set<std::string> with_offsets = GroupsOf(topics);
  const auto reads_topics = [&](const client::GroupMember& member) {
    return std::ranges::any_of(member.assigned, [&](const client::TopicPartition& partition) {
      return FindByName(topics, partition.topic) != nullptr;
    });
  };
  ASSIGN_OR_RETURN(const auto groups, ListEveryGroup(client));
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

}  // namespace garam::backup
