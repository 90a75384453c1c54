#include "broker/config/jmx_exporter.h"

#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class JmxExporterTest : public ConfigFixture {
 protected:
  static constexpr char kHttpLogin[] =
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,GARAM_HTTP:SASL_PLAINTEXT\n"
      "sasl.enabled.mechanisms=SCRAM-SHA-256\n";

  JmxExporterTest() { SetYaml("rules: []"); }

  void SetYaml(const std::string& text) {
    sources_.read_file = [text](const std::string&) { return text; };
  }
  std::string AddressFor(const std::string& agent, const std::string& file = "") {
    sources_.environment = {{"KAFKA_OPTS", "-Xmx1g -javaagent:" + agent}};
    const std::optional<HostPort> address = Config(file).exporter_listener;
    return address ? address->ToString() : "closed";
  }
  std::vector<std::string> Warnings() const { return Load().value_or(LoadedConfig{}).warnings; }
};

TEST_F(JmxExporterTest, TakesTheAddressInEveryForm) {
  EXPECT_EQ(AddressFor("/opt/jmx_prometheus_javaagent-1.0.1.jar=7071:/opt/rules"), ":7071");
  EXPECT_EQ(AddressFor("renamed.jar=kafka-1:7071:a.yaml"), "kafka-1:7071");
  EXPECT_EQ(AddressFor("exporter.jar=[::1:2]:7071:a.yml"), "[::1:2]:7071");
  EXPECT_EQ(AddressFor("exporter.jar=7071:a:1:b.yml"), ":7071");
  EXPECT_THAT(Warnings(), IsEmpty());
}

TEST_F(JmxExporterTest, WarnsOfOtherAgentsAndInvalidPorts) {
  for (const char* agent :
       {"exporter.jar", "exporter.jar=a.yml", "exporter.jar=7071", "exporter.jar=0:a.yml",
        "exporter.jar=70710:a.yml", "other.jar=user:1234:x", "exporter.jar=1:a.yml,2:b.yml"}) {
    EXPECT_EQ(AddressFor(agent), "closed") << agent;
    EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("not enforced"))) << agent;
  }
  EXPECT_EQ(AddressFor("a.jar=7071:a.yml -javaagent:b.jar=7072:b.yml"), ":7071");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("b.jar")));
}

TEST_F(JmxExporterTest, LeavesTheNodesOtherPortsAlone) {
  EXPECT_EQ(AddressFor("a.jar=9092:a.yml"), "closed");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("another listener")));
  EXPECT_EQ(AddressFor("a.jar=7071:a.yml", "garam.http.listener=:7071"), "closed");
  EXPECT_THAT(Warnings(), IsEmpty());
}

TEST_F(JmxExporterTest, IsNeverLessProtectedThanTheExporter) {
  for (const char* yaml :
       {"httpServer:\r\n\r\n# A comment\r\n  ssl:\r\n", R"({"httpServer":{"ssl":{}}})",
        "rules: []\nhttpServer:\n  authentication:\n    basic:\n"}) {
    SetYaml(yaml);
    EXPECT_EQ(AddressFor("a.jar=7071:a.yml"), "closed") << yaml;
    EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("GARAM_HTTP")));
  }
  EXPECT_EQ(AddressFor("a.jar=7071:a.yml", kHttpLogin), ":7071");
  SetYaml("httpServer:\n  threads: {}\n  # authentication:\nssl: false\n");
  EXPECT_EQ(AddressFor("a.jar=7071:a.yml"), ":7071");
}

TEST_F(JmxExporterTest, AcceptsAMissingFileButNotAnUnreadableOne) {
  sources_.read_file = ReadFileBytes;
  EXPECT_EQ(AddressFor("exporter.jar=7071:/nonexistent/a.yml"), ":7071");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("does not exist")));
  EXPECT_EQ(AddressFor("exporter.jar=7071:/"), "closed");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("cannot read")));
}

TEST_F(JmxExporterTest, WarnsIfOnlyTheClientsLogIn) {
  AddressFor("a.jar=7071:a.yml",
             "listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=SCRAM-SHA-256");
  EXPECT_THAT(Warnings(), Contains(HasSubstr("no login protects the metrics")));
}

TEST_F(JmxExporterTest, IncompleteHttpSettingsOnlyCloseThePort) {
  const std::string map = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,GARAM_HTTP:SSL";
  EXPECT_EQ(AddressFor("a.jar=7071:a.yml", map), "closed");
  EXPECT_THAT(Warnings(), Contains(HasSubstr("port stays closed")));
  sources_.environment.emplace_back("KAFKA_GARAM_HTTP_LISTENER", ":9644");
  EXPECT_FALSE(Load().ok());
}

}  // namespace
}  // namespace garam
