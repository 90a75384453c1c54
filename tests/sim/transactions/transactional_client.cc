#include "tests/sim/transactions/transactional_client.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "tests/sim/world/sim_executor.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::sim {
namespace {

constexpr uint64_t kRecordsMax = 4;  // Per transaction.
constexpr Duration kWriteTimeout = Millis(600);
constexpr Duration kRetryBackoff = Millis(20);
constexpr Duration kResponseTimeout = Millis(1500);
// Probabilities per step of the client.
constexpr double kAbortChance = 0.02;
constexpr double kHighAbortChance = 0.3;
constexpr double kPauseChance = 0.004;
constexpr double kCrashChance = 0.002;

bool IsOneOf(const absl::Status& status, std::initializer_list<Errc> errors) {
  return !status.ok() && std::find(errors.begin(), errors.end(), ErrcOf(status)) != errors.end();
}

// True if another producer has the id, or the coordinator has fenced this one.
bool Fenced(const absl::Status& status) {
  return IsOneOf(status, {Errc::kProducerFenced, Errc::kInvalidProducerEpoch,
                          Errc::kInvalidProducerIdMapping});
}

// True if the transaction may already be aborted.
bool MayBeAborted(const absl::Status& status) {
  return Fenced(status) || IsOneOf(status, {Errc::kInvalidTxnState, Errc::kTransactionAbortable});
}

}  // namespace

TransactionalClient::TransactionalClient(Env env, Options options)
    : env_(env), options_(std::move(options)) {}

void TransactionalClient::Stop() {
  stopped_ = true;
  if (env_.world.Chance(0.3)) stage_ = Stage::kOver;  // Its open transaction will time out.
}

std::string TransactionalClient::ToString() const {
  return absl::StrCat(options_.id, " in stage ", static_cast<int>(stage_), " of epoch ",
                      producer_ ? producer_->epoch : -1);
}

void TransactionalClient::Tick() {
  if (over()) return;
  env_.world.After(env_.world.Around(options_.every) + Micros(100), [this] { Tick(); });
  if (!is_waiting_ && MayProceed()) Next();
}

