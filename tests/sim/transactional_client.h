// A client of the simulation that copies numbers in transactions (see TransactionLedger): it asks
// where its group stands, writes to several partitions, commits the group's next offset, and ends
// the transaction; every step again until it is answered. It may rest for so long that its
// transaction times out, or be gone without a word.
//
// One of the old generation (before KIP-890) has its partitions added first, and asks for a new
// epoch itself when it has aborted what it knows no answer to.
//
// Threads: the world's one. Ownership: what it is given outlives it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/oracle.h"
#include "tests/sim/transaction_door.h"
#include "tests/sim/transaction_ledger.h"
#include "tests/sim/workload.h"
#include "tests/sim/world.h"

namespace garam::sim {

class TransactionalClient {
 public:
  struct Env {
    World& world;
    Oracle& oracle;
    Workload& workload;
    TransactionDoor& door;
    TransactionLedger& ledger;
  };
  struct Options {
    std::string id{};  // And the group's name.
    bool old = false;
    int32_t timeout_ms = 0;
    Duration every = Millis(10);
    int min_isr = 1;
    bool lasting_aborts = false;  // As sim::Options has it.
  };

  TransactionalClient(Env env, Options options);

  void Start() { Keep(); }
  // No transaction begins any more.
  void Stop();
  // Another one has its id, or it is gone: nothing comes of it any more.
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
    MonoTime again_at{};
    bool acked = false;
  };

  void Keep();
  void Next();
  bool MayGoOn();
  void Init();
  void Fetch();
  void Begin();
  void Add();
  void Write();
  void Send(const std::shared_ptr<Record>& record, bool next);
  void Take(Record& record, bool next, const IdempotentClient::Answer& answer);
  void CommitOffset();
  void End();
  void TakeEnd(const absl::StatusOr<ProducerIdentity>& answer);
  void TakeProducer(const ProducerIdentity& producer);
  void Follow(const absl::Status& status);
  TransactionDoor::Writer writer() const { return {options_.id, *producer_, !options_.old}; }
  bool all_acked() const;
  // The answer to the one request under way, if it comes before the client has given up on it.
  template <class Answer>
  std::function<void(Answer)> Expect(std::function<void(const Answer&)> take);

  const Env env_;
  const Options options_;
  Stage stage_ = Stage::kInit;
  bool stopped_ = false;
  MonoTime rests_until_{};
  uint64_t request_ = 0;  // The one under way, while `waits_`.
  bool waits_ = false;

  std::optional<ProducerIdentity> producer_;
  std::map<Workload::Target, int32_t> sequences_;  // The next of each partition, in this epoch.
  int64_t next_ = -1;                              // The first number to be copied; -1: ask.
  std::shared_ptr<TransactionLedger::Transaction> transaction_;
  std::vector<std::shared_ptr<Record>> records_;
  TransactionResult result_ = TransactionResult::kCommit;
};

}  // namespace garam::sim
