// kafka-log-dirs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <ostream>
#include <set>

#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/shared/json.h"
#include "common/text/numbers.h"
#include "proto/kafka/describe_log_dirs.h"

namespace garam::cli {
namespace {

using Type = Option::Type;
using LogDirResult = kafka::DescribeLogDirsResponse::DescribeLogDirsResult;

constexpr Option kLogDirsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "The server(s) to use for bootstrapping"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "Admin client property file"},
    {"describe",
     "REQUIRED: Print the partitions in each log directory and their sizes in bytes, as JSON."},
    {"topic-list", "Only these topics: a,b", Type::kText, "Topic list"},
    {"broker-list", "Only these brokers: 1,2", Type::kText, "Broker list"},
};
constexpr Syntax kLogDirsSyntax{"Describes the log directories of brokers.", kLogDirsOptions};

std::set<std::string> Listed(const Options& options, std::string_view name) {
  return absl::StrSplit(options.Text(name).value_or(""), ',', absl::SkipEmpty());
}

// The brokers of --broker-list, or all brokers if it is empty.
absl::StatusOr<std::set<int32_t>> ChosenBrokers(client::Client& client, const Options& options) {
  std::set<int32_t> chosen;
  for (const std::string& text : Listed(options, "broker-list")) {
    int32_t broker = 0;
    if (!ParseNumber(text, broker)) {
      return absl::InvalidArgumentError(fmt::format("For input string: \"{}\"", text));
    }
    chosen.insert(broker);
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  std::set<int32_t> existing;
  for (const auto& broker : cluster.brokers) existing.insert(broker.node_id);
  std::vector<int32_t> missing;
  std::set_difference(chosen.begin(), chosen.end(), existing.begin(), existing.end(),
                      std::back_inserter(missing));
  if (!missing.empty()) {
    return absl::InvalidArgumentError(fmt::format(
        "ERROR: The given brokers do not exist from --broker-list: {}. Current existent "
        "brokers: {}",
        fmt::join(missing, ","), fmt::join(existing, ",")));
  }
  return chosen.empty() ? existing : chosen;
}

boost::json::value ToJson(const LogDirResult& directory, const std::set<std::string>& topics) {
  boost::json::array partitions;
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && !topics.contains(topic.name)) continue;
    for (const auto& partition : topic.partitions) {
      partitions.push_back(
          {{"partition", fmt::format("{}-{}", topic.name, partition.partition_index)},
           {"size", partition.partition_size},
           {"offsetLag", partition.offset_lag},
           {"isFuture", partition.is_future_key}});
    }
  }
  boost::json::value error;
  if (const std::string name = client::ExceptionName(client::KafkaError(directory.error_code));
      !name.empty()) {
    error = name;
  }
  return {{"partitions", std::move(partitions)}, {"error", error}, {"logDir", directory.log_dir}};
}

absl::Status DescribeLogDirs(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::set<int32_t> nodes, ChosenBrokers(client, options));
  out << "Querying brokers for log directories information\n";
  const std::set<std::string> topics = Listed(options, "topic-list");
  boost::json::array brokers;
  for (const int32_t node : nodes) {
    kafka::DescribeLogDirsRequest request;
    request.topics.reset();
    ASSIGN_OR_RETURN(const auto response, client.Send<kafka::DescribeLogDirsResponse>(
                                              client::Target::Node(node), request));
    boost::json::array directories;
    for (const LogDirResult& directory : response.results)
      directories.push_back(ToJson(directory, topics));
    brokers.push_back({{"broker", node}, {"logDirs", std::move(directories)}});
  }
  out << fmt::format("Received log directory information from brokers {}\n", fmt::join(nodes, ","))
      << JsonLine({{"brokers", std::move(brokers)}, {"version", 1}});
  return absl::OkStatus();
}

}  // namespace

int RunKafkaLogDirs(Invocation& invocation) {
  return RunWithOptions(
      invocation, kLogDirsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server", "describe"}));
        RETURN_IF_ERROR(options.Check());
        ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
        RETURN_IF_ERROR(DescribeLogDirs(*client, options, invocation.out));
        return 0;
      });
}

}  // namespace garam::cli
