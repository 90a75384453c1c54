#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "cli/kafka/server/server_processes.h"
#include "cli/kafka/server/server_start.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;

TEST(ServerStartTest, ParsesTheFileAndOverrides) {
  const auto start =
      ParseServerStart({"-daemon", "a.properties", "--override", "b=1", "--override=c=2"});
  ASSERT_TRUE(start);
  EXPECT_TRUE(start->is_daemon);
  EXPECT_THAT(start->arguments,
              ElementsAre("--config", "a.properties", "--set", "b=1", "--set", "c=2"));
  EXPECT_FALSE(ParseServerStart({"a.properties"})->is_daemon);
}

TEST(ServerStartTest, RejectsInvalidArguments) {
  EXPECT_FALSE(ParseServerStart({}));
  EXPECT_FALSE(ParseServerStart({"-daemon"}));
  EXPECT_FALSE(ParseServerStart({"--override", "b=1"}));
  EXPECT_FALSE(ParseServerStart({"a.properties", "--override"}));
  EXPECT_FALSE(ParseServerStart({"a.properties", "b=1"}));
}

// Builds a fake /proc directory.
class ServerProcessesTest : public testing::Test {
 protected:
  ServerProcessesTest() { std::filesystem::remove_all(proc_); }
  ~ServerProcessesTest() override { std::filesystem::remove_all(proc_); }

  void Add(int pid, const std::string& program, std::string words) {
    const std::string directory = proc_ + "/" + std::to_string(pid);
    std::filesystem::create_directories(directory + "/cwd");
    std::ofstream(directory + "/comm") << program << "\n";
    for (char& each : words) each = each == ' ' ? '\0' : each;
    std::ofstream(directory + "/cmdline") << words << '\0';
    std::ofstream(directory + "/cwd/a.properties") << "node.id=7\nprocess.roles=broker\n";
  }

  const std::string proc_ = testing::TempDir() + "server_processes_test";
};

TEST_F(ServerProcessesTest, FindsBrokersWithTheirIdsAndRoles) {
  Add(30, "garamd", "garamd --config a.properties --set node.id=8");
  Add(4, "garamd", "/usr/bin/garamd --config=a.properties");
  Add(5, "garam", "garam topic list");
  Add(6, "garamd", "garamd");
  std::filesystem::create_directories(proc_ + "/sys");
  const std::vector<ServerProcess> found = FindServers(proc_);
  ASSERT_EQ(found.size(), 3u);
  EXPECT_EQ(found[0].pid, 4);
  EXPECT_EQ(found[0].node_id, "7");
  EXPECT_EQ(found[0].roles, "broker");
  EXPECT_EQ(found[1].node_id, "");
  EXPECT_EQ(found[2].pid, 30);
  EXPECT_EQ(found[2].node_id, "8");
}

}  // namespace
}  // namespace garam::cli
