#include "proto/kafka/restore_records.h"

#include <gmock/gmock.h>

#include "common/records/restore.h"
#include "proto/kafka/api_versions.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::RestoreRecordsRequest;
using kafka::RestoreRecordsResponse;

class RestoreRecordsTest : public HandlerFixture {
 protected:
  RestoreRecordsTest() { partition_->SetConfig({.restore_id = "id"}); }

  static RestoreRecordsRequest RequestOf(const std::string& records, std::string_view id = "id") {
    RestoreRecordsRequest message;
    message.timeout_ms = 1000;
    message.topics.push_back({"t", {{0, id, Bytes::Copy(records), 0}}});
    return message;
  }
  ErrorCode Code(const RestoreRecordsRequest& message) {
    return Ask<RestoreRecordsResponse>(message, 0).topics.at(0).partitions.at(0).error_code;
  }

  const std::shared_ptr<FakePartition> partition_ = broker_.AddPartition("t", 0);
  BatchBuilder builder_;
};

TEST_F(RestoreRecordsTest, AppendsGapsAndCompactedBatchesAndThenAdvancesTheLogStart) {
  builder_.base_offset = 100;
  builder_.codec = Compression::kZstd;
  builder_.records = {{.offset_delta = 2}, {.offset_delta = 7}};
  builder_.last_offset_delta = 9;
  auto message = RequestOf(GapBatch(Offset(0), Offset(100), -1) + builder_.String());
  message.topics[0].partitions[0].log_start_offset = 100;
  EXPECT_EQ(Code(message), ErrorCode::kNone);
  EXPECT_EQ(partition_->high_watermark, Offset(110));
  EXPECT_EQ(partition_->log_start, Offset(100));
}

TEST_F(RestoreRecordsTest, RespondsOnlyAfterTheCommit) {
  partition_->commits_at_once = false;
  Send(RequestOf(builder_.String()), 0);
  Settle();
  EXPECT_FALSE(sink_->finished);
  partition_->Commit();
  EXPECT_EQ(Answer<RestoreRecordsResponse>(0).topics.at(0).partitions.at(0).error_code,
            ErrorCode::kNone);
}

TEST_F(RestoreRecordsTest, WritesOnlyToATopicWithTheSameId) {
  EXPECT_EQ(Code(RequestOf(builder_.String(), "other")), ErrorCode::kPolicyViolation);
  partition_->SetConfig({});
  EXPECT_EQ(Code(RequestOf(builder_.String())), ErrorCode::kPolicyViolation);
  EXPECT_EQ(Code(RequestOf(builder_.String(), "")), ErrorCode::kPolicyViolation);
  EXPECT_EQ(partition_->high_watermark, Offset(0));
}

TEST_F(RestoreRecordsTest, AppendsNothingIfOneBatchIsInvalid) {
  const std::string valid = builder_.String();
  builder_.base_offset = 1;
  const auto code_with = [&](auto change) {
    BatchBuilder second = builder_;
    change(second);
    return Code(RequestOf(valid + second.String()));
  };
  EXPECT_EQ(code_with([](auto& b) { b.base_offset = 2; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.producer_id = 5; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.more_attributes = 0x10; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.more_attributes = 0x20; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.more_attributes = 0x7; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.record_count = 2; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.record_count = 0; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.records[0].offset_delta = 1; }), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code_with([](auto& b) { b.last_offset_delta = -1; }), ErrorCode::kCorruptMessage);
  EXPECT_EQ(code_with([](auto& b) { b.base_offset = INT64_MAX; }), ErrorCode::kCorruptMessage);
  EXPECT_EQ(code_with([](auto& b) { b.magic = 1; }), ErrorCode::kCorruptMessage);
  std::string damaged = valid + builder_.String();
  damaged.back() ^= 1;
  EXPECT_EQ(Code(RequestOf(damaged)), ErrorCode::kCorruptMessage);
  damaged.pop_back();
  EXPECT_EQ(Code(RequestOf(damaged)), ErrorCode::kCorruptMessage);
  EXPECT_EQ(partition_->high_watermark, Offset(0));
}

TEST_F(RestoreRecordsTest, RejectsTooManyBatchesAndARepeatedPartition) {
  std::string gaps;
  for (int64_t i = 0; i <= int64_t{kRestoreBatchesMax}; ++i) {
    gaps += GapBatch(Offset(i), Offset(i + 1), -1);
  }
  EXPECT_EQ(Code(RequestOf(gaps)), ErrorCode::kInvalidRequest);
  auto twice = RequestOf(builder_.String());
  twice.topics.push_back(twice.topics[0]);
  EXPECT_EQ(Code(twice), ErrorCode::kInvalidRequest);
  EXPECT_EQ(partition_->high_watermark, Offset(0));
}

TEST_F(RestoreRecordsTest, OnlyGaramsCommandsAreToldOfTheApi) {
  for (const std::string_view software : {"garam", "librdkafka"}) {
    kafka::ApiVersionsRequest message;
    message.client_software_name = software;
    message.client_software_version = "1";
    const auto response = Ask<kafka::ApiVersionsResponse>(message, 3);
    EXPECT_EQ(kafka::IsGaramOnly(response.api_keys.back().api_key), software == "garam");
  }
}

}  // namespace
}  // namespace garam
