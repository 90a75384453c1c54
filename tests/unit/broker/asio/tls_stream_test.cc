#include "broker/asio/tls_stream.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/ioctl.h>

#include <deque>
#include <functional>
#include <string>
#include <thread>

#include "broker/asio/listen.h"
#include "security/tls/authority.h"

namespace garam {
namespace {

// The test's thread runs the loop and the pool's jobs.
class TlsStreamTest : public testing::Test, public BlockingPool {
 protected:
  struct Waiter final : ByteStream::Waiter {
    void OnReadable() override { ++readable; }
    void OnWritable() override { ++writable; }
    int readable = 0;
    int writable = 0;
  };

  TlsStreamTest() {
    const auto ca = tls::Authority::Create({"ca"});
    settings_ = tls::InlineSettings(*ca->Issue({.common_name = "node", .names = {"localhost"}}));
    settings_.client_auth = tls::ClientAuth::kRequired;
    Connect();
  }

  void Submit(Task job) override { jobs_.push_back(std::move(job)); }

  void Connect(const std::string& server_name = "localhost") {
    absl::StatusOr<Acceptors> acceptors = Listen(loop_.context(), {.host = "127.0.0.1"});
    TcpSocket near(loop_.context());
    near.connect(acceptors->front().local_endpoint());
    TcpSocket far = acceptors->front().accept(loop_.context());
    client_socket_ = near.native_handle();
    server_socket_ = far.native_handle();
    client_.emplace(std::move(near), *tls::Context::Make(tls::Role::kClient, settings_, {}), *this,
                    loop_, server_name);
    server_.emplace(std::move(far), *tls::Context::Make(tls::Role::kServer, settings_, {}), *this,
                    loop_);
  }

  Task TakeJob() {
    Task job = std::move(jobs_.front());
    jobs_.pop_front();
    return job;
  }

  // Runs the loop, and the pool too if `with_pool`.
  bool RunUntil(const std::function<bool()>& done, bool with_pool = true) {
    while (!done()) {
      if (with_pool && !jobs_.empty()) {
        TakeJob()();
      } else if (loop_.context().run_one_for(std::chrono::seconds(30)) == 0) {
        return false;
      }
    }
    return true;
  }

  bool Handshake() {
    const auto waiter = std::make_shared<Waiter>();
    server_->WaitToRead(waiter);
    client_->WaitToWrite(waiter);
    return RunUntil([&] { return waiter->readable == 1 && waiter->writable == 1; });
  }

  // Returns the server's first step, which has the client's first message to read.
  Task FirstServerStep() {
    client_->WaitToWrite(std::make_shared<Waiter>());
    EXPECT_TRUE(RunUntil([&] { return !jobs_.empty(); }, false));
    TakeJob()();
    server_->WaitToRead(waiter_);
    EXPECT_TRUE(RunUntil([&] { return !jobs_.empty(); }, false));
    return TakeJob();
  }

  static absl::StatusOr<size_t> Write(ByteStream& stream, std::string bytes) {
    iovec piece{bytes.data(), bytes.size()};
    return stream.Write({&piece, 1});
  }

  static absl::StatusOr<size_t> Read(ByteStream& stream, size_t bytes_max) {
    std::string bytes(bytes_max, '\0');
    iovec space{bytes.data(), bytes.size()};
    return stream.Read({&space, 1});
  }

  static int UnreadBytes(int socket) {
    int bytes = -1;
    ::ioctl(socket, FIONREAD, &bytes);
    return bytes;
  }

  static bool IsOpen(int descriptor) { return ::fcntl(descriptor, F_GETFD) >= 0; }

