#include "cli/experiment/brokers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/unit/cli/experiment/await_child.h"

namespace garam::experiment {
namespace {

TEST(LocalBrokersTest, ReportsAnUnexpectedExitWithTheLastLogLine) {
  auto brokers = LocalBrokers::Start(
      {.command = "grep -c ^node.id=1 {config}; echo the port is taken; exit 3", .count = 1});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  absl::Status status;
  while (status.ok()) status = (*brokers)->Check();
  const std::string directory = (*brokers)->directory();
  EXPECT_EQ(status.message(), "broker 1 exited unexpectedly with code 3; last line of " +
                                  directory + "/broker-1.log: the port is taken");
  std::string first;
  std::getline(std::ifstream(directory + "/broker-1.log"), first);
  EXPECT_EQ(first, "1");
  brokers->reset();
  EXPECT_FALSE(std::filesystem::exists(directory));
}

TEST(LocalBrokersTest, RestartsAKilledBroker) {
  auto brokers = LocalBrokers::Start({.command = "exec sleep 1000", .count = 3});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  for (const int signal : {SIGKILL, SIGTERM, SIGSTOP}) {
    ASSERT_TRUE((*brokers)->Kill(2, signal).ok());
    while (!*(*brokers)->HasStopped()) AwaitChild();
    EXPECT_TRUE((*brokers)->Check().ok());
    ASSERT_TRUE((*brokers)->Restart().ok());
    EXPECT_TRUE((*brokers)->Check().ok());
  }
}

TEST(LocalBrokersTest, KeepsTwoBrokersDownAndRestartsThemOneByOne) {
  auto brokers = LocalBrokers::Start({.command = "exec sleep 1000", .count = 3});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  for (const int32_t broker : {2, 1}) {
    ASSERT_TRUE((*brokers)->Kill(broker, SIGKILL).ok());
    while (!*(*brokers)->HasStopped()) AwaitChild();
    EXPECT_TRUE((*brokers)->Check().ok());
  }
  for (int restarts = 0; restarts < 2; ++restarts) {
    EXPECT_TRUE(*(*brokers)->HasStopped());
    ASSERT_TRUE((*brokers)->Restart().ok());
    EXPECT_TRUE((*brokers)->Check().ok());
  }
}

TEST(LocalBrokersTest, HoldsTheSyncsOfABrokerUntilTheFaultEnds) {
  auto brokers =
      LocalBrokers::Start({.command = "while sync {config}; do [ -e {config}.end ] && exit 3; done",
                           .count = 1,
                           .fault = Fault::kDisk});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  ASSERT_TRUE((*brokers)->Kill(1, SIGKILL).ok());
  while (!*(*brokers)->HasStopped()) ASSERT_TRUE((*brokers)->Check().ok());
  std::ofstream((*brokers)->directory() + "/broker-1.properties.end").close();
  EXPECT_TRUE((*brokers)->Check().ok());
  ASSERT_TRUE((*brokers)->Restart().ok());
  while ((*brokers)->Check().ok()) AwaitChild();
  EXPECT_THAT(std::string((*brokers)->Check().message()), testing::HasSubstr("with code 3"));
}

TEST(ExternalBrokersTest, RestartsTheLastKilledBrokerFirst) {
  const std::string path = testing::TempDir() + "/restart_order_test.txt";
  std::remove(path.c_str());
  ExternalBrokers brokers("true", "echo start {node} >> " + path);
  for (const int32_t broker : {2, 3}) {
    ASSERT_TRUE(brokers.Kill(broker, SIGKILL).ok());
    while (!*brokers.HasStopped()) AwaitChild();
  }
  for (int restarts = 0; restarts < 2; ++restarts) {
    ASSERT_TRUE(brokers.Restart().ok());
    while (!*brokers.HasStopped()) AwaitChild();
  }
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  EXPECT_EQ(text.str(), "start 3\nstart 2\n");
}

TEST(ExternalBrokersTest, CommandsGetTheBrokerAndTheSignal) {
  const std::string path = testing::TempDir() + "/commanded_test.txt";
  std::remove(path.c_str());
  ExternalBrokers brokers("echo kill {signal} {node} >> " + path, "echo start {node} >> " + path);
  ASSERT_TRUE(brokers.Kill(2, SIGSTOP).ok());
  while (!*brokers.HasStopped()) AwaitChild();
  ASSERT_TRUE(brokers.Restart().ok());
  while (!*brokers.HasStopped()) AwaitChild();
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  EXPECT_EQ(text.str(), "kill STOP 2\nstart 2\n");
}

TEST(ExternalBrokersTest, ReportsAFailedCommand) {
  ExternalBrokers brokers("exit 4 # {node}", "");
  ASSERT_TRUE(brokers.Kill(2, SIGKILL).ok());
  absl::StatusOr<bool> has_stopped = false;
  while (has_stopped.ok() && !*has_stopped) has_stopped = brokers.HasStopped();
  EXPECT_EQ(has_stopped.status().message(), "the command `exit 4 # 2` exited with code 4");
}

}  // namespace
}  // namespace garam::experiment
