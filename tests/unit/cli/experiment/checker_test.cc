// Checks a constructed history for each kind of violation, and valid histories.
#include "cli/experiment/checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using Kinds = std::vector<std::string_view>;

int16_t CodeOf(ErrorCode error) { return static_cast<int16_t>(error); }

// A batch of `count` records, numbered from `first`.
Call Write(int64_t first, int64_t start, int64_t end, int64_t offset, int64_t count = 1) {
  return {.client = 1,
          .broker = 1,
          .start_ns = start,
          .end_ns = end,
          .runs = {{.offset = offset, .first = first, .count = count}}};
}

Call Unknown(int64_t first, int64_t start, int64_t end, int64_t count = 1,
             int16_t error = kNoResponse) {
  Call call = Write(first, start, end, -1, count);
  call.error = error;
  return call;
}

Call Refused(int64_t first) {
  return Unknown(first, 0, 1, 1, CodeOf(ErrorCode::kNotEnoughReplicas));
}

Call Once(Call call) {
  call.kind = Call::Kind::kWriteOnce;
  return call;
}

Call Read(int64_t offset, int64_t high, int64_t start, std::vector<Run> runs = {},
          int32_t epoch = 1, int32_t client = 2) {
  return {.kind = Call::Kind::kRead,
          .client = client,
          .broker = 1,
          .epoch = epoch,
          .start_ns = start,
          .end_ns = start + 1,
          .offset = offset,
          .high = high,
          .runs = std::move(runs)};
}

Call OutOfRange(int64_t offset, int32_t epoch) {
  Call call = Read(offset, -1, 20, {}, epoch);
  call.error = CodeOf(ErrorCode::kOffsetOutOfRange);
  return call;
}

Call End(int64_t high, int64_t start, int32_t epoch = 1) {
  Call call = Read(-1, high, start, {}, epoch, 3);
  call.kind = Call::Kind::kEnd;
  return call;
}

// A log of these numbers, all of epoch 1 unless others are given.
Call Final(const std::vector<int64_t>& numbers, const std::vector<int32_t>& epochs = {},
           int32_t broker = 1) {
  Call call = Read(0, static_cast<int64_t>(numbers.size()), 1000, {}, 1, -1);
  call.kind = Call::Kind::kFinal;
  call.broker = broker;
  for (size_t i = 0; i < numbers.size(); ++i) {
    Append(call.runs, {static_cast<int64_t>(i), epochs.empty() ? 1 : epochs[i], numbers[i]});
  }
  return call;
}

Kinds KindsOf(const std::vector<Call>& calls, bool is_strict = false) {
  Kinds kinds;
  for (const auto& [kind, violation] : Check(calls, is_strict).violations) kinds.push_back(kind);
  return kinds;
}

TEST(CheckerTest, AValidHistoryHasNoViolation) {
  CheckResult result = Check({Write(1, 0, 10, 0), Unknown(2, 20, 30), Write(2, 40, 50, 2),
                              Unknown(3, 60, 70), Refused(4), Read(0, 1, 35, {{0, 1, 1}}),
                              Read(0, 3, 100, {{0, 1, 1}, {1, 1, 2}, {2, 2, 2}}, 2), End(3, 110, 2),
                              Final({1, 2, 2}, {1, 1, 2}), Final({1, 2, 2}, {1, 1, 2}, 2)});
  EXPECT_TRUE(result.violations.empty());
  EXPECT_EQ(result.counts[kAcknowledged], 2);
  EXPECT_EQ(result.counts[kResent], 1);
}

TEST(CheckerTest, AnAcknowledgedRecordThatIsGoneIsLost) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Write(2, 20, 30, 1), Final({1})}), ElementsAre(kLost));
  // Another record has its offset.
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Unknown(2, 20, 30), Final({2})}), ElementsAre(kLost));
  EXPECT_THAT(KindsOf({Write(1, 0, 10, -1), Final({})}), ElementsAre(kLost));
}

TEST(CheckerTest, ARecordMustBeAtItsAcknowledgedOffset) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 1), Unknown(2, 20, 30), Final({1, 2})}),
              ElementsAre(kMoved));
}

TEST(CheckerTest, ALaterRecordAtALowerOffsetIsReordered) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 1), Write(2, 20, 30, 0), Final({2, 1})}),
              ElementsAre(kReordered));
}

