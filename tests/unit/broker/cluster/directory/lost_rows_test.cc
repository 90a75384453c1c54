#include "broker/cluster/directory/lost_rows.h"

#include <gtest/gtest.h>

#include "common/status.h"
#include "storage/testing/fake_file_system.h"
#include "storage/testing/fake_kv_store.h"

namespace garam {
namespace {

class OpenRowsTest : public ::testing::Test {
 protected:
  OpenRowsTest() {
    EXPECT_TRUE(files_.MakeDirectory("/data").ok());
    directory_ = *DataFolder::Open(files_, "/data", NodeId(1), random_);
    EXPECT_TRUE(files_.MakeDirectory("/data/kv").ok());
    EXPECT_TRUE(storage::ReplaceFile(files_, "/data/kv/000001.log", "rows").ok());
  }
  // Opening the store fails with `status` for as long as its directory exists.
  absl::Status Open(const absl::Status& status) {
    return OpenRows(
               files_, *directory_,
               [&](const std::string& dir) -> absl::StatusOr<std::unique_ptr<storage::KvStore>> {
                 if (files_.List(dir).ok()) return status;
                 return std::make_unique<storage::FakeKvStore>();
               })
        .status();
  }

  storage::FakeFileSystem files_;
  SystemRandom random_;
  std::unique_ptr<DataFolder> directory_;
};

TEST_F(OpenRowsTest, ACorruptStoreIsMovedAsideAndANewOneIsCreated) {
  ASSERT_TRUE(Open(MakeError(Errc::kCorruptRecord, "damaged")).ok());
  EXPECT_EQ(files_.Content("/data/kv.damaged/000001.log"), "rows");
}

TEST_F(OpenRowsTest, OtherErrorsLeaveTheStoreInPlace) {
  EXPECT_FALSE(Open(MakeError(Errc::kStorage, "the disk fails")).ok());
  EXPECT_EQ(files_.Content("/data/kv/000001.log"), "rows");
}

}  // namespace
}  // namespace garam
