// Backups and snapshots in an object store.
#include <gmock/gmock.h>

#include <memory>

#include "client/backup/backup_reader.h"
#include "client/backup/backup_writer.h"
#include "client/backup/tiered/snapshots.h"
#include "client/backup/tiered/store_listing.h"
#include "common/testing/status_matchers.h"
#include "storage/testing/fake_object_store.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::backup {
namespace {

using storage::FakeObjectStore;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class BackupStoreTest : public testing::Test {
 protected:
  std::unique_ptr<BackupWriter> Open() {
    auto writer = BackupWriter::Open(location_, "cluster").value();
    if (writer->manifest().topics.empty()) {
      writer->manifest().topics.push_back({.name = "t", .partitions = {{}}});
    }
    return writer;
  }
  static absl::Status Save(BackupWriter& writer, int64_t from, int64_t to) {
    BatchBuilder builder;
    builder.base_offset = from;
    RETURN_IF_ERROR(
        writer.Append({.from = from, .to = to, .records = 1, .batches = builder.String()}, 0));
    return writer.Commit();
  }
  absl::StatusOr<std::vector<int64_t>> ReadEnds() const {
    ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(location_));
    std::vector<int64_t> ends;
    const auto all = [](const Chunk&) { return true; };
    RETURN_IF_ERROR(ReadChunks(location_, manifest, {all}, [&](Chunk& chunk) {
      ends.push_back(chunk.to);
      return absl::OkStatus();
    }));
    return ends;
  }
  void AddSnapshot(const std::string& cluster_id, int64_t time_ms) {
    const SnapshotListing listing = snapshots_.List().value();
    EXPECT_THAT(snapshots_.Add(listing, Manifest{cluster_id}, time_ms), IsOk());
    EXPECT_THAT(snapshots_.DeleteOutdated(listing), IsOk());
  }
  SnapshotInfo Newest() const { return snapshots_.List()->snapshots.back(); }
  static std::string TextOf(const absl::Status& status) { return std::string(status.message()); }

  FakeObjectStore::Bucket bucket_;
  const Location location_{std::make_shared<FakeObjectStore>(bucket_)};
  const Snapshots snapshots_{*location_.store, "00000000000000ab/"};
};

TEST_F(BackupStoreTest, OfTwoRunsTheLaterCommitFailsAndDamagesNothing) {
  const auto first = Open();
  const auto second = Open();
  EXPECT_THAT(Save(*first, 0, 1), IsOk());
  EXPECT_THAT(TextOf(Save(*second, 0, 2)), HasSubstr("another backup is writing"));
  EXPECT_THAT(Save(*first, 1, 3), IsOk());
  EXPECT_THAT(ReadEnds().value(), ElementsAre(1, 3));
}

TEST_F(BackupStoreTest, TheLateWritesOfAFailedRunLeaveAValidBackup) {
  EXPECT_THAT(Save(*Open(), 0, 1), IsOk());
  for (const char* suffix : {".data", ".jsonl"}) {
    bucket_.fault = [suffix](FakeObjectStore::Call call, const std::string& key) {
      const bool is_late = call == FakeObjectStore::Call::kPut && key.ends_with(suffix);
      return is_late ? FakeObjectStore::Fault::kDelayEffect : FakeObjectStore::Fault::kNone;
    };
    EXPECT_THAT(Save(*Open(), 1, 2), Not(IsOk()));
  }
  bucket_.fault = nullptr;
  EXPECT_THAT(Save(*Open(), 1, 5), IsOk());
  EXPECT_THAT(ReadEnds().value(), ElementsAre(1, 5));
  bucket_.ApplyLateWrites();
  EXPECT_THAT(ReadEnds().value(), ElementsAre(1, 2));
}

TEST_F(BackupStoreTest, RefusesAnotherClusterAMissingFileAndAPrefixWithOtherObjects) {
  EXPECT_THAT(Save(*Open(), 0, 1), IsOk());
  const auto error = [this](const char* id) {
    return TextOf(BackupWriter::Open(location_, id).status());
  };
  EXPECT_THAT(error("other"), HasSubstr("of cluster cluster"));
  const std::string key = bucket_.objects.begin()->first;
  bucket_.objects[key].back() ^= 1;
  EXPECT_THAT(TextOf(ReadEnds().status()), HasSubstr(key + " is damaged"));
  bucket_.objects.erase(key);
  EXPECT_THAT(error("cluster"), HasSubstr(key + " is damaged: it is missing"));
  bucket_.objects = {{"other", ""}};
  EXPECT_THAT(error("cluster"), HasSubstr("is not a backup"));
}

TEST_F(BackupStoreTest, AnUnchangedSnapshotOnlyGetsALaterTime) {
  for (int64_t time_ms = 1; time_ms <= 20; ++time_ms) AddSnapshot("a", time_ms);
  EXPECT_EQ(Newest().taken_ms, 1);
  EXPECT_EQ(Newest().current_ms, 20);
  EXPECT_EQ(bucket_.objects.size(), 3);
}

TEST_F(BackupStoreTest, ADamagedSnapshotIsReportedAndSuperseded) {
  AddSnapshot("a", 1);
  bucket_.objects.begin()->second.back() ^= 1;
  EXPECT_THAT(TextOf(snapshots_.Read(Newest()).status()), HasSubstr("-1.jsonl is damaged"));
  AddSnapshot("a", 2);
  EXPECT_EQ(snapshots_.Read(Newest())->cluster_id, "a");
}

TEST_F(BackupStoreTest, NeitherASlowWriterNorAWrongClockHidesTheNewestSnapshot) {
  const SnapshotListing early = snapshots_.List().value();
  for (int i = 0; i < 10; ++i) AddSnapshot(std::to_string(i), 100 - i);
  EXPECT_EQ(bucket_.objects.size(), Snapshots::kKept + 1);
  EXPECT_THAT(snapshots_.Add(early, Manifest{"slow"}, 500), IsOk());
  EXPECT_EQ(snapshots_.Read(Newest())->cluster_id, "9");
}

TEST_F(BackupStoreTest, FindsClustersWithoutListingAllTheirObjects) {
  for (int i = 0; i < 500; ++i) {
    for (const char* top : {"00000000000000ab/", "backups/", "f0000000000000ab/", "z/"}) {
      bucket_.objects[top + std::to_string(i)] = "";
    }
  }
  EXPECT_THAT(FindStoredClusters(*location_.store).value(),
              ElementsAre("00000000000000ab/", "f0000000000000ab/"));
  EXPECT_EQ(bucket_.calls[FakeObjectStore::Call::kList], 4);
}

}  // namespace
}  // namespace garam::backup