bool TransactionalClient::MayProceed() {
  World& world = env_.world;
  if (world.now() < paused_until_) return false;
  if (stopped_) return true;
  if (world.Chance(kCrashChance)) stage_ = Stage::kOver;
  if (world.Chance(kPauseChance)) {
    paused_until_ = world.now() + world.Between(Millis(0), 2 * Millis(options_.timeout_ms));
  }
  return !over() && world.now() >= paused_until_;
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

template <class Response>
std::function<void(Response)> TransactionalClient::Expect(
    std::function<void(const Response&)> handle) {
  const uint64_t request = ++request_;
  is_waiting_ = true;
  const auto claim = [this, request] {
    return request == request_ && std::exchange(is_waiting_, false);
  };
  env_.world.After(kResponseTimeout, [claim] { (void)claim(); });
  // Delay the response, so that the client never runs inside a coordinator's call.
  return [this, claim, handle = std::move(handle)](Response response) {
    env_.world.After(Micros(10), [this, claim, handle, response = std::move(response)] {
      if (claim() && !over()) handle(response);
    });
  };
}

void TransactionalClient::StopIfFenced(const absl::Status& status) {
  if (Fenced(status)) stage_ = Stage::kOver;
}

void TransactionalClient::Init() {
  const auto done = Expect<absl::StatusOr<ProducerIdentity>>([this](const auto& response) {
    if (!response.ok()) return StopIfFenced(response.status());
    SetProducer(*response);
    stage_ = next_ < 0 ? Stage::kFetch : Stage::kIdle;
  });
  env_.gateway.Coordinate(options_.id, [this, expected = producer_, done](auto& coordinator) {
    coordinator.InitProducer(options_.id, options_.timeout_ms, expected, done);
  });
}

void TransactionalClient::SetProducer(const ProducerIdentity& producer) {
  env_.world.Trace(absl::StrCat(options_.id, options_.is_legacy ? ", legacy," : "", " is producer ",
                                producer.id, " in epoch ", producer.epoch));
  if (producer_ != producer) sequences_.clear();
  producer_ = producer;
  env_.ledger.OnEpoch(options_.id, producer.epoch);
}

void TransactionalClient::Fetch() {
  env_.gateway.FetchOffset(options_.id,
                           Expect<absl::StatusOr<Offset>>([this](const auto& committed) {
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
  for (uint64_t left = 1 + env_.world.Below(kRecordsMax); left > 0; --left) {
    Record record{targets[env_.world.Below(targets.size())]};
    record.sequence = sequences_[record.target]++;
    record.value = env_.workload.NextValue();
    record.timestamp_ms = kWallStartMs + env_.world.now_us() / 1000;
    transaction_->copies[record.value] = next_ + static_cast<int64_t>(records_.size());
    records_.push_back(std::make_shared<Record>(std::move(record)));
  }
  env_.world.Trace(
      absl::StrCat(ToString(), " copies from ", next_, ", with value ", records_[0]->value));
  stage_ = options_.is_legacy ? Stage::kAdd : Stage::kWrite;
}

void TransactionalClient::Add() {
  std::vector<TopicPartition> partitions;
  for (const auto& record : records_) {
    partitions.emplace_back(record->target.topic, record->target.partition);
  }
  const Workload::Target group = TransactionGateway::GroupCoordinatorOf(options_.id);
  partitions.emplace_back(group.topic, group.partition);
  const auto done = Expect<absl::Status>([this](const absl::Status& added) {
    if (added.ok()) stage_ = Stage::kWrite;
    StopIfFenced(added);
  });
  env_.gateway.Coordinate(options_.id, [this, producer = *producer_, partitions, done](auto& at) {
    at.AddPartitions(options_.id, producer, partitions, /*client_version=*/0, done);
  });
}

bool TransactionalClient::all_acked() const {
  return std::all_of(records_.begin(), records_.end(),
                     [](const auto& record) { return record->acked; });
}

// In the simulator, requests can overtake each other. So only a client whose transactions start at
// sequence 0 has several batches in flight to one partition.
void TransactionalClient::Write() {
  const double aborts = options_.lasting_aborts ? kHighAbortChance : kAbortChance;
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
    if ((next || !options_.is_legacy) && env_.world.now() >= record->retry_at) Send(record, next);
  }
}

// `next`: all earlier batches to its partition are acknowledged.
void TransactionalClient::Send(const std::shared_ptr<Record>& record, bool next) {
  record->retry_at = env_.world.now() + kWriteTimeout;
  BatchBuilder builder;
  builder.records = {TestRecord{absl::StrCat("value=", record->value, "#")}};
  builder.records[0].key =
      absl::StrCat("t", options_.lasting_aborts ? record->value : record->value % 7);
  builder.more_attributes = RecordBatchView::kTransactionalBit;
  builder.base_timestamp_ms = record->timestamp_ms;
  builder.producer_id = producer_->id;
  builder.producer_epoch = producer_->epoch;
  builder.base_sequence = record->sequence;
  env_.gateway.Write(writer(), record->target, builder.Build(),
                     [this, record, next](const IdempotentClient::Answer& response) {
                       if (!record->acked && !over()) OnWriteResponse(*record, next, response);
                     });
}

void TransactionalClient::OnWriteResponse(Record& record, bool next,
                                          const IdempotentClient::Answer& response) {
  const absl::Status& status = response.result.status();
  record.acked = status.ok();
  if (status.ok()) {
    env_.oracle.OnAcked(response.group, response.result->base_offset, record.value,
                        options_.min_isr);
    return;
  }
  record.retry_at = std::min(record.retry_at, env_.world.now() + kRetryBackoff);
  const bool current = std::any_of(records_.begin(), records_.end(),
                                   [&](const auto& other) { return other.get() == &record; });
  if (!current || stage_ != Stage::kWrite) return;  // From an abandoned transaction.
  if (MayBeAborted(status)) result_ = TransactionResult::kAbort;
  if (next && ErrcOf(status) == Errc::kOutOfOrderSequence &&
      !env_.oracle.may_lose(response.group)) {
    env_.world.Fail(absl::StrCat(ToString(), ": sequence ", record.sequence, " in group ",
                                 response.group.value(), " is the next one, but was rejected"));
  }
}

void TransactionalClient::CommitOffset() {
  const Offset offset(next_ + static_cast<int64_t>(records_.size()));
  env_.gateway.CommitOffset(writer(), options_.id, offset,
                            Expect<absl::Status>([this](const absl::Status& status) {
                              if (MayBeAborted(status)) result_ = TransactionResult::kAbort;
                              if (status.ok() || MayBeAborted(status)) stage_ = Stage::kEnd;
                            }));
}

void TransactionalClient::End() {
  if (result_ == TransactionResult::kCommit) env_.ledger.OnCommitRequested(*transaction_);
  const auto done = Expect<absl::StatusOr<ProducerIdentity>>(
      [this](const auto& response) { OnEndResponse(response); });
  env_.gateway.Coordinate(options_.id, [this, producer = *producer_, result = result_,
                                        done](TransactionCoordinator& coordinator) {
    const int16_t version = options_.is_legacy ? int16_t{0} : kVersionWithNewEpochs;
    coordinator.End(options_.id, producer, result, version, done);
  });
}

void TransactionalClient::OnEndResponse(const absl::StatusOr<ProducerIdentity>& response) {
  env_.world.Trace(absl::StrCat(ToString(),
                                result_ == TransactionResult::kCommit ? " commits: " : " aborts: ",
                                response.status().ToString()));
  if (MayBeAborted(response.status())) stage_ = Stage::kOver;
  if (!response.ok()) return;
  transaction_->acknowledged = result_;
  if (result_ == TransactionResult::kCommit) next_ += static_cast<int64_t>(records_.size());
  stage_ = options_.is_legacy && !all_acked() ? Stage::kInit : Stage::kIdle;
  SetProducer(*response);
}

}  // namespace garam::sim