TEST(CheckerTest, OverlappingCallsAndOtherClientsHaveNoOrder) {
  EXPECT_THAT(KindsOf({Write(1, 0, 30, 1), Write(2, 20, 40, 0), Final({2, 1})}), ElementsAre());
  Call other_client = Write(2, 20, 30, 0);
  other_client.client = 7;
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 1), other_client, Final({2, 1})}), ElementsAre());
}

TEST(CheckerTest, WithoutAFinalReadClientsMustAgree) {
  EXPECT_THAT(KindsOf({Read(0, 1, 0, {{0, 1, 1}}), Read(0, 1, 20, {{0, 1, 2}})}),
              ElementsAre(kConflict));
  EXPECT_THAT(KindsOf({Read(0, 1, 0, {{0, 1, 1}}), Read(0, 1, 20, {{0, 2, 1}}, 2)}),
              ElementsAre(kConflict));
  EXPECT_THAT(KindsOf({Write(2, 0, 10, 0), Read(0, 1, 20, {{0, 1, 1}})}), ElementsAre(kConflict));
}

TEST(CheckerTest, WithoutAFinalReadLossesAreNotChecked) {
  CheckResult result = Check({Write(1, 0, 10, 0)});
  EXPECT_TRUE(result.violations.empty());
  EXPECT_EQ(result.counts[kWithoutFinal], 1);
}

TEST(CheckerTest, ARecordThatWasReadMustBeInTheLog) {
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10), Read(0, 1, 20, {{0, 1, 1}}), Final({})}),
              ElementsAre(kUncommitted));
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Read(0, 1, 20, {{0, 1, kCorrupt}}), Final({1})}),
              ElementsAre(kUncommitted));
}

TEST(CheckerTest, ARecordAboveTheHighWatermarkMustNotBeServed) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Read(0, 0, 0, {{0, 1, 1}}), Final({1})}),
              ElementsAre(kAboveHigh));
}

TEST(CheckerTest, ASecondCopyNeedsACallOfUnknownOutcome) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Final({1, 1})}), ElementsAre(kDuplicate));
}

TEST(CheckerTest, AnIdempotentProducersRecordIsStoredOnce) {
  const Call first = Once(Unknown(1, 0, 10));
  EXPECT_THAT(KindsOf({first, Once(Write(1, 20, 30, 0)), Final({1})}), ElementsAre());
  EXPECT_THAT(KindsOf({first, Once(Write(1, 20, 30, 1)), Final({1, 1})}), ElementsAre(kDuplicate));
}

TEST(CheckerTest, AnIdempotentProducerIsNotForgotten) {
  const int16_t error = CodeOf(ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_THAT(KindsOf({Once(Write(1, 0, 10, 0)), Once(Unknown(2, 20, 30, 1, error)), Final({1})}),
              ElementsAre(kForgotten));
}

TEST(CheckerTest, ARefusedRecordMustNotBeStored) {
  EXPECT_THAT(KindsOf({Refused(1), Final({1})}), ElementsAre(kStoredRefused));
}

TEST(CheckerTest, ARecordThatWasNeverSentIsAPhantom) {
  EXPECT_THAT(KindsOf({Final({1})}), ElementsAre(kPhantom));
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10), Final({kCorrupt})}), ElementsAre(kPhantom));
}

TEST(CheckerTest, ABatchIsStoredWhole) {
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10, 2), Final({1})}), ElementsAre(kTorn));
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10, 2), Final({2})}), ElementsAre(kTorn));
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10, 2), Write(3, 0, 10, 1), Final({1, 3, 2})}),
              ElementsAre(kTorn));
}

TEST(CheckerTest, OffsetsAreDenseAndEpochsDoNotGoBack) {
  Call short_one = Final({1});
  short_one.high = 2;
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10), short_one}), ElementsAre(kGap));
  Call holed = Final({1, 2});
  holed.runs = {{0, 1, 1}, {2, 1, 2}};
  holed.high = 3;
  EXPECT_THAT(KindsOf({Unknown(1, 0, 10), Unknown(2, 0, 10), holed}), ElementsAre(kGap));
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Write(2, 20, 30, 1), Final({1, 2}, {2, 1})}),
              ElementsAre(kEpochBack));
}

