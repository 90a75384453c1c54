// kafka-leader-election.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <ostream>
#include <set>

#include "absl/strings/ascii.h"
#include "cli/kafka/commands.h"
#include "cli/shared/json.h"
#include "cli/shared/old_options.h"
#include "proto/kafka/elect_leaders.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using Type = Option::Type;
using Partitions = std::set<TopicPartition>;

constexpr int32_t kLeaderElectionTimeoutMs = 30'000;
constexpr std::string_view kPartitionSelectors[] = {"topic", "all-topic-partitions",
                                                    "path-to-json-file"};

constexpr Option kLeaderElectionOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "host:port"},
    {"admin.config", "The old name of --command-config.", Type::kText, "config file"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "Config file"},
    {"election-type",
     "REQUIRED: 'preferred' elects the partition's first replica; 'unclean' elects any replica if "
     "the partition has no leader.",
     Type::kText, "election type"},
    {"topic", "The topic of --partition.", Type::kText, "topic name"},
    {"partition", "The partition of --topic.", Type::kInteger, "partition id"},
    {"all-topic-partitions", "All partitions that need an election of this type."},
    {"path-to-json-file",
     R"(A JSON file that lists the partitions: {"partitions": [{"topic": "a", "partition": 1}]})",
     Type::kText, "Path to JSON file"},
};
constexpr Syntax kLeaderElectionSyntax{"Triggers leader elections for partitions.",
                                       kLeaderElectionOptions};

absl::Status CheckLeaderElectionOptions(const Options& options) {
  std::vector<std::string_view> missing;
  for (const std::string_view name : {"bootstrap-server", "election-type"}) {
    if (!options.Has(name)) missing.push_back(name);
  }
  if (!missing.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("Missing required option(s): {}", fmt::join(missing, ", ")));
  }
  if (options.Has("admin.config") && options.Has("command-config")) {
    return NotTogether("admin.config", "command-config");
  }
  const auto has = [&](std::string_view name) { return options.Has(name); };
  if (std::count_if(std::begin(kPartitionSelectors), std::end(kPartitionSelectors), has) != 1) {
    return absl::InvalidArgumentError(
        fmt::format("One and only one of the following options is required: {}",
                    fmt::join(kPartitionSelectors, ", ")));
  }
  if (has("topic") && !has("partition"))
    return absl::InvalidArgumentError("Missing required option(s): partition");
  if (!has("topic") && has("partition")) {
    return absl::InvalidArgumentError("Option partition is only allowed if topic is used");
  }
  return absl::OkStatus();
}

absl::StatusOr<Partitions> ReadPartitionsFile(const std::string& path) {
  ASSIGN_OR_RETURN(const JsonNode file, JsonNode::ReadObject(path));
  if (!file.Has("partitions")) {
    return absl::InvalidArgumentError("Replica election data is missing \"partitions\" field");
  }
  ASSIGN_OR_RETURN(const std::vector<JsonNode> rows, file.Items("partitions"));
  Partitions partitions;
  std::set<std::string> duplicates;
  for (const JsonNode& row : rows) {
    TopicPartition partition;
    ASSIGN_OR_RETURN(partition.topic, row.Text("topic"));
    ASSIGN_OR_RETURN(partition.partition, row.Integer("partition"));
    if (!partitions.insert(partition).second) duplicates.insert(partition.ToString());
  }
  if (duplicates.empty()) return partitions;
  return absl::InvalidArgumentError(fmt::format(
      "Replica election data contains duplicate partitions: [{}]", fmt::join(duplicates, ", ")));
}

// nullopt means all partitions.
absl::StatusOr<std::optional<Partitions>> PartitionsToElect(const Options& options) {
  if (const auto path = options.Text("path-to-json-file")) return ReadPartitionsFile(*path);
  if (!options.Has("topic")) return std::nullopt;
  return Partitions{{*options.Text("topic"), static_cast<int32_t>(*options.Number("partition"))}};
}

absl::Status ReportElections(const kafka::ElectLeadersResponse& response, const std::string& type,
                             std::ostream& out) {
  std::vector<std::string> elected;
  std::vector<std::string> unchanged;
  std::vector<std::string> failed;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const std::string partition = TopicPartition{topic.topic, result.partition_id}.ToString();
      if (result.error_code == kafka::ErrorCode::kNone) {
        elected.push_back(partition);
      } else if (result.error_code == kafka::ErrorCode::kElectionNotNeeded) {
        unchanged.push_back(partition);
      } else {
        failed.push_back(fmt::format(
            "Error completing leader election ({}) for partition: {}: {}\n", type, partition,
            ErrorText(client::KafkaError(result.error_code, result.error_message.value_or("")))));
      }
    }
  }
  if (!elected.empty()) {
    out << fmt::format("Successfully completed leader election ({}) for partitions {}\n", type,
                       fmt::join(elected, ", "));
  }
  if (!unchanged.empty()) {
    out << fmt::format("Valid replica already elected for partitions {}\n",
                       fmt::join(unchanged, ", "));
  }
  out << fmt::format("{}", fmt::join(failed, ""));
  return failed.empty() ? absl::OkStatus()
                        : absl::InvalidArgumentError(
                              fmt::format("{} replica(s) could not be elected", failed.size()));
}

absl::Status Elect(client::Client& client, const std::optional<Partitions>& partitions,
                   const std::string& type, std::ostream& out) {
  kafka::ElectLeadersRequest request;
  request.election_type = type == "PREFERRED" ? 0 : 1;
  request.timeout_ms = kLeaderElectionTimeoutMs;
  if (partitions) {
    for (const TopicPartition& each : *partitions) {
      request.topic_partitions->push_back({each.topic, {each.partition}});
    }
  } else {
    request.topic_partitions.reset();
  }
  const auto response =
      client.Send<kafka::ElectLeadersResponse>(client::Target::Controller(), request);
  if (client::CodeOf(response.status()) == kafka::ErrorCode::kRequestTimedOut) {
    out << "Timeout waiting for election results\n";
    return absl::InvalidArgumentError("Timeout waiting for election results");
  }
  RETURN_IF_ERROR(response.status());
  if (partitions && !partitions->empty() && response->replica_election_results.empty()) {
    return client::IncompleteResponse();
  }
  return ReportElections(*response, type, out);
}

}  // namespace

int RunKafkaLeaderElection(Invocation& invocation) {
  return RunWithOptions(
      invocation, kLeaderElectionSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckLeaderElectionOptions(options));
        const std::string type = absl::AsciiStrToUpper(*options.Text("election-type"));
        if (type != "PREFERRED" && type != "UNCLEAN") {
          return absl::InvalidArgumentError(
              fmt::format("Cannot parse argument '{}' of option election-type",
                          *options.Text("election-type")));
        }
        RETURN_IF_ERROR(options.Check());
        ASSIGN_OR_RETURN(const std::optional<Partitions> partitions, PartitionsToElect(options));
        const bool is_old = options.Has("admin.config");
        if (is_old) PrintDeprecatedOption("admin.config", "command-config", invocation.out);
        ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options,
                                                       is_old ? "admin.config" : "command-config"));
        RETURN_IF_ERROR(Elect(*client, partitions, type, invocation.out));
        return 0;
      });
}

}  // namespace garam::cli
