#include "cli/experiment/majority_loss.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace garam::experiment {
namespace {

constexpr int32_t kSurvivor = 3;
constexpr int64_t kSecondKillNs = 10'000 * async::kNsPerMs;

int64_t AfterKill(int64_t ms) { return kSecondKillNs + ms * async::kNsPerMs; }

// Broker 2 leads in epoch 5 until the `later` changes.
Traffic::Partition PartitionWith(const std::vector<Traffic::Change>& later = {}) {
  Traffic::Partition partition{Ledger(0), {}};
  partition.changes.push_back({0, 2, 5, {2, 3}});
  for (const Traffic::Change& change : later) partition.changes.push_back(change);
  return partition;
}

Traffic::Partition ReadOnlyAfter(int64_t ms) {
  return PartitionWith({{AfterKill(10), -1, 5, {2, 3}},
                        {AfterKill(ms - 10), -1, 5, {3}},
                        {AfterKill(ms), kSurvivor, 5, {3}}});
}

TEST(MajorityLossTest, PartitionsAreReadOnlyWhenTheLastOneIs) {
  EXPECT_EQ(ReadOnlySince({ReadOnlyAfter(3200), ReadOnlyAfter(3000)}, kSurvivor, kSecondKillNs),
            AfterKill(3200));
  EXPECT_EQ(ReadOnlySince({ReadOnlyAfter(3000), PartitionWith()}, kSurvivor, kSecondKillNs), -1);
}

TEST(MajorityLossTest, AnEarlierRoundDoesNotCountAsReadOnly) {
  EXPECT_EQ(ReadOnlySince({ReadOnlyAfter(3000)}, kSurvivor, AfterKill(5000)), -1);
}

TEST(MajorityLossTest, ARealLeaderIsNotReadOnly) {
  const Traffic::Partition transferred =
      PartitionWith({{AfterKill(10), -1, 5, {3}}, {AfterKill(20), kSurvivor, 6, {3}}});
  EXPECT_EQ(ReadOnlySince({transferred}, kSurvivor, kSecondKillNs), -1);
  const Traffic::Partition elected =
      PartitionWith({{AfterKill(10), -1, 5, {3}}, {AfterKill(2000), kSurvivor, 6, {2, 3}}});
  EXPECT_EQ(ReadOnlySince({elected}, kSurvivor, kSecondKillNs), -1);
}

TEST(MajorityLossTest, WritesResumeWithTheFirstAcknowledgementOfTheLastPartition) {
  std::vector<Traffic::Partition> partitions(2, PartitionWith());
  for (const int64_t at_ns : {90, 110, 150}) partitions[0].ledger.OnAcknowledged({}, at_ns);
  partitions[1].ledger.OnAcknowledged({}, 95);
  EXPECT_EQ(WritableSince(partitions, 100), -1);
  partitions[1].ledger.OnAcknowledged({}, 120);
  EXPECT_EQ(WritableSince(partitions, 100), 120);
}

TEST(MajorityLossTest, CountsTheRejectionsSinceTheKill) {
  std::vector<Traffic::Partition> partitions(3, PartitionWith());
  for (const int64_t at_ns : {90, 130, 140}) partitions[0].ledger.OnRejected(at_ns);
  partitions[1].ledger.OnRejected(120);
  MajorityLoss loss;
  loss.killed_ns = 100;
  CountRejections(partitions, loss);
  EXPECT_EQ(loss.rejected, 3);
  EXPECT_EQ(loss.rejected_ns, 120);
}

// Ten records were committed long before the kill, and two just before it.
std::string ServedText(std::vector<Run> runs) {
  const ServedCounts counts = CountServed(
      {.runs = std::move(runs)}, {{AfterKill(-5000), 10}, {AfterKill(-2), 2}}, kSecondKillNs);
  return std::to_string(counts.served) + " served, " + std::to_string(counts.withheld) +
         " withheld, " + std::to_string(counts.missing) + " missing";
}

TEST(MajorityLossTest, ASurvivorMayWithholdOnlyTheLastRecords) {
  EXPECT_EQ(ServedText({{0, 1, 0, 13}}), "13 served, 0 withheld, 0 missing");
  EXPECT_EQ(ServedText({{0, 1, 0, 4}, {4, 2, 4, 6}}), "10 served, 2 withheld, 0 missing");
  EXPECT_EQ(ServedText({{0, 1, 0, 9}}), "9 served, 2 withheld, 1 missing");
  EXPECT_EQ(ServedText({}), "0 served, 2 withheld, 10 missing");
}

TEST(MajorityLossTest, RecordsAfterAGapAreNotServed) {
  EXPECT_EQ(ServedText({{0, 1, 0, 4}, {5, 1, 5, 7}}), "4 served, 2 withheld, 6 missing");
}

}  // namespace
}  // namespace garam::experiment
