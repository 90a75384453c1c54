// The security variables of the Apache, Confluent and Bitnami images.
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::Pair;

class ConfigImageSecurityTest : public ConfigFixture {
 protected:
  ConfigImageSecurityTest() {
    sources_.read_file = [this](const std::string& path) -> absl::StatusOr<std::string> {
      if (files_.contains(path)) return files_[path];
      return absl::NotFoundError("cannot read " + path);
    };
  }

  tls::Settings TlsOfSslListener() {
    return Config("listeners=SSL://:1").security.listeners["SSL"].tls;
  }
  static std::string BrokerPasswordOf(const ListenerSecuritySettings& listener) {
    return sasl::ReadBrokerLogin(listener.sasl.jaas).value().value_or(sasl::BrokerLogin{}).password;
  }

  const std::string three_listeners_ =
      "listeners=CLIENT://:1,INTERNAL://:2,CONTROLLER://:3\ncontroller.listener.names=CONTROLLER\n"
      "inter.broker.listener.name=INTERNAL\nlistener.security.protocol.map="
      "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT\n";
  std::map<std::string, std::string> files_;
};

TEST_F(ConfigImageSecurityTest, ApachesVariablesNameFilesInTheSecretsDirectory) {
  files_ = {{"/etc/kafka/secrets/store_creds", "store\n"}, {"/etc/kafka/secrets/key_creds", "key"}};
  sources_.environment = {{"KAFKA_SSL_KEYSTORE_FILENAME", "a.jks"},
                          {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "store_creds"},
                          {"KAFKA_SSL_KEY_CREDENTIALS", "key_creds"},
                          {"KAFKA_SSL_TRUSTSTORE_FILENAME", "t.jks"},
                          {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "absent"},
                          {"KAFKA_SSL_TRUSTSTORE_PASSWORD", "given"}};
  const tls::Settings settings = TlsOfSslListener();
  EXPECT_EQ(settings.keystore_location, "/etc/kafka/secrets/a.jks");
  EXPECT_EQ(settings.keystore_password, "store");
  EXPECT_EQ(settings.key_password, "key");
  EXPECT_EQ(settings.truststore_location, "/etc/kafka/secrets/t.jks");
  EXPECT_EQ(settings.truststore_password, "given");
  EXPECT_EQ(settings.client_auth, tls::ClientAuth::kNone);
  EXPECT_THAT(Load()->warnings, IsEmpty());
}

TEST_F(ConfigImageSecurityTest, AMissingFileMattersOnlyToAListenerThatNeedsIt) {
  sources_.environment = {{"KAFKA_SSL_KEY_CREDENTIALS", "hunter2"},
                          {"KAFKA_CLIENT_PASSWORDS_FILE", "/absent"}};
  EXPECT_THAT(Config("").given, IsEmpty());
  const std::string refusal = Refusal("listeners=SSL://:1");
  EXPECT_THAT(refusal, HasSubstr("KAFKA_SSL_KEY_CREDENTIALS"));
  EXPECT_THAT(refusal, Not(HasSubstr("hunter2")));
}

TEST_F(ConfigImageSecurityTest, BitnamiFindsItsStoresAndRequiresCertificates) {
  files_ = {{"/bitnami/kafka/config/certs/kafka.keystore.jks", ""},
            {"/opt/bitnami/kafka/config/certs/kafka.truststore.jks", ""}};
  sources_.environment = {{"KAFKA_CERTIFICATE_PASSWORD", "all"}};
  const tls::Settings settings = TlsOfSslListener();
  EXPECT_EQ(settings.keystore_location, "/bitnami/kafka/config/certs/kafka.keystore.jks");
  EXPECT_EQ(settings.truststore_location, "/opt/bitnami/kafka/config/certs/kafka.truststore.jks");
  EXPECT_EQ(settings.keystore_password, "all");
  EXPECT_EQ(settings.client_auth, tls::ClientAuth::kRequired);
  sources_.environment.emplace_back("KAFKA_TLS_SSL_CLIENT_AUTH", "requested");
  EXPECT_EQ(TlsOfSslListener().client_auth, tls::ClientAuth::kRequested);
  sources_.environment.emplace_back("KAFKA_TLS_CLIENT_AUTH", "no");
  EXPECT_THAT(Refusal("listeners=SSL://:1"), HasSubstr("KAFKA_TLS_CLIENT_AUTH"));
}

