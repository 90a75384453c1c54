// garam topic.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <ostream>

#include "absl/strings/match.h"
#include "cli/garam/cluster/controller.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "cli/garam/settings.h"
#include "cli/shared/few_brokers.h"
#include "client/admin/cluster_view.h"
#include "client/admin/tier_offsets.h"
#include "client/admin/topic_changes.h"
#include "client/requests/offsets.h"
#include "common/status.h"
#include "proto/kafka/delete_topics.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

absl::StatusOr<int> ListTopics(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(*client));
  ASSIGN_OR_RETURN(const client::ReadOnlyState read_only, client::DescribeReadOnly(*client));
  ASSIGN_OR_RETURN(const admin::Moving moving, admin::ReadMovingForCounts(*client, topics));
  Table table({"topic", "partitions", "replicas", "leaderless", "under_replicated", "read_only"});
  for (const admin::Topic& topic : topics) {
    if (admin::IsShownAsInternal(topic) && !session.options().Has("internal")) continue;
    const admin::PartitionCounts counts = admin::CountPartitions(topic, read_only, moving);
    const size_t replicas = admin::ReplicationFactorOf(topic, moving);
    table.Add(
        {*topic.name,
         counts.partitions,
         replicas,
         {counts.leaderless, counts.leaderless > 0 ? Colour::kBad : Colour::kNone},
         {counts.under_replicated, counts.under_replicated > 0 ? Colour::kWarning : Colour::kNone},
         {counts.read_only, counts.read_only > 0 ? Colour::kBad : Colour::kNone}});
  }
  if (read_only.partitions.empty()) table.HideLastColumn();
  if (table.is_empty() && !admin::MayDescribeAnyTopic(*client).value_or(true)) {
    session.Print(table, "There is no topic that your user may describe.");
    return 0;
  }
  // A broker that is cut off from the majority misses new topics, and sees no leaders.
  const bool may_be_cut_off = table.is_empty() || !read_only.partitions.empty() ||
                              !admin::PartitionsWithoutLeader(topics, {}).empty();
  const bool is_current = !may_be_cut_off || ConfirmController(session, *client, -1).has_value();
  session.Print(table, is_current
                           ? "There are no topics yet. Create one with `garam topic create TOPIC`."
                           : "This broker knows no topics.");
  return 0;
}

