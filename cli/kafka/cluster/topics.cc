// kafka-topics.
#include "cli/kafka/cluster/topics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/shared/few_brokers.h"
#include "cli/shared/topic_filter.h"
#include "client/requests/topics.h"
#include "common/text/numbers.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"

namespace garam::cli {
namespace {

using Type = Option::Type;
using Replicas = std::vector<std::vector<int32_t>>;  // Indexed by partition.

constexpr int32_t kTopicsTimeoutMs = 30'000;

constexpr Option kTopicsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command config property file"},
    {"list", "List the topics."},
    {"create", "Create a topic."},
    {"delete", "Delete topics."},
    {"alter", "Add partitions to topics. Use kafka-configs to change their configuration."},
    {"describe", "Show the partitions of topics."},
    {"topic",
     "The topic. All actions but --create take a regular expression, and names separated by "
     "commas.",
     Type::kText, "topic"},
    {"topic-id", "The ID of the topic to describe.", Type::kText, "topic-id"},
    {"config", "A configuration value for the new topic, for example retention.ms=3600000.",
     Type::kText, "name=value", true},
    {"delete-config", "Not supported since Kafka 4.0. Use kafka-configs.", Type::kText, "name",
     true},
    {"partitions",
     "The number of partitions of the new or altered topic. Adding partitions changes which "
     "partition a key maps to.",
     Type::kInteger, "# of partitions"},
    {"replication-factor", "The number of replicas of each partition of the new topic.",
     Type::kInteger, "replication factor"},
    {"replica-assignment",
     "The replicas of each partition: 1:2,2:3 puts partition 0 on brokers 1 and 2, and partition 1 "
     "on brokers 2 and 3.",
     Type::kText, "broker:broker:…,broker:broker:…"},
    {"under-replicated-partitions", "Describe only partitions with replicas out of sync."},
    {"unavailable-partitions", "Describe only partitions whose leader is not available."},
    {"under-min-isr-partitions", "Describe only partitions below min.insync.replicas."},
    {"at-min-isr-partitions", "Describe only partitions with exactly min.insync.replicas."},
    {"topics-with-overrides", "Describe only topics with configuration overrides."},
    {"if-exists", "Do not fail if the topic to alter, delete or describe does not exist."},
    {"if-not-exists", "Do not fail if the topic to create already exists."},
    {"exclude-internal", "Omit internal topics when listing or describing."},
    {"partition-size-limit-per-response", "The maximum number of partitions in one response.",
     Type::kInteger, "maximum number of partitions per response"},
};
constexpr Syntax kTopicsSyntax{"This tool helps to create, delete, describe, or change a topic.",
                               kTopicsOptions};

constexpr std::string_view kTopicsActions[] = {"create", "list", "alter", "describe", "delete"};
constexpr std::string_view kOnlyPartitions[] = {"under-replicated-partitions",
                                                "under-min-isr-partitions", "at-min-isr-partitions",
                                                "unavailable-partitions"};

// The actions that an option may be used with.
struct OptionScope {
  std::string_view option;
  std::vector<std::string_view> actions;
};

absl::Status CheckOptionScopes(const Options& options) {
  static const OptionScope kScopes[] = {
      {"config", {"alter", "create"}},
      {"partitions", {"alter", "create"}},
      {"replication-factor", {"create"}},
      {"replica-assignment", {"alter", "create"}},
      {"under-replicated-partitions", {"describe"}},
      {"under-min-isr-partitions", {"describe"}},
      {"at-min-isr-partitions", {"describe"}},
      {"unavailable-partitions", {"describe"}},
      {"topics-with-overrides", {"describe"}},
      {"if-exists", {"alter", "delete", "describe"}},
      {"if-not-exists", {"create"}},
      {"exclude-internal", {"list", "describe"}},
  };
  for (const auto& [option, actions] : kScopes) {
    if (!options.Has(option)) continue;
    for (const std::string_view action : kTopicsActions) {
      const bool is_allowed = std::ranges::contains(actions, action);
      if (options.Has(action) && !is_allowed) return NotTogether(option, action);
    }
  }
  for (const std::string_view option : {"partitions", "replication-factor"}) {
    if (options.Has("create") && options.Has("replica-assignment") && options.Has(option)) {
      return NotTogether("replica-assignment", option);
    }
  }
  for (const std::string_view option : kOnlyPartitions) {
    if (options.Has(option) && options.Has("topics-with-overrides")) {
      return NotTogether(option, "topics-with-overrides");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDescribeTopics(const Options& options, std::ostream& out) {
  if (!options.Has("topic") && !options.Has("topic-id")) {
    return UsageError("--topic or --topic-id is required to describe a topic");
  }
  if (options.Has("topic") && options.Has("topic-id")) {
    out << "Only topic id will be used when both --topic and --topic-id are specified and topicId "
           "is not Uuid.ZERO_UUID\n";
  }
  return absl::OkStatus();
}

absl::Status CheckTopicsOptions(const Options& options, Invocation& invocation) {
  const auto has = [&](std::string_view name) { return options.Has(name); };
  if (std::count_if(std::begin(kTopicsActions), std::end(kTopicsActions), has) != 1) {
    return UsageError(
        "Command must include exactly one action: --list, --describe, --create, --alter or "
        "--delete");
  }
  if (has("delete-config")) {
    invocation.err << "delete-config option is no longer supported and deprecated since version "
                      "4.0. The config will be fully removed in future releases.\n";
  }
  if (!has("bootstrap-server"))
    return absl::InvalidArgumentError("--bootstrap-server must be specified");
  if (has("describe") && has("if-exists")) {
    RETURN_IF_ERROR(CheckDescribeTopics(options, invocation.out));
  }
  if (!has("list") && !has("describe") && !has("topic")) {
    return UsageError("Missing required argument \"[topic]\"");
  }
  if (has("alter") && has("config")) {
    return UsageError(
        "Option combination \"[[bootstrap-server], [config]]\" can't be used with option "
        "\"[alter]\" (To alter topic configurations, the kafka-configs tool can be used.)");
  }
  if (has("alter") && !has("partitions")) {
    return UsageError("Missing required argument \"[partitions]\"");
  }
  return CheckOptionScopes(options);
}

// Parses a replica assignment such as "1:2,2:3".
absl::StatusOr<Replicas> ParseReplicas(const std::string& text) {
  Replicas partitions;
  if (text.empty()) return partitions;
  const std::vector<std::string> parts = absl::StrSplit(text, ',');
  for (const std::string& part : parts) {
    std::vector<int32_t>& nodes = partitions.emplace_back();
    const std::vector<std::string> words = absl::StrSplit(part, ':');
    for (const std::string& word : words) {
      const std::string node(absl::StripAsciiWhitespace(word));
      int32_t id = 0;
      if (!ParseNumber(node, id)) {
        return absl::InvalidArgumentError(fmt::format("For input string: \"{}\"", node));
      }
      if (std::ranges::contains(nodes, id)) {
        return absl::InvalidArgumentError(
            fmt::format("Partition replica lists may not contain duplicate entries: {}", id));
      }
      nodes.push_back(id);
    }
    if (nodes.size() != partitions.front().size()) {
      return absl::InvalidArgumentError(
          fmt::format("Partition {} has different replication factor: [{}]", partitions.size() - 1,
                      fmt::join(nodes, ", ")));
    }
  }
  return partitions;
}

absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ParseConfigs(
    const std::vector<std::string>& texts) {
  std::vector<std::pair<std::string, std::string>> configs;
  for (const std::string& text : texts) {
    const std::vector<std::string> parts = absl::StrSplit(text, '=');
    if (parts.size() != 2 || parts[1].empty()) {
      return absl::InvalidArgumentError(
          "requirement failed: Invalid topic config: all configs to be added must be in the format "
          "\"key=val\".");
    }
    configs.emplace_back(absl::StripAsciiWhitespace(parts[0]),
                         absl::StripAsciiWhitespace(parts[1]));
  }
  return configs;
}

absl::Status CreateTopic(client::Client& client, const Options& options, Invocation& invocation) {
  std::ostream& out = invocation.out;
  const std::string name = *options.Text("topic");
  ASSIGN_OR_RETURN(const Replicas replicas,
                   ParseReplicas(options.Text("replica-assignment").value_or("")));
  ASSIGN_OR_RETURN(const auto configs, ParseConfigs(options.Texts("config")));
  if (name.find_first_of("._") != std::string::npos) {
    out << "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore "
           "('_') could collide. To avoid issues it is best to use either, but not both.\n";
  }
  const int64_t replication_factor = options.Number("replication-factor").value_or(1);
  if (replication_factor < 1 || replication_factor > INT16_MAX) {
    return absl::InvalidArgumentError(
        "The replication factor must be between 1 and 32767 inclusive");
  }
  if (options.Number("partitions").value_or(1) < 1) {
    return absl::InvalidArgumentError("The partitions must be greater than 0");
  }
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kTopicsTimeoutMs;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = static_cast<int32_t>(options.Number("partitions").value_or(-1));
  topic.replication_factor =
      static_cast<int16_t>(options.Number("replication-factor").value_or(-1));
  for (const std::vector<int32_t>& nodes : replicas) {
    topic.assignments.push_back({static_cast<int32_t>(topic.assignments.size()), nodes});
  }
  for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
  const auto response = client.Send<kafka::CreateTopicsResponse>(
      client::Target::Controller(), request,
      [](const auto& created) { return client::FirstError(created.topics); });
  const bool exists = client::CodeOf(response.status()) == kafka::ErrorCode::kTopicAlreadyExists;
  if (exists && options.Has("if-not-exists")) return absl::OkStatus();
  RETURN_IF_ERROR(response.status());
  out << "Created topic " << name << ".\n";
  const int actual_factor = response->topics.front().replication_factor;
  const std::string warning = FewBrokersWarning(client, name, actual_factor);
  if (!warning.empty()) invocation.err << "WARNING: " << warning << "\n";
  return absl::OkStatus();
}

absl::Status ListTopics(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::vector<std::string> topics, ChosenTopics(client, options));
  out << fmt::format("{}\n", fmt::join(topics, "\n"));
  return absl::OkStatus();
}

// How many partitions each topic has, in the order of `topics`.
absl::StatusOr<std::vector<size_t>> PartitionCounts(client::Client& client,
                                                    const std::vector<std::string>& topics) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&topics));
  RETURN_IF_ERROR(client::FirstError(metadata.topics));
  std::map<std::string, size_t> counts;
  for (const auto& topic : metadata.topics) counts[*topic.name] = topic.partitions.size();
  std::vector<size_t> in_order;
  for (const std::string& topic : topics) in_order.push_back(counts[topic]);
  return in_order;
}

