// The work for a change of topics is in proportion to the change, not to the cluster, and the event
// loop does it in short tasks. Work is counted as the bytes that the tasks allocate: every copy of
// a list of partitions shows there. The same holds for ACLs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <new>
#include <optional>

#include "absl/strings/str_cat.h"
#include "broker/cluster/metadata/metadata_snapshot.h"
#include "common/testing/status_matchers.h"
#include "coordinator/metadata/image/authorizer.h"
#include "tests/unit/broker/test_cluster.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace {

size_t allocated_bytes = 0;
size_t allocations = 0;

}  // namespace

// Not inlined: the compiler would warn that `free` does not match `new`.
[[gnu::noinline]] void* operator new(size_t size, const std::nothrow_t&) noexcept {
  allocated_bytes += size;
  ++allocations;
  return std::malloc(std::max<size_t>(size, 1));
}
[[gnu::noinline]] void* operator new(size_t size) {
  void* memory = operator new(size, std::nothrow);
  if (memory == nullptr) std::abort();
  return memory;
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }

namespace garam {
namespace {

using ::testing::Contains;
using ::testing::Each;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr NodeId kOnly(1);

class TopicCostTest : public ::testing::Test {
 protected:
  struct Work {
    size_t bytes = 0;
    size_t task_bytes_max = 0;
    size_t waiting_jobs_max = 0;
  };

  TopicCostTest() {
    cluster_.adjust = [this](BrokerConfig& config) {
      config.scrub_bytes_per_second = scrub_bytes_per_second_;
    };
    cluster_.StartAll();
    EXPECT_TRUE(cluster_.CreateTopic("first"));
  }

  BrokerCore& core() { return cluster_.core(kOnly); }
  MonoTime In(int ms) { return cluster_.clock().Mono() + Millis(ms); }

