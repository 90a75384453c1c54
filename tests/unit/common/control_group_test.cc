#include "common/control_group.h"

#include <gtest/gtest.h>

#include <map>

namespace garam {
namespace {

class ControlGroupTest : public ::testing::Test {
 protected:
  ControlGroupLimits Limits() const {
    return ReadControlGroupLimits([this](const std::string& path) -> std::optional<std::string> {
      const auto found = files_.find(path);
      if (found == files_.end()) return std::nullopt;
      return found->second;
    });
  }

  std::map<std::string, std::string> files_;
};

TEST_F(ControlGroupTest, WithoutControlGroupsThereIsNoLimit) {
  EXPECT_EQ(Limits().memory_bytes, std::nullopt);
  EXPECT_EQ(Limits().cores, std::nullopt);
}

TEST_F(ControlGroupTest, AContainerOfVersion2SeesItsGroupAsTheRoot) {
  files_ = {{"/proc/self/cgroup", "0::/\n"},
            {"/sys/fs/cgroup/memory.max", "536870912\n"},
            {"/sys/fs/cgroup/cpu.max", "150000 100000\n"}};
  EXPECT_EQ(Limits().memory_bytes, 536870912);
  EXPECT_EQ(Limits().cores, 1.5);
}

TEST_F(ControlGroupTest, AContainerOfVersion1ReadsThePathOfTheHost) {
  files_ = {
      {"/proc/self/cgroup", "9:memory:/docker/1f\n4:cpu,cpuacct:/docker/1f\n1:name=systemd:/\n"},
      {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n"},
      {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n"},
      {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}};
  EXPECT_EQ(Limits().memory_bytes, 268435456);
  EXPECT_EQ(Limits().cores, 0.5);
}

TEST_F(ControlGroupTest, TheTightestLimitOfAnyAncestorApplies) {
  files_ = {{"/proc/self/cgroup", "0::/system.slice/garamd.service\n"},
            {"/sys/fs/cgroup/system.slice/garamd.service/memory.max", "max\n"},
            {"/sys/fs/cgroup/system.slice/garamd.service/cpu.max", "max 100000\n"},
            {"/sys/fs/cgroup/system.slice/memory.max", "1073741824\n"},
            {"/sys/fs/cgroup/memory.max", "2147483648\n"}};
  EXPECT_EQ(Limits().memory_bytes, 1073741824);
  EXPECT_EQ(Limits().cores, std::nullopt);
}

TEST_F(ControlGroupTest, UnlimitedAndMalformedValuesMeanNoLimit) {
  files_ = {{"/proc/self/cgroup", "9:memory:/\n4:cpu,cpuacct:/\nnot a line\n0::relative"},
            {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "many"},
            {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n"},
            {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}};
  EXPECT_EQ(Limits().memory_bytes, std::nullopt);
  EXPECT_EQ(Limits().cores, std::nullopt);
}

}  // namespace
}  // namespace garam
