#include "coordinator/transactions/transaction_rules.h"

#include <gtest/gtest.h>

#include <string_view>
#include <vector>

#include "common/status.h"
#include "coordinator/transactions/transaction_records.h"

namespace garam {
namespace {

using enum TransactionStatus;
using enum TransactionResult;

constexpr int64_t kId = 7;
constexpr int16_t kEpoch = 5;
constexpr int16_t kLastEpoch = INT16_MAX - 1;
constexpr ProducerIdentity kProducer{kId, kEpoch};
constexpr ProducerIdentity kBefore{kId, kEpoch - 1};
constexpr ProducerIdentity kOther{kId + 1, kEpoch};

// A state in which the previous epoch belonged to the same producer.
TransactionState In(TransactionStatus status, ProducerIdentity producer = kProducer) {
  TransactionState state;
  state.producer = producer;
  state.previous_producer_id = producer.id;
  state.status = status;
  state.timeout_ms = 60'000;
  if (status == kOngoing || state.ending()) state.partitions = {{"a", 0}};
  return state;
}

TransactionContext At(int64_t now_ms = 1000) { return {now_ms, 2, std::nullopt}; }

struct InvalidRequestCase {
  std::string_view description;
  TransactionPlan plan;
  Errc error;
};

void ExpectErrors(const std::vector<InvalidRequestCase>& cases) {
  for (const InvalidRequestCase& test : cases) {
    ASSERT_FALSE(test.plan.ok()) << test.description;
    EXPECT_EQ(ErrcName(ErrcOf(test.plan.status())), ErrcName(test.error)) << test.description;
  }
}

TransactionPlan Init(const TransactionState& state, std::optional<ProducerIdentity> expected) {
  return PlanInit(&state, 60'000, expected, At());
}

TEST(TransactionRules, RejectInvalidInitProducerId) {
  ExpectErrors({
      {"another producer id", Init(In(kEmpty), kOther), Errc::kProducerFenced},
      {"an old epoch", Init(In(kEmpty), {{kId, 1}}), Errc::kProducerFenced},
      {"a future epoch", Init(In(kEmpty), {{kId, kEpoch + 1}}), Errc::kProducerFenced},
      {"a zombie, while its successor works", Init(In(kOngoing), kBefore), Errc::kProducerFenced},
      {"while a commit ends", Init(In(kPrepareCommit), {}), Errc::kConcurrentTransactions},
      {"while an abort ends", Init(In(kPrepareAbort), {}), Errc::kConcurrentTransactions},
  });
}

TransactionPlan Add(const TransactionState* state, const ProducerIdentity& producer,
                    const std::vector<TopicPartition>& partitions = {{"b", 0}}) {
  return PlanAdd(state, producer, partitions, 0, 2, At());
}

TEST(TransactionRules, RejectInvalidAddPartitions) {
  const TransactionState empty = In(kEmpty);
  const TransactionState ongoing = In(kOngoing);
  const TransactionState commit = In(kPrepareCommit);
  const TransactionState abort = In(kPrepareAbort);
  ExpectErrors({
      {"an unknown id", Add(nullptr, kProducer), Errc::kInvalidProducerIdMapping},
      {"another producer id", Add(&empty, kOther), Errc::kInvalidProducerIdMapping},
      {"a fenced producer", Add(&ongoing, kBefore), Errc::kProducerFenced},
      {"a future epoch", Add(&empty, {kId, kEpoch + 1}), Errc::kProducerFenced},
      {"while a commit ends", Add(&commit, kProducer), Errc::kConcurrentTransactions},
      {"while an abort ends", Add(&abort, kProducer), Errc::kConcurrentTransactions},
      {"too many", Add(&ongoing, kProducer, {{"b", 0}, {"b", 1}}), Errc::kPolicyViolation},
  });
}

TEST(TransactionRules, VerifyReturnsAStatusPerPartition) {
  const TransactionState ongoing = In(kOngoing);
  const auto statuses = VerifyPartitions(&ongoing, kProducer, {{"a", 0}, {"a", 1}});
  ASSERT_TRUE(statuses.ok());
  EXPECT_TRUE((*statuses)[0].ok());
  EXPECT_EQ(ErrcOf((*statuses)[1]), Errc::kTransactionAbortable);
  EXPECT_EQ(ErrcOf(VerifyPartitions(&ongoing, kBefore, {}).status()), Errc::kProducerFenced);
  EXPECT_EQ(ErrcOf(VerifyPartitions(nullptr, kProducer, {}).status()),
            Errc::kInvalidProducerIdMapping);
}

// The request is a retry: it succeeds and logs nothing.
struct Unchanged {};

// An EndTxn request, the state that it meets, and the expected outcome.
struct EndTxnCase {
  TransactionStatus status;
  ProducerIdentity producer;
  TransactionResult result;
  int16_t version;
  std::variant<Errc, TransactionStatus, Unchanged> outcome;
};

TEST(TransactionRules, EndTxnBehavesAsInKafka) {
  constexpr Unchanged kSame;
  constexpr Errc kWrong = Errc::kInvalidTxnState;
  constexpr Errc kFenced = Errc::kProducerFenced;
  constexpr Errc kBusy = Errc::kConcurrentTransactions;
  const EndTxnCase cases[] = {
      // Before KIP-890, the epoch does not change, so a retry looks like a new request.
      {kEmpty, kProducer, kCommit, 0, kWrong},
      {kEmpty, kProducer, kAbort, 0, kWrong},
      {kOngoing, kProducer, kCommit, 0, kPrepareCommit},
      {kOngoing, kProducer, kAbort, 0, kPrepareAbort},
      {kOngoing, kBefore, kCommit, 0, kFenced},
      {kPrepareCommit, kProducer, kCommit, 0, kBusy},
      {kPrepareCommit, kProducer, kAbort, 0, kWrong},
      {kPrepareAbort, kProducer, kAbort, 0, kBusy},
      {kPrepareAbort, kProducer, kCommit, 0, kWrong},
      {kCompleteCommit, kProducer, kCommit, 0, kSame},
      {kCompleteCommit, kProducer, kAbort, 0, kWrong},
      {kCompleteAbort, kProducer, kAbort, 0, kSame},
      {kCompleteAbort, kProducer, kCommit, 0, kWrong},
      {kCompleteAbort, kBefore, kAbort, 0, kFenced},
      {kOngoing, kOther, kCommit, 0, Errc::kInvalidProducerIdMapping},
      // With a new epoch for each transaction.
      {kEmpty, kProducer, kCommit, 2, kWrong},
      {kEmpty, kProducer, kAbort, 2, kPrepareAbort},
      {kEmpty, kBefore, kCommit, 2, kFenced},
      {kEmpty, kBefore, kAbort, 2, kFenced},
      {kOngoing, kProducer, kCommit, 2, kPrepareCommit},
      {kOngoing, kProducer, kAbort, 2, kPrepareAbort},
      {kOngoing, kBefore, kAbort, 2, kFenced},
      {kPrepareCommit, kBefore, kCommit, 2, kBusy},
      {kPrepareCommit, kBefore, kAbort, 2, kWrong},
      {kPrepareAbort, kBefore, kAbort, 2, kBusy},
      {kPrepareAbort, kBefore, kCommit, 2, kWrong},
      {kCompleteAbort, kBefore, kAbort, 2, kSame},
      {kCompleteAbort, kProducer, kAbort, 2, kPrepareAbort},
      {kCompleteAbort, kBefore, kCommit, 2, kWrong},
      {kCompleteAbort, kProducer, kCommit, 2, kWrong},
      {kCompleteCommit, kBefore, kAbort, 2, kWrong},
      {kCompleteCommit, kProducer, kAbort, 2, kPrepareAbort},
      {kCompleteCommit, kBefore, kCommit, 2, kSame},
      {kCompleteCommit, kProducer, kCommit, 2, kWrong},
      {kCompleteCommit, {kId, 1}, kCommit, 2, kFenced},
      {kCompleteCommit, kOther, kCommit, 2, Errc::kInvalidProducerIdMapping},
  };
  for (const EndTxnCase& test : cases) {
    SCOPED_TRACE(::testing::Message()
                 << NameOf(test.status) << ", epoch " << test.producer.epoch << ", "
                 << (test.result == kCommit ? "commit" : "abort") << ", version " << test.version);
    const TransactionState state = In(test.status);
    const TransactionPlan plan = PlanEnd(&state, test.producer, test.result, test.version, At());
    if (const auto* const next = std::get_if<TransactionStatus>(&test.outcome)) {
      ASSERT_TRUE(plan.ok()) << plan.status();
      ASSERT_TRUE(plan->next);
      EXPECT_EQ(plan->next->status, *next);
      const int16_t epoch = test.version == 2 ? kEpoch + 1 : kEpoch;
      EXPECT_EQ(plan->producer, (ProducerIdentity{kId, epoch}));
    } else if (std::holds_alternative<Unchanged>(test.outcome)) {
      ASSERT_TRUE(plan.ok()) << plan.status();
      // For an old client, the same state is logged again.
      EXPECT_EQ(plan->next, test.version == 2 ? std::nullopt : std::optional(state));
      EXPECT_EQ(plan->producer, kProducer);
    } else {
      ASSERT_FALSE(plan.ok());
      EXPECT_EQ(ErrcName(ErrcOf(plan.status())), ErrcName(std::get<Errc>(test.outcome)));
    }
  }
  EXPECT_EQ(ErrcOf(PlanEnd(nullptr, kProducer, kCommit, 2, At()).status()),
            Errc::kInvalidProducerIdMapping);
}

TEST(TransactionRules, ExhaustedEpochsLeadToAFreshProducerId) {
  const TransactionState last = In(kOngoing, {kId, kLastEpoch});
  EXPECT_TRUE(PlanEnd(&last, last.producer, kCommit, 2, At())->needs_producer_id);
  TransactionContext context = At();
  context.fresh_producer_id = 99;
  const TransactionPlan plan = PlanEnd(&last, last.producer, kCommit, 2, context);
  EXPECT_EQ(plan->producer, (ProducerIdentity{99, 0}));
  // The markers still carry the old producer id, with the epoch that is reserved for fencing.
  EXPECT_EQ(plan->next->producer, (ProducerIdentity{kId, INT16_MAX}));
  EXPECT_EQ(ErrcOf(Add(&*plan->next, {99, 0}).status()), Errc::kConcurrentTransactions);

  const TransactionState after = Completed(*plan->next, 2000);
  EXPECT_EQ(after.producer, (ProducerIdentity{99, 0}));
  EXPECT_EQ(PlanEnd(&after, last.producer, kCommit, 2, At())->producer, after.producer);
  EXPECT_EQ(Init(after, last.producer)->producer, after.producer);
  EXPECT_TRUE(Add(&after, {99, 0}).ok());

  const TransactionState idle = In(kEmpty, {kId, kLastEpoch});
  EXPECT_TRUE(Init(idle, {})->needs_producer_id);
  EXPECT_EQ(PlanInit(&idle, 1, {}, context)->producer, (ProducerIdentity{99, 0}));
  EXPECT_EQ(PlanInit(nullptr, 1, {}, context)->producer, (ProducerIdentity{99, 0}));
}

TEST(TransactionRules, AFencedProducerStaysFenced) {
  // Another producer has taken over the id, so the state has no link to the old producer.
  const TransactionState taken = *Init(In(kEmpty), {})->next;
  EXPECT_EQ(taken.producer.epoch, kEpoch + 1);
  EXPECT_EQ(ErrcOf(Init(taken, kProducer).status()), Errc::kProducerFenced);
  // The same producer recovers from an error, and may retry that request.
  const TransactionState own = *Init(In(kEmpty), kProducer)->next;
  EXPECT_EQ(own.producer.epoch, kEpoch + 1);
  EXPECT_EQ(Init(own, kProducer)->producer, own.producer);
}

TEST(TransactionRules, RecordsKeepTheWholeState) {
  TransactionState state = In(kPrepareCommit);
  state.partitions = {{"a", 0}, {"a", 3}, {"b", 1}};
  state.next_producer_id = 99;
  state.started_ms = 10;
  state.updated_ms = 20;
  state.client_version = 2;
  const KeyedRecord record = TransactionRecord("t", state);
  EXPECT_EQ(**ParseTransactionKey(record.key), "t");
  EXPECT_EQ(*ParseTransactionState(*record.value), state);
  EXPECT_EQ(ErrcOf(ParseTransactionState(Bytes::Copy("\0\1\0")).status()), Errc::kCorruptRecord);
  for (int8_t status = 0; status < 8; ++status) {
    const auto named = static_cast<TransactionStatus>(status);
    EXPECT_EQ(TransactionStatusNamed(NameOf(named)), named);
  }
  EXPECT_EQ(TransactionStatusNamed("empty"), std::nullopt);
}

}  // namespace
}  // namespace garam
