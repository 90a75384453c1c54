#include "client/admin/offset_reset.h"
#include "common/text/times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam::admin {
namespace {

using client::TopicPartition;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;
using Note = PlannedOffset::Note;
using To = OffsetReset::To;

constexpr KnownOffsets kKnown{.begin = 10, .end = 20, .committed = 15};

int64_t Planned(OffsetReset reset, KnownOffsets known = kKnown) {
  return PlanOffset(reset, known)->offset;
}

TEST(PlanOffset, ResolvesEachTarget) {
  EXPECT_EQ(Planned({To::kEarliest}), 10);
  EXPECT_EQ(Planned({To::kLatest}), 20);
  EXPECT_EQ(Planned({To::kCurrent}), 15);
  EXPECT_EQ(Planned({To::kOffset, 12}), 12);
  EXPECT_EQ(Planned({To::kShifted, -3}), 12);
  EXPECT_EQ(Planned({To::kTime, 1}, {.begin = 10, .end = 20, .at_time = 17}), 17);
}

TEST(PlanOffset, StaysWithinTheLog) {
  for (const auto& [reset, offset, note] :
       {std::tuple(OffsetReset{To::kOffset, 21}, 20, Note::kAboveEnd),
        {OffsetReset{To::kOffset, -1}, 10, Note::kBelowBegin},
        {OffsetReset{To::kShifted, INT64_MAX}, 20, Note::kAboveEnd},
        {OffsetReset{To::kShifted, INT64_MIN}, 10, Note::kBelowBegin},
        {OffsetReset{To::kOffset, 20}, 20, Note::kNone},
        {OffsetReset{To::kOffset, 10}, 10, Note::kNone}}) {
    const auto planned = PlanOffset(reset, kKnown);
    EXPECT_EQ(planned->offset, offset);
    EXPECT_EQ(planned->note, note);
  }
}

TEST(PlanOffset, WithoutAnOffsetThereIsNothingToShift) {
  const KnownOffsets fresh{.begin = 10, .end = 20};
  EXPECT_EQ(PlanOffset({To::kShifted, 1}, fresh), std::nullopt);
  EXPECT_EQ(Planned({To::kCurrent}, fresh), 20);
}

TEST(PlanOffset, ATimeAfterTheLastRecordGivesTheEndOffset) {
  const auto planned = PlanOffset({To::kTime, 1}, kKnown);
  EXPECT_EQ(planned->offset, 20);
  EXPECT_EQ(planned->note, Note::kNoRecordAtTime);
}

TEST(DateTime, IsUtcOrHasAZone) {
  constexpr int64_t kTime = 1'700'000'004'500;
  for (const std::string text :
       {"2023-11-14T22:13:24.500", "2023-11-14T22:13:24.500Z", "2023-11-15T07:13:24.500+09",
        "2023-11-15T07:13:24.500+0900", "2023-11-15T07:13:24.500+09:00",
        "2023-11-14T17:13:24.500-05:00"}) {
    EXPECT_EQ(ParseDateTime(text).value_or(-1), kTime) << text;
  }
  EXPECT_EQ(ParseDateTime("2023-11-14T22:13:24.5").value_or(-1), kTime - 495);
  EXPECT_EQ(ParseDateTime("1970-1-1T0:0:0.0").value_or(-1), 0);
}

TEST(DateTime, MustBeComplete) {
  for (const std::string text :
       {"2023-11-14T22:13:24", "2023-11-14T22:13:24Z", "2023-13-14T22:13:24.500",
        "2023-02-30T22:13:24.500", "2023-11-14T24:13:24.500", "2023-11-14T22:60:24.500",
        "2023-11-14T22:13:24.1500", "2023-11-14T22:13:24.500+9:00", "2023-11-14T22:13:24.500EST",
        "2023-11-14T22:13:24.500+", "2023-11-14T22:13:24.500+24:00", "T"}) {
    EXPECT_THAT(std::string(ParseDateTime(text).status().message()),
                HasSubstr("Unparseable date: \"" + text));
  }
  EXPECT_THAT(std::string(ParseDateTime("2023-11-14").status().message()),
              HasSubstr("does not contain a 'T'"));
}

TEST(Duration, IsReadAsInJava) {
  using std::chrono::milliseconds;
  for (const auto& [text, ms] : {std::pair<std::string, int64_t>{"P1D", 86'400'000},
                                 {"PT1H", 3'600'000},
                                 {"PT2M", 120'000},
                                 {"PT1.5S", 1'500},
                                 {"pt,5s", -1},
                                 {"P1DT1H1M1.001S", 90'061'001},
                                 {"-PT1S", -1'000},
                                 {"PT-1S", -1'000},
                                 {"-PT-1S", 1'000},
                                 {"PT0S", 0},
                                 {"PT1M", 60'000}}) {
    const auto duration = ParseDuration(text);
    EXPECT_EQ(duration.ok() ? duration->count() : -1, ms) << text;
  }
  for (const std::string text : {"", "P", "PT", "P1DT", "1D", "P1Y", "P1H", "PT1D", "PT1M1H", "P1",
                                 "PT1HT1M", "P1.5D", "P1D ", "P99999999999D"}) {
    EXPECT_EQ(ParseDuration(text).status().message(), "Text cannot be parsed to a Duration")
        << text;
  }
}

TEST(OffsetFile, HasTheOffsetsOfOneGroupOrOfMany) {
  const auto one = ParseOffsetFile("orders,0,7\norders,1,8\n\n", "g");
  ASSERT_TRUE(one.ok()) << one.status();
  EXPECT_THAT(*one, ElementsAre(Pair("g", ElementsAre(Pair(TopicPartition{"orders", 0}, 7),
                                                      Pair(TopicPartition{"orders", 1}, 8)))));
  for (const std::optional<std::string>& group : {std::optional<std::string>("h"), {}}) {
    const auto many = ParseOffsetFile("h,\"orders\", 0 ,7\n\"a,\"\"b\"\"\",orders,1,8", group);
    ASSERT_TRUE(many.ok()) << many.status();
    EXPECT_THAT(*many,
                ElementsAre(Pair("a,\"b\"", ElementsAre(Pair(TopicPartition{"orders", 1}, 8))),
                            Pair("h", ElementsAre(Pair(TopicPartition{"orders", 0}, 7)))));
  }
}

TEST(OffsetFile, AcceptsSpreadsheetFormats) {
  for (const std::string text : {"topic;partition;offset\norders;0;7\n;;\n",
                                 "TOPIC\tPARTITION\tNEW-OFFSET\norders\t0\t7\n\t\t\n",
                                 " \"orders\" , \"0\" , \"7\" \n,,\n", "orders,0,7,,\n,,,,\n"}) {
    const auto file = ParseOffsetFile(text, "g");
    ASSERT_TRUE(file.ok()) << text << file.status();
    EXPECT_THAT(*file, ElementsAre(Pair("g", ElementsAre(Pair(TopicPartition{"orders", 0}, 7)))));
  }
}

TEST(OffsetFile, MayHaveAHeadingInAnyLanguage) {
  for (const std::string heading :
       {"토픽,파티션,오프셋", "\nTopic;Partition;Offset (new)", "group,topic,partition,position"}) {
    const auto file = ParseOffsetFile(heading + "\norders,0,7", "g");
    ASSERT_TRUE(file.ok()) << heading << file.status();
    EXPECT_THAT(*file, ElementsAre(Pair("g", ElementsAre(Pair(TopicPartition{"orders", 0}, 7)))));
  }
}

TEST(OffsetFile, RefusesOtherColumnsAndMistypedRows) {
  for (const std::string first : {"topic,offset,partition", "topic,partition,lag",
                                  "topic,group,partition,offset", "orders,0,latest", "orders,,"}) {
    EXPECT_EQ(ParseOffsetFile(first + "\norders,7,0", "g").status().message(),
              "line 1: expected topic,partition,offset: " + first);
  }
  EXPECT_FALSE(ParseOffsetFile("orders,0,7\norders,all,latest", "g").ok());
}

TEST(OffsetFile, KeepsQuotationMarksWithinAName) {
  const auto file = ParseOffsetFile("a\"b\"c,orders,0,7", std::nullopt);
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(file->begin()->first, "a\"b\"c");
}

TEST(OffsetFile, ErrorsNameTheLine) {
  for (const std::string line : {"orders,0", "orders,x,7", "orders,0,7.5", "a,b,0,1,2"}) {
    const auto refused = ParseOffsetFile("orders,0,7\n" + line, "g");
    EXPECT_EQ(refused.status().message(), "line 2: expected topic,partition,offset: " + line);
  }
  EXPECT_EQ(ParseOffsetFile("orders,0,7", std::nullopt).status().message(),
            "line 1: expected group,topic,partition,offset: orders,0,7");
}

TEST(OffsetFile, QuotedValuesRoundTrip) {
  for (const std::string group : {"g", "a,b", "say \"so\"", "\"", " a"}) {
    const auto file = ParseOffsetFile(QuoteCsv(group) + ",orders,0,7", std::nullopt);
    ASSERT_TRUE(file.ok()) << file.status();
    EXPECT_EQ(file->begin()->first, group);
  }
}

}  // namespace
}  // namespace garam::admin
