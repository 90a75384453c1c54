#include "broker/peers/peer_addresses.h"

#include <gtest/gtest.h>

#include <string>

namespace garam {
namespace {

using enum HandshakeOutcome;

const HostPort kFromPeer{"peer", 1};
const HostPort kConfigured{"configured", 1};
const HostPort kStored{"stored", 1};

class PeerAddressesTest : public testing::Test {
 protected:
  // Makes `times` handshakes that end with `outcome`. Returns the first letter of each host tried.
  std::string Tried(HandshakeOutcome outcome, int times) {
    std::string tried;
    for (int i = 0; i < times; ++i) {
      const HostPort at = addresses_.current();
      tried += at.host.front();
      addresses_.OnHandshake(at, outcome);
    }
    return tried;
  }

  PeerAddresses addresses_;
};

TEST_F(PeerAddressesTest, TheConfiguredAddressIsTriedBeforeTheStoredOne) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(addresses_.current(), kConfigured);
}

TEST_F(PeerAddressesTest, AddressesAreTriedRoundRobinUntilOneResponds) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Tried(kRefused, 3), "ccc");
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Tried(kRefused, 5), "cscsc");
  EXPECT_EQ(Tried(kRejected, 4), "scsc");
  EXPECT_EQ(Tried(kTimedOut, 8), "ssscccss");
}

TEST_F(PeerAddressesTest, AnAddressIsKeptWhileItResponds) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Tried(kDone, 1), "c");
  addresses_.Set(AddressSource::kMetadata, kStored);
  addresses_.Set(AddressSource::kPeer, kFromPeer);
  EXPECT_EQ(Tried(kDone, 2), "cc");
  EXPECT_EQ(Tried(kRefused, 4), "cpcp");
}

TEST_F(PeerAddressesTest, AResponseDropsTheOtherAddresses) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Tried(kDone, 1), "c");
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Tried(kRefused, 3), "ccc");
}

TEST_F(PeerAddressesTest, OnlyANewAddressFromThePeerIsTriedImmediately) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  addresses_.Set(AddressSource::kPeer, kFromPeer);
  EXPECT_EQ(addresses_.current(), kFromPeer);
  EXPECT_EQ(Tried(kRefused, 4), "pcsp");
  addresses_.Set(AddressSource::kPeer, kFromPeer);
  EXPECT_EQ(addresses_.current(), kConfigured);
  addresses_.Set(AddressSource::kPeer, kStored);
  EXPECT_EQ(addresses_.current(), kStored);
}

// For example, the configuration has an IP address, and the peer reports its host name.
TEST_F(PeerAddressesTest, TheAddressFromThePeerIsTriedWhenTheCurrentOneFails) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Tried(kDone, 1), "c");
  addresses_.Set(AddressSource::kPeer, kFromPeer);
  EXPECT_EQ(Tried(kDone, 1), "c");
  EXPECT_EQ(Tried(kRefused, 3), "cpc");
}

TEST_F(PeerAddressesTest, ALateResponseFromAnEarlierAddressSelectsIt) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kPeer, kFromPeer);
  addresses_.OnHandshake(kConfigured, kRefused);
  EXPECT_EQ(addresses_.current(), kFromPeer);
  addresses_.OnHandshake(kConfigured, kDone);
  EXPECT_EQ(addresses_.current(), kConfigured);
}

TEST_F(PeerAddressesTest, OnlyTheConfiguredAddressIsCertain) {
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_TRUE(addresses_.IsCertain(kStored));  // No address is configured.
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_TRUE(addresses_.IsCertain(kConfigured));
  EXPECT_FALSE(addresses_.IsCertain(kStored));
}

}  // namespace
}  // namespace garam
