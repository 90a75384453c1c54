#include "broker/share/share_service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/records/batch_bytes.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/share/share_service_fixture.h"

namespace garam {
namespace {

TEST_F(ShareServiceTest, TheFirstStartIsStoredBeforeAnyRecordIsDelivered) {
  backend_.settings.offset_reset.kind = ShareOffsetReset::Kind::kLatest;
  backend_.holds_stores = true;
  Append(5);
  const Fetched& fetched = Fetch("a");
  Append(5);
  EXPECT_EQ(fetched.text(), "waiting");
  backend_.ContinueStores();
  Run();
  EXPECT_EQ(fetched.text(), "5-9/1");
  EXPECT_EQ(stored().state.start, Offset(5));
}

TEST_F(ShareServiceTest, PartitionsShareTheLimitsOfAFetch) {
  EXPECT_EQ(Fetch("a", 3, Millis(0)).text(), "||");
  for (size_t partition = 0; partition < 3; ++partition) Append(6, partition);
  limits_.mode = AcquireMode::kRecordLimit;
  EXPECT_EQ(Fetch("a", 3).text(), "0-5/1||0-3/1");
  limits_.bytes_max = 1;
  EXPECT_EQ(Fetch("b", 3).text(), "||4-5/1") << "only the first batch may exceed the bytes";
}

TEST_F(ShareServiceTest, AcknowledgementsWaitForTheStoreAndShareTheNextOne) {
  Append(10);
  Fetch("a");
  backend_.holds_stores = true;
  const int before = backend_.stores;
  const auto& first = Ack("a", 0, 0);
  for (int64_t offset = 1; offset < 9; ++offset) Ack("a", offset, offset);
  const auto& last = Ack("a", 9, 9);
  EXPECT_FALSE(first.has_value());
  backend_.ContinueStores();
  Run();
  EXPECT_THAT(first, ::testing::Optional(IsOk()));
  EXPECT_FALSE(last.has_value());
  backend_.ContinueStores();
  Run();
  EXPECT_THAT(last, ::testing::Optional(IsOk()));
  EXPECT_EQ(backend_.stores - before, 2);
  EXPECT_EQ(stored().state.start, Offset(10));
  EXPECT_TRUE(stored().state.ranges.empty());
}

TEST_F(ShareServiceTest, LocksSurviveAnOutageOfTheCoordinator) {
  Append(10);
  Fetch("a");
  backend_.store_error = MakeError(Errc::kNotCoordinator, "an election");
  const auto& status = Ack("a", 0, 4);
  const Fetched& other = Fetch("b", 1, Millis(6000));
  Run(Millis(5000));
  EXPECT_THAT(status, ::testing::Optional(FailsWith(Errc::kCoordinatorNotAvailable)));
  backend_.store_error = absl::OkStatus();
  Run(Millis(1000));
  EXPECT_EQ(other.text(), "");
  EXPECT_EQ(stored().state.start, Offset(5));
  EXPECT_THAT(Ack("a", 5, 9), ::testing::Optional(IsOk()));
}

TEST_F(ShareServiceTest, ANewBatchWakesOneOfManyFetchesAndTheOldestFirst) {
  for (int i = 0; i < 100; ++i) Fetch(std::to_string(i));
  const int before = partitions_[0]->reads;
  Append(10);
  EXPECT_EQ(fetches_[0].text(), "0-9/1");
  EXPECT_EQ(fetches_[1].text(), "waiting");
  EXPECT_EQ(partitions_[0]->reads - before, 1);
}

TEST_F(ShareServiceTest, AFetchThatEndsPassesItsRecordsToTheNextOne) {
  Fetched& cancelled = Fetch("a");
  const Fetched& next = Fetch("b");
  partitions_[0]->Append(ShareTestBatch(10));
  executors_[0].RunOne();  // The first fetch has begun its round.
  cancelled.pending->Cancel();
  Run();
  EXPECT_EQ(cancelled.text(), "waiting");
  EXPECT_EQ(next.text(), "0-9/1");
}

TEST_F(ShareServiceTest, AnExpiredLockWakesAFetch) {
  Append(10);
  Fetch("a");
  const Fetched& waiting = Fetch("b", 1, Millis(40'000));
  Run(Millis(29'990));
  EXPECT_EQ(waiting.text(), "waiting");
  Run(Millis(10));
  EXPECT_EQ(waiting.text(), "0-9/2");
  EXPECT_THAT(Ack("a", 0, 9), ::testing::Optional(FailsWith(Errc::kInvalidRecordState)));
}

TEST_F(ShareServiceTest, MinBytesDelaysAFetchButNotTheOthers) {
  limits_.bytes_min = 10'000;
  const Fetched& large = Fetch("a");
  limits_.bytes_min = 1;
  const Fetched& small = Fetch("b");
  Append(10);
  Append(10);
  EXPECT_EQ(small.text(), "0-9/1");
  EXPECT_EQ(large.text(), "waiting");
  Run(Millis(500));
  EXPECT_EQ(large.text(), "10-19/1");
}

TEST_F(ShareServiceTest, AnUnconfirmedLeaderDeliversNothing) {
  Append(10);
  partitions_[0]->still_leads = MakeError(Errc::kTimedOut, "no majority");
  EXPECT_EQ(Fetch("a").text(), "NotLeader");
  partitions_[0]->still_leads = absl::OkStatus();
  EXPECT_EQ(Fetch("b").text(), "0-9/1");
}

// The replicas do not confirm the leader, and the write of the first accept is in flight.
class ShareConfirmationTest : public ShareServiceTest {
 protected:
  ShareConfirmationTest() {
    Append(10);
    Append(10);
    Fetch("a");
    partitions_[0]->still_leads = MakeError(Errc::kTimedOut, "no majority");
    backend_.holds_stores = true;
    acknowledged_at_ = clock_.Mono();
    Ack("a", 0, 4);
  }
  void EndWrite() {
    backend_.ContinueStores();
    Run();
  }
};

TEST_F(ShareConfirmationTest, TheWriteOfItsAcknowledgementsConfirmsAFetch) {
  const Fetched& fetched = Fetch("a");
  EXPECT_EQ(fetched.text(), "waiting");
  EndWrite();
  EXPECT_EQ(fetched.text(), "10-19/1");
}

TEST_F(ShareConfirmationTest, AWriteThatBeganBeforeTheFetchDoesNotConfirmIt) {
  Run(Millis(10));
  acknowledged_at_ = clock_.Mono();
  EXPECT_EQ(Fetch("a").text(), "NotLeader");
  Ack("a", 5, 9);
  const Fetched& fetched = Fetch("a");
  EndWrite();
  EXPECT_EQ(fetched.text(), "waiting");
  EndWrite();
  EXPECT_EQ(fetched.text(), "10-19/1");
}

TEST_F(ShareConfirmationTest, ASlowConfirmationThatFailsCostsNoAttempt) {
  backend_.settings.lock_duration = Millis(150);
  const Fetched& fetched = Fetch("a");
  Run(Millis(2000));
  backend_.store_error = MakeError(Errc::kNotCoordinator, "an election");
  EndWrite();
  EXPECT_EQ(fetched.text(), "NotLeader");
  partitions_[0]->still_leads = absl::OkStatus();
  EXPECT_EQ(Fetch("b").text(), "10-19/1");
}

TEST_F(ShareConfirmationTest, TheLockDurationBeginsAfterTheConfirmation) {
  backend_.settings.lock_duration = Millis(150);
  Fetch("a");
  Run(Millis(2000));
  EndWrite();
  acknowledged_at_.reset();
  partitions_[0]->still_leads = absl::OkStatus();
  const Fetched& next = Fetch("b");
  Run(Millis(140));
  EXPECT_EQ(next.text(), "waiting");
  Run(Millis(10));
  EXPECT_EQ(next.text(), "10-19/2");
}

TEST_F(ShareConfirmationTest, AClosedSessionCostsOnlySentRecordsAnAttempt) {
  Fetch("a").pending->Cancel();
  service_->Release({"workers", "a"}, {partitions_[0]});
  EndWrite();
  acknowledged_at_.reset();
  partitions_[0]->still_leads = absl::OkStatus();
  EXPECT_EQ(Fetch("b").text(), "5-9/2" + std::string("10-19/1"));
}

TEST_F(ShareConfirmationTest, AFencedWriteDeliversNothing) {
  partitions_[0]->still_leads = absl::OkStatus();
  const Fetched& fetched = Fetch("a");
  stored().revoked = true;
  EndWrite();
  EXPECT_EQ(fetched.text(), "NotLeader");
}

TEST_F(ShareConfirmationTest, TheReplicasConfirmAFetchWhoseWriteHasFailed) {
  const Fetched& fetched = Fetch("a");
  partitions_[0]->still_leads = absl::OkStatus();
  backend_.store_error = MakeError(Errc::kNotCoordinator, "an election");
  EndWrite();
  EXPECT_EQ(fetched.text(), "10-19/1");
}

TEST_F(ShareServiceTest, TheEndOfTheLeadershipEndsAllRequests) {
  Append(10);
  Fetch("a");
  backend_.holds_stores = true;
  const auto& status = Ack("a", 0, 4);
  const Fetched& waiting = Fetch("b");
  partitions_[0]->Fail(MakeError(Errc::kNotLeader, "deposed"));
  Run();
  EXPECT_EQ(waiting.text(), "NotLeader");
  EXPECT_THAT(status, ::testing::Optional(FailsWith(Errc::kNotLeader)));
  EXPECT_THAT(Ack("a", 5, 9), ::testing::Optional(FailsWith(Errc::kUnknownTopic)));
  EXPECT_EQ(Fetch("b").text(), "NotLeader");
  EXPECT_EQ(partitions_[0]->watches(), 0U);
}

TEST_F(ShareServiceTest, ANewSessionSeesAReset) {
  Append(10);
  Fetch("a");
  Ack("a", 0, 9);
  Append(10);
  stored().revoked = true;
  stored().state = {Offset(3)};
  service_->Attach("workers", {partitions_[0]});
  limits_.mode = AcquireMode::kRecordLimit;
  EXPECT_EQ(Fetch("b").text(), "3-12/1");
}

TEST_F(ShareServiceTest, AStateBeyondTheLogIsClamped) {
  Append(10);
  stored().state = {Offset(8), {{Offset(9), Offset(14), DeliveryState::kAcknowledged, 1}}};
  EXPECT_EQ(Fetch("a").text(), "8-8/1");
  Append(5);
  EXPECT_EQ(Fetch("a").text(), "10-14/1");
}

TEST_F(ShareServiceTest, TheStartFollowsTheLogStart) {
  stored().state = {Offset(0)};
  Append(10);
  Append(10);
  partitions_[0]->log_start = Offset(15);
  EXPECT_EQ(Fetch("a").text(), "15-19/1");
  EXPECT_EQ(stored().state.start, Offset(15));
}

TEST_F(ShareServiceTest, ReadCommittedSkipsAbortedBatchesOverManyReads) {
  backend_.settings.read_committed = true;
  for (int i = 0; i < 3; ++i) partitions_[0]->Append(ShareTestBatch(5, 7));
  partitions_[0]->Append(ShareTestBatch(5, 8));
  partitions_[0]->Append(ShareTestBatch(5, 9));
  partitions_[0]->aborted = {{7, Offset(0), Offset(25)}};
  partitions_[0]->open_transaction = Offset(20);
  limits_.bytes_max = 1;
  EXPECT_EQ(Fetch("a").text(), "15-19/1");
  EXPECT_EQ(Fetch("a").text(), "waiting");
}

TEST_F(ShareServiceTest, ALetterIsWrittenAfterTheStoreAndRetriedUntilItSucceeds) {
  backend_.settings.dead_letter_topic = "dlq.jobs";
  Append(1);
  Fetch("a");
  backend_.holds_stores = true;
  Ack("a", 0, 0, AcknowledgeType::kReject);
  EXPECT_TRUE(backend_.letters.empty());
  backend_.letter_error = MakeError(Errc::kUnknownTopic, "create dlq.jobs");
  backend_.holds_stores = false;
  backend_.ContinueStores();
  Run(Millis(200'000));
  EXPECT_EQ(stored().state.start, Offset(0));
  std::vector<WindowDescription> windows;
  service_->Describe("workers", {partitions_[0]}, 10, 0,
                     [&windows](auto described) { windows = std::move(described); });
  Run();
  EXPECT_THAT(windows.at(0).dead_letter_error, FailsWith(Errc::kUnknownTopic));
  backend_.letter_error = absl::OkStatus();
  Run(Millis(2000));
  EXPECT_EQ(backend_.letters.size(), 1U);
  EXPECT_EQ(stored().state.start, Offset(1));
  EXPECT_TRUE(stored().state.ranges.empty());
}

TEST_F(ShareServiceTest, ANewLeaderWritesWaitingLettersWithoutAConsumer) {
  backend_.settings.dead_letter_topic = "dlq.jobs";
  Append(10);
  const DeliveryRange rejected{Offset(0), Offset(1), DeliveryState::kArchiving, 1, true};
  stored().state = {Offset(0), {rejected}};
  service_->ResumeDeadLetters("workers", partitions_[0]);
  Run();
  EXPECT_EQ(backend_.letters, std::vector{rejected});
  EXPECT_EQ(stored().state.start, Offset(2));
  EXPECT_TRUE(stored().state.ranges.empty());
}

TEST_F(ShareServiceTest, LoadingIsRetriedUnlessTheGroupDoesNotExist) {
  Append(10);
  backend_.load_error = MakeError(Errc::kGroupNotFound, "no such group");
  EXPECT_EQ(Fetch("a").text(), "GroupNotFound");
  backend_.load_error = MakeError(Errc::kNotCoordinator, "an election");
  const Fetched& fetched = Fetch("a");
  Run(Millis(100));
  backend_.load_error = absl::OkStatus();
  Run(Millis(30));
  EXPECT_EQ(fetched.text(), "0-9/1");
}

TEST_F(ShareServiceTest, MemoryIsBoundedAndIdleSharePartitionsFreeIt) {
  service_ = MakeService(1);
  limits_.records_max = 100;
  Append(50);
  service_->Attach("workers", {partitions_[0]});
  Run();
  EXPECT_EQ(Fetch("a", 2).text(), "0-31/1|Throttled");
  EXPECT_EQ(Fetch("b").text(), "waiting") << "the window stays small";
  Ack("a", 0, 31);
  EXPECT_THAT(Ack("b", 32, 49), ::testing::Optional(IsOk()));
  Run(Millis(61'000));
  EXPECT_EQ(partitions_[0]->watches(), 0U);
  std::swap(partitions_[0], partitions_[1]);
  Append(10);
  EXPECT_EQ(Fetch("a").text(), "0-9/1");
}

TEST_F(ShareServiceTest, LargeWindowsLeaveMemoryForOtherSharePartitions) {
  service_ = MakeService(100'000);
  limits_.records_max = limits_.range_records = 1000;
  Append(1000);
  Append(1000);
  Append(1000, 1);
  EXPECT_EQ(Fetch("a").text(), "0-999/1");
  EXPECT_EQ(Fetch("b", 2).text(), "|0-31/1") << "each acquired record may become a range";
  Ack("a", 0, 999);
  EXPECT_EQ(Fetch("a").text(), "1000-1999/1");
}

TEST_F(ShareServiceTest, OneGroupCannotKeepTheWindowsOfAnotherSmall) {
  service_ = MakeService(1'000'000);
  backend_.states[{"large", TopicId(), 0}].state = {
      Offset(0), {{Offset(0), Offset(9499), DeliveryState::kAvailable, 1}}};
  Append(9500);
  service_->Attach("large", {partitions_[0]});
  Run();
  limits_.mode = AcquireMode::kRecordLimit;
  limits_.records_max = 500;
  EXPECT_EQ(Fetch("a").text(), "0-499/1");
}

TEST_F(ShareServiceTest, WaitingLettersReserveMemoryOnlyForTheirRanges) {
  service_ = MakeService(100'000);
  backend_.settings.dead_letter_topic = "dlq.jobs";
  backend_.letter_error = MakeError(Errc::kUnknownTopic, "create dlq.jobs");
  Append(1500);
  Append(100);
  Fetch("a");
  Ack("a", 0, 1499, AcknowledgeType::kReject);
  EXPECT_EQ(Fetch("a").text(), "1500-1599/1");
}

TEST_F(ShareServiceTest, ALargeStateJoinsItsFinishedRanges) {
  Append(40);
  Fetch("a");
  for (int64_t offset = 1; offset < 40; ++offset) {
    if (offset != 20)
      Ack("a", offset, offset,
          offset % 2 == 0 ? AcknowledgeType::kAccept : AcknowledgeType::kReject);
  }
  EXPECT_EQ(stored().state.ranges.size(), 2U);
  EXPECT_EQ(stored().state.finished_count(), 38);
}

TEST_F(ShareServiceTest, ALastAttemptIsAloneInItsFetch) {
  backend_.settings.delivery_count_limit = 2;
  backend_.states[{"workers", TopicId(), 2}].state = {
      Offset(0), {{Offset(0), Offset(1), DeliveryState::kAvailable, 1}}};
  for (size_t partition = 0; partition < 3; ++partition) Append(2, partition);
  service_->Attach("workers", {partitions_[0], partitions_[1], partitions_[2]});
  Run();
  EXPECT_EQ(Fetch("a", 3).text(), "0-1/1|0-1/1|");
  Append(2, 1);
  EXPECT_EQ(Fetch("a", 3).text(), "||0-0/2");
}

TEST_F(ShareServiceTest, ALastAttemptOmitsTheRestOfItsBatch) {
  stored().state = {Offset(7), {{Offset(7), Offset(9), DeliveryState::kAvailable, 4}}};
  Append(10);
  const Fetched& fetched = Fetch("a");
  ASSERT_EQ(fetched.text(), "7-7/5");
  const Bytes& batch = fetched.results->front()->batches.at(0);
  std::string record;
  AppendRecord(record, 7, std::nullopt, "job");
  EXPECT_EQ(batch.view().substr(RecordBatchView::kHeaderBytes), record);
  const RecordBatchView header(batch.data());
  EXPECT_EQ(header.record_count(), 1);
  EXPECT_EQ(header.crc(), Crc32c(header.checked_bytes()));
}

TEST_F(ShareServiceTest, ACheckShowsAResetToAnOpenSession) {
  Append(10);
  Fetch("a");
  const Fetched& waiting = Fetch("a");
  stored().revoked = true;
  stored().state = {Offset(3)};
  service_->CheckOwner("workers", partitions_[0]);
  Run();
  EXPECT_EQ(waiting.text(), "3-9/1");
}

// The log has the offsets 0 to 9 in epoch 1, 10 to 19 in epoch 3, and 20 to 99 in epoch 9.
class ShareTruncationTest : public ShareServiceTest {
 protected:
  ShareTruncationTest() {
    partitions_[0]->epoch = Term(9);
    partitions_[0]->terms.Append(Term(1), LogIndex(1), Offset(0));
    partitions_[0]->terms.Append(Term(3), LogIndex(2), Offset(10));
    partitions_[0]->terms.Append(Term(9), LogIndex(3), Offset(20));
    Append(100);
  }
};

TEST_F(ShareTruncationTest, ReusedOffsetsLoseTheirStates) {
  stored().state = {Offset(5),
                    {{Offset(6), Offset(50), DeliveryState::kAcknowledged, 1},
                     {Offset(51), Offset(60), DeliveryState::kArchiving, 1},
                     {Offset(61), Offset(70), DeliveryState::kAvailable, 4}},
                    {EpochStart{Term(3), Offset(10)}}};
  EXPECT_EQ(Fetch("a").text(), "5-5/120-99/1");
  EXPECT_TRUE(backend_.letters.empty());
  EXPECT_THAT(stored().state.epochs, ::testing::ElementsAre(EpochStart{Term(9), Offset(20)},
                                                            EpochStart{Term(3), Offset(10)},
                                                            EpochStart{Term(1), Offset(0)}));
}

TEST_F(ShareTruncationTest, RecordsThatTheEarlierLeaderLackedAreNew) {
  stored().state = {Offset(50),
                    {},
                    {EpochStart{Term(4), Offset(30)}, EpochStart{Term(2), Offset(7)},
                     EpochStart{Term(1), Offset(0)}}};
  EXPECT_EQ(Fetch("a").text(), "7-99/1");
}

TEST_F(ShareTruncationTest, AnEpochWithoutRecordsIsNoTruncation) {
  stored().state = {
      Offset(20), {}, {EpochStart{Term(5), Offset(20)}, EpochStart{Term(3), Offset(10)}}};
  EXPECT_EQ(Fetch("a").text(), "20-99/1");
}

TEST_F(ShareTruncationTest, AnOldLeaderDoesNotCutTheOffsetsOfANewerOne) {
  stored().state = {Offset(500), {}, {EpochStart{Term(10)}}};
  EXPECT_EQ(Fetch("a").text(), "NotLeader");
  EXPECT_EQ(stored().state.start, Offset(500));
}

class ShareUnknownEpochTest : public ShareServiceTest {
 protected:
  // The epochs begin at the offsets 0, 10, 20 and so on. The group was reset to offset 90.
  std::string FetchAfterReset(int32_t earliest, const std::vector<int32_t>& epochs) {
    int64_t row = 0;
    for (const int32_t epoch : epochs) {
      partitions_[0]->terms.Append(Term(epoch), LogIndex(row + 1), Offset(10 * row));
      ++row;
    }
    partitions_[0]->epoch = Term(epochs.back());
    Append(100);
    stored().state = {Offset(90), {}, {EpochStart{Term(0)}, EpochStart{Term(earliest)}}};
    return Fetch("a").text();
  }
};

TEST_F(ShareUnknownEpochTest, TheFirstLaterRecoveryCutsTheState) {
  EXPECT_EQ(FetchAfterReset(100'001, {1, 100'001, 100'002, 200'002, 300'002}), "30-99/1");
}

TEST_F(ShareUnknownEpochTest, ALogThatStartedEmptyHasOnlyNewRecords) {
  EXPECT_EQ(FetchAfterReset(3, {100'000, 100'001}), "0-99/1");
}

TEST_F(ShareUnknownEpochTest, ElectionsAndLosslessRecoveriesKeepTheState) {
  EXPECT_EQ(FetchAfterReset(0, {1, 3, 99'003, 198'003}), "90-99/1");
}

}  // namespace
}  // namespace garam