absl::Status CreateOne(Session& session, client::Client& client,
                       const std::vector<client::ConfigChange>& configs, const std::string& name) {
  const Options& options = session.options();
  const auto response = admin::CreateTopic(
      client, {name, static_cast<int32_t>(options.Number("partitions").value_or(-1)),
               static_cast<int32_t>(options.Number("replicas").value_or(-1)), configs});
  if (client::CodeOf(response.status()) == kafka::ErrorCode::kTopicAlreadyExists &&
      options.Has("if-not-exists")) {
    session.Print(fmt::format("Topic {} already exists.", name),
                  {{"topic", name}, {"created", false}});
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(response.status());
  const admin::TopicSize& created = *response;
  if (created.partitions < 0) {  // The user may not describe the topic's settings.
    session.Print(
        fmt::format("Created topic {}.", name),
        {{"topic", name}, {"created", true}, {"partitions", nullptr}, {"replicas", nullptr}});
    return absl::OkStatus();
  }
  session.Print(fmt::format("Created topic {}: {}, {}.", name,
                            Counted(static_cast<size_t>(created.partitions), "partition"),
                            Counted(static_cast<size_t>(created.replicas), "replica")),
                {{"topic", name},
                 {"created", true},
                 {"partitions", created.partitions},
                 {"replicas", created.replicas}});
  const std::string warning = FewBrokersWarning(client, name, created.replicas);
  if (!warning.empty()) session.invocation().err << "hint: " << warning << "\n";
  return absl::OkStatus();
}

absl::StatusOr<int> Create(Session& session) {
  ASSIGN_OR_RETURN(const std::vector<client::ConfigChange> configs,
                   ParseChanges(session.options().Texts("config"), {}));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  return session.ForEach(session.words(), [&](const std::string& name) {
    return CreateOne(session, *client, configs, name);
  });
}

boost::json::value NodeIdOrNull(int32_t node) {
  return node < 0 ? boost::json::value() : boost::json::value(node);
}

bool EnablesTiering(const client::Config& setting) {
  return setting.name == "remote.storage.enable" &&
         absl::EqualsIgnoreCase(setting.value.value_or(""), "true");
}

// Appends the numbers of offsets that are only remote, both remote and local, and only local.
void AddTierCells(const std::map<client::TopicPartition, admin::TierOffsets>& tiers,
                  const client::OffsetsAt& starts, const client::OffsetsAt& ends,
                  const client::TopicPartition& partition, std::vector<Cell>& row) {
  const auto found = tiers.find(partition);
  if (found == tiers.end() || !ends.at(partition).ok()) {
    for (int i = 0; i < 3; ++i) row.emplace_back(nullptr);
    return;
  }
  const auto [local_start, uploaded_end] = found->second;
  row.emplace_back(local_start - *starts.at(partition));
  row.emplace_back(uploaded_end - local_start);
  row.emplace_back(std::max<int64_t>(*ends.at(partition) - uploaded_end, 0));
}

// The partitions of `topic`. Only partitions that have a leader show offsets.
Table PartitionsOfTopic(client::Client& client, const admin::Topic& topic,
                        const client::ReadOnlyState& read_only, bool is_tiered) {
  std::vector<client::TopicPartition> led;
  for (const auto& partition : topic.partitions) {
    if (partition.leader_id >= 0) led.push_back({*topic.name, partition.partition_index});
  }
  const client::OffsetsAt starts = client::ListOffsets(client, led, client::kEarliest);
  std::map<client::TopicPartition, admin::TierOffsets> tiers;
  if (is_tiered) tiers = admin::ListTierOffsets(client, starts);
  const client::OffsetsAt ends = client::ListOffsets(client, led, client::kLatest);
  const auto offset = [&](const client::OffsetsAt& offsets, int32_t partition) {
    const auto found = offsets.find({*topic.name, partition});
    const bool is_known = found != offsets.end() && found->second.ok();
    return is_known ? boost::json::value(*found->second) : boost::json::value();
  };
  auto partitions = topic.partitions;
  std::sort(partitions.begin(), partitions.end(),
            [](const auto& a, const auto& b) { return a.partition_index < b.partition_index; });
  std::vector<std::string> columns{"partition", "leader",       "replicas",
                                   "in_sync",   "start_offset", "end_offset"};
  if (is_tiered) columns.insert(columns.end(), {"remote_only", "both", "local_only"});
  columns.emplace_back("read_only");
  Table table(std::move(columns));
  for (const auto& partition : partitions) {
    const int32_t index = partition.partition_index;
    const bool is_in_sync = partition.isr_nodes.size() == partition.replica_nodes.size();
    const bool is_read_only = read_only.partitions.contains({*topic.name, index});
    std::vector<Cell> row{
        index,
        {NodeIdOrNull(partition.leader_id), partition.leader_id < 0 ? Colour::kBad : Colour::kNone},
        ListOf(partition.replica_nodes),
        {ListOf(partition.isr_nodes), is_in_sync ? Colour::kNone : Colour::kWarning},
        offset(starts, index),
        offset(ends, index)};
    if (is_tiered) AddTierCells(tiers, starts, ends, {*topic.name, index}, row);
    row.emplace_back(is_read_only, is_read_only ? Colour::kBad : Colour::kNone);
    table.Add(std::move(row));
  }
  if (read_only.partitions.empty()) table.HideLastColumn();
  return table;
}

absl::Status DescribeTopic(Session& session, client::Client& client, const admin::Topic& topic) {
  constexpr int8_t kTopicConfigSource = 1;
  auto described = client::DescribeConfigs(client, {client::ResourceType::kTopic, *topic.name});
  const bool are_hidden =
      client::CodeOf(described.status()) == kafka::ErrorCode::kTopicAuthorizationFailed;
  if (are_hidden) {
    session.PrintNote(fmt::format(
        "The settings of {} are left out, because your user lacks describe-configs on the topic.",
        *topic.name));
    described = std::vector<client::Config>();
  }
  ASSIGN_OR_RETURN(const std::vector<client::Config> settings, std::move(described));
  ASSIGN_OR_RETURN(const client::ReadOnlyState read_only,
                   client::DescribeReadOnly(client, {*topic.name}));
  const Table table =
      PartitionsOfTopic(client, topic, read_only, std::ranges::any_of(settings, EnablesTiering));
  boost::json::object own;
  std::string text = fmt::format("{}  {}\n", session.terminal().Paint(*topic.name, Colour::kBold),
                                 topic.topic_id.ToString());
  for (const client::Config& setting : settings) {
    if (setting.config_source != kTopicConfigSource) continue;
    own[setting.name] = setting.value.value_or("");
    text +=
        fmt::format("{}={}\n", setting.name, session.terminal().Escape(setting.value.value_or("")));
  }
  if (!read_only.partitions.empty()) {
    text += session.terminal().Paint(read_only.Text(), Colour::kBad) + "\n";
  }
  boost::json::value config;
  if (!are_hidden) config = std::move(own);
  session.PrintParagraph(text + table.Text(session.terminal()), {{"topic", *topic.name},
                                                                 {"id", topic.topic_id.ToString()},
                                                                 {"config", config},
                                                                 {"partitions", table.Json()}});
  return absl::OkStatus();
}

absl::StatusOr<int> DescribeTopics(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(*client));
  return session.ForEach(session.words(), [&](const std::string& name) -> absl::Status {
    ASSIGN_OR_RETURN(const admin::Topic topic, admin::FindTopic(*client, topics, name));
    return DescribeTopic(session, *client, topic);
  });
}

