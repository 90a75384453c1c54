#include "broker/asio/shared_port.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <thread>
#include <vector>

namespace garam {
namespace {

using testing::ElementsAre;

class SharedPortTest : public testing::Test {
 protected:
  ~SharedPortTest() override {
    port_->Close();
    loop_.Stop();
  }

  void Start(Duration silence_max) {
    const auto route = [this](std::string_view first_bytes, TcpSocket& socket) {
      if (first_bytes == delayed_) return TcpListener::Delay{delay_};
      routed_.emplace_back(first_bytes);
      taken_.push_back(std::move(socket));
      return TcpListener::Delay{};
    };
    port_.emplace(loop_, "test", route, silence_max);
    EXPECT_TRUE(port_->Listen({.host = "127.0.0.1"}).ok());
    loop_.Start();
    port_->Start();
  }
  TcpSocket Connect(std::string_view bytes) {
    TcpSocket socket(context_);
    socket.connect({boost::asio::ip::address_v4::loopback(), port_->port()});
    boost::asio::write(socket, boost::asio::buffer(bytes));
    return socket;
  }
  std::vector<std::string> AwaitRouted(size_t count) {
    std::vector<std::string> routed;
    for (; routed.size() < count; std::this_thread::yield()) {
      loop_.RunAndWait([&] { routed = routed_; });
    }
    return routed;
  }

  boost::asio::io_context context_;
  ShardLoop loop_{"shares"};
  // Only the loop uses these members.
  std::string delayed_ = "wait";
  Duration delay_ = std::chrono::hours(1);
  std::vector<std::string> routed_;
  std::vector<TcpSocket> taken_;
  std::optional<SharedPort> port_;
};

TEST_F(SharedPortTest, TheOwnerSeesTheFirstBytesAndCanStillReadThem) {
  Start(std::chrono::hours(1));
  const TcpSocket client = Connect("PRI * HTTP");
  EXPECT_THAT(AwaitRouted(1), ElementsAre("PRI "));
  std::string read(10, ' ');
  loop_.RunAndWait([&] { boost::asio::read(taken_[0], boost::asio::buffer(read)); });
  EXPECT_EQ(read, "PRI * HTTP");
}

TEST_F(SharedPortTest, ASilentConnectionIsOfferedWithoutBytes) {
  Start(Millis(1));
  const TcpSocket client = Connect("");
  EXPECT_THAT(AwaitRouted(1), ElementsAre(""));
}

TEST_F(SharedPortTest, ADelayedConnectionIsOfferedAgain) {
  delay_ = Millis(1);
  Start(std::chrono::hours(1));
  const TcpSocket delayed = Connect("wait");
  const TcpSocket other = Connect("peer");
  AwaitRouted(1);
  loop_.RunAndWait([this] { delayed_ = "none"; });
  EXPECT_THAT(AwaitRouted(2), ElementsAre("peer", "wait"));
}

TEST_F(SharedPortTest, DelayedConnectionsAreBoundedAndDoNotBlockOthers) {
  Start(std::chrono::hours(1));
  std::vector<TcpSocket> clients;
  for (size_t i = 0; i < SharedPort::kWaitingMax; ++i) clients.push_back(Connect("wait"));
  const TcpSocket peer = Connect("peer");
  EXPECT_THAT(AwaitRouted(1), ElementsAre("peer"));
  char byte = 0;
  boost::system::error_code closed;
  clients.front().read_some(boost::asio::buffer(&byte, 1), closed);
  EXPECT_TRUE(closed);
}

}  // namespace
}  // namespace garam
