#include "broker/peers/peer_addresses.h"

#include <gtest/gtest.h>

#include <string>

namespace garam {
namespace {

using enum HandshakeOutcome;

const HostPort kTold{"told", 1};
const HostPort kConfigured{"configured", 1};
const HostPort kStored{"stored", 1};

class PeerAddressesTest : public testing::Test {
 protected:
  // Where the peer is asked one time after the other, while each time ends like this.
  std::string Asked(HandshakeOutcome outcome, int times) {
    std::string asked;
    for (int i = 0; i < times; ++i) {
      const HostPort at = addresses_.current();
      asked += at.host.front();
      addresses_.OnAsked(at, outcome);
    }
    return asked;
  }

  PeerAddresses addresses_;
};

TEST_F(PeerAddressesTest, TheFirstAddressIsAskedWhateverIsRememberedBeside) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(addresses_.current(), kConfigured);
}

TEST_F(PeerAddressesTest, UntilOneAnswersTheyAreAskedInTurn) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Asked(kRefused, 3), "ccc");
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Asked(kRefused, 5), "cscsc");
  EXPECT_EQ(Asked(kRejected, 4), "scsc");
  EXPECT_EQ(Asked(kTimedOut, 8), "ssscccss");
}

TEST_F(PeerAddressesTest, OneThatAnswersIsKeptUntilItNoLongerDoes) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Asked(kDone, 1), "c");
  addresses_.Set(AddressSource::kMetadata, kStored);
  addresses_.Set(AddressSource::kPeer, kTold);
  EXPECT_EQ(Asked(kDone, 2), "cc");
  EXPECT_EQ(Asked(kRefused, 4), "ctct");
}

TEST_F(PeerAddressesTest, WhatWasSaidBeforeAnAnswerIsForgotten) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Asked(kDone, 1), "c");
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_EQ(Asked(kRefused, 3), "ccc");
}

TEST_F(PeerAddressesTest, WhatThePeerSaysIsTriedAtOnceButNotAgainBeforeItsTurn) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kMetadata, kStored);
  addresses_.Set(AddressSource::kPeer, kTold);
  EXPECT_EQ(addresses_.current(), kTold);
  EXPECT_EQ(Asked(kRefused, 4), "tcst");
  addresses_.Set(AddressSource::kPeer, kTold);
  EXPECT_EQ(addresses_.current(), kConfigured);
  addresses_.Set(AddressSource::kPeer, kStored);
  EXPECT_EQ(addresses_.current(), kStored);
}

// The configuration has a number, and the peer says the name that it goes by.
TEST_F(PeerAddressesTest, WhatThePeerSaysIsTriedWhereItNoLongerAnswers) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_EQ(Asked(kDone, 1), "c");
  addresses_.Set(AddressSource::kPeer, kTold);
  EXPECT_EQ(Asked(kDone, 1), "c");
  EXPECT_EQ(Asked(kRefused, 3), "ctc");
}

TEST_F(PeerAddressesTest, AnAnswerFromAPlaceThatWasGivenUpCountsToo) {
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  addresses_.Set(AddressSource::kPeer, kTold);
  addresses_.OnAsked(kConfigured, kRefused);
  EXPECT_EQ(addresses_.current(), kTold);
  addresses_.OnAsked(kConfigured, kDone);
  EXPECT_EQ(addresses_.current(), kConfigured);
}

TEST_F(PeerAddressesTest, OnlyWhereItIsConfiguredThePeerHasToBe) {
  addresses_.Set(AddressSource::kMetadata, kStored);
  EXPECT_TRUE(addresses_.IsCertain(kStored));  // There is nothing better.
  addresses_.Set(AddressSource::kConfiguration, kConfigured);
  EXPECT_TRUE(addresses_.IsCertain(kConfigured));
  EXPECT_FALSE(addresses_.IsCertain(kStored));
}

}  // namespace
}  // namespace garam
