#include "cli/garam/cluster/recover.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <chrono>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "cli/garam/cluster/recover_offsets.h"
#include "cli/garam/cluster/recover_plan.h"
#include "cli/garam/cluster/recover_transactions.h"
#include "cli/garam/hints.h"
#include "client/admin/cluster_view.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

// Below the client's request timeout. A repeated request continues the recovery.
constexpr int32_t kRecoveryRequestTimeoutMs = 10'000;
constexpr std::chrono::minutes kRecoveryPlanTimeout{1};
constexpr std::chrono::minutes kRecoveryTimeout{10};
constexpr std::string_view kRecoverAgainHint =
    "Run the command again: it continues where it stopped. See also the brokers' logs.";

absl::StatusOr<kafka::RecoverClusterRequest> RecoveryRequestOf(const Options& options) {
  kafka::RecoverClusterRequest request;
  request.allow_empty = options.Has("allow-empty");
  request.timeout_ms = kRecoveryRequestTimeoutMs;
  if (!options.Has("lost")) return request;
  const std::string list = *options.Text("lost");
  const std::vector<std::string> words = absl::StrSplit(list, ',');
  for (const std::string& word : words) {
    int32_t broker = -1;
    if (!ParseNumber(word, broker) || broker < 0) {
      return ErrorWithHint(fmt::format("'{}' is not a broker ID", word),
                           "Separate the IDs with commas, for example --lost 2,3.");
    }
    request.lost_brokers.push_back(broker);
  }
  return request;
}

// Repeats the request while replicas have not reported or partitions have no leader yet.
absl::StatusOr<RecoveryPlan> SendRecovery(Session& session, client::Client& client,
                                          const kafka::RecoverClusterRequest& request) {
  absl::Status last;  // The client would replace the broker's reason for a timeout with its own.
  const auto check = [&](const RecoveryPlan& response) {
    last = client::ErrorOf(response);
    if (kafka::IsRetriable(response.error_code)) {
      session.ShowProgress("waiting: " + std::string(last.message()));
    }
    return last;
  };
  const client::ScopedApiTimeout timeout(client,
                                         request.execute ? kRecoveryTimeout : kRecoveryPlanTimeout);
  absl::StatusOr<RecoveryPlan> plan =
      client.Send<RecoveryPlan>(client::Target::Any(), request, check);
  session.EndProgress();
  if (plan.ok()) return plan;
  if (kafka::IsRetriable(client::CodeOf(plan.status()))) {
    return WithHint(last.ok() ? plan.status() : last, kRecoverAgainHint);
  }
  if (client::CodeOf(plan.status()) != kafka::ErrorCode::kInvalidRequest) return plan;
  return WithHint(plan.status(), "`garam cluster brokers` shows which brokers are down.");
}

// Prints each result as soon as it is known, or with --json collects them in one object.
class RecoveryReport {
 public:
  RecoveryReport(Session& session, const RecoveryPlan& plan)
      : session_(session), json_(RecoveryPlanJson(plan)) {
    json_["executed"] = false;
    for (const char* const list :
         {"offline", "offsets_beyond_end", "ended_transactions", "offsets_past_truncation"}) {
      json_[list] = boost::json::array();
    }
  }

  void Say(std::string_view text) {
    if (!session_.wants_json()) session_.invocation().out << text << std::flush;
  }

  // Returns whether every partition of `result` has a leader.
  bool AddExecution(const RecoveryPlan& result, bool allow_empty) {
    json_["executed"] = true;
    std::map<std::string, size_t> reasons;
    for (const auto& each : result.partitions) {
      std::string reason(client::ErrorOf(each).message());
      if (!each.has_leader && each.survivor < 0 && !allow_empty) reason = "no replica has survived";
      if (reason.empty()) continue;
      ++reasons[reason];
      Add("offline",
          {{"topic", each.topic}, {"partition", each.partition_index}, {"reason", reason}});
    }
    if (reasons.empty()) Say("\nThe cluster is recovered: every partition has a leader.\n");
    for (const auto& [reason, count] : reasons) {
      Say(fmt::format("\nStill offline: {}, because {}.\n", Counted(count, "partition"),
                      session_.terminal().Escape(reason)));
    }
    return reasons.empty();
  }

  // `reset` is the result of moving a consumer group's offset.
  void AddOffset(const OffsetBeyondEnd& offset, const absl::Status& reset) {
    const bool is_reset = reset.ok() && !offset.is_share;
    std::string next = is_reset ? "It continues from there."
                                : "Stop its consumers, and run:\n  " + offset.ResetCommand();
    boost::json::value error;
    if (!reset.ok()) {
      const std::string reason = client::CodeOf(reset) == kafka::ErrorCode::kUnknownMemberId
                                     ? "the group has members"
                                     : std::string(reset.message());
      error = reason;
      next = fmt::format("The reset failed: {}\n{}", session_.terminal().Escape(reason), next);
    }
    Say(fmt::format("Group {} had offset {} in {}, whose log was truncated to {}. {}\n",
                    session_.terminal().Escape(offset.group), offset.committed,
                    offset.partition.ToString(), offset.end, next));
    Add("offsets_beyond_end", {{"group", offset.group},
                               {"topic", offset.partition.topic},
                               {"partition", offset.partition.partition},
                               {"committed_offset", offset.committed},
                               {"end_offset", offset.end},
                               {"command", offset.ResetCommand()},
                               {"reset", is_reset},
                               {"error", error}});
  }