TEST(CheckerTest, FinalLogsMustBeEqual) {
  const Call one = Unknown(1, 0, 10);
  const Call two = Unknown(2, 0, 10);
  EXPECT_THAT(KindsOf({one, two, Final({1}), Final({2}, {}, 2)}), ElementsAre(kDiverged));
  EXPECT_THAT(KindsOf({one, two, Final({1, 2}), Final({1}, {}, 2)}), ElementsAre(kDiverged));
  EXPECT_THAT(KindsOf({one, two, Final({1}), Final({1, 2}, {}, 2)}), ElementsAre(kDiverged));
}

TEST(CheckerTest, AFetchAfterAnAcknowledgementSeesTheRecord) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Read(0, 0, 20), Final({1})}), ElementsAre(kStaleEnd));
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Read(0, 0, 5), Final({1})}), ElementsAre());
}

TEST(CheckerTest, AHighWatermarkDoesNotGoBack) {
  const auto kinds = [](const Call& before, const Call& after) {
    return KindsOf(
        {Unknown(1, 0, 10), Unknown(2, 0, 10), Unknown(3, 0, 10), before, after, Final({1, 2, 3})});
  };
  constexpr int32_t kOther = 9;
  EXPECT_THAT(kinds(Read(0, 3, 0), Read(0, 2, 10)), ElementsAre(kStaleEnd));
  EXPECT_THAT(kinds(Read(0, 3, 0), Read(0, 2, 10, {}, 1, kOther)), ElementsAre(kStaleEnd));
  // A high watermark that does not exceed the fetch offset binds only the client that saw it.
  EXPECT_THAT(kinds(Read(3, 3, 0), Read(2, 2, 10, {}, 1, kOther)), ElementsAre());
  EXPECT_THAT(kinds(Read(3, 3, 0), Read(3, 2, 10)), ElementsAre(kStaleEnd));
}

TEST(CheckerTest, ANewLeaderMayShowALowerBoundUntilItHasCommitted) {
  const std::vector<Call> calls = {Write(1, 0, 10, 0), Write(2, 0, 50, 1), Read(0, 0, 20, {}, 2),
                                   Final({1, 2}, {1, 2})};
  CheckResult result = Check(calls);
  EXPECT_TRUE(result.violations.empty());
  EXPECT_EQ(result.counts[kUnconfirmed], 1);
  EXPECT_EQ(result.staleness_ns, 10);
  EXPECT_THAT(KindsOf(calls, true), ElementsAre(kUnconfirmed));
  EXPECT_THAT(KindsOf({calls[0], calls[1], Read(0, 0, 60, {}, 2), calls[3]}),
              ElementsAre(kStaleEnd));
}

TEST(CheckerTest, ADeposedLeaderMayBeBehindButIsCounted) {
  const std::vector<Call> calls = {Write(1, 0, 10, 0), Read(0, 0, 20), End(0, 20), Final({1}, {2})};
  CheckResult result = Check(calls);
  EXPECT_TRUE(result.violations.empty());
  EXPECT_EQ(result.counts[kDeposed], 2);
  EXPECT_THAT(KindsOf(calls, true), ElementsAre(kDeposed));
}

TEST(CheckerTest, AnAcknowledgedRetryBindsTheLeaderThatAcknowledgedIt) {
  Call retry = Once(Write(1, 11, 15, 0));
  retry.epoch = 2;
  const auto judge = [&](const Call& read) {
    return Check({Once(Unknown(1, 0, 10)), retry, read, Final({1}, {1})});
  };
  CheckResult deposed = judge(Read(0, 0, 20, {}, 1));
  EXPECT_TRUE(deposed.violations.empty());
  EXPECT_EQ(deposed.counts[kDeposed], 1);
  EXPECT_TRUE(judge(Read(0, 0, 20, {}, 2)).violations.contains(kStaleEnd));
}

TEST(CheckerTest, ListOffsetsOfANewLeaderIsNeverBehind) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), End(0, 20, 2), Final({1})}), ElementsAre(kStaleEnd));
  Call refused = End(-1, 20, 2);
  refused.error = CodeOf(ErrorCode::kLeaderNotAvailable);
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), refused, Final({1})}), ElementsAre());
  EXPECT_THAT(KindsOf({Write(1, 0, 90, 0), End(1, 10), End(0, 20), Final({1})}),
              ElementsAre(kStaleEnd));
}

