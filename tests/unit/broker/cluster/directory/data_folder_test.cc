#include "broker/cluster/directory/data_folder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/status.h"
#include "storage/testing/fake_file_system.h"

namespace garam {
namespace {

using testing::HasSubstr;

class DataFolderTest : public testing::Test {
 protected:
  DataFolderTest() { EXPECT_TRUE(files_.MakeDirectory("/data").ok()); }

  absl::StatusOr<std::unique_ptr<DataFolder>> OpenWith(const std::string& properties) {
    EXPECT_TRUE(storage::ReplaceFile(files_, "/data/meta.properties", properties).ok());
    return DataFolder::Open(files_, "/data", NodeId(1), random_);
  }

  storage::FakeFileSystem files_;
  SystemRandom random_;
};

TEST_F(DataFolderTest, AFormattedDirectoryNamesItsCluster) {
  const auto directory = OpenWith("#\n#Sat Dec 19\nnode.id=1\nversion=1\ncluster.id=the-id\n");
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_EQ((*directory)->wanted_cluster(), "the-id");
}

TEST_F(DataFolderTest, AnUnformattedDirectoryAcceptsAnyCluster) {
  const auto directory = DataFolder::Open(files_, "/data", NodeId(1), random_);
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_EQ((*directory)->wanted_cluster(), "");
}

TEST_F(DataFolderTest, AMemberOfAClusterIgnoresMetaProperties) {
  auto directory = OpenWith("cluster.id=the-id\n");
  ASSERT_TRUE((*directory)->StoreProposal({.cluster_id = "formed"}).ok());
  directory->reset();
  directory = OpenWith("cluster.id=not valid\n");
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_EQ((*directory)->identity().proposal->cluster_id, "formed");
}

TEST_F(DataFolderTest, ANodeJoinsAnotherClusterWithANewIncarnation) {
  auto directory = OpenWith("");
  ASSERT_TRUE((*directory)->StoreProposal({.cluster_id = "second"}).ok());
  const Incarnation before = (*directory)->identity().incarnation;
  ASSERT_TRUE((*directory)->MarkToJoin({.cluster_id = "first"}).ok());
  directory->reset();
  files_.Crash();
  directory = OpenWith("");
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_EQ((*directory)->identity().proposal->cluster_id, "first");
  EXPECT_NE((*directory)->identity().incarnation, before);
  EXPECT_THAT(*files_.List("/data"), testing::Not(testing::Contains("node.identity.next")));
}

TEST_F(DataFolderTest, TheDirectoryWithThisNodesDataIsFoundAnywhereInTheList) {
  const auto use = [this](const std::string& path, int node) {
    const auto directory = DataFolder::Open(files_, path, NodeId(node), random_);
    ASSERT_TRUE((*directory)->StoreProposal({.cluster_id = "c"}).ok());
  };
  const auto find = [this] {
    return FindDataDirectory(files_, {"/a", "/b", "/c", "/c", "/data"}, NodeId(1))
        .value_or("refused");
  };
  EXPECT_EQ(find(), "/a");
  ASSERT_TRUE(OpenWith("cluster.id=c\n").ok());
  EXPECT_EQ(find(), "/data");
  use("/b", 2);
  EXPECT_EQ(find(), "/b");  // Open refuses it.
  ASSERT_TRUE(storage::ReplaceFile(files_, "/b/node.identity", "damaged").ok());
  EXPECT_EQ(find(), "refused");
  use("/c", 1);
  EXPECT_EQ(find(), "/c");
  use("/a", 1);
  EXPECT_EQ(find(), "refused");
}

TEST_F(DataFolderTest, AnIdThatWouldBreakOtherFilesIsRefused) {
  for (const std::string& id : {std::string("a\\nb"), std::string("a b"), std::string(101, 'a')}) {
    const absl::Status status = OpenWith("cluster.id=" + id + "\n").status();
    EXPECT_EQ(ErrcOf(status), Errc::kInvalidConfig) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("/data/meta.properties: cluster.id"));
  }
}

TEST_F(DataFolderTest, ADirectoryOfKafkaIsRefusedUntouched) {
  ASSERT_TRUE(storage::ReplaceFile(files_, "/data/recovery-point-offset-checkpoint", "0\n").ok());
  const absl::Status status = DataFolder::Open(files_, "/data", NodeId(1), random_).status();
  EXPECT_THAT(std::string(status.message()), HasSubstr("/data contains data of Apache Kafka"));
  EXPECT_THAT(*files_.List("/data"), testing::ElementsAre("recovery-point-offset-checkpoint"));
}

TEST_F(DataFolderTest, ADirectoryOfKafkaInWhichAReleaseHasRunStillOpens) {
  ASSERT_TRUE(DataFolder::Open(files_, "/data", NodeId(1), random_).ok());
  ASSERT_TRUE(storage::ReplaceFile(files_, "/data/recovery-point-offset-checkpoint", "0\n").ok());
  EXPECT_TRUE(DataFolder::Open(files_, "/data", NodeId(1), random_).ok());
}

}  // namespace
}  // namespace garam
