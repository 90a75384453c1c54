// garam acl and garam whoami.
#include <gmock/gmock.h>

#include <fstream>

#include "cli/garam/acl_words.h"
#include "tests/unit/cli/fake_security.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

class GaramAclTest : public GaramTest {
 protected:
  std::vector<std::string> Stored() const {
    std::vector<std::string> lines;
    for (const Acl& acl : cluster_.acls) lines.push_back(SentenceOfAcl(acl));
    return lines;
  }

  FakeSecurity cluster_{network_};
};

TEST_F(GaramAclTest, AConsumerGetsTheTopicAndTheGroup) {
  EXPECT_EQ(Run("acl allow bob consumer orders group:app-*"), 0) << err_.str();
  EXPECT_THAT(Stored(), ElementsAre("allow User:bob read on topic:orders from any host",
                                    "allow User:bob describe on topic:orders from any host",
                                    "allow User:bob read on group:app-* from any host"));
  EXPECT_EQ(cluster_.acls.rbegin()->resource_name, "app-");
  EXPECT_EQ(err_.str(), "");
  EXPECT_EQ(Run("acl allow carol consumer orders"), 0);
  EXPECT_THAT(err_.str(), HasSubstr("add group:NAME"));
}

TEST_F(GaramAclTest, AStarIsAWildcardAPrefixOrALetter) {
  EXPECT_EQ(Run("acl allow * read topic:*"), 0) << err_.str();
  EXPECT_EQ(Run("acl allow User:a read group:g* --literal"), 0) << err_.str();
  EXPECT_EQ(Run("acl list --json"), 0);
  EXPECT_EQ(out_.str(),
            R"([{"principal":"User:*","permission":"allow","operation":"read","type":"topic",)"
            R"("name":"*","pattern":"literal","host":"*"},)"
            R"({"principal":"User:a","permission":"allow","operation":"read","type":"group",)"
            R"("name":"g*","pattern":"literal","host":"*"}])"
            "\n");
}

