#include "client/backup/destination.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "client/backup/batches.h"
#include "client/backup/plan.h"
#include "client/backup/share_groups.h"
#include "client/core/hint.h"
#include "client/requests/configs.h"
#include "client/requests/groups.h"
#include "common/crc32c.h"
#include "common/records/restore.h"
#include "common/text/numbers.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"

namespace garam::backup {
namespace {

constexpr int32_t kControllerTimeoutMs = 10'000;
constexpr std::string_view kOpeningMark = ",opening=";

using Leaders = std::map<std::string, std::map<int32_t, int32_t>>;

// The leader of each partition, as one broker knows it.
absl::StatusOr<Leaders> ReadLeaders(client::Client& client, const std::vector<Topic>& topics) {
  std::vector<std::string> names;
  for (const Topic& topic : topics) names.push_back(topic.name);
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  Leaders leaders;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      leaders[*topic.name][partition.partition_index] = partition.leader_id;
    }
  }
  return leaders;
}

// For requests that may have been carried out by an earlier attempt or by another run.
absl::Status Ignoring(kafka::ErrorCode code, const absl::Status& status) {
  return client::CodeOf(status) == code ? absl::OkStatus() : status;
}

absl::Status AlterTopic(client::Client& client, const Topic& topic,
                        const std::vector<client::ConfigChange>& changes) {
  const absl::Status status =
      client::AlterConfigs(client, {client::ResourceType::kTopic, topic.name}, changes);
  return status.ok() ? status : ErrorAbout(topic.name, status);
}

// A cluster with a broker of an earlier release lacks the level of some configurations.
bool IsRejectedConfig(const absl::Status& status) {
  const kafka::ErrorCode code = client::CodeOf(status);
  return code == kafka::ErrorCode::kInvalidConfig || code == kafka::ErrorCode::kUnsupportedVersion;
}

// The order in which single changes are valid: the local retention must not exceed the total one.
int StageOfChange(const client::ConfigChange& change) {
  if (change.name == kTieringConfig) return 1;
  return DependsOnTiering(change.name) ? 2 : 0;
}

}  // namespace

Destination::Destination(client::Client& client, client::Network& network, Meter& meter,
                         DestinationOptions options)
    : client_(client),
      network_(network),
      meter_(meter),
      options_(std::move(options)),
      sender_(client.settings(), network) {}

absl::Status Destination::CheckSupported() {
  ASSIGN_OR_RETURN(const bool is_supported,
                   client_.Supports(client::Target::Any(), kafka::ApiKey::kRestoreRecords));
  if (is_supported) return absl::OkStatus();
  return client::ErrorWithHint("the destination cluster cannot restore records at their offsets",
                               "--brokers must name a cluster of Garam 0.2.0 or later.");
}

absl::Status Destination::Inspect(const std::vector<Topic>& topics) {
  RETURN_IF_ERROR(CheckSupported());
  ASSIGN_OR_RETURN(existing_, DescribeTopicConfigs(client_, topics));
  return absl::OkStatus();
}

std::string Destination::OwnId(const Topic& topic) const {
  const auto found = existing_.find(topic.name);
  if (found == existing_.end()) return "";
  const std::string id = RestoreIdIn(found->second.own);
  return id.substr(0, id.find(kOpeningMark)) == RestoreIdOf(topic, options_.until_ms) ? id : "";
}

std::string Destination::OpeningId(const Topic& topic, std::string_view source_state) const {
  return fmt::format("{}{}{:08x}{}{}", RestoreIdOf(topic, options_.until_ms), kOpeningMark,
                     Crc32c(options_.selection),
                     source_state.empty() ? "" : ",source=", source_state);
}

bool Destination::HasOpeningMark(const Topic& topic) const {
  return OwnId(topic).starts_with(OpeningId(topic));
}

bool Destination::IsOpen(const Topic& topic) const {
  const auto found = existing_.find(topic.name);
  return found != existing_.end() && RestoreIdIn(found->second.own).empty();
}

std::string Destination::ListOpen(const std::vector<Topic>& topics) const {
  std::string names;
  for (const Topic& topic : topics) {
    if (IsOpen(topic)) names += (names.empty() ? "" : ", ") + topic.name;
  }
  return names;
}

bool Destination::IsBeingOpened(const std::vector<Topic>& topics) const {
  return std::ranges::any_of(topics, [&](const Topic& t) { return HasOpeningMark(t); }) &&
         std::ranges::any_of(topics, [&](const Topic& t) { return IsOpen(t); });
}

bool Destination::HasMarkOfAnyRun(const std::vector<Topic>& topics) const {
  return std::ranges::any_of(topics,
                             [&](const Topic& t) { return OwnId(t).contains(kOpeningMark); });
}

