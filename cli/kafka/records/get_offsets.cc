// kafka-get-offsets.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/shared/topic_filter.h"
#include "client/requests/offsets.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using Type = Option::Type;

constexpr Option kGetOffsetsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "host:port,..."},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "config file"},
    {"topic", "Only topics that this regular expression matches.", Type::kText, "topic"},
    {"partitions", "Only these partitions: 0,2", Type::kText, "partition ids"},
    {"topic-partitions",
     "Only these topics (regular expressions) and partitions. A range excludes its end: 0-3 means "
     "partitions 0 to 2.",
     Type::kText, "topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3"},
    {"time",
     "A timestamp in ms since 1970, for the first offset at or after it; or -1 or latest (the "
     "default), -2 or earliest, -3 or max-timestamp, -4 or earliest-local, -5 or latest-tiered, -6 "
     "or earliest-pending-upload.",
     Type::kText, "timestamp or name"},
    {"exclude-internal-topics", "Omit internal topics."},
};
constexpr Syntax kGetOffsetsSyntax{
    "Prints the latest or earliest offsets of partitions, or their offsets at a timestamp.",
    kGetOffsetsOptions, "Error occurred: "};

absl::StatusOr<int64_t> ParseTime(const std::string& text) {
  static const std::map<std::string_view, int64_t> kNames = {
      {"latest", -1},         {"earliest", -2},      {"max-timestamp", -3},
      {"earliest-local", -4}, {"latest-tiered", -5}, {"earliest-pending-upload", -6}};
  if (const auto name = kNames.find(text); name != kNames.end()) return name->second;
  int64_t time = 0;
  if (ParseNumber(text, time)) return time;
  return absl::InvalidArgumentError(
      fmt::format("Malformed time argument {}. Please use -1 or latest / -2 or earliest / -3 or "
                  "max-timestamp / -4 or earliest-local / -5 or latest-tiered / -6 or "
                  "earliest-pending-upload, or a specified long format timestamp",
                  text));
}

// Selects topics by pattern, and their partitions by the range [begin, end).
struct Rule {
  TopicFilter topics;
  int32_t begin = 0;
  int64_t end = INT64_MAX;
  std::set<int32_t> partitions{};  // If not empty, only these match.

  bool Matches(const TopicPartition& each) const {
    return each.partition >= begin && each.partition < end &&
           (partitions.empty() || partitions.contains(each.partition)) &&
           topics.Matches(each.topic);
  }
};

// Accepts topic:1, topic:0-3, topic:5-, topic:-3, topic and :1.
absl::StatusOr<Rule> ParseRule(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits(':', 1));
  ASSIGN_OR_RETURN(TopicFilter topics, TopicFilter::Compile(parts[0].empty() ? ".*" : parts[0]));
  Rule rule{std::move(topics)};
  if (parts.size() == 1 || parts[1].empty()) return rule;
  const std::string& range = parts[1];
  const size_t dash = range.find('-');
  const std::string from = range.substr(0, dash);
  const std::string to = dash == std::string::npos ? "" : range.substr(dash + 1);
  if ((!from.empty() && !ParseNumber(from, rule.begin)) ||
      (!to.empty() && !ParseNumber(to, rule.end)) || rule.begin < 0 || rule.end < 0) {
    return absl::InvalidArgumentError(fmt::format("Invalid rule specification: {}", text));
  }
  if (dash == std::string::npos) rule.end = int64_t{rule.begin} + 1;
  return rule;
}

absl::StatusOr<std::vector<Rule>> ParseRules(const Options& options) {
  std::vector<Rule> rules;
  if (const auto list = options.Text("topic-partitions")) {
    if (options.Has("topic") || options.Has("partitions")) {
      return absl::InvalidArgumentError(
          "--topic-partitions cannot be used with --topic or --partitions");
    }
    for (const auto part : absl::StrSplit(*list, ',')) {
      ASSIGN_OR_RETURN(Rule rule, ParseRule(std::string(part)));
      rules.push_back(std::move(rule));
    }
    return rules;
  }
  ASSIGN_OR_RETURN(TopicFilter topics, TopicFilter::Compile(options.Text("topic").value_or(".*")));
  Rule& rule = rules.emplace_back(Rule{std::move(topics)});
  const std::string partitions = options.Text("partitions").value_or("");
  for (const auto part : absl::StrSplit(partitions, ',', absl::SkipEmpty())) {
    int32_t partition = 0;
    if (!ParseNumber({part.data(), part.size()}, partition)) {
      return absl::InvalidArgumentError(
          fmt::format("--partitions expects a comma separated list of numeric partition "
                      "ids, but received: {}",
                      partitions));
    }
    rule.partitions.insert(partition);
  }
  return rules;
}

absl::StatusOr<std::vector<TopicPartition>> ChosenPartitions(client::Client& client,
                                                             const std::vector<Rule>& rules,
                                                             bool with_internal) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
  std::vector<TopicPartition> chosen;
  for (const auto& topic : metadata.topics) {
    if (topic.is_internal && !with_internal) continue;
    for (const auto& partition : topic.partitions) {
      const TopicPartition each{*topic.name, partition.partition_index};
      if (std::any_of(rules.begin(), rules.end(), [&](auto& rule) { return rule.Matches(each); })) {
        chosen.push_back(each);
      }
    }
  }
  if (chosen.empty()) {
    return absl::InvalidArgumentError(
        "Could not match any topic-partitions with the specified filters");
  }
  return chosen;
}

absl::Status PrintOffsets(client::Client& client, const Options& options, Invocation& invocation) {
  ASSIGN_OR_RETURN(const int64_t time, ParseTime(options.Text("time").value_or("latest")));
  ASSIGN_OR_RETURN(const std::vector<Rule> rules, ParseRules(options));
  ASSIGN_OR_RETURN(std::vector<TopicPartition> partitions,
                   ChosenPartitions(client, rules, !options.Has("exclude-internal-topics")));
  const client::OffsetsAt found = client::ListOffsets(client, partitions, time);
  std::sort(partitions.begin(), partitions.end(),
            [](const auto& a, const auto& b) { return a.ToString() < b.ToString(); });
  for (const TopicPartition& each : partitions) {
    const absl::StatusOr<int64_t>& offset = found.at(each);
    if (!offset.ok()) {
      invocation.err << fmt::format(
          "Skip getting offsets for topic-partition {} due to error: {}\n", each.ToString(),
          ErrorText(offset.status()));
    } else if (*offset >= 0) {
      invocation.out << fmt::format("{}:{}:{}\n", each.topic, each.partition, *offset);
    }
  }
  return absl::OkStatus();
}

// Every address needs its port.
absl::Status CheckAddresses(const std::string& list) {
  for (const auto part : absl::StrSplit(list, ',')) {
    uint16_t port = 0;
    const std::string_view address(part.data(), part.size());
    const size_t colon = address.rfind(':');
    if (colon == std::string_view::npos || !ParseNumber(address.substr(colon + 1), port)) {
      return UsageError("Please provide valid host:port like host1:9091,host2:9092\n");
    }
  }
  return absl::OkStatus();
}

}  // namespace

int RunKafkaGetOffsets(Invocation& invocation) {
  return RunWithOptions(
      invocation, kGetOffsetsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
        RETURN_IF_ERROR(options.Check());
        RETURN_IF_ERROR(CheckAddresses(*options.Text("bootstrap-server")));
        ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
        RETURN_IF_ERROR(PrintOffsets(*client, options, invocation));
        return 0;
      });
}

}  // namespace garam::cli
