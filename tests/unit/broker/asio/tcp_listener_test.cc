#include "broker/asio/tcp_listener.h"

#include <gtest/gtest.h>

#include <thread>

namespace garam {
namespace {

class TcpListenerTest : public testing::Test {
 protected:
  TcpListenerTest() {
    EXPECT_TRUE(listener_.Listen({.host = "127.0.0.1"}).ok());
    loop_.Start();
    listener_.Start();
  }
  ~TcpListenerTest() override {
    listener_.Close();
    loop_.Stop();
  }

  TcpSocket Connect() {
    TcpSocket socket(context_);
    socket.connect({boost::asio::ip::address_v4::loopback(), listener_.port()});
    return socket;
  }
  // Waits until `count`, which the loop updates, has reached `least`.
  void Await(const size_t& count, size_t least) {
    for (size_t now = 0; now < least; std::this_thread::yield()) {
      loop_.RunAndWait([&] { now = count; });
    }
  }

  boost::asio::io_context context_;
  ShardLoop loop_{"accepts"};
  // Only the loop uses these members.
  Duration delay_{};
  size_t offered_ = 0;
  size_t taken_ = 0;
  TcpListener listener_{loop_, "test", [this](TcpSocket&) {
                          ++offered_;
                          if (delay_ == Duration::zero()) ++taken_;
                          return TcpListener::Delay{delay_, "the test says so"};
                        }};
};

TEST_F(TcpListenerTest, ADelayedConnectionIsOfferedAgainAndOthersWaitBehindIt) {
  delay_ = std::chrono::hours(1);
  const TcpSocket first = Connect();
  const TcpSocket second = Connect();
  Await(offered_, 1);
  loop_.RunAndWait([this] {
    listener_.Retry();
    EXPECT_EQ(offered_, 2U) << "the first one again";
    delay_ = Duration::zero();
    listener_.Retry();
  });
  Await(taken_, 2);
  loop_.RunAndWait([this] { EXPECT_EQ(offered_, 4U); });
}

TEST_F(TcpListenerTest, AConnectionIsOfferedAgainAfterItsDelay) {
  delay_ = Millis(1);
  const TcpSocket socket = Connect();
  Await(offered_, 3);
  EXPECT_EQ(taken_, 0U);
}

TEST_F(TcpListenerTest, CloseDropsDelayedConnectionsAndStopsListening) {
  delay_ = std::chrono::hours(1);
  TcpSocket waiting = Connect();
  Await(offered_, 1);
  listener_.Close();
  char byte;
  boost::system::error_code error;
  waiting.read_some(boost::asio::buffer(&byte, 1), error);
  EXPECT_TRUE(error);
  EXPECT_THROW(Connect(), boost::system::system_error);
}

}  // namespace
}  // namespace garam
