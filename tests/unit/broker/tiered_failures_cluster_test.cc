// Tiered storage while the object store, a leader or an object fails.
#include "tests/unit/broker/tiered_cluster.h"

namespace garam {
namespace {

class TieredFailuresTest : public TieredClusterTest {};

TEST_F(TieredFailuresTest, TwoLeadersStoreTheSameObject) {
  Start();
  RunFor(500);
  Fail({Call::kPut}, Fault::kDelayEffect);
  Write(20);
  RunFor(500);
  cluster_.Kill(LeaderId());
  Heal();
  AwaitLocalStart(8);
  RunFor(1000);
  const auto before = bucket_.objects;
  ASSERT_FALSE(bucket_.late_writes.empty());
  bucket_.ApplyLateWrites();
  EXPECT_EQ(bucket_.objects, before);
  ExpectRecords(0, 20);
}

TEST_F(TieredFailuresTest, ALeaderWithoutAStoreDeletesNothing) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  RunFor(1000);
  without_store_ = Follower();
  cluster_.Kill(without_store_);
  cluster_.Start(without_store_);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
  ASSERT_TRUE(cluster_.LetLead("t", without_store_));
  const int64_t local_start = LocalStart(without_store_);
  Write(30);
  RunFor(2000);
  EXPECT_EQ(LocalStart(without_store_), local_start);
  EXPECT_THAT(FetchFrom(0), FailsWith(Errc::kStorage));
  ExpectRecords(local_start, 50);
}

TEST_F(TieredFailuresTest, NothingIsUploadedToAStoreThatLacksTheEarlierObjects) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  cluster_.Kill(LeaderId());
  const auto objects = std::exchange(bucket_.objects, {});
  Write(20);
  RunFor(2000);
  EXPECT_TRUE(bucket_.objects.empty());
  bucket_.objects = objects;
  AwaitLocalStart(28);
  ExpectRecords(0, 40);
}

TEST_F(TieredFailuresTest, AWrongStoreIsNoticedBeforeTheFirstUpload) {
  Start();
  ASSERT_TRUE(cluster_.RunUntil([&] { return !PartitionKeys().empty(); }));
  cluster_.Kill(LeaderId());
  bucket_.objects.clear();
  Write(20);
  RunFor(2000);
  EXPECT_TRUE(bucket_.objects.empty());
  EXPECT_EQ(LocalStart(LeaderId()), 0);
}

TEST_F(TieredFailuresTest, AStoreThatIsReplacedDuringATermCausesNoLocalDeletion) {
  Start();
  Write(20);
  RunFor(2000);
  const int64_t local_start = LocalStart(LeaderId());
  const auto objects = std::exchange(bucket_.objects, {});
  Write(20);
  RunFor(3000);
  EXPECT_EQ(LocalStart(LeaderId()), local_start);
  bucket_.objects = objects;
  AwaitLocalStart(28);
  ExpectRecords(0, 40);
}

TEST_F(TieredFailuresTest, AnIdentityObjectMakesAnEmptyStoreUsable) {
  Start();
  Write(20);
  RunFor(2000);
  for (const std::string& key : PartitionKeys()) bucket_.objects.erase(key);
  const auto identity = std::exchange(bucket_.objects, {});
  Write(20);
  RunFor(3000);
  bucket_.objects = identity;
  AwaitLocalStart(28);
  EXPECT_THAT(PartitionKeys(),
              ::testing::Contains(::testing::HasSubstr(storage::kStartMarkerPrefix)));
}

TEST_F(TieredFailuresTest, AWrongStoreDoesNotEndTheDeletionOfATopic) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  RunFor(1000);
  const auto objects = std::exchange(bucket_.objects, {});
  BrokerCore& core = cluster_.core(NodeId(1));
  core.AskController(DeleteTopics{{core.image()->FindTopic("t")->id}},
                     cluster_.clock().Mono() + Millis(5000), 0, [](const auto&) {});
  RunFor(30'000);
  ASSERT_EQ(core.image()->deleted_tiered_topics().size(), 1U);
  EXPECT_THAT(core.cluster_problem(), ::testing::HasSubstr("failures of tiered storage"));
  bucket_.objects = objects;
  ASSERT_TRUE(cluster_.RunUntil([&] { return core.image()->deleted_tiered_topics().empty(); }));
  EXPECT_TRUE(PartitionKeys().empty());
}

TEST_F(TieredFailuresTest, UploadsContinueIfAllObjectsOfAPartitionAreLost) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  cluster_.Kill(LeaderId());
  for (const std::string& key : PartitionKeys()) bucket_.objects.erase(key);
  Write(20);
  AwaitLocalStart(28);
  ExpectRecords(20, 40);
}

