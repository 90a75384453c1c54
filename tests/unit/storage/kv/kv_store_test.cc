// The contract of KvStore, held against both of its stores.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>

#include "common/status.h"
#include "storage/files/file_system.h"
#include "storage/kv/rocks_kv_store.h"
#include "storage/log/hard_state_store.h"
#include "storage/testing/fake_kv_store.h"
#include "tests/unit/storage/no_descriptors.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;
using ::testing::SizeIs;

enum class Which { kFake, kRocks };

class KvStoreTest : public ::testing::TestWithParam<Which> {
 protected:
  void SetUp() override { Reopen(); }
  // The process stops in good order and starts again.
  void Reopen() {
    if (GetParam() == Which::kFake) {
      if (!kv_) kv_ = std::make_unique<FakeKvStore>();
      return;
    }
    kv_.reset();
    auto opened = OpenRocksKvStore(folder_.path() + "/kv");
    ASSERT_TRUE(opened.ok()) << opened.status();
    kv_ = *std::move(opened);
  }
  void Put(KvFamily family, std::string key, std::string value, bool sync = false) {
    KvBatch batch;
    batch.Put(family, std::move(key), std::move(value));
    absl::Status written = kv_->Write(batch, sync);
    ASSERT_TRUE(written.ok()) << written;
  }
  std::vector<KvStore::Row> All(KvFamily family) { return *kv_->Scan(family, "", "\xff", 1000); }

  TemporaryFolder folder_;
  std::unique_ptr<KvStore> kv_;
};

TEST_P(KvStoreTest, FamiliesAreApart) {
  Put(KvFamily::kHardState, "k", "state", /*sync=*/true);
  Put(KvFamily::kPartition, "k", "partition");
  Put(KvFamily::kIndex, "k", "index");
  EXPECT_EQ(*kv_->Get(KvFamily::kHardState, "k"), "state");
  EXPECT_EQ(*kv_->Get(KvFamily::kPartition, "k"), "partition");
  EXPECT_EQ(*kv_->Get(KvFamily::kIndex, "k"), "index");
  EXPECT_EQ(*kv_->Get(KvFamily::kIndex, "none"), std::nullopt);
}

TEST_P(KvStoreTest, ABatchHappensInOrder) {
  Put(KvFamily::kPartition, "a1", "old");
  Put(KvFamily::kPartition, "a2", "old");
  KvBatch batch;
  batch.DeleteRange(KvFamily::kPartition, "a", "b");
  batch.Put(KvFamily::kPartition, "a1", "new");
  batch.Put(KvFamily::kPartition, "a3", "gone");
  batch.Delete(KvFamily::kPartition, "a3");
  ASSERT_TRUE(kv_->Write(batch, /*sync=*/true).ok());
  EXPECT_THAT(All(KvFamily::kPartition), ElementsAre(Pair("a1", "new")));
}

TEST_P(KvStoreTest, AScanIsOrderedAndBounded) {
  for (const char* key : {"b", "a", "d", "c"}) Put(KvFamily::kPartition, key, key);
  EXPECT_THAT(*kv_->Scan(KvFamily::kPartition, "b", "d", 10),
              ElementsAre(Pair("b", "b"), Pair("c", "c")));
  EXPECT_THAT(*kv_->Scan(KvFamily::kPartition, "", "z", 2), SizeIs(2));
}

TEST_P(KvStoreTest, RowsOutliveACleanStopTheIndexToo) {
  Put(KvFamily::kHardState, "k", "state");
  Put(KvFamily::kIndex, "k", "index");
  Reopen();
  EXPECT_EQ(*kv_->Get(KvFamily::kHardState, "k"), "state");
  EXPECT_EQ(*kv_->Get(KvFamily::kIndex, "k"), "index");
}

TEST_P(KvStoreTest, HardStatesOfManyGroupsComeBack) {
  HardStateStore store(*kv_);
  const HardState one{Term(3), NodeId(2), Incarnation(~uint64_t{0})};
  const HardState two{Term(1), kNoNode, Incarnation(0)};
  ASSERT_TRUE(store.Save({{RaftGroupId(1), one}, {RaftGroupId(~uint64_t{0}), two}}).ok());
  Reopen();
  HardStateStore again(*kv_);
  EXPECT_EQ(*again.Load(RaftGroupId(1)), one);
  EXPECT_EQ(*again.Load(RaftGroupId(2)), std::nullopt);
  EXPECT_EQ(*again.Load(RaftGroupId(~uint64_t{0})), two);
  ASSERT_TRUE(again.Remove(RaftGroupId(1)).ok());
  EXPECT_EQ(*again.Load(RaftGroupId(1)), std::nullopt);
}