SourceChange Destination::ChangeSinceOpening(const std::vector<Topic>& topics,
                                             std::string_view source_state) const {
  const auto is_marked_with = [&](std::string_view state) {
    return std::ranges::any_of(topics,
                               [&](const Topic& t) { return OwnId(t) == OpeningId(t, state); });
  };
  if (is_marked_with(source_state)) return SourceChange::kNone;
  return is_marked_with("") ? SourceChange::kUnknown : SourceChange::kChanged;
}

absl::StatusOr<std::optional<client::TopicPartition>> Destination::FindShorter(
    const std::vector<Topic>& topics, const Positions& ends) {
  ASSIGN_OR_RETURN(Leaders leaders, ReadLeaders(client_, topics));
  for (const Topic& topic : topics) {
    const size_t count = leaders[topic.name].size();
    if (count < topic.partitions.size()) {
      return client::TopicPartition{topic.name, static_cast<int32_t>(count)};
    }
  }
  ASSIGN_OR_RETURN(const Positions actual, ListPositions(client_, topics, client::kLatest));
  return FirstBelow(topics, actual, ends);
}

absl::Status Destination::CheckOwned(const Topic& topic) const {
  if (!OwnId(topic).empty()) return absl::OkStatus();
  if (IsOpen(topic)) {
    return client::WithHint(
        absl::AlreadyExistsError(
            fmt::format("topic {} already exists, and is never overwritten", topic.name)),
        "If an earlier run has copied this topic, nothing is left to do for it. Run the command "
        "again, and leave out the open topics with --topic. If the topic is not a copy and no "
        "producer has written to it, you can delete it from the destination cluster first. A "
        "restore can also use --rename.");
  }
  const std::string id = RestoreIdIn(existing_.at(topic.name).own);
  if (id.starts_with(topic.id.ToString()) &&
      (topic.missing_checksum != 0 || id.contains(kMissingPart))) {
    return client::ErrorWithHint(
        fmt::format("the missing objects of topic {} have changed since its restore began",
                    topic.name),
        "Delete the topic from the destination cluster, and run the command again.");
  }
  return client::ErrorWithHint(
      fmt::format("topic {} is being restored from another topic or to another time", topic.name),
      "Finish that run with its own options, or delete the topic from the destination cluster.");
}

absl::Status Destination::Create(const Topic& topic, int32_t brokers) {
  const std::string id = RestoreIdOf(topic, options_.until_ms);
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kControllerTimeoutMs;
  auto& created = request.topics.emplace_back();
  created.name = topic.name;
  created.num_partitions = static_cast<int32_t>(topic.partitions.size());
  created.replication_factor =
      static_cast<int16_t>(options_.replicas.value_or(std::min(topic.replicas, brokers)));
  if (!options_.replicas && topic.replicas > brokers) {
    meter_.Warn(fmt::format(
        "topic {} gets replication factor {} instead of {}, because there are no more brokers",
        topic.name, brokers, topic.replicas));
  }
  created.configs.push_back({kRestoreIdConfig, id});
  for (const auto& [key, value] : options_.overrides) created.configs.push_back({key, value});
  const auto response = client_.Send<kafka::CreateTopicsResponse>(
      client::Target::Controller(), request,
      [](const auto& reply) { return client::FirstError(reply.topics); });
  const absl::Status status = Ignoring(kafka::ErrorCode::kTopicAlreadyExists, response.status());
  return status.ok() ? status : ErrorAbout(topic.name, status);
}

absl::Status Destination::CreateMissing(const std::vector<Topic>& topics) {
  std::vector<Topic> missing;
  for (const Topic& topic : topics) {
    if (existing_.contains(topic.name)) {
      RETURN_IF_ERROR(CheckOwned(topic));
    } else {
      missing.push_back(topic);
    }
  }
  if (missing.empty()) return absl::OkStatus();
  const std::vector<std::string> no_topics;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client_.Metadata(&no_topics));
  for (const Topic& topic : missing) {
    RETURN_IF_ERROR(Create(topic, static_cast<int32_t>(cluster.brokers.size())));
  }
  ASSIGN_OR_RETURN(auto created, DescribeTopicConfigs(client_, missing));
  existing_.merge(created);
  for (const Topic& topic : missing) {
    if (!existing_.contains(topic.name)) {
      return ErrorAbout(topic.name, client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition));
    }
    // Another client may have created the topic first.
    RETURN_IF_ERROR(CheckOwned(topic));
  }
  return absl::OkStatus();
}

absl::Status Destination::AddPartitions(const Topic& topic) {
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = kControllerTimeoutMs;
  auto& grown = request.topics.emplace_back();
  grown.name = topic.name;
  grown.count = static_cast<int32_t>(topic.partitions.size());
  grown.assignments.reset();
  const auto response = client_.Send<kafka::CreatePartitionsResponse>(
      client::Target::Controller(), request,
      [](const auto& reply) { return client::FirstError(reply.results); });
  const absl::Status status = Ignoring(kafka::ErrorCode::kInvalidPartitions, response.status());
  return status.ok() ? status : ErrorAbout(topic.name, status);
}

