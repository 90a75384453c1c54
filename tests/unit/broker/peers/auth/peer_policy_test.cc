#include "broker/peers/auth/peer_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam {
namespace {

using ::testing::HasSubstr;

tls::Certificate CertificateFor(const std::string& name) {
  return tls::CertificateOf(tls::Must(tls::LabCa().Issue({.common_name = name, .names = {name}})));
}

class PeerPolicyTest : public ::testing::Test {
 protected:
  void UseTls(tls::ClientAuth client_auth, bool brokers_only = false) {
    settings_.tls = PeerSecuritySettings::Tls{.settings = {.client_auth = client_auth},
                                              .brokers_only = brokers_only};
    identity_.certificate = CertificateFor("kafka-1");
  }
  PeerPolicy Policy() const { return PeerPolicyOf(settings_, identity_).value(); }
  bool AcceptsOpen() const { return !Policy().required_incoming.any() && !Policy().uses_token; }
  bool IsNode(const std::string& name) const {
    return Policy().certificates.value().Match(CertificateFor(name));
  }

  PeerSecuritySettings settings_;
  PeerIdentity identity_;
};

TEST_F(PeerPolicyTest, AnOpenClusterNeitherInitiatesNorWarns) {
  EXPECT_TRUE(AcceptsOpen());
  EXPECT_FALSE(Policy().initiates);
  EXPECT_EQ(Policy().warning, "");
}

TEST_F(PeerPolicyTest, WarnsWhenClientsLogInAndNodesDoNot) {
  settings_.clients_are_checked = true;
  EXPECT_THAT(Policy().warning, HasSubstr("garam.peer.secret"));
  settings_.logins.emplace_back();
  EXPECT_THAT(Policy().warning, HasSubstr("has no password"));
}

TEST_F(PeerPolicyTest, ASecretIsRequiredWithoutAnyOtherKey) {
  identity_.has_secret = true;
  EXPECT_TRUE(Policy().required_incoming.secret);
  EXPECT_TRUE(Policy().required_outgoing.secret);
  EXPECT_EQ(Policy().warning, "");
}

TEST_F(PeerPolicyTest, EachRoundOfTheMoveIsCompatibleWithThePreviousOne) {
  identity_.has_secret = true;
  settings_.mode = PeerSecurityMode::kAccept;
  EXPECT_TRUE(AcceptsOpen() && Policy().offered.secret && !Policy().required_outgoing.any());
  EXPECT_THAT(Policy().warning, HasSubstr("set it to connect"));
  settings_.mode = PeerSecurityMode::kConnect;
  EXPECT_TRUE(AcceptsOpen() && Policy().initiates && Policy().required_outgoing.secret);
  EXPECT_THAT(Policy().warning, HasSubstr("set it to require"));
  settings_.mode = PeerSecurityMode::kRequire;
  EXPECT_TRUE(!AcceptsOpen() && Policy().initiates);
  EXPECT_EQ(Policy().warning, "");
}

TEST_F(PeerPolicyTest, TheFirstRoundReachesEveryNodeThatAlreadyUsesTls) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.mode = PeerSecurityMode::kAccept;
  EXPECT_TRUE(Policy().initiates && Policy().offered.tls);
  EXPECT_FALSE(Policy().certificates.has_value());
}

TEST_F(PeerPolicyTest, OffIgnoresTheListenersAndSaysSo) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.mode = PeerSecurityMode::kOff;
  EXPECT_FALSE(Policy().offered.any());
  EXPECT_THAT(Policy().warning, HasSubstr("garam.peer.security=off"));
}

TEST_F(PeerPolicyTest, Cve202330450ACheckThatCannotBeMadeIsAnError) {
  settings_.mode = PeerSecurityMode::kRequire;
  EXPECT_THAT(PeerPolicyOf(settings_, identity_), FailsWith(Errc::kInvalidConfig));
  settings_ = {.principals = {"CN=kafka-2"}};
  EXPECT_THAT(PeerPolicyOf(settings_, identity_), FailsWith(Errc::kInvalidConfig));
  settings_ = {.accepted_secret = "next"};
  EXPECT_THAT(PeerPolicyOf(settings_, identity_), FailsWith(Errc::kInvalidConfig));
  settings_ = {.tls = PeerSecuritySettings::Tls()};
  EXPECT_THAT(PeerPolicyOf(settings_, identity_), FailsWith(Errc::kInvalidConfig));
}

TEST_F(PeerPolicyTest, TlsWithoutClientAuthenticationOnlyEncrypts) {
  UseTls(tls::ClientAuth::kNone);
  EXPECT_TRUE(Policy().required_incoming.tls);
  EXPECT_FALSE(Policy().requests_certificate);
  EXPECT_THAT(Policy().warning, HasSubstr("encrypted but not authenticated"));
}

