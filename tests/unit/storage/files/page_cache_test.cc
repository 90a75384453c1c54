// The calls of File that depend on the kernel's page cache, on a real file.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "common/testing/status_matchers.h"
#include "storage/files/posix_file_system.h"
#include "tests/unit/storage/eviction.h"
#include "tests/unit/storage/socket_pair.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {
namespace {

class PageCacheTest : public ::testing::Test {
 protected:
  static constexpr int64_t kHalf = 2 << 20;

  void SetUp() override {
    for (int i = 0; std::ssize(content_) < 2 * kHalf; ++i) {
      content_ += std::to_string(i) + std::string(1000, '.');
    }
    ASSERT_THAT(Write(*file_, content_), IsOk());
    if (!IsPageCached(path_, 0)) GTEST_SKIP() << kCannotSendFromCache;
  }
  static absl::Status Write(File& file, std::string_view bytes) {
    return file.Write(0, {&bytes, 1});
  }
  std::optional<size_t> TrySend(int64_t position, size_t count) {
    return file_->TrySend(sockets_.sender(), position, count).value();
  }

  TemporaryFolder folder_;
  const std::string path_ = folder_.path() + "/segment";
  PosixFileSystem fs_;
  std::unique_ptr<File> file_ = fs_.Open(path_, FileSystem::Mode::kCreate).value();
  std::string content_;
  SocketPair sockets_;
  char byte_ = 0;
};

TEST_F(PageCacheTest, ARangeIsCachedOnlyIfAllOfItsPagesAreAndAMissChangesTheVersion) {
  EXPECT_TRUE(file_->IsCached(0, content_.size()));
  if (!EvictFrom(path_, kHalf)) GTEST_SKIP() << kCannotEvict;
  EXPECT_TRUE(file_->IsCached(1, kHalf - 1));
  EXPECT_EQ(file_->CacheVersion(), 0U);
  EXPECT_FALSE(file_->IsCached(1, kHalf));
  EXPECT_NE(file_->CacheVersion(), 0U);
  EXPECT_FALSE(IsPageCached(path_, kHalf)) << "none of these calls may read from the disk";
}

TEST_F(PageCacheTest, APrefetchLoadsItsPagesAndChangesTheVersionFromItsPositionOn) {
  if (!EvictFrom(path_, kHalf)) GTEST_SKIP() << kCannotEvict;
  file_->Prefetch(kHalf, kHalf / 2);
  EXPECT_TRUE(IsPageCached(path_, kHalf));
  EXPECT_TRUE(IsPageCached(path_, kHalf + kHalf / 2 - 4096));
  EXPECT_EQ(file_->ChangedFrom(0), kHalf);
}

TEST_F(PageCacheTest, TrySendSendsWhatTheSocketTakes) {
  size_t position = 5;
  while (const size_t sent = TrySend(static_cast<int64_t>(position), kHalf / 2).value()) {
    position += sent;
  }
  EXPECT_GT(position, 5U);
  EXPECT_TRUE(sockets_.Receive() == content_.substr(5, position - 5));
  ASSERT_THAT(file_->Truncate(10), IsOk());
  EXPECT_EQ(TrySend(10, 1), std::nullopt);
}

TEST_F(PageCacheTest, OwnChangesAndReadsFromMemoryKeepTheVersion) {
  ASSERT_THAT(file_->Allocate(0, 3 * kHalf), IsOk());
  EXPECT_EQ(file_->CacheVersion(), 0U);
  ASSERT_THAT(file_->Truncate(kHalf), IsOk());
  EXPECT_EQ(file_->CacheVersion(), 0U);
  ASSERT_THAT(Write(*file_, "own"), IsOk());
  ASSERT_THAT(file_->Sync(), IsOk());
  ASSERT_THAT(file_->Read(0, &byte_, 1), IsOk());
  ASSERT_THAT(file_->TryRead(0, &byte_, 1), IsOk());
  EXPECT_EQ(file_->CacheVersion(), 0U);
}

TEST_F(PageCacheTest, AReadFromTheDiskChangesTheVersion) {
  if (!EvictFrom(path_, 0)) GTEST_SKIP() << kCannotEvict;
  ASSERT_THAT(file_->Read(0, &byte_, 1), IsOk());
  const uint64_t version = file_->CacheVersion().value();
  EXPECT_NE(version, 0U);
  // A read that may not wait can still make the kernel fetch the page.
  ASSERT_THAT(file_->TryRead(kHalf, &byte_, 1), IsOk());
  EXPECT_NE(file_->CacheVersion(), version);
}

TEST_F(PageCacheTest, AReadFromTheDiskAffectsNoEarlierBytes) {
  if (!EvictFrom(path_, kHalf)) GTEST_SKIP() << kCannotEvict;
  ASSERT_THAT(file_->Read(kHalf + 5000, &byte_, 1), IsOk());
  EXPECT_EQ(file_->ChangedFrom(0), kHalf);
  EXPECT_GT(file_->ChangedFrom(file_->CacheVersion().value()), std::ssize(content_));
}

// The checks before such an append take 100 ms to become due, which is this test's subject.
TEST_F(PageCacheTest, AnInfrequentSmallAppendKeepsTheVersionOnlyOnceItIsUsed) {
  const std::string_view bytes = "appended";
  const auto append_later = [&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(101));
    ASSERT_THAT(file_->Write(file_->Size().value(), {&bytes, 1}), IsOk());
  };
  append_later();
  EXPECT_EQ(file_->ChangedFrom(0), 0);
  const uint64_t version = file_->CacheVersion().value();
  append_later();
  EXPECT_EQ(file_->CacheVersion(), version);
}

TEST_F(PageCacheTest, AnAppendToAnEvictedPageChangesTheVersion) {
  if (!EvictFrom(path_, 0)) GTEST_SKIP() << kCannotEvict;
  ASSERT_THAT(file_->Allocate(0, 3 * kHalf), IsOk());
  const std::string_view bytes = "appended";
  ASSERT_THAT(file_->Write(std::ssize(content_), {&bytes, 1}), IsOk());
  EXPECT_NE(file_->CacheVersion(), 0U);
}

TEST_F(PageCacheTest, AnotherWriterChangesTheVersionOnce) {
  const auto own_write_at = std::chrono::file_clock::now();
  const std::unique_ptr<File> other = fs_.Open(path_, FileSystem::Mode::kReadWrite).value();
  // The kernel takes modification times from a coarse clock.
  do {
    ASSERT_THAT(Write(*other, "other"), IsOk());
  } while (std::filesystem::last_write_time(path_) <= own_write_at);
  const uint64_t version = file_->CacheVersion().value();
  EXPECT_NE(version, 0U);
  EXPECT_EQ(file_->CacheVersion(), version);
  EXPECT_EQ(file_->ChangedFrom(0), 0);
}

TEST_F(PageCacheTest, AFileHasAnotherVersionEachTimeItIsOpened) {
  const auto reopened = [this] {
    return fs_.Open(path_, FileSystem::Mode::kRead).value()->CacheVersion().value();
  };
  const uint64_t version = reopened();
  EXPECT_NE(version, 0U);
  EXPECT_NE(reopened(), version);
}

}  // namespace
}  // namespace garam::storage
