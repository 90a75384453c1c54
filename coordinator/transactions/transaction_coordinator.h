// The coordinator of the transactional ids that hash to one partition of __transaction_state.
//
// Every replica applies committed records to a TransactionStore. The leader plans a request's state
// change (transaction_rules.h), appends it to the log, and responds when it is committed. See
// docs/design/transactions.md.
//
// Markers are sent only for a decision that is committed in the log. The current leader sends them,
// whichever coordinator made the decision, and retries until every partition has one. A crash
// therefore cannot leave a transaction partly committed.
//
// The class performs no I/O. Time, the log, producer ids and markers are accessed through Env.
//
// Threads:   its owner's. Completions run inside calls to the coordinator or to the callbacks that
//            it passes to Env.
// Ownership: the objects that Env refers to must outlive the coordinator.
// Errors:    kNotCoordinator unless it is the leader; kInvalidRequest for an empty transactional
//            id; kCoordinatorNotAvailable and kCoordinatorLoading (retriable);
//            kConcurrentTransactions if the previous transaction takes too long to complete. Each
//            method and transaction_rules.h list further errors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/lifetime.h"
#include "common/memory_budget.h"
#include "common/types/hosted_coordinator.h"
#include "common/types/transaction_join.h"
#include "coordinator/transactions/transaction_limits.h"
#include "coordinator/transactions/transaction_rules.h"
#include "coordinator/transactions/transaction_store.h"

namespace garam {

class TransactionCoordinator final : public HostedCoordinator {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;
  using ProducerDone = absl::AnyInvocable<void(absl::StatusOr<ProducerIdentity>) &&>;
  using IdDone = absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&>;
  using MarkersDone = absl::AnyInvocable<void(std::vector<absl::Status>) &&>;
  using States = TransactionStore::States;

  struct Env {
    TransactionalIdLimits limits;
    std::function<Moment()> now;
    // As in GroupCoordinator::Env.
    std::function<void(const std::vector<KeyedRecord>&, StatusDone done)> append;
    std::function<void(StatusDone done)> drain;
    std::function<void(IdDone done)> new_producer_id;
    // Writes the marker to the partitions and returns exactly one status for each. The coordinator
    // retries those that failed. kUnknownTopic must mean that the partition is deleted, because the
    // coordinator then skips it.
    std::function<void(const TransactionMarker&, std::vector<TopicPartition>, MarkersDone done)>
        send_markers;
    std::function<int32_t()> epoch;    // The leader's current term.
    std::function<int16_t()> version;  // The cluster's transaction.version.
    // The budget shared by all coordinators of the broker; null for no limit.
    MemoryBudget* memory = nullptr;
    // Reports a completed transaction and its duration. May be null.
    std::function<void(TransactionResult, Duration took)> ended{};
    // The part of `memory` that the broker's transactional ids may use, not counting the partitions
    // of their transactions; null for all of it.
    MemoryBudget* id_memory = nullptr;
    // Whether a recovery or an unclean election may have lost records of this log after the offset.
    std::function<bool(Offset)> may_lack_records_after = [](Offset) { return false; };
    // The last leader epoch of a partition that this broker knows of; 0 if it knows none.
    std::function<Term(const TopicPartition&)> leader_epoch_of = [](const TopicPartition&) {
      return Term(0);
    };
    // Whether a partition may have lost records since it had the leader epoch.
    std::function<bool(const TopicPartition&, Term)> may_have_lost_since =
        [](const TopicPartition&, Term) { return false; };
  };
  // Transactions that are open, or decided but not yet complete.
  struct Unfinished {
    size_t count = 0;
    int64_t oldest_ms = INT64_MAX;  // Wall-clock start time of the oldest one.
  };

  explicit TransactionCoordinator(Env env);

  // HostedCoordinator. Expire removes transactional ids that have been unused for `id_expiration`.
  absl::Status Apply(const KeyedRecord& record) override;
  void Clear() override { store_.Clear(); }
  void Lead() override;
  void Resign() override;
  void Tick() override;
  std::optional<MonoTime> NextDeadline() const override;
  void Expire() override;

