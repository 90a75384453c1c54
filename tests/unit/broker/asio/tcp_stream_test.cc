#include "broker/asio/tcp_stream.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/asio/listen.h"

namespace garam {
namespace {

class TcpStreamTest : public testing::Test {
 protected:
  struct Waiter final : ByteStream::Waiter {
    void OnReadable() override { readable = true; }
    void OnWritable() override { writable = true; }
    bool readable = false;
    bool writable = false;
  };

  TcpStreamTest() {
    absl::StatusOr<Acceptors> acceptors = Listen(context_, {.host = "127.0.0.1"});
    TcpSocket socket(context_);
    socket.connect(acceptors->front().local_endpoint());
    near_ = std::make_unique<TcpStream>(std::move(socket));
    far_ = std::make_unique<TcpStream>(acceptors->front().accept(context_));
  }

  static absl::StatusOr<size_t> Write(ByteStream& stream, std::string first, std::string second) {
    iovec pieces[] = {{first.data(), first.size()}, {second.data(), second.size()}};
    return stream.Write(pieces);
  }
  // Runs until the pending wait completes.
  void Run() {
    context_.restart();
    context_.run_for(std::chrono::seconds(10));
  }

  boost::asio::io_context context_;
  std::unique_ptr<ByteStream> near_;  // The two ends of one connection.
  std::unique_ptr<ByteStream> far_;
  const std::shared_ptr<Waiter> waiter_ = std::make_shared<Waiter>();
};

TEST_F(TcpStreamTest, TheHandshakeGivesARoundTrip) {
  EXPECT_GT(near_->MinRoundTrip(), Micros(0));
  EXPECT_LT(near_->MinRoundTrip(), Millis(60'000));
}

TEST_F(TcpStreamTest, ReadFillsBuffersInOrder) {
  EXPECT_EQ(*Write(*near_, "abc", "defg"), 7U);
  far_->WaitToRead(waiter_);
  Run();
  EXPECT_TRUE(waiter_->readable);
  std::string first(2, '\0');
  std::string second(100, '\0');
  iovec space[] = {{first.data(), first.size()}, {second.data(), second.size()}};
  EXPECT_EQ(*far_->Read(space), 7U);
  EXPECT_EQ(first, "ab");
  EXPECT_EQ(second.substr(0, 5), "cdefg");
  EXPECT_EQ(*far_->Read(space), 0U) << "an empty read is not an error";
}

TEST_F(TcpStreamTest, AFullConnectionIsWritableOnceThePeerHasRead) {
  while (*Write(*near_, std::string(100'000, 'x'), "") > 0) {
  }
  near_->WaitToWrite(waiter_);
  context_.poll();
  EXPECT_FALSE(waiter_->writable);
  std::string bytes(1 << 20, '\0');
  iovec space[] = {{bytes.data(), bytes.size()}};
  while (!waiter_->writable) {
    ASSERT_TRUE(far_->Read(space).ok());
    context_.poll();
  }
  EXPECT_GT(*Write(*near_, "x", ""), 0U);
}

TEST_F(TcpStreamTest, ReadFailsAfterThePeerCloses) {
  EXPECT_FALSE(far_->PeerHasClosed());
  near_.reset();
  far_->WaitToRead(waiter_);
  Run();
  EXPECT_TRUE(far_->PeerHasClosed());
  char byte;
  iovec space[] = {{&byte, 1}};
  EXPECT_TRUE(absl::IsUnavailable(far_->Read(space).status()));
}

TEST_F(TcpStreamTest, AClosedStreamDoesNotCallItsWaiter) {
  far_->WaitToRead(waiter_);
  far_.reset();
  Run();
  EXPECT_FALSE(waiter_->readable);
}

}  // namespace
}  // namespace garam
