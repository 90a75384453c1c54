#include "cli/experiment/child.h"

#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <sstream>

#include "tests/unit/cli/experiment/await_child.h"

namespace garam::experiment {
namespace {

int CodeOf(ChildProcess& child) {
  while (!child.ExitCode()) AwaitChild();
  return *child.ExitCode();
}

TEST(ChildProcessTest, ReportsTheExitCodeAndAppendsTheOutput) {
  const std::string output = testing::TempDir() + "/child_test.log";
  std::remove(output.c_str());
  for (const std::string line : {"one", "two"}) {
    const auto child = ChildProcess::Start({"sh", "-c", "echo " + line + "; exit 3"}, output);
    ASSERT_TRUE(child.ok()) << child.status();
    EXPECT_EQ(CodeOf(**child), 3);
  }
  std::stringstream text;
  text << std::ifstream(output).rdbuf();
  EXPECT_EQ(text.str(), "one\ntwo\n");
}

TEST(ChildProcessTest, ReportsASignalAsAShellDoes) {
  const auto child = ChildProcess::Start({"sleep", "1000"}, "/dev/null");
  ASSERT_TRUE(child.ok()) << child.status();
  EXPECT_FALSE((*child)->ExitCode());
  (*child)->Signal(SIGTERM);
  EXPECT_EQ(CodeOf(**child), 128 + SIGTERM);
}

}  // namespace
}  // namespace garam::experiment
