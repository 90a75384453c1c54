#include "storage/files/descriptor_cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <thread>

#include "common/testing/status_matchers.h"
#include "storage/files/posix_file_system.h"
#include "tests/unit/storage/log/log_fixture.h"
#include "tests/unit/storage/no_descriptors.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {
namespace {

using Call = FakeFileSystem::Call;
using Mode = FileSystem::Mode;

std::unique_ptr<File> MakeFile(FileSystem& fs, const std::string& path, std::string_view content) {
  std::unique_ptr<File> file = fs.Open(path, Mode::kCreate).value();
  EXPECT_THAT(file->Write(0, {&content, 1}), IsOk());
  return file;
}

absl::StatusOr<std::string> ContentOf(File& file) {
  std::string content(64, '\0');
  ASSIGN_OR_RETURN(const size_t size, file.Read(0, content.data(), content.size()));
  return content.substr(0, size);
}

size_t ProcessDescriptors() { return PosixFileSystem().List("/proc/self/fd")->size(); }

class DescriptorCacheTest : public ::testing::Test {
 protected:
  DescriptorCacheTest() {
    EXPECT_THAT(cache_.MakeDirectory("d"), IsOk());
    EXPECT_THAT(cache_.MakeDirectory("other"), IsOk());
  }

  // Evicts the descriptors of all other files.
  void EvictAll() {
    std::vector<std::unique_ptr<File>> files;
    while (files.size() < max_) {
      files.push_back(cache_.Open(absl::StrCat("other/", ++created_), Mode::kCreate).value());
    }
  }

  FakeFileSystem disk_;
  size_t max_ = 2;
  DescriptorCache cache_{disk_, [this] { return max_; }};
  int created_ = 0;
};

TEST_F(DescriptorCacheTest, TheLeastRecentlyUsedFileLosesItsDescriptorAndGetsOneAgain) {
  const auto a = MakeFile(cache_, "d/a", "A");
  const auto b = MakeFile(cache_, "d/b", "B");
  EXPECT_EQ(ContentOf(*a).value(), "A");
  const auto c = MakeFile(cache_, "d/c", "C");
  EXPECT_TRUE(a->IsOpen());
  EXPECT_FALSE(b->IsOpen());
  char byte = 0;
  EXPECT_EQ(b->TryRead(0, &byte, 1).value(), std::nullopt) << "opening may block";
  EXPECT_FALSE(b->IsCached(0, 1));
  EXPECT_EQ(b->CacheVersion(), std::nullopt);
  EXPECT_EQ(ContentOf(*b).value(), "B");
  EXPECT_TRUE(b->IsCached(0, 1));
  EXPECT_EQ(b->CacheVersion(), 0U);
  EXPECT_EQ(b->TryRead(0, &byte, 1).value(), 1);
  EXPECT_FALSE(a->IsOpen());
}

TEST_F(DescriptorCacheTest, ShrinksAfterItsLimitHasFallen) {
  max_ = 8;
  std::vector<std::unique_ptr<File>> files;
  for (int i = 0; i < 16; ++i) {
    if (i == 8) max_ = 2;
    files.push_back(MakeFile(cache_, absl::StrCat("d/", i), "x"));
  }
  EXPECT_EQ(std::count_if(files.begin(), files.end(), [](auto& file) { return file->IsOpen(); }),
            2);
}

TEST_F(DescriptorCacheTest, OnlyAFileWithUnsyncedChangesIsSyncedBeforeItIsClosed) {
  const auto synced = MakeFile(cache_, "d/synced", "S");
  ASSERT_THAT(synced->Sync(), IsOk());
  const auto unsynced = MakeFile(cache_, "d/unsynced", "U");
  EvictAll();
  EXPECT_FALSE(disk_.HasUnsynced("d/unsynced"));
  EXPECT_EQ(disk_.CountOf(Call::kSync), 2);
  ASSERT_THAT(synced->Truncate(0), IsOk());
  EvictAll();
  EXPECT_FALSE(disk_.HasUnsynced("d/synced"));
}

TEST_F(DescriptorCacheTest, ASyncThatFailedAtTheCloseFailsEveryLaterSync) {
  const auto file = MakeFile(cache_, "d/a", "A");
  disk_.SetFaults([](Call call, const std::string&) { return call == Call::kSync ? ENOSPC : 0; });
  EvictAll();
  disk_.SetFaults(nullptr);
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(absl::IsDataLoss(file->Sync()));
    EvictAll();
  }
}

