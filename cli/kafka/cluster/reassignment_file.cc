// Reads and writes the JSON files of kafka-reassign-partitions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

#include "cli/kafka/cluster/reassignment.h"
#include "cli/shared/json.h"

namespace garam::cli {
namespace {

using client::TopicPartition;

constexpr std::string_view kAnyLogDir = "any";

// Returns the items of the array `field`, or none if it is missing. Checks the file's version.
absl::StatusOr<std::vector<JsonNode>> ReadRows(const std::string& path, std::string_view field) {
  ASSIGN_OR_RETURN(const JsonNode file, JsonNode::ReadObject(path));
  RETURN_IF_ERROR(CheckJsonVersion(file));
  if (!file.Has(field)) return std::vector<JsonNode>();
  return file.Items(field);
}

struct PlanRow {
  TopicPartition partition;
  Nodes nodes;
  std::vector<std::string> directories;
};

absl::StatusOr<PlanRow> ParseRow(const JsonNode& value) {
  PlanRow row;
  ASSIGN_OR_RETURN(row.partition.topic, value.Text("topic"));
  ASSIGN_OR_RETURN(row.partition.partition, value.Integer("partition"));
  ASSIGN_OR_RETURN(const std::vector<JsonNode> nodes, value.Items("replicas"));
  for (const JsonNode& node : nodes) {
    ASSIGN_OR_RETURN(const int32_t id, node.AsInteger());
    row.nodes.push_back(id);
  }
  if (!value.Has("log_dirs")) {
    row.directories.assign(row.nodes.size(), std::string(kAnyLogDir));
    return row;
  }
  ASSIGN_OR_RETURN(const std::vector<JsonNode> directories, value.Items("log_dirs"));
  for (const JsonNode& directory : directories) {
    ASSIGN_OR_RETURN(std::string path, directory.AsText());
    row.directories.push_back(std::move(path));
  }
  if (row.directories.size() == row.nodes.size()) return row;
  return absl::InvalidArgumentError(fmt::format(
      "Size of replicas list [{}] is different from size of log dirs list [{}] for "
      "partition {}",
      fmt::join(row.nodes, ", "), fmt::join(row.directories, ", "), row.partition.ToString()));
}

// Returns "orders-0 contains multiple entries for 1,2", or an empty string.
std::string Repeated(const PlanRow& row) {
  std::set<int32_t> seen;
  std::set<int32_t> duplicates;
  for (const int32_t node : row.nodes) {
    if (!seen.insert(node).second) duplicates.insert(node);
  }
  if (duplicates.empty()) return {};
  return fmt::format("{} contains multiple entries for {}", row.partition.ToString(),
                     fmt::join(duplicates, ","));
}

absl::Status CheckRows(const std::vector<PlanRow>& rows) {
  if (rows.empty())
    return absl::InvalidArgumentError("Partition reassignment list cannot be empty");
  std::set<TopicPartition> seen;
  std::set<std::string> duplicates;
  std::vector<std::string> repeated;
  for (const PlanRow& row : rows) {
    if (row.nodes.empty())
      return absl::InvalidArgumentError("Partition replica list cannot be empty");
    if (!seen.insert(row.partition).second) duplicates.insert(row.partition.ToString());
    if (std::string text = Repeated(row); !text.empty()) repeated.push_back(std::move(text));
  }
  if (!duplicates.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("Partition reassignment contains duplicate topic partitions: {}",
                    fmt::join(duplicates, ",")));
  }
  if (repeated.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format(
      "Partition replica lists may not contain duplicate entries: {}", fmt::join(repeated, ". ")));
}

}  // namespace

absl::StatusOr<Plan> ReadPlan(const std::string& path, bool validate) {
  ASSIGN_OR_RETURN(const std::vector<JsonNode> values, ReadRows(path, "partitions"));
  std::vector<PlanRow> rows;
  for (const JsonNode& value : values) {
    ASSIGN_OR_RETURN(PlanRow row, ParseRow(value));
    rows.push_back(std::move(row));
  }
  if (validate) RETURN_IF_ERROR(CheckRows(rows));
  Plan plan;
  for (const PlanRow& row : rows) {
    plan.assignment[row.partition] = row.nodes;
    for (size_t i = 0; i < row.nodes.size(); ++i) {
      if (row.directories[i] != kAnyLogDir) {
        plan.directories[{row.nodes[i], row.partition}] = row.directories[i];
      }
    }
  }
  return plan;
}

absl::StatusOr<std::vector<std::string>> ReadTopicsToMove(const std::string& path) {
  ASSIGN_OR_RETURN(const std::vector<JsonNode> rows, ReadRows(path, "topics"));
  std::vector<std::string> topics;
  std::set<std::string> seen;
  std::set<std::string> duplicates;
  for (const JsonNode& row : rows) {
    ASSIGN_OR_RETURN(const std::string topic, row.Text("topic"));
    topics.push_back(topic);
    if (!seen.insert(topic).second) duplicates.insert(topic);
  }
  if (duplicates.empty()) return topics;
  return absl::InvalidArgumentError(fmt::format(
      "List of topics to reassign contains duplicate entries: [{}]", fmt::join(duplicates, ", ")));
}

Assignment Plan::ReplicasWithDirectory() const {
  Assignment replicas;
  for (const auto& [replica, directory] : directories) {
    replicas[replica.partition].push_back(replica.broker);
  }
  return replicas;
}

std::string PlanText(const Assignment& assignment, const LogDirByReplica& directories) {
  boost::json::array partitions;
  for (const auto& [partition, nodes] : assignment) {
    boost::json::array replicas;
    boost::json::array paths;
    for (const int32_t node : nodes) {
      const auto directory = directories.find({node, partition});
      replicas.push_back(node);
      paths.push_back(directory == directories.end() ? boost::json::string(kAnyLogDir)
                                                     : boost::json::string(directory->second));
    }
    partitions.push_back({{"topic", partition.topic},
                          {"partition", partition.partition},
                          {"replicas", std::move(replicas)},
                          {"log_dirs", std::move(paths)}});
  }
  const boost::json::value plan{{"version", 1}, {"partitions", std::move(partitions)}};
  return boost::json::serialize(plan);
}

}  // namespace garam::cli
