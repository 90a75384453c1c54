// Tiered storage in whole brokers: uploads, reads, searches and deletions.
#include "tests/unit/broker/tiered_cluster.h"

#include <algorithm>
#include <random>

namespace garam {
namespace {

TEST_F(TieredClusterTest, EveryReplicaServesTheRecordsThatAreOnlyRemote) {
  Start();
  Write(40);
  AwaitLocalStart(28);
  EXPECT_EQ(LogStart(), 0);
  for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
    ExpectRecords(0, 40, node);
    EXPECT_LE(cluster_.SegmentsOf(node, "t").size(), 4U);
  }
  EXPECT_EQ(FetchFrom(5)->log_start_offset, Offset(0));
}

TEST_F(TieredClusterTest, TheSpecialOffsetsDescribeBothParts) {
  Start({{"local.retention.bytes", "4000"}});
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kLatestTiered)), -1);
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kEarliestPendingUpload)), -1);
  Write(30);
  RunFor(1000);
  const int64_t uploaded = Segments().rbegin()->first.end.value();
  EXPECT_EQ(uploaded, Leader()->replica().log().last_segment().base_offset.value());
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kEarliest)), 0);
  EXPECT_GT(OffsetIn(Find(SpecialOffset::kEarliestLocal)), 0);
  EXPECT_LT(OffsetIn(Find(SpecialOffset::kEarliestLocal)), uploaded);
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kLatestTiered)), uploaded - 1);
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kEarliestPendingUpload)), uploaded);
}

TEST_F(TieredClusterTest, AFetchWithoutAWaitTimeStillGetsRemoteRecords) {
  Start();
  Write(20);
  AwaitLocalStart(4);
  EXPECT_FALSE(FetchFrom(0, /*wait_ms=*/0)->batches.empty());
}

TEST_F(TieredClusterTest, SearchesByTimeFindTheSameRecordsAsInALocalLog) {
  const int64_t now = cluster_.clock().WallMs();
  timestamp_of_ = [now](int64_t offset) {
    return now + (offset == 13 ? 900 : offset * 7 % 45 + offset);
  };
  Start();
  Write(40);
  AwaitLocalStart(28);
  for (const int64_t start : {0, 6, 14}) {
    ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(start)));
    for (int64_t time = now; time < now + 90; time += 3) {
      int64_t expected = start;
      while (expected < 40 && timestamp_of_(expected) < time) ++expected;
      EXPECT_EQ(OffsetIn(FindTime(time)), expected == 40 ? -1 : expected) << time - now;
    }
    int64_t latest = start;
    for (int64_t offset = start; offset < 40; ++offset) {
      if (timestamp_of_(offset) > timestamp_of_(latest)) latest = offset;
    }
    EXPECT_EQ(OffsetIn(Find(SpecialOffset::kMaxTimestamp)), latest);
  }
}

// The log start offset visits every record of every batch, in remote and in local segments.
TEST_F(TieredClusterTest, TheLargestTimestampIsThatOfTheFirstSuchRecordThatIsNotDeleted) {
  constexpr int kBatches = 40;
  const int64_t now = cluster_.clock().WallMs();
  std::minstd_rand random(1);
  std::vector<int64_t> timestamps;
  Start();
  for (int index = 0; index < kBatches; ++index) {
    for (int record = 0; record < 3; ++record) {
      const auto jitter_ms = static_cast<int64_t>(random() % 12 == 0 ? 4 : random() % 3);
      timestamps.push_back(now - index / 6 + jitter_ms);
    }
    WriteTimestamps({timestamps.end() - 3, timestamps.end()});
  }
  AwaitLocalStart(90);
  for (int64_t start = 0; start < std::ssize(timestamps); ++start) {
    ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(start)));
    const auto largest = std::max_element(timestamps.begin() + start, timestamps.end());
    EXPECT_EQ(OffsetIn(Find(SpecialOffset::kMaxTimestamp)), largest - timestamps.begin()) << start;
  }
}