TEST_F(DescriptorCacheTest, ASyncCoversTheWritesOfAnEarlierProcess) {
  MakeFile(disk_, "d/a", "A");
  const auto file = cache_.Open("d/a", Mode::kReadWrite).value();
  EvictAll();
  ASSERT_THAT(file->Sync(), IsOk());
  EXPECT_FALSE(disk_.HasUnsynced("d/a"));
}

TEST_F(DescriptorCacheTest, AFileFollowsItsRenameAndThatOfItsDirectory) {
  ASSERT_THAT(cache_.MakeDirectory("d2"), IsOk());
  const auto sibling = MakeFile(cache_, "d2/a", "sibling");
  const auto file = MakeFile(cache_, "d/a", "A");
  EvictAll();
  ASSERT_THAT(cache_.Rename("d/a", "d/a.deleted"), IsOk());
  MakeFile(cache_, "d/a", "another");
  EXPECT_EQ(ContentOf(*file).value(), "A");
  ASSERT_THAT(cache_.Rename("d", "e"), IsOk());
  EvictAll();
  EXPECT_EQ(ContentOf(*file).value(), "A");
  EXPECT_EQ(ContentOf(*sibling).value(), "sibling");
}

TEST_F(DescriptorCacheTest, AReplacedFileNeverReadsItsSuccessor) {
  const auto old = MakeFile(cache_, "d/a", "old");
  const auto cleaned = MakeFile(cache_, "d/a.cleaned", "new");
  ASSERT_THAT(cache_.Rename("d/a.cleaned", "d/a"), IsOk());
  EXPECT_EQ(ContentOf(*old).value(), "old");
  EvictAll();
  EXPECT_TRUE(IsPassing(ContentOf(*old).status())) << "a transient error, not damage";
  EXPECT_EQ(ContentOf(*cleaned).value(), "new");
}

TEST_F(DescriptorCacheTest, ARemovedFileNeverWritesToALaterOneOfItsName) {
  const auto a = MakeFile(cache_, "d/a", "old");
  const auto b = MakeFile(cache_, "d/b", "old");
  EvictAll();
  ASSERT_THAT(cache_.Remove("d/a"), IsOk());
  MakeFile(cache_, "d/a", "new");
  EXPECT_TRUE(IsPassing(a->Truncate(0)));
  ASSERT_THAT(cache_.RemoveTree("d"), IsOk());
  ASSERT_THAT(cache_.MakeDirectory("d"), IsOk());
  MakeFile(cache_, "d/b", "new");
  EXPECT_TRUE(IsPassing(b->Truncate(0)));
  EXPECT_EQ(disk_.Content("d/b"), "new");
}

TEST_F(DescriptorCacheTest, AFileWhoseRemovalFailedKeepsItsName) {
  const auto file = MakeFile(cache_, "d/a", "A");
  disk_.SetFaults([](Call call, const std::string&) { return call == Call::kRemove ? EIO : 0; });
  ASSERT_THAT(cache_.Remove("d/a"), FailsWith(Errc::kStorage));
  EvictAll();
  EXPECT_EQ(ContentOf(*file).value(), "A");
}

TEST(DescriptorCacheOnDiskTest, ClosesADescriptorWhenTheProcessRunsOut) {
  SKIP_WHERE_CHECKS_NEED_DESCRIPTORS();
  const TemporaryFolder directory;
  PosixFileSystem disk;
  DescriptorCache cache(disk, [] { return size_t{100}; });
  const auto first = MakeFile(cache, directory.path() + "/a", "A");
  const NoDescriptors none;
  EXPECT_THAT(cache.Open(directory.path() + "/b", Mode::kCreate), IsOk());
  EXPECT_FALSE(first->IsOpen());
}