TEST(CheckerTest, OutOfRangeForACommittedOffsetIsAViolation) {
  const Call sent = Write(1, 0, 10, 0);
  EXPECT_THAT(KindsOf({sent, OutOfRange(1, 2), Final({1})}), ElementsAre(kRange));
  EXPECT_THAT(KindsOf({sent, OutOfRange(2, 2), Final({1})}), ElementsAre());
  EXPECT_THAT(KindsOf({sent, OutOfRange(1, 0), Final({1})}), ElementsAre());
}

// --- read-only replicas ---

constexpr int64_t kOneSecond = 1'000'000'000;

Call From(int32_t broker, Call call) {
  call.broker = broker;
  return call;
}

// Broker 1 acknowledges record 1 at once and record 2 after a second, both in epoch 1.
std::vector<Call> TwoWritesAnd(std::vector<Call> calls) {
  calls.push_back(Write(1, 0, 10, 0));
  calls.push_back(Write(2, kOneSecond, kOneSecond + 10, 1));
  calls.push_back(Final({1, 2}));
  return calls;
}

TEST(CheckerTest, AReadOnlyReplicaMayBeBehindInTheLastLeadersEpochButIsCounted) {
  const std::vector<Call> calls =
      TwoWritesAnd({Read(0, 2, 2 * kOneSecond), From(2, Read(0, 1, 5 * kOneSecond, {{0, 1, 1}})),
                    From(2, Read(1, 1, 6 * kOneSecond)), From(2, End(1, 6 * kOneSecond))});
  CheckResult result = Check(calls);
  EXPECT_TRUE(result.violations.empty());
  EXPECT_EQ(result.counts[kReadOnly], 3);
  EXPECT_THAT(KindsOf(calls, true), ElementsAre(kReadOnly));
}

TEST(CheckerTest, ARestartedLeaderMayBeBehindOnlyOnceItCanBeReadOnly) {
  const Call before = Read(0, 2, kOneSecond + 20);
  EXPECT_THAT(KindsOf(TwoWritesAnd({before, Read(0, 1, 5 * kOneSecond)})), ElementsAre());
  EXPECT_THAT(KindsOf(TwoWritesAnd({before, Read(0, 1, 2 * kOneSecond)})), ElementsAre(kStaleEnd));
}

TEST(CheckerTest, AFollowerWithARecentRecordMayStillBeReadOnly) {
  EXPECT_THAT(KindsOf({Write(1, 0, 10, 0), Write(2, 9 * kOneSecond, 9 * kOneSecond + 10, 1),
                       From(2, Read(0, 1, 9 * kOneSecond + 20)), Final({1, 2})},
                      true),
              ElementsAre(kReadOnly));
}

TEST(CheckerTest, ABrokerThatLaterAcknowledgesInTheEpochWasNotReadOnly) {
  const auto kinds = [](int32_t next_leader) {
    return KindsOf({Write(1, 0, 10, 0), From(2, End(0, 9 * kOneSecond, 2)),
                    From(next_leader, Write(2, 10 * kOneSecond, 11 * kOneSecond, 1)),
                    Final({1, 2}, {1, 2})});
  };
  EXPECT_THAT(kinds(2), ElementsAre(kStaleEnd));
  EXPECT_THAT(kinds(3), ElementsAre());
}

TEST(CheckerTest, AReadOnlyReplicaDoesNotBindTheLeaderOfTheClientsEpoch) {
  // Broker 2 has a record of epoch 2. Broker 1 is deposed, and has just acknowledged a retry.
  const int64_t late = 9 * kOneSecond;
  EXPECT_THAT(
      KindsOf({Once(Unknown(1, 0, 10)), Unknown(2, 20, 30), From(2, End(2, late)),
               Once(Write(1, late + 10, late + 20, 0)), End(1, late + 30), Final({1, 2}, {1, 2})}),
      ElementsAre());
}

TEST(CheckerTest, AReadOnlyReplicaMustServeOnlyCommittedRecordsAndKeepPositions) {
  const int64_t late = 9 * kOneSecond;
  EXPECT_THAT(KindsOf(TwoWritesAnd({Unknown(3, 0, 10), From(2, Read(2, 3, late, {{2, 1, 3}}))})),
              ElementsAre(kUncommitted));
  Call reset = From(2, Read(2, -1, late));
  reset.error = CodeOf(ErrorCode::kOffsetOutOfRange);
  EXPECT_THAT(KindsOf(TwoWritesAnd({reset})), ElementsAre(kRange));
}

}  // namespace
}  // namespace garam::experiment
