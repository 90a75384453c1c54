#include "storage/files/file_reaper.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "common/testing/fake_executor.h"
#include "storage/files/posix_file_system.h"
#include "storage/testing/fake_file_system.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FileReaperTest : public ::testing::Test {
 protected:
  FileReaperTest() {
    EXPECT_TRUE(fs_.MakeDirectory("d").ok());
    for (const char* name : {"d/a.deleted", "d/b.deleted", "d/kept"}) {
      EXPECT_TRUE(fs_.Open(name, FileSystem::Mode::kCreate).ok());
    }
  }
  void Settle() { garam::Settle(home_, pool_); }
  std::vector<std::string> Left() { return *GivenUpIn(fs_, "d"); }
  std::shared_ptr<File> Make(const std::string& path, int64_t size) {
    std::shared_ptr<File> file = *fs_.Open(path, FileSystem::Mode::kCreate);
    EXPECT_TRUE(file->Truncate(size).ok());
    return file;
  }
  void RunFor(int ms) {
    for (int i = 0; i < ms; ++i) {
      Settle();
      clock_.Advance(Millis(1));
    }
  }
  // The sizes that the file has until one piece is left.
  std::vector<int64_t> Shrink(File& file) {
    std::vector<int64_t> sizes{*file.Size()};
    for (int steps = 0; steps < 5000 && sizes.back() > kPiece; ++steps) {
      if (!home_.RunOne() && !pool_.RunOne()) clock_.Advance(Millis(1));
      if (*file.Size() != sizes.back()) sizes.push_back(*file.Size());
    }
    return sizes;
  }
  // Lowers the budget to its minimum, which is one piece per second.
  void Produce() {
    budget_.OnProducerWrite(0, Millis(1), clock_.Mono());
    clock_.Advance(RateControl::kInterval);
  }

  static constexpr int64_t kPiece = FileReaper::kPieceBytes;

  FakeFileSystem fs_;
  FakeClock clock_;
  FakeExecutor home_{clock_};
  FakeBlockingPool pool_;
  BackgroundBudget budget_{kPiece / 8.0};
  BackgroundScheduler background_{budget_, home_, clock_};
  const std::string directory_ = "d";
  FileReaper reaper_{{fs_, pool_, home_, clock_, &background_, directory_}};
};

TEST_F(FileReaperTest, EachGoesAfterItsOwnDelay) {
  reaper_.Reap("d/a.deleted", Millis(100));
  reaper_.Reap("d/b.deleted", Millis(50));
  Settle();
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted", "d/b.deleted"));
  clock_.Advance(Millis(50));
  Settle();
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted"));
  clock_.Advance(Millis(50));
  Settle();
  EXPECT_THAT(Left(), IsEmpty());
  EXPECT_TRUE(fs_.Open("d/kept", FileSystem::Mode::kRead).ok());
}

TEST_F(FileReaperTest, AFolderGoesWithAllThatIsInIt) {
  ASSERT_TRUE(fs_.MakeDirectory("d/c.deleted").ok());
  ASSERT_TRUE(fs_.Open("d/c.deleted/x", FileSystem::Mode::kCreate).ok());
  reaper_.Reap("d/c.deleted", Millis(0));
  Settle();
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted", "d/b.deleted"));
}

TEST_F(FileReaperTest, ALargeFileIsTruncatedToMultiplesOfAPiece) {
  const std::shared_ptr<File> file = Make("d/large.deleted", 3 * kPiece + 5);
  reaper_.Reap("d/large.deleted", Millis(0));
  reaper_.Reap("d/a.deleted", Millis(1));
  EXPECT_THAT(Shrink(*file), ElementsAre(3 * kPiece + 5, 3 * kPiece, 2 * kPiece, kPiece));
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted", "d/b.deleted")) << "its name goes first";
  RunFor(100);
  EXPECT_THAT(Left(), ElementsAre("d/b.deleted"));
}

TEST_F(FileReaperTest, LargeFilesOfAFolderGoSoAsWell) {
  ASSERT_TRUE(fs_.MakeDirectory("d/c.deleted").ok());
  const std::shared_ptr<File> one = Make("d/c.deleted/1", 2 * kPiece);
  const std::shared_ptr<File> two = Make("d/c.deleted/2", 2 * kPiece);
  Make("d/c.deleted/small", 5);
  reaper_.Reap("d/c.deleted", Millis(0));
  EXPECT_THAT(Shrink(*one), ElementsAre(2 * kPiece, kPiece));
  EXPECT_EQ(*two->Size(), 2 * kPiece) << "one after the other";
  EXPECT_THAT(Shrink(*two), ElementsAre(2 * kPiece, kPiece));
  RunFor(100);
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted", "d/b.deleted"));
}

TEST_F(FileReaperTest, WhatIsStillReadIsLeftAlone) {
  const std::shared_ptr<File> named = Make("d/large.deleted", 2 * kPiece);
  const std::shared_ptr<File> nameless = Make("d/nameless", 2 * kPiece);
  ASSERT_TRUE(fs_.Remove("d/nameless").ok());
  auto reader = std::make_shared<int>();
  reaper_.Reap("d/large.deleted", Millis(0), reader);
  reaper_.Free(nameless, reader);
  clock_.Advance(Millis(5000));
  Settle();
  EXPECT_EQ(*named->Size(), 2 * kPiece);
  EXPECT_EQ(*nameless->Size(), 2 * kPiece);
  reader.reset();
  clock_.Advance(Millis(1000));
  EXPECT_THAT(Shrink(*named), ElementsAre(2 * kPiece, kPiece));
  EXPECT_THAT(Shrink(*nameless), ElementsAre(2 * kPiece, kPiece));
}

