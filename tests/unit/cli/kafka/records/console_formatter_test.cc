#include "cli/kafka/records/console_formatter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/kafka/records/console_deserializers.h"
#include "proto/kafka/group_records.h"
#include "proto/kafka/record_part.h"
#include "proto/kafka/transaction_records.h"

namespace garam::cli {
namespace {

using client::Record;
using std::string_literals::operator""s;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kDefault[] = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";
constexpr char kPackage[] = "org.apache.kafka.common.serialization.";

Record SomeRecord() {
  Record record;
  record.topic = "t";
  record.partition = 2;
  record.offset = 7;
  record.timestamp_type = Record::TimestampType::kCreateTime;
  record.timestamp_ms = 1700000000000;
  record.key = "열쇠";
  record.value = "값";
  record.headers = {{"h1", "v1"}, {"h2", std::nullopt}};
  return record;
}

std::string Print(const client::Properties& properties, const Record& record = SomeRecord(),
                  std::string_view name = kDefault) {
  const auto formatter = Formatter::Make(name, properties, [](std::string_view) {});
  if (!formatter.ok()) return std::string(formatter.status().message());
  std::string text;
  const absl::Status status = (*formatter)->Write(record, text);
  return status.ok() ? text : std::string(status.message());
}

TEST(Formatter, PrintsValues) {
  EXPECT_EQ(Print({}), "값\n");
  EXPECT_EQ(Print({}, Record{}), "null\n");
}

TEST(Formatter, PrintsTheSelectedFields) {
  EXPECT_EQ(Print({{"print.key", "true"}, {"key.separator", " = "}}), "열쇠 = 값\n");
  EXPECT_EQ(Print({{"print.key", "true"}, {"print.value", "false"}}), "열쇠\n");
  EXPECT_EQ(Print({{"print.key", "true"},
                   {"print.timestamp", "true"},
                   {"print.partition", "true"},
                   {"print.offset", "true"},
                   {"print.headers", "true"},
                   {"print.epoch", "true"},
                   {"print.delivery", "true"}}),
            "CreateTime:1700000000000\tPartition:2\tOffset:7\tDelivery:NOT_PRESENT\t"
            "Epoch:NOT_PRESENT\th1:v1,h2:null\t열쇠\t값\n");
  EXPECT_EQ(Print({{"print.timestamp", "true"}, {"print.headers", "true"}}, Record{}),
            "NO_TIMESTAMP\tNO_HEADERS\tnull\n");
  EXPECT_EQ(Print({{"print.headers", "true"},
                   {"headers.separator", ";"},
                   {"null.literal", "-"},
                   {"line.separator", "|"}}),
            "h1:v1;h2:-\t값|");
}

TEST(Formatter, UsesTheConfiguredDeserializer) {
  Record record;
  const std::string bytes = "\0\0\0\0\0\0\1\0"s;
  record.value = bytes;
  EXPECT_EQ(Print({{"value.deserializer", kPackage + "LongDeserializer"s}}, record), "256\n");
  EXPECT_EQ(Print({{"value.deserializer", kPackage + "IntegerDeserializer"s}}, record),
            "Size of data received by IntegerDeserializer is not 4");
}

TEST(Formatter, WarnsAboutAnUnknownDeserializer) {
  std::vector<std::string> warnings;
  const auto formatter =
      Formatter::Make(kDefault, {{"value.deserializer", "io.confluent.KafkaAvroDeserializer"}},
                      [&](std::string_view line) { warnings.emplace_back(line); });
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("from io.confluent.KafkaAvroDeserializer")));
  std::string text;
  EXPECT_TRUE((*formatter)->Write(SomeRecord(), text).ok());
  EXPECT_EQ(text, "값\n");
}

TEST(Formatter, AcceptsOnlyKafkaClassNames) {
  EXPECT_EQ(Print({}, SomeRecord(), "kafka.tools.DefaultMessageFormatter"), "값\n");
  EXPECT_EQ(Print({}, SomeRecord(), "org.apache.kafka.tools.consumer.NoOpMessageFormatter"), "");
  EXPECT_THAT(Print({}, SomeRecord(), "DefaultMessageFormatter"), HasSubstr("is not available"));
  EXPECT_THAT(Print({}, SomeRecord(), "com.example.Mine"), HasSubstr("is not available"));
}