TEST_F(TieredClusterTest, ARecordWithoutATimestampNeverHasTheLargestOne) {
  Start();
  WriteTimestamps({cluster_.clock().WallMs(), -1});
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(1)));
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kMaxTimestamp)), -1);
}

// A restart would give offset 2, and frequent deletions would keep the search from ending.
TEST_F(TieredClusterTest, ADeletionInsideTheFirstBatchDoesNotRestartTheLargestTimestampSearch) {
  const int64_t now = cluster_.clock().WallMs();
  timestamp_of_ = [now](int64_t offset) { return offset == 80 ? now + 3 : now; };
  Start();
  WriteTimestamps({now + 900, now + 5, now + 4});
  Write(100);
  AwaitLocalStart(84);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(1)));
  bool is_stalled = false;
  // The first search does not read this far ahead.
  std::string key;
  for (const auto& [segment, name] : Segments()) {
    if (segment.base <= Offset(80)) key = name;
  }
  bucket_.fault = [&, leader = LeaderId()](Call call, const std::string& read) {
    if (call == Call::kGet && read == key && !std::exchange(is_stalled, true)) {
      cluster_.StallStore(leader, cluster_.clock().Mono() + Millis(500));
    }
    return Fault::kNone;
  };
  const auto found = Await<absl::StatusOr<FoundOffset>>([&](auto done) {
    Leader()->FindSpecial(SpecialOffset::kMaxTimestamp, Isolation::kReadUncommitted, {}, done);
    EXPECT_TRUE(cluster_.RunUntil([&] { return is_stalled; }));
    EXPECT_TRUE(cluster_.DeleteRecords("t", Offset(2)));
  });
  Heal();
  EXPECT_EQ(OffsetIn(found), 1);
}

TEST_F(TieredClusterTest, ASearchThatDeletionsKeepOvertakingEndsWithARetriableError) {
  const int64_t now = cluster_.clock().WallMs();
  segment_bytes_ = "16384";
  Start();
  for (int64_t i = 0; i < 120; ++i) WriteTimestamps({now - i, now - 200});
  AwaitLocalStart(100);
  const std::shared_ptr<DataPartition> leader = Leader();
  bool is_stalled = false;
  bucket_.fault = [&, node = LeaderId()](Call call, const std::string&) {
    if (call == Call::kGet) cluster_.StallStore(node, cluster_.clock().Mono() + Millis(50));
    is_stalled |= call == Call::kGet;
    return Fault::kNone;
  };
  std::optional<absl::StatusOr<FoundOffset>> found;
  leader->FindSpecial(SpecialOffset::kMaxTimestamp, Isolation::kReadUncommitted, {},
                      [&found](auto result) { found = std::move(result); });
  for (int64_t start = 1; start < 60 && !found; start += 2) {
    ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(start)));
    is_stalled = false;
    cluster_.RunUntil([&] { return is_stalled || found; }, 1000);
  }
  Heal();
  ASSERT_TRUE(found.has_value());
  EXPECT_THAT(*found, FailsWith(Errc::kLeaderNotReady));
}

// In each round, DeleteRecords overtakes the search at a later request to the store.
TEST_F(TieredClusterTest, TheLargestTimestampIsRightForTheOldOrTheNewLogStartOffset) {
  const int64_t now = cluster_.clock().WallMs();
  timestamp_of_ = [now](int64_t offset) { return offset % 30 == 12 ? now + 100 : now; };
  Start();
  for (int64_t round = 0; round < 10; ++round) {
    const int64_t base = 30 * round;
    WriteTimestamps({now + 900, now + 5});
    Write(28);
    AwaitLocalStart(base + 16);
    ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(base + 1)));
    int64_t reads = 0;
    bucket_.fault = [&, leader = LeaderId()](Call call, const std::string&) {
      if (call == Call::kGet && reads++ == round) {
        cluster_.StallStore(leader, cluster_.clock().Mono() + Millis(500));
      }
      return Fault::kNone;
    };
    const auto found = Await<absl::StatusOr<FoundOffset>>([&](auto done) {
      Leader()->FindSpecial(SpecialOffset::kMaxTimestamp, Isolation::kReadUncommitted, {}, done);
      cluster_.RunUntil([&] { return reads > round; }, 100);
      EXPECT_TRUE(cluster_.DeleteRecords("t", Offset(base + 13)));
    });
    Heal();
    EXPECT_THAT(OffsetIn(found) - base, ::testing::AnyOf(12, 13)) << "round " << round;
  }
}

