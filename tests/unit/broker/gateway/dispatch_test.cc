#include "broker/gateway/dispatch.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

// The numbers are Kafka's supported operations for each resource type. The test fails if no entry
// of the dispatch table requires one of them.
TEST(DispatchTest, TheTableCoversAllOfKafkasAclOperations) {
  EXPECT_EQ(kAllTopicOperations, 3576);
  EXPECT_EQ(kAllGroupOperations, 3400);
  EXPECT_EQ(kAllClusterOperations, 8096);
}

}  // namespace
}  // namespace garam
