#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "client/admin/key_partition.h"
#include "client/dead_letters/causes.h"
#include "client/dead_letters/conventions.h"
#include "client/dead_letters/history.h"
#include "client/dead_letters/identity.h"
#include "client/dead_letters/plan.h"
#include "client/dead_letters/record_cache.h"

namespace garam::dead_letters {
namespace {

using browse::Header;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

std::string BigEndian(uint64_t number, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(number >> (8 * bytes));
  return text;
}

std::vector<Header> SpringHeaders(const std::string& prefix, const std::string& topic = "orders") {
  return {{prefix + "original-topic", topic},
          {prefix + "original-partition", BigEndian(2, 4)},
          {prefix + "original-offset", BigEndian(5'000'000'000, 8)},
          {prefix + "original-timestamp", BigEndian(1, 8)},
          {prefix + "exception-fqcn", "a.Boom"},
          {prefix + "exception-message", "bad"},
          {prefix + "exception-stacktrace", "trace"}};
}

std::vector<Header> TextHeaders(const std::string& prefix, std::vector<Header> more) {
  more.insert(more.end(), {{"topic", "orders"}, {"partition", "2"}, {"offset", "5000000000"}});
  for (Header& header : more) header.name.insert(0, prefix);
  return more;
}

TEST(DeadLetterConventionsTest, FindsTheOriginalTopicInAName) {
  for (const char* name : {"orders-dlt", "dlq.orders", "orders-retry-1000", "error.orders.app"}) {
    EXPECT_THAT(SourcesInName(name), ElementsAre("orders")) << name;
  }
  for (const char* name : {"dlq", "retry", "rejects"}) EXPECT_THAT(SourcesInName(name), IsEmpty());
}

TEST(DeadLetterConventionsTest, ReadsAndDropsTheHeadersOfEachConvention) {
  const std::pair<Convention, std::vector<Header>> cases[] = {
      {Convention::kSpring, SpringHeaders("kafka_dlt-")},
      {Convention::kSpringRetry, SpringHeaders("kafka_")},
      {Convention::kCloudStream, SpringHeaders("x-")},
      {Convention::kConnect,
       TextHeaders("__connect.errors.", {{"exception.message", "bad"}, {"task.id", "0"}})},
      {Convention::kStreams, TextHeaders("__streams.errors.", {{"message", "bad"}})},
      {Convention::kShareGroup,
       TextHeaders("__dlq.errors.", {{"message", "bad"}, {"delivery.count", "5"}})},
      {Convention::kSmallRye, TextHeaders("dead-letter-", {{"reason", "bad"}})},
  };
  const std::vector<Header> own = {{"__TypeId__", "Order"},
                                   {"x-request-id", "1"},
                                   {"x-request-id", std::nullopt},
                                   {"kafka_correlationId", std::string("\0\xff", 2)}};
  for (const auto& [convention, added] : cases) {
    SCOPED_TRACE(NameOf(convention));
    std::vector<Header> headers = own;
    headers.insert(headers.begin() + 1, added.begin(), added.end());
    const Failure failure = FailureOf(headers);
    EXPECT_EQ(failure.convention, convention);
    EXPECT_EQ(failure.topic, "orders");
    EXPECT_EQ(failure.partition, 2);
    EXPECT_EQ(failure.offset, 5'000'000'000);
    EXPECT_EQ(failure.message, "bad");
    EXPECT_EQ(WithoutHeadersOf(convention, headers), own);
  }
  EXPECT_EQ(FailureOf(own).convention, Convention::kNone);
}

TEST(DeadLetterConventionsTest, TakesTheFirstOriginAndTheLastWrappedException) {
  std::vector<Header> headers = SpringHeaders("kafka_");
  for (Header& each : SpringHeaders("kafka_", "orders-retry")) headers.push_back(std::move(each));
  headers.insert(headers.end(), {{"kafka_exception-cause-fqcn", "a.Inner"},
                                 {"kafka_exception-message", "last"},
                                 {"kafka_dlt-original-consumer-group", "app"},
                                 {"retry_topic-attempts", BigEndian(3, 4)}});
  const Failure failure = FailureOf(headers);
  EXPECT_EQ(failure.topic, "orders");
  EXPECT_EQ(failure.group, "app");
  EXPECT_EQ(failure.exception, "a.Inner");
  EXPECT_EQ(failure.message, "last");
  EXPECT_THAT(WithoutHeadersOf(failure.convention, headers), IsEmpty());
}

TEST(DeadLetterConventionsTest, MalformedHeadersCountAsAbsent) {
  const std::vector<Header> cases[] = {
      {{"kafka_dlt-original-topic", "<b>"},
       {"kafka_dlt-original-partition", "2"},
       {"kafka_dlt-original-offset", BigEndian(UINT64_MAX, 8)}},
      {{"kafka_dlt-original-topic", std::nullopt}, {"kafka_dlt-original-offset", std::nullopt}},
      {{"__streams.errors.topic", std::string(250, 'a')},
       {"__streams.errors.partition", "2147483648"},
       {"__streams.errors.offset", "1x"}},
  };
  for (const std::vector<Header>& headers : cases) {
    const Failure failure = FailureOf(headers);
    EXPECT_NE(failure.convention, Convention::kNone);
    EXPECT_EQ(failure.topic, "");
    EXPECT_EQ(failure.partition, std::nullopt);
    EXPECT_EQ(failure.offset, std::nullopt);
  }
}

TEST(DeadLetterConventionsTest, GuessesTheSourceFromTheName) {
  for (const char* name : {"Orders-dlt", "Orders.DLT", "Orders_DLQ", "dlq.Orders", "dlq-Orders",
                           "Orders-dead-letters", "dead-letter-topic-Orders", "error.Orders.app"}) {
    EXPECT_THAT(MatchName(name).value_or(NameMatch{}).sources, ElementsAre("Orders")) << name;
  }
  EXPECT_THAT(MatchName("error.a.b.c")->sources, ElementsAre("a.b", "a"));
  EXPECT_THAT(MatchName("dlq")->sources, IsEmpty());
  for (const char* name : {"orders", "abcdlq", "dlquery", "error.log", "error..", "-dlq", ""}) {
    EXPECT_FALSE(MatchName(name)) << name;
  }
  EXPECT_TRUE(IsRetryTopic("orders-retry"));
  EXPECT_TRUE(IsRetryTopic("orders-retry-1000"));
  EXPECT_FALSE(IsRetryTopic("orders-retry-dlt"));
  EXPECT_FALSE(IsRetryTopic("123"));
}

TEST(DeadLetterCausesTest, NormalizesVariableParts) {
  EXPECT_EQ(NormalizeMessage("order17 costs 1,000.50 at 12:30"), "order# costs # at #");
  EXPECT_EQ(NormalizeMessage("id abcdefab-cdef-4bcd-8bcd-abcdefabcdef, Order@7f3a2b, 0x1F"),
            "id #, Order@#, #");
  EXPECT_EQ(NormalizeMessage("can't parse \"it's\" as 'face'\n at line 2"),
            "can't parse \"…\" as '…'");
  EXPECT_EQ(NormalizeMessage("bad face 'open"), "bad face 'open");
  EXPECT_EQ(NormalizeMessage("주문 17번 실패"), "주문 #번 실패");
  EXPECT_THAT(NormalizeMessage(std::string(1 << 20, 'x')), SizeIs(300));
}

Letter LetterWith(Failure failure, browse::Contents contents = {}) {
  Cause cause = CauseOf(failure);
  return {{.partition = 7, .contents = std::move(contents)}, std::move(failure), std::move(cause)};
}

TEST(DeadLetterCausesTest, CountsByExceptionAndMessageUpToALimit) {
  CauseCounter counter;
  counter.Add(LetterWith({.exception = "B", .message = "order 1"}), History());
  counter.Add(LetterWith({.exception = "A", .message = "order 1"}), History());
  counter.Add(LetterWith({.topic = "t", .exception = "A", .message = "order 22"}), History());
  ASSERT_THAT(counter.Counts(), SizeIs(2));
  EXPECT_EQ(counter.Counts()[0].cause.exception, "A");
  EXPECT_EQ(counter.Counts()[0].letters, 2);
  EXPECT_EQ(counter.Counts()[0].without_source, 1);
  for (size_t i = 0; i < CauseCounter::kCausesMax; ++i) {
    counter.Add(LetterWith({.exception = std::to_string(i)}), History());
  }
  EXPECT_THAT(counter.Counts(), SizeIs(CauseCounter::kCausesMax));
  EXPECT_EQ(counter.others(), 2);
}

TEST(DeadLetterPlanTest, ChoosesTheTarget) {
  const Letter letter = LetterWith({.topic = "orders"});
  EXPECT_EQ(*TargetOf(letter, "orders-dlt", ""), "orders");
  EXPECT_EQ(*TargetOf(letter, "orders-dlt", "other"), "other");
  EXPECT_FALSE(TargetOf(letter, "orders-dlt", "orders-dlt").ok());
  EXPECT_FALSE(TargetOf(letter, "orders-dlt", "__garam_dead_letters").ok());
  EXPECT_TRUE(LacksTarget(TargetOf(LetterWith({}), "orders-dlt", "").status()));
}

TEST(DeadLetterPlanTest, KeepsTheOriginalPartitionOnlyWithTheOriginalTopicAndKey) {
  const Letter letter = LetterWith({.topic = "orders", .partition = 99}, {.key = "a"});
  EXPECT_EQ(PartitionFor(letter, {"orders", {}, 100}, "a"), 99);
  EXPECT_EQ(PartitionFor(letter, {"orders", {}, 100}, "b"), admin::JavaPartitionOfKey("b", 100));
  EXPECT_EQ(PartitionFor(letter, {"other", {}, 100}, "a"), admin::JavaPartitionOfKey("a", 100));
  EXPECT_EQ(PartitionFor(letter, {"orders", {}, 99}, "a"), admin::JavaPartitionOfKey("a", 99));
  EXPECT_EQ(PartitionFor(letter, {"other", {}, 4}, std::nullopt), 3);
}

Letter ShareLetter(browse::Contents contents = {}, const std::string& group = "g") {
  return LetterWith({Convention::kShareGroup, "orders", 99, 5, group}, std::move(contents));
}

TEST(DeadLetterPlanTest, ACorrectedKeyMovesALetterOfHeadersOnly) {
  const browse::Record original{.contents = {.key = "a"}};
  EXPECT_EQ(PartitionFor(ShareLetter(), {"orders", {}, 100}, "a", &original), 99);
  EXPECT_EQ(PartitionFor(ShareLetter(), {"orders", {}, 100}, "b", &original),
            admin::JavaPartitionOfKey("b", 100));
}

TEST(DeadLetterIdentityTest, NeitherTheRecordNorTheLetterMayPrecedeATruncation) {
  Letter letter = ShareLetter();
  letter.record.timestamp_ms = 200'000;
  EXPECT_TRUE(FollowTruncation({.timestamp_ms = 90'000}, letter, 100'000));
  EXPECT_TRUE(FollowTruncation({.timestamp_ms = 0}, letter, -1));
  EXPECT_FALSE(FollowTruncation({.timestamp_ms = 0}, letter, 100'000));
  EXPECT_FALSE(FollowTruncation({.timestamp_ms = 199'000}, letter, 201'000));
}

TEST(DeadLetterIdentityTest, AnOriginalEqualsTheCopyOrIsOlderThanTheLetter) {
  const browse::Record record{.contents = {"k", "v"}};
  EXPECT_TRUE(CanBeOriginal(ShareLetter({"k", "v"}), record, Age::kNewer));
  EXPECT_TRUE(CanBeOriginal(ShareLetter(), record, Age::kOlder));
  EXPECT_TRUE(CanBeOriginal(ShareLetter(), record, Age::kUnclear));
  EXPECT_FALSE(CanBeOriginal(ShareLetter(), record, Age::kNewer));
  EXPECT_EQ(AgeOf({.timestamp_ms = 5'000}, ShareLetter()), Age::kUnclear);
  EXPECT_EQ(AgeOf({.timestamp_ms = 500}, ShareLetter()), Age::kUnclear);
  Letter letter = ShareLetter({"k", ""});
  EXPECT_FALSE(CanBeOriginal(letter, record, Age::kOlder));
  letter.failure.is_value_omitted = true;
  EXPECT_TRUE(CanBeOriginal(letter, record, Age::kOlder));
}

TEST(DeadLetterIdentityTest, DuplicatesShareTheOriginalTheGroupAndTheContents) {
  const browse::Record original{.timestamp_ms = 1, .contents = {"k", "v"}};
  const browse::Record successor{.timestamp_ms = 2, .contents = {"k", "v"}};
  const Origin sent = OriginOf(ShareLetter(), &original);
  const Origin copied = OriginOf(ShareLetter({"k", "v"}), &original);
  const browse::Record other{.timestamp_ms = 1, .contents = {"k", "other"}};
  EXPECT_TRUE(OriginOf(ShareLetter(), nullptr).Duplicates(sent));
  EXPECT_FALSE(OriginOf(ShareLetter(), &other).Duplicates(sent));
  EXPECT_TRUE(OriginOf(ShareLetter({"k", "v"}), nullptr).Duplicates(copied));
  EXPECT_FALSE(OriginOf(ShareLetter({"k", "other"}), nullptr).Duplicates(copied));
  EXPECT_FALSE(OriginOf(ShareLetter({}, "other"), &original).Duplicates(sent));
  EXPECT_FALSE(OriginOf(ShareLetter(), &successor).Duplicates(sent));
  const Origin unnamed = OriginOf(LetterWith({.topic = "orders"}), nullptr);
  EXPECT_FALSE(unnamed.Duplicates(unnamed));
}

TEST(DeadLetterCacheTest, TellsGapsFromUnknownOffsets) {
  const client::TopicPartition partition{"orders", 0};
  RecordCache cache(10'000);
  cache.AddGap(partition, 3, 5);
  cache.Add(partition, {.offset = 5});
  EXPECT_EQ(cache.Find(partition, 2), nullptr);
  EXPECT_FALSE(cache.Find(partition, 4)->has_value());
  EXPECT_TRUE(cache.Find(partition, 5)->has_value());
  EXPECT_EQ(cache.Find(partition, 6), nullptr);
}

TEST(DeadLetterCacheTest, OnlyANearLookupFollowsTheLastOne) {
  const client::TopicPartition partition{"orders", 0};
  RecordCache cache(10'000);
  EXPECT_FALSE(cache.FollowsLastLookup(partition, 1));
  EXPECT_EQ(cache.Find(partition, 500), nullptr);
  EXPECT_TRUE(cache.FollowsLastLookup(partition, 503));
  EXPECT_FALSE(cache.FollowsLastLookup(partition, 499));
  EXPECT_FALSE(cache.FollowsLastLookup(partition, 900));
}

TEST(DeadLetterCacheTest, AFullCacheKeepsTheNextRecordsOfEveryPartition) {
  RecordCache cache(100'000);
  for (int32_t index = 0; index < 4; ++index) {
    const client::TopicPartition partition{"orders", index};
    EXPECT_EQ(cache.Find(partition, 500), nullptr);
    for (int64_t offset = 0; offset < 1000; ++offset) cache.Add(partition, {.offset = offset});
  }
  for (int32_t index = 0; index < 4; ++index) {
    EXPECT_NE(cache.Find({"orders", index}, 510), nullptr);
    EXPECT_EQ(cache.Find({"orders", index}, 0), nullptr);
  }
}

Delivery DeliveryOf(int64_t offset, int32_t partition, size_t bytes = 1) {
  return {{0, offset}, {"orders", {}, 2}, partition, {.value = std::string(bytes, 'x')}};
}

TEST(DeadLetterPlanTest, SplitsBatchesByPartitionSizeAndCount) {
  std::vector<Delivery> deliveries = {DeliveryOf(0, 0), DeliveryOf(1, 1),
                                      DeliveryOf(2, 0), DeliveryOf(3, 0, 1 << 20),
                                      DeliveryOf(4, 0), DeliveryOf(5, 1)};
  deliveries[1].batch_letters_max = 1;
  std::vector<std::vector<int64_t>> offsets;
  for (const std::vector<Delivery>& batch : SplitIntoBatches(deliveries)) {
    offsets.emplace_back();
    for (const Delivery& each : batch) offsets.back().push_back(each.letter.offset);
  }
  EXPECT_EQ(offsets, (std::vector<std::vector<int64_t>>{{0, 2}, {1}, {3}, {4}, {5}}));
}

TEST(DeadLetterPlanTest, AClaimDependsOnTheContents) {
  std::vector<Delivery> batch = {DeliveryOf(0, 0)};
  const Claim claim = ClaimOf(batch, 0);
  batch[0].contents.key = "";
  EXPECT_NE(ClaimOf(batch, 0), claim);
}

TEST(DeadLetterPlanTest, JoinsRanges) {
  EXPECT_EQ(JoinRanges({{1, 0, 1}, {0, 4, 6}, {0, 0, 5}, {0, 6, 7}, {0, 9, 9}, {0, 1, 2}}),
            (std::vector<browse::Range>{{0, 0, 7}, {1, 0, 1}}));
}

class DeadLetterHistoryTest : public ::testing::Test {
 protected:
  using Kind = Entry::Kind;

  void Append(Kind kind, int64_t producer, int64_t attempt, int64_t offset = 0) {
    history_.Apply(end_++, 0, {kind, producer, attempt, offset});
  }
  void AppendClaim(int64_t producer, int64_t seen, const std::vector<int64_t>& offsets) {
    Entry entry{Kind::kClaim, producer, producer, seen};
    for (const int64_t offset : offsets) entry.claim.letters.push_back({0, offset});
    history_.Apply(end_++, 0, std::move(entry));
  }
  void ClaimOne(int64_t producer, int64_t seen, int64_t offset, Fingerprint fingerprint) {
    Entry entry{Kind::kClaim, producer, producer, seen};
    entry.claim.letters.push_back({0, offset});
    entry.claim.fingerprints.push_back(fingerprint);
    history_.Apply(end_++, 0, std::move(entry));
  }
  Action ActionAt(int64_t offset, int64_t again_before = 0) const {
    return ActionFor(history_.MarkOf({0, offset}), again_before);
  }

  History history_;
  int64_t end_ = 0;
};

TEST_F(DeadLetterHistoryTest, TheFirstOfTwoOverlappingClaimsWins) {
  AppendClaim(10, 0, {1, 2});
  AppendClaim(11, 0, {2, 3});
  AppendClaim(12, 0, {3});
  EXPECT_TRUE(history_.Permits(10, 10));
  EXPECT_FALSE(history_.Permits(11, 11));
  EXPECT_TRUE(history_.Permits(12, 12));
  EXPECT_EQ(ActionAt(2), Action::kFinish);
  Append(Kind::kSent, 10, 10, 50);
  EXPECT_EQ(ActionAt(2), Action::kSkip);
  EXPECT_EQ(history_.MarkOf({0, 2})->Offset(), 51);
}

TEST_F(DeadLetterHistoryTest, LettersAreFreeOnlyAfterEveryAttemptHasReleasedThem) {
  AppendClaim(10, 0, {1});
  Append(Kind::kJoin, 10, 11);
  Append(Kind::kRelease, 10, 10);
  EXPECT_EQ(ActionAt(1), Action::kFinish);
  Append(Kind::kRelease, 10, 11);
  EXPECT_EQ(ActionAt(1), Action::kSend);
  Append(Kind::kJoin, 10, 12);
  EXPECT_FALSE(history_.Permits(10, 12));
}

TEST_F(DeadLetterHistoryTest, RepeatedEntriesHaveNoEffect) {
  AppendClaim(10, 0, {1});
  Append(Kind::kJoin, 10, 11);
  Append(Kind::kRelease, 10, 11);
  Append(Kind::kJoin, 10, 11);
  Append(Kind::kRelease, 10, 10);
  AppendClaim(10, 0, {1});
  EXPECT_EQ(ActionAt(1), Action::kSend);
}

TEST_F(DeadLetterHistoryTest, SendingAgainOverridesOnlyTheSendsThatTheUserHasSeen) {
  AppendClaim(10, 0, {1});
  Append(Kind::kSent, 10, 10, 50);
  const int64_t seen = end_;
  EXPECT_EQ(ActionAt(1, seen), Action::kSend);
  AppendClaim(11, seen, {1});
  AppendClaim(12, seen, {1});
  EXPECT_FALSE(history_.Permits(12, 12));
  EXPECT_EQ(ActionAt(1, seen), Action::kFinish);
  Append(Kind::kRelease, 11, 11);
  EXPECT_EQ(history_.MarkOf({0, 1})->Offset(), 50);
}

TEST_F(DeadLetterHistoryTest, ABatchCannotBeJoinedAfterOneOfItsLettersWasSentAgain) {
  AppendClaim(10, 0, {1, 2});
  AppendClaim(11, end_, {2});
  Append(Kind::kJoin, 10, 12);
  EXPECT_FALSE(history_.Permits(10, 12));
}

TEST_F(DeadLetterHistoryTest, AStoredBatchCountsEvenIfItsClaimAppearsToHaveLost) {
  AppendClaim(10, 0, {1});
  AppendClaim(11, 0, {1});
  Append(Kind::kSent, 11, 11, 50);
  EXPECT_TRUE(history_.IsSent({0, 1}));
}

TEST_F(DeadLetterHistoryTest, ANewLetterAtAUsedOffsetIsUnsent) {
  ClaimOne(10, 0, 1, {.stamp = 7});
  Append(Kind::kSent, 10, 10, 50);
  EXPECT_TRUE(history_.IsSent({0, 1}, 7));
  EXPECT_FALSE(history_.IsSent({0, 1}, 8));
}

TEST_F(DeadLetterHistoryTest, TheFirstClaimOfTwoDuplicatesWins) {
  const Fingerprint duplicate{8, {100, 3}};
  ClaimOne(10, 0, 1, {7, duplicate.origin});
  ClaimOne(11, 0, 2, duplicate);
  EXPECT_FALSE(history_.Permits(11, 11));
  EXPECT_EQ(ActionFor(DecidingMark(history_, {0, 2}, duplicate, 0), 0), Action::kFinish);
  Append(Kind::kRelease, 10, 10);
  EXPECT_FALSE(DecidingMark(history_, {0, 2}, duplicate, 0));
}

TEST(DeadLetterEntryTest, StoresFingerprintsAndDuplicates) {
  const Subject subject{"orders-dlt", *Uuid::Parse("AAAAAAAAAAAAAAAAAAAAAQ")};
  Entry claim{Entry::Kind::kClaim, 7, 7, 3, {"orders", subject.id, 2, 40, "ab", {{0, 5}}}};
  claim.claim.fingerprints.push_back({1, {UINT64_MAX, 3}});
  EXPECT_THAT(*EncodeEntry(subject, claim).value,
              ::testing::HasSubstr(R"("fingerprints":"00000001ffffffffffffffff00000003")"));
  EXPECT_EQ(DecodeEntry(EncodeEntry(subject, claim)), claim);
  Entry duplicates{Entry::Kind::kDuplicates, 7, 8};
  duplicates.duplicates.push_back({{0, 6}, 255, 2});
  EXPECT_EQ(EncodeEntry(subject, duplicates).value, R"({"offset":0,"letters":["0:6/000000ff/2"]})");
  EXPECT_EQ(DecodeEntry(EncodeEntry(subject, duplicates)), duplicates);
}

TEST(DeadLetterEntryTest, KeepsItsStoredFormat) {
  const Subject subject{"orders-dlt", *Uuid::Parse("AAAAAAAAAAAAAAAAAAAAAQ")};
  const Entry entry{Entry::Kind::kClaim, 7, 7, 3, {"orders", subject.id, 2, 40, "ab", {{0, 5}}}};
  const browse::Contents record = EncodeEntry(subject, entry);
  EXPECT_EQ(record.key, "orders-dlt/AAAAAAAAAAAAAAAAAAAAAQ/7/7/claim");
  EXPECT_EQ(record.value, R"({"offset":3,"target":"orders","target_id":"AAAAAAAAAAAAAAAAAAAAAQ",)"
                          R"("partition":2,"end_offset":40,"digest":"ab","letters":["0:5"]})");
  EXPECT_EQ(DecodeEntry(record), entry);
  EXPECT_EQ(SubjectOf(record), subject);
  for (const char* value : {"", "[]", "{}", R"({"offset":3})", R"({"offset":"3"})"}) {
    EXPECT_EQ(DecodeEntry({record.key, value}), std::nullopt) << value;
  }
  EXPECT_EQ(DecodeEntry({"a/b/7/7/sent", R"({"offset":9223372036854775807})"}), std::nullopt);
  EXPECT_EQ(DecodeEntry({"a/b/7/7/other", R"({"offset":3})"}), std::nullopt);
  EXPECT_EQ(SubjectOf({}), std::nullopt);
}

}  // namespace
}  // namespace garam::dead_letters