// The expected texts are those of Kafka 4.4.0 and, for the old class names, 3.9.1.
class InternalTopicFormatterTest : public testing::Test {
 protected:
  static std::string Format(const std::string& name, const Bytes& key,
                            const std::optional<Bytes>& value) {
    Record record = SomeRecord();
    record.key = key.view();
    record.value = value ? std::optional(value->view()) : std::nullopt;
    return Print({}, record, name);
  }
  static Bytes OffsetKey(const std::string& group) {
    return kafka::EncodeRecordPart(1, kafka::OffsetCommitKey{group, "t", 3}, 0);
  }
  template <class Value>
  static Bytes ValueOf(const Value& value, int16_t version) {
    return kafka::EncodeRecordPart(version, value, version);
  }

  const std::string tools_ = "org.apache.kafka.tools.consumer.";
  const std::string old_groups_ = "kafka.coordinator.group.GroupMetadataManager$";
  const std::string offsets_ = tools_ + "OffsetsMessageFormatter";
  const Bytes group_key_ = kafka::EncodeRecordPart(2, kafka::GroupMetadataKey{"g"}, 0);
  const Bytes commit_ = ValueOf(kafka::OffsetCommitValue{42, 7, "note", 5, -1, {}}, 4);
};

TEST_F(InternalTopicFormatterTest, PrintsOffsetCommits) {
  const std::string key = R"({"key":{"type":1,"data":{"group":"g","topic":"t","partition":3}},)";
  EXPECT_EQ(Format(offsets_, OffsetKey("g"), commit_),
            key + R"("value":{"version":4,"data":{"offset":42,"leaderEpoch":7,"metadata":"note",)"
                  R"("commitTimestamp":5}}})");
  EXPECT_EQ(Format(offsets_, OffsetKey("g"), std::nullopt), key + R"("value":null})");
  const std::string old = old_groups_ + "OffsetsMessageFormatter";
  EXPECT_EQ(Format(old, OffsetKey("g"), commit_),
            "[g,t,3]::OffsetAndMetadata(offset=42, leaderEpoch=Optional[7], metadata=note, "
            "commitTimestamp=5, expireTimestamp=None)\n");
  EXPECT_EQ(Format(old, OffsetKey("g"), std::nullopt), "[g,t,3]::NULL\n");
}

TEST_F(InternalTopicFormatterTest, PrintsGroupsInTheOldFormat) {
  const kafka::GroupMetadataValue group{
      "consumer", 4, "range", "m", -1, {{"m", std::nullopt, "c", "/h", -1, 8, {}, {}}}};
  EXPECT_EQ(Format(old_groups_ + "GroupMetadataMessageFormatter", group_key_, ValueOf(group, 0)),
            "g::GroupMetadata(groupId=g, generation=4, protocolType=Some(consumer), "
            "currentState=Stable, members=HashMap(m -> MemberMetadata(memberId=m, "
            "groupInstanceId=None, clientId=c, clientHost=/h, sessionTimeoutMs=8, "
            "rebalanceTimeoutMs=8, supportedProtocols=List(range))))\n");
}

TEST_F(InternalTopicFormatterTest, NamesTheStatusOfATransaction) {
  const Bytes key = kafka::EncodeRecordPart(0, kafka::TransactionLogKey{"t"}, 0);
  kafka::TransactionLogValue value;
  value.transaction_status = 1;
  value.transaction_partitions->push_back({"a", {0}});
  EXPECT_EQ(Format("kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter",
                   key, ValueOf(value, 0)),
            "t::TransactionMetadata(transactionalId=t, producerId=0, producerEpoch=0, "
            "txnTimeoutMs=0, state=Ongoing, pendingState=None, topicPartitions=HashSet(a-0), "
            "txnStartTimestamp=0, txnLastUpdateTimestamp=0)\n");
  value.transaction_status = -1;
  EXPECT_THAT(Format(tools_ + "TransactionLogMessageFormatter", key, ValueOf(value, 1)),
              HasSubstr(R"("transactionStatus":"-1")"));
}

