#include "broker/share/cluster/share_call_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "common/testing/status_matchers.h"
#include "proto/share.pb.h"

namespace garam {
namespace {

const SharePartitionKey kCodecKey{"a:\xff", TopicId{{1, 2, 3}}, 7};
const ShareOwner kCodecOwner{Term(3), 9};

ShareState StateWithEveryKindOfRange() {
  constexpr Offset kLast(std::numeric_limits<int64_t>::max() - 1);
  return {Offset(10),
          {{Offset(10), Offset(10), DeliveryState::kAvailable, 1},
           {Offset(11), Offset(20), DeliveryState::kAcknowledged, 2},
           {Offset(30), Offset(31), DeliveryState::kArchiving, 32'767, true},
           {Offset(32), Offset(32), DeliveryState::kArchiving, 5, false},
           {kLast, kLast, DeliveryState::kArchived, 0}},
          {EpochStart{Term(7)}, EpochStart{Term(2), Offset(5)}}};
}

TEST(ShareCallCodecTest, CallsSurviveARoundTrip) {
  const ShareState state = StateWithEveryKindOfRange();
  const auto calls = DecodeShareCalls(
      EncodeShareCalls({{RaftGroupId(1), LoadStateCall{kCodecKey, kCodecOwner}},
                        {RaftGroupId(2), StoreStateCall{kCodecKey, kCodecOwner, 4, state}},
                        {RaftGroupId(3), AppendLettersCall{Bytes::Copy("batch\xff")}},
                        {RaftGroupId(4), ResumeLettersCall{"\xfe"}},
                        {RaftGroupId(5), FindEndCall{}},
                        {RaftGroupId(6), CheckOwnerCall{"g"}}}));
  ASSERT_THAT(calls, IsOk());
  ASSERT_EQ(calls->size(), 6);
  for (size_t i = 0; i < 6; ++i) {
    EXPECT_EQ((*calls)[i].destination, RaftGroupId(i + 1));
    ASSERT_EQ((*calls)[i].body.index(), i);
  }
  const auto& load = std::get<LoadStateCall>((*calls)[0].body);
  EXPECT_TRUE(load.key == kCodecKey && load.owner == kCodecOwner);
  const auto& store = std::get<StoreStateCall>((*calls)[1].body);
  EXPECT_TRUE(store.key == kCodecKey && store.owner == kCodecOwner && store.sequence == 4);
  EXPECT_EQ(store.state, state);
  EXPECT_EQ(std::get<AppendLettersCall>((*calls)[2].body).batch.view(), "batch\xff");
  EXPECT_EQ(std::get<ResumeLettersCall>((*calls)[3].body).group, "\xfe");
}

TEST(ShareCallCodecTest, ResultsSurviveARoundTrip) {
  const std::vector<ShareCallResult> results{ShareCallValue(),
                                             ShareCallValue{.state = {Offset(0)}, .end = Offset(0)},
                                             ShareCallValue{.state = StateWithEveryKindOfRange()},
                                             MakeError(Errc::kFencedStateEpoch, "group \xff")};
  EXPECT_EQ(*DecodeShareResults(EncodeShareResults(results)), results);
  const auto internal = DecodeShareResults(EncodeShareResults({absl::InternalError("no code")}));
  EXPECT_THAT(internal->front(), FailsWith(Errc::kUnknown));
}

TEST(ShareCallCodecTest, RejectsImpossibleStates) {
  const auto decode = [](int64_t start, const std::vector<uint64_t>& ranges) {
    share_calls::Response response;
    share_calls::State& state = *response.add_results()->mutable_state();
    state.set_start(start);
    state.mutable_ranges()->Add(ranges.begin(), ranges.end());
    return DecodeShareResults(response.SerializeAsString()).ok();
  };
  constexpr uint64_t kHuge = std::numeric_limits<int64_t>::max();
  EXPECT_TRUE(decode(5, {0, 1, 0}));
  EXPECT_FALSE(decode(-2, {}));
  EXPECT_FALSE(decode(-1, {1, 1, 0}));
  EXPECT_FALSE(decode(5, {0, 1}));
  EXPECT_FALSE(decode(5, {0, 0, 0}));
  EXPECT_FALSE(decode(5, {kHuge, 1, 0}));
  EXPECT_FALSE(decode(5, {0, kHuge, 0}));
  EXPECT_FALSE(decode(5, {0, 1, 1}));  // Acquired.
  EXPECT_FALSE(decode(5, {0, 1, 5}));
  EXPECT_FALSE(decode(5, {0, 1, 32'768 << 4}));
  EXPECT_TRUE(decode(5, std::vector<uint64_t>(3 * kShareRangesMax, 2)));
  EXPECT_FALSE(decode(5, std::vector<uint64_t>(3 * (kShareRangesMax + 1), 2)));
}

TEST(ShareCallCodecTest, RejectsMalformedMessages) {
  EXPECT_THAT(DecodeShareCalls("\xff"), FailsWith(Errc::kInvalidRequest));
  share_calls::Request request;
  request.add_calls();
  EXPECT_THAT(DecodeShareCalls(request.SerializeAsString()), FailsWith(Errc::kInvalidRequest));
  request.mutable_calls(0)->mutable_load()->mutable_key()->set_topic_id("short");
  EXPECT_THAT(DecodeShareCalls(request.SerializeAsString()), FailsWith(Errc::kInvalidRequest));
  const std::vector<ShareCall> too_many(kShareCallsPerMessageMax + 1, {{}, FindEndCall{}});
  EXPECT_THAT(DecodeShareCalls(EncodeShareCalls(too_many)), FailsWith(Errc::kInvalidRequest));
  share_calls::Response response;
  response.add_results();
  EXPECT_THAT(DecodeShareResults(response.SerializeAsString()), FailsWith(Errc::kInvalidRequest));
}

}  // namespace
}  // namespace garam
