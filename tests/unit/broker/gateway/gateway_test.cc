// The door with real sockets on loopback, over a fake broker.
#include "broker/gateway/gateway.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "common/testing/scraped_page.h"
#include "proto/kafka/metadata.h"
#include "tests/unit/broker/gateway/gateway_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::ElementsAre;

class GatewayTest : public GatewayFixture {};

INSTANTIATE_TEST_SUITE_P(Shards, GatewayTest, ::testing::Values(1, 2));

TEST_P(GatewayTest, AnswersARequest) {
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(VersionsBytes(5)));
  EXPECT_EQ(client->ReadCorrelation(), 5);
}

TEST_P(GatewayTest, ABrokerThatMayBeCutOffClosesAnOldConnectionAfterARejectedWrite) {
  broker_->cut_off = partition_->is_read_only = true;
  partition_->error = MakeError(Errc::kNotEnoughReplicas, "the partition is read-only");
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(VersionsBytes(1)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  clock_.Skip(Millis(1000));
  ASSERT_TRUE(client->Write(VersionsBytes(2) + ProduceBytes(3, -1)));
  EXPECT_EQ(client->ReadCorrelation(), 2);
  EXPECT_EQ(client->ReadCorrelation(), 3);
  client->Write(VersionsBytes(4));
  EXPECT_EQ(client->ReadCorrelation(), -1);
}

TEST_P(GatewayTest, AnIsolatedBrokerClosesAnOldConnectionAfterMetadataWithoutALeader) {
  broker_->cut_off = true;
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(VersionsBytes(1)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  clock_.Skip(Millis(1000));
  kafka::MetadataRequest request;
  request.topics->push_back({{}, "cannot be created"});
  request.allow_auto_topic_creation = true;
  const std::vector<Bytes> frame = *kafka::EncodeRequest(request, 9, 2, "test");
  for (const Bytes& piece : frame) ASSERT_TRUE(client->Write(std::string(piece.view())));
  EXPECT_EQ(client->ReadCorrelation(), 2);
  client->Write(VersionsBytes(3));
  EXPECT_EQ(client->ReadCorrelation(), -1);
}

TEST_P(GatewayTest, AConnectionStaysOpenIfTheOtherBrokersAreKnownToBeDown) {
  partition_->is_read_only = true;
  partition_->error = MakeError(Errc::kNotEnoughReplicas, "the partition is read-only");
  Open();
  auto client = Connect();
  for (int32_t correlation = 1; correlation <= 3; ++correlation) {
    ASSERT_TRUE(client->Write(ProduceBytes(correlation, -1)));
    EXPECT_EQ(client->ReadCorrelation(), correlation);
    clock_.Skip(Millis(1000));
  }
}

TEST_P(GatewayTest, AnswersLeaveInTheOrderOfTheRequests) {
  partition_->commits_at_once = false;
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, -1) + ProduceBytes(2, -1) + VersionsBytes(3)));
  AwaitAppended(2);  // The second started before the first was answered.
  Commit();
  EXPECT_EQ(client->ReadCorrelation(), 1);
  EXPECT_EQ(client->ReadCorrelation(), 2);
  EXPECT_EQ(client->ReadCorrelation(), 3);
}

TEST_P(GatewayTest, ManyPipelinedProducesKeepTheirOrderInTheLog) {
  Open();
  auto client = Connect();
  std::string all;
  for (int i = 0; i < 500; ++i) all += ProduceBytes(i, -1, static_cast<size_t>(10 + i * 7));
  ASSERT_TRUE(client->Write(all));
  for (int i = 0; i < 500; ++i) ASSERT_EQ(client->ReadCorrelation(), i);
  const std::vector<Bytes> batches = OnShard([this] { return partition_->batches(); });
  ASSERT_EQ(batches.size(), 500U);
  for (size_t i = 1; i < batches.size(); ++i)
    EXPECT_GT(batches[i].size(), batches[i - 1].size() - 1);
}

TEST_P(GatewayTest, TakesARequestByteByByte) {
  Open();
  auto client = Connect();
  for (const char byte : ProduceBytes(9, -1)) ASSERT_TRUE(client->Write({&byte, 1}));
  EXPECT_EQ(client->ReadCorrelation(), 9);
}