  void AddOffsetPastTruncation(const OffsetBeyondEnd& offset) {
    Say(fmt::format(
        "Group {} may skip records: its offset {} in {} has no leader epoch, and the log was "
        "truncated to {} or below. If it had read further before that, stop its consumers, and "
        "run:\n  {}\n",
        session_.terminal().Escape(offset.group), offset.committed, offset.partition.ToString(),
        offset.end, offset.ResetCommand()));
    Add("offsets_past_truncation", {{"group", offset.group},
                                    {"topic", offset.partition.topic},
                                    {"partition", offset.partition.partition},
                                    {"committed_offset", offset.committed},
                                    {"truncation_offset", offset.end},
                                    {"command", offset.ResetCommand()}});
  }

  void AddTransaction(const OpenTransaction& open, bool committed) {
    boost::json::value id;
    std::string owner = fmt::format("producer {}", open.producer.producer_id);
    if (open.coordinated) {
      id = open.coordinated->transactional_id;
      owner += fmt::format(" ({})", session_.terminal().Escape(open.coordinated->transactional_id));
    }
    Say(fmt::format("{} the transaction of {} that began at offset {} of {}.\n",
                    committed ? "Committed" : "Aborted", owner,
                    open.producer.current_txn_start_offset, open.partition.ToString()));
    Add("ended_transactions", {{"topic", open.partition.topic},
                               {"partition", open.partition.partition},
                               {"start_offset", open.producer.current_txn_start_offset},
                               {"producer_id", open.producer.producer_id},
                               {"transactional_id", id},
                               {"committed", committed}});
  }

  void Finish() {
    if (session_.wants_json()) session_.Print("", json_);
  }

 private:
  void Add(const char* list, boost::json::object item) {
    json_[list].as_array().push_back(std::move(item));
  }

  Session& session_;
  boost::json::object json_;
};

// Returns false if a consumer group would still skip records. Brokers correct share groups.
bool ResetAfterRecovery(client::Client& client, const std::vector<OffsetBeyondEnd>& offsets,
                        RecoveryReport& report) {
  bool is_complete = true;
  for (const OffsetBeyondEnd& offset : offsets) {
    const absl::Status reset =
        offset.is_share ? absl::OkStatus() : ResetOffsetToEnd(client, offset);
    report.AddOffset(offset, reset);
    is_complete = is_complete && reset.ok();
  }
  return is_complete;
}

// Checks all partitions that have a leader, because an earlier run may have recovered them. Returns
// false if the operator must reset a group.
absl::StatusOr<bool> RepairAfterRecovery(Session& session, client::Client& client,
                                         const RecoveryPlan& plan, RecoveryReport& report) {
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(client));
  std::map<client::TopicPartition, int32_t> leader_epochs;
  std::vector<client::TopicPartition> led;
  for (const admin::Topic& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id < 0) continue;
      led.push_back({*topic.name, partition.partition_index});
      leader_epochs[led.back()] = partition.leader_epoch;
    }
  }
  std::map<client::TopicPartition, int64_t> ends;
  for (const auto& each : plan.partitions) {
    if (!each.has_leader) ends[{each.topic, each.partition_index}] = each.end_offset;
  }
  const absl::Status ended = EndHangingTransactions(
      client, session.invocation().network, led,
      [&](const OpenTransaction& open, bool committed) { report.AddTransaction(open, committed); });
  if (ended.ok()) report.Say("No transaction is left hanging.\n");
  // A marker can commit offsets, so they are checked second.
  const absl::Status stable = AwaitPendingOffsets(client, leader_epochs);
  ASSIGN_OR_RETURN(const TruncatedOffsets offsets,
                   FindTruncatedOffsets(client, leader_epochs, ends));
  if (offsets.beyond_end.empty() && offsets.past_truncation.empty() && stable.ok()) {
    report.Say("No committed offset is beyond the end of its partition.\n");
  }
  const bool are_reset = ResetAfterRecovery(client, offsets.beyond_end, report);
  // These are no failure, because a group that has read every record looks the same.
  for (const OffsetBeyondEnd& each : offsets.past_truncation) report.AddOffsetPastTruncation(each);
  RETURN_IF_ERROR(ended);
  RETURN_IF_ERROR(stable);
  return are_reset;
}

}  // namespace

absl::StatusOr<int> RecoverCluster(Session& session) {
  ASSIGN_OR_RETURN(kafka::RecoverClusterRequest request, RecoveryRequestOf(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const RecoveryPlan plan, SendRecovery(session, *client, request));
  RecoveryReport report(session, plan);
  report.Say(RecoveryPlanText(plan, request.allow_empty, session.terminal()));
  if (!session.options().Has("yes")) {
    if (!IsEmptyPlan(plan))
      report.Say("\nNothing has changed. Add --yes to carry out this plan.\n");
    report.Finish();
    return 0;
  }
  request.execute = true;
  ASSIGN_OR_RETURN(const RecoveryPlan result, SendRecovery(session, *client, request));
  const bool is_complete = report.AddExecution(result, request.allow_empty);
  const absl::StatusOr<bool> repaired = RepairAfterRecovery(session, *client, plan, report);
  report.Finish();
  if (!repaired.ok()) return WithHint(repaired.status(), kRecoverAgainHint);
  return is_complete && *repaired ? 0 : 1;
}

}  // namespace garam::cli