TEST_P(KvStoreTest, AWitnessIsApartFromAReplicaOfItsGroup) {
  HardStateStore store(*kv_);
  const WitnessState state{{Term(4), NodeId(2), Incarnation(7)}, Term(3), LogIndex(9), {NodeId(1)}};
  ASSERT_TRUE(store
                  .Save({{RaftGroupId(1), HardState{Term(2), kNoNode, Incarnation(0)}}},
                        {{RaftGroupId(1), state}})
                  .ok());
  EXPECT_EQ(*store.LoadWitness(RaftGroupId(1)), state);
  EXPECT_EQ((*store.Load(RaftGroupId(1)))->term, Term(2));
  EXPECT_EQ(*store.LoadWitness(RaftGroupId(2)), std::nullopt);
  ASSERT_TRUE(store.RemoveWitnesses({RaftGroupId(1)}).ok());
  EXPECT_EQ(*store.LoadWitness(RaftGroupId(1)), std::nullopt);
}

TEST_P(KvStoreTest, UnflushedRowsAreApartFromHardStates) {
  HardStateStore store(*kv_);
  ASSERT_TRUE(store.SaveUnflushed({RaftGroupId(1), RaftGroupId(2)}, "boot-1").ok());
  ASSERT_TRUE(store.ClearUnflushed({RaftGroupId(1)}).ok());
  EXPECT_EQ(*store.LoadUnflushed(RaftGroupId(1)), std::nullopt);
  EXPECT_EQ(*store.LoadUnflushed(RaftGroupId(2)), "boot-1");
  EXPECT_EQ(*store.Load(RaftGroupId(2)), std::nullopt);
}

// Its journal needs a new file every 2 MiB.
TEST(RocksKvStoreTest, CreatingAStoreLogsNoError) {
  const TemporaryFolder directory;
  testing::internal::CaptureStderr();
  const absl::Status opened = OpenRocksKvStore(directory.path() + "/kv").status();
  const std::string logged = testing::internal::GetCapturedStderr();
  EXPECT_TRUE(opened.ok()) << opened;
  EXPECT_THAT(logged, testing::Not(testing::HasSubstr("[ERROR]")));
}

uintmax_t JournalBytesIn(const std::string& directory) {
  uintmax_t total = 0;
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    std::error_code deleted;
    const uintmax_t bytes = file.file_size(deleted);
    if (!deleted && file.path().extension() == ".log") total += bytes;
  }
  return total;
}

TEST(RocksKvStoreTest, ARarelyWrittenFamilyDoesNotKeepOldJournals) {
  const TemporaryFolder directory;
  const auto kv = OpenRocksKvStore(directory.path() + "/kv");
  ASSERT_TRUE(kv.ok()) << kv.status();
  for (int i = 0; i < 12'000; ++i) {
    KvBatch batch;
    batch.Put(i == 0 ? KvFamily::kHardState : KvFamily::kPartition, "key", std::string(1000, 'v'));
    ASSERT_TRUE((*kv)->Write(batch, /*sync=*/false).ok());
  }
  // RocksDB flushes in the background, and only a write starts the next flush.
  KvBatch small;
  small.Put(KvFamily::kPartition, "key", "");
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (JournalBytesIn(directory.path() + "/kv") >= 8U << 20) {
    ASSERT_TRUE(std::chrono::steady_clock::now() < deadline) << "the old journals remain";
    ASSERT_TRUE((*kv)->Write(small, /*sync=*/true).ok());
  }
}

