#include "client/backup/tiered/segment_chain.h"

#include <gmock/gmock.h>

namespace garam::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SegmentChainTest : public testing::Test {
 protected:
  storage::RemoteSegment Add(int64_t base, int64_t end, int32_t epoch = 1) {
    return listed_.emplace_back(storage::RemoteSegment{Offset(end), Offset(base), Term(epoch)});
  }
  SegmentChain Chain(int64_t start = 0) { return ChainSegments(listed_, Offset(start)); }

  std::vector<storage::RemoteSegment> listed_;
};

TEST_F(SegmentChainTest, ItBeginsAtTheStartOffset) {
  EXPECT_THAT(Chain().segments, IsEmpty());
  Add(0, 10);
  const auto last = Add(20, 30);
  const auto first = Add(10, 20);
  for (const int64_t start : {10, 19}) {
    EXPECT_THAT(Chain(start).segments, ElementsAre(first, last));
    EXPECT_THAT(Chain(start).missing, IsEmpty());
  }
  EXPECT_THAT(Chain(30).segments, IsEmpty());
}

TEST_F(SegmentChainTest, TheLatestUploadOfASegmentIsTaken) {
  Add(0, 10, 1);
  const auto first = Add(0, 10, 2);
  const auto second = Add(10, 20, 1);
  EXPECT_THAT(Chain().segments, ElementsAre(first, second));
}

TEST_F(SegmentChainTest, CompactedSegmentsMayOverlap) {
  const auto first = Add(0, 20, 2);
  const auto second = Add(0, 40, 1);
  const auto third = Add(30, 50, 2);
  EXPECT_THAT(Chain().segments, ElementsAre(first, second, third));
  EXPECT_THAT(Chain().missing, IsEmpty());
}

TEST_F(SegmentChainTest, ReportsEveryMissingRangeFromTheStartOffset) {
  const auto first = Add(10, 20);
  const auto second = Add(40, 50);
  EXPECT_THAT(Chain(5).segments, ElementsAre(first, second));
  EXPECT_THAT(Chain(5).missing, ElementsAre(OffsetRange{5, 10}, OffsetRange{20, 40}));
}

}  // namespace
}  // namespace garam::backup