  ShardLoop loop_{"test"};
  std::deque<Task> jobs_;
  tls::Settings settings_;
  int client_socket_ = -1;
  int server_socket_ = -1;
  std::optional<TlsStream> client_;
  std::optional<TlsStream> server_;
  const std::shared_ptr<Waiter> waiter_ = std::make_shared<Waiter>();
};

TEST_F(TlsStreamTest, TheWaitsCompleteWhenTheHandshakeEndsWithoutData) {
  EXPECT_EQ(*Write(*client_, "early"), 0U);
  EXPECT_EQ(*Read(*server_, 10), 0U);
  EXPECT_FALSE(server_->established());
  EXPECT_EQ(server_->PeerSubject(), std::nullopt);
  server_->WaitToWrite(waiter_);
  ASSERT_TRUE(Handshake());
  ASSERT_TRUE(RunUntil([&] { return waiter_->writable == 1; }));
  EXPECT_TRUE(server_->established());
  EXPECT_EQ(server_->PeerSubject(), "CN=node");
  EXPECT_THAT(client_->PeerCertificate()->names, testing::ElementsAre("localhost"));
  EXPECT_EQ(client_->ChannelBinding(), server_->ChannelBinding());
  EXPECT_EQ(*Read(*server_, 10), 0U);
}

TEST_F(TlsStreamTest, ASilentConnectionDoesNotUseThePool) {
  server_->WaitToRead(waiter_);
  loop_.context().poll();
  EXPECT_TRUE(jobs_.empty());
  client_.reset();
  ASSERT_TRUE(RunUntil([&] { return waiter_->readable == 1; }));
  EXPECT_TRUE(absl::IsUnavailable(Read(*server_, 10).status()));
}

TEST_F(TlsStreamTest, AFirstRecordUsesThePoolOnlyWhenItIsComplete) {
  server_->WaitToRead(waiter_);
  int sent = 0;
  for (const std::string_view piece : {"\x16\x03", "\x01\x01\x01", "partial"}) {
    sent += static_cast<int>(::send(client_socket_, piece.data(), piece.size(), 0));
    while (UnreadBytes(server_socket_) < sent) std::this_thread::yield();
    loop_.context().poll();
    EXPECT_TRUE(jobs_.empty()) << sent;
  }
  const std::string rest(0x101 - 7, 'x');
  ASSERT_EQ(::send(client_socket_, rest.data(), rest.size(), 0), rest.size());
  EXPECT_TRUE(RunUntil([&] { return !jobs_.empty(); }, false));
  int low_watermark = 0;
  socklen_t size = sizeof(low_watermark);
  ::getsockopt(server_socket_, SOL_SOCKET, SO_RCVLOWAT, &low_watermark, &size);
  EXPECT_EQ(low_watermark, 1);
}

TEST_F(TlsStreamTest, AClientThatClosesWithinItsFirstRecordEndsTheHandshake) {
  server_->WaitToRead(waiter_);
  ASSERT_EQ(::send(client_socket_, "\x16\x03\x01\x01\x01", 5, 0), 5);
  client_.reset();
  ASSERT_TRUE(RunUntil([&] { return waiter_->readable == 1; }));
  EXPECT_FALSE(Read(*server_, 10).ok());
}

TEST_F(TlsStreamTest, AFailedHandshakeIsTheResultOfEveryCall) {
  Connect("elsewhere");
  ASSERT_TRUE(Handshake());
  EXPECT_FALSE(client_->established());
  EXPECT_TRUE(absl::IsUnauthenticated(Write(*client_, "x").status()));
  EXPECT_TRUE(absl::IsUnauthenticated(Read(*server_, 10).status()));
  server_->WaitToRead(waiter_);
  EXPECT_EQ(waiter_->readable, 0);
  EXPECT_TRUE(RunUntil([&] { return waiter_->readable == 1; }));
}

TEST_F(TlsStreamTest, InputThatHasLeftTheSocketCompletesAWait) {
  ASSERT_TRUE(Handshake());
  ASSERT_EQ(*Write(*client_, "abc"), 3U);
  server_->WaitToRead(waiter_);
  ASSERT_TRUE(RunUntil([&] { return waiter_->readable == 1; }));
  ASSERT_EQ(*Read(*server_, 1), 1U);
  server_->WaitToRead(waiter_);
  ASSERT_TRUE(RunUntil([&] { return waiter_->readable == 2; }));
  ASSERT_EQ(*Read(*server_, 10), 2U);

  server_->WaitToRead(waiter_);
  loop_.context().poll();
  ASSERT_EQ(waiter_->readable, 2);
  ASSERT_EQ(*Write(*client_, "de"), 2U);
  while (*Read(*server_, 1) == 0) {
  }
  EXPECT_TRUE(RunUntil([&] { return waiter_->readable == 3; }));
}

TEST_F(TlsStreamTest, AFullConnectionIsWritableOnceThePeerHasRead) {
  ASSERT_TRUE(Handshake());
  const std::string bytes(100'000, 'x');
  size_t written = 0;
  for (size_t size; (size = *Write(*client_, bytes)) > 0;) written += size;
  client_->WaitToWrite(waiter_);
  size_t read = 0;
  while (waiter_->writable == 0 || read < written) {
    read += *Read(*server_, 1 << 20);
    loop_.context().poll();
  }
  EXPECT_GT(*Write(*client_, bytes), 0U);
}

TEST_F(TlsStreamTest, ADestroyedStreamClosesAtOnceAndItsQueuedStepDoesNothing) {
  Task step = FirstServerStep();
  const int copy = ::dup(server_socket_);
  const int unread = UnreadBytes(copy);
  ASSERT_GT(unread, 0);
  server_.reset();
  EXPECT_FALSE(IsOpen(server_socket_));
  ASSERT_EQ(::dup2(copy, server_socket_), server_socket_);  // The number is reused.
  std::move(step)();
  loop_.context().poll();
  EXPECT_EQ(UnreadBytes(copy), unread);
  EXPECT_EQ(waiter_->readable, 0);
  EXPECT_EQ(waiter_.use_count(), 1);
  ::close(copy);
  ::close(server_socket_);
}

TEST_F(TlsStreamTest, ARunningStepKeepsTheDescriptorUntilItEnds) {
  for (int round = 0; round < 20; ++round) {
    Connect();
    std::thread pool([step = FirstServerStep()]() mutable { std::move(step)(); });
    while (UnreadBytes(server_socket_) > 0) std::this_thread::yield();
    server_.reset();
    pool.join();
    // The step has begun, so its response must have gone to this client.
    ASSERT_TRUE(RunUntil([&] { return !jobs_.empty(); }, false));
    EXPECT_GT(UnreadBytes(client_socket_), 0);
    EXPECT_FALSE(IsOpen(server_socket_));
    EXPECT_EQ(waiter_->readable, 0);
    jobs_.clear();
  }
}

}  // namespace
}  // namespace garam
