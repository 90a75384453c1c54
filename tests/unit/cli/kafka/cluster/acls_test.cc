// kafka-acls, and the SCRAM credentials of kafka-configs.
#include <gmock/gmock.h>

#include "tests/unit/cli/fake_security.h"
#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

class KafkaAclsTest : public KafkaCommandTest {
 protected:
  int Acls(const std::string& line) { return Run("kafka-acls --bootstrap-server b1:9092 " + line); }
  int Configs(const std::string& line) {
    return Run("kafka-configs --bootstrap-server b1:9092 " + line);
  }
  void Type(const std::string& input) {
    in_.clear();
    in_.str(input);
  }
  std::vector<std::string> Stored() const {
    std::vector<std::string> lines;
    for (const Acl& acl : cluster_.acls) {
      lines.push_back(acl.resource_name + " " + std::string(garam::NameOf(acl.operation)));
    }
    return lines;
  }

  FakeSecurity cluster_{network_};
};

TEST_F(KafkaAclsTest, AddsAndListsInKafkasFormat) {
  const std::string add = "--add --allow-principal User:a --operation Read --topic orders";
  const std::string pattern =
      "ResourcePattern(resourceType=TOPIC, name=orders, patternType=LITERAL)";
  const std::string entry = "(principal=User:a, host=*, operation=READ, permissionType=ALLOW)";
  EXPECT_EQ(Acls(add), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Adding ACLs for resource `" + pattern + "`: \n \t" + entry + "\n\n");
  EXPECT_EQ(Acls(add), 0);
  EXPECT_EQ(out_.str(), "Acl (pattern=" + pattern + ", entry=" + entry + ") already exists.\n");
  EXPECT_EQ(Acls("--list"), 0);
  EXPECT_EQ(out_.str(), "Current ACLs for resource `" + pattern + "`:\n\t" + entry + "\n\n");
  EXPECT_EQ(Acls("--list --principal User:b"), 0);
  EXPECT_EQ(out_.str(), "ACLs for principal `User:b`\n");
}

TEST_F(KafkaAclsTest, ProducerAndConsumerStandForSeveralOperations) {
  EXPECT_EQ(Acls("--add --allow-principal User:a --producer --idempotent --consumer --topic t "
                 "--group g --transactional-id x"),
            0);
  EXPECT_THAT(Stored(), ElementsAre("t READ", "t WRITE", "t CREATE", "t DESCRIBE", "g READ",
                                    "kafka-cluster IDEMPOTENT_WRITE", "x WRITE", "x DESCRIBE"));
}

TEST_F(KafkaAclsTest, AProducerRemovalLeavesAGroupAlone) {
  EXPECT_EQ(Acls("--add --allow-principal User:a --producer --consumer --topic t --group g"), 0);
  EXPECT_EQ(Acls("--remove --force --allow-principal User:a --producer --topic t --group g"), 0);
  EXPECT_THAT(Stored(), ElementsAre("t READ", "g READ"));
}

TEST_F(KafkaAclsTest, MatchFindsThePrefixesThatCoverAName) {
  EXPECT_EQ(Acls("--add --deny-principal User:a --topic ord --resource-pattern-type prefixed"), 0);
  EXPECT_EQ(Acls("--list --topic orders"), 0);
  EXPECT_EQ(out_.str(), "");
  EXPECT_EQ(Acls("--list --topic orders --resource-pattern-type match"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("name=ord, patternType=PREFIXED)`:\n\t(principal=User:a, "
                                    "host=*, operation=ALL, permissionType=DENY)"));
}

TEST_F(KafkaAclsTest, RemovesOnlyAfterAConfirmation) {
  EXPECT_EQ(Acls("--add --allow-principal User:a --topic t"), 0);
  EXPECT_EQ(Acls("--remove --topic t"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("Use --force"));
  Type("n\n");
  EXPECT_EQ(Acls("--remove --topic t"), 0);
  EXPECT_THAT(out_.str(), StartsWith("Are you sure you want to delete all ACLs for resource"));
  EXPECT_THAT(Stored(), ElementsAre("t ALL"));
  Type("Y\n");
  EXPECT_EQ(Acls("--remove --allow-principal User:a --topic t"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("permissionType=ALLOW)\n from resource filter `"));
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(KafkaAclsTest, Cve202427309RemovingOneAclKeepsTheOthers) {
  EXPECT_EQ(Acls("--add --allow-principal User:a --operation Read --operation Write --topic t"), 0);
  EXPECT_EQ(Acls("--remove --force --allow-principal User:a --operation Read --topic t"), 0);
  EXPECT_THAT(Stored(), ElementsAre("t WRITE"));
}

TEST_F(KafkaAclsTest, InvalidOptionsAddNothing) {
  EXPECT_EQ(Acls("--add --allow-principal User:a --operation Write --topic t --group g"), 1);
  EXPECT_THAT(err_.str(), StartsWith("ResourceType GROUP only supports operations [READ, "));
  EXPECT_EQ(Acls("--add --topic t"), 1);
  EXPECT_THAT(err_.str(), StartsWith("You must specify one of: --allow-principal"));
  EXPECT_EQ(Acls("--add --allow-principal a --topic t"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("principalType:principalName but got a\n"));
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(KafkaAclsTest, PrintsTheBrokersErrorToStandardOutput) {
  cluster_.error = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Acls("--list"), 1);
  EXPECT_THAT(out_.str(), StartsWith("Error while executing ACL command: org.apache.kafka.common."
                                     "errors.ClusterAuthorizationException: "));
}

TEST_F(KafkaAclsTest, ConfigsSetsDescribesAndDeletesCredentials) {
  EXPECT_EQ(Configs("--alter --user a --add-config "
                    "SCRAM-SHA-256=[iterations=8192,password=x,y],SCRAM-SHA-512=[password=z]"),
            0)
      << err_.str();
  EXPECT_TRUE(cluster_.HasPassword("a", sasl::Mechanism::kScramSha256, "x,y"));
  EXPECT_TRUE(cluster_.HasPassword("a", sasl::Mechanism::kScramSha512, "z"));
  EXPECT_EQ(Configs("--alter --user a --delete-config SCRAM-SHA-512"), 0) << err_.str();
  EXPECT_EQ(Configs("--describe --entity-type users"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "SCRAM credential configs for user-principal 'a' are SCRAM-SHA-256=iterations=8192\n");
  EXPECT_EQ(Configs("--describe --user b"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "");
}

TEST_F(KafkaAclsTest, Cve202633558AnErrorOfConfigsDoesNotShowThePassword) {
  EXPECT_EQ(Configs("--alter --user a --add-config SCRAM-SHA-256=[pasword=hunter2]"), 1);
  EXPECT_THAT(err_.str(), StartsWith("Invalid credential property SCRAM-SHA-256"));
  EXPECT_THAT(err_.str(), Not(HasSubstr("hunter2")));
  cluster_.error = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Configs("--alter --user a --add-config SCRAM-SHA-256=[password=hunter2]"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("--add-config [hidden]'\n"));
  EXPECT_THAT(err_.str(), Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace garam::cli
