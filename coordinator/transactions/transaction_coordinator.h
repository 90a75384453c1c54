// The coordinator of the transactional ids that hash to one partition of __transaction_state.
//
// Every replica applies what is committed, so that a new leader answers at once. What a request
// asks for is planned (transaction_rules.h), logged, and answered once it is committed.
//
// A decision to commit or abort is acted on where it is seen committed: then its markers go to the
// partitions, from whichever coordinator leads, until all of them have it. So no crash leaves half
// a transaction.
//
// Pure: time, the log, producer ids and markers are behind Env.
//
// Threads:   its owner's; completions run inside calls into it or into what Env was given.
// Ownership: what Env refers to outlives it.
// Errors:    kNotCoordinator while it does not lead; kInvalidRequest: no transactional id;
//            kCoordinatorNotAvailable, kCoordinatorLoading: try again; kConcurrentTransactions when
//            the last transaction takes long to end; else as each call says, and the rules.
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
#include "common/hosted_coordinator.h"
#include "common/memory_budget.h"
#include "common/transaction_join.h"
#include "coordinator/transactions/transaction_limits.h"
#include "coordinator/transactions/transaction_rules.h"

namespace garam {

class TransactionCoordinator final : public HostedCoordinator {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;
  using ProducerDone = absl::AnyInvocable<void(absl::StatusOr<ProducerIdentity>) &&>;
  using IdDone = absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&>;
  using MarkersDone = absl::AnyInvocable<void(std::vector<absl::Status>) &&>;
  // Ordered, so that the same log and requests lead to the same calls in the same order.
  using States = std::map<std::string, TransactionState>;

  struct Env {
    TransactionalIdLimits limits;
    std::function<Moment()> now;
    // As those of GroupCoordinator::Env.
    std::function<void(const std::vector<KeyedRecord>&, StatusDone done)> append;
    std::function<void(StatusDone done)> drain;
    std::function<void(IdDone done)> new_producer_id;
    // Ends the transaction in these partitions; one status each. Those that failed are sent again.
    // kUnknownTopic must mean that the partition is deleted: it gets no marker.
    std::function<void(const TransactionMarker&, std::vector<TopicPartition>, MarkersDone done)>
        send_markers;
    std::function<int32_t()> epoch;    // The term in which it leads.
    std::function<int16_t()> version;  // transaction.version of the cluster.
    // What all coordinators of the broker may keep together; null: no limit.
    MemoryBudget* memory = nullptr;
    // A transaction is over, so long after it began. May be null.
    std::function<void(TransactionResult, Duration took)> ended{};
    // The part of `memory` that the broker's transactional ids may take, without the partitions of
    // their transactions; null: all of it.
    MemoryBudget* id_memory = nullptr;
  };
  // Transactions that are open, or decided and not yet known to all of their partitions.
  struct Unfinished {
    size_t count = 0;
    int64_t oldest_ms = INT64_MAX;  // When the oldest began, wall time.
  };

  explicit TransactionCoordinator(Env env) : env_(std::move(env)) {}

  // HostedCoordinator. Expire forgets transactional ids that nobody has used for long.
  absl::Status Apply(const KeyedRecord& record) override;
  void Clear() override;
  void Lead() override;
  void Resign() override;
  void Tick() override;
  std::optional<MonoTime> NextDeadline() const override;
  void Expire() override;

  // Gives the producer its id and epoch, and fences whoever had the transactional id before.
  // kInvalidTransactionTimeout, kPolicyViolation (no room for one more id).
  void InitProducer(const std::string& id, int32_t timeout_ms,
                    std::optional<ProducerIdentity> expected, ProducerDone done);
  // All of them, or none.
  void AddPartitions(const std::string& id, const ProducerIdentity& producer,
                     std::vector<TopicPartition> partitions, int16_t client_version,
                     StatusDone done);
  // Whether they belong to the open transaction; as VerifyPartitions.
  absl::StatusOr<std::vector<absl::Status>> Verify(
      const std::string& id, const ProducerIdentity& producer,
      const std::vector<TopicPartition>& partitions) const;
  // Either of the two, as the producer's request or a partition's leader asks. One status a
  // partition.
  using JoinDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<absl::Status>>) &&>;
  void Join(TransactionJoin join, int16_t client_version, JoinDone done);
  // Answered once the decision is safe. The producer goes on as the answer says.
  void End(const std::string& id, const ProducerIdentity& producer, TransactionResult result,
           int16_t client_version, ProducerDone done);

  // kTransactionalIdNotFound. Valid until the next call.
  absl::StatusOr<const TransactionState*> Describe(const std::string& id) const;
  absl::StatusOr<const States*> List() const;
  // None while it does not lead. Takes time by their number, not by that of the ids.
  Unfinished CountUnfinished() const;

 private:
  using Plan = std::function<TransactionPlan(const TransactionState*, const TransactionContext&)>;

  // Planned again whenever the id's state has changed, until it can be answered.
  struct Request {
    std::string id{};
    Plan plan{};
    ProducerDone done{};
    MonoTime until{};
    std::optional<int64_t> fresh_producer_id{};
  };
  // The partitions that have not been told of a decision.
  struct Markers {
    std::vector<TopicPartition> left{};
    std::optional<MonoTime> again_at{};  // Nothing: they are being told.
    uint64_t attempt = 0;                // The last one to tell them, of all.
  };
  // Of an id where something is going on.
  struct Work {
    // The state once all that is under way is committed. Requests build on it, and the log keeps
    // their order.
    std::optional<TransactionState> planned{};
    size_t appends = 0;
    bool unsure = false;  // An append has failed, and may be committed yet: nothing builds on it.
    std::vector<Request> waiting{};
    std::optional<Markers> markers{};
    std::optional<MonoTime> times_out{};
    std::optional<MonoTime> deadline{};  // As it is in deadlines_.
  };

  absl::Status CheckAsked(const std::string& id) const;
  const TransactionState* Find(const std::string& id) const;
  Work* FindWork(const std::string& id) const;
  Work& WorkOn(const std::string& id);
  // kPolicyViolation.
  absl::Status CheckNewId(const std::string& id) const;
  absl::Status CheckMemory(size_t more, bool leaves_reserve) const;
  void Charge();

  void Submit(const std::string& id, Plan plan, ProducerDone done);
  void Try(Request request);
  void Wait(Request request);
  void Retry(const std::string& id);
  void TryWithProducerId(Request request);
  void Append(Request request, PlannedTransaction step);
  void OnAppended(const std::string& id, bool committed);
  void Landed(const std::string& id);

  void Follow(const std::string& id);
  void SendMarkers(const std::string& id);
  void OnMarkers(const std::string& id, uint64_t attempt, const std::vector<absl::Status>& answers);
  void Complete(const std::string& id);
  void TellEnded(TransactionResult result, int64_t started_ms) const;
  void Abort(const std::string& id);
  void OnDeadline(const std::string& id, MonoTime now);
  void Arm(const std::string& id);
  // `call`, unless the leadership in which it was made is over by then.
  template <class Call>
  auto WhileLeading(Call call);

  const Env env_;
  States states_;
  size_t id_bytes_ = 0;
  size_t partition_bytes_ = 0;
  MemoryBudget::Charge id_charge_;  // Of id_memory.
  MemoryBudget::Charge charge_;     // Of memory.
  bool leads_ = false;
  uint64_t leadership_ = 0;
  uint64_t attempts_ = 0;                              // To tell partitions of a decision.
  std::map<std::string, std::unique_ptr<Work>> work_;  // While it leads.
  std::set<std::pair<MonoTime, std::string>> deadlines_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