TEST_F(ConfigImageSecurityTest, BitnamisPemKeyHasAFileOfItsOwn) {
  const std::string certs = "/opt/bitnami/kafka/config/certs/";
  files_ = {{certs + "kafka.keystore.pem", ""}, {certs + "kafka.keystore.key", ""}, {"/ca", ""}};
  sources_.environment = {{"KAFKA_TLS_TYPE", "PEM"}, {"KAFKA_TLS_TRUSTSTORE_FILE", "/ca"}};
  EXPECT_EQ(TlsOfSslListener().keystore_location, certs + "kafka.keystore.pem");
  EXPECT_EQ(TlsOfSslListener().key_location, certs + "kafka.keystore.key");
  EXPECT_EQ(TlsOfSslListener().truststore_location, "/ca");
  sources_.environment.emplace_back("KAFKA_CFG_SSL_KEYSTORE_TYPE", "JKS");
  EXPECT_EQ(TlsOfSslListener().key_location, certs + "kafka.keystore.key");
  sources_.environment.emplace_back("KAFKA_CFG_LISTENER_NAME_SSL_SSL_KEYSTORE_LOCATION", "/own");
  EXPECT_EQ(TlsOfSslListener().key_location, "");
}

TEST_F(ConfigImageSecurityTest, BitnamisUsersGetPlainAndScramAndItsBrokersTheirOwnPasswords) {
  files_ = {{"/passwords", "one;two\n"}};
  sources_.environment = {{"KAFKA_CLIENT_USERS", "a,b@example.com"},
                          {"KAFKA_CLIENT_PASSWORDS_FILE", "/passwords"},
                          {"KAFKA_INTER_BROKER_USER", "broker"},
                          {"KAFKA_INTER_BROKER_PASSWORD", "in\"ter\\"},
                          {"KAFKA_CONTROLLER_PASSWORD", "control"}};
  SecuritySettings security = Config(three_listeners_).security;
  EXPECT_THAT(security.listeners["CLIENT"].sasl.plain_users,
              ElementsAre(Pair("a", "one"), Pair("b@example.com", "two")));
  EXPECT_EQ(security.listeners["CLIENT"].sasl.mechanisms.size(), 3u);
  EXPECT_EQ(security.initial_users.size(), 4u);
  EXPECT_EQ(BrokerPasswordOf(security.listeners["CLIENT"]), "");
  EXPECT_EQ(BrokerPasswordOf(security.listeners["INTERNAL"]), "in\"ter\\");
  EXPECT_EQ(BrokerPasswordOf(security.listeners["CONTROLLER"]), "control");
}

TEST_F(ConfigImageSecurityTest, BitnamisDefaultPasswordsAreNotAdopted) {
  sources_.environment = {{"KAFKA_CFG_NUM_PARTITIONS", "1"}};
  SecuritySettings security = Config(three_listeners_).security;
  EXPECT_THAT(security.listeners["CLIENT"].sasl.plain_users, IsEmpty());
  EXPECT_TRUE(security.initial_users.empty());
  EXPECT_EQ(BrokerPasswordOf(security.listeners["CONTROLLER"]), "");
  sources_.environment = {{"KAFKA_CLIENT_USERS", "a"}};
  EXPECT_THAT(Refusal(three_listeners_), HasSubstr("one password for each user"));
}

TEST_F(ConfigImageSecurityTest, AJaasFileReplacesBitnamisPlainUsers) {
  files_ = {{"/opt/bitnami/kafka/config/kafka_jaas.conf", ""}};
  sources_.environment = {{"KAFKA_CLIENT_PASSWORDS", "one"}};
  const auto client = [this] { return Config(three_listeners_).security.listeners["CLIENT"].sasl; };
  EXPECT_THAT(client().plain_users, IsEmpty());
  EXPECT_EQ(sasl::JaasPathOf(client().jaas.system_properties), files_.begin()->first);
  sources_.environment.emplace_back("KAFKA_OPTS", "-Xmx1g -Djava.security.auth.login.config=/own");
  EXPECT_EQ(sasl::JaasPathOf(client().jaas.system_properties), "/own");
}

}  // namespace
}  // namespace garam
