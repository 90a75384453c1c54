#include "tests/sim/transactional_client.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/metadata_image.h"
#include "tests/sim/sim_executor.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::sim {
namespace {

constexpr uint64_t kRecordsMost = 4;  // Of a transaction.
constexpr Duration kAgain = Millis(600);
constexpr Duration kAgainSoon = Millis(20);
constexpr Duration kNoAnswer = Millis(1500);
// Each time that it could do something.
constexpr double kAborts = 0.02;
constexpr double kAbortsOften = 0.3;
constexpr double kRests = 0.004;
constexpr double kDies = 0.002;

bool IsOneOf(const absl::Status& status, std::initializer_list<Errc> errors) {
  return !status.ok() && std::find(errors.begin(), errors.end(), ErrcOf(status)) != errors.end();
}

// Another producer has the id, or the coordinator has taken it back.
bool Fenced(const absl::Status& status) {
  return IsOneOf(status, {Errc::kProducerFenced, Errc::kInvalidProducerEpoch,
                          Errc::kInvalidProducerIdMapping});
}

// What was written before may be aborted already.
bool MayBeAborted(const absl::Status& status) {
  return Fenced(status) || IsOneOf(status, {Errc::kInvalidTxnState, Errc::kTransactionAbortable});
}

}  // namespace

TransactionalClient::TransactionalClient(Env env, Options options)
    : env_(env), options_(std::move(options)) {}

void TransactionalClient::Stop() {
  stopped_ = true;
  if (env_.world.Chance(0.3)) stage_ = Stage::kOver;  // The time-out ends what it leaves.
}

std::string TransactionalClient::ToString() const {
  return absl::StrCat(options_.id, " in stage ", static_cast<int>(stage_), " of epoch ",
                      producer_ ? producer_->epoch : -1);
}

void TransactionalClient::Keep() {
  if (over()) return;
  env_.world.After(env_.world.Around(options_.every) + Micros(100), [this] { Keep(); });
  if (!waits_ && MayGoOn()) Next();
}

bool TransactionalClient::MayGoOn() {
  World& world = env_.world;
  if (world.now() < rests_until_) return false;
  if (stopped_) return true;
  if (world.Chance(kDies)) stage_ = Stage::kOver;
  if (world.Chance(kRests)) {
    rests_until_ = world.now() + world.Between(Millis(0), 2 * Millis(options_.timeout_ms));
  }
  return !over() && world.now() >= rests_until_;
}

void TransactionalClient::Next() {
  switch (stage_) {
    case Stage::kInit:
      return Init();
    case Stage::kFetch:
      return Fetch();
    case Stage::kIdle:
      return stopped_ ? void() : Begin();
    case Stage::kAdd:
      return Add();
    case Stage::kWrite:
      return Write();
    case Stage::kOffset:
      return CommitOffset();
    case Stage::kEnd:
      return End();
    case Stage::kOver:
      return;
  }
}

template <class Answer>
std::function<void(Answer)> TransactionalClient::Expect(std::function<void(const Answer&)> take) {
  const uint64_t request = ++request_;
  waits_ = true;
  const auto mine = [this, request] { return request == request_ && std::exchange(waits_, false); };
  env_.world.After(kNoAnswer, [mine] { (void)mine(); });
  // The answer has its way to go, and nobody is called from within a coordinator.
  return [this, mine, take = std::move(take)](Answer answer) {
    env_.world.After(Micros(10), [this, mine, take, answer = std::move(answer)] {
      if (mine() && !over()) take(answer);
    });
  };
}

void TransactionalClient::Follow(const absl::Status& status) {
  if (Fenced(status)) stage_ = Stage::kOver;
}

void TransactionalClient::Init() {
  const auto done = Expect<absl::StatusOr<ProducerIdentity>>([this](const auto& answer) {
    if (!answer.ok()) return Follow(answer.status());
    TakeProducer(*answer);
    stage_ = next_ < 0 ? Stage::kFetch : Stage::kIdle;
  });
  env_.door.Coordinate(options_.id, [this, expected = producer_, done](auto& coordinator) {
    coordinator.InitProducer(options_.id, options_.timeout_ms, expected, done);
  });
}

void TransactionalClient::TakeProducer(const ProducerIdentity& producer) {
  env_.world.Trace(absl::StrCat(options_.id, options_.old ? ", old," : "", " is producer ",
                                producer.id, " in epoch ", producer.epoch));
  if (producer_ != producer) sequences_.clear();
  producer_ = producer;
  env_.ledger.OnEpoch(options_.id, producer.epoch);
}

void TransactionalClient::Fetch() {
  env_.door.FetchOffset(options_.id, Expect<absl::StatusOr<Offset>>([this](const auto& committed) {
                          if (!committed.ok()) return;
                          next_ = std::max<int64_t>(committed->value(), 0);
                          stage_ = Stage::kIdle;
                        }));
}

void TransactionalClient::Begin() {
  transaction_ = env_.ledger.Begin(options_.id, producer_->epoch);
  result_ = TransactionResult::kCommit;
  records_.clear();
  const std::vector<Workload::Target>& targets = env_.workload.targets();
  for (uint64_t left = 1 + env_.world.Below(kRecordsMost); left > 0; --left) {
    Record record{targets[env_.world.Below(targets.size())]};
    record.sequence = sequences_[record.target]++;
    record.value = env_.workload.NextValue();
    record.timestamp_ms = kWallStartMs + env_.world.now_us() / 1000;
    transaction_->copies[record.value] = next_ + static_cast<int64_t>(records_.size());
    records_.push_back(std::make_shared<Record>(std::move(record)));
  }
  env_.world.Trace(
      absl::StrCat(ToString(), " copies from ", next_, " on, with value ", records_[0]->value));
  stage_ = options_.old ? Stage::kAdd : Stage::kWrite;
}