TEST_F(TieredFailuresTest, ANewLeaderUploadsAgainToAStoreThatHasLostAllSegments) {
  Start({{"local.retention.bytes", "-2"}});
  Write(20);
  RunFor(1000);
  cluster_.Kill(LeaderId());
  for (const auto& [segment, key] : Segments()) bucket_.objects.erase(key);
  Alter({{"local.retention.bytes", "2000"}});
  Write(20);
  AwaitLocalStart(28);
  ExpectRecords(0, 40);
}

TEST_F(TieredFailuresTest, EachBrokerReportsTheFailuresOfALeaderAsAProblem) {
  Start();
  FailAll();
  Write(20);
  RunFor(1000);
  for (const NodeId node : {LeaderId(), Follower()}) {
    EXPECT_EQ(cluster_.core(node).cluster_problem(),
              absl::StrCat("broker ", LeaderId().value(),
                           " has failures of tiered storage: read its log"));
  }
  Heal();
  EXPECT_TRUE(
      cluster_.RunUntil([&] { return cluster_.core(Follower()).cluster_problem().empty(); }));
}

TEST_F(TieredFailuresTest, AFailedReadIsAProblemForHalfAMinute) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  RunFor(2000);
  Fail({Call::kGet});
  for (const int64_t from : {0, 0, 4})
    EXPECT_THAT(FetchFrom(from, 1000), FailsWith(Errc::kStorage));
  RunFor(25'000);
  EXPECT_NE(cluster_.core(LeaderId()).cluster_problem(), "");
  RunFor(8000);
  EXPECT_EQ(cluster_.core(LeaderId()).cluster_problem(), "");
}

TEST_F(TieredFailuresTest, ReadersOfAMissingObjectDoNotKeepTheLeaderListingMarkers) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  RunFor(2000);
  bucket_.objects.erase(Segments().begin()->second);
  int surveys = 0;
  bucket_.fault = [&surveys](Call call, const std::string& key) {
    surveys += call == Call::kList && key.ends_with(storage::kStartMarkerPrefix) ? 1 : 0;
    return Fault::kNone;
  };
  const MonoTime began = cluster_.clock().Mono();
  for (int fetch = 0; fetch < 20; ++fetch) {
    EXPECT_THAT(FetchFrom(fetch % 4), FailsWith(Errc::kStorage));
  }
  Heal();
  EXPECT_GT(surveys, 0);
  EXPECT_LE(surveys, 1 + (cluster_.clock().Mono() - began) / Millis(1000));
}

TEST_F(TieredFailuresTest, TheUploadsAfterAnOutageShareTheirListings) {
  settings_.page_keys = 1000;
  Start();
  FailAll();
  Write(120);
  Heal();
  bucket_.calls.clear();
  AwaitLocalStart(108);
  EXPECT_LT(bucket_.calls[Call::kList], bucket_.calls[Call::kPut]);
}

TEST_F(TieredFailuresTest, DisablingDoesNotWaitForListings) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  FailAll();
  cluster_.Kill(LeaderId());
  Write(1);
  RunFor(2000);
  Alter({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  EXPECT_TRUE(cluster_.RunUntil([&] { return LogStart() >= 8; }));
}

TEST_F(TieredFailuresTest, AFailedSearchIsAnsweredAfterADelay) {
  Start();
  Write(20);
  AwaitLocalStart(8);
  FailAll();
  const MonoTime began = cluster_.clock().Mono();
  EXPECT_THAT(FindTime(0), FailsWith(Errc::kStorage));
  EXPECT_GE(cluster_.clock().Mono() - began, Millis(500));
}

TEST_F(TieredFailuresTest, FailedUploadsDoNotCountForTheRetention) {
  Start({{"retention.bytes", "14000"}});
  Write(20);
  AwaitLocalStart(8);
  RunFor(1000);
  const int64_t local_start = LocalStart(LeaderId());
  Fail({Call::kPut}, Fault::kLoseResponse);
  Write(20);
  RunFor(10'000);
  EXPECT_GT(bucket_.calls[Call::kPut], 20);
  EXPECT_EQ(LogStart(), 0);
  EXPECT_LE(LocalStart(LeaderId()), 20);
  EXPECT_GE(LocalStart(LeaderId()), local_start);
  Heal();
  AwaitLocalStart(28);
  ExpectRecords(0, 40);
}

TEST_F(TieredFailuresTest, ObjectsAreDeletedOnlyAfterTheLogStartIsCommittedAndPublished) {
  Start();
  Write(30);
  AwaitLocalStart(16);
  RunFor(1000);
  const auto segments = Segments();
  const NodeId leader = LeaderId();
  const std::shared_ptr<DataPartition> partition = Leader();
  for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
    if (node != leader) cluster_.StallDisk(node, cluster_.clock().Mono() + Millis(1500));
  }
  partition->DeleteRecords(Offset(12), cluster_.clock().Mono() + Millis(9000), [](const auto&) {});
  RunFor(1000);
  EXPECT_EQ(Segments(), segments);
  Fail({Call::kPut});
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() == 12; }));
  RunFor(2000);
  EXPECT_EQ(Segments(), segments);
  Heal();
  EXPECT_TRUE(cluster_.RunUntil([&] { return Segments().begin()->first.end > Offset(12); }));
}