// The deleted record makes every search list the store. The store is slow enough for newer
// segments to be uploaded meanwhile, and those stay local.
TEST_F(TieredClusterTest, UploadsDuringTheSearchDoNotHideTheLargestTimestamp) {
  const int64_t now = cluster_.clock().WallMs();
  timestamp_of_ = [now](int64_t offset) { return offset == 0 ? now + 900 : now + (offset == 9); };
  settings_.page_keys = 7;  // The last page starts with the last segment that is only remote.
  Start();
  Write(120);
  AwaitLocalStart(116);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(1)));
  Alter({{"local.retention.bytes", "1000000"}});
  bucket_.fault = [&, leader = LeaderId()](Call, const std::string&) {
    cluster_.StallStore(leader, cluster_.clock().Mono() + Millis(100));
    return Fault::kNone;
  };
  const auto found = Await<absl::StatusOr<FoundOffset>>([&](auto done) {
    Leader()->FindSpecial(SpecialOffset::kMaxTimestamp, Isolation::kReadUncommitted, {}, done);
    WriteTimestamps({now + 2});
    Write(8);
  });
  Heal();
  EXPECT_THAT(OffsetIn(found), ::testing::AnyOf(9, 120));
}

TEST_F(TieredClusterTest, ASearchForALocalTimeDoesNotNeedTheStore) {
  const int64_t now = cluster_.clock().WallMs();
  timestamp_of_ = [now](int64_t offset) { return now + offset; };
  Start();
  Write(30);
  AwaitLocalStart(16);
  FailAll();
  EXPECT_EQ(OffsetIn(FindTime(now + 29)), 29);
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kMaxTimestamp)), 29);
  EXPECT_THAT(FindTime(now), FailsWith(Errc::kStorage));
}

TEST_F(TieredClusterTest, DynamicBrokerConfigsApplyAtOnceAndAfterARestart) {
  Start();
  ConfigChange change;
  change.edits.push_back({"remote.log.manager.copy.max.bytes.per.second", ConfigOp::kSet, "700"});
  ASSERT_THAT(cluster_.Alter(change), IsOk());
  EXPECT_EQ(bucket_.rates.put, 700);
  EXPECT_EQ(bucket_.rates.get, std::nullopt);
  RunFor(5000);  // The broker stores a snapshot, and does not apply the command again.
  cluster_.Kill(NodeId(2));
  bucket_.rates = {};
  cluster_.Start(NodeId(2));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.ready(NodeId(2)); }));
  EXPECT_EQ(bucket_.rates.put, 700);
}

TEST_F(TieredClusterTest, TheEpochsOfRemoteRecordsAreKnown) {
  Start();
  Write(6);
  const Term first = Leader()->confirmed_term();
  cluster_.Kill(LeaderId());
  Write(6);
  cluster_.StartAll();
  cluster_.Kill(LeaderId());
  Write(30);
  AwaitLocalStart(24);
  EXPECT_EQ(*Leader()->EndOfEpoch(first, std::nullopt), (EpochEnd{first, Offset(6)}));
  EXPECT_EQ(Find(SpecialOffset::kEarliest)->leader_epoch, first);
}

TEST_F(TieredClusterTest, ATransactionDelaysTheUploadAndItsAbortIsKeptInTheObject) {
  Start();
  WriteInTransaction(BatchAt(0));
  Write(10);
  RunFor(1000);
  EXPECT_TRUE(Segments().empty());
  EndTransaction(TransactionResult::kAbort);
  Write(30);
  AwaitLocalStart(24);
  EXPECT_EQ(Leader()->producers().transactions().aborted_count(), 0U);
  EXPECT_THAT(FetchFrom(0)->aborted,
              ::testing::ElementsAre(AbortedTransaction{7, Offset(0), Offset(11)}));
  EXPECT_THAT(FetchFrom(12)->aborted, ::testing::IsEmpty());
}

