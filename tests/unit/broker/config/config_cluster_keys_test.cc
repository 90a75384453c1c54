// The keys through which nodes find each other, as Kafka deployments set them.
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ConfigClusterKeysTest : public ConfigFixture {};

TEST_F(ConfigClusterKeysTest, ZooKeeperHasServersAndAChroot) {
  const BrokerConfig config = Config("zookeeper.connect=a:1, b,[::1]:3/kafka/one/");
  EXPECT_THAT(config.zookeeper->servers,
              ElementsAre(HostPort{"a", 1}, HostPort{"b", 2181}, HostPort{"::1", 3}));
  EXPECT_EQ(config.zookeeper->chroot, "/kafka/one");
  EXPECT_FALSE(config.zookeeper->is_local);
}

TEST_F(ConfigClusterKeysTest, ZooKeeperHasItsOwnTlsSettings) {
  const std::string plain = "zookeeper.connect=z\nzookeeper.ssl.truststore.location=/z\n";
  const std::string secured =
      plain + "zookeeper.ssl.client.enable=true\nssl.keystore.location=/k\n";
  EXPECT_EQ(*Config(plain).zookeeper->tls, std::nullopt);
  EXPECT_EQ(*Config(secured).zookeeper->tls, tls::Settings{.truststore_location = "/z"});
  EXPECT_EQ(*Config(secured + "zookeeper.ssl.endpoint.identification.algorithm=").zookeeper->tls,
            (tls::Settings{.truststore_location = "/z", .verify_host_name = false}));
  EXPECT_FALSE(Config(secured + "zookeeper.ssl.enabled.protocols=SSLv2").zookeeper->tls.ok());
}

TEST_F(ConfigClusterKeysTest, ZooKeeperIsNotUsedWithVotersOrIfItsAddressIsInvalid) {
  EXPECT_FALSE(Config("zookeeper.connect=z\nnode.id=1\ncontroller.quorum.voters=1@a:1").zookeeper);
  EXPECT_FALSE(Config("zookeeper.connect=z:port").zookeeper);
  EXPECT_THAT(Load()->warnings, ElementsAre(HasSubstr("zookeeper.connect")));
}

TEST_F(ConfigClusterKeysTest, SomeSettingsImplySeveralBrokers) {
  const auto key = [this](const std::string& line) {
    return Config("zookeeper.connect=z\n" + line).zookeeper->several_brokers_key;
  };
  EXPECT_EQ(key("broker.id=1\noffsets.topic.replication.factor=1"), "");
  EXPECT_EQ(key("broker.id=1001"), "");
  EXPECT_EQ(key("broker.id=2"), "broker.id");
  EXPECT_EQ(key("offsets.topic.replication.factor=3"), "offsets.topic.replication.factor");
  EXPECT_EQ(key("min.insync.replicas=2"), "min.insync.replicas");
}

TEST_F(ConfigClusterKeysTest, WithoutAControllerListenerPeersUseTheInterBrokerListener) {
  const BrokerConfig config = Config(
      "zookeeper.connect=z\nlisteners=OUT://:9093,IN://:9092\ninter.broker.listener.name=in\n"
      "advertised.listeners=OUT://localhost:19093,IN://kafka1:9092\n"
      "listener.security.protocol.map=OUT:PLAINTEXT,IN:PLAINTEXT");
  EXPECT_EQ(config.control_listener, std::nullopt);
  EXPECT_EQ(config.shared_listener, "IN");
  EXPECT_EQ(config.control_address, (HostPort{"kafka1", 9092}));
}

TEST_F(ConfigClusterKeysTest, LocalhostIsNotAdvertisedToARemoteController) {
  const std::string broker =
      "node.id=2\nprocess.roles=broker\nadvertised.listeners=PLAINTEXT://localhost:29092\n";
  EXPECT_EQ(Config(broker + "controller.quorum.voters=1@controller:9093").control_address,
            (HostPort{"machine", 9092}));
  EXPECT_EQ(Config(broker + "controller.quorum.voters=1@localhost:9093").control_address,
            (HostPort{"localhost", 29092}));
}

TEST_F(ConfigClusterKeysTest, LegacyListenerKeysApplyOnlyWithZooKeeper) {
  const std::string older = "port=9093\nadvertised.host.name=kafka\n";
  const BrokerConfig config = Config(older + "zookeeper.connect=z");
  EXPECT_THAT(config.listeners, ElementsAre(Listener{"PLAINTEXT", {"", 9093}}));
  EXPECT_THAT(config.advertised_listeners, ElementsAre(Listener{"PLAINTEXT", {"kafka", 9093}}));
  EXPECT_THAT(Config(older).listeners, ElementsAre(Listener{"PLAINTEXT", {"", 9092}}));
}

TEST_F(ConfigClusterKeysTest, ADedicatedControllerHasOnlyItsControllerListener) {
  const BrokerConfig config = Config(
      "node.id=1\nprocess.roles=controller\nlisteners=C://:9093\ncontroller.listener.names=C\n"
      "advertised.listeners=C://c1:9093\ncontroller.quorum.bootstrap.servers=c1:9093,c2:9093");
  EXPECT_TRUE(config.controller_only);
  EXPECT_THAT(config.listeners, IsEmpty());
  EXPECT_EQ(config.control_address, (HostPort{"c1", 9093}));
  EXPECT_THAT(config.bootstrap_servers, ElementsAre(HostPort{"c1", 9093}, HostPort{"c2", 9093}));
  EXPECT_THAT(Refusal("process.roles=controller"), HasSubstr("controller.listener.names"));
}

TEST_F(ConfigClusterKeysTest, MetaPropertiesSelectsTheInitialControllers) {
  const std::string file = "node.id=1\ncontroller.quorum.bootstrap.servers=a:9093,b:9093";
  EXPECT_EQ(Config(file).founders, Founders::kAllServers);
  sources_.meta_properties = "node.id=7\ngaram.initial.controllers=standalone";
  EXPECT_EQ(Config(file).founders, Founders::kThisNode);
  sources_.meta_properties = "garam.initial.controllers=none";
  EXPECT_EQ(Config(file).founders, Founders::kOtherNodes);
  sources_.meta_properties =
      "garam.initial.controllers=1@a:9093:JEXY6aqzQY-32P5TStzaFg,2@[::1]:9094";
  EXPECT_THAT(Config(file).voters, ElementsAre(VoterAddress{NodeId(1), {"a", 9093}},
                                               VoterAddress{NodeId(2), {"::1", 9094}}));
}

TEST_F(ConfigClusterKeysTest, ImageVariablesSetTheClusterId) {
  for (const char* variable : {"CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"}) {
    sources_.environment = {{variable, "the-id"}};
    EXPECT_EQ(Config("").cluster_id, "the-id") << variable;
  }
  sources_.environment = {{"CLUSTER_ID", "two words"}};
  EXPECT_EQ(Config("").cluster_id, "");
  EXPECT_THAT(Load()->warnings, ElementsAre(HasSubstr("CLUSTER_ID")));
}

}  // namespace
}  // namespace garam