// The budget is asked after a piece, and allows its first step at once.
TEST_F(FileReaperTest, PiecesWaitForTheBudgetBesideProducers) {
  const std::shared_ptr<File> file = Make("d/large", 9 * kPiece);
  Produce();
  reaper_.Free(file, {});
  RunFor(1000);
  EXPECT_EQ(*file->Size(), 7 * kPiece);
  Settle();
  EXPECT_EQ(*file->Size(), 6 * kPiece);
  bool stopped = false;
  reaper_.Stop([&stopped] { stopped = true; });
  Settle();
  EXPECT_TRUE(stopped) << "without waiting for the budget";
  RunFor(2000);
  EXPECT_EQ(*file->Size(), 6 * kPiece);
}

TEST_F(FileReaperTest, PiecesDoNotWaitUntilATenthOfTheDiskIsFree) {
  const std::shared_ptr<File> file = Make("d/large", 100 * kPiece);
  fs_.SetQuota(100 * kPiece);
  Produce();
  reaper_.Free(file, {});
  Settle();
  EXPECT_EQ(*file->Size(), 89 * kPiece);
}

TEST_F(FileReaperTest, WhatCannotBeDeletedIsLeftAndTheRestGoes) {
  fs_.SetFaults([](FakeFileSystem::Call call, const std::string& path) {
    return call == FakeFileSystem::Call::kRemove && path == "d/a.deleted" ? EIO : 0;
  });
  reaper_.Reap("d/a.deleted", Millis(0));
  reaper_.Reap("d/b.deleted", Millis(0));
  Settle();
  EXPECT_THAT(Left(), ElementsAre("d/a.deleted"));
}

TEST_F(FileReaperTest, AStopWaitsForWhatIsUnderWayAndLeavesTheRest) {
  reaper_.Reap("d/a.deleted", Millis(0));
  reaper_.Reap("d/b.deleted", Millis(1));
  home_.RunReady();
  bool stopped = false;
  reaper_.Stop([&stopped] { stopped = true; });
  home_.RunReady();
  EXPECT_FALSE(stopped);
  clock_.Advance(Millis(10));
  Settle();
  EXPECT_TRUE(stopped);
  EXPECT_THAT(Left(), ElementsAre("d/b.deleted"));
}

TEST_F(FileReaperTest, OnlyAFileThatNothingElseRefersToIsTruncated) {
  const TemporaryFolder folder;
  PosixFileSystem files;
  const auto make = [&](const std::string& name) {
    std::shared_ptr<File> file = *files.Open(folder.path() + name, FileSystem::Mode::kCreate);
    EXPECT_TRUE(file->Truncate(3 * kPiece).ok());
    return file;
  };
  make("/linked");
  std::filesystem::create_hard_link(folder.path() + "/linked", folder.path() + "/copy");
  std::shared_ptr<File> open = make("/open");
  const int observer = ::open((folder.path() + "/open").c_str(), O_PATH);  // It prevents no lease.
  const std::shared_ptr<File> unused = make("/unused");
  ASSERT_TRUE(files.Remove(folder.path() + "/unused").ok());
  const std::string directory = folder.path();
  FileReaper reaper({files, pool_, home_, clock_, nullptr, directory});
  reaper.Reap(directory + "/linked", Duration());
  reaper.Reap(directory + "/open", Duration());
  reaper.Free(unused, {});
  RunFor(10);
  EXPECT_THAT(*files.List(directory), ElementsAre("copy"));
  EXPECT_EQ(std::filesystem::file_size(directory + "/copy"), 3 * kPiece);
  EXPECT_EQ(*open->Size(), 3 * kPiece);
  EXPECT_EQ(*unused->Size(), kPiece);
  open = nullptr;
  RunFor(1010);
  struct stat observed{};
  ASSERT_EQ(::fstat(observer, &observed), 0);
  EXPECT_EQ(observed.st_size, kPiece);
  ::close(observer);
}

TEST_F(FileReaperTest, ASymbolicLinkIsNotFollowed) {
  const TemporaryFolder folder;
  const std::string directory = folder.path();
  PosixFileSystem files;
  ASSERT_TRUE(files.MakeDirectory(directory + "/target").ok());
  const auto file = files.Open(directory + "/target/large", FileSystem::Mode::kCreate);
  ASSERT_TRUE((*file)->Truncate(3 * kPiece).ok());
  std::filesystem::create_directory_symlink(directory + "/target", directory + "/link");
  FileReaper reaper({files, pool_, home_, clock_, nullptr, directory});
  reaper.Reap(directory + "/link", Duration());
  RunFor(10);
  EXPECT_THAT(*files.List(directory), ElementsAre("target"));
  EXPECT_THAT(*files.List(directory + "/target"), ElementsAre("large"));
}

TEST_F(FileReaperTest, AStopClosesTheFilesWithoutANameOnThePool) {
  std::shared_ptr<File> file = Make("d/large", 3 * kPiece);
  const std::weak_ptr<File> observed = file;
  reaper_.Free(std::move(file), {});
  bool is_stopped = false;
  reaper_.Stop([&is_stopped] { is_stopped = true; });
  while (home_.RunOne()) continue;
  EXPECT_FALSE(is_stopped || observed.expired());
  Settle();
  EXPECT_TRUE(is_stopped && observed.expired());
}

}  // namespace
}  // namespace garam::storage
