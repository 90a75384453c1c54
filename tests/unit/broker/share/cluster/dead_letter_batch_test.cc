#include "broker/share/cluster/dead_letter_batch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "broker/records/batch_validation.h"
#include "broker/share/cluster/dead_letter_checks.h"
#include "common/records/batch_bytes.h"
#include "common/records/record_cursor.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class DeadLetterBatchTest : public ::testing::Test {
 protected:
  DeadLetterBatchTest() { topic_.accepts_dead_letters = true; }

  void Wait(int64_t first, int64_t last, bool rejected = true) {
    request_.ranges.push_back(
        {Offset(first), Offset(last), DeliveryState::kArchiving, 5, rejected});
  }
  void AddSource(int64_t base_offset, std::vector<TestRecord> records,
                 Compression codec = Compression::kNone) {
    BatchBuilder builder;
    builder.records = std::move(records);
    builder.codec = codec;
    builder.base_offset = base_offset;
    AddSource(builder);
  }
  void AddSource(const BatchBuilder& builder) {
    if (!request_.records) request_.records.emplace();
    request_.records->batches.push_back(builder.Build());
    request_.records->end = RecordBatchView(request_.records->batches.back().data()).next_offset();
  }

  // Returns "key=value" for each letter, with "-" for null. Every batch must pass the checks that
  // a producer's batch must pass.
  std::vector<std::string> Build() {
    absl::StatusOr<LetterBatch> built = BuildLetterBatch(request_, topic_);
    EXPECT_THAT(built, IsOk());
    if (!built.ok()) return {};
    batch_ = *std::move(built);
    EXPECT_THAT(CheckLetterBatch(batch_.bytes.view(), "dlq.jobs", topic_), IsOk());
    TopicConfig as_produced = topic_;
    as_produced.message_timestamp_type = TimestampType::kCreateTime;
    if (topic_ == as_produced) {
      const BatchVerdict verdict = ValidateBatch(batch_.bytes, {topic_, 12, request_.timestamp_ms});
      EXPECT_THAT(verdict.status, IsOk());
      EXPECT_FALSE(verdict.repacked.has_value());
    }
    std::vector<std::string> letters;
    std::string scratch;
    const auto add = [&](const RecordFields& record) {
      letters.push_back(std::string(record.has_key ? record.key : "-") + "=" +
                        std::string(record.value.value_or("-")));
      return true;
    };
    EXPECT_THAT(ForEachRecordFields(batch_.bytes.view(), scratch, add), IsOk());
    EXPECT_EQ(letters.size(), batch_.letters);
    return letters;
  }
  RecordBatchView header() const { return RecordBatchView(batch_.bytes.data()); }

  static std::string Header(const std::string& name, const std::string& value) {
    std::string bytes;
    for (const std::string& part : {"__dlq.errors." + name, value}) {
      AppendVarlong(bytes, static_cast<int64_t>(part.size()));
      bytes += part;
    }
    return bytes;
  }
  static std::string Incompressible(size_t size) {
    std::string bytes;
    for (uint64_t state = size; bytes.size() < size;) {
      state = state * 6364136223846793005U + 1442695040888963407U;
      bytes.push_back(static_cast<char>(state >> 56));
    }
    return bytes;
  }

  LetterRequest request_{.group = "a:\xff", .topic = "jobs", .partition = 7, .timestamp_ms = 1234};
  TopicConfig topic_;
  LetterBatch batch_;
};

TEST_F(DeadLetterBatchTest, LettersHaveKafkasHeaders) {
  Wait(10, 10);
  Wait(20, 20, /*rejected=*/false);
  EXPECT_THAT(Build(), ElementsAre("-=-", "-=-"));
  const auto headers = [](const std::string& offset, const std::string& message) {
    return Header("topic", "jobs") + Header("partition", "7") + Header("offset", offset) +
           Header("group", "a:\xff") + Header("delivery.count", "5") + Header("message", message);
  };
  const std::string bytes(batch_.bytes.view());
  EXPECT_THAT(bytes, HasSubstr(headers("10", "Offset rejected by client.")));
  EXPECT_THAT(bytes, HasSubstr(headers("20", "Offset delivery count exceeded the threshold.")));
  EXPECT_EQ(header().max_timestamp_ms(), 1234);
  EXPECT_EQ(batch_.last, Offset(20));
  EXPECT_EQ(batch_.unreadable, 0);
}