TEST(RocksKvStoreTest, ItGoesOnWhenThereAreDescriptorsAgain) {
  SKIP_WHERE_CHECKS_NEED_DESCRIPTORS();
  TemporaryFolder folder;
  auto kv = OpenRocksKvStore(folder.path() + "/kv");
  ASSERT_TRUE(kv.ok()) << kv.status();
  int written = 0;
  const auto write = [&] {
    KvBatch batch;
    batch.Put(KvFamily::kHardState, std::to_string(written), std::string(500'000, 'v'));
    absl::Status status = (*kv)->Write(batch, /*sync=*/true);
    if (status.ok()) ++written;
    return status;
  };
  ASSERT_TRUE(write().ok());
  {
    const NoDescriptors none;
    absl::Status status;
    for (int i = 0; i < 20 && status.ok(); ++i) status = write();
    EXPECT_TRUE(IsPassing(status)) << status;
    // What it has closed by then may be enough.
    status = write();
    EXPECT_TRUE(status.ok() || IsPassing(status)) << status;
  }
  EXPECT_TRUE(write().ok());
  EXPECT_THAT(*(*kv)->Scan(KvFamily::kHardState, "", "a", 100), SizeIs(written));
}

INSTANTIATE_TEST_SUITE_P(Stores, KvStoreTest, ::testing::Values(Which::kFake, Which::kRocks),
                         [](const auto& run) {
                           return run.param == Which::kFake ? "Fake" : "Rocks";
                         });

TEST(FakeKvStoreTest, ACrashLosesWhatCameAfterTheLastSync) {
  FakeKvStore kv;
  HardStateStore store(kv);
  ASSERT_TRUE(store.Save({{RaftGroupId(1), {Term(1), NodeId(1), Incarnation(1)}}}).ok());
  KvBatch batch;
  batch.Put(KvFamily::kPartition, "mark", "1");
  ASSERT_TRUE(kv.Write(batch, /*sync=*/false).ok());
  kv.Crash();
  EXPECT_EQ(*kv.Get(KvFamily::kPartition, "mark"), std::nullopt);
  EXPECT_TRUE((*store.Load(RaftGroupId(1))).has_value());
}

int64_t BytesReadByThisProcess() {
  std::string label;
  int64_t bytes = -1;
  std::ifstream("/proc/self/io") >> label >> bytes;
  EXPECT_EQ(label, "rchar:");
  return bytes;
}

// The metadata snapshot of a large cluster is such a row, and every log that opens reads beside it.
TEST(RocksKvStoreTest, ReadsBesideALargeRowDoNotReadThatRow) {
  constexpr int64_t kLargeBytes = 5 << 20;
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/kv";
  KvBatch batch;
  batch.Put(KvFamily::kPartition, "c1", std::string(100, 'c'));
  batch.Put(KvFamily::kPartition, "image", std::string(kLargeBytes, 'i'));
  batch.Put(KvFamily::kPartition, "m1", "m");
  ASSERT_TRUE(OpenRocksKvStore(path).value()->Write(batch, false).ok());
  const std::unique_ptr<KvStore> kv = OpenRocksKvStore(path).value();
  const int64_t before = BytesReadByThisProcess();
  EXPECT_EQ(*kv->Get(KvFamily::kPartition, "c1"), std::string(100, 'c'));
  EXPECT_EQ(*kv->Get(KvFamily::kPartition, "c2"), std::nullopt);
  EXPECT_EQ(*kv->Get(KvFamily::kPartition, "h"), std::nullopt);
  EXPECT_LT(BytesReadByThisProcess() - before, kLargeBytes / 10);
}

TEST(FakeKvStoreTest, AFailedSyncedWriteIsFinal) {
  FakeKvStore kv;
  HardStateStore store(kv);
  kv.SetFaults([](const KvBatch&, bool) { return EIO; });
  EXPECT_EQ(ErrcOf(store.Save({{RaftGroupId(1), {}}})), Errc::kStorage);
  kv.SetFaults(nullptr);
  EXPECT_FALSE(store.Save({{RaftGroupId(1), {}}}).ok());
}

TEST(HardStateStoreTest, ARowOfAnUnknownFormatIsReported) {
  FakeKvStore kv;
  HardStateStore store(kv);
  ASSERT_TRUE(store.Save({{RaftGroupId(1), {}}}).ok());
  auto [key, value] = *kv.Rows(KvFamily::kHardState).begin();
  value[0] = 9;
  KvBatch batch;
  batch.Put(KvFamily::kHardState, key, value);
  ASSERT_TRUE(kv.Write(batch, true).ok());
  EXPECT_EQ(ErrcOf(store.Load(RaftGroupId(1)).status()), Errc::kStorage);
}

}  // namespace
}  // namespace garam::storage
