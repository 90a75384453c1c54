#include "broker/events/event_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class EventLogTest : public ::testing::Test {
 protected:
  void Elect(const std::string& topic, int32_t partition, int32_t previous = 2) {
    log_.AddForPartition({EventKind::kLeaderElected, "timeout", previous, partition, partition},
                         topic, partition);
  }
  std::vector<BrokerEvent> All() const { return log_.Read({}).events; }

  FakeClock clock_;
  EventLog log_{clock_};
};

TEST_F(EventLogTest, ACursorReturnsNewAndExtendedEvents) {
  log_.Add({.kind = EventKind::kStarted});
  Elect("a", 0);
  const EventLog::Page first = log_.Read({});
  ASSERT_THAT(first.events, SizeIs(2));
  EXPECT_THAT(log_.Read(first.next).events, IsEmpty());
  clock_.Advance(Millis(7));
  Elect("a", 4);
  const EventLog::Page second = log_.Read(first.next);
  ASSERT_THAT(second.events, SizeIs(1));
  const BrokerEvent& event = second.events[0];
  EXPECT_EQ(event.id, first.events[1].id);
  EXPECT_THAT(event.partitions, ElementsAre(0, 4));
  EXPECT_EQ(event.last_time_ms - event.time_ms, 7);
  EXPECT_EQ(event.epoch, 4);
  EXPECT_EQ(event.duration_us, 4);
}

TEST_F(EventLogTest, ACursorOfAnotherRunReadsFromTheStart) {
  log_.Add({.kind = EventKind::kStarted});
  EXPECT_THAT(log_.Read({clock_.WallMs() - 1, 1000}).events, SizeIs(1));
}

TEST_F(EventLogTest, OnlyEqualChangesWithinTheWindowAreMerged) {
  Elect("a", 0);
  Elect("a", 1, /*previous=*/3);
  Elect("b", 0);
  clock_.Advance(Millis(EventLog::kMergeMs));
  Elect("a", 2);
  clock_.SetWallMs(clock_.WallMs() - 3'600'000);
  Elect("a", 3);
  EXPECT_THAT(All(), SizeIs(5));
}

TEST_F(EventLogTest, ALargeFailoverIsCountedExactlyInFewEvents) {
  Elect("earlier", 0);
  clock_.Advance(Millis(1000));
  for (int32_t i = 0; i < 100'000; ++i) Elect("t" + std::to_string(i % 5000), i / 5000);
  const std::vector<BrokerEvent> events = All();
  ASSERT_THAT(events, SizeIs(EventLog::kMergedTopicsMax + 2));
  int32_t partitions = 0;
  for (const BrokerEvent& event : events) partitions += event.partition_count;
  EXPECT_EQ(partitions, 100'001);
  EXPECT_THAT(events[1].partitions, SizeIs(EventLog::kListedPartitionsMax));
  EXPECT_EQ(events.back().topic, "");
  EXPECT_THAT(events.back().partitions, IsEmpty());
}

TEST_F(EventLogTest, OneKindDoesNotDisplaceAnother) {
  log_.Add({EventKind::kBrokerDown, "silent", 2});
  for (int32_t i = 0; i < 10'000; ++i) {
    clock_.Advance(Millis(1000));
    Elect("a", i);
    log_.AddRebalance(std::to_string(i), {});
  }
  const std::vector<BrokerEvent> events = All();
  EXPECT_THAT(events, SizeIs(1 + EventLog::kEventsPerKindMax + EventLog::kRebalancesMax));
  EXPECT_EQ(events.front().kind, EventKind::kBrokerDown);
  EXPECT_EQ(events.back().group, "9999");
  EXPECT_THAT(log_.ReadRebalances("0", {}).events, IsEmpty());
}

TEST_F(EventLogTest, OneGroupDoesNotDisplaceAnother) {
  log_.AddRebalance("calm", {});
  for (int32_t i = 0; i < 10'000; ++i) log_.AddRebalance("busy", {.epoch = i});
  EXPECT_THAT(log_.ReadRebalances("calm", {}).events, SizeIs(1));
  const EventLog::Page busy = log_.ReadRebalances("busy", {});
  ASSERT_THAT(busy.events, SizeIs(EventLog::kRebalancesPerGroupMax));
  EXPECT_EQ(busy.events.back().epoch, 9999);
  EXPECT_THAT(log_.ReadRebalances("busy", busy.next).events, IsEmpty());
}

TEST_F(EventLogTest, LongTextsAreCutAndLongGroupIdsStayApart) {
  const std::string text(30'000, 'x');
  log_.AddRebalance(text + "a", {.member_id = text, .client_id = text});
  log_.AddRebalance(text + "b", {});
  const std::string cut(EventLog::kTextBytesMax, 'x');
  EXPECT_THAT(
      log_.ReadRebalances(text + "a", {}).events,
      ElementsAre(AllOf(Field(&BrokerEvent::group, cut), Field(&BrokerEvent::member_id, cut),
                        Field(&BrokerEvent::client_id, cut))));
  EXPECT_THAT(log_.ReadRebalances(cut, {}).events, IsEmpty());
  EXPECT_THAT(All(), IsEmpty());
}

}  // namespace
}  // namespace garam