TEST_P(GatewayTest, TakesALargeRequestBetweenSmallOnes) {
  Open();
  TopicConfig config;
  config.max_message_bytes = 20 << 20;
  partition_->SetConfig(config);
  auto client = Connect();
  ASSERT_TRUE(client->Write(VersionsBytes(1) + ProduceBytes(2, -1, 8 << 20) + VersionsBytes(3)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  EXPECT_EQ(client->ReadCorrelation(), 2);
  EXPECT_EQ(client->ReadCorrelation(), 3);
}

TEST_P(GatewayTest, SendsAnAnswerThatIsLargerThanTheSocketsBuffers) {
  Open();
  TopicConfig config;
  config.max_message_bytes = 20 << 20;
  partition_->SetConfig(config);
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, -1, 16 << 20)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  ASSERT_TRUE(client->Write(FetchBytes(2, 0, 1000) + VersionsBytes(3)));
  const std::string frame = client->ReadFrame();
  EXPECT_GT(frame.size(), size_t{16} << 20);
  const Bytes batch = OnShard([this] { return partition_->batches()[0]; });
  EXPECT_NE(frame.find(batch.view()), std::string::npos) << "the very bytes";
  EXPECT_EQ(client->ReadCorrelation(), 3);
}

TEST_P(GatewayTest, ClosesOnALengthThatIsNotAcceptable) {
  broker_->config_.socket_request_max_bytes = 1000;
  Open();
  for (const std::string_view length :
       {std::string_view("\0\0\0\0", 4), {"\xff\xff\xff\xff", 4}, {"\0\0\x03\xe9", 4}}) {
    auto client = Connect();
    ASSERT_TRUE(client->Write(length));
    EXPECT_TRUE(client->ClosedByPeer());
  }
}

TEST_P(GatewayTest, ClosesOnGarbageAndServesOthers) {
  Open();
  for (const std::string_view junk :
       {std::string_view("\0\0\0\x08\x7f\x7f\0\0\0\0\0\x01", 12),    // An API that is not here.
        std::string_view("\0\0\0\x08\0\x03\0\x63\0\0\0\x01", 12),    // Metadata 99.
        std::string_view("\0\0\0\x0a\0\0\0\x02\0\0\0\x01\0\0", 14),  // Produce 2.
        std::string_view("\0\0\0\x03\0\x03\0", 7),                   // Not even a header.
        std::string_view("GET / HTTP/1.1\r\n\r\n")}) {
    auto client = Connect();
    ASSERT_TRUE(client->Write(junk));
    EXPECT_TRUE(client->ClosedByPeer());
  }
  auto client = Connect();
  ASSERT_TRUE(client->Write(VersionsBytes(1)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
}

TEST_P(GatewayTest, AcksZeroIsNotAnswered) {
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, 0) + VersionsBytes(2)));
  EXPECT_EQ(client->ReadCorrelation(), 2);
  AwaitAppended(1);
}

TEST_P(GatewayTest, AnErrorWithAcksZeroClosesTheConnection) {
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, 0, 10, "nowhere")));
  EXPECT_TRUE(client->ClosedByPeer());
}