void TransactionalClient::Add() {
  std::vector<TopicPartition> partitions;
  for (const auto& record : records_) {
    partitions.emplace_back(record->target.topic, record->target.partition);
  }
  const Workload::Target group = TransactionDoor::GroupCoordinatorOf(options_.id);
  partitions.emplace_back(group.topic, group.partition);
  const auto done = Expect<absl::Status>([this](const absl::Status& added) {
    if (added.ok()) stage_ = Stage::kWrite;
    Follow(added);
  });
  env_.door.Coordinate(options_.id, [this, producer = *producer_, partitions, done](auto& at) {
    at.AddPartitions(options_.id, producer, partitions, /*client_version=*/0, done);
  });
}

bool TransactionalClient::all_acked() const {
  return std::all_of(records_.begin(), records_.end(),
                     [](const auto& record) { return record->acked; });
}

// Here requests overtake each other. So only a client whose transactions start at sequence 0 has
// several batches in flight to one partition.
void TransactionalClient::Write() {
  const double aborts = options_.lasting_aborts ? kAbortsOften : kAborts;
  if (!stopped_ && env_.world.Chance(aborts)) result_ = TransactionResult::kAbort;
  if (result_ == TransactionResult::kAbort) {
    stage_ = Stage::kEnd;
    return;
  }
  if (all_acked()) {
    stage_ = Stage::kOffset;
    return;
  }
  std::set<Workload::Target> busy;
  for (const std::shared_ptr<Record>& record : records_) {
    if (record->acked) continue;
    const bool next = busy.insert(record->target).second;
    if ((next || !options_.old) && env_.world.now() >= record->again_at) Send(record, next);
  }
}

// `next`: all earlier batches to its partition are acknowledged.
void TransactionalClient::Send(const std::shared_ptr<Record>& record, bool next) {
  record->again_at = env_.world.now() + kAgain;
  BatchBuilder builder;
  builder.records = {TestRecord{absl::StrCat("value=", record->value, "#")}};
  builder.records[0].key =
      absl::StrCat("t", options_.lasting_aborts ? record->value : record->value % 7);
  builder.more_attributes = RecordBatchView::kTransactionalBit;
  builder.base_timestamp_ms = record->timestamp_ms;
  builder.producer_id = producer_->id;
  builder.producer_epoch = producer_->epoch;
  builder.base_sequence = record->sequence;
  env_.door.Write(writer(), record->target, builder.Build(),
                  [this, record, next](const IdempotentClient::Answer& answer) {
                    if (!record->acked && !over()) Take(*record, next, answer);
                  });
}

void TransactionalClient::Take(Record& record, bool next, const IdempotentClient::Answer& answer) {
  const absl::Status& status = answer.result.status();
  record.acked = status.ok();
  if (status.ok()) {
    env_.oracle.OnAcked(answer.group, answer.result->base_offset, record.value, options_.min_isr);
    return;
  }
  record.again_at = std::min(record.again_at, env_.world.now() + kAgainSoon);
  const bool current = std::any_of(records_.begin(), records_.end(),
                                   [&](const auto& other) { return other.get() == &record; });
  if (!current || stage_ != Stage::kWrite) return;  // Of a transaction that it has given up.
  if (MayBeAborted(status)) result_ = TransactionResult::kAbort;
  if (next && ErrcOf(status) == Errc::kOutOfOrderSequence && !env_.oracle.may_lose(answer.group)) {
    env_.world.Fail(absl::StrCat(ToString(), ": sequence ", record.sequence, " in group ",
                                 answer.group.value(), " is the next one, and is refused"));
  }
}

void TransactionalClient::CommitOffset() {
  const Offset offset(next_ + static_cast<int64_t>(records_.size()));
  env_.door.CommitOffset(writer(), options_.id, offset,
                         Expect<absl::Status>([this](const absl::Status& status) {
                           if (MayBeAborted(status)) result_ = TransactionResult::kAbort;
                           if (status.ok() || MayBeAborted(status)) stage_ = Stage::kEnd;
                         }));
}

void TransactionalClient::End() {
  if (result_ == TransactionResult::kCommit) env_.ledger.OnCommitAsked(*transaction_);
  const auto done =
      Expect<absl::StatusOr<ProducerIdentity>>([this](const auto& answer) { TakeEnd(answer); });
  env_.door.Coordinate(options_.id, [this, producer = *producer_, result = result_,
                                     done](TransactionCoordinator& coordinator) {
    const int16_t version = options_.old ? int16_t{0} : kVersionWithNewEpochs;
    coordinator.End(options_.id, producer, result, version, done);
  });
}

void TransactionalClient::TakeEnd(const absl::StatusOr<ProducerIdentity>& answer) {
  env_.world.Trace(absl::StrCat(ToString(),
                                result_ == TransactionResult::kCommit ? " commits: " : " aborts: ",
                                answer.status().ToString()));
  if (MayBeAborted(answer.status())) stage_ = Stage::kOver;
  if (!answer.ok()) return;
  transaction_->told = result_;
  if (result_ == TransactionResult::kCommit) next_ += static_cast<int64_t>(records_.size());
  stage_ = options_.old && !all_acked() ? Stage::kInit : Stage::kIdle;
  TakeProducer(*answer);
}

}  // namespace garam::sim
