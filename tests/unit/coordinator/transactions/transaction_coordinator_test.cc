#include "coordinator/transactions/transaction_coordinator.h"

#include "coordinator/transactions/transaction_records.h"
#include "tests/unit/coordinator/transactions/transaction_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using enum TransactionResult;

TEST_F(TransactionTest, CommitsInAllPartitions) {
  const ProducerIdentity producer = BeginTransaction();
  const Produced end = End(producer, kCommit);
  EXPECT_TRUE(markers_.empty());  // No marker is sent before the decision is committed.
  EXPECT_FALSE(end->has_value());
  CommitOne();
  EXPECT_EQ(**ValueOf(end), producer);
  ASSERT_EQ(markers_.size(), 1U);
  EXPECT_EQ(markers_[0].marker, (TransactionMarker{producer.id, producer.epoch, epoch_, kCommit,
                                                   false, log_.back().offset, Offset(-1)}));
  EXPECT_THAT(markers_[0].partitions, ElementsAre(TopicPartition("a", 0), TopicPartition("b", 1)));
  Finish();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

TEST_F(TransactionTest, ARecoveredCoordinatorAbortsAnOngoingTransactionOfAnyLaterEpoch) {
  const ProducerIdentity producer = BeginTransaction();
  recovered_end_ = Offset(std::ssize(log_));
  StartCoordinator();
  EXPECT_THAT(StatusOf(End(producer, kCommit)), FailsWith(Errc::kProducerFenced));
  Pass(Millis(1));
  Commit();
  EXPECT_EQ(markers_.at(0).marker.producer_epoch, INT16_MAX);
  Finish();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteAbort);
  EXPECT_NE(BeginTransaction().id, producer.id);
}

TEST_F(TransactionTest, ARecoveredCoordinatorTakesNoRequestForARetry) {
  for (const bool is_complete : {false, true}) {
    const ProducerIdentity producer = BeginTransaction();
    End(producer, kAbort);
    is_complete ? Finish() : Commit();
    markers_.clear();
    recovered_end_ = Offset(std::ssize(log_));
    StartCoordinator();
    Finish();
    EXPECT_THAT(StatusOf(End(producer, kAbort)), FailsWith(Errc::kProducerFenced));
  }
}

