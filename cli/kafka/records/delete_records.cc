// kafka-delete-records.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <ostream>
#include <set>

#include "cli/kafka/commands.h"
#include "cli/shared/json.h"
#include "client/admin/topic_changes.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using Type = Option::Type;
using Offsets = std::map<TopicPartition, int64_t>;

constexpr Option kDeleteRecordsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server(s) to use for bootstrapping"},
    {"offset-json-file",
     "REQUIRED: A JSON file with an offset for each partition. The records before it are deleted; "
     "-1 means the end of the partition. Example: "
     R"({"partitions": [{"topic": "a", "partition": 0, "offset": 1}], "version": 1})",
     Type::kText, "Offset json file path"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command config property file path"},
};
constexpr Syntax kDeleteRecordsSyntax{"Deletes the records of partitions before an offset.",
                                      kDeleteRecordsOptions};

absl::StatusOr<Offsets> ReadOffsets(const std::string& path) {
  ASSIGN_OR_RETURN(const JsonNode file, JsonNode::ReadObject(path));
  RETURN_IF_ERROR(CheckJsonVersion(file));
  if (!file.Has("partitions")) return absl::InvalidArgumentError("Missing partitions field");
  ASSIGN_OR_RETURN(const std::vector<JsonNode> rows, file.Items("partitions"));
  Offsets offsets;
  std::set<std::string> duplicates;
  for (const JsonNode& row : rows) {
    TopicPartition partition;
    ASSIGN_OR_RETURN(partition.topic, row.Text("topic"));
    ASSIGN_OR_RETURN(partition.partition, row.Integer("partition"));
    ASSIGN_OR_RETURN(const int64_t offset, row.Long("offset"));
    if (!offsets.emplace(partition, offset).second) duplicates.insert(partition.ToString());
  }
  if (duplicates.empty()) return offsets;
  return absl::InvalidArgumentError(fmt::format(
      "Offset json file contains duplicate topic partitions: {}", fmt::join(duplicates, ",")));
}

void PrintLowWatermarks(const client::OffsetsAt& low_watermarks, std::ostream& out) {
  for (const auto& [partition, offset] : low_watermarks) {
    out << fmt::format("partition: {}\t{}\n", partition.ToString(),
                       offset.ok() ? fmt::format("low_watermark: {}", *offset)
                                   : fmt::format("error: {}", ErrorText(offset.status())));
  }
}

}  // namespace

int RunKafkaDeleteRecords(Invocation& invocation) {
  return RunWithOptions(
      invocation, kDeleteRecordsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server", "offset-json-file"}));
        RETURN_IF_ERROR(options.Check());
        ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
        ASSIGN_OR_RETURN(const Offsets offsets, ReadOffsets(*options.Text("offset-json-file")));
        invocation.out << "Executing records delete operation\n"
                       << "Records delete operation completed:\n";
        PrintLowWatermarks(admin::DeleteRecords(*client, offsets), invocation.out);
        return 0;
      });
}

}  // namespace garam::cli
