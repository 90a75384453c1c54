#include <gmock/gmock.h>

#include <boost/json/parse.hpp>
#include <filesystem>
#include <fstream>

#include "client/core/settings.h"
#include "security/sasl/jaas.h"
#include "tests/unit/cli/fake_security.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class GaramUserTest : public GaramTest {
 protected:
  GaramUserTest() { std::filesystem::remove(file_); }
  ~GaramUserTest() override { std::filesystem::remove(file_); }

  int RunWithInput(const std::string& line, const std::string& input) {
    in_.clear();
    in_.str(input);
    return Run(line);
  }
  bool HasBothCredentials(const std::string& user, std::string_view password) const {
    return cluster_.HasPassword(user, sasl::Mechanism::kScramSha256, password) &&
           cluster_.HasPassword(user, sasl::Mechanism::kScramSha512, password);
  }

  FakeSecurity cluster_{network_};
  const std::string file_ =
      testing::TempDir() + "/user-" + testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_F(GaramUserTest, TakesThePasswordFromStandardInputOrAFile) {
  EXPECT_EQ(RunWithInput("user create alice", " two words\r\nrest\n"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Created user alice.\n");
  EXPECT_TRUE(HasBothCredentials("alice", " two words"));
  std::ofstream(file_) << "\xEF\xBB\xBFnew\n";
  EXPECT_EQ(Run("user password alice --password-file " + file_), 0) << err_.str();
  EXPECT_TRUE(HasBothCredentials("alice", "new"));
}

TEST_F(GaramUserTest, PromptsTwiceOnATerminal) {
  environment_.is_input_a_terminal = true;
  EXPECT_EQ(RunWithInput("user create alice", "one\ntwo\n"), 1);
  EXPECT_THAT(cluster_.users, IsEmpty());
  EXPECT_EQ(RunWithInput("user create alice", "one\none\n"), 0);
  EXPECT_EQ(err_.str(), "New password: \nRepeat the password: \n");
  EXPECT_TRUE(HasBothCredentials("alice", "one"));
}

TEST_F(GaramUserTest, PrintsAGeneratedPassword) {
  ASSERT_EQ(Run("user create alice --generate --json"), 0) << err_.str();
  const std::string password(boost::json::parse(out_.str()).at("password").as_string());
  EXPECT_EQ(password.size(), 32U);
  EXPECT_TRUE(HasBothCredentials("alice", password));
}

TEST_F(GaramUserTest, CreateKeepsAnExistingPassword) {
  EXPECT_EQ(RunWithInput("user create alice", "old\n"), 0);
  EXPECT_EQ(RunWithInput("user create alice", "new\n"), 1);
  EXPECT_EQ(RunWithInput("user create alice --if-not-exists", "new\n"), 0);
  EXPECT_TRUE(HasBothCredentials("alice", "old"));
}

TEST_F(GaramUserTest, ANewPasswordKeepsTheMechanismAndIterations) {
  EXPECT_EQ(Run("user create a --generate --mechanism scram-sha-512 --iterations 5000"), 0);
  EXPECT_EQ(RunWithInput("user password a", "new"), 0) << err_.str();
  EXPECT_TRUE(cluster_.HasPassword("a", sasl::Mechanism::kScramSha512, "new"));
  EXPECT_EQ(Run("user list --json"), 0);
  EXPECT_EQ(out_.str(), R"([{"user":"a","mechanisms":["SCRAM-SHA-512"],"iterations":[5000]}])"
                        "\n");
}

TEST_F(GaramUserTest, InvalidInputCreatesNoUser) {
  for (const std::string line :
       {"create a", "create * --generate", "create ANONYMOUS --generate", "password a --generate",
        "create a --generate --mechanism PLAIN", "create a --generate --iterations 1",
        "create a --generate --password-file x", "create a --password-file /missing"}) {
    EXPECT_EQ(Run("user " + line), 1) << line;
  }
  EXPECT_EQ(RunWithInput("user create a", "caf\xE9 au lait\n"), 1);
  EXPECT_THAT(cluster_.users, IsEmpty());
}

TEST_F(GaramUserTest, SavesPrivateSettingsFromWhichThePasswordCanBeRead) {
  const std::string password = "a\"b\\c; \xED\x95\x9C \xF0\x9F\x94\x91";
  ASSERT_EQ(RunWithInput("user create alice --save " + file_, password), 0) << err_.str();
  EXPECT_THAT(out_.str(), Not(HasSubstr(password)));
  EXPECT_EQ(std::filesystem::status(file_).permissions(), std::filesystem::perms(0600));
  const auto saved = client::ReadPropertyMap(file_);
  ASSERT_TRUE(saved.ok()) << saved.status();
  EXPECT_EQ(saved->at("security.protocol"), "SASL_PLAINTEXT");
  const auto login = sasl::ParseJaasModule(saved->at("sasl.jaas.config"));
  ASSERT_TRUE(login.ok()) << login.status();
  EXPECT_EQ(login->Option("password"), password);
  EXPECT_EQ(Run("user password alice --generate --save " + file_), 1);
  EXPECT_TRUE(HasBothCredentials("alice", password));
}

TEST_F(GaramUserTest, ADeniedChangeLeavesNoFile) {
  cluster_.error = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Run("user create alice --generate --save " + file_), 1);
  EXPECT_THAT(err_.str(), HasSubstr("Cluster authorization failed."));
  EXPECT_FALSE(std::filesystem::exists(file_));
}

TEST_F(GaramUserTest, DeleteContinuesAfterAMissingUserAndMentionsAcls) {
  EXPECT_EQ(Run("user create alice --generate"), 0);
  EXPECT_EQ(Run("acl allow alice read orders"), 0);
  EXPECT_EQ(Run("user delete bob alice"), 1);
  EXPECT_EQ(out_.str(), "Deleted user alice.\n");
  EXPECT_THAT(err_.str(), HasSubstr("user 'bob' does not exist"));
  EXPECT_THAT(err_.str(), HasSubstr("`garam acl remove alice --all`"));
  EXPECT_THAT(cluster_.users, IsEmpty());
}

TEST_F(GaramUserTest, DeleteDoesNotAdviseToRemoveADenial) {
  EXPECT_EQ(Run("user create alice --generate"), 0);
  EXPECT_EQ(Run("acl deny alice all topic:*"), 0);
  EXPECT_EQ(Run("user delete alice"), 0);
  EXPECT_THAT(err_.str(),
              testing::AllOf(HasSubstr("Keep those that deny"), Not(HasSubstr("--all"))));
}

TEST_F(GaramUserTest, AChangeWithAnUnknownResultKeepsTheFile) {
  cluster_.error = kafka::ErrorCode::kUnknownServerError;
  EXPECT_EQ(Run("user create alice --generate --save " + file_), 1);
  EXPECT_THAT(err_.str(), HasSubstr("may be in force"));
  EXPECT_TRUE(std::filesystem::exists(file_));
}

}  // namespace
}  // namespace garam::cli