absl::Status Destination::UpdateConfigs(const Topic& topic) {
  TopicConfigs& current = existing_.at(topic.name);
  std::vector<client::ConfigChange> changes;
  for (const auto& [key, value] :
       PlanConfigChanges(topic, options_.overrides, current.own, current.defaults)) {
    if (!rejected_.contains({topic.name, key, value.value_or("")})) changes.push_back({key, value});
  }
  if (changes.empty()) return absl::OkStatus();
  const absl::Status together = AlterTopic(client_, topic, changes);
  if (!IsRejectedConfig(together)) RETURN_IF_ERROR(together);
  std::ranges::stable_sort(changes, {}, StageOfChange);
  for (const auto& [key, value] : changes) {
    // The cluster would accept the key, and could not be rolled back afterwards.
    if (!together.ok() && DependsOnTiering(key) && !options_.overrides.contains(key) &&
        rejected_.contains({topic.name, kTieringConfig, "true"})) {
      rejected_.insert({topic.name, key, value.value_or("")});
      meter_.Warn(fmt::format("skipping {}={}, because topic {} is not tiered", key,
                              value.value_or(""), topic.name));
      continue;
    }
    absl::Status status = together;
    if (!status.ok()) status = AlterTopic(client_, topic, {{key, value}});
    if (status.ok()) {
      current.own.erase(key);
      if (value) current.own[key] = *value;
      continue;
    }
    if (options_.overrides.contains(key) || !IsRejectedConfig(status)) return status;
    rejected_.insert({topic.name, key, value.value_or("")});
    meter_.Warn(fmt::format("skipping {}={}, which Garam rejects for {}", key, value.value_or(""),
                            std::string(status.message())));
  }
  return absl::OkStatus();
}

absl::StatusOr<Positions> Destination::Prepare(const std::vector<Topic>& topics) {
  RETURN_IF_ERROR(CreateMissing(topics));
  ASSIGN_OR_RETURN(Leaders leaders, ReadLeaders(client_, topics));
  for (const Topic& topic : topics) {
    RETURN_IF_ERROR(UpdateConfigs(topic));
    if (leaders[topic.name].size() < topic.partitions.size()) RETURN_IF_ERROR(AddPartitions(topic));
  }
  return ListPositions(client_, topics, client::kLatest);
}

std::string Destination::ConfigOf(const Topic& topic, const std::string& key) const {
  const TopicConfigs& configs = existing_.at(topic.name);
  if (configs.own.contains(key)) return configs.own.at(key);
  return configs.defaults.contains(key) ? configs.defaults.at(key) : "";
}

bool Destination::HasUploadsDisabled(const Topic& topic) const {
  return absl::EqualsIgnoreCase(ConfigOf(topic, kTieringConfig), "true") &&
         absl::EqualsIgnoreCase(ConfigOf(topic, "remote.log.copy.disable"), "true");
}

bool Destination::Compacts(const Topic& topic) const {
  return ConfigOf(topic, "cleanup.policy").contains("compact");
}

int64_t Destination::RetainedSinceMs(const Topic& topic) const {
  int64_t retention_ms = -1;
  const bool deletes = ConfigOf(topic, "cleanup.policy").contains("delete") &&
                       ParseNumber(ConfigOf(topic, "retention.ms"), retention_ms) &&
                       retention_ms >= 0;
  const auto elapsed = std::chrono::floor<client::milliseconds>(network_.Now() - created_at_);
  return deletes ? std::max<int64_t>(options_.now_ms + elapsed.count() - retention_ms, 0) : 0;
}

void Destination::WarnOfOldRecords(const Topic& topic, const Chunk& chunk) {
  const int64_t since_ms = RetainedSinceMs(topic);
  if (since_ms == 0 || !HasBatchBefore(chunk, since_ms)) return;
  meter_.Warn(fmt::format(
      "topic {} has records that are older than its retention.ms={}, so the destination may delete "
      "them at any time; to keep them, delete the copy and run the command with --config "
      "retention.ms=-1",
      topic.name, ConfigOf(topic, "retention.ms")));
}

