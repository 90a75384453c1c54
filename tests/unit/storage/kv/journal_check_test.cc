// Journals that RocksDB has written, then truncated or corrupted.
#include "storage/kv/journal_check.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "storage/files/file_system.h"
#include "storage/kv/rocks_kv_store.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {
namespace {

constexpr int kEntries = 6;
constexpr size_t kSector = 512;

class JournalTest : public ::testing::Test {
 protected:
  // Creates a journal as a killed process leaves it. One of its records spans two blocks.
  void SetUp() override {
    auto kv = OpenRocksKvStore(Dir("made"));
    ASSERT_TRUE(kv.ok()) << kv.status();
    for (int i = 0; i < kEntries; ++i) {
      KvBatch batch;
      batch.Put(KvFamily::kHardState, "row" + std::to_string(i),
                std::string(i == 3 ? 33'000 : 20, 'v'));
      ASSERT_TRUE((*kv)->Write(batch, /*sync=*/true).ok());
    }
    std::filesystem::copy(Dir("made"), Dir("killed"));
    for (const auto& entry : std::filesystem::directory_iterator(Dir("killed"))) {
      if (entry.path().extension() == ".log") path_ = entry.path();
    }
    std::ifstream file(path_, std::ios::binary);
    journal_.assign(std::istreambuf_iterator<char>(file), {});
    ASSERT_GT(journal_.size(), 33'000u);
  }
  std::string Dir(const char* name) const { return directory_.path() + "/" + name; }
  std::string Flipped(size_t at, int bit = 4) const {
    std::string journal = journal_;
    journal[at] = static_cast<char>(journal[at] ^ (1 << bit));
    return journal;
  }
  // Opens a store on `journal` and returns its number of entries, which must be the first ones
  // written. Returns -1 if the open reports damage, and -2 for any other error.
  int EntriesRecoveredFrom(const std::string& journal) {
    std::filesystem::remove_all(Dir("opened"));
    std::filesystem::copy(Dir("killed"), Dir("opened"));
    std::ofstream(std::filesystem::path(Dir("opened")) / path_.filename(), std::ios::binary)
        << journal;
    auto kv = OpenRocksKvStore(Dir("opened"));
    if (!kv.ok()) return IsDamaged(kv.status()) ? -1 : -2;
    const auto entries = (*kv)->Scan(KvFamily::kHardState, "row", "s", 100);
    for (size_t i = 0; i < entries->size(); ++i)
      EXPECT_EQ((*entries)[i].first, "row" + std::to_string(i));
    return static_cast<int>(entries->size());
  }

  TemporaryFolder directory_;
  std::filesystem::path path_;
  std::string journal_;
};

TEST_F(JournalTest, EveryFlippedBitIsDamage) {
  for (size_t at = 0; at < journal_.size(); at += at < 300 || at + 300 > journal_.size() ? 1 : 97) {
    for (int bit = 0; bit < 8; ++bit) {
      ASSERT_TRUE(FindJournalDamage(Flipped(at, bit))) << "bit " << bit << " of byte " << at;
    }
  }
}

TEST_F(JournalTest, TruncationIsNeverDamage) {
  for (size_t size = 0; size <= journal_.size(); size += size < 300 ? 1 : 311) {
    const std::string cut = journal_.substr(0, size);
    ASSERT_FALSE(FindJournalDamage(cut)) << "cut at " << size;
    // The file's new size reached the disk, but its data did not.
    const std::string sectors = journal_.substr(0, size / kSector * kSector);
    ASSERT_FALSE(FindJournalDamage(sectors + std::string(3000, '\0'))) << "zeros from " << size;
  }
}

TEST_F(JournalTest, AHoleIsDamage) {
  std::string journal = journal_;
  journal.replace(kSector, kSector, kSector, '\0');
  EXPECT_TRUE(FindJournalDamage(journal));
}

TEST_F(JournalTest, AStoreOpensWithATornTailAndRejectsDamage) {
  EXPECT_EQ(EntriesRecoveredFrom(journal_), kEntries);
  EXPECT_EQ(EntriesRecoveredFrom(journal_.substr(0, journal_.size() - 1)), kEntries - 1);
  EXPECT_EQ(EntriesRecoveredFrom(journal_.substr(0, 20'000)), 3);
  EXPECT_EQ(EntriesRecoveredFrom(journal_.substr(0, 32'256) + std::string(2000, '\0')), 3);
  // Corrupt a payload, a length and a type. RocksDB itself mistakes each for the end of the
  // journal.
  EXPECT_EQ(EntriesRecoveredFrom(Flipped(30)), -1);
  EXPECT_EQ(EntriesRecoveredFrom(Flipped(5, 7)), -1);
  EXPECT_EQ(EntriesRecoveredFrom(Flipped(6, 2)), -1);
}

}  // namespace
}  // namespace garam::storage