TEST_F(TieredClusterTest, TheRetentionBySizeCountsEachSegmentOnce) {
  Start({{"retention.bytes", "8000"}});
  ASSERT_TRUE(cluster_.CreateTopic("plain", {{"retention.bytes", "8000"}}));
  Write(80);
  Write(80, "plain");
  RunFor(2000);
  // The entries of the tier states take some of the space.
  EXPECT_GE(LogStart(), Leader("plain")->start_offset().value());
  int64_t bytes = Leader()->replica().log().last_segment().size_bytes;
  for (const auto& [segment, key] : Segments()) bytes += segment.segment_bytes;
  EXPECT_GE(bytes, 8000);
  EXPECT_LT(bytes - Segments().begin()->first.segment_bytes, 8000);
  EXPECT_EQ(Segments().begin()->first.base.value(), LogStart());
  ExpectRecords(LogStart(), 80);
  EXPECT_THAT(FetchFrom(LogStart() - 1), FailsWith(Errc::kOffsetOutOfRange));
}

TEST_F(TieredClusterTest, TheRetentionByTimeLeavesOnlyTheStartMarker) {
  Start({{"retention.ms", "4000"}});
  Write(40);
  AwaitLocalStart(28);
  EXPECT_EQ(LogStart(), 0);
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() == 40 && PartitionKeys().size() == 1; }));
  EXPECT_THAT(PartitionKeys().front(), ::testing::EndsWith("040"));
  Write(30);
  AwaitLocalStart(50);
  ExpectRecords(40, 70);
}

TEST_F(TieredClusterTest, DeleteRecordsRemovesTheObjectsBelowItsOffset) {
  Start();
  Write(40);
  AwaitLocalStart(28);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(10)));
  EXPECT_THAT(FetchFrom(9), FailsWith(Errc::kOffsetOutOfRange));
  ASSERT_TRUE(cluster_.RunUntil([&] { return Segments().begin()->first.end > Offset(10); }));
  ExpectRecords(10, 40);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(40)));
  Write(30);
  AwaitLocalStart(56);
  ExpectRecords(40, 70);
}

TEST_F(TieredClusterTest, AnIdleSegmentIsRolledAndUploaded) {
  settings_.roll_after = Millis(2000);
  Start();
  Write(2);
  RunFor(1000);
  EXPECT_TRUE(Segments().empty());
  RunFor(10'000);
  ASSERT_EQ(Segments().size(), 1U);
  EXPECT_EQ(Segments().begin()->first.end, Offset(2));
}

TEST_F(TieredClusterTest, DisablingRaisesTheLogStartAndDeletesEveryObject) {
  Start();
  Write(30);
  RunFor(1000);
  const int64_t local_start = LocalStart(LeaderId());
  EXPECT_THAT(
      cluster_.Alter({.topic = "t", .edits = {{"remote.storage.enable", ConfigOp::kSet, "false"}}}),
      FailsWith(Errc::kInvalidConfig));
  Alter({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  ASSERT_TRUE(cluster_.RunUntil([&] { return PartitionKeys().empty(); }));
  EXPECT_EQ(LogStart(), local_start);
  EXPECT_EQ(OffsetIn(Find(SpecialOffset::kLatestTiered)), -1);
  RunFor(5000);
  Write(20);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(local_start + 1)));
  Alter({{"remote.storage.enable", "true"}});
  AwaitLocalStart(40);
  ExpectRecords(local_start + 1, 50);
}

TEST_F(TieredClusterTest, ATopicThatNoLongerCopiesKeepsItsLocalSegments) {
  Start();
  Write(30);
  RunFor(1000);
  Alter({{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}});
  RunFor(100);
  const auto uploaded = Segments();
  const int64_t local_start = LocalStart(LeaderId());
  Write(30);
  RunFor(2000);
  EXPECT_EQ(Segments(), uploaded);
  EXPECT_EQ(LocalStart(LeaderId()), local_start);
  ExpectRecords(0, 60);
}

TEST_F(TieredClusterTest, ADeletedTopicIsListedUntilNoLateUploadCanArrive) {
  Start();
  Write(20);
  RunFor(1000);
  Fail({Call::kPut}, Fault::kDelayEffect);
  Write(8);
  RunFor(500);
  BrokerCore& core = cluster_.core(NodeId(1));
  core.AskController(DeleteTopics{{core.image()->FindTopic("t")->id}},
                     cluster_.clock().Mono() + Millis(5000), 0, [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return PartitionKeys().empty(); }));
  bucket_.ApplyLateWrites();
  ASSERT_FALSE(PartitionKeys().empty());
  const auto restored = MetadataImage::DecodeSnapshot(core.image()->EncodeSnapshot());
  EXPECT_EQ((*restored)->deleted_tiered_topics().size(), 1U);
  EXPECT_EQ((*restored)->remote_store_id(), core.image()->remote_store_id());
  EXPECT_NE((*restored)->remote_store_claimant(), kNoNode);
  ASSERT_TRUE(cluster_.RunUntil([&] { return core.image()->deleted_tiered_topics().empty(); }));
  EXPECT_TRUE(PartitionKeys().empty());
}