absl::StatusOr<int> Alter(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(const std::vector<client::ConfigChange> changes,
                   ParseChanges(options.Texts("set"), options.Texts("unset")));
  const auto partitions = options.Number("partitions");
  if (!partitions && changes.empty()) {
    return ErrorWithHint("no change was specified", "Add --partitions, --set or --unset.");
  }
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(*client));
  return session.ForEach(session.words(), [&](const std::string& name) -> absl::Status {
    RETURN_IF_ERROR(admin::FindTopic(*client, topics, name).status());
    if (!changes.empty()) {
      RETURN_IF_ERROR(client::AlterConfigs(*client, {client::ResourceType::kTopic, name}, changes));
    }
    if (partitions) {
      RETURN_IF_ERROR(admin::AddPartitions(*client, name, static_cast<int32_t>(*partitions)));
    }
    session.Print(fmt::format("Altered topic {}.", name), {{"topic", name}, {"altered", true}});
    return absl::OkStatus();
  });
}

absl::StatusOr<int> DeleteTopics(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(*client));
  return session.ForEach(session.words(), [&](const std::string& name) -> absl::Status {
    RETURN_IF_ERROR(admin::FindTopic(*client, topics, name).status());
    kafka::DeleteTopicsRequest request;
    request.timeout_ms = admin::kTopicTimeoutMs;
    request.topics.push_back({name, {}});
    RETURN_IF_ERROR(client
                        ->Send<kafka::DeleteTopicsResponse>(
                            client::Target::Controller(), request,
                            [](const auto& reply) { return client::FirstError(reply.responses); })
                        .status());
    session.Print(fmt::format("Deleted topic {}.", name), {{"topic", name}, {"deleted", true}});
    return absl::OkStatus();
  });
}

constexpr Option kTopicListOptions[] = {
    {.name = "internal", .help = "Include internal topics."},
};
constexpr Option kCreateOptions[] = {
    {.name = "partitions",
     .help = "The number of partitions; default: the brokers' num.partitions.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'p'},
    {.name = "replicas",
     .help = "The replication factor; default: 3, or the number of brokers if that is lower.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'r'},
    {.name = "config",
     .help = "A topic setting; repeatable.",
     .type = Type::kText,
     .value = "KEY=VALUE",
     .is_repeatable = true,
     .letter = 'c'},
    {.name = "if-not-exists", .help = "Do not fail if the topic already exists."},
};
constexpr Option kAlterOptions[] = {
    {.name = "partitions",
     .help = "The new number of partitions. This changes which partition a key maps to.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'p'},
    {.name = "set",
     .help = "Change a setting; repeatable.",
     .type = Type::kText,
     .value = "KEY=VALUE",
     .is_repeatable = true},
    {.name = "unset",
     .help = "Reset a setting to its default; repeatable.",
     .type = Type::kText,
     .value = "KEY",
     .is_repeatable = true},
};

}  // namespace

std::span<const Action> TopicActions() {
  static constexpr Action kActions[] = {
      {"list", "", "List the topics.", "garam topic list\ngaram topic list --json | jq '.[].topic'",
       kTopicListOptions, ListTopics},
      {"create", "TOPIC...", "Create topics.",
       "garam topic create orders\n"
       "garam topic create orders -p 6 -r 3 -c retention.ms=3600000",
       kCreateOptions, Create},
      {"describe",
       "TOPIC...",
       "Show the partitions, replicas and settings of topics.",
       "garam topic describe orders",
       {},
       DescribeTopics},
      {"alter", "TOPIC...", "Add partitions to topics, and change their settings.",
       "garam topic alter orders --partitions 12\n"
       "garam topic alter orders --set cleanup.policy=compact --unset retention.ms",
       kAlterOptions, Alter},
      {"delete",
       "TOPIC...",
       "Delete topics and all their records.",
       "garam topic delete orders",
       {},
       DeleteTopics},
  };
  return kActions;
}

}  // namespace garam::cli
