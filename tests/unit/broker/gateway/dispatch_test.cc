#include "broker/gateway/dispatch.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

// Kafka's supported operations of each resource: a row that lacks one of its rights shows here.
TEST(DispatchTest, TheRowsNeedAllOperationsThatKafkaKnows) {
  EXPECT_EQ(kAllTopicOperations, 3576);
  EXPECT_EQ(kAllGroupOperations, 3400);
  EXPECT_EQ(kAllClusterOperations, 8096);
}

}  // namespace
}  // namespace garam
