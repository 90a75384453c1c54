#include "client/producer/partitioner.h"

#include <gmock/gmock.h>

#include <map>
#include <set>

#include "client/admin/key_partition.h"

namespace garam::producer {
namespace {

using testing::ElementsAre;

const auto kAllLead = [](int32_t) { return std::optional<size_t>(0); };
const auto kNoneLeads = [](int32_t) { return std::optional<size_t>(); };

TEST(PartitionerTest, SwitchesPartitionsBeforeABatchOverflows) {
  Partitioner partitioner(Partitioning::kByKey, 105, 1);
  std::map<int32_t, int> records;
  int switches = 0;
  for (int32_t i = 0, last = -1; i < 1000; ++i) {
    const int32_t partition = partitioner.Choose(std::nullopt, 10, 3, kAllLead);
    if (partition != last) ++switches;
    last = partition;
    ++records[partition];
  }
  EXPECT_EQ(records.size(), 3U);
  EXPECT_GE(switches, 30);
  for (const auto& [partition, count] : records) EXPECT_EQ(count % 10, 0) << partition;
}

TEST(PartitionerTest, LeavesOutPartitionsWithoutALeader) {
  Partitioner partitioner(Partitioning::kIgnoringKeys, 1, 1);
  std::set<int32_t> chosen;
  for (int i = 0; i < 100; ++i) {
    chosen.insert(partitioner.Choose("k", 10, 3, [](int32_t each) {
      return each == 1 ? std::nullopt : std::optional<size_t>(0);
    }));
  }
  EXPECT_THAT(chosen, ElementsAre(0, 2));
  const int32_t any = partitioner.Choose("k", 10, 3, kNoneLeads);
  EXPECT_TRUE(any >= 0 && any < 3);
}

TEST(PartitionerTest, PrefersShortQueues) {
  Partitioner partitioner(Partitioning::kByKey, 1, 1);
  const auto queue_of = [](int32_t partition) { return std::optional<size_t>(3 * partition); };
  std::map<int32_t, int> records;
  for (int i = 0; i < 12'000; ++i) ++records[partitioner.Choose(std::nullopt, 10, 3, queue_of)];
  EXPECT_NEAR(records[0], 7000, 200);
  EXPECT_NEAR(records[1], 4000, 200);
  EXPECT_NEAR(records[2], 1000, 200);
}

TEST(PartitionerTest, AKeyDecidesUnlessThePartitionsTakeTurns) {
  Partitioner by_key(Partitioning::kByKey, 100, 1);
  for (const std::string_view key : {"", "a", "anna"}) {
    EXPECT_EQ(by_key.Choose(key, 10, 99, kNoneLeads), admin::JavaPartitionOfKey(key, 99));
  }
  Partitioner in_turns(Partitioning::kRoundRobin, 100, 1);
  for (const int32_t expected : {0, 1, 2, 0})
    EXPECT_EQ(in_turns.Choose("k", 10, 3, kAllLead), expected);
}

}  // namespace
}  // namespace garam::producer