TEST_F(PeerPolicyTest, AnExplicitModeChecksCertificatesStrictly) {
  UseTls(tls::ClientAuth::kNone);
  settings_.mode = PeerSecurityMode::kRequire;
  settings_.voter_hosts = {"kafka-1", "kafka-2"};
  EXPECT_TRUE(Policy().requests_certificate);
  EXPECT_TRUE(IsNode("kafka-1"));
  EXPECT_FALSE(IsNode("kafka-2"));
  EXPECT_EQ(Policy().warning, "");
}

TEST_F(PeerPolicyTest, SuperUsersAreNodesUnlessTheNodesAreNamed) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.tls->mapping = tls::PrincipalMapping::Parse("RULE:^CN=(.*)$/$1/").value();
  settings_.super_users = {"kafka-1", "kafka-2", "admin"};
  EXPECT_TRUE(IsNode("kafka-2"));
  EXPECT_FALSE(IsNode("alice"));
  EXPECT_EQ(Policy().warning, "");
  settings_.principals = {"CN=kafka-2"};
  EXPECT_TRUE(IsNode("kafka-2"));
  EXPECT_FALSE(IsNode("admin"));
}

TEST_F(PeerPolicyTest, WithoutNamesTheVotersHostsCountAndTheNodeWarns) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.voter_hosts = {"kafka-1", "kafka-2"};
  EXPECT_TRUE(IsNode("kafka-2"));
  EXPECT_FALSE(IsNode("alice"));
  EXPECT_THAT(Policy().warning, HasSubstr("if it names kafka-1 or kafka-2"));
  settings_.voter_hosts = {"10.0.0.1", "10.0.0.2"};
  EXPECT_FALSE(Policy().certificates.has_value());
  EXPECT_TRUE(Policy().requests_certificate);
  EXPECT_THAT(Policy().warning, HasSubstr("a client's certificate too: "));
}

TEST_F(PeerPolicyTest, WhereClientsNeedAclsACertificateForAVotersHostDoesNotIdentifyANode) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.denies_by_default = true;
  for (const auto& hosts : {std::vector<std::string>{"kafka-1", "kafka-2"}, {}}) {
    settings_.voter_hosts = hosts;
    ASSERT_TRUE(Policy().certificates.has_value());
    EXPECT_TRUE(IsNode("kafka-1"));
    EXPECT_FALSE(IsNode("kafka-2"));
    EXPECT_EQ(Policy().warning, "");
  }
}

TEST_F(PeerPolicyTest, AnEmptySubjectIsNotTheSameSubject) {
  const NodeCertificates nodes{.own_subject = ""};
  EXPECT_FALSE(nodes.Match({.subject = "", .names = {"client"}}));
}

TEST_F(PeerPolicyTest, ABrokerAcceptsItsTokenInPlaceOfWhatItsControllersMayLack) {
  UseTls(tls::ClientAuth::kNone, /*brokers_only=*/true);
  identity_.has_secret = identity_.secret_of_brokers_only = true;
  EXPECT_TRUE(Policy().offered.tls && Policy().offered.secret && Policy().initiates);
  EXPECT_TRUE(Policy().uses_token && !Policy().required_outgoing.any());
  EXPECT_THAT(Policy().warning, HasSubstr("give both listeners the same protocol"));
  settings_.mode = PeerSecurityMode::kRequire;
  EXPECT_EQ(Policy().required_incoming, Policy().offered);
}

TEST_F(PeerPolicyTest, ABrokerWithATokenWarnsAboutItsClientsCertificates) {
  UseTls(tls::ClientAuth::kRequired, /*brokers_only=*/true);
  EXPECT_TRUE(Policy().uses_token);
  EXPECT_THAT(Policy().warning, HasSubstr("accept a client's certificate too"));
}

TEST_F(PeerPolicyTest, ASaslPortWithoutAPasswordIsClosedToOtherNodes) {
  settings_.logins.emplace_back();
  settings_.port_needs_credentials = true;
  EXPECT_TRUE(Policy().required_incoming.secret);
  EXPECT_THAT(Policy().warning, HasSubstr("refuses other brokers"));
  UseTls(tls::ClientAuth::kRequired);
  EXPECT_TRUE(Policy().required_incoming.secret);
  settings_.needs_other_nodes = true;
  EXPECT_THAT(PeerPolicyOf(settings_, identity_), FailsWith(Errc::kInvalidConfig));
  settings_.principals = {"CN=kafka-2"};
  EXPECT_FALSE(Policy().offered.secret);
}

TEST_F(PeerPolicyTest, AnotherListenersTrustStoreDoesNotIdentifyNodes) {
  UseTls(tls::ClientAuth::kRequired);
  settings_.tls->other_trust_store = true;
  EXPECT_TRUE(IsNode("kafka-1"));
  EXPECT_FALSE(IsNode("alice"));
}

}  // namespace
}  // namespace garam
