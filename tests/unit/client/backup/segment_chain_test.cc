#include "client/backup/tiered/segment_chain.h"

#include <gmock/gmock.h>

#include <map>

namespace garam::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SegmentChainTest : public testing::Test {
 protected:
  // By default, the log has one entry for each offset, and every entry has the segment's epoch.
  storage::RemoteSegment Add(int64_t base, int64_t end, int32_t epoch, int32_t term_before,
                             int64_t generation = 1) {
    const storage::RemoteSegment segment{.end = Offset(end),
                                         .base = Offset(base),
                                         .epoch = Term(epoch),
                                         .generation = generation,
                                         .checksum = static_cast<uint32_t>(listed_.size())};
    listed_.push_back(segment);
    edges_[segment] =
        SegmentEdges{{RaftGroupId(1), LogIndex(base + 1), Offset(base), Term(term_before)},
                     {LogIndex(end), Term(epoch), Offset(end)}};
    return segment;
  }

  absl::StatusOr<SegmentChain> Chain(int64_t start = 0) {
    const auto read = [this](const auto& segment) -> absl::StatusOr<std::optional<SegmentEdges>> {
      ++reads_;
      if (!read_error_.ok()) return read_error_;
      return edges_.at(segment);
    };
    return ChainSegments(listed_, {.generation = 1, .start = Offset(start)}, read);
  }

  std::vector<storage::RemoteSegment> listed_;
  std::map<storage::RemoteSegment, std::optional<SegmentEdges>> edges_;
  absl::Status read_error_;
  int reads_ = 0;
};

TEST_F(SegmentChainTest, OneEpochNeedsNoReadsAndBeginsAtTheMarker) {
  EXPECT_THAT(Chain()->segments, IsEmpty());
  Add(0, 10, 1, 0);
  const auto last = Add(20, 30, 1, 1);
  const auto first = Add(10, 20, 1, 1);
  Add(30, 40, 1, 1, /*generation=*/0);
  for (const int64_t start : {10, 19}) {
    EXPECT_THAT(Chain(start)->segments, ElementsAre(first, last));
    EXPECT_THAT(Chain(start)->missing, IsEmpty());
  }
  EXPECT_THAT(Chain(30)->segments, IsEmpty());
  EXPECT_EQ(reads_, 0);
}

TEST_F(SegmentChainTest, TheHistoryOfTheLatestEpochWinsAlthoughItIsShorter) {
  const auto common = Add(0, 10, 1, 0);
  Add(10, 20, 1, 1);
  Add(20, 90, 1, 1);
  const auto first = Add(10, 20, 1000, 1);
  const auto second = Add(20, 30, 1001, 1000);
  EXPECT_THAT(Chain()->segments, ElementsAre(common, first, second));
  EXPECT_THAT(Chain()->missing, IsEmpty());
}

TEST_F(SegmentChainTest, AThirdHistoryContinuesTheFirstAndNotTheSecond) {
  const auto first = Add(0, 10, 1, 0);
  edges_[first]->footer.last_term = Term(2000);  // The third leader has sealed it.
  Add(0, 10, 1000, 0);
  const auto third = Add(10, 20, 2000, 2000);
  EXPECT_THAT(Chain()->segments, ElementsAre(first, third));
}

TEST_F(SegmentChainTest, AnObjectOfAnotherHistoryDoesNotReplaceAMissingOne) {
  const auto common = Add(0, 10, 1, 0);
  Add(10, 20, 1, 1);
  Add(10, 25, 1, 1);
  const auto last = Add(20, 30, 1000, 1000);
  EXPECT_THAT(Chain()->segments, ElementsAre(common, last));
  EXPECT_THAT(Chain()->missing, ElementsAre(OffsetRange{10, 20}));
}

TEST_F(SegmentChainTest, ASegmentWithoutRecordsMayLieBetweenTwoObjects) {
  const auto first = Add(0, 10, 1, 0);
  const auto second = Add(10, 20, 3, 2);
  edges_[second]->header.base_index = LogIndex(13);
  EXPECT_THAT(Chain()->segments, ElementsAre(first, second));
  EXPECT_THAT(Chain()->missing, IsEmpty());
}

TEST_F(SegmentChainTest, CompactedSegmentsMayOverlap) {
  const auto first = Add(0, 20, 1, 0);
  const auto second = Add(10, 40, 2, 1);
  const auto third = Add(30, 50, 2, 2);
  edges_[second]->footer.compacted = true;
  EXPECT_THAT(Chain()->segments, ElementsAre(first, second, third));
  EXPECT_THAT(Chain()->missing, IsEmpty());
}

TEST_F(SegmentChainTest, ReportsEveryMissingRangeFromTheStartOffset) {
  const auto first = Add(10, 20, 1, 1);
  const auto second = Add(40, 50, 2, 2);
  EXPECT_THAT(Chain(5)->segments, ElementsAre(first, second));
  EXPECT_THAT(Chain(5)->missing, ElementsAre(OffsetRange{5, 10}, OffsetRange{20, 40}));
}

TEST_F(SegmentChainTest, ADamagedObjectStaysInTheChainAndAnOutageIsAnError) {
  const auto first = Add(0, 10, 1, 0);
  const auto second = Add(10, 20, 2, 1);
  edges_[first].reset();
  EXPECT_THAT(Chain()->segments, ElementsAre(first, second));
  read_error_ = absl::UnavailableError("outage");
  EXPECT_EQ(Chain().status(), read_error_);
}

}  // namespace
}  // namespace garam::backup
