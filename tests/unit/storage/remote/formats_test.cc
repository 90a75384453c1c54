// The stored formats of tiered storage. The expected texts must not change once they are released.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "common/crc32c.h"
#include "common/testing/status_matchers.h"
#include "common/types/log_start.h"
#include "storage/remote/marker_contents.h"
#include "storage/remote/partition_objects.h"
#include "storage/testing/fake_object_store.h"

namespace garam::storage {
namespace {

RemoteSegment SampleSegment(int64_t base, int64_t end, int epoch = 3) {
  return {Offset(end), Offset(base), Term(epoch), 2000, 4096, 10, 5, true, 1'700'000'000'000, 0xab};
}

TierState SampleState() {
  return {Term(5),
          LogIndex(90),
          TierState::Mode::kOn,
          0x1122,
          2000,
          Offset(10),
          Offset(20),
          Offset(40),
          7000,
          99,
          TermRows({{Term(3), LogIndex(1), Offset(0)}, {Term(5), LogIndex(30), Offset(25)}})};
}

TEST(ObjectKeysTest, ANameDescribesItsSegment) {
  const std::string name =
      "00000000000000000120-100-3-2000-4096-10-5-t1700000000000-000000ab-0.log";
  EXPECT_EQ(NameOf(SampleSegment(100, 120)), name);
  EXPECT_EQ(ParseSegmentName(name), SampleSegment(100, 120));
  EXPECT_LT(NameAfter(Offset(119)), name);
  EXPECT_GT(NameAfter(Offset(120)), name);
  for (size_t size = 0; size < name.size(); ++size) {
    EXPECT_EQ(ParseSegmentName(name.substr(0, size)), std::nullopt);
  }
  EXPECT_EQ(ParseSegmentName(name + ".tmp"), std::nullopt);
  EXPECT_EQ(ParseSegmentName(NameOf(SampleSegment(120, 120))), std::nullopt);
}

TEST(ObjectKeysTest, TheMarkerOfTheLatestTermIsInEffect) {
  const StartMarker marker{Term(3), 2000, Offset(100)};
  EXPECT_EQ(NameOf(marker), "start-00000000000000002000-0000000003-00000000000000000100");
  EXPECT_EQ(ParseMarkerName(NameOf(marker)), marker);
  EXPECT_LT(marker, (StartMarker{Term(10), 1000, Offset(9)}));
  EXPECT_FALSE(marker.Precedes(2000));
  EXPECT_FALSE(marker.Precedes(2001)) << "a lost history began it in term 2";
  EXPECT_TRUE(marker.Precedes(3000));
  EXPECT_EQ(ParseMarkerName("start-1-2-3"), std::nullopt);
}

TEST(MarkerContentsTest, EveryChangedOrMissingByteIsNoticed) {
  const TermRows epochs({{Term(3), LogIndex(), Offset(0)}, {Term(5), LogIndex(), Offset(25)}});
  const std::string bytes = EncodeMarkerContents(epochs);
  EXPECT_EQ(absl::BytesToHexString(bytes.substr(0, bytes.size() - 4)),
            "01"
            "00000003"
            "0000000000000000"
            "00000005"
            "0000000000000019");
  EXPECT_EQ(DecodeMarkerContents(bytes), epochs);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] ^= 1;
    EXPECT_EQ(DecodeMarkerContents(changed), std::nullopt);
    EXPECT_EQ(DecodeMarkerContents(bytes.substr(0, i)), std::nullopt);
  }
}

TEST(PartitionObjectsTest, ASegmentWithAnOpenTransactionBelongsOnlyToTheLogWithItsMarker) {
  RemoteSegment segment = SampleSegment(10, 20);
  segment.later_offsets = 5;
  EXPECT_EQ(ParseSegmentName(NameOf(segment)), segment);
  EXPECT_TRUE(BelongsTo(segment, SampleState()));
  segment.later_offsets = 6;
  EXPECT_FALSE(BelongsTo(segment, SampleState()));
}

TEST(TierStateTest, ThePayloadBeginsWithTheLocalLogStart) {
  const std::string payload = EncodeTierState(SampleState());
  EXPECT_EQ(absl::BytesToHexString(payload),
            "02"
            "0000000000000014"
            "00000005"
            "000000000000005a"
            "01"
            "0000000000001122"
            "00000000000007d0"
            "000000000000000a"
            "0000000000000028"
            "0000000000001b58"
            "0000000000000063"
            "00000003"
            "0000000000000001"
            "0000000000000000"
            "00000005"
            "000000000000001e"
            "0000000000000019");
  EXPECT_EQ(DecodeLogStart(payload), Offset(20));
  EXPECT_EQ(*DecodeTierState(payload), SampleState());
  EXPECT_EQ(DecodeTierState(payload.substr(0, payload.size() - 1)), nullptr);
  EXPECT_EQ(DecodeTierState(EncodeLogStart(Offset(20))), nullptr);
  TierState unordered = SampleState();
  unordered.end = Offset(19);
  EXPECT_EQ(DecodeTierState(EncodeTierState(unordered)), nullptr);
}