TEST_F(DeadLetterBatchTest, CopiesRecordsFromEveryCodec) {
  int64_t base = 0;
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    AddSource(base, {{"skipped"}, {std::to_string(base), "k"}}, codec);
    Wait(base + 1, base + 1);
    base += 2;
  }
  EXPECT_THAT(Build(), ElementsAre("k=0", "k=2", "k=4", "k=6", "k=8"));
}

class LetterSchemaIdTest : public DeadLetterBatchTest {
 protected:
  // Returns the batch with the letter about this record.
  std::string LetterFor(std::optional<std::string_view> key, std::optional<std::string_view> value,
                        const std::vector<HeaderView>& headers) {
    std::string batch(RecordBatchView::kHeaderBytes, '\0');
    AppendRecord(batch, 0, key, value, headers);
    FinishBatch(batch, 1, 0);
    request_.records = SourceRecords{{Bytes::Take(std::move(batch))}, Offset(1)};
    request_.ranges.clear();
    Wait(0, 0);
    Build();
    return std::string(batch_.bytes.view());
  }

  const std::vector<HeaderView> ids_{{"__value_schema_id", "outdated"},
                                     {"trace", "1"},
                                     {"__value_schema_id", "value-id"},
                                     {"__key_schema_id", "key-id"}};
};

// The byte before a header's value is twice its length.
TEST_F(LetterSchemaIdTest, ACopyKeepsTheLastSchemaIdsAndNoOtherHeader) {
  const std::string letter = LetterFor("k", "v", ids_);
  EXPECT_THAT(letter, HasSubstr("__key_schema_id\14key-id"));
  EXPECT_THAT(letter, HasSubstr("__value_schema_id\20value-id"));
  EXPECT_THAT(letter, Not(HasSubstr("outdated")));
  EXPECT_THAT(letter, Not(HasSubstr("trace")));
  const std::string too_long(1025, 'x');
  EXPECT_THAT(LetterFor("k", "v", {{"__value_schema_id", too_long}}), Not(HasSubstr("schema_id")));
}

TEST_F(LetterSchemaIdTest, OnlyACopiedKeyOrValueHasASchemaId) {
  const auto only = [](const char* present, const char* absent) {
    return ::testing::AllOf(HasSubstr(present), Not(HasSubstr(absent)));
  };
  EXPECT_THAT(LetterFor("k", std::nullopt, ids_), only("key-id", "value-id"));
  EXPECT_THAT(LetterFor(std::nullopt, "", ids_), only("value-id", "key-id"));
  topic_.max_message_bytes = 1000;
  const std::string large = Incompressible(2000);
  EXPECT_THAT(LetterFor("k", large, ids_), Not(HasSubstr("schema_id")));
  topic_.cleanup_compact = request_.may_use_placeholders = true;
  EXPECT_THAT(LetterFor("k", large, ids_), only("key-id", "value-id"));
  EXPECT_THAT(LetterFor(large, "v", ids_), Not(HasSubstr("schema_id")));
}

TEST_F(DeadLetterBatchTest, SchemaIdsCountTowardsTheSizeOfABatch) {
  constexpr size_t kCopied = 500;
  const std::string id(1024, 'x');
  const std::vector<HeaderView> headers{{"__value_schema_id", id}};
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  for (size_t i = 0; i < kCopied; ++i) AppendRecord(batch, i, "k", "v", headers);
  FinishBatch(batch, kCopied, 0);
  request_.records = SourceRecords{{Bytes::Take(std::move(batch))}, Offset(kCopied)};
  Wait(0, kCopied - 1);
  Build();
  EXPECT_LE(batch_.bytes.size(), kLetterBatchBytes);
  EXPECT_GT(batch_.bytes.size(), kLetterBatchBytes / 2);
}

TEST_F(DeadLetterBatchTest, KeepsNullAndEmptyApart) {
  AddSource(0, {{"", ""}, {"v"}, {.key = "k", .tombstone = true}});
  Wait(0, 2);
  EXPECT_THAT(Build(), ElementsAre("=", "-=v", "k=-"));
  EXPECT_EQ(batch_.unreadable, 0);
}

TEST_F(DeadLetterBatchTest, CompactedRecordsGetHeadersAndUnreadOffsetsGetNoLetter) {
  BatchBuilder compacted;
  compacted.base_offset = 1;
  compacted.records = {{.value = "two", .offset_delta = 1}};
  compacted.last_offset_delta = 2;
  AddSource(compacted);
  AddSource(5, {{"five"}});
  Wait(0, 9);
  EXPECT_THAT(Build(), ElementsAre("-=-", "-=-", "-=two", "-=-", "-=-", "-=five"));
  EXPECT_EQ(batch_.last, Offset(5));
  EXPECT_EQ(batch_.unreadable, 4);
}

