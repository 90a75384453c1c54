#include "broker/cluster/directory/fenced_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "broker/cluster/directory/data_folder.h"
#include "common/random.h"
#include "common/testing/status_matchers.h"
#include "storage/testing/fake_file_system.h"

namespace garam {
namespace {

class FencedFilesTest : public ::testing::Test {
 protected:
  static constexpr Incarnation kFenced{0xabc};
  static constexpr char kAside[] = "/data/fenced_0000000000000abc";
  static constexpr const char* kOwnFiles[] = {"/node.identity", "/kv/CURRENT",
                                              "/t-0/partition.properties", "/t-0/0.log"};

  // Each file contains its own name.
  void Fill() {
    files_.Wipe();
    for (const char* directory :
         {"/data", "/data/kv", "/data/t-0", "/data/empty-0.9", "/data/lost+found"}) {
      ASSERT_THAT(files_.MakeDirectory(directory), IsOk());
    }
    ASSERT_THAT(files_.SyncDirectory("/"), IsOk());
    for (const char* name : kOwnFiles) {
      ASSERT_THAT(storage::ReplaceFile(files_, std::string("/data") + name, name), IsOk());
    }
  }

  void ExpectFilesIn(const std::string& directory) {
    for (const char* name : kOwnFiles) {
      EXPECT_EQ(storage::ReadWholeFile(files_, directory + name).value_or(""), name);
    }
  }

  void ExpectSetAside() {
    ExpectFilesIn(kAside);
    EXPECT_THAT(*files_.List("/data"),
                ::testing::UnorderedElementsAre("fenced_0000000000000abc", "lost+found"));
  }

  storage::FakeFileSystem files_;
};

TEST_F(FencedFilesTest, NothingMovesWithoutTheMarker) {
  Fill();
  EXPECT_THAT(SetAsideFencedFiles(files_, "/data"), IsOk());
  ExpectFilesIn("/data");
}

TEST_F(FencedFilesTest, OnlyTheFilesOfTheBrokerMoveAndTheMoveIsDurable) {
  Fill();
  EXPECT_EQ(MarkFencedFiles(files_, "/data", kFenced).value_or(""), kAside);
  files_.Crash();
  ExpectFilesIn("/data");
  ASSERT_THAT(SetAsideFencedFiles(files_, "/data"), IsOk());
  files_.Crash();
  ExpectSetAside();
}

TEST_F(FencedFilesTest, TheNextStartCompletesTheMoveAfterACrashAtAnyCall) {
  for (const bool power_loss : {false, true}) {
    bool completed = false;
    for (int calls = 0; !completed; ++calls) {
      SCOPED_TRACE(::testing::Message()
                   << "power loss " << power_loss << ", " << calls << " calls");
      ASSERT_LT(calls, 100);
      Fill();
      ASSERT_THAT(MarkFencedFiles(files_, "/data", kFenced), IsOk());
      int left = calls;
      files_.SetFaults([&left](storage::FakeFileSystem::Call, const std::string&) {
        return left-- > 0 ? 0 : storage::FakeFileSystem::kNotMade;
      });
      completed = SetAsideFencedFiles(files_, "/data").ok();
      EXPECT_FALSE(completed && calls == 0);
      files_.SetFaults(nullptr);
      power_loss ? files_.Crash() : files_.KillProcess();
      ASSERT_THAT(SetAsideFencedFiles(files_, "/data"), IsOk());
      ExpectSetAside();
    }
  }
}

TEST_F(FencedFilesTest, AFencedBrokerGetsANewIncarnationOnce) {
  SeededRandom random(1);
  const auto open = [&] { return DataFolder::Open(files_, "/data", NodeId(1), random); };
  const Incarnation fenced = (*open())->identity().incarnation;
  ASSERT_THAT((*open())->MarkFenced(), IsOk());
  const Incarnation next = (*open())->identity().incarnation;
  EXPECT_NE(next, fenced);
  EXPECT_EQ((*open())->identity().incarnation, next);
}

}  // namespace
}  // namespace garam