  // Assigns a producer id and epoch, and fences the previous user of the transactional id.
  // kInvalidTransactionTimeout; kPolicyViolation if a new id would exceed a limit.
  void InitProducer(const std::string& id, int32_t timeout_ms,
                    std::optional<ProducerIdentity> expected, ProducerDone done);
  // Adds all of the partitions, or none.
  void AddPartitions(const std::string& id, const ProducerIdentity& producer,
                     std::vector<TopicPartition> partitions, int16_t client_version,
                     StatusDone done);
  // Checks whether the partitions are part of the open transaction; see VerifyPartitions.
  absl::StatusOr<std::vector<absl::Status>> Verify(
      const std::string& id, const ProducerIdentity& producer,
      const std::vector<TopicPartition>& partitions) const;
  // Calls Verify or AddPartitions, depending on `join.verify_only`. Returns one status per
  // partition.
  using JoinDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<absl::Status>>) &&>;
  void Join(TransactionJoin join, int16_t client_version, JoinDone done);
  // Responds once the decision is committed, with the id and epoch that the producer continues
  // with.
  void End(const std::string& id, const ProducerIdentity& producer, TransactionResult result,
           int16_t client_version, ProducerDone done);

  // kTransactionalIdNotFound. The pointer is valid until the next call.
  absl::StatusOr<const TransactionState*> Describe(const std::string& id) const;
  absl::StatusOr<const States*> List() const;
  // Zero unless this is the leader. The cost depends on the number of unfinished transactions, not
  // on the number of ids.
  Unfinished CountUnfinished() const;

 private:
  using Plan = std::function<TransactionPlan(const TransactionState*, const TransactionContext&)>;

  // A request is planned again after each change of the id's state, until it completes.
  struct Request {
    std::string id{};
    Plan plan{};
    ProducerDone done{};
    MonoTime wait_until{};
    std::optional<int64_t> fresh_producer_id{};
  };
  // The progress of writing the markers of a committed decision.
  struct MarkerProgress {
    std::vector<TopicPartition> remaining{};
    std::optional<MonoTime> retry_at{};  // nullopt while an attempt is in flight.
    uint64_t attempt = 0;  // The latest attempt; responses to earlier ones are ignored.
  };
  // The leader's in-memory state of an id that has an unfinished transaction, appends in flight or
  // waiting requests.
  struct PendingState {
    // The last appended state, while appends are in flight. Requests build on it without waiting
    // for its commit. That is safe because the log preserves the order and each record is a full
    // state.
    std::optional<TransactionState> planned{};
    size_t appends_in_flight = 0;
    // An append has failed but may still be committed. No request is planned until its outcome is
    // known; otherwise the coordinator could decide both to commit and to abort.
    bool outcome_unknown = false;
    std::vector<Request> waiting{};
    std::optional<MarkerProgress> markers{};  // Set while the committed state is ending().
    std::optional<MonoTime> timeout_at{};     // Set while the committed state is kOngoing.
    std::optional<MonoTime> deadline{};       // The id's entry in deadlines_.
  };

  absl::Status CheckRequest(const std::string& id) const;
  PendingState* FindPending(const std::string& id) const;
  PendingState& FindOrAddPending(const std::string& id);
  bool MayBeOutdated(const TransactionState* state) const;
  TransactionPlan PlanOf(const Request& request, const TransactionState* state) const;

  void Submit(const std::string& id, Plan plan, ProducerDone done);
  void Process(Request request);
  void Wait(Request request);
  void RetryWaiting(const std::string& id);
  void ProcessWithProducerId(Request request);
  void Append(Request request, PlannedTransaction plan);
  void OnAppended(const std::string& id, bool committed);
  void OnAppendSettled(const std::string& id);

  void OnStateCommitted(const std::string& id);
  void SendMarkers(const std::string& id);
  void OnMarkers(const std::string& id, uint64_t attempt,
                 const std::vector<absl::Status>& statuses);
  void Complete(const std::string& id);
  void ReportCompleted(TransactionResult result, int64_t started_ms) const;
  void AbortTimedOut(const std::string& id);
  void OnDeadline(const std::string& id, MonoTime now);
  void UpdateDeadline(const std::string& id);
  // Wraps `call` so that it does nothing once the current leadership has ended.
  template <class Call>
  auto WhileLeading(Call call);

  const Env env_;
  TransactionStore store_;
  bool leads_ = false;
  uint64_t leadership_ = 0;    // Incremented by Lead and Resign, to detect stale callbacks.
  uint64_t last_attempt_ = 0;  // Numbers the attempts to send markers.
  // Empty unless this is the leader.
  std::map<std::string, std::unique_ptr<PendingState>> pending_;
  std::set<std::pair<MonoTime, std::string>> deadlines_;
  Lifetime lifetime_;
};

}  // namespace garam