  // Steps until `done` holds and the broker is idle.
  Work Measure(const std::function<bool()>& done) {
    Work work;
    const MonoTime end = In(60'000);
    while (cluster_.clock().Mono() < end) {
      const size_t before = allocated_bytes;
      const TestCluster::Stepped stepped = cluster_.Step();
      const size_t bytes = allocated_bytes - before;
      if (stepped == TestCluster::Stepped::kClock && done()) return work;
      work.waiting_jobs_max = std::max(work.waiting_jobs_max, cluster_.WaitingJobs(kOnly));
      if (stepped != TestCluster::Stepped::kTask) continue;
      work.bytes += bytes;
      work.task_bytes_max = std::max(work.task_bytes_max, bytes);
    }
    ADD_FAILURE() << "not done in time";
    return work;
  }

  template <class Request>
  Work Send(Request request) {
    const size_t items = request.size();
    bool responded = false;
    core().AskController(std::move(request), In(60'000), 0, [&](const auto& results) {
      responded = true;
      EXPECT_THAT(results, SizeIs(items));
      EXPECT_THAT(results, Each(IsOk()));
    });
    return Measure([&] { return responded; });
  }

  Work Create(const std::string& prefix, int topics, int32_t partitions = 1) {
    CreateTopics request;
    for (int i = 0; i < topics; ++i) {
      request.topics.push_back({.name = absl::StrCat(prefix, i), .num_partitions = partitions});
    }
    return Send(std::move(request));
  }

  DeleteTopics Deletion(const std::string& prefix, int topics) {
    DeleteTopics request;
    for (int i = 0; i < topics; ++i) {
      request.topics.push_back(core().image()->FindTopic(absl::StrCat(prefix, i))->id);
    }
    return request;
  }

  void Restart() {
    cluster_.Kill(kOnly);
    cluster_.Start(kOnly);
  }

  std::vector<std::string> Directories(const std::string& prefix) {
    std::vector<std::string> names = *cluster_.files(kOnly).List("/data");
    std::erase_if(names, [&](const std::string& name) { return !name.starts_with(prefix); });
    return names;
  }

  size_t StoredTopics() { return LoadMetadataSnapshot(cluster_.rows(kOnly))->image->topic_count(); }

  int64_t scrub_bytes_per_second_ = 0;
  TestCluster cluster_{1};
};

TEST_F(TopicCostTest, TopicChangesCostTheSameInALargeCluster) {
  const Work created_in_small = Create("a", 20);
  const Work deleted_in_small = Send(Deletion("a", 20));
  Create("wide", 1, 500);
  const Work created_in_large = Create("b", 20);
  const Work deleted_in_large = Send(Deletion("b", 20));
  // The larger image has deeper trees.
  EXPECT_LT(created_in_large.bytes, created_in_small.bytes * 5 / 4);
  EXPECT_LT(deleted_in_large.bytes, deleted_in_small.bytes * 3 / 2);
}

TEST_F(TopicCostTest, ASnapshotDoesNotEncodeUnchangedTopicsAgain) {
  constexpr size_t kTopics = 200;
  Create("a", kTopics);
  const std::string first = core().image()->EncodeSnapshot();
  Create("b", 1);
  const size_t before = allocations;
  EXPECT_GT(core().image()->EncodeSnapshot().size(), first.size());
  EXPECT_LT(allocations - before, kTopics);
}

TEST_F(TopicCostTest, TheLeaderBalancerWorksInShortTasks) {
  const auto after_creating = [this](const std::string& name, int32_t partitions) {
    Create(name, 1, partitions);
    const MonoTime balanced = In(1500);
    return Measure([&] { return cluster_.clock().Mono() >= balanced; });
  };
  const Work among_some = after_creating("some", 130);
  const Work among_many = after_creating("many", 400);
  EXPECT_LT(among_many.task_bytes_max, 2 * among_some.task_bytes_max);
}

TEST_F(TopicCostTest, ALargeRequestIsDoneInShortTasksAndFewJobsAtATime) {
  constexpr int kSome = RequestParts::kItemsMax;
  const Work created_some = Create("a", kSome);
  const Work deleted_some = Send(Deletion("a", kSome));
  const Work created_many = Create("b", 4 * kSome);
  EXPECT_THAT(core().partitions(), SizeIs(1 + 4 * kSome));
  const Work deleted_many = Send(Deletion("b", 4 * kSome));
  EXPECT_THAT(core().partitions(), SizeIs(1));
  EXPECT_LT(created_many.task_bytes_max, 2 * created_some.task_bytes_max);
  EXPECT_LT(deleted_many.task_bytes_max, 2 * deleted_some.task_bytes_max);
  EXPECT_LT(created_many.waiting_jobs_max, 8 * PartitionSet::kAtOnceMax);
  EXPECT_LT(deleted_many.waiting_jobs_max, 8 * LogRemover::kRemovalsAtOnceMax);
}

TEST_F(TopicCostTest, ABacklogOfCommandsIsAppliedInSeveralTasks) {
  constexpr size_t kTopics = 400;
  // All are proposed before the first is committed.
  for (size_t i = 0; i < kTopics; ++i) {
    core().AskController(CreateTopics{{{.name = absl::StrCat("t", i)}}}, In(60'000), 0,
                         [](const auto&) {});
  }
  size_t applied_at_once_max = 0;
  size_t known = core().image()->topic_count();
  ASSERT_TRUE(cluster_.RunUntil([&] {
    const size_t before = std::exchange(known, core().image()->topic_count());
    applied_at_once_max = std::max(applied_at_once_max, known - before);
    return known == 1 + kTopics;
  }));
  EXPECT_LT(applied_at_once_max, kTopics / 2);
}

TEST_F(TopicCostTest, AStepOfTheScrubberCostsTheSameAmongManyPartitions) {
  scrub_bytes_per_second_ = 1 << 30;
  const auto walk = [this](size_t partitions) {
    Restart();
    Measure([&] { return core().partitions().size() == partitions; });
    const size_t reads = cluster_.files(kOnly).CountOf(storage::FakeFileSystem::Call::kRead);
    const MonoTime end = In(2000 + 25 * static_cast<int>(partitions));
    const Work work = Measure([&] { return cluster_.clock().Mono() >= end; });
    EXPECT_GE(cluster_.files(kOnly).CountOf(storage::FakeFileSystem::Call::kRead),
              reads + partitions);
    return work.bytes / partitions;
  };
  Create("a", 1, 49);
  const size_t among_few = walk(50);
  Create("b", 1, 350);
  EXPECT_LT(walk(400), among_few * 3 / 2);
}

TEST_F(TopicCostTest, TheSnapshotOfALargeClusterIsNotWrittenAfterEveryCommand) {
  Create("wide", 1, 300);
  std::set<size_t> stored;
  for (int i = 0; i < 20; ++i) {
    Create(absl::StrCat("t", i, "-"), 1);
    stored.insert(StoredTopics());
  }
  EXPECT_LT(stored.size(), 10);
  EXPECT_TRUE(cluster_.RunUntil([&] { return StoredTopics() == 22; }, 100));
}

TEST_F(TopicCostTest, AStopStoresTheSnapshotWithoutAPause) {
  Create("wide", 1, 300);
  Create("last", 1);
  ASSERT_LT(StoredTopics(), 3);
  bool stopped = false;
  core().Stop([&] { stopped = true; });
  ASSERT_TRUE(cluster_.RunUntil([&] { return stopped; }, 5));
  EXPECT_EQ(StoredTopics(), 3);
}

TEST_F(TopicCostTest, AStopWhileLogsWaitToBeOpenedAndRemovedEndsAndLeavesNothingBehind) {
  Create("old", 1, 40);
  core().AskController(Deletion("old", 1), In(60'000), 0, [](const auto&) {});
  core().AskController(CreateTopics{{{.name = "new", .num_partitions = 40}}}, In(60'000), 0,
                       [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return core().image()->FindTopic("new") != nullptr; }));
  bool stopped = false;
  core().Stop([&] { stopped = true; });
  ASSERT_TRUE(cluster_.RunUntil([&] { return stopped; }));
  EXPECT_LT(Directories("new").size(), 40);
  Restart();
  Measure([&] { return core().partitions().size() == 41; });
  EXPECT_THAT(Directories("old"), IsEmpty());
}

TEST_F(TopicCostTest, TheNextStartRemovesLogsOfTopicsThatWereBeingDeleted) {
  Create("gone", 1, 40);
  const MonoTime idle_until = In(100);
  Measure([&] { return cluster_.clock().Mono() >= idle_until; });
  core().AskController(Deletion("gone", 1), In(60'000), 0, [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return StoredTopics() == 1; }));
  ASSERT_THAT(Directories("gone"), Contains(::testing::Not(::testing::EndsWith(".deleted"))));
  Restart();
  Measure([&] { return core().partitions().size() == 1; });
  EXPECT_THAT(Directories("gone"), IsEmpty());
  EXPECT_THAT(Directories(""), Contains(StartsWith("first-0.")));
}

TEST_F(TopicCostTest, AStartDeletesOnlyTheRenamedDirectoriesOfReplicas) {
  for (const char* path : {"/data/old-notes.deleted", "/data/old-0.99.deleted"}) {
    ASSERT_THAT(storage::ReplaceFile(cluster_.files(kOnly), path, "text"), IsOk());
  }
  Restart();
  const MonoTime idle_until = In(5000);
  Measure([&] { return cluster_.clock().Mono() >= idle_until; });
  EXPECT_THAT(Directories("old"), ::testing::ElementsAre("old-notes.deleted"));
}

TEST_F(TopicCostTest, ATopicThatIsDeletedBeforeItsLogsAreOpenLeavesNothingBehind) {
  core().AskController(CreateTopics{{{.name = "brief0", .num_partitions = 60}}}, In(60'000), 0,
                       [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return core().image()->FindTopic("brief0") != nullptr; }));
  Send(Deletion("brief", 1));
  EXPECT_THAT(core().partitions(), SizeIs(1));
  EXPECT_THAT(Directories("brief"), Each(::testing::EndsWith(".deleted")));
}

CreateAcls AclsOnTopics(const std::string& prefix, int count) {
  CreateAcls request;
  for (int i = 0; i < count; ++i) request.acls.push_back(SampleAcl(absl::StrCat(prefix, i)));
  return request;
}

TEST_F(TopicCostTest, AnAclCostsLittleMoreAmongManyOthers) {
  const Work first_thousand = Send(AclsOnTopics("few", 1000));
  const Work among_few = Send(AclsOnTopics("few5x", 1));
  Send(AclsOnTopics("many", 20'000));
  const Work among_many = Send(AclsOnTopics("many5x", 1));
  EXPECT_LT(among_many.bytes, 3 * among_few.bytes);
  EXPECT_LT(Send(AclsOnTopics("more", 1000)).task_bytes_max, 3 * first_thousand.task_bytes_max);
}

TEST_F(TopicCostTest, AnAccessDecisionAllocatesNothing) {
  Send(AclsOnTopics("a-topic-with-a-name-too-long-for-a-short-string-", 100));
  const std::shared_ptr<const MetadataImage> image = core().image();
  const AuthorizerSettings settings{.enabled = true, .super_users = {"admin"}};
  const Access access{"alice", "10.0.0.1", AclOperation::kRead, AclResourceType::kTopic,
                      "a-topic-with-a-name-too-long-for-a-short-string-42"};
  const size_t before = allocations;
  const bool allowed = Authorize(settings, *image, access).allowed &&
                       AuthorizeOnAny(settings, *image, access) &&
                       AuthorizedOperations(settings, *image, access) != 0;
  const size_t after = allocations;
  EXPECT_TRUE(allowed);
  EXPECT_EQ(after, before);
}

}  // namespace
}  // namespace garam
