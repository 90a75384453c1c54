#include "cli/experiment/history.h"

#include <gtest/gtest.h>

#include "client/async/batch.h"

namespace garam::experiment {
namespace {

// A batch as a broker returns it.
std::string Served(int64_t first, int64_t count, int64_t offset, int32_t epoch) {
  std::string batch = async::NumberedBatch(first, count, "value", {});
  PatchRecordBatch(batch.data(), Offset(offset), Term(epoch));
  return batch;
}

std::string TextOf(const std::vector<Run>& runs) {
  std::string text;
  for (const Run& run : runs) {
    text += std::to_string(run.first) + "x" + std::to_string(run.count) + "@" +
            std::to_string(run.offset) + "/" + std::to_string(run.epoch) + " ";
  }
  return text;
}

TEST(HistoryTest, TakesTheNumbersOfWholeBatches) {
  const std::string records =
      Served(7, 2, 100, 3) + Served(9, 1, 102, 3) + Served(10, 1, 103, 4) + Served(50, 1, 104, 4);
  int64_t next = 100;
  EXPECT_EQ(TextOf(TakeRuns(records, next)), "7x3@100/3 10x1@103/4 50x1@104/4 ");
  EXPECT_EQ(next, 105);
  EXPECT_EQ(TextOf(TakeRuns(records.substr(0, records.size() - 1), next)), "7x3@100/3 10x1@103/4 ");
  EXPECT_EQ(next, 104) << "a truncated batch is fetched again";
}

TEST(HistoryTest, NoticesRecordsThatWereChanged) {
  std::string records = Served(7, 2, 0, 1);
  records[records.size() - 3] ^= 1;  // Within the last value.
  int64_t next = 0;
  EXPECT_EQ(TextOf(TakeRuns(records, next)), "-1x1@0/1 -1x1@1/1 ");
}

}  // namespace
}  // namespace garam::experiment
