// kafka-verifiable-consumer.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/perf/verifiable.h"
#include "client/rdkafka/consumer.h"
#include "client/verifiable/verifiable_assignors.h"
#include "client/verifiable/verifiable_membership.h"

namespace garam::cli {
namespace {

constexpr Option kVerifiableConsumerOptions[] = {
    {.name = "bootstrap-server",
     .help = "The brokers to connect to, as host:port, separated by commas.",
     .type = Option::Type::kText,
     .is_required = true},
    {.name = "topic",
     .help = "The topic to read.",
     .type = Option::Type::kText,
     .is_required = true},
    {.name = "group-id",
     .help = "The group to join.",
     .type = Option::Type::kText,
     .is_required = true},
    {"group-protocol", "classic (the default) or consumer.", Option::Type::kText},
    {"group-remote-assignor", "With the consumer protocol: the broker's assignor.",
     Option::Type::kText},
    {"assignment-strategy",
     "With the classic protocol: RangeAssignor (the default) or RoundRobinAssignor.",
     Option::Type::kText},
    {"group-instance-id", "Join as a static member with this ID.", Option::Type::kText},
    {"max-messages", "How many records to read. The default, -1, sets no limit.",
     Option::Type::kInteger},
    {"session-timeout", "With the classic protocol: session.timeout.ms.", Option::Type::kInteger},
    {"close-timeout", "How long to try to leave the group, in ms. The default is 30000.",
     Option::Type::kInteger},
    {"verbose", "Print each record."},
    {"enable-autocommit",
     "Commit periodically instead of after each poll, and print no commit events."},
    {"reset-policy", "Where to start without an offset: earliest (the default), latest or none.",
     Option::Type::kText},
    {"command-config", "A properties file with the consumer's configuration.", Option::Type::kText},
    {"consumer.config", "The old name of --command-config.", Option::Type::kText},
};
constexpr SubcommandSyntax kVerifiableConsumerSyntax{
    .program = "verifiable-consumer",
    .summary = "Reads a topic in a group, and prints rebalances, records and commits as JSON.",
    .options = kVerifiableConsumerOptions,
    .subcommands = {},
    .help_code = 1};

struct VerifiableConsumerSettings {
  client::GroupMembership::Settings membership;
  client::ClientSettings client;
  client::Properties reader;  // For rdkafka::Consumer, which only fetches.
  std::string reset_policy;
  int32_t poll_records_max = 0;
  std::optional<client::milliseconds> auto_commit_interval;
};

absl::StatusOr<std::vector<std::string_view>> AssignorsOfClasses(const std::string& classes) {
  std::vector<std::string_view> assignors;
  for (const auto part : absl::StrSplit(classes, ',')) {
    const std::string full(absl::StripAsciiWhitespace(part));
    const std::string name = full.substr(full.rfind('.') + 1);
    if (name != "RangeAssignor" && name != "RoundRobinAssignor") {
      return UsageError(fmt::format(
          "argument --assignment-strategy: only RangeAssignor and RoundRobinAssignor are built in, "
          "not '{}'",
          full));
    }
    assignors.push_back(name == "RangeAssignor" ? client::kRangeAssignor
                                                : client::kRoundRobinAssignor);
  }
  return assignors;
}

absl::StatusOr<client::GroupMembership::Settings> MembershipSettingsOf(
    const Options& options, const client::Properties& file) {
  client::GroupMembership::Settings settings{*options.Text("group-id"), *options.Text("topic")};
  const std::string protocol =
      absl::AsciiStrToLower(options.Text("group-protocol").value_or("classic"));
  if (protocol != "classic" && protocol != "consumer") {
    return UsageError(fmt::format(
        "argument --group-protocol: invalid choice: '{}' (choose from {{classic,consumer}})",
        protocol));
  }
  settings.uses_consumer_protocol = protocol == "consumer";
  const auto text = [&](std::string_view option, std::string_view key) {
    const std::string value = options.Text(option).value_or(client::TextProperty(file, key, ""));
    return value.empty() ? std::nullopt : std::optional(value);
  };
  settings.instance_id = text("group-instance-id", "group.instance.id");
  settings.remote_assignor = text("group-remote-assignor", "group.remote.assignor");
  settings.may_create_topic =
      client::TextProperty(file, "allow.auto.create.topics", "true") != "false";
  ASSIGN_OR_RETURN(settings.rebalance_timeout_ms,
                   client::CountProperty(file, "max.poll.interval.ms", 300'000));
  if (settings.uses_consumer_protocol) {
    if (!options.Has("session-timeout")) return settings;
    return UsageError("session.timeout.ms cannot be set when group.protocol=CONSUMER");
  }
  ASSIGN_OR_RETURN(
      settings.assignors,
      AssignorsOfClasses(options.Text("assignment-strategy").value_or("RangeAssignor")));
  ASSIGN_OR_RETURN(settings.heartbeat_interval_ms,
                   client::CountProperty(file, "heartbeat.interval.ms", 3000));
  ASSIGN_OR_RETURN(const int32_t session_ms,
                   client::CountProperty(file, "session.timeout.ms", 45'000));
  settings.session_timeout_ms =
      static_cast<int32_t>(options.Number("session-timeout").value_or(session_ms));
  return settings;
}

absl::StatusOr<VerifiableConsumerSettings> VerifiableConsumerSettingsOf(Invocation& invocation,
                                                                        const Options& options) {
  VerifiableConsumerSettings settings;
  client::Properties& all = settings.reader;
  ASSIGN_OR_RETURN(all, VerifiableProperties(options, "consumer.config", invocation.out));
  ASSIGN_OR_RETURN(settings.membership, MembershipSettingsOf(options, all));
  settings.reset_policy = options.Text("reset-policy").value_or("earliest");
  if (const std::string& policy = settings.reset_policy;
      policy != "earliest" && policy != "latest" && policy != "none") {
    return UsageError(fmt::format(
        "argument --reset-policy: invalid choice: '{}' (choose from {{earliest,latest,none}})",
        policy));
  }
  ASSIGN_OR_RETURN(settings.poll_records_max, client::CountProperty(all, "max.poll.records", 500));
  settings.poll_records_max = std::max(1, settings.poll_records_max);
  ASSIGN_OR_RETURN(const int32_t commit_ms,
                   client::CountProperty(all, "auto.commit.interval.ms", 5000));
  if (options.Has("enable-autocommit")) settings.auto_commit_interval.emplace(commit_ms);
  for (const char* key :
       {"group.instance.id", "group.protocol", "group.remote.assignor", "heartbeat.interval.ms",
        "max.poll.interval.ms", "partition.assignment.strategy", "session.timeout.ms"}) {
    all.erase(key);
  }
  all["bootstrap.servers"] = *options.Text("bootstrap-server");
  all["group.id"] = settings.membership.group;
  all["enable.auto.commit"] = "false";
  all["auto.offset.reset"] = settings.reset_policy;
  all.emplace("client.id", fmt::format("consumer-{}-1", settings.membership.group));
  // Short, so that the command notices a signal while no broker responds. It tries again.
  all.emplace("default.api.timeout.ms", "10000");
  ASSIGN_OR_RETURN(settings.client, client::SettingsOf(all, invocation.network));
  return settings;
}

class VerifiableConsumer {
 public:
  VerifiableConsumer(Invocation& invocation, const Options& options,
                     VerifiableConsumerSettings settings)
      : invocation_(invocation),
        options_(options),
        settings_(std::move(settings)),
        topic_(settings_.membership.topic),
        warn_([this](std::string_view line) { LogWarning(invocation_, line); }),
        client_(settings_.client, invocation.network, warn_),
        membership_(
            client::GroupMembership::Make(settings_.membership, invocation.network,
                                          {[this](const auto& added) { OnAssigned(added); },
                                           [this](const auto& gone) { OnRevoked(gone); }})) {
    const int64_t limit = options.Number("max-messages").value_or(-1);
    records_left_ = limit < 0 ? INT64_MAX : limit;
  }

  absl::Status Run(const std::atomic<int>& signal_code) {
    PrintEvent(invocation_.out, "startup_complete");
    absl::Status status;
    while (status.ok() && records_left_ > 0 && signal_code == 0 && invocation_.out) {
      status = Step();
      if (!kafka::IsRetriable(client::CodeOf(status))) continue;
      warn_(ErrorText(std::exchange(status, absl::OkStatus())));
      invocation_.network.Pause(settings_.client.retry_backoff);
    }
    if (signal_code != 0) PrintEvent(invocation_.out, "shutdown_requested");
    client_.SetApiTimeout(client::milliseconds(options_.Number("close-timeout").value_or(30'000)));
    if (const absl::Status left = membership_->Leave(client_); !left.ok()) {
      warn_("Could not leave the group: " + ErrorText(left));
    }
    PrintEvent(invocation_.out, "shutdown_complete");
    return status;
  }

 private:
  static constexpr client::milliseconds kPollTimeout{100};
  static constexpr int64_t kUnknownPosition = -1;
  using Positions = std::map<client::TopicPartition, int64_t>;
  struct Range {
    int64_t count = 0;
    int64_t first = 0;
    int64_t last = 0;
  };

  void PrintPartitions(std::string_view event,
                       const client::GroupMembership::Partitions& partitions) {
    boost::json::array list;
    for (const int32_t partition : partitions) {
      list.push_back({{"topic", topic_}, {"partition", partition}});
    }
    boost::json::object fields;
    fields["partitions"] = std::move(list);
    PrintEvent(invocation_.out, event, fields);
    reader_.reset();
  }

  void OnAssigned(const client::GroupMembership::Partitions& added) {
    for (const int32_t partition : added) positions_[{topic_, partition}] = kUnknownPosition;
    PrintPartitions("partitions_assigned", added);
  }

  void OnRevoked(const client::GroupMembership::Partitions& revoked) {
    if (settings_.auto_commit_interval) AutoCommit();
    for (const int32_t partition : revoked) positions_.erase({topic_, partition});
    PrintPartitions("partitions_revoked", revoked);
  }

  absl::Status Commit(const Positions& offsets) {
    return client::CommitOffsets(client_, settings_.membership.group, offsets,
                                 membership_->identity());
  }

  void AutoCommit() {
    Positions known = positions_;
    std::erase_if(known, [](const auto& each) { return each.second == kUnknownPosition; });
    if (const absl::Status status = Commit(known); !status.ok()) {
      warn_("Auto-commit of offsets failed: " + ErrorText(status));
    }
    last_auto_commit_ = invocation_.network.Now();
  }

  // A new partition starts at its committed offset, or where the reset policy says.
  absl::Status FindPositions() {
    ASSIGN_OR_RETURN(const auto committed,
                     client::FetchOffsets(client_, settings_.membership.group));
    std::vector<client::TopicPartition> uncommitted;
    for (auto& [partition, position] : positions_) {
      if (position != kUnknownPosition) continue;
      if (committed.contains(partition)) {
        position = committed.at(partition).offset;
      } else {
        uncommitted.push_back(partition);
      }
    }
    if (!uncommitted.empty() && settings_.reset_policy == "none") {
      return absl::FailedPreconditionError("Undefined offset with no reset policy for partition " +
                                           uncommitted.front().ToString());
    }
    const int64_t time = settings_.reset_policy == "latest" ? client::kLatest : client::kEarliest;
    for (const auto& [partition, offset] : client::ListOffsets(client_, uncommitted, time)) {
      ASSIGN_OR_RETURN(positions_[partition], offset);
    }
    return absl::OkStatus();
  }

  absl::Status OpenReader() {
    RETURN_IF_ERROR(FindPositions());
    std::vector<rdkafka::Position> positions;
    for (const auto& [each, offset] : positions_)
      positions.push_back({topic_, each.partition, offset});
    ASSIGN_OR_RETURN(auto reader,
                     rdkafka::Consumer::Make(settings_.reader, invocation_.network, {warn_}));
    RETURN_IF_ERROR(reader->Assign(positions));
    reader_ = std::move(reader);
    return absl::OkStatus();
  }

  // Adds the available records to `ranges`. Records read before an error are still added.
  absl::Status Read(std::map<int32_t, Range>& ranges) {
    for (int32_t count = 0; count < settings_.poll_records_max && records_left_ > 0; ++count) {
      ASSIGN_OR_RETURN(const client::Record* const record,
                       reader_->Poll(count == 0 ? kPollTimeout : client::milliseconds(0)));
      if (record == nullptr) break;
      --records_left_;
      Range& range = ranges[record->partition];
      if (range.count++ == 0) range.first = record->offset;
      range.last = record->offset;
      positions_[{topic_, record->partition}] = record->offset + 1;
      if (!options_.Has("verbose")) continue;
      PrintEvent(invocation_.out, "record_data",
                 {{"key", JsonStringOrNull(record->key)},
                  {"value", JsonStringOrNull(record->value)},
                  {"topic", topic_},
                  {"partition", record->partition},
                  {"offset", record->offset}});
    }
    return absl::OkStatus();
  }

  // Prints the consumed ranges and, without auto-commit, commits their offsets.
  absl::Status Report(const std::map<int32_t, Range>& ranges) {
    int64_t count = 0;
    Positions offsets;
    boost::json::array consumed;
    boost::json::array commits;
    for (const auto& [partition, range] : ranges) {
      count += range.count;
      offsets[{topic_, partition}] = range.last + 1;
      consumed.push_back({{"topic", topic_},
                          {"partition", partition},
                          {"count", range.count},
                          {"minOffset", range.first},
                          {"maxOffset", range.last}});
      commits.push_back({{"topic", topic_}, {"partition", partition}, {"offset", range.last + 1}});
    }
    PrintEvent(invocation_.out, "records_consumed",
               {{"count", count}, {"partitions", std::move(consumed)}});
    if (settings_.auto_commit_interval) return absl::OkStatus();
    absl::Status status = Commit(offsets);
    if (client::CodeOf(status) == kafka::ErrorCode::kFencedInstanceId) return status;
    boost::json::object fields;
    fields["offsets"] = std::move(commits);
    if (!status.ok()) fields["error"] = std::string(status.message());
    fields["success"] = status.ok();
    PrintEvent(invocation_.out, "offsets_committed", fields);
    return absl::OkStatus();
  }

  absl::Status Step() {
    RETURN_IF_ERROR(membership_->Poll(client_));
    if (positions_.empty()) {
      invocation_.network.Pause(client::milliseconds(10));
      return absl::OkStatus();
    }
    if (reader_ == nullptr) RETURN_IF_ERROR(OpenReader());
    if (const auto interval = settings_.auto_commit_interval;
        interval && invocation_.network.Now() - last_auto_commit_ >= *interval) {
      AutoCommit();
    }
    std::map<int32_t, Range> ranges;
    absl::Status status = Read(ranges);
    if (!ranges.empty()) status.Update(Report(ranges));
    return status;
  }

  Invocation& invocation_;
  const Options& options_;
  const VerifiableConsumerSettings settings_;
  const std::string topic_;
  const client::Client::Warn warn_;
  client::Client client_;
  const std::unique_ptr<client::GroupMembership> membership_;
  Positions positions_;                        // The next offset of each assigned partition.
  std::unique_ptr<rdkafka::Consumer> reader_;  // Recreated after each assignment change.
  int64_t records_left_ = 0;
  client::Time last_auto_commit_{};
};

absl::Status ConsumeVerifiably(Invocation& invocation, const Options& options,
                               const std::atomic<int>& signal_code) {
  ASSIGN_OR_RETURN(auto settings, VerifiableConsumerSettingsOf(invocation, options));
  return VerifiableConsumer(invocation, options, std::move(settings)).Run(signal_code);
}

}  // namespace

int RunKafkaVerifiableConsumer(Invocation& invocation) {
  return RunVerifiable(invocation, kVerifiableConsumerSyntax, ConsumeVerifiably);
}

}  // namespace garam::cli
