#include <gmock/gmock.h>

#include <filesystem>
#include <map>

#include "client/core/settings.h"
#include "common/text/text_file.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class GaramSecurityTest : public GaramTest {
 protected:
  GaramSecurityTest() { std::filesystem::remove_all(directory_); }
  ~GaramSecurityTest() override { std::filesystem::remove_all(directory_); }

  int Security(const std::string& action, const std::string& more = "") {
    return Run("security " + action + " " + directory_ + (more.empty() ? "" : " " + more));
  }
  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  std::map<std::string, std::string> Contents() const {
    std::map<std::string, std::string> contents;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      contents[entry.path().filename()] = ReadFileBytes(entry.path()).value_or("");
    }
    return contents;
  }
  client::Security SettingsIn(const std::string& name) const {
    return client::SecurityOf(client::ReadPropertyMap(Path(name)).value(), "").value();
  }
  std::vector<std::string> BrokerNames() const {
    const auto source =
        tls::ContextSource::Open(tls::Role::kServer, {.keystore_location = Path("broker.pem")});
    return source.value()->current()->certificate()->names;
  }

  const std::string directory_ = testing::TempDir() + "/security-" +
                                 testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_F(GaramSecurityTest, OnlyTheOwnerCanReadSecrets) {
  ASSERT_EQ(Security("init"), 0) << err_.str();
  const std::map<std::string, int> modes = {
      {"ca.pem", 0644},     {"truststore.p12", 0644},   {"ca.key", 0600},
      {"broker.pem", 0600}, {"admin.properties", 0600}, {"broker.properties", 0600}};
  for (const auto& [name, mode] : modes) {
    EXPECT_EQ(static_cast<int>(std::filesystem::status(Path(name)).permissions()), mode) << name;
  }
  EXPECT_EQ(Contents().size(), modes.size());
  EXPECT_THAT(BrokerNames(), ElementsAre("localhost", "127.0.0.1"));
  EXPECT_TRUE(network_.connected.empty());
}

TEST_F(GaramSecurityTest, TheBrokersAndTheClientShareThePasswordButNotThePeerSecret) {
  ASSERT_EQ(Security("init", "--seen-as /etc/secrets/ --listeners IN,OUT -b b:1"), 0) << err_.str();
  const std::string password = SettingsIn("admin.properties").login->password;
  const client::Properties broker = client::ReadPropertyMap(Path("broker.properties")).value();
  EXPECT_EQ(broker.at("ssl.keystore.location"), "/etc/secrets/broker.pem");
  EXPECT_THAT(broker.at("listener.name.out.plain.sasl.jaas.config"), HasSubstr(password));
  EXPECT_THAT(broker.at("garam.peer.secret"), Not(HasSubstr(password)));
  EXPECT_THAT(out_.str(), HasSubstr("kcat -L -b b:1 "));
  EXPECT_THAT(out_.str(), HasSubstr("sasl.password=" + password));
  EXPECT_THAT(out_.str(), Not(HasSubstr(broker.at("garam.peer.secret"))));
  for (const char* options : {"--quiet", "--quiet --json"}) {
    EXPECT_EQ(Security("init", options), 0);
    EXPECT_THAT(out_.str(), Not(HasSubstr(password)));
  }
}

TEST_F(GaramSecurityTest, ASecondRunChangesNothing) {
  ASSERT_EQ(Security("init"), 0) << err_.str();
  const auto before = Contents();
  EXPECT_EQ(Security("init", "--hosts localhost,kafka4"), 0);
  EXPECT_THAT(out_.str(), HasSubstr(SettingsIn("admin.properties").login->password));
  EXPECT_THAT(err_.str(), HasSubstr("does not cover kafka4. Run `garam security renew "));
  EXPECT_EQ(Contents(), before);
}

TEST_F(GaramSecurityTest, CompletesAnInterruptedRun) {
  ASSERT_EQ(Security("init"), 0) << err_.str();
  const std::string password = SettingsIn("admin.properties").login->password;
  std::filesystem::remove(Path("broker.properties"));
  EXPECT_EQ(Security("init"), 0) << err_.str();
  EXPECT_THAT(Contents()["broker.properties"], HasSubstr(password));
}

TEST_F(GaramSecurityTest, DoesNotReplaceAFileThatOthersDependOn) {
  ASSERT_EQ(Security("init"), 0) << err_.str();
  for (const std::string name : {"admin.properties", "ca.pem"}) {
    std::filesystem::remove(Path(name));
    EXPECT_EQ(Security("init"), 1);
    EXPECT_THAT(err_.str(), HasSubstr(name + " is missing"));
    EXPECT_FALSE(std::filesystem::exists(Path(name)));
  }
}

TEST_F(GaramSecurityTest, InvalidOptionsCreateNothing) {
  for (const char* options : {"--hosts kafka:9092", "--hosts ,", "--days 0", "--seen-as secrets",
                              "--listeners SASL_SSL://:9092"}) {
    EXPECT_EQ(Security("init", options), 1) << options;
  }
  EXPECT_EQ(Security("renew"), 1);
  EXPECT_EQ(Security("issue", "alice"), 1);
  EXPECT_FALSE(std::filesystem::exists(directory_));
}

TEST_F(GaramSecurityTest, LocalhostCoversTheDefaultAddressOfTheCommands) {
  ASSERT_EQ(Security("init", "--hosts a,localhost"), 0) << err_.str();
  EXPECT_THAT(BrokerNames(), ElementsAre("a", "localhost", "127.0.0.1"));
}

TEST_F(GaramSecurityTest, RenewKeepsTheNamesTheModeAndTheOtherFiles) {
  ASSERT_EQ(Security("init", "--hosts a,b"), 0) << err_.str();
  std::filesystem::permissions(Path("broker.pem"), std::filesystem::perms(0640));
  auto before = Contents();
  EXPECT_EQ(Security("renew", "--hosts b,c"), 0) << err_.str();
  EXPECT_THAT(BrokerNames(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(static_cast<int>(std::filesystem::status(Path("broker.pem")).permissions()), 0640);
  before["broker.pem"] = Contents()["broker.pem"];
  EXPECT_EQ(Contents(), before);
}

TEST_F(GaramSecurityTest, IssuesAClientCertificateOnce) {
  ASSERT_EQ(Security("init"), 0) << err_.str();
  ASSERT_EQ(Security("issue", "alice"), 0) << err_.str();
  const client::Security alice = SettingsIn("clients/alice.properties");
  EXPECT_EQ(alice.tls_context->certificate()->subject, "CN=alice");
  EXPECT_EQ(Security("issue", "alice"), 1);
  EXPECT_EQ(Security("issue", "../bob"), 1);
  EXPECT_EQ(Security("issue", "bob,CN=admin"), 1);
}

}  // namespace
}  // namespace garam::cli
