#include "cli/experiment/child.h"

#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <sstream>

#include "tests/unit/cli/experiment/await_child.h"

namespace garam::experiment {
namespace {

int CodeOf(Child& child) {
  while (!child.Ended()) AwaitChild();
  return *child.Ended();
}

TEST(ChildTest, TellsHowItEndedAndWhatItSaid) {
  const std::string output = testing::TempDir() + "/child_test.log";
  std::remove(output.c_str());
  for (const std::string said : {"one", "two"}) {
    const auto child = Child::Start({"sh", "-c", "echo " + said + "; exit 3"}, output);
    ASSERT_TRUE(child.ok()) << child.status();
    EXPECT_EQ(CodeOf(**child), 3);
  }
  std::stringstream text;
  text << std::ifstream(output).rdbuf();
  EXPECT_EQ(text.str(), "one\ntwo\n");
}

TEST(ChildTest, ASignalEndsIt) {
  const auto child = Child::Start({"sleep", "1000"}, "/dev/null");
  ASSERT_TRUE(child.ok()) << child.status();
  EXPECT_FALSE((*child)->Ended());
  (*child)->Signal(SIGTERM);
  EXPECT_EQ(CodeOf(**child), 128 + SIGTERM);
}

}  // namespace
}  // namespace garam::experiment