TEST_P(GatewayTest, ALongPollIsAnsweredByTheNextProduce) {
  Open();
  auto consumer = Connect();
  auto producer = Connect();
  ASSERT_TRUE(consumer->Write(FetchBytes(1, 0, 60'000)));
  while (OnShard([this] { return partition_->watches(); }) == 0) std::this_thread::yield();
  ASSERT_TRUE(producer->Write(ProduceBytes(2, -1)));
  EXPECT_EQ(producer->ReadCorrelation(), 2);
  EXPECT_EQ(consumer->ReadCorrelation(), 1);
}

TEST_P(GatewayTest, AConsumerThatGoesLeavesNothingBehind) {
  Open();
  {
    auto consumer = Connect();
    ASSERT_TRUE(consumer->Write(FetchBytes(1, 0, 60'000)));
    while (OnShard([this] { return partition_->watches(); }) == 0) std::this_thread::yield();
  }
  while (OnShard([this] { return partition_->watches(); }) > 0) std::this_thread::yield();
}

TEST_P(GatewayTest, OtherRequestsWaitForTheOneBefore) {
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(FetchBytes(1, 0, 60'000) + LatestBytes(2)));
  while (OnShard([this] { return partition_->watches(); }) == 0) std::this_thread::yield();
  OnShard([this] {
    partition_->Append(BatchBuilder{}.Build());
    return 0;
  });
  EXPECT_EQ(client->ReadCorrelation(), 1);
  const std::string frame = client->ReadFrame();
  kafka::Reader reader(Bytes::Copy(frame));
  ASSERT_TRUE(kafka::DecodeResponseHeader(reader, kafka::ApiKey::kListOffsets, 4).ok());
  const auto latest = kafka::ListOffsetsResponse::Decode(reader, 4);
  EXPECT_EQ(latest->topics[0].partitions[0].offset, 1) << "as if asked after the fetch";
}

TEST_P(GatewayTest, MonitorsSeeRequestsThatWaitAndWhatForOthersHaveTakenTheirTime) {
  Open();
  const auto shows = [this](const std::string& series) {
    const std::string page =
        ScrapedPage([this](MetricSink& sink) { gateway_->CollectMetrics(sink); });
    return page.find("\n" + series + "\n") != std::string::npos;
  };
  auto client = Connect();
  ASSERT_TRUE(client->Write(FetchBytes(1, 0, 60'000) + LatestBytes(2) + LatestBytes(3)));
  while (!shows("kafka_network_requestchannel_requestqueuesize 2")) std::this_thread::yield();
  std::this_thread::sleep_for(Millis(10));
  OnShard([this] {
    partition_->Append(BatchBuilder{}.Build());
    return 0;
  });
  for (int i = 1; i <= 3; ++i) EXPECT_EQ(client->ReadCorrelation(), i);
  EXPECT_TRUE(shows("kafka_network_requestchannel_requestqueuesize 0"));
  EXPECT_TRUE(
      shows("kafka_server_socket_server_metrics_connection_count{listener=\"PLAINTEXT\"} 1"));
  const std::string phases = "garam_request_phase_duration_seconds_";
  EXPECT_TRUE(shows(phases + "bucket{api=\"Fetch\",phase=\"wait\",le=\"0.005\"} 0"));
  EXPECT_TRUE(shows(phases + "bucket{api=\"ListOffsets\",phase=\"queue\",le=\"0.005\"} 0"));
  EXPECT_TRUE(shows(phases + "count{api=\"ListOffsets\",phase=\"handle\"} 2"));
  // The client may have an answer before the shard has counted that it left.
  while (!shows(phases + "count{api=\"ListOffsets\",phase=\"send\"} 2")) {
    std::this_thread::yield();
  }
}

TEST_P(GatewayTest, WhoIsGoneCreatesNoTopics) {
  Open();
  kafka::MetadataRequest question;
  question.topics.emplace().emplace_back().name = "deleted";
  question.allow_auto_topic_creation = true;
  {
    auto consumer = Connect();
    // What comes behind the fetch is looked at when that is answered.
    ASSERT_TRUE(
        consumer->Write(FetchBytes(1, 0, 60'000) + Encoded(question, 9, 2) + ProduceBytes(3, 1)));
    while (OnShard([this] { return partition_->watches(); }) == 0) std::this_thread::yield();
  }
  OnShard([this] {
    partition_->Append(BatchBuilder{}.Build());
    return 0;
  });
  AwaitAppended(2);
  EXPECT_TRUE(broker_->created.empty());
}

TEST_P(GatewayTest, AFullBudgetStopsReadingAndGoesOnWhenFreed) {
  broker_->config_.queued_max_request_bytes = 256 * 1024;
  partition_->commits_at_once = false;
  Open();
  auto client = Connect();
  std::string all;
  constexpr int kRequests = 200;  // 20 MB: more than the budget and the socket buffers.
  for (int i = 0; i < kRequests; ++i) all += ProduceBytes(i, -1, 100'000);
  auto writing = std::async(std::launch::async, [&] { return client->Write(all); });
  AwaitAppended(2);
  const size_t first = Appended();
  EXPECT_LT(first, 20U) << "the budget holds less than three of them";
  int answered = 0;
  auto reading = std::async(std::launch::async, [&] {
    while (answered < kRequests && client->ReadCorrelation() == answered) ++answered;
  });
  while (Appended() < kRequests) Commit();
  Commit();
  reading.wait();
  EXPECT_TRUE(writing.get());
  EXPECT_EQ(answered, kRequests);
}

TEST_P(GatewayTest, AClientThatDoesNotReadIsNotServedFurther) {
  Open();
  TopicConfig config;
  config.max_message_bytes = 20 << 20;
  partition_->SetConfig(config);
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(0, -1, 4 << 20)));
  EXPECT_EQ(client->ReadCorrelation(), 0);
  std::string fetches;
  for (int i = 1; i <= 20; ++i) fetches += FetchBytes(i, 0, 0);
  ASSERT_TRUE(client->Write(fetches));
  while (OnShard([this] { return partition_->reads; }) == 0) std::this_thread::yield();
  auto other = Connect();
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(other->Write(VersionsBytes(i)));
    ASSERT_EQ(other->ReadCorrelation(), i);
  }
  // 80 MB would be more than the sockets hold.
  EXPECT_LT(OnShard([this] { return partition_->reads; }), 10);
  for (int i = 1; i <= 20; ++i) EXPECT_EQ(client->ReadCorrelation(), i);
}

TEST_P(GatewayTest, IdleConnectionsAreClosed) {
  broker_->config_.connections_max_idle = Millis(50);
  Open();
  EXPECT_TRUE(Connect()->ClosedByPeer());
}

TEST_P(GatewayTest, AConnectionTooManyWaitsUntilOneCloses) {
  broker_->config_.max_connections = 1;
  Open();
  auto first = Connect();
  ASSERT_TRUE(first->Write(VersionsBytes(1)));
  EXPECT_EQ(first->ReadCorrelation(), 1);
  auto second = Connect();
  auto third = Connect();
  ASSERT_TRUE(second->Write(VersionsBytes(2)) && third->Write(VersionsBytes(3)));
  ASSERT_TRUE(first->Write(VersionsBytes(4)));
  EXPECT_EQ(first->ReadCorrelation(), 4);
  EXPECT_FALSE(second->HasAnswer());
  first.reset();
  EXPECT_EQ(second->ReadCorrelation(), 2);
  EXPECT_FALSE(third->HasAnswer());
  second.reset();
  EXPECT_EQ(third->ReadCorrelation(), 3);
}

TEST_P(GatewayTest, AFullListenerDelaysOnlyItsOwnConnections) {
  broker_->config_.listeners = {{"OUTSIDE", {"127.0.0.1", 0}}, {"INSIDE", {"127.0.0.1", 0}}};
  broker_->config_.given["listener.name.outside.max.connections"] = "1";
  Open();
  auto first = Connect();
  ASSERT_TRUE(first->Write(VersionsBytes(1)));
  EXPECT_EQ(first->ReadCorrelation(), 1);
  auto second = Connect();
  ASSERT_TRUE(second->Write(VersionsBytes(2)));
  Client inside[] = {Client(gateway_->port(1)), Client(gateway_->port(1))};
  for (Client& client : inside) {
    ASSERT_TRUE(client.Write(VersionsBytes(3)));
    EXPECT_EQ(client.ReadCorrelation(), 3);
  }
  EXPECT_FALSE(second->HasAnswer());
  first.reset();
  EXPECT_EQ(second->ReadCorrelation(), 2);
}

TEST_P(GatewayTest, AnAddressWithTooManyConnectionsIsRefused) {
  broker_->config_.max_connections_per_ip = 0;
  broker_->config_.given["max.connections.per.ip.overrides"] = "127.0.0.1:1";
  Open();
  auto first = Connect();
  ASSERT_TRUE(first->Write(VersionsBytes(1)));
  EXPECT_EQ(first->ReadCorrelation(), 1);
  EXPECT_TRUE(Connect()->ClosedByPeer());
  EXPECT_TRUE(Client(gateway_->port(0), "127.0.0.2").ClosedByPeer());
}

TEST_P(GatewayTest, NewConnectionsComeAtTheirRate) {
  broker_->config_.listeners = {{"OUTSIDE", {"127.0.0.1", 0}}};
  for (const std::string prefix : {"", "listener.name.outside."}) {
    broker_->config_.given = {{prefix + "max.connection.creation.rate", "20"}};
    Open();
    const auto begun = std::chrono::steady_clock::now();
    std::vector<std::unique_ptr<Client>> clients;
    for (int i = 0; i < 30; ++i) {
      clients.push_back(Connect());
      ASSERT_TRUE(clients.back()->Write(VersionsBytes(i)));
      ASSERT_EQ(clients.back()->ReadCorrelation(), i);
    }
    // Twenty at once, and then one every 50 ms, but for the last.
    EXPECT_GE(std::chrono::steady_clock::now() - begun, Millis(440)) << prefix;
  }
}

TEST_P(GatewayTest, AnnouncedRequestsHoldNobodyUp) {
  broker_->config_.queued_max_request_bytes = 1 << 20;
  Open();
  std::vector<std::unique_ptr<Client>> announced;
  for (int i = 0; i < 20; ++i) {
    announced.push_back(Connect());
    ASSERT_TRUE(announced.back()->Write({"\x06\0\0\0", 4}));
  }
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, -1, 500'000) + VersionsBytes(2)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  EXPECT_EQ(client->ReadCorrelation(), 2);
}

TEST_P(GatewayTest, LargeRequestsThatAreHalfHereAllComeToTheirEnd) {
  broker_->config_.queued_max_request_bytes = 1 << 20;
  Open();
  TopicConfig config;
  config.max_message_bytes = 20 << 20;
  partition_->SetConfig(config);
  constexpr int kClients = 6;
  const std::string request = ProduceBytes(7, -1, 3 << 20);
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.push_back(Connect());
    ASSERT_TRUE(clients.back()->Write(std::string_view(request).substr(0, 200'000)));
  }
  std::vector<std::future<int32_t>> answers;
  for (const auto& client : clients) {
    answers.push_back(std::async(std::launch::async, [&request, &client] {
      return client->Write(std::string_view(request).substr(200'000)) ? client->ReadCorrelation()
                                                                      : -1;
    }));
  }
  for (auto& answer : answers) EXPECT_EQ(answer.get(), 7);
}

TEST_P(GatewayTest, APortInUseIsOneClearLine) {
  Open();
  broker_->config_.listeners[0].address.port = gateway_->port(0);
  Gateway second(*broker_, *security_, Loops());
  const absl::Status status = second.Start();
  EXPECT_EQ(ErrcOf(status), Errc::kInvalidConfig);
  EXPECT_THAT(std::string(status.message()), ::testing::HasSubstr("cannot listen on PLAINTEXT"));
}

TEST_P(GatewayTest, StopClosesConnectionsWithWorkUnderWay) {
  partition_->commits_at_once = false;
  Open();
  auto producer = Connect();
  auto consumer = Connect();
  ASSERT_TRUE(producer->Write(ProduceBytes(1, -1)));
  ASSERT_TRUE(consumer->Write(FetchBytes(1, 0, 60'000)));
  AwaitAppended(1);
  while (OnShard([this] { return partition_->watches(); }) == 0) std::this_thread::yield();
  gateway_->Stop();
  EXPECT_TRUE(producer->ClosedByPeer());
  EXPECT_TRUE(consumer->ClosedByPeer());
  gateway_.reset();
  Commit();  // Completions that come after the door has gone touch nothing of it.
}

// KIP-219: the answer leaves at once, and what comes after it waits.
TEST_P(GatewayTest, AThrottledConnectionIsNotReadForAsLongAsItWasTold) {
  // A little more than a window's worth, which is ten to eleven seconds' by the place in the
  // second.
  broker_->quota_manager.SetQuotas({{{{"client-id", "test"}}, {{"producer_byte_rate", 100}}}});
  Open();
  auto client = Connect();
  const auto asked = std::chrono::steady_clock::now();
  ASSERT_TRUE(client->Write(ProduceBytes(1, -1, 1040)));
  const std::string frame = client->ReadFrame();
  ASSERT_TRUE(client->Write(VersionsBytes(2)));
  kafka::Reader reader(Bytes::Copy(frame));
  ASSERT_TRUE(kafka::DecodeResponseHeader(reader, kafka::ApiKey::kProduce, 9).ok());
  const auto response = kafka::ProduceResponse::Decode(reader, 9);
  ASSERT_TRUE(response.ok());
  ASSERT_GT(response->throttle_time_ms, 0);
  ASSERT_LT(response->throttle_time_ms, 5000);
  EXPECT_EQ(client->ReadCorrelation(), 2);
  EXPECT_GE(std::chrono::steady_clock::now() - asked, Millis(response->throttle_time_ms));
}

TEST_P(GatewayTest, ClientsWithoutAQuotaAreNotHeldByThoseOfOthers) {
  broker_->quota_manager.SetQuotas({{{{"client-id", "other"}}, {{"producer_byte_rate", 1}}}});
  Open();
  auto client = Connect();
  ASSERT_TRUE(client->Write(ProduceBytes(1, -1, 100'000) + VersionsBytes(2)));
  EXPECT_EQ(client->ReadCorrelation(), 1);
  EXPECT_EQ(client->ReadCorrelation(), 2);
}

}  // namespace
}  // namespace garam
