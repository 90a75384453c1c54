// A gateway with real sockets on loopback over a fake broker, and a blocking client for it.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>

#include "broker/gateway/gateway.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/fake_broker.h"

namespace garam {

// A client that blocks. Gives up after ten seconds, so that a broken test ends.
class Client {
 public:
  explicit Client(uint16_t port, const char* from = "127.0.0.1")
      : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    timeval patience{10, 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_addr.s_addr = ::inet_addr(from);
    EXPECT_EQ(::bind(fd_, reinterpret_cast<sockaddr*>(&own), sizeof(own)), 0);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ = ::connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof(to)) == 0;
  }
  ~Client() { ::close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  bool connected() const { return connected_; }
  bool Write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return false;
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
    return true;
  }
  // What can be written without blocking, in bytes.
  size_t WriteSome(std::string_view bytes) {
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return sent < 0 ? 0 : static_cast<size_t>(sent);
  }
  // Exactly `count` bytes; fewer when the other side closed.
  std::string Read(size_t count) {
    std::string out(count, '\0');
    size_t got = 0;
    while (got < count) {
      const ssize_t n = ::recv(fd_, out.data() + got, count - got, 0);
      if (n <= 0) break;
      got += static_cast<size_t>(n);
    }
    out.resize(got);
    return out;
  }
  // One frame's body; empty when the connection was closed.
  std::string ReadFrame() {
    const std::string length = Read(4);
    if (length.size() < 4) return {};
    return Read(static_cast<size_t>(LoadBigEndian<int32_t>(length.data())));
  }
  int32_t ReadCorrelation() {
    const std::string frame = ReadFrame();
    return frame.size() < 4 ? -1 : LoadBigEndian<int32_t>(frame.data());
  }
  bool ClosedByPeer() { return Read(1).empty(); }
  // Whether anything has come, or comes within a moment.
  bool HasAnswer() {
    pollfd wait{fd_, POLLIN, 0};
    return ::poll(&wait, 1, 50) > 0;
  }

 private:
  int fd_;
  bool connected_ = false;
};

template <class Message>
std::string Encoded(const Message& message, int16_t version, int32_t correlation) {
  auto frame = kafka::EncodeRequest(message, version, correlation, "test");
  std::string bytes;
  for (const Bytes& piece : *frame) bytes += piece.view();
  return bytes;
}

inline std::string ProduceBytes(int32_t correlation, int16_t acks, size_t value_bytes = 10,
                                std::string_view topic = "t", int32_t partition = 0) {
  BatchBuilder builder;
  SystemClock clock;
  builder.base_timestamp_ms = clock.WallMs();
  builder.records = {{.value = std::string(value_bytes, 'x')}};
  kafka::ProduceRequest message;
  message.acks = acks;
  message.timeout_ms = 5000;
  auto& data = message.topic_data.emplace_back();
  data.name = topic;
  data.partition_data.push_back({partition, builder.Build()});
  return Encoded(message, 9, correlation);
}

inline std::string FetchBytes(int32_t correlation, int64_t offset, int32_t wait_ms) {
  kafka::FetchRequest message;
  message.max_wait_ms = wait_ms;
  message.min_bytes = 1;
  auto& topic = message.topics.emplace_back();
  topic.topic = "t";
  auto& partition = topic.partitions.emplace_back();
  partition.fetch_offset = offset;
  partition.partition_max_bytes = 1 << 30;
  return Encoded(message, 11, correlation);
}

inline std::string VersionsBytes(int32_t correlation) {
  return Encoded(kafka::ApiVersionsRequest{}, 0, correlation);
}

inline std::string LatestBytes(int32_t correlation) {
  kafka::ListOffsetsRequest message;
  message.replica_id = -1;
  auto& topic = message.topics.emplace_back();
  topic.name = "t";
  topic.partitions.push_back({0, -1, -1});
  return Encoded(message, 4, correlation);
}

// The real time, which a test can move forward.
class SkippingClock final : public Clock {
 public:
  MonoTime Mono() const override { return system_.Mono() + Millis(skipped_ms_.load()); }
  int64_t WallMs() const override { return system_.WallMs(); }
  void Skip(Millis time) { skipped_ms_ += time.count(); }

 private:
  SystemClock system_;
  std::atomic<int64_t> skipped_ms_ = 0;
};

class GatewayFixture : public ::testing::TestWithParam<size_t> {
 protected:
  void SetUp() override {
    for (size_t i = 0; i < GetParam(); ++i) {
      loops_.push_back(std::make_unique<ShardLoop>("shard-" + std::to_string(i)));
      loops_.back()->Start();
    }
    broker_ = std::make_unique<FakeBroker>(clock_, Executors());
    broker_->config_.listeners = {{"PLAINTEXT", {"127.0.0.1", 0}}};
    broker_->config_.memory_budget_bytes = 1 << 30;
    // On the last shard: with two of them, connections on the first one are elsewhere.
    partition_ = broker_->AddPartition("t", 0, GetParam() - 1);
  }
  void TearDown() override {
    if (gateway_ != nullptr) gateway_->Stop();
    if (security_ != nullptr) security_->Stop();
    gateway_.reset();
    for (auto& loop : loops_) loop->Stop();
  }
  void Open() {
    auto security = Security::Open(broker_->config_, clock_, [this] { return broker_->image(); });
    ASSERT_TRUE(security.ok()) << security.status();
    security_ = *std::move(security);
    gateway_ = std::make_unique<Gateway>(*broker_, *security_, Loops());
    const absl::Status status = gateway_->Start();
    ASSERT_TRUE(status.ok()) << status;
  }
  std::unique_ptr<Client> Connect() { return std::make_unique<Client>(gateway_->port(0)); }
  // Runs `task` on the partition's shard and waits for it.
  template <class Task>
  auto OnShard(Task task) {
    std::promise<decltype(task())> ran;
    loops_.back()->Post([&] { ran.set_value(task()); });
    return ran.get_future().get();
  }
  size_t Appended() {
    return OnShard([this] { return partition_->batches().size(); });
  }
  // Waits until `count` batches are there, letting the loops run.
  void AwaitAppended(size_t count) {
    while (Appended() < count) std::this_thread::yield();
  }
  void Commit() {
    OnShard([this] {
      partition_->Commit();
      return 0;
    });
  }
  std::vector<Executor*> Executors() {
    std::vector<Executor*> executors;
    for (auto& loop : loops_) executors.push_back(loop.get());
    return executors;
  }
  std::vector<ShardLoop*> Loops() {
    std::vector<ShardLoop*> loops;
    for (auto& loop : loops_) loops.push_back(loop.get());
    return loops;
  }

  SkippingClock clock_;
  std::vector<std::unique_ptr<ShardLoop>> loops_;
  std::unique_ptr<FakeBroker> broker_;
  std::shared_ptr<FakePartition> partition_;
  std::unique_ptr<Security> security_;
  std::unique_ptr<Gateway> gateway_;
};

}  // namespace garam
