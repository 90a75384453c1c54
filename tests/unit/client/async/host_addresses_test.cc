#include "client/async/host_addresses.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

namespace garam::async {
namespace {

TEST(HostAddressesTest, AKnownNameDoesNotWaitForTheResolver) {
  std::promise<std::optional<in_addr>> slow;
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  HostAddresses addresses([lookups, later = slow.get_future().share()](const std::string&) {
    return ++*lookups == 1 ? in_addr{1} : later.get();
  });
  for (int i = 0; i < 100; ++i) EXPECT_EQ(addresses.Find("kafka1").value().s_addr, 1u);
  EXPECT_LE(*lookups, 2) << "one refresh at a time";
  slow.set_value(in_addr{2});
  while (addresses.Find("kafka1").value().s_addr != 2u) std::this_thread::yield();
}

TEST(HostAddressesTest, ANameThatDisappearsKeepsItsAddress) {
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  HostAddresses addresses([lookups](const std::string&) {
    return ++*lookups == 1 ? std::optional(in_addr{1}) : std::nullopt;
  });
  // The third lookup starts only after the result of the second has been stored.
  while (*lookups < 3) ASSERT_EQ(addresses.Find("kafka1").value().s_addr, 1u);
  EXPECT_EQ(addresses.Find("kafka1").value().s_addr, 1u);
  EXPECT_FALSE(addresses.Find("unknown").has_value());
}

}  // namespace
}  // namespace garam::async
