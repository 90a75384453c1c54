// Settings as compose files for Kafka's images have them.
#include "broker/config/ignored_settings.h"
#include "broker/config/variable_escapes.h"
#include "common/text/java_options.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class ConfigVariablesTest : public ConfigFixture {
 protected:
  std::vector<std::string> Warnings(const std::string& file) {
    Config(file);
    return Load().value_or(LoadedConfig{}).warnings;
  }
};

TEST_F(ConfigVariablesTest, AValueHasTheEscapesOfAPropertiesFile) {
  const std::string module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  for (const char* options :
       {" \\\n  a=\"b\";", " \\\r\na=\"b\";", "\\ a=\"b\";", R"( a=\"b\";)"}) {
    EXPECT_EQ(ValueOfVariable("sasl.jaas.config", module + options).text, module + " a=\"b\";");
  }
  EXPECT_EQ(ValueOfVariable("listeners", "A://\\:1,\\\n B://:2\\").text, "A://:1,B://:2");
  EXPECT_EQ(ValueOfVariable("super.users", "User:CN=a\\,b; \\\n User:c").text,
            "User:CN=a\\,b;User:c");
}

TEST_F(ConfigVariablesTest, AValueThatWorkedLiterallyKeepsItsBackslashes) {
  for (const auto& [key, value] :
       Variables{{"sasl.jaas.config",
                  R"(org.apache.kafka.common.security.plain.PlainLoginModule required a="\\\"";)"},
                 {"ssl.key.password", R"(a\tb)"},
                 {"log.dirs", R"(C:\temp)"},
                 {"ssl.principal.mapping.rules", R"(RULE:^CN=(\w+)$/$1/)"}}) {
    EXPECT_EQ(ValueOfVariable(key, value).text, value);
    EXPECT_TRUE(ValueOfVariable(key, value).keeps_backslashes);
  }
}

TEST_F(ConfigVariablesTest, TheWarningAboutAClientKeyNamesTheBrokerKey) {
  EXPECT_THAT(Warnings("sasl.mechanism=PLAIN"), ElementsAre(HasSubstr("sasl.enabled.mechanisms")));
  EXPECT_THAT(Warnings("security.protocol=SSL"), ElementsAre(HasSubstr("protocol.map")));
}

TEST_F(ConfigVariablesTest, JavaOptionsOverrideEachOtherAsInTheJvm) {
  const Variables variables = {{"_JAVA_OPTIONS", "-Da=4"},
                               {"EXTRA_ARGS", "-Da=3 -Db=3"},
                               {"KAFKA_OPTS", "\"-Db=2\n-Dc=it's\""},
                               {"JAVA_TOOL_OPTIONS", "-Dc=1 -Dd='x y' \"-De=1\""}};
  const JavaOptions broker(variables, JavaProgram::kBroker);
  EXPECT_EQ(broker.Text(), "-De=1 -Dc=it's -Db=3 -Da=4");
  EXPECT_EQ(broker.SystemProperty("d"), "x y");
  EXPECT_EQ(JavaOptions(variables, JavaProgram::kCommand).SystemProperty("b"), "2");
}

TEST_F(ConfigVariablesTest, AListenerWithoutATrustStoreHasThatOfTheJvm) {
  sources_.environment = {{"EXTRA_ARGS", "-Djavax.net.ssl.trustStore=/jvm"},
                          {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "password"}};
  sources_.read_file = [](const std::string&) { return std::string(kUtf8Mark) + "pears\r\n"; };
  const std::string file = "listeners=SSL://:1\nssl.keystore.location=/keys\n";
  const tls::Settings settings = Config(file).security.listeners["SSL"].tls;
  EXPECT_EQ(settings.truststore_location, "/jvm");
  EXPECT_EQ(settings.keystore_password, "pears") << "without the byte-order mark";
  EXPECT_EQ(Config(file + "ssl.truststore.location=/own")
                .security.listeners["SSL"]
                .tls.truststore_location,
            "/own");
}

TEST_F(ConfigVariablesTest, ZooKeeperWithoutATrustStoreHasThatOfTheJvm) {
  sources_.environment = {{"KAFKA_OPTS", "-Djavax.net.ssl.trustStore=/jvm"}};
  EXPECT_EQ(*Config("zookeeper.connect=z\nzookeeper.ssl.client.enable=true").zookeeper->tls,
            tls::Settings{.truststore_location = "/jvm"});
}

TEST_F(ConfigVariablesTest, AnInvalidValueThatKafkaDoesNotReadIsAWarning) {
  sources_.environment = {{"KAFKA_LISTENER_NAME_A_B_SSL_CLIENT_AUTH", "need"}};
  EXPECT_THAT(Warnings("listeners=A_B://:1\nlistener.security.protocol.map=A_B:SSL\n"
                       "ssl.keystore.location=/keys\n"),
              Contains(AllOf(HasSubstr("Invalid value need"), HasSubstr("is ignored"))));
  sources_.environment = {{"KAFKA_LISTENER_NAME_A__B_SSL_CLIENT_AUTH", "need"}};
  EXPECT_FALSE(Load().ok());
}