TEST_F(DeadLetterBatchTest, ABatchThatCannotBeDecompressedGivesHeadersOnly) {
  BatchBuilder damaged;
  damaged.codec = Compression::kGzip;
  damaged.packed = "not gzip";
  AddSource(damaged);
  AddSource(1, {{"intact"}});
  Wait(0, 1);
  EXPECT_THAT(Build(), ElementsAre("-=-", "-=intact"));
  EXPECT_EQ(batch_.unreadable, 1);
}

TEST_F(DeadLetterBatchTest, ABatchHasALimitedNumberOfLetters) {
  Wait(0, int64_t{1} << 40);
  EXPECT_EQ(Build().size(), kLettersPerBatchMax);
  EXPECT_EQ(batch_.last, Offset(kLettersPerBatchMax - 1));
}

TEST_F(DeadLetterBatchTest, ALargeRecordEndsTheBatchAndThenLosesItsKeyAndValue) {
  topic_.max_message_bytes = 2000;
  AddSource(0, {{"small"}, {std::string(2000, 'x'), "k"}, {"small"}});
  Wait(0, 2);
  EXPECT_THAT(Build(), ElementsAre("-=small"));
  EXPECT_EQ(batch_.too_large, 0);
  request_.ranges.front().first = Offset(1);
  EXPECT_THAT(Build(), ElementsAre("-=-"));
  EXPECT_EQ(batch_.last, Offset(1));
  EXPECT_EQ(batch_.too_large, 1);
  EXPECT_EQ(batch_.unreadable, 0);
}

TEST_F(DeadLetterBatchTest, ARecordThatFitsOnlyCompressedKeepsTheCodecOfItsSource) {
  topic_.max_message_bytes = 2000;
  const std::string value(100'000, 'x');
  AddSource(0, {{value}}, Compression::kZstd);
  Wait(0, 0);
  EXPECT_THAT(Build(), ElementsAre("-=" + value));
  topic_.max_decompressed_message_bytes = 50'000;
  EXPECT_THAT(Build(), ElementsAre("-=-"));
  topic_.max_decompressed_message_bytes = 500'000;
  topic_.compression = Compression::kNone;
  EXPECT_THAT(Build(), ElementsAre("-=-"));
}

TEST_F(DeadLetterBatchTest, NoBatchExceedsTheLimitWhateverTheCodec) {
  AddSource(0, {{Incompressible(300)}, {Incompressible(301)}, {Incompressible(302)}});
  Wait(0, 2);
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    topic_.compression = codec;
    for (topic_.segment_bytes = 350; topic_.segment_bytes < 2000; topic_.segment_bytes += 13) {
      ASSERT_FALSE(Build().empty());
      ASSERT_LE(batch_.bytes.size(), topic_.segment_bytes);
      ASSERT_EQ(header().codec_bits(), static_cast<uint8_t>(codec));
    }
    EXPECT_EQ(batch_.letters, 3);
  }
}

TEST_F(DeadLetterBatchTest, DecompressesALimitedAmountForOneBatch) {
  for (int64_t base = 0; base < 8; base += 2) {
    AddSource(base, {{std::string(9 << 20, 'x')}, {"v"}}, Compression::kLz4);
    Wait(base + 1, base + 1);
  }
  EXPECT_THAT(Build(), ElementsAre("-=v", "-=v"));
}

TEST_F(DeadLetterBatchTest, FailsIfTheHeadersDoNotFit) {
  topic_.max_message_bytes = 100;
  AddSource(0, {{"v"}});
  Wait(0, 0);
  EXPECT_THAT(BuildLetterBatch(request_, topic_), FailsWith(Errc::kRecordTooLarge));
}

TEST_F(DeadLetterBatchTest, ACompactedTopicTakesLettersUpToTheFirstWithoutAKey) {
  topic_.cleanup_compact = true;
  AddSource(0, {{"a", "k"}, {"b"}, {"c", "k"}});
  Wait(0, 2);
  EXPECT_THAT(Build(), ElementsAre("k=a"));
  request_.ranges.front().first = Offset(1);
  EXPECT_THAT(BuildLetterBatch(request_, topic_), FailsWith(Errc::kInvalidRecord));
}

