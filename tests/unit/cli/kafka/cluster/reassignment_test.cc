#include "cli/kafka/cluster/reassignment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace garam::cli {
namespace {

using testing::HasSubstr;

class PlanFile : public testing::Test {
 protected:
  std::string Write(const std::string& text) const {
    std::ofstream(path_) << text;
    return path_;
  }

  const std::string path_ = testing::TempDir() + "/plan.json";
};

TEST_F(PlanFile, ReadsWhatItPrints) {
  const Assignment assignment = {{{"a", 0}, {1, 2}}, {{"a", 1}, {2, 3}}};
  const LogDirByReplica directories = {{{2, {"a", 0}}, "/x \"y\""}};
  const auto plan = ReadPlan(Write(PlanText(assignment, directories)), true);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(plan->assignment, assignment);
  EXPECT_EQ(plan->directories, directories);
}

TEST_F(PlanFile, NamesTheLineOfAnError) {
  const auto plan = ReadPlan(Write("{\"partitions\": [\n{\"topic\": \"a\",\n]}"), true);
  EXPECT_THAT(std::string(plan.status().message()), HasSubstr("plan.json line 3: syntax error"));
}

TEST_F(PlanFile, ReportsTheFileAndPathOfAWrongType) {
  const auto error = [&](const std::string& second_row) {
    const std::string text =
        R"({"partitions": [{"topic": "a", "partition": 0, "replicas": [1]}, )" + second_row + "]}";
    return std::string(ReadPlan(Write(text), true).status().message());
  };
  EXPECT_EQ(error(R"({"topic": "a", "partition": 1, "replicas": [1, "2"]})"),
            path_ + R"(: partitions[1].replicas[1]: Expected `Integer` value, received "2")");
  EXPECT_EQ(error("{}"), path_ + ": partitions[1]: No such field exists: `topic`");
  EXPECT_EQ(error("7"), path_ + ": partitions[1]: Expected JSON object, received 7");
  EXPECT_LT(error('"' + std::string(100'000, 'x') + '"').size(), 1000U);
}

TEST(Propose, SpreadsLeadersAndRacks) {
  Assignment current;
  for (int partition = 0; partition < 8; ++partition) current[{"a", partition}] = {1, 2};
  std::mt19937 random(7);
  const auto proposed = Propose(current, {{1, "x"}, {2, "x"}, {3, "y"}, {4, "y"}}, random);
  ASSERT_TRUE(proposed.ok()) << proposed.status();
  std::map<int32_t, int> led;
  for (const auto& [partition, nodes] : *proposed) {
    ASSERT_EQ(nodes.size(), 2u);
    EXPECT_NE(nodes[0] <= 2, nodes[1] <= 2) << "both in one rack";
    ++led[nodes[0]];
  }
  for (const int32_t broker : {1, 2, 3, 4}) EXPECT_EQ(led[broker], 2);
}

TEST(Propose, UsesBothRacksIfTheyDifferInSize) {
  Assignment current;
  for (int partition = 0; partition < 4; ++partition) current[{"a", partition}] = {1, 2};
  std::mt19937 random(7);
  const auto proposed = Propose(current, {{1, "x"}, {2, "x"}, {3, "x"}, {4, "y"}}, random);
  ASSERT_TRUE(proposed.ok()) << proposed.status();
  for (const auto& [partition, nodes] : *proposed) EXPECT_EQ(std::ranges::count(nodes, 4), 1);
}

TEST(Propose, NeedsABrokerForEachReplica) {
  std::mt19937 random(7);
  EXPECT_FALSE(Propose({{{"a", 0}, {1, 2, 3}}}, {{1, ""}, {2, ""}}, random).ok());
}

}  // namespace
}  // namespace garam::cli
