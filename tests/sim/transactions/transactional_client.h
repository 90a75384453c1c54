// A simulated client that copies numbers in transactions (see TransactionLedger). It fetches its
// group's offset, writes to several partitions, commits the next offset, and ends the transaction.
// It retries each step until it succeeds. It may pause until its transaction times out, or crash.
//
// A legacy client (before KIP-890) adds its partitions explicitly. It also requests a new epoch
// after it has aborted a transaction with unacknowledged writes.
//
// Threads:   the world's.
// Ownership: the objects in Env must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/checks/oracle.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/transactions/transaction_gateway.h"
#include "tests/sim/transactions/transaction_ledger.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class TransactionalClient {
 public:
  struct Env {
    World& world;
    Oracle& oracle;
    Workload& workload;
    TransactionGateway& gateway;
    TransactionLedger& ledger;
  };
  struct Options {
    std::string id{};  // The transactional id, and the name of the group.
    bool is_legacy = false;
    int32_t timeout_ms = 0;
    Duration every = Millis(10);
    int min_isr = 1;
    bool lasting_aborts = false;  // See sim::Options.
  };

  TransactionalClient(Env env, Options options);

  void Start() { Tick(); }
  // Begins no more transactions.
  void Stop();
  // True if the client was fenced or has crashed. It then does nothing more.
  bool over() const { return stage_ == Stage::kOver; }
  bool settled() const { return over() || (stopped_ && stage_ == Stage::kIdle); }
  std::string ToString() const;

 private:
  enum class Stage { kInit, kFetch, kIdle, kAdd, kWrite, kOffset, kEnd, kOver };

  struct Record {
    Workload::Target target;
    int32_t sequence = 0;
    uint64_t value = 0;
    int64_t timestamp_ms = 0;
    MonoTime retry_at{};
    bool acked = false;
  };

  void Tick();
  void Next();
  bool MayProceed();
  void Init();
  void Fetch();
  void Begin();
  void Add();
  void Write();
  void Send(const std::shared_ptr<Record>& record, bool next);
  void OnWriteResponse(Record& record, bool next, const IdempotentClient::Answer& response);
  void CommitOffset();
  void End();
  void OnEndResponse(const absl::StatusOr<ProducerIdentity>& response);
  void SetProducer(const ProducerIdentity& producer);
  void StopIfFenced(const absl::Status& status);
  TransactionGateway::Writer writer() const {
    return {options_.id, *producer_, !options_.is_legacy};
  }
  bool all_acked() const;
  // Returns the callback for a new request. `handle` runs only if the response arrives before the
  // request times out.
  template <class Response>
  std::function<void(Response)> Expect(std::function<void(const Response&)> handle);

  const Env env_;
  const Options options_;
  Stage stage_ = Stage::kInit;
  bool stopped_ = false;
  MonoTime paused_until_{};
  uint64_t request_ = 0;  // The request in flight, while `is_waiting_`.
  bool is_waiting_ = false;

  std::optional<ProducerIdentity> producer_;
  std::map<Workload::Target, int32_t> sequences_;  // The next ones, by partition.
  int64_t next_ = -1;                              // The next number to copy; -1: unknown.
  std::shared_ptr<TransactionLedger::Transaction> transaction_;
  std::vector<std::shared_ptr<Record>> records_;
  TransactionResult result_ = TransactionResult::kCommit;
};

}  // namespace garam::sim