TEST_F(GaramAclTest, RejectsAnAclThatWouldNeverApply) {
  for (const std::string line :
       {"deny a read topic:*-secret", "deny a write orders group:g", "deny a producer orders",
        "deny a read orders --host example.com", "deny a read queue:q", "deny a read topic:",
        "allow a producer orders group:g", "allow a any orders", "allow User: read orders"}) {
    EXPECT_EQ(Run("acl " + line), 1) << line;
  }
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(GaramAclTest, AnIpv6HostIsSpelledAsBrokersSpellIt) {
  EXPECT_EQ(Run("acl deny a all cluster --host 2001:DB8::1"), 0) << err_.str();
  EXPECT_THAT(Stored(), ElementsAre("deny User:a all on cluster from 2001:db8:0:0:0:0:0:1"));
}

TEST_F(GaramAclTest, EachHostGetsAnAclAndAMappedAddressIsSpelledAsIpv4) {
  const std::string hosts = " --host 192.0.2.7 --host ::ffff:192.0.2.8";
  EXPECT_EQ(Run("acl deny a all cluster" + hosts), 0) << err_.str();
  EXPECT_THAT(Stored(), ElementsAre("deny User:a all on cluster from 192.0.2.7",
                                    "deny User:a all on cluster from 192.0.2.8"));
  EXPECT_EQ(Run("acl remove a --all" + hosts), 0) << err_.str();
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(GaramAclTest, ListsTheAclsThatApplyToAUserOrAResource) {
  EXPECT_EQ(Run("acl allow a read ord*"), 0);
  EXPECT_EQ(Run("acl allow b write logs"), 0);
  EXPECT_EQ(Run("acl deny * delete events"), 0);
  EXPECT_EQ(Run("acl list a"), 0);
  EXPECT_EQ(out_.str(),
            "PRINCIPAL  PERMISSION  OPERATION  TYPE   NAME    PATTERN   HOST\n"
            "User:*     deny        delete     topic  events  literal   *\n"
            "User:a     allow       read       topic  ord     prefixed  *\n");
  EXPECT_EQ(Run("acl list --resource orders"), 0);
  EXPECT_THAT(out_.str(), testing::AllOf(HasSubstr("User:a"), Not(HasSubstr("User:b"))));
}

TEST_F(GaramAclTest, RemovesADenialOnlyOnRequest) {
  EXPECT_EQ(Run("acl allow a read t --host 192.0.2.1"), 0);
  EXPECT_EQ(Run("acl deny a read t"), 0);
  EXPECT_EQ(Run("acl allow * read t"), 0);
  EXPECT_EQ(Run("acl remove a read t"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Removed: allow User:a read on topic:t from 192.0.2.1\n");
  EXPECT_EQ(Run("acl remove a read t"), 1);
  EXPECT_EQ(Run("acl remove a"), 1);
  EXPECT_EQ(cluster_.acls.size(), 2U);
  EXPECT_EQ(Run("acl remove a --all --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("removed":true})"));
  EXPECT_THAT(Stored(), ElementsAre("allow User:* read on topic:t from any host"));
}

TEST_F(GaramAclTest, CheckPrintsTheBrokersDecisionAndTheRemedy) {
  kafka::DescribeAccessResponse& response = cluster_.access.emplace();
  response.caller_host = "192.0.2.1";
  response.reason = 3;
  EXPECT_EQ(Run("acl check o'neil read group:g"), 1);
  EXPECT_EQ(out_.str(),
            "denied: User:o'neil read on group:g from 192.0.2.1\nNo ACL allows it.\n"
            "To allow it, run:\n  garam acl allow 'o'\\''neil' read group:g\n");
  response.allowed = true;
  response.reason = 1;
  EXPECT_EQ(Run("acl check admin alter cluster --json"), 0);
  EXPECT_EQ(out_.str(),
            R"({"allowed":true,"reason":"super_user","acl":null,"host":"192.0.2.1","remedy":null})"
            "\n");
}

TEST_F(GaramAclTest, CheckUsesTheListedAclsOfOtherBrokers) {
  EXPECT_EQ(Run("acl allow a write ord*"), 0);
  EXPECT_EQ(Run("acl check a describe orders"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("This ACL decides: allow User:a write on topic:ord*"));
  EXPECT_THAT(err_.str(), HasSubstr("super.users"));
  EXPECT_EQ(Run("acl check a read orders"), 1);
  EXPECT_EQ(Run("acl check b write orders"), 1);
  EXPECT_EQ(Run("acl deny * write orders --host 192.0.2.1"), 0);
  EXPECT_EQ(Run("acl check a write orders --host 192.0.2.2"), 0);
  EXPECT_EQ(Run("acl check a describe orders --host 192.0.2.1"), 0);
  EXPECT_EQ(Run("acl check a write orders --host 192.0.2.1"), 1);
  EXPECT_THAT(out_.str(),
              HasSubstr("garam acl remove --deny '*' write topic:orders --host 192.0.2.1\n"));
}

TEST_F(GaramAclTest, ADeniedRequestHasAHint) {
  cluster_.error = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Run("acl allow a read t"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: The command needs a right on the cluster"));
}

TEST_F(GaramAclTest, ATerminalGetsNoControlCharacters) {
  environment_.out.columns = 200;
  cluster_.access.emplace().caller_user = "a\x1b[2J";
  for (const std::string line : {"acl allow a\x1b read group:\x1b", "acl list", "whoami",
                                 "acl check a\x1b read group:\x1b", "acl remove a\x1b --all"}) {
    Run(line);
    EXPECT_THAT(out_.str(), testing::AllOf(HasSubstr("\\x1b"), Not(HasSubstr("\x1b")))) << line;
  }
}

TEST_F(GaramAclTest, WhoAmIFallsBackToTheFileOfTheEnvironment) {
  network_.mechanisms = {"PLAIN"};
  environment_.command_config = testing::TempDir() + "/whoami.properties";
  std::ofstream(environment_.command_config)
      << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache."
         "kafka.common.security.plain.PlainLoginModule required username=a password=secret;\n";
  EXPECT_EQ(Run("whoami"), 0) << err_.str();
  EXPECT_THAT(out_.str(), StartsWith("Principal   User:a\nLogin       PLAIN\n"));
  EXPECT_THAT(err_.str(), StartsWith("note: This broker cannot report the principal"));
  network_.password = "another";
  EXPECT_EQ(Run("whoami"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("GARAM_COMMAND_CONFIG"));
  EXPECT_EQ(Run("whoami --command-config /missing"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("/missing"));
}

TEST_F(GaramAclTest, CompletesUsersAndOperations) {
  cluster_.users["alice"][sasl::Mechanism::kScramSha256].iterations = 4096;
  EXPECT_EQ(Run("completion bash -- acl allow a"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "alice\n");
  EXPECT_EQ(Run("completion bash -- acl allow alice alter"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "alter\nalter-configs\n");
}

}  // namespace
}  // namespace garam::cli
