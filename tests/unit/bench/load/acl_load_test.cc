#include "bench/load/acl_load.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace garam::experiment {
namespace {

TEST(BenchmarkAclsTest, AllDifferAndHalfCoverTheTopic) {
  const std::string topic = "orders";
  const std::vector<Acl> acls = BenchmarkAcls(topic, 1000);
  EXPECT_EQ(std::set<Acl>(acls.begin(), acls.end()).size(), 1000u);
  const auto covers = [&](const Acl& acl) { return topic.starts_with(acl.resource_name); };
  EXPECT_EQ(std::ranges::count_if(acls, covers), 500);
  EXPECT_EQ(std::ranges::count(acls, "User:ANONYMOUS", &Acl::principal), 1);
}

}  // namespace
}  // namespace garam::experiment