TEST_F(DeadLetterBatchTest, ALargeRecordKeepsItsKeyInACompactedTopicAndIsNoTombstone) {
  topic_.cleanup_compact = true;
  topic_.max_message_bytes = 2000;
  AddSource(0, {{std::string(2000, 'x'), "k"}, {"v", std::string(2000, 'k')}});
  Wait(0, 1);
  EXPECT_THAT(BuildLetterBatch(request_, topic_), FailsWith(Errc::kRecordTooLarge));
  request_.may_use_placeholders = true;
  EXPECT_THAT(Build(), ElementsAre("k="));
  EXPECT_THAT(std::string(batch_.bytes.view()), HasSubstr(Header("value.omitted", "true")));
  request_.ranges.front().first = Offset(1);
  EXPECT_THAT(Build(), ElementsAre(::testing::EndsWith(request_.group + "=")));
  topic_.max_message_bytes = 100;
  EXPECT_THAT(BuildLetterBatch(request_, topic_), FailsWith(Errc::kRecordTooLarge));
}

TEST_F(DeadLetterBatchTest, KeylessLettersGetDistinctKeysInACompactedTopic) {
  topic_.cleanup_compact = true;
  request_ = {.group = "g", .topic = "t", .timestamp_ms = 7, .may_use_placeholders = true};
  AddSource(1, {{"a"}, {"b", "k"}});
  Wait(0, 2);
  EXPECT_THAT(Build(), ElementsAre("t:0:0:7:g=", "t:0:1:7:g=a", "k=b"));
  EXPECT_THAT(std::string(batch_.bytes.view()), HasSubstr(Header("key.generated", "true")));
}

TEST_F(DeadLetterBatchTest, FollowsTheTimestampTypeOfTheTopic) {
  Wait(0, 0);
  Build();
  EXPECT_FALSE(header().log_append_time());
  topic_.message_timestamp_type = TimestampType::kLogAppendTime;
  Build();
  EXPECT_TRUE(header().log_append_time());
}

TEST_F(DeadLetterBatchTest, ChecksTheNameAndTheSettingsOfTheTopic) {
  const DeadLetterPolicy policy{.topic_prefix = "dlq."};
  EXPECT_THAT(CheckLetterTopic("dlq.jobs", &topic_, policy), IsOk());
  EXPECT_THAT(CheckLetterTopic("dlq.jobs", nullptr, policy), FailsWith(Errc::kUnknownTopic));
  EXPECT_THAT(CheckLetterTopic("jobs", &topic_, policy), FailsWith(Errc::kInvalidConfig));
  EXPECT_THAT(CheckLetterTopic("jobs", nullptr, policy), FailsWith(Errc::kInvalidConfig));
  EXPECT_THAT(CheckLetterTopic("__consumer_offsets", &topic_, {}), FailsWith(Errc::kInvalidConfig));
  topic_.restore_id = "1";
  EXPECT_THAT(CheckLetterTopic("dlq.jobs", &topic_, policy), FailsWith(Errc::kPolicyViolation));
  topic_ = {};
  EXPECT_THAT(CheckLetterTopic("dlq.jobs", &topic_, policy), FailsWith(Errc::kPolicyViolation));
}

TEST_F(DeadLetterBatchTest, TheLeaderRejectsBatchesThatAreNotDeadLetters) {
  const auto check = [this](const std::function<void(BatchBuilder&)>& change) {
    BatchBuilder builder;
    change(builder);
    return ErrorIn(CheckLetterBatch(builder.String(), "dlq.jobs", topic_));
  };
  EXPECT_EQ(check([](BatchBuilder&) {}), std::nullopt);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.magic = 1; }), Errc::kCorruptRecord);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.producer_id = 1; }), Errc::kCorruptRecord);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.last_offset_delta = 9; }), Errc::kCorruptRecord);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.more_attributes = 0x20; }), Errc::kCorruptRecord);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.more_attributes = 7; }), Errc::kCorruptRecord);
  EXPECT_EQ(check([](BatchBuilder& batch) { batch.packed = std::string(2 << 20, 'x'); }),
            Errc::kRecordTooLarge);
  std::string bytes = BatchBuilder().String();
  EXPECT_THAT(CheckLetterBatch(bytes, "__consumer_offsets", topic_),
              FailsWith(Errc::kInvalidTopicName));
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_THAT(CheckLetterBatch(bytes.substr(0, size), "dlq.jobs", topic_),
                FailsWith(Errc::kCorruptRecord));
  }
  bytes.back() ^= 1;
  EXPECT_THAT(CheckLetterBatch(bytes, "dlq.jobs", topic_), FailsWith(Errc::kCorruptRecord));
}

}  // namespace
}  // namespace garam