absl::Status AlterTopics(client::Client& client, const Options& options) {
  ASSIGN_OR_RETURN(const Replicas replicas,
                   ParseReplicas(options.Text("replica-assignment").value_or("")));
  ASSIGN_OR_RETURN(const std::vector<std::string> topics, ChosenTopics(client, options));
  if (topics.empty()) return absl::OkStatus();
  std::vector<size_t> counts(topics.size());
  if (!replicas.empty()) {
    ASSIGN_OR_RETURN(counts, PartitionCounts(client, topics));
  }
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = kTopicsTimeoutMs;
  for (size_t i = 0; i < topics.size(); ++i) {
    auto& topic = request.topics.emplace_back();
    topic.name = topics[i];
    topic.count = static_cast<int32_t>(*options.Number("partitions"));
    topic.assignments.reset();
    if (replicas.empty()) continue;
    // --replica-assignment also lists the existing partitions. Skip them.
    topic.assignments.emplace();
    for (size_t at = counts[i]; at < replicas.size(); ++at) {
      topic.assignments->push_back({replicas[at]});
    }
  }
  return client
      .Send<kafka::CreatePartitionsResponse>(
          client::Target::Controller(), request,
          [&](const auto& response) { return client::FirstError(response.results, topics.size()); })
      .status();
}

