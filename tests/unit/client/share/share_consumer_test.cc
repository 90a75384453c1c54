// The pure parts of the share consumer. tests/e2e/kafka_commands/test_share_consumer.py
// covers its threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/share/share_consumer_settings.h"
#include "client/share/share_delivery.h"
#include "client/share/share_routes.h"
#include "client/share/share_session.h"
#include "common/records/batch_bytes.h"
#include "common/testing/status_matchers.h"

namespace garam::client {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;
using Ranges = std::vector<AcknowledgedRange>;
using enum AcknowledgeType;

const TopicId kJobs = Uuid::FromRaw("jobs............");

// A batch that begins at `base` and has records at these positions.
std::string BatchAt(int64_t base, const std::vector<size_t>& positions, bool is_control = false) {
  constexpr HeaderView kHeaders[] = {{"name", "text"}};
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  for (const size_t position : positions) {
    AppendRecord(batch, position, "key", std::nullopt, kHeaders);
  }
  FinishBatch(batch, positions.size(), 0);
  StoreBigEndian<int64_t>(batch.data(), base);
  StoreBigEndian<int16_t>(batch.data() + 21, is_control ? 0x30 : 0);
  StoreBigEndian<int32_t>(batch.data() + 23, static_cast<int32_t>(positions.back()));
  SealBatch(batch);
  return batch;
}

// Accepts the records up to offset `last`, and returns their offsets and delivery counts.
std::vector<std::pair<int64_t, int>> Accept(ShareDelivery& delivery, int64_t last = INT64_MAX) {
  std::vector<std::pair<int64_t, int>> visited;
  EXPECT_THAT(delivery.ForEach([&](const ShareRecord& record) {
    EXPECT_THAT(record.Headers(), ElementsAre(Pair("name", "text")));
    visited.emplace_back(record.offset, record.delivery_count);
    delivery.Acknowledge(record, kAccept);
    return record.offset < last;
  }),
              IsOk());
  return visited;
}

TEST(ShareDeliveryTest, VisitsOnlyAcquiredRecords) {
  ShareDelivery delivery{.batches = Bytes::Take(BatchAt(10, {0, 1, 2, 3, 4, 5})),
                         .acquired = {{11, 11, 2}, {12, 12, 1}, {14, 14, 3}}};
  EXPECT_THAT(Accept(delivery), ElementsAre(Pair(11, 2), Pair(12, 1), Pair(14, 3)));
  EXPECT_EQ(delivery.acknowledged, (Ranges{{11, 12, kAccept}, {14, 14, kAccept}}));
}

TEST(ShareDeliveryTest, MarkersAndCompactedOffsetsAreGaps) {
  ShareDelivery delivery{
      .batches = Bytes::Take(BatchAt(2, {0, 3}) + BatchAt(6, {0}, /*is_control=*/true) +
                             BatchAt(7, {0}) + BatchAt(20, {0}).substr(0, 70)),
      .acquired = {{0, 3, 1}, {5, 9, 1}}};
  EXPECT_THAT(Accept(delivery), ElementsAre(Pair(2, 1), Pair(5, 1), Pair(7, 1)));
  EXPECT_EQ(delivery.acknowledged, (Ranges{{0, 1, kGap},
                                           {2, 2, kAccept},
                                           {3, 3, kGap},
                                           {5, 5, kAccept},
                                           {6, 6, kGap},
                                           {7, 7, kAccept},
                                           {8, 9, kGap}}));
}

TEST(ShareDeliveryTest, RecordsAfterAStopAreNotGaps) {
  ShareDelivery delivery{.batches = Bytes::Take(BatchAt(0, {0, 1}) + BatchAt(2, {0})),
                         .acquired = {{0, 3, 1}}};
  Accept(delivery, 0);
  EXPECT_EQ(delivery.acknowledged, (Ranges{{0, 0, kAccept}}));
}

TEST(ShareDeliveryTest, DamagedAndTruncatedBatchesAreErrorsAndNotGaps) {
  std::string damaged = BatchAt(0, {0});
  damaged.back() ^= 1;
  for (const std::string& bytes : {damaged, BatchAt(0, {0}).substr(0, 70)}) {
    ShareDelivery delivery{.batches = Bytes::Copy(bytes), .acquired = {{0, 0, 1}}};
    EXPECT_THAT(delivery.ForEach([](const ShareRecord&) { return true; }),
                FailsWith(Errc::kCorruptRecord));
    EXPECT_THAT(delivery.acknowledged, IsEmpty());
  }
}

TEST(ShareSessionTest, NamesOnlyChangesAndAcknowledgements) {
  const ShareConsumerSettings settings{.group = "workers"};
  ShareSession session(settings, "member");
  const kafka::ShareFetchRequest first = session.Fetch({{kJobs, 0}, {kJobs, 1}, {kJobs, 2}}, {});
  EXPECT_EQ(first.share_session_epoch, 0);
  EXPECT_EQ(first.topics.at(0).partitions.size(), 3U);

  const kafka::ShareFetchRequest second =
      session.Fetch({{kJobs, 0}, {kJobs, 1}}, {{{kJobs, 1}, {{4, 6, kReject}}}});
  EXPECT_EQ(second.share_session_epoch, 1);
  ASSERT_EQ(second.topics.at(0).partitions.size(), 1U);
  const auto& batch = second.topics[0].partitions[0].acknowledgement_batches.at(0);
  EXPECT_EQ(batch.last_offset, 6);
  EXPECT_THAT(batch.acknowledge_types, ElementsAre(3));
  EXPECT_THAT(second.forgotten_topics_data.at(0).partitions, ElementsAre(2));

  EXPECT_EQ(session.Acknowledge({}).share_session_epoch, 2);
  EXPECT_EQ(session.Close({}).share_session_epoch, -1);
  const kafka::ShareFetchRequest reopened = session.Fetch({{kJobs, 0}}, {});
  EXPECT_EQ(reopened.share_session_epoch, 0);
  EXPECT_EQ(reopened.topics.size(), 1U);
  EXPECT_EQ(session.number(), 2);
}

TEST(ShareRoutesTest, StaleMetadataDoesNotUndoAHint) {
  kafka::MetadataResponse metadata;
  metadata.brokers.emplace_back().node_id = 1;
  auto& topic = metadata.topics.emplace_back();
  topic.name = "jobs";
  topic.topic_id = kJobs;
  topic.partitions.emplace_back().leader_id = 1;
  topic.partitions[0].leader_epoch = 4;

  ShareRoutes routes;
  routes.Assign({{kJobs, 0}});
  EXPECT_FALSE(routes.is_complete());
  routes.Learn(metadata);
  EXPECT_TRUE(routes.ByLeader().contains(1));
  routes.LearnLeader({kJobs, 0}, 2, 5);
  EXPECT_FALSE(routes.is_complete());
  routes.LearnBroker(2, "second", 9092);
  routes.Learn(metadata);
  EXPECT_THAT(routes.ByLeader(), ElementsAre(Pair(2, ShareRoutes::Partitions{{kJobs, 0}})));
}

absl::StatusOr<ShareConsumerSettings> SettingsWith(Properties properties) {
  properties.insert({{"bootstrap.servers", "127.0.0.1:9092"}, {"group.id", "workers"}});
  return ShareConsumerSettingsOf(properties, TcpNetwork());
}

TEST(ShareConsumerSettingsTest, PropertiesReachTheFetch) {
  const auto settings = SettingsWith({{"max.poll.records", "7"},
                                      {"share.acquire.mode", "RECORD_LIMIT"},
                                      {"fetch.max.wait.ms", "8"},
                                      {"fetch.min.bytes", "9"},
                                      {"fetch.max.bytes", "10"}});
  ASSERT_THAT(settings.status(), IsOk());
  ShareSession session(*settings, "member");
  const kafka::ShareFetchRequest fetch = session.Fetch({}, {});
  EXPECT_THAT((std::vector<int32_t>{fetch.max_records, fetch.share_acquire_mode, fetch.max_wait_ms,
                                    fetch.min_bytes, fetch.max_bytes}),
              ElementsAre(7, 1, 8, 9, 10));
}

TEST(ShareConsumerSettingsTest, InvalidPropertiesAreNamed) {
  for (const auto& [key, value] : Properties{{"group.id", " "},
                                             {"group.instance.id", "a"},
                                             {"max.poll.records", "0"},
                                             {"fetch.max.bytes", "2147483648"},
                                             {"share.acquire.mode", "all"}}) {
    EXPECT_THAT(std::string(SettingsWith({{key, value}}).status().message()), HasSubstr(key));
  }
}

}  // namespace
}  // namespace garam::client
