// Tests the old options and kafka-run-class, which scripts for older Kafka releases use.
#include "cli/shared/old_options.h"

#include <gmock/gmock.h>

#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class OldOptionsTest : public KafkaCommandTest {
 protected:
  std::vector<std::string> Replaced(const std::string& command, const std::string& line) {
    constexpr Option kOwn[] = {{"bootstrap-server", "", Option::Type::kText},
                               {"include", "", Option::Type::kText},
                               {"topic", "", Option::Type::kText}};
    Invocation invocation{command, absl::StrSplit(line, ' '), in_, out_, err_, network_};
    EXPECT_TRUE(ReplaceOldOptions(invocation, kOwn));
    return invocation.arguments;
  }
};

TEST_F(OldOptionsTest, RenamesWithANoteOnStandardError) {
  EXPECT_THAT(Replaced("a", "-broker-list b:1 --whitelist=x=y"),
              ElementsAre("--bootstrap-server", "b:1", "--include=x=y"));
  EXPECT_EQ(err_.str(),
            "Note: Kafka 4 has no option --broker-list. Using --bootstrap-server instead.\n"
            "Note: Kafka 4 has no option --whitelist. Using --include instead.\n");
  EXPECT_THAT(out_.str(), IsEmpty());
}

TEST_F(OldOptionsTest, TheNewOptionWins) {
  EXPECT_THAT(Replaced("a", "--zookeeper z:1 --broker-list a:1 --bootstrap-server b:1"),
              ElementsAre("--bootstrap-server", "b:1"));
  EXPECT_THAT(Replaced("a", "--zookeeper z:1 --broker-list a:1"),
              ElementsAre("--bootstrap-server", "a:1"));
}

TEST_F(OldOptionsTest, LeavesValuesAndOptionsOfOtherCommands) {
  EXPECT_THAT(Replaced("a", "--topic --zookeeper - --threads 1 -- --whitelist"),
              ElementsAre("--topic", "--zookeeper", "-", "--threads", "1", "--", "--whitelist"));
  EXPECT_THAT(err_.str(), IsEmpty());
  EXPECT_THAT(Replaced("kafka-consumer-perf-test", "--threads 1 --new-consumer x"),
              ElementsAre("x"));
}

TEST_F(OldOptionsTest, TheLineToUseHidesPasswords) {
  EXPECT_EQ(Run("kafka-configs --zookeeper z:1 --alter --add-config SCRAM-SHA-256=[password=s3]"),
            1);
  EXPECT_THAT(err_.str(), EndsWith(" --add-config '[hidden]'\n"));
  EXPECT_THAT(err_.str(), testing::HasSubstr("garam.initial.users"));
}

TEST_F(OldOptionsTest, ZookeeperPrintsTheLineToUseAndRunsNothing) {
  EXPECT_EQ(Run("kafka-topics --delete --zookeeper=z:2181/kafka --topic it's.*"), 1);
  EXPECT_THAT(err_.str(), EndsWith("\n  kafka-topics --delete --bootstrap-server localhost:9092 "
                                   "--topic 'it'\\''s.*'\n"));
  EXPECT_THAT(network_.connected, IsEmpty());
}

TEST_F(OldOptionsTest, EveryClientCommandExplainsZookeeper) {
  const std::set<std::string_view> others = {"kafka-dump-log", "kafka-run-class", "kafka-storage",
                                             "kafka-server-start", "kafka-server-stop"};
  for (const Command& command : Commands()) {
    if (others.contains(command.name)) continue;
    EXPECT_EQ(Run(std::string(command.name) + " --zookeeper z:2181"), 1);
    EXPECT_THAT(err_.str(),
                EndsWith(std::string(command.name) + " --bootstrap-server localhost:9092\n"));
  }
}

TEST_F(OldOptionsTest, RunClassAcceptsOldAndNewPackagesAndOptionsForTheJvm) {
  AddTopicOnFirstBroker("orders");
  for (const std::string name : {"kafka.admin.TopicCommand", "org.apache.kafka.tools.TopicCommand",
                                 "-name x -loggc -Xmx1G -Da=b kafka.admin.TopicCommand"}) {
    EXPECT_EQ(Run("kafka-run-class " + name + " --broker-list b1:9092 --list"), 0) << err_.str();
    EXPECT_EQ(out_.str(), "orders\n");
  }
}

TEST_F(OldOptionsTest, RunClassSupportsEveryClassItLists) {
  EXPECT_EQ(Run("kafka-run-class com.example.TopicCommand"), 1);
  const std::string line = err_.str();
  EXPECT_EQ(line.find('\n'), line.size() - 1);
  const size_t list = line.rfind(": ") + 2;
  const std::vector<std::string> names =
      absl::StrSplit(line.substr(list, line.size() - list - 2), ", ");
  EXPECT_THAT(names, testing::Contains("GetOffsetShell"));
  for (const std::string& name : names) {
    Run("kafka-run-class kafka." + name + " --help");
    EXPECT_THAT(out_.str() + err_.str(), testing::Not(HasSubstr("has no JVM"))) << name;
  }
  EXPECT_EQ(Run("kafka-run-class -daemon -name"), 1);
  EXPECT_THAT(err_.str(), StartsWith("USAGE: kafka-run-class"));
}

}  // namespace
}  // namespace garam::cli
