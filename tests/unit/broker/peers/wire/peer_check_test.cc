#include "broker/peers/wire/peer_check.h"

#include <gtest/gtest.h>

#include "common/status.h"

namespace garam {
namespace {

NodeIdentity MemberOf(int node, std::string cluster) {
  return {NodeId(node), Incarnation(1), StartId(2), std::move(cluster)};
}

TEST(PeerCheckTest, OneClusterAgrees) {
  EXPECT_TRUE(CheckPeer(MemberOf(1, "c"), MemberOf(2, "c"), {}).ok());
  EXPECT_TRUE(CheckPeer(MemberOf(1, ""), MemberOf(2, "c"), {}).ok());
  EXPECT_TRUE(CheckPeer(MemberOf(1, "c"), MemberOf(2, ""), {}).ok());
}

TEST(PeerCheckTest, AnotherClusterIsRefused) {
  const absl::Status status = CheckPeer(MemberOf(1, "c"), MemberOf(2, "d"), {});
  EXPECT_EQ(ErrcOf(status), Errc::kInconsistentClusterId);
  EXPECT_EQ(status.message(), "broker 2 belongs to cluster d, this broker to c");
}

TEST(PeerCheckTest, AProtocolThatOnlyOneSideSpeaksIsRefused) {
  const absl::Status newer = CheckPeer(MemberOf(1, "c"), MemberOf(2, "c"), {7, 9});
  EXPECT_EQ(ErrcOf(newer), Errc::kUnsupportedVersion);
  EXPECT_EQ(
      newer.message(),
      "broker 2 supports peer protocol versions 7 to 9, this broker 1 to 1: upgrade this broker");
  EXPECT_TRUE(CheckPeer(MemberOf(1, "c"), MemberOf(2, "c"), {1, 9}).ok());
  EXPECT_EQ(ErrcOf(CheckPeer(MemberOf(1, "c"), MemberOf(2, "c"), {0, 0})),
            Errc::kUnsupportedVersion);
}

TEST(PeerCheckTest, TheNewestVersionThatBothSpeakIsSpoken) {
  const ProtocolRange ours;
  EXPECT_EQ(AgreedProtocol({1, 1}), 1);
  EXPECT_EQ(AgreedProtocol({1, static_cast<uint16_t>(ours.max + 5)}), ours.max);
}

TEST(PeerCheckTest, TwoFoldersUnderOneNodeIdAreRefused) {
  NodeIdentity other = MemberOf(1, "c");
  EXPECT_TRUE(CheckPeer(MemberOf(1, "c"), other, {}).ok());
  other.incarnation = Incarnation(9);
  EXPECT_FALSE(CheckPeer(MemberOf(1, "c"), other, {}).ok());
}

}  // namespace
}  // namespace garam
