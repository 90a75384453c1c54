#include "client/core/errors.h"

#include <gtest/gtest.h>

namespace garam::client {
namespace {

using kafka::ErrorCode;

TEST(KafkaError, HasItsOwnTextOrThatOfItsCode) {
  EXPECT_TRUE(KafkaError(ErrorCode::kNone).ok());
  EXPECT_EQ(KafkaError(ErrorCode::kTopicAlreadyExists, "it's there").message(), "it's there");
  EXPECT_EQ(KafkaError(ErrorCode::kTopicAlreadyExists).message(),
            "Topic with this name already exists.");
  EXPECT_EQ(KafkaError(ErrorCode::kSnapshotNotFound).message(), "SNAPSHOT_NOT_FOUND");
}

TEST(KafkaError, KeepsItsCode) {
  for (const ErrorCode code : {ErrorCode::kUnknownServerError, ErrorCode::kNotController}) {
    EXPECT_EQ(CodeOf(KafkaError(code)), code);
  }
  EXPECT_EQ(CodeOf(absl::OkStatus()), ErrorCode::kNone);
  EXPECT_EQ(CodeOf(absl::UnknownError("x")), ErrorCode::kUnknownServerError);
}

TEST(KafkaError, IsNamedAsItsException) {
  const auto name = [](ErrorCode code) { return ExceptionName(KafkaError(code)); };
  EXPECT_EQ(name(ErrorCode::kTopicAlreadyExists),
            "org.apache.kafka.common.errors.TopicExistsException");
  EXPECT_EQ(name(ErrorCode::kUnknownTopicOrPartition),
            "org.apache.kafka.common.errors.UnknownTopicOrPartitionException");
  EXPECT_EQ(name(ErrorCode::kInvalidTopicException),
            "org.apache.kafka.common.errors.InvalidTopicException");
  EXPECT_EQ(name(ErrorCode::kInvalidRecord), "org.apache.kafka.common.InvalidRecordException");
  EXPECT_EQ(ExceptionName(absl::UnknownError("x")), "");
}

}  // namespace
}  // namespace garam::client
