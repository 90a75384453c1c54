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

TEST(LocalBrokersTest, OneThatEndsByItselfIsNamedWithItsLastWords) {
  auto brokers = LocalBrokers::Start(
      {.command = "grep -c ^node.id=1 {config}; echo the port is taken; exit 3", .count = 1});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  absl::Status status;
  while (status.ok()) status = (*brokers)->Check();
  const std::string folder = (*brokers)->folder();
  EXPECT_EQ(status.message(), "broker 1 has ended by itself with code 3, and says in " + folder +
                                  "/broker-1.log: the port is taken");
  std::string first;
  std::getline(std::ifstream(folder + "/broker-1.log"), first);
  EXPECT_EQ(first, "1");
  brokers->reset();
  EXPECT_FALSE(std::filesystem::exists(folder));
}

TEST(LocalBrokersTest, WhatHasEndedComesBack) {
  auto brokers = LocalBrokers::Start({.command = "exec sleep 1000", .count = 3});
  ASSERT_TRUE(brokers.ok()) << brokers.status();
  for (const int signal : {SIGKILL, SIGTERM, SIGSTOP}) {
    ASSERT_TRUE((*brokers)->End(2, signal).ok());
    while (!*(*brokers)->HasEnded()) AwaitChild();
    EXPECT_TRUE((*brokers)->Check().ok());
    ASSERT_TRUE((*brokers)->BringBack().ok());
    EXPECT_TRUE((*brokers)->Check().ok());
  }
}

TEST(CommandedBrokersTest, CommandsGetTheBrokerAndTheSignal) {
  const std::string said = testing::TempDir() + "/commanded_test.txt";
  std::remove(said.c_str());
  CommandedBrokers brokers("echo kill {signal} {node} >> " + said, "echo start {node} >> " + said);
  ASSERT_TRUE(brokers.End(2, SIGSTOP).ok());
  while (!*brokers.HasEnded()) AwaitChild();
  ASSERT_TRUE(brokers.BringBack().ok());
  while (!*brokers.HasEnded()) AwaitChild();
  std::stringstream text;
  text << std::ifstream(said).rdbuf();
  EXPECT_EQ(text.str(), "kill STOP 2\nstart 2\n");
}

TEST(CommandedBrokersTest, ACommandThatFailsIsNamed) {
  CommandedBrokers brokers("exit 4 # {node}", "");
  ASSERT_TRUE(brokers.End(2, SIGKILL).ok());
  absl::StatusOr<bool> has_ended = false;
  while (has_ended.ok() && !*has_ended) has_ended = brokers.HasEnded();
  EXPECT_EQ(has_ended.status().message(), "the command `exit 4 # 2` has ended with code 4");
}

}  // namespace
}  // namespace garam::experiment
