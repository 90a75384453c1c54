// The files of a replica that has left a broker, when a later replica of the partition opens there.
#include "broker/partition/lifecycle/replica_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>

#include "common/testing/fake_executor.h"
#include "common/testing/status_matchers.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log_rows.h"
#include "storage/testing/fake_file_system.h"
#include "storage/testing/fake_kv_store.h"

namespace garam {
namespace {

class ReplicaFilesTest : public ::testing::Test, private storage::LogObserver {
 protected:
  using Call = storage::FakeFileSystem::Call;

  // The earlier replica has left the file "old".
  ReplicaFilesTest() {
    EXPECT_THAT(files_.MakeDirectory("/data"), IsOk());
    EXPECT_THAT(files_.MakeDirectory(directory_), IsOk());
    EXPECT_THAT(storage::WriteLogIdentity(files_, directory_, identity_), IsOk());
    EXPECT_THAT(files_.Open(directory_ + "/old", storage::FileSystem::Mode::kCreate), IsOk());
    EXPECT_THAT(storage::HardStateStore(rows_).SaveSince(identity_.group, kEarlier), IsOk());
  }

  absl::Status OpenLaterReplica() {
    const ReplicaImage here{NodeId(1), Incarnation(1), kEarlier + 5};
    return OpenReplicaFiles(
               env_, {identity_, directory_, std::make_shared<TopicConfig>(), {}, here}, *this)
        .status();
  }
  absl::Status Remove(LeaveReason why) {
    return RemoveReplicaFiles(env_, identity_, directory_, kEarlier, why);
  }
  bool HasOldFile(const std::string& directory) {
    return files_.Open(directory + "/old", storage::FileSystem::Mode::kRead).ok();
  }
  void Fail(Call failing) {
    files_.SetFaults(
        [failing](Call call, const std::string&) { return call == failing ? ENOSPC : 0; });
  }

  static constexpr LogIndex kEarlier{3};
  const storage::LogIdentity identity_{RaftGroupId(1), "t", 0, {}};
  const std::string directory_ = ReplicaDirectory("/data", identity_);
  storage::FakeFileSystem files_;
  storage::FakeKvStore rows_;
  FakeClock clock_;
  FakeExecutor home_{clock_};
  FakeBlockingPool pool_;
  const storage::LogEnv env_{files_, rows_, pool_, home_, clock_};

 private:
  void OnWritten(uint64_t /*seq*/) override {}
  void OnDurable(uint64_t /*seq*/) override {}
  void OnFailed(const absl::Status& /*status*/) override {}
  void OnWritesHeld(const absl::Status& /*status*/) override {}
  void OnWritesResumed() override {}
  void OnDamaged(const absl::Status& /*status*/) override {}
};

TEST_F(ReplicaFilesTest, NoNumberOfFailedAttemptsMakesTheOldLogTheNewOne) {
  Fail(Call::kRemove);
  for (int attempt = 0; attempt < 20; ++attempt) ASSERT_FALSE(OpenLaterReplica().ok()) << attempt;
  files_.SetFaults(nullptr);
  EXPECT_THAT(OpenLaterReplica(), IsOk());
  EXPECT_FALSE(HasOldFile(directory_));
}

TEST_F(ReplicaFilesTest, AStrandedLogIsKeptIfTheBrokerStopsBeforeItsRename) {
  // Neither the rename nor any write after the one that gives the replica up takes effect.
  ASSERT_THAT(files_.MakeDirectory(directory_ + ".moved_3"), IsOk());
  bool has_stopped = false;
  rows_.SetFaults([&](const storage::KvBatch& batch, bool /*sync*/) {
    if (has_stopped) return EIO;
    has_stopped = batch.changes().front().key == storage::GroupKey('r', identity_.group);
    return 0;
  });
  ASSERT_FALSE(Remove(LeaveReason::kStranded).ok());
  rows_.SetFaults(nullptr);
  EXPECT_THAT(OpenLaterReplica(), IsOk());
  EXPECT_TRUE(HasOldFile(directory_ + ".moved_4"));
}

TEST_F(ReplicaFilesTest, TheLogOfAnotherPartitionIsNotDeleted) {
  ASSERT_THAT(storage::WriteLogIdentity(files_, directory_, {RaftGroupId(2), "u", 0, {}}), IsOk());
  EXPECT_TRUE(absl::IsAlreadyExists(OpenLaterReplica()));
  EXPECT_TRUE(HasOldFile(directory_));
}

TEST_F(ReplicaFilesTest, ARepeatedRemovalLeavesTheRenamedDirectoryToThePacedDeletion) {
  Fail(Call::kSyncDirectory);
  ASSERT_FALSE(Remove(LeaveReason::kMoved).ok());
  files_.SetFaults(nullptr);
  EXPECT_THAT(Remove(LeaveReason::kMoved), IsOk());
  EXPECT_TRUE(HasOldFile(storage::GivenUpPath(directory_)));
}

}  // namespace
}  // namespace garam
