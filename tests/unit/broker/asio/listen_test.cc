#include "broker/asio/listen.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

using boost::asio::ip::make_address;
using boost::asio::ip::tcp;

class ListenTest : public testing::Test {
 protected:
  bool Reaches(const char* address, uint16_t port) {
    tcp::socket socket(context_);
    boost::system::error_code error;
    socket.connect({make_address(address), port}, error);
    return !error;
  }

  boost::asio::io_context context_;
};

TEST_F(ListenTest, EveryAddressOfANameIsReachedOnOnePort) {
  const auto acceptors =
      ListenOnAll(context_, {make_address("127.0.0.1"), make_address("127.0.0.2")}, {});
  ASSERT_TRUE(acceptors.ok()) << acceptors.status();
  ASSERT_EQ(acceptors->size(), 2U);
  const uint16_t port = acceptors->front().local_endpoint().port();
  EXPECT_NE(port, 0);
  EXPECT_TRUE(Reaches("127.0.0.1", port));
  EXPECT_TRUE(Reaches("127.0.0.2", port));
  EXPECT_FALSE(Reaches("127.0.0.3", port));
}

TEST_F(ListenTest, AnAddressThatTheMachineDoesNotHaveIsSkipped) {
  // 192.0.2.0/24 is reserved for documentation, so no machine has this address.
  const auto unavailable = make_address("192.0.2.1");
  const auto acceptors = ListenOnAll(context_, {unavailable, make_address("127.0.0.1")}, {});
  ASSERT_TRUE(acceptors.ok()) << acceptors.status();
  EXPECT_EQ(acceptors->size(), 1U);
  EXPECT_FALSE(ListenOnAll(context_, {unavailable}, {}).ok()) << "it is the only one";
}

TEST_F(ListenTest, APortInUseOnOneAddressIsAnError) {
  const auto taken = Listen(context_, {.host = "127.0.0.2"});
  ASSERT_TRUE(taken.ok());
  const uint16_t port = taken->front().local_endpoint().port();
  EXPECT_FALSE(ListenOnAll(context_, {make_address("127.0.0.1"), make_address("127.0.0.2")},
                           {.host = "", .port = port})
                   .ok());
}

TEST_F(ListenTest, AWildcardHostListensOnIpv4AndIpv6) {
  const auto one = Listen(context_, {.host = "::1"});
  for (const char* host : {"", "0.0.0.0", "::"}) {
    const auto acceptors = Listen(context_, {.host = host});
    ASSERT_TRUE(acceptors.ok()) << acceptors.status();
    const uint16_t port = acceptors->front().local_endpoint().port();
    EXPECT_TRUE(Reaches("127.0.0.1", port)) << host;
    EXPECT_EQ(Reaches("::1", port), one.ok()) << host;
  }
}

TEST_F(ListenTest, AnUnknownHostNameIsAnError) {
  EXPECT_FALSE(Listen(context_, {.host = "no-such-host.invalid"}).ok());
}

}  // namespace
}  // namespace garam
