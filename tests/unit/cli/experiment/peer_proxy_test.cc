#include "cli/experiment/peer_proxy.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "cli/experiment/brokers.h"

namespace garam::experiment {
namespace {

// This process is broker 1 and all of its callers.
class PeerProxyTest : public testing::Test {
 protected:
  static constexpr pid_t kOtherGroup = INT32_MAX;

  void SetUp() override {
    sockaddr_in address = SocketAddress(PeerProxy::kBackHost, port_);
    ASSERT_EQ(bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    ASSERT_EQ(listen(listener_.get(), 8), 0);
    auto started = PeerProxy::Start({{port_, 1}});
    ASSERT_TRUE(started.ok()) << started.status();
    proxy_ = *std::move(started);
  }

  OwnedFd Connect() const {
    OwnedFd caller(socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address = SocketAddress(PeerProxy::kFrontHost, port_);
    EXPECT_EQ(connect(caller.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    return caller;
  }
  OwnedFd Accept() const { return OwnedFd(accept(listener_.get(), nullptr, nullptr)); }
  static void Send(const OwnedFd& to, std::string_view bytes) {
    EXPECT_EQ(send(to.get(), bytes.data(), bytes.size(), 0), std::ssize(bytes));
  }
  static std::string Receive(const OwnedFd& from, size_t count) {
    std::string bytes(count, 0);
    bytes.resize(static_cast<size_t>(recv(from.get(), bytes.data(), count, MSG_WAITALL)));
    return bytes;
  }
  static bool IsSilent(const OwnedFd& fd) {
    pollfd event{fd.get(), POLLIN, 0};
    return poll(&event, 1, 20) == 0;
  }

  const int port_ = FreePorts(1)[0];
  const OwnedFd listener_{socket(AF_INET, SOCK_STREAM, 0)};
  std::unique_ptr<PeerProxy> proxy_;
};

TEST_F(PeerProxyTest, HoldsTheConnectionsToAndFromACutBroker) {
  for (const auto& [broker, group] : {std::pair(1, kOtherGroup), std::pair(2, getpgrp())}) {
    const OwnedFd caller = Connect();
    const OwnedFd callee = Accept();
    proxy_->Cut(broker, group);
    const OwnedFd late = Connect();
    Send(caller, "a");
    Send(callee, "b");
    Send(late, "c");
    EXPECT_TRUE(IsSilent(callee) && IsSilent(caller) && IsSilent(listener_));
    proxy_->Restore();
    EXPECT_EQ(Receive(callee, 1) + Receive(caller, 1) + Receive(Accept(), 1), "abc");
  }
}

TEST_F(PeerProxyTest, ForwardsAllBytesAndTheCloseBetweenOtherBrokers) {
  proxy_->Cut(2, kOtherGroup);
  std::string bytes;
  for (int i = 0; i < 1'000'000; ++i) bytes += std::to_string(i);
  OwnedFd caller = Connect();
  const OwnedFd callee = Accept();
  std::thread sender([&] { Send(std::exchange(caller, {}), bytes); });
  EXPECT_TRUE(Receive(callee, bytes.size() + 1) == bytes);
  sender.join();
}

}  // namespace
}  // namespace garam::experiment