TEST_F(TransactionTest, ATransactionCanOnlyAbortAfterARecoveryOfItsPartition) {
  const ProducerIdentity producer = BeginTransaction();
  last_loss_["a"] = Term(9);
  EXPECT_THAT(StatusOf(End(producer, kCommit)), FailsWith(Errc::kTransactionAbortable));
  End(producer, kAbort);
  Finish();
  Add(producer, {{"a", 0}});
  Finish();
  End(producer, kCommit);
  Finish();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

TEST_F(TransactionTest, ALossIsRememberedAcrossACoordinatorChangeAndFurtherPartitions) {
  last_loss_["b"] = Term(1);
  const ProducerIdentity producer = BeginTransaction(2);
  coordinator_->Resign();
  last_loss_["b"] = Term(9);
  coordinator_->Lead();
  Add(producer, {{"a", 1}}, 2);
  Finish();
  EXPECT_THAT(StatusOf(End(producer, kCommit, 2)), FailsWith(Errc::kTransactionAbortable));
}

TEST_F(TransactionTest, ALossBeforeAPartitionWasAddedDoesNotPreventTheCommit) {
  const ProducerIdentity producer = BeginTransaction();
  last_loss_["ab"] = Term(9);
  Add(producer, {{"ab", 0}});
  Finish();
  End(producer, kCommit);
  Finish();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

TEST_F(TransactionTest, TheLastAbortIsNotForgottenAfterACompaction) {
  const auto no_abort_after = [this] { return (*coordinator_->Describe("t"))->no_abort_after; };
  const ProducerIdentity producer = BeginTransaction();
  EXPECT_EQ(no_abort_after(), Offset(-1));
  End(producer, kAbort);
  Commit();
  const Offset aborted = log_.back().offset;
  Finish();
  Add(producer, {{"a", 0}});
  Finish();
  EXPECT_EQ(no_abort_after(), aborted);
  log_ = {log_.front(), log_.back()};
  StartCoordinator();
  EXPECT_GE(no_abort_after(), aborted);
}

TEST_F(TransactionTest, EachTransactionHasItsEpochSinceVersion2) {
  const ProducerIdentity producer = BeginTransaction(2);
  const Produced end = End(producer, kAbort, 2);
  CommitOne();
  EXPECT_TRUE(markers_.at(0).marker.raises_epoch);
  Finish();
  const ProducerIdentity next = **ValueOf(end);
  EXPECT_EQ(next.epoch, producer.epoch + 1);
  EXPECT_THAT(StatusOf(Add(producer, {{"a", 0}}, 2)), FailsWith(Errc::kProducerFenced));
  const Done added = Add(next, {{"a", 0}}, 2);
  Finish();
  EXPECT_THAT(StatusOf(added), IsOk());
}

TEST_F(TransactionTest, ACommitBeforeTheFirstRecordsMayBeTriedAgain) {
  const Produced next = End(BeginTransaction(2), kCommit, 2);
  Finish();
  const Produced early = End(**ValueOf(next), kCommit, 2);
  ASSERT_TRUE(early->has_value()) << "the request has nothing to wait for";
  EXPECT_THAT(StatusOf(early), FailsWith(Errc::kConcurrentTransactions));
  Pass(Millis(500));
  EXPECT_THAT(StatusOf(End(**ValueOf(next), kCommit, 2)), FailsWith(Errc::kInvalidTxnState));
}

TEST_F(TransactionTest, TheNextTransactionWaitsForThePreviousOne) {
  const ProducerIdentity producer = BeginTransaction();
  End(producer, kCommit);
  Commit();
  const Done next = Add(producer, {{"c", 0}});
  const Done late = Add(producer, {{"d", 0}});
  EXPECT_FALSE(next->has_value());
  RespondToMarkers();
  // They are appended without waiting for the previous transaction's completion to commit.
  EXPECT_EQ(appends_.size(), 3U);
  Commit();
  EXPECT_THAT(StatusOf(next), IsOk());
  EXPECT_THAT(StatusOf(late), IsOk());
  EXPECT_EQ((*coordinator_->Describe("t"))->partitions.size(), 2U);
}

TEST_F(TransactionTest, ARequestFailsRetriablyIfThePreviousTransactionTakesLong) {
  const ProducerIdentity producer = BeginTransaction();
  End(producer, kCommit);
  Commit();
  const Done next = Add(producer, {{"c", 0}});
  Pass(limits_.wait_max - Millis(1));
  EXPECT_FALSE(next->has_value());
  Pass(Millis(1));
  EXPECT_THAT(StatusOf(next), FailsWith(Errc::kConcurrentTransactions));
}

TEST_F(TransactionTest, MarkersAreSentUntilEveryPartitionHasThem) {
  End(BeginTransaction(), kCommit);
  Commit();
  Sent sent = std::move(markers_[0]);
  markers_.clear();
  std::move(sent.done)({absl::OkStatus(), MakeError(Errc::kNotLeader, "moved")});
  EXPECT_TRUE(markers_.empty());
  Pass(Millis(100));
  ASSERT_EQ(markers_.size(), 1U);
  EXPECT_THAT(markers_[0].partitions, ElementsAre(TopicPartition("b", 1)));
  now_.mono += std::chrono::hours(1);
  RespondToMarkers(MakeError(Errc::kTimedOut, "no response"));
  Commit();
  EXPECT_EQ(Status(), TransactionStatus::kPrepareCommit);
  Pass(Millis(100));
  RespondToMarkers(MakeError(Errc::kUnknownTopic, "deleted"));
  Commit();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

// The previous leader appended the completed state, which is committed only after the markers are
// sent.
TEST_F(TransactionTest, IgnoresMarkerResponsesAfterTheTransactionCompleted) {
  const ProducerIdentity producer = BeginTransaction();
  End(producer, kCommit);
  Commit();
  ASSERT_EQ(markers_.size(), 1);
  const TransactionState ended = Completed(**coordinator_->Describe("t"), now_.wall_ms);
  EXPECT_TRUE(coordinator_->Apply(TransactionRecord("t", ended)).ok());
  RespondToMarkers();
  EXPECT_TRUE(appends_.empty());
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);

  // Late responses do not count for the next transaction either.
  Add(producer, {{"a", 0}, {"b", 1}});
  Commit();
  End(producer, kCommit);
  Commit();
  std::vector<Sent> first = std::exchange(markers_, {});
  EXPECT_TRUE(coordinator_->Apply(TransactionRecord("t", ended)).ok());
  Add(producer, {{"a", 0}});
  Commit();
  End(producer, kCommit);
  Commit();
  for (Sent& sent : first) std::move(sent.done)({absl::OkStatus(), absl::OkStatus()});
  EXPECT_EQ(Status(), TransactionStatus::kPrepareCommit);
  Finish();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

TEST_F(TransactionTest, CountsUnfinishedTransactionsAndReportsDurations) {
  EXPECT_EQ(coordinator_->CountUnfinished().count, 0);
  const int64_t began_ms = now_.wall_ms;
  const ProducerIdentity producer = BeginTransaction();
  Pass(Millis(700));
  EXPECT_EQ(coordinator_->CountUnfinished().count, 1);
  EXPECT_EQ(coordinator_->CountUnfinished().oldest_ms, began_ms);
  End(producer, kAbort);
  Commit();
  EXPECT_EQ(coordinator_->CountUnfinished().count, 1);
  EXPECT_THAT(ended_, IsEmpty());
  Finish();
  EXPECT_EQ(coordinator_->CountUnfinished().count, 0);
  EXPECT_THAT(ended_, ElementsAre(Pair(kAbort, Millis(700))));
}

TEST_F(TransactionTest, ANewProducerAbortsAndFencesTheOldOne) {
  const ProducerIdentity old = BeginTransaction();
  const Produced next = Init();
  Commit();
  ASSERT_EQ(markers_.size(), 1U);
  EXPECT_EQ(markers_[0].marker.result, kAbort);
  EXPECT_EQ(markers_[0].marker.producer_epoch, old.epoch + 1);
  EXPECT_FALSE(next->has_value());
  Finish();
  EXPECT_EQ(**ValueOf(next), (ProducerIdentity{old.id, static_cast<int16_t>(old.epoch + 2)}));
  EXPECT_THAT(StatusOf(Add(old, {{"a", 0}})), FailsWith(Errc::kProducerFenced));
  EXPECT_THAT(StatusOf(End(old, kCommit)), FailsWith(Errc::kProducerFenced));
}

TEST_F(TransactionTest, TransactionsTimeOut) {
  for (const int16_t version : {0, 2}) {
    version_ = version;
    const ProducerIdentity producer = BeginTransaction(version);
    Pass(Millis(59'000));
    EXPECT_TRUE(appends_.empty());
    Pass(Millis(1'000));
    Commit();
    ASSERT_EQ(markers_.size(), 1U);
    EXPECT_EQ(markers_[0].marker.result, kAbort);
    EXPECT_EQ(markers_[0].marker.producer_epoch, producer.epoch + 1);
    Finish();
    EXPECT_EQ(Status(), TransactionStatus::kCompleteAbort);
    EXPECT_THAT(StatusOf(Add(producer, {{"a", 0}}, version)), FailsWith(Errc::kProducerFenced));
    EXPECT_THAT(StatusOf(End(producer, kCommit, version)),
                FailsWith(version == 2 ? Errc::kInvalidTxnState : Errc::kProducerFenced));
  }
}

TEST_F(TransactionTest, ANewCoordinatorKeepsTheRemainingTimeout) {
  BeginTransaction();
  Pass(Millis(50'000));
  StartCoordinator();
  Pass(Millis(9'999));
  EXPECT_TRUE(appends_.empty());
  Pass(Millis(1));
  EXPECT_EQ(appends_.size(), 1U);
}

// A failed append may still be committed, so the opposite result must not be decided meanwhile.
TEST_F(TransactionTest, NoRequestBuildsOnAnAppendWithAnUnknownOutcome) {
  const ProducerIdentity producer = BeginTransaction();
  const Produced commit = End(producer, kCommit);
  auto [records, done] = std::move(appends_.front());
  appends_.pop_front();
  std::move(done)(MakeError(Errc::kCoordinatorNotAvailable, "timed out"));
  EXPECT_THAT(StatusOf(commit), FailsWith(Errc::kCoordinatorNotAvailable));
  const Produced abort = End(producer, kAbort);
  ASSERT_EQ(appends_.size(), 1U);  // The drain.
  EXPECT_TRUE(appends_.front().first.empty());
  log_.insert(log_.end(), records.begin(), records.end());
  for (const KeyedRecord& record : records) ASSERT_TRUE(coordinator_->Apply(record).ok());
  Finish();
  EXPECT_THAT(StatusOf(abort), FailsWith(Errc::kInvalidTxnState));
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

TEST_F(TransactionTest, RetriesAFailedAppendOfTheCompletedState) {
  End(BeginTransaction(), kCommit);
  Commit();
  RespondToMarkers();
  auto refused = std::move(appends_.front());
  appends_.pop_front();
  std::move(refused.second)(MakeError(Errc::kCoordinatorNotAvailable, "no replicas"));
  Commit();
  EXPECT_EQ(Status(), TransactionStatus::kPrepareCommit);
  Pass(Millis(100));
  Commit();
  EXPECT_EQ(Status(), TransactionStatus::kCompleteCommit);
}

// The replicas follow a newer coordinator, at which the producer has begun its next transaction.
TEST_F(TransactionTest, ADeposedCoordinatorDoesNotConfirmThatAnOldClientsPartitionsAreAdded) {
  const ProducerIdentity producer = BeginTransaction();
  const Done added = Add(producer, {{"a", 0}});
  ASSERT_FALSE(added->has_value());
  std::move(appends_.front().second)(MakeError(Errc::kNotCoordinator, "deposed"));
  EXPECT_EQ(ErrcOf(StatusOf(added)), Errc::kNotCoordinator);
}

TEST_F(TransactionTest, ADeposedCoordinatorDoesNotConfirmAnOldClientsCommit) {
  const ProducerIdentity producer = BeginTransaction();
  End(producer, TransactionResult::kCommit);
  Finish();
  const Produced ended = End(producer, TransactionResult::kCommit);
  ASSERT_FALSE(ended->has_value());
  std::move(appends_.front().second)(MakeError(Errc::kNotCoordinator, "deposed"));
  EXPECT_EQ(ErrcOf(StatusOf(ended)), Errc::kNotCoordinator);
}

TEST_F(TransactionTest, OnlyTheLeaderServesRequests) {
  const ProducerIdentity producer = BeginTransaction();
  End(producer, kCommit);
  Commit();
  const Done waiting = Add(producer, {{"a", 0}});
  coordinator_->Resign();
  EXPECT_THAT(StatusOf(waiting), FailsWith(Errc::kNotCoordinator));
  EXPECT_THAT(StatusOf(Init()), FailsWith(Errc::kNotCoordinator));
  EXPECT_THAT(StatusOf(Add(producer, {{"a", 0}})), FailsWith(Errc::kNotCoordinator));
  EXPECT_EQ(ErrcOf(coordinator_->Verify("t", producer, {}).status()), Errc::kNotCoordinator);
  EXPECT_EQ(ErrcOf(coordinator_->Describe("t").status()), Errc::kNotCoordinator);
  EXPECT_EQ(ErrcOf(coordinator_->List().status()), Errc::kNotCoordinator);
  EXPECT_EQ(coordinator_->NextDeadline(), std::nullopt);
  RespondToMarkers();  // The deposed coordinator ignores the responses.
  EXPECT_TRUE(appends_.empty());
}

TEST_F(TransactionTest, RejectsInvalidTimeoutsAndEmptyIds) {
  EXPECT_THAT(StatusOf(Init({}, "t", 0)), FailsWith(Errc::kInvalidTransactionTimeout));
  EXPECT_THAT(StatusOf(Init({}, "t", 900'001)), FailsWith(Errc::kInvalidTransactionTimeout));
  EXPECT_THAT(StatusOf(Init({}, "")), FailsWith(Errc::kInvalidRequest));
}

TEST_F(TransactionTest, IdsAreLimitedAndExpire) {
  limits_.ids_max = 1;
  StartCoordinator();
  const ProducerIdentity producer = BeginTransaction();
  EXPECT_THAT(StatusOf(Init({}, "u")), FailsWith(Errc::kPolicyViolation));
  now_.wall_ms += std::chrono::duration_cast<Millis>(limits_.id_expiration).count();
  coordinator_->Expire();
  EXPECT_TRUE(appends_.empty());  // Its transaction is open.
  End(producer, kCommit);
  Finish();
  coordinator_->Expire();
  EXPECT_TRUE(appends_.empty());
  now_.wall_ms += std::chrono::duration_cast<Millis>(limits_.id_expiration).count();
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(ErrcOf(coordinator_->Describe("t").status()), Errc::kTransactionalIdNotFound);
  const Produced other = Init({}, "u");
  Commit();
  EXPECT_EQ((**ValueOf(other)).epoch, 0);
}

TEST_F(TransactionTest, IdleIdsLeaveMemoryForKnownProducersAndForGroups) {
  const ProducerIdentity producer = BeginTransaction();
  for (const size_t size : {10'000, 10}) {
    Produced idle;
    do {
      idle = Init({}, std::to_string(next_id_) + std::string(size, 'x'));
      Commit();
    } while (StatusOf(idle).ok());
    EXPECT_THAT(StatusOf(idle), FailsWith(Errc::kPolicyViolation));
  }
  EXPECT_LT(memory_.used(), id_memory_.bytes_max() + 1000);
  const Done added = Add(producer, {{std::string(249, 'c'), 0}});
  Commit();
  EXPECT_THAT(StatusOf(added), IsOk());
}

TEST_F(TransactionTest, IdsThatAnotherLeaderAdmittedStopNoKnownProducer) {
  const ProducerIdentity producer = BeginTransaction();
  std::vector<std::string> ids;
  for (int i = 0; i < 200; ++i) {
    ids.push_back(std::to_string(i) + std::string(10'000, 'x'));
    ASSERT_THAT(coordinator_->Apply(TransactionRecord(ids.back(), {})), IsOk());
  }
  EXPECT_THAT(StatusOf(Init({}, "new")), FailsWith(Errc::kPolicyViolation));
  const Done added = Add(producer, {{"c", 0}});
  Commit();
  EXPECT_THAT(StatusOf(added), IsOk());
  for (const std::string& id : ids)
    ASSERT_THAT(coordinator_->Apply(TransactionTombstone(id)), IsOk());
  EXPECT_LT(memory_.used(), 1000);
  const Produced admitted = Init({}, "new");
  Commit();
  EXPECT_THAT(StatusOf(admitted), IsOk());
}

TEST_F(TransactionTest, NewIdsAndLargeTransactionsLeaveTheReserveToSmallOnes) {
  const ProducerIdentity producer = BeginTransaction();
  const MemoryBudget::Charge groups = memory_.ChargeAnyway(memory_.bytes_max() / 8 * 7);
  EXPECT_THAT(StatusOf(Init({}, "new")), FailsWith(Errc::kPolicyViolation));
  std::vector<TopicPartition> many(1000, {"c", 0});
  for (int32_t i = 0; i < 1000; ++i) many[static_cast<size_t>(i)].second = i;
  EXPECT_THAT(StatusOf(Add(producer, many)), FailsWith(Errc::kPolicyViolation));
  const Done small = Add(producer, {{"c", 0}});
  Commit();
  EXPECT_THAT(StatusOf(small), IsOk());
}

// Otherwise a simulator seed would not be reproducible.
TEST_F(TransactionTest, ANewCoordinatorSendsMarkersInTheOrderOfIds) {
  std::vector<int64_t> decided;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const std::string id(1, letter);
    const Produced produced = Init({}, id);
    Commit();
    const ProducerIdentity producer = **ValueOf(produced);
    coordinator_->AddPartitions(id, producer, {{"a", 0}}, 0, [](const absl::Status&) {});
    coordinator_->End(id, producer, TransactionResult::kCommit, 0, [](const auto&) {});
    Commit();
    decided.push_back(producer.id);
  }
  markers_.clear();
  StartCoordinator();
  ASSERT_EQ(markers_.size(), decided.size());
  for (size_t i = 0; i < decided.size(); ++i) EXPECT_EQ(markers_[i].marker.producer_id, decided[i]);
}

}  // namespace
}  // namespace garam