TEST_F(ConfigVariablesTest, AnIgnoredProtectionIsAWarningWithoutItsValue) {
  const auto is_reported = ElementsAre(AllOf(HasSubstr("not enforced"), Not(HasSubstr("hunter2"))));
  for (const char* line : {"zookeeper.set.acl=true", "password.encoder.secret=hunter2",
                           "metric.reporters=a.B", "ssl.provider=BCJSSE", "metadata.log.dir=/m",
                           "ssl.client.auth=required", "allow.everyone.if.no.acl.found=false"}) {
    EXPECT_THAT(Warnings(line), is_reported) << line;
  }
  for (const auto& variable : Variables{{"JMX_PORT", "9999"},
                                        {"EXTRA_ARGS", "-javaagent:a.jar=password=hunter2"},
                                        {"KAFKA_JMX_OPTS", "-Dcom.sun.management.jmxremote.port=1"},
                                        {"JDK_JAVA_OPTIONS", "@options"},
                                        {"KAFKA_OPTS", "-Djdk.tls.server.protocols=TLSv1.3"},
                                        {"KAFKA_LOG4J_LOGGERS", "kafka.authorizer.logger=DEBUG"}}) {
    sources_.environment = {variable};
    EXPECT_THAT(Warnings(""), is_reported) << variable.first;
  }
}

TEST_F(ConfigVariablesTest, TheWarningAboutASecuredZooKeeperGivesTheRemedy) {
  EXPECT_THAT(Warnings("zookeeper.sasl.enabled=true"),
              ElementsAre(HasSubstr("controller.quorum.voters")));
}

TEST_F(ConfigVariablesTest, AJavaOptionForZooKeepersTlsIsAWarning) {
  sources_.environment = {{"KAFKA_OPTS", "-Dzookeeper.ssl.trustStore.location=/z"}};
  EXPECT_THAT(Warnings(""), ElementsAre(HasSubstr("zookeeper.ssl.* keys")));
}

TEST_F(ConfigVariablesTest, ASettingThatRequestsNothingIsNoWarning) {
  sources_.environment = {{"JMX_PORT", ""},
                          {"KAFKA_OPTS", "-Xmx1g -Dcom.sun.net.ssl.checkRevocation=false"}};
  EXPECT_THAT(
      Warnings("zookeeper.set.acl=FALSE\nmetric.reporters=\nssl.trustmanager.algorithm=PKIX"),
      IsEmpty());
}

TEST_F(ConfigVariablesTest, RevocationListsOfAllListenersEndTheWarningExceptForOcsp) {
  const Variables variables = {{"KAFKA_OPTS", "-Dcom.sun.net.ssl.checkRevocation=true"}};
  SecuritySettings security;
  for (const char* name : {"A", "B"})
    security.listeners[name].tls.client_auth = tls::ClientAuth::kRequired;
  ConfigSettings settings;
  settings.Set("listener.name.a.garam.ssl.crl.location", {"/lists"});
  EXPECT_THAT(WarningsAboutVariables(variables, settings, security),
              ElementsAre(HasSubstr("garam.ssl.crl.location")));
  settings.Set("listener.name.b.garam.ssl.crl.location", {"/lists"});
  EXPECT_THAT(WarningsAboutVariables(variables, settings, security), IsEmpty());
  EXPECT_THAT(WarningsAboutVariables({{"KAFKA_OPTS", "-Docsp.enable=true"}}, settings, security),
              Not(IsEmpty()));
}

TEST_F(ConfigVariablesTest, VotersOnAClientPortYieldToZooKeeper) {
  const std::string file = "zookeeper.connect=z\nlisteners=PLAINTEXT://:9092\n";
  const BrokerConfig config = Config(file + "controller.quorum.voters=1@a:9092\nbroker.id=1");
  EXPECT_TRUE(config.zookeeper && config.voters.empty() && !config.control_listener);
  EXPECT_FALSE(Config(file + "controller.quorum.voters=1@a:9092\nbroker.id=2").zookeeper);
  EXPECT_FALSE(Config(file + "controller.quorum.voters=1@a:9093\nbroker.id=1").zookeeper);
}

TEST_F(ConfigVariablesTest, AKeyGivesTheFirstScramUsers) {
  const std::string file =
      "zookeeper.connect=z\nlisteners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=SCRAM-SHA-256\n";
  EXPECT_THAT(Warnings(file), Contains(HasSubstr("garam.initial.users")));
  const std::string key = file + "garam.initial.users=";
  const BrokerConfig config =
      Config(key + "SCRAM-SHA-256=[name=a,password=x]y], SCRAM-SHA-512=[name=b,password=z]");
  ASSERT_EQ(config.security.initial_users.size(), 2u);
  EXPECT_EQ(config.security.initial_users[1].name, "b");
  EXPECT_THAT(Refusal(key + "a:hunter2"), Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace garam