TEST_F(TieredFailuresTest, NoReadErrorMovesAConsumerOrDamagesAReplica) {
  Start();
  Write(30);
  AwaitLocalStart(16);
  RunFor(1000);
  const std::string key = Segments().begin()->second;
  const std::string intact = bucket_.objects[key];
  const std::vector<std::function<void()>> faults = {
      [&] { FailAll(); }, [&] { bucket_.objects[key][100] ^= 1; },
      [&] { bucket_.objects[key].back() ^= 1; }, [&] { bucket_.objects[key].pop_back(); },
      [&] { bucket_.objects.erase(key); }};
  for (const std::function<void()>& fault : faults) {
    cluster_.Kill(LeaderId());  // Its memory has the block.
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
    fault();
    const MonoTime began = cluster_.clock().Mono();
    for (int i = 0; i < 3; ++i) EXPECT_THAT(FetchFrom(0, 0), FailsWith(Errc::kStorage));
    EXPECT_GE(cluster_.clock().Mono() - began, 3 * settings_.fetch_wait);
    EXPECT_EQ(LogStart(), 0);
    Heal();
    bucket_.objects[key] = intact;
    ExpectRecords(0, 30);
  }
}

TEST_F(TieredFailuresTest, ADownloadOutlivesItsFetchAndDelaysNoLocalPartition) {
  Start();
  Write(30);
  AwaitLocalStart(16);
  const NodeId leader = LeaderId();
  cluster_.StallStore(leader, cluster_.clock().Mono() + Millis(3000));
  const MonoTime began = cluster_.clock().Mono();
  const Fetch::Results results = FetchOn(leader, {ItemOn(leader, 0), ItemOn(leader, 29)}, 500);
  EXPECT_EQ(cluster_.clock().Mono(), began);
  EXPECT_TRUE(results[0]->batches.empty());
  EXPECT_EQ(results[1]->batches.size(), 1U);
  RunFor(4000);
  FailAll();
  EXPECT_FALSE(FetchFrom(0)->batches.empty());
}

TEST_F(TieredFailuresTest, OneFetchServesSeveralRemotePartitions) {
  Start();
  ASSERT_TRUE(cluster_.CreateTopic(
      "u", {{"remote.storage.enable", "true"}, {"local.retention.bytes", "2000"}}));
  Write(30);
  Write(30, "u");
  RunFor(1000);
  const NodeId node = LeaderId();
  ASSERT_GT(On(node, "u")->replica().log().local_start_offset(), Offset(0));
  const std::vector<FetchItem> items = {ItemOn(node, 0), ItemOn(node, 0, "u")};
  cluster_.StallStore(node, cluster_.clock().Mono() + Millis(1000));
  FetchOn(node, items);
  RunFor(1000);
  for (const auto& result : FetchOn(node, items)) EXPECT_FALSE(result->batches.empty());
}

TEST_F(TieredFailuresTest, AReaderContinuesAfterItsObjectHasExpired) {
  Start();
  Write(30);
  AwaitLocalStart(16);
  ExpectRecords(0, 1);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(10)));
  RunFor(1000);
  EXPECT_THAT(FetchFrom(1), FailsWith(Errc::kOffsetOutOfRange));
  ExpectRecords(10, 30);
}

// The leader syncs a segment's end before it is committed, and its disk stalls before the footer.
TEST_F(TieredFailuresTest, AFooterThatIsNotWrittenYetIsNoDamage) {
  Start({{"local.retention.bytes", "-2"}});
  RunFor(1000);
  const NodeId leader = LeaderId();
  const std::shared_ptr<DataPartition> partition = Leader();
  for (int64_t offset = 0; offset < 12; ++offset) {
    const MonoTime now = cluster_.clock().Mono();
    for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
      if (node != leader) cluster_.StallDisk(node, now + Millis(200));
    }
    partition->Produce(BatchAt(offset).Build(), Acks::kAll, now + Millis(9000), [](const auto&) {});
    RunFor(100);
    cluster_.StallDisk(leader, now + Millis(700));
    RunFor(1500);
    ASSERT_EQ(LeaderId(), leader);
  }
  EXPECT_EQ(On(leader), partition);
  EXPECT_GE(Segments().size(), 2U);
}