TEST_F(InternalTopicFormatterTest, PrintsGroupsOfTheConsumerProtocol) {
  EXPECT_EQ(
      Format(tools_ + "ConsumerGroupMessageFormatter",
             kafka::EncodeRecordPart(3, kafka::ConsumerGroupMetadataKey{"g"}, 0),
             ValueOf(kafka::ConsumerGroupMetadataValue{2, 0}, 0)),
      R"({"key":{"type":3,"data":{"groupId":"g"}},"value":{"version":0,"data":{"epoch":2}}})");
}

TEST_F(InternalTopicFormatterTest, SkipsRecordsOfOtherTypes) {
  EXPECT_EQ(Format(offsets_, group_key_, std::nullopt), "");
  EXPECT_EQ(Format(offsets_, Bytes::Copy("text"), commit_), "");
  EXPECT_EQ(Print({}, Record{}, offsets_), "");
}

TEST_F(InternalTopicFormatterTest, NamesADamagedRecord) {
  const auto fails = HasSubstr("Could not read record at offset 7 of t-2: ");
  const Bytes key = OffsetKey("g");
  for (size_t size = 0; size < key.size(); ++size) {
    EXPECT_THAT(Format(offsets_, Bytes::Copy(key.view().substr(0, size)), commit_), fails) << size;
  }
  for (size_t size = 0; size < commit_.size(); ++size) {
    EXPECT_THAT(Format(offsets_, key, commit_.Slice(0, size)), fails) << size;
  }
  EXPECT_THAT(Format(offsets_, key, Bytes::Copy("\0\x09"s)), fails) << "an unknown version";
}

TEST_F(InternalTopicFormatterTest, PrintsValidJsonForAnyName) {
  EXPECT_THAT(Format(offsets_, OffsetKey("a\xc1\"\n"), commit_),
              HasSubstr(R"("group":"a\\xc1\"\n")"));
}

TEST_F(InternalTopicFormatterTest, ExplainsANameTruncatedByTheShell) {
  EXPECT_THAT(Print({}, Record{}, "kafka.coordinator.group.GroupMetadataManager"),
              HasSubstr("single quotes"));
}

std::string Read(const std::string& name, const std::string& bytes) {
  const absl::StatusOr<std::string> text = FindDeserializer(kPackage + name)(bytes);
  return text.ok() ? *text : std::string(text.status().message());
}

TEST(Deserializers, WriteAsJavaDoes) {
  EXPECT_EQ(Read("ShortDeserializer", "\xff\xfe"s), "-2");
  EXPECT_EQ(Read("BooleanDeserializer", "\1"), "true");
  EXPECT_EQ(Read("BooleanDeserializer", "\2"),
            "Unexpected byte received by BooleanDeserializer: 2");
  EXPECT_EQ(Read("BytesDeserializer", "a\\\xeb"s), "a\\x5C\\xEB");
  EXPECT_EQ(Read("FloatDeserializer", "\x3f\x80\0\0"s), "1.0");
  EXPECT_EQ(Read("DoubleDeserializer", "\x3f\xb9\x99\x99\x99\x99\x99\x9a"s), "0.1");
  EXPECT_EQ(Read("DoubleDeserializer", "\x41\x63\x12\xd0\0\0\0\0"s), "1.0E7");
  EXPECT_EQ(Read("DoubleDeserializer", "\x3e\xe4\xf8\xb5\x88\xe3\x68\xf1"s), "1.0E-5");
  EXPECT_EQ(Read("DoubleDeserializer", "\xff\xf0\0\0\0\0\0\0"s), "-Infinity");
  EXPECT_EQ(FindDeserializer("LongDeserializer"), nullptr);
  EXPECT_EQ(FindDeserializer(kPackage + "VoidDeserializer"s), nullptr);
}

}  // namespace
}  // namespace garam::cli
