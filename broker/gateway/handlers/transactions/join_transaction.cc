#include "broker/gateway/handlers/transactions/join_transaction.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/gateway/handlers/partition_calls.h"
#include "common/status.h"
#include "common/types/partial_responses.h"

namespace garam {
namespace {

// A broker that is cut off from the coordinator soon loses its leaderships. The client learns that
// only when it retries.
constexpr Duration kCoordinatorJoinWaitMax = Millis(2000);

absl::Status ToProducerError(const absl::Status& status, JoinMode mode, Errc retry_error) {
  const Errc errc = ErrcOf(status);
  if (errc == Errc::kProducerFenced) {
    return MakeError(Errc::kInvalidProducerEpoch, std::string(status.message()));
  }
  if (errc == Errc::kTransactionAbortable && mode == JoinMode::kVerify) {
    return MakeError(Errc::kInvalidTxnState, std::string(status.message()));
  }
  const bool is_transient = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
                            absl::IsResourceExhausted(status) || absl::IsCancelled(status);
  return is_transient ? MakeError(retry_error, std::string(status.message())) : status;
}

struct JoiningTransaction {
  JoinedPartitions permits{};
  std::vector<size_t> missing{};  // The indexes of partitions where the transaction is not open.
};

}  // namespace

void JoinTransactionOnce(const RequestPtr& request, TransactionJoin join, JoinMode mode,
                         Errc retry_error, std::vector<JoiningPartition> partitions,
                         MonoTime deadline, JoinedDone done) {
  deadline = std::min(deadline, request->broker().clock().Mono() + kCoordinatorJoinWaitMax);
  auto joining = std::make_shared<JoiningTransaction>();
  joining->permits.resize(partitions.size());
  const ProducerIdentity producer = join.producer;
  join.verify_only = mode != JoinMode::kAdd;
  PartialResponses parts([request, joining, join = std::move(join), mode, retry_error, partitions,
                          deadline, done = std::move(done)]() mutable {
    if (joining->missing.empty()) return std::move(done)(std::move(joining->permits));
    for (const size_t i : joining->missing) {
      const Partition& partition = *partitions[i].partition;
      join.partitions.emplace_back(partition.topic(), partition.index());
    }
    request->broker().JoinTransaction(std::move(join), deadline, request->services().shard,
                                      [joining, mode, retry_error, done = std::move(done)](
                                          const std::vector<absl::Status>& statuses) mutable {
                                        for (size_t i = 0; i < joining->missing.size(); ++i) {
                                          if (statuses[i].ok()) continue;
                                          joining->permits[joining->missing[i]] =
                                              ToProducerError(statuses[i], mode, retry_error);
                                        }
                                        std::move(done)(std::move(joining->permits));
                                      });
  });
  for (size_t i = 0; i < partitions.size(); ++i) {
    CallPartition<TransactionPermit>(
        request->services(), partitions[i].partition,
        [producer, sequence = partitions[i].base_sequence](
            Partition& partition, absl::AnyInvocable<void(TransactionPermit) &&> respond) {
          std::move(respond)(partition.EnterTransaction(producer, sequence));
        },
        parts.Expect([joining, i, mode](TransactionPermit permit) {
          // Only a leader gives a ticket. Without one, the write fails even if it is verified.
          if (!permit.open() && permit.ticket != 0) joining->missing.push_back(i);
          permit.starts_at_zero = mode == JoinMode::kAdd;
          joining->permits[i] = permit;
        }));
  }
  parts.AllRequested();
}

}  // namespace garam
