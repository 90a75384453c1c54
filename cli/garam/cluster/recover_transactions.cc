#include "cli/garam/cluster/recover_transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "cli/garam/hints.h"
#include "common/status.h"
#include "proto/kafka/describe_last_commit.h"

namespace garam::cli {
namespace {

constexpr client::milliseconds kHangingSearchInterval{500};
constexpr int kHangingSearchesMax = 40;
// One search can be wrong: the transaction may end normally during it, and a coordinator that
// changes brokers may be missing from every broker's list.
constexpr int kHangingSearchesToAgree = 3;

absl::Status AskCoordinatorAbout(client::Client& client, const std::string& id,
                                 OpenTransaction& open) {
  absl::StatusOr<admin::Transaction> known = admin::DescribeTransaction(client, id);
  if (client::CodeOf(known.status()) == kafka::ErrorCode::kTransactionalIdNotFound) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(open.coordinated, std::move(known));
  if (open.coordinated->transaction_state != "CompleteCommit") return absl::OkStatus();
  kafka::DescribeLastCommitRequest request;
  request.transactional_id = id;
  ASSIGN_OR_RETURN(const auto last, client.Send<kafka::DescribeLastCommitResponse>(
                                        client::Target::Transaction(id), request));
  open.is_known_committed = last.producer_id == open.producer.producer_id &&
                            last.producer_epoch == open.producer.producer_epoch;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<OpenTransaction>> FindOpenTransactions(
    client::Client& client, const std::vector<client::TopicPartition>& partitions) {
  std::vector<OpenTransaction> found;
  if (partitions.empty()) return found;
  ASSIGN_OR_RETURN(const admin::Producers producers,
                   admin::DescribeProducers(client, partitions, std::nullopt));
  std::set<int64_t> producer_ids;
  for (const auto& [partition, states] : producers) {
    for (const admin::ProducerState& state : states) {
      if (state.current_txn_start_offset < 0) continue;
      found.push_back({.partition = partition, .producer = state});
      producer_ids.insert(state.producer_id);
    }
  }
  ASSIGN_OR_RETURN(const auto ids, admin::TransactionalIdsOf(client, producer_ids));
  for (OpenTransaction& open : found) {
    const auto id = ids.find(open.producer.producer_id);
    if (id != ids.end()) RETURN_IF_ERROR(AskCoordinatorAbout(client, id->second, open));
  }
  return found;
}

}  // namespace

TransactionVerdict JudgeTransaction(const OpenTransaction& open) {
  if (open.is_known_committed) return TransactionVerdict::kCommit;
  if (!open.coordinated) return TransactionVerdict::kAbort;
  const admin::Transaction& known = *open.coordinated;
  if (!admin::IncludesPartition(known, open.partition)) return TransactionVerdict::kAbort;
  if (known.transaction_state != "Ongoing") return TransactionVerdict::kWait;
  // A marker of an earlier epoch would not end it, and one of a later epoch would give it the
  // result of another transaction.
  const bool is_same = known.producer_id == open.producer.producer_id &&
                       known.producer_epoch == open.producer.producer_epoch;
  return is_same ? TransactionVerdict::kLeave : TransactionVerdict::kAbort;
}

absl::Status EndHangingTransactions(
    client::Client& client, client::Network& network,
    const std::vector<client::TopicPartition>& partitions,
    absl::FunctionRef<void(const OpenTransaction& open, bool committed)> ended) {
  // A transaction is identified by its partition and its first offset.
  using Finding = std::tuple<client::TopicPartition, int64_t, int32_t, TransactionVerdict>;
  std::map<Finding, int> agreed;
  std::set<std::pair<client::TopicPartition, int64_t>> suspects;
  std::vector<client::TopicPartition> searched = partitions;
  for (int search = 0; search < kHangingSearchesMax; ++search) {
    ASSIGN_OR_RETURN(const std::vector<OpenTransaction> found,
                     FindOpenTransactions(client, searched));
    const auto earlier = std::exchange(suspects, {});
    searched.clear();
    for (const OpenTransaction& open : found) {
      const int64_t start = open.producer.current_txn_start_offset;
      // Transactions that began after the first search are those of running producers.
      if (search > 0 && !earlier.contains({open.partition, start})) continue;
      const TransactionVerdict verdict = JudgeTransaction(open);
      if (verdict == TransactionVerdict::kLeave) continue;
      const int count =
          ++agreed[Finding(open.partition, start, open.producer.producer_epoch, verdict)];
      if (verdict != TransactionVerdict::kWait && count >= kHangingSearchesToAgree) {
        admin::TransactionEnd marker = admin::AbortMarkerOf(open.producer);
        marker.transaction_result = verdict == TransactionVerdict::kCommit;
        RETURN_IF_ERROR(admin::WriteTransactionMarker(client, open.partition, marker));
        ended(open, marker.transaction_result);
        continue;
      }
      suspects.emplace(open.partition, start);
      if (searched.empty() || searched.back() != open.partition) searched.push_back(open.partition);
    }
    if (suspects.empty()) return absl::OkStatus();
    network.Pause(kHangingSearchInterval);
  }
  return ErrorWithHint(fmt::format("a coordinator is still completing a transaction in {}",
                                   suspects.begin()->first.ToString()),
                       "Run this command again when every partition has a leader.");
}

}  // namespace garam::cli