TEST(TierStateTest, TheLogStartDropsEpochsAndRaisesTheOtherOffsets) {
  TierState state = SampleState();
  state.AdvanceStart(Offset(24));
  EXPECT_EQ(state.epochs.rows().size(), 2U);
  EXPECT_EQ(state.local_start, Offset(24));
  EXPECT_EQ(state.remote_time_ms, -1);
  state.AdvanceStart(Offset(25));
  EXPECT_EQ(state.epochs.rows().size(), 1U);
  state.AdvanceStart(Offset(50));
  EXPECT_EQ(state.end, Offset(50));
  EXPECT_TRUE(state.epochs.rows().empty());
}

TEST(TrailerTest, OnlyTheTrailerOfTheNamedSegmentIsAccepted) {
  const Trailer trailer{{{0, 4, 11, Offset(100), Offset(105), Offset(104), 1, 2},
                         {4, 6, 12, Offset(105), Offset(120), Offset(105), 3, 4}},
                        {{7, Offset(90), Offset(104)}, {8, Offset(110), Offset(130)}}};
  const std::string bytes = EncodeTrailer(trailer);
  RemoteSegment segment = SampleSegment(100, 120);
  EXPECT_EQ(DecodeTrailer(segment, bytes), std::nullopt);
  segment.checksum = Crc32c(bytes);
  EXPECT_EQ(DecodeTrailer(segment, bytes), trailer);
  EXPECT_EQ(trailer.BlockOf(Offset(105)), trailer.blocks[1]);
  EXPECT_THAT(Overlapping(trailer.aborted, Offset(104), Offset(110)),
              ::testing::ElementsAre(trailer.aborted[0]));
  for (size_t size = 0; size < 85; ++size) {
    segment.checksum = Crc32c(bytes.substr(0, size));
    EXPECT_EQ(DecodeTrailer(segment, bytes.substr(0, size)), std::nullopt) << size;
  }
}

TEST(PartitionObjectsTest, AListingHasOnlyTheSegmentsOfTheState) {
  FakeObjectStore::Bucket bucket;
  FakeObjectStore store(bucket);
  RemoteSegment earlier = SampleSegment(10, 12);
  earlier.generation = 1000;
  // The second segment overlaps the third, and the last two are from a lost log or uncommitted.
  for (const RemoteSegment& segment :
       {earlier, SampleSegment(15, 18), SampleSegment(10, 25), SampleSegment(25, 40, 5),
        SampleSegment(25, 30), SampleSegment(40, 50, 5)}) {
    bucket.objects["p/" + NameOf(segment)] = std::string(15, 'x');
  }
  bucket.objects["p/00000000000000000013-foreign"] = "";
  const PartitionObjects objects(store, "p/");
  const auto first = objects.ListSegments(SampleState(), Offset(10), /*page_keys=*/1);
  ASSERT_THAT(first, IsOk());
  EXPECT_THAT(*first, ::testing::ElementsAre(SampleSegment(15, 18), SampleSegment(10, 25),
                                             SampleSegment(25, 40, 5)));
  EXPECT_EQ(*FindSegment(*first, Offset(10)), SampleSegment(10, 25));
  EXPECT_THAT(*objects.ListSegments(SampleState(), Offset(25), 100),
              ::testing::ElementsAre(SampleSegment(25, 40, 5)));
}

TEST(PartitionObjectsTest, AListingReachesTheSuccessorOfItsFirstSegment) {
  FakeObjectStore::Bucket bucket;
  FakeObjectStore store(bucket);
  for (const RemoteSegment& segment :
       {SampleSegment(10, 15), SampleSegment(10, 18), SampleSegment(15, 25)}) {
    bucket.objects["p/" + NameOf(segment)] = std::string(15, 'x');
  }
  const auto listed =
      PartitionObjects(store, "p/").ListSegments(SampleState(), Offset(10), /*page_keys=*/2);
  ASSERT_THAT(listed, IsOk());
  EXPECT_THAT(FindSuccessor(*listed, Offset(10)), ::testing::Pointee(SampleSegment(15, 25)));
}

TEST(PartitionObjectsTest, AMissingObjectCostsOneMoreRequest) {
  FakeObjectStore::Bucket bucket;
  FakeObjectStore store(bucket);
  for (int64_t base = 11; base < 25; ++base) {
    bucket.objects["p/" + NameOf(SampleSegment(base, base + 1))] = std::string(15, 'x');
  }
  const auto listed =
      PartitionObjects(store, "p/").ListSegments(SampleState(), Offset(10), /*page_keys=*/2);
  ASSERT_THAT(listed, IsOk());
  EXPECT_EQ(listed->size(), 14U);
  EXPECT_EQ(bucket.calls[FakeObjectStore::Call::kList], 2);
}

}  // namespace
}  // namespace garam::storage