TEST_F(TieredFailuresTest, AMissingObjectIsUploadedAgainBeforeItsLocalDeletion) {
  Start({{"local.retention.bytes", "-2"}});
  Write(30);
  RunFor(1000);
  const auto segments = Segments();
  bucket_.objects.erase(std::next(segments.begin())->second);
  Alter({{"local.retention.bytes", "2000"}});
  AwaitLocalStart(16);
  ExpectRecords(0, 30);
  for (const auto& [segment, key] : segments) EXPECT_TRUE(bucket_.objects.contains(key)) << key;
}

// The replicas that an unclean election has left out can elect a leader before they learn of it.
TEST_F(TieredFailuresTest, ALeaderAdoptsTheLaterDeletionsOfAnAbandonedHistory) {
  Start();
  Write(30);
  AwaitLocalStart(16);
  cluster_.Kill(LeaderId());
  Write(30);
  AwaitLocalStart(46);
  const auto [first, key] = *Segments().begin();
  const storage::StartMarker marker{first.epoch, first.generation, Offset(50)};
  bucket_.objects[key.substr(0, key.rfind('/') + 1) + NameOf(marker)] = "";
  bucket_.objects.erase(key);
  RunFor(5000);  // The repeated sweep must keep the marker.
  EXPECT_FALSE(FetchFrom(0).ok());
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() > 0; }));
  EXPECT_EQ(LogStart(), 30);
  ExpectRecords(30, 60);
}

TEST_F(TieredFailuresTest, ALateDeletionAfterDisablingSparesTheNextUploads) {
  Start({{"local.retention.bytes", "-2"}});
  Write(30);
  RunFor(1000);
  Fail({Call::kDelete}, Fault::kDelayEffect);
  Alter({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  RunFor(1000);
  Heal();
  Alter({{"remote.storage.enable", "true"}, {"local.retention.bytes", "2000"}});
  AwaitLocalStart(16);
  ASSERT_FALSE(bucket_.late_writes.empty());
  bucket_.ApplyLateWrites();
  ExpectRecords(0, 30);
}

TEST_F(TieredFailuresTest, ALateUploadBelowTheLogStartIsDeleted) {
  Start();
  RunFor(500);
  Fail({Call::kPut}, Fault::kDelayEffect);
  Write(10);
  RunFor(500);
  Heal();
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(10)));
  RunFor(1500);
  bucket_.ApplyLateWrites();
  ASSERT_FALSE(Segments().empty());
  EXPECT_TRUE(cluster_.RunUntil([&] { return PartitionKeys().size() == 1; }));
}

TEST_F(TieredFailuresTest, AnUncleanLeaderIgnoresTheLostObjectsAndAdoptsTheDeletions) {
  Start();
  ASSERT_TRUE(cluster_.Move("t", {NodeId(1), NodeId(2)}));
  Write(30);
  RunFor(2000);
  const NodeId lost = LeaderId();
  const NodeId survivor(3 - lost.value());
  const RaftGroupId group = Leader()->group();
  cluster_.Kill(survivor);
  Write(30);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(10)));
  RunFor(2000);
  cluster_.Kill(lost);
  cluster_.Start(survivor);
  RunFor(3000);
  cluster_.core(NodeId(3)).RequestUncleanElections({group});
  ASSERT_EQ(LeaderId(), survivor);
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() == 10; }));
  ExpectRecords(10, 30);
  const size_t kept = Segments().size();
  padding_ = '+';
  Write(40);
  ASSERT_TRUE(cluster_.RunUntil([&] { return LocalStart(survivor) >= 60; }));
  EXPECT_GE(Segments().size(), kept + 8);
  ExpectRecords(30, 70);
}

TEST_F(TieredFailuresTest, TheHigherGenerationOfALostHistoryIsAdoptedAndDeleted) {
  Start();
  Write(30);
  AwaitLocalStart(20);
  storage::RemoteSegment lost = Segments().rbegin()->first;
  const std::string key = Segments().at(lost);
  ++lost.generation;
  const std::string prefix = key.substr(0, key.rfind('/') + 1);
  bucket_.objects[prefix + NameOf(lost)] = bucket_.objects.at(key);
  bucket_.objects[prefix + NameOf(storage::StartMarker{lost.epoch, lost.generation, Offset(10)})];
  cluster_.Kill(LeaderId());
  LeaderId();
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() == 10; }));
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(30)));
  EXPECT_TRUE(cluster_.RunUntil([&] { return PartitionKeys().size() == 1; }));
}

}  // namespace
}  // namespace garam