TEST_F(TieredClusterTest, AReplicaThatWasAwayCopiesOnlyTheLocalSegments) {
  Start();
  const NodeId away = Follower();
  cluster_.Kill(away);
  Write(40);
  AwaitLocalStart(28);
  cluster_.Start(away);
  AwaitLocalStart(28);
  EXPECT_EQ(On(away)->start_offset(), Offset(0));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
  ASSERT_TRUE(cluster_.LetLead("t", away));
  ExpectRecords(0, 40);
}

TEST_F(TieredClusterTest, TheStateSurvivesAPowerLossAndALossOfRocksDb) {
  Start();
  Write(40);
  AwaitLocalStart(28);
  cluster_.PowerLoss();
  cluster_.StartAll();
  ExpectRecords(0, 40);
  const NodeId follower = Follower();
  cluster_.Kill(follower);
  cluster_.LoseRows(follower);
  cluster_.Start(follower);
  ASSERT_TRUE(cluster_.RunUntil([&] {
    const std::shared_ptr<DataPartition> partition = On(follower);
    if (partition == nullptr || LocalStart(follower) == 0) return false;
    EXPECT_EQ(partition->start_offset(), Offset(0));
    return partition->high_watermark() == Offset(40);
  }));
  ExpectRecords(0, 40, follower);
}

TEST_F(TieredClusterTest, ReadersTakeTurnsIfTheMemoryHoldsOneBlock) {
  settings_.cache_bytes = 600;
  Start();
  Write(40);
  AwaitLocalStart(28);
  std::vector<FetchItem> items;
  for (const int64_t from : {0, 8, 16, 24}) items.push_back(ItemOn(LeaderId(), from));
  // Each reader takes one batch and never finishes its block.
  for (FetchItem& item : items) item.spec.bytes_max = 1;
  std::set<size_t> served;
  for (int round = 0; round < 200 && served.size() < items.size(); ++round) {
    for (size_t i = 0; i < items.size(); ++i) {
      if (!FetchOn(LeaderId(), {items[i]}).front()->batches.empty()) served.insert(i);
    }
  }
  EXPECT_EQ(served.size(), items.size());
}

TEST_F(TieredClusterTest, OnlyAFewUnsentResponsesShareTheirBlocks) {
  settings_.cache_bytes = 16'000;
  Start();
  Write(20);
  AwaitLocalStart(8);
  const auto fetch = [this] { return FetchFrom(0)->batches.front(); };
  std::vector<Bytes> unsent(20);
  std::ranges::generate(unsent, fetch);
  const char* const in_block = unsent.front().data();
  EXPECT_THAT(std::ranges::count(unsent, in_block, &Bytes::data),
              ::testing::AllOf(::testing::Gt(1), ::testing::Lt(5)));
  EXPECT_EQ(unsent.back().view(), unsent.front().view());
  unsent.clear();
  EXPECT_EQ(fetch().data(), in_block);
}

