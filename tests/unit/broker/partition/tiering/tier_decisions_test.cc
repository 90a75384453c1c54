#include "broker/partition/tiering/tier_decisions.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace garam {
namespace {

using storage::RemoteSegment;
using storage::SegmentInfo;
using storage::TierState;

// Segment `n` has the offsets [10n, 10n + 10), 100 bytes and the timestamp 1000n.
std::vector<SegmentInfo> LocalTens(int first, int last) {
  std::vector<SegmentInfo> segments;
  for (int64_t n = first; n <= last; ++n) {
    SegmentInfo& segment = segments.emplace_back();
    segment.base_offset = Offset(10 * n);
    segment.next_offset = Offset(10 * n + 10);
    segment.size_bytes = 100;
    segment.max_timestamp_ms = 1000 * n;
    segment.sealed = n < last;
  }
  return segments;
}

RemoteSegment RemoteTen(int64_t n) {
  return {Offset(10 * n + 10), Offset(10 * n), Term(1), 0, 100 * n, 100, 1, true, 1000 * n, 0};
}

TierState TensState(int64_t local_start, int64_t end) {
  return {.mode = TierState::Mode::kOn,
          .local_start = Offset(local_start),
          .end = Offset(end),
          .end_position = 10 * end,
          .remote_time_ms = 100 * local_start - 1000};
}

std::vector<SegmentInfo> WithLocal(const TierState& state, std::span<const RemoteSegment> listed,
                                   LocalSegments local) {
  std::vector<SegmentInfo> segments = RemoteOnlySegments(state, listed, local);
  segments.insert(segments.end(), local.begin(), local.end());
  return segments;
}

// The log start offset after a retention check at the time 9000.
int64_t StartWith(const std::vector<SegmentInfo>& segments, RetentionLimits limits) {
  const auto step = DecideRetention(segments, Offset(0), Offset(90), limits, 9000);
  return step ? step->start.value() : 0;
}

TEST(TierDecisionsTest, ASegmentWaitsForItsTransactionsAndForOneOfTheLags) {
  const std::vector<SegmentInfo> local = LocalTens(0, 3);
  const auto is_due = [&](int64_t stable_end, int64_t lag_ms, int64_t lag_bytes, int64_t now_ms) {
    TopicConfig config;
    config.local_retention_ms = 5000;
    config.remote_copy_lag_ms = lag_ms;
    config.remote_copy_lag_bytes = lag_bytes;
    return NextUpload(local, TensState(0, 10), Offset(stable_end), config, now_ms) == &local[1];
  };
  EXPECT_FALSE(is_due(19, 0, -1, 0));
  EXPECT_TRUE(is_due(20, 0, -1, 0)) << "a timestamp in the future must not delay it";
  EXPECT_FALSE(is_due(40, 500, 201, 1499));
  EXPECT_TRUE(is_due(40, 500, 201, 1500));
  EXPECT_TRUE(is_due(40, 500, 200, 0));
  EXPECT_FALSE(is_due(40, -1, -1, 5999));
  EXPECT_TRUE(is_due(40, -1, -1, 6000));
  EXPECT_EQ(NextUpload(local, TensState(0, 30), Offset(40), TopicConfig(), 0), nullptr);
}

TEST(TierDecisionsTest, SegmentsThatAreDeletedBeforeTheirUploadCountForThePosition) {
  const std::vector<SegmentInfo> local = LocalTens(0, 4);
  EXPECT_EQ(AfterDeletion(TensState(0, 10), local, Offset(5)).end_position, 100);
  const TierState state = AfterDeletion(TensState(0, 10), local, Offset(35));
  EXPECT_EQ(state.start, Offset(35));
  EXPECT_EQ(state.end_position, RemoteTen(3).position);
}

TEST(TierDecisionsTest, AnUploadAddsTheEpochsThatHaveRecords) {
  const TermRows terms({{Term(1), LogIndex(1), Offset(0)},
                        {Term(2), LogIndex(9), Offset(14)},
                        {Term(3), LogIndex(10), Offset(14)},
                        {Term(4), LogIndex(20), Offset(20)}});
  const std::optional<TierState> next = AfterUpload(TensState(0, 10), RemoteTen(1), terms);
  ASSERT_TRUE(next.has_value());
  EXPECT_EQ(next->end, Offset(20));
  EXPECT_EQ(next->epochs,
            TermRows({{Term(1), LogIndex(1), Offset(10)}, {Term(3), LogIndex(10), Offset(14)}}));
  EXPECT_EQ(AfterUpload(*next, RemoteTen(1), terms), std::nullopt);
  EXPECT_EQ(AfterUpload(*next, RemoteTen(3), terms), std::nullopt);
  storage::RemoteSegment with_open_transaction = RemoteTen(1);
  with_open_transaction.later_offsets = 1;
  EXPECT_EQ(
      AfterUpload(TensState(0, 10), with_open_transaction, terms)->epochs.TermOfOffset(Offset(20)),
      Term(4));
}

TEST(TierDecisionsTest, LocalSegmentsAreDeletedWholeAndOnlyOnceUploaded) {
  EXPECT_EQ(AfterLocalDeletion(TensState(10, 30), LocalTens(1, 5), Offset(50)), TensState(30, 30));
  EXPECT_EQ(AfterLocalDeletion(TensState(10, 30), LocalTens(1, 5), Offset(29)), TensState(20, 30));
  EXPECT_EQ(WithoutLocalUploads(TensState(10, 30), LocalTens(0, 5)), TensState(10, 10));
  EXPECT_EQ(CoveredUntil({RemoteTen(1), RemoteTen(2), RemoteTen(4)}, Offset(15)), Offset(30));
}

TEST(TierDecisionsTest, ALargerObjectOfALostHistoryAddsNoBytes) {
  RemoteSegment other = RemoteTen(1);
  other.end = Offset(13);
  other.segment_bytes = 900;
  int64_t bytes = 0;
  for (const SegmentInfo& each : RemoteOnlySegments(
           TensState(30, 30), std::vector{RemoteTen(0), other, RemoteTen(1), RemoteTen(2)},
           LocalTens(3, 3))) {
    bytes += each.size_bytes;
  }
  EXPECT_EQ(bytes, 300);
}

TEST(TierDecisionsTest, AnObjectWithAPartOfALocalSegmentAddsNoBytes) {
  RemoteSegment part = RemoteTen(1);
  part.end = Offset(17);
  TierState state = TensState(17, 17);
  state.end_position = 100;
  int64_t bytes = 0;
  for (const SegmentInfo& each :
       RemoteOnlySegments(state, std::vector{RemoteTen(0), part}, LocalTens(1, 2))) {
    bytes += each.size_bytes;
    EXPECT_LE(each.next_offset, Offset(10));
  }
  EXPECT_EQ(bytes, 100);
}

// A partial listing may delete less than the whole log would, but never more.
TEST(TierDecisionsTest, TheRetentionEqualsThatOfALocalLog) {
  const std::vector<RemoteSegment> all = {RemoteTen(0), RemoteTen(1), RemoteTen(2), RemoteTen(3),
                                          RemoteTen(4), RemoteTen(5), RemoteTen(6)};
  for (size_t listed = 0; listed <= all.size(); ++listed) {
    const std::vector<SegmentInfo> segments =
        WithLocal(TensState(50, 70), std::span(all).first(listed), LocalTens(5, 8));
    for (int64_t n = 0; n < 20; ++n) {
      for (const RetentionLimits limits :
           {RetentionLimits{500 * n, -1}, RetentionLimits{-1, 50 * n}}) {
        const int64_t exact = StartWith(LocalTens(0, 8), limits);
        // Only the next object confirms the size of the last listed one.
        const int64_t known = static_cast<int64_t>(listed) - (limits.bytes >= 0 && listed > 0);
        const int64_t expected = exact >= 50 ? exact : std::min(exact, 10 * known);
        EXPECT_EQ(StartWith(segments, limits), expected) << listed << " listed, limit " << n;
      }
    }
  }
}

// Each bit of `old` makes a segment expire, and each bit of `present` lists its object.
TEST(TierDecisionsTest, MissingObjectsNeverIncreaseWhatTheRetentionDeletes) {
  constexpr int kRemote = 5;
  for (unsigned old = 0; old < 1U << kRemote; ++old) {
    for (unsigned present = 0; present < 1U << kRemote; ++present) {
      std::vector<SegmentInfo> whole = LocalTens(0, 8);
      std::vector<RemoteSegment> listed;
      TierState state = TensState(50, 70);
      state.remote_time_ms = -1;
      for (size_t n = 0; n < kRemote; ++n) {
        const int64_t time_ms = whole[n].max_timestamp_ms = (old >> n & 1) != 0 ? 0 : 9000;
        state.remote_time_ms = std::max(state.remote_time_ms, time_ms);
        if ((present >> n & 1) == 0) continue;
        listed.emplace_back(RemoteTen(static_cast<int64_t>(n))).time_ms = time_ms;
      }
      const std::vector<SegmentInfo> segments = WithLocal(state, listed, LocalTens(kRemote, 8));
      for (int64_t bytes = -1; bytes < 900; bytes += 50) {
        EXPECT_LE(StartWith(segments, {5000, bytes}), StartWith(whole, {5000, bytes}))
            << "old " << old << ", present " << present << ", limit " << bytes;
      }
    }
  }
}

TEST(TierDecisionsTest, TheSizeLimitDeletesMissingSegmentsBeforeTheNextObject) {
  const std::vector<SegmentInfo> segments = WithLocal(
      TensState(50, 70), std::vector{RemoteTen(0), RemoteTen(3), RemoteTen(4)}, LocalTens(5, 8));
  EXPECT_EQ(StartWith(segments, {-1, 601}), 0);
  EXPECT_EQ(StartWith(segments, {-1, 600}), 30);
}

// Another replica has compacted the offsets [0, end) into 20 bytes, and its upload was not
// committed.
RemoteSegment UncommittedMerge(int64_t end) {
  RemoteSegment merged = RemoteTen(0);
  merged.end = Offset(end);
  merged.segment_bytes = 20;
  return merged;
}

// The start offsets cross the uncommitted object, and each prefix of the listing is a page.
TEST(TierDecisionsTest, AnUncommittedUploadNeverIncreasesWhatTheRetentionDeletes) {
  for (int64_t end = 5; end <= 70; end += 5) {
    for (int first = 0; first < 5; ++first) {
      TierState state = TensState(50, 70);
      state.start = Offset(10 * first);
      std::vector<RemoteSegment> all;
      for (int64_t n = first; n < 7; ++n) all.push_back(RemoteTen(n));
      if (Offset(end) > state.start) all.push_back(UncommittedMerge(end));
      std::ranges::sort(all, {}, [](const RemoteSegment& one) { return NameOf(one); });
      for (size_t listed = 0; listed <= all.size(); ++listed) {
        const auto segments = WithLocal(state, std::span(all).first(listed), LocalTens(5, 8));
        for (int64_t bytes = 0; bytes <= 900; bytes += 50) {
          const int64_t start = StartWith(segments, {-1, bytes});
          const int64_t exact = StartWith(LocalTens(first, 8), {-1, bytes});
          SCOPED_TRACE(::testing::Message() << "end " << end << ", first " << first << ", listed "
                                            << listed << ", limit " << bytes);
          EXPECT_TRUE(start == 0 || 900 - 10 * start >= bytes) << start;
          EXPECT_TRUE(listed < all.size() || start >= exact) << start;
        }
      }
    }
  }
}

// A lost history had compacted its segments further, so all its positions are lower.
TEST(TierDecisionsTest, TheHighestPositionOfAnOffsetCounts) {
  std::vector<RemoteSegment> listed;
  for (int64_t n = 0; n < 5; ++n) {
    RemoteSegment& lost = listed.emplace_back(RemoteTen(n));
    lost.position = 10 * n;
    lost.segment_bytes = 10;
    listed.push_back(RemoteTen(n));
  }
  EXPECT_EQ(StartWith(WithLocal(TensState(50, 70), listed, LocalTens(5, 8)), {-1, 701}), 10);
}

TEST(TierDecisionsTest, TheRemoteSizeOmitsDeletedSegmentsThatAnUncommittedUploadHas) {
  TierState state = TensState(50, 70);
  state.start = Offset(20);
  EXPECT_EQ(RemoteBytes(state, std::vector{UncommittedMerge(30), RemoteTen(2), RemoteTen(3)}), 500);
  EXPECT_EQ(RemoteBytes(state, std::vector{RemoteTen(3), RemoteTen(4)}), 400);
  EXPECT_EQ(RemoteBytes(state, {}), 0);
}

TEST(TierDecisionsTest, AnOverlappingObjectGivesTheTimeOfTheOffsetsThatOnlyItHas) {
  RemoteSegment merged = RemoteTen(2);
  merged.base = Offset(0);
  const std::vector<SegmentInfo> segments =
      WithLocal(TensState(50, 70), std::vector{RemoteTen(1), merged}, LocalTens(5, 8));
  EXPECT_EQ(StartWith(segments, {7000, -1}), 0);
  EXPECT_EQ(StartWith(segments, {6999, -1}), 30);
}

}  // namespace
}  // namespace garam