absl::Status DeleteTopics(client::Client& client, const Options& options) {
  ASSIGN_OR_RETURN(const std::vector<std::string> topics, ChosenTopics(client, options));
  return client::DeleteTopics(client, topics);
}

absl::Status ActOnTopics(client::Client& client, const Options& options, Invocation& invocation) {
  std::ostream& out = invocation.out;
  RETURN_IF_ERROR(options.Check());
  if (options.Has("create")) return CreateTopic(client, options, invocation);
  if (options.Has("list")) return ListTopics(client, options, out);
  if (options.Has("alter")) return AlterTopics(client, options);
  if (options.Has("describe")) return DescribeTopics(client, options, out);
  return DeleteTopics(client, options);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ChosenTopics(client::Client& client,
                                                      const Options& options) {
  const std::optional<std::string> wanted = options.Text("topic");
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
  std::optional<TopicFilter> filter;
  if (wanted) {
    ASSIGN_OR_RETURN(filter, TopicFilter::Compile(*wanted));
  }
  std::vector<std::string> topics;
  for (const auto& topic : metadata.topics) {
    const bool is_excluded = topic.is_internal && options.Has("exclude-internal");
    if (!is_excluded && (!filter || filter->Matches(*topic.name))) topics.push_back(*topic.name);
  }
  std::sort(topics.begin(), topics.end());
  const bool must_exist = !options.Has("list") && !options.Has("if-exists");
  if (topics.empty() && must_exist && wanted && !wanted->empty()) {
    return absl::InvalidArgumentError(
        fmt::format("Topic '{}' does not exist as expected", *wanted));
  }
  return topics;
}

int RunKafkaTopics(Invocation& invocation) {
  const auto run = [&](const Options& options) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(CheckTopicsOptions(options, invocation));
    ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
    client->FailOnQuotaViolation();
    const absl::Status status = ActOnTopics(*client, options, invocation);
    if (status.ok()) return 0;
    invocation.out << "Error while executing topic command : " << std::string(status.message())
                   << "\n";
    LogError(invocation, status);
    return 1;
  };
  Syntax syntax = kTopicsSyntax;
  if (invocation.arguments.empty()) syntax.summary = "Create, delete, describe, or change a topic.";
  return RunWithOptions(invocation, syntax, run);
}

}  // namespace garam::cli