absl::Status Destination::Write(const std::vector<Topic>& topics,
                                absl::FunctionRef<absl::Status(ChunkSink)> read) {
  ASSIGN_OR_RETURN(Leaders leaders, ReadLeaders(client_, topics));
  const auto send = [&](const Chunk& chunk) {
    const Topic& topic = topics[chunk.topic];
    WarnOfOldRecords(topic, chunk);
    return sender_.Add(topic.name, OwnId(topic), leaders[topic.name][chunk.partition], chunk);
  };
  // A chunk without batches is joined to the next one, whose timestamp its gap then gets.
  std::map<std::pair<size_t, int32_t>, Chunk> gaps;
  absl::Status status = read([&](Chunk& chunk) {
    const std::pair key(chunk.topic, chunk.partition);
    if (const auto gap = gaps.extract(key)) chunk.from = gap.mapped().from;
    if (!chunk.batches.empty()) return send(chunk);
    gaps[key] = chunk;
    return absl::OkStatus();
  });
  for (const auto& [key, gap] : gaps) {
    if (status.ok()) status = send(gap);
  }
  status.Update(sender_.Flush());
  RETURN_IF_ERROR(status);
  RestoreParts starts;
  for (const Topic& topic : topics) {
    for (int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
      const int64_t start = topic.partitions[static_cast<size_t>(i)].start_offset;
      if (start > 0) starts[{topic.name, i}] = {OwnId(topic), "", start};
    }
  }
  return FirstFailure(SendRestoreParts(client_, std::move(starts)));
}

absl::Status Destination::CommitGroups(const std::vector<Topic>& topics, const Positions& ends) {
  // An unclean election or a recovery can have removed acknowledged batches.
  ASSIGN_OR_RETURN(const Positions actual, ListPositions(client_, topics, client::kLatest));
  if (const auto shorter = FirstBelow(topics, actual, ends)) {
    return client::ErrorWithHint(
        fmt::format("{}: the destination has lost records that were copied", shorter->ToString()),
        "Run the command again; it copies them again.");
  }
  std::map<std::string, client::CommittedOffsets> groups;
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < topics[t].partitions.size(); ++i) {
      for (const auto& [id, saved] : topics[t].partitions[i].groups) {
        // The source's leader epochs mean nothing in this cluster.
        groups[id][{topics[t].name, static_cast<int32_t>(i)}] = {
            std::min(saved.offset, ends[t][i].offset), std::nullopt, saved.metadata};
      }
    }
  }
  for (const auto& [id, offsets] : groups) {
    const absl::Status status = client::CommitFullOffsets(client_, id, offsets);
    if (client::CodeOf(status) == kafka::ErrorCode::kUnknownMemberId) return GroupHasMembers(id);
    if (!status.ok()) return ErrorAbout("group " + id, status);
  }
  for (const auto& [id, group] : PlanShareGroups(topics, ends)) {
    RETURN_IF_ERROR(RestoreShareGroup(client_, id, group, meter_));
  }
  return absl::OkStatus();
}

absl::Status Destination::SetId(const Topic& topic, std::optional<std::string> id) {
  return AlterTopic(client_, topic, {{kRestoreIdConfig, std::move(id)}});
}

absl::Status Destination::Open(const std::vector<Topic>& topics, std::string_view source_state) {
  std::vector<const Topic*> closed;
  for (const Topic& topic : topics) {
    if (!OwnId(topic).empty()) closed.push_back(&topic);
  }
  if (closed.empty()) return absl::OkStatus();
  // One topic carries a mark that everything has been copied. It is opened last.
  std::ranges::stable_partition(closed, [&](const Topic* t) { return !HasOpeningMark(*t); });
  const Topic& last = *closed.back();
  const std::string marked_id = OpeningId(last, source_state);
  if (OwnId(last) != marked_id) RETURN_IF_ERROR(SetId(last, marked_id));
  RestoreParts probes;
  for (const Topic* topic : closed) {
    RETURN_IF_ERROR(SetId(*topic, std::nullopt));
    for (int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      probes[{topic->name, i}] = {topic == &last ? marked_id : OwnId(*topic)};
    }
  }
  AwaitOpen(std::move(probes));
  for (const Topic& topic : topics) {
    if (IsOpen(topic) || !OwnId(topic).empty()) continue;
    return client::ErrorWithHint(
        fmt::format("the topics of an earlier run are open now, but it did not copy topic {}",
                    topic.name),
        "Copy that topic separately, with --topic.");
  }
  return absl::OkStatus();
}

// A leader learns of the change a little later than the controller, and rejects producers with an
// error that they do not retry.
void Destination::AwaitOpen(RestoreParts probes) {
  constexpr client::milliseconds kProbeInterval{20};
  const client::Time deadline = network_.Now() + client::milliseconds(kControllerTimeoutMs);
  while (true) {
    for (const auto& [partition, status] : SendRestoreParts(client_, probes)) {
      if (client::CodeOf(status) == kafka::ErrorCode::kPolicyViolation) probes.erase(partition);
    }
    if (probes.empty()) return;
    if (network_.Now() >= deadline) break;
    network_.Pause(kProbeInterval);
  }
  meter_.Warn(fmt::format("the topics are open, but the leader of {} has not confirmed it yet",
                          probes.begin()->first.ToString()));
}

}  // namespace garam::backup