TEST(DescriptorCacheThreadsTest, ReadersSeeTheirOwnFilesWhileNamesChange) {
  FakeFileSystem disk;
  DescriptorCache cache(disk, [] { return size_t{2}; });
  std::vector<std::unique_ptr<File>> files;
  for (int i = 0; i < 6; ++i) files.push_back(MakeFile(cache, absl::StrCat(i), absl::StrCat(i)));
  std::atomic<int> reading{3};
  std::vector<std::thread> readers;
  for (size_t reader = 0; reader < 3; ++reader) {
    readers.emplace_back([&, reader] {
      for (size_t i = reader; i < 3000; ++i) {
        File& file = *files[i % files.size()];
        const std::string own = absl::StrCat(i % files.size());
        const std::string_view piece = own;
        EXPECT_EQ(ContentOf(file).value_or("an error"), own);
        EXPECT_THAT(file.Write(0, {&piece, 1}), IsOk());
      }
      --reading;
    });
  }
  // The first two files swap their names repeatedly.
  while (reading > 0) {
    EXPECT_THAT(cache.Rename("0", "aside"), IsOk());
    EXPECT_THAT(cache.Rename("1", "0"), IsOk());
    EXPECT_THAT(cache.Rename("aside", "1"), IsOk());
  }
  for (std::thread& reader : readers) reader.join();
}

class LogOverCacheTest : public LogFixture {
 protected:
  void OpenIn(FileSystem& files, const std::string& dir) {
    const LogIdentity identity{RaftGroupId(7), "topic", 0, TopicId{{1, 2, 3}}};
    log_ =
        Log::Open({files, kv_, pool_, home_, clock_}, identity, dir, options_, observer_).value();
  }
};

TEST_F(LogOverCacheTest, ManySegmentsAreWrittenRecoveredAndReadWithFewDescriptors) {
  const TemporaryFolder directory;
  PosixFileSystem disk;
  DescriptorCache cache(disk, [] { return size_t{3}; });
  const size_t before = ProcessDescriptors();
  OpenIn(cache, directory.path() + "/log");
  std::vector<std::string> payloads;
  for (int i = 0; i < 20; ++i) {
    Append(payloads.emplace_back(absl::StrCat("record ", i)));
    AppendRoll();
    log_->OnCommitted(log_->last_index());
  }
  EXPECT_LE(ProcessDescriptors(), before + 3);
  Close();
  OpenIn(cache, directory.path() + "/log");
  EXPECT_EQ(Payloads(), payloads);
  EXPECT_LE(ProcessDescriptors(), before + 3);
  Drop();
  EXPECT_EQ(ProcessDescriptors(), before);
}

TEST_F(LogOverCacheTest, ALogDoesNotOpenItsFileOnTheEventLoopAndFailsWhenTheCloseLostWrites) {
  DescriptorCache cache(fs_, [] { return size_t{1}; });
  options_.flush_messages = 1'000'000;
  OpenIn(cache, kDir);
  Append("a");
  const uint64_t inline_seq = Write({Batch("b")});
  ASSERT_EQ(inline_seq, seq_) << "written on the event loop";
  fs_.SetFaults([](Call call, const std::string&) { return call == Call::kSync ? EIO : 0; });
  ASSERT_THAT(cache.Open("data/other", Mode::kCreate), IsOk());
  fs_.SetFaults(nullptr);
  EXPECT_EQ(Write({Batch("c")}), inline_seq);
  Settle();
  log_->Flush();
  Settle();
  EXPECT_EQ(observer_.failures, 1);
  EXPECT_LT(observer_.durable, inline_seq);
}

}  // namespace
}  // namespace garam::storage