TEST_F(TieredClusterTest, TheBlocksOfAReaderThatHasLeftDoNotDelayOthers) {
  settings_.cache_bytes = 600;
  Start();
  Write(60);
  AwaitLocalStart(48);
  std::vector<FetchItem> items;
  for (int64_t from = 0; from < 40; from += 4) items.push_back(ItemOn(LeaderId(), from));
  FetchOn(LeaderId(), items);
  const MonoTime began = cluster_.clock().Mono();
  EXPECT_FALSE(FetchFrom(44, 25'000)->batches.empty());
  EXPECT_LT(cluster_.clock().Mono() - began, Millis(7000));
}

TEST_F(TieredClusterTest, ABlockStaysForAReaderThatRepeatsOrReturnsLate) {
  settings_.cache_bytes = 1600;
  Start();
  Write(20);
  AwaitLocalStart(8);
  FetchOn(LeaderId(), {ItemOn(LeaderId(), 0), ItemOn(LeaderId(), 19)});
  RunFor(40'000);
  Fail({Call::kGet});
  FetchItem item = ItemOn(LeaderId(), 0);
  item.spec.may_repeat = true;
  for (int i = 0; i < 3; ++i) {
    const absl::StatusOr<ReadResult> read = FetchOn(LeaderId(), {item}).front();
    ASSERT_THAT(read, IsOk());
    EXPECT_FALSE(read->batches.empty());
  }
}

TEST_F(TieredClusterTest, AReaderThatMayRepeatReleasesTheBlocksBehindIt) {
  settings_.cache_bytes = 2000;
  Start();
  Write(60);
  AwaitLocalStart(48);
  const MonoTime began = cluster_.clock().Mono();
  for (int64_t from = 0; from < 48; ++from) {
    FetchItem item = ItemOn(LeaderId(), from);
    item.spec.may_repeat = true;
    ASSERT_FALSE(FetchOn(LeaderId(), {item}, 10'000).front()->batches.empty());
  }
  EXPECT_LT(cluster_.clock().Mono() - began, Millis(1000));
}

TEST_F(TieredClusterTest, TheLagCountsNoRemoteMarkerAndUsesTheAppendTime) {
  Start({{"local.retention.ms", "1000"}});
  const int64_t appended_ms = cluster_.clock().WallMs();
  BatchBuilder batch;
  batch.more_attributes = 0x08;
  batch.base_timestamp_ms = 1000;
  batch.max_timestamp_ms = appended_ms;
  WriteInTransaction(batch);
  EndTransaction(TransactionResult::kCommit);
  AwaitLocalStart(2);
  const auto find = [this](int64_t from) {
    return Await<absl::StatusOr<FoundOffset>>(
        [&](auto done) { Leader()->FindRecord(Offset(from), done); });
  };
  EXPECT_EQ(OffsetIn(find(1)), -1);
  EXPECT_EQ(find(0)->timestamp_ms, appended_ms);
  Write(1);
  EXPECT_EQ(OffsetIn(find(1)), 2);
}

TEST_F(TieredClusterTest, AConsumerDownloadsEachBlockOnceAndAhead) {
  Start();
  Write(60);
  AwaitLocalStart(48);
  RunFor(1000);
  const int before = bucket_.calls[Call::kGet];
  ExpectRecords(0, 4);
  RunFor(100);
  cluster_.StallStore(LeaderId(), cluster_.clock().Mono() + Millis(2000));
  EXPECT_FALSE(FetchFrom(4)->batches.empty());
  ExpectRecords(4, 60);
  // A segment has a trailer and at most three blocks.
  EXPECT_LE(bucket_.calls[Call::kGet] - before, 4 * std::ssize(Segments()));
}

}  // namespace
}  // namespace garam
