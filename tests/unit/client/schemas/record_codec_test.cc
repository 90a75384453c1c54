#include "client/schemas/record_codec.h"

#include <gmock/gmock.h>

#include <chrono>
#include <string>
#include <thread>

#include "client/schemas/framing.h"
#include "client/schemas/local_schema.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/client/schemas/registry_fixture.h"

namespace garam::schemas {
namespace {

using namespace std::string_literals;
using State = Decoded::State;
using testing::HasSubstr;

constexpr char kPairSchema[] = R"({"type":"record","name":"shop.Pair","fields":[)"
                               R"({"name":"a","type":"long"},{"name":"b","type":"string"}]})";
constexpr char kNestedProto[] =
    R"(syntax = "proto3"; message A { int32 a = 1; } message B { message C { int32 c = 1; } })";

class RecordCodecTest : public RegistryFixture {
 protected:
  RecordCodecTest() {
    Serve("/schemas/ids/1", kPairSchema);
    Serve("/schemas/ids/2", kNestedProto, {{"schemaType", "PROTOBUF"}});
    Serve("/schemas/ids/3", "{}", {{"schemaType", "JSON"}});
  }

  RecordCodec codec_{{.registry = registry_.get(), .is_patient = true}};
};

TEST_F(RecordCodecTest, DecodesWithTheIdInThePayload) {
  const Decoded decoded = codec_.Decode({.bytes = "\0\0\0\0\1\x0a\2x"s});
  EXPECT_EQ(decoded.state, State::kDecoded);
  EXPECT_EQ(decoded.json, R"({"a":5,"b":"x"})");
  EXPECT_EQ(decoded.format, "avro");
  EXPECT_EQ(decoded.schema_id, 1);
  EXPECT_EQ(decoded.schema_name, "shop.Pair");
}

TEST_F(RecordCodecTest, DecodesAndCorrectsWithTheGuidAndIndexesInAHeader) {
  const std::string guid = "61616161-6161-6161-6161-616161616161";
  Serve("/schemas/guids/" + guid, kNestedProto, {{"schemaType", "PROTOBUF"}});
  const browse::Contents contents{
      "plain", "\x08\x05", {{"__value_schema_id", "\1" + std::string(16, 'a') + "\4\2\0"s}}};
  const DecodedRecord decoded = codec_.DecodeRecord("t", contents);
  EXPECT_EQ(decoded.key.state, State::kPlain);
  EXPECT_EQ(decoded.value.json, R"({"c":5})");
  EXPECT_EQ(decoded.value.schema_guid, guid);
  EXPECT_EQ(codec_.Correct(PayloadOf("t", contents, Part::kValue), R"({"c":6})")->bytes,
            "\x08\x06");
}

TEST_F(RecordCodecTest, SaysWhyItCannotDecodeARecord) {
  EXPECT_THAT(codec_.DecodeRecord("t", {.value = "\0\0\0\0\1\x0a"s}).value.reason,
              HasSubstr("ends too early"));
  EXPECT_THAT(codec_.DecodeRecord("t", {.key = "\0\0\0\0\x09"s}).key.reason,
              HasSubstr("does not have schema ID 9"));
  EXPECT_THAT(codec_.DecodeRecord("t", {.value = "\0\0\0\0\2\xfe\xff\xff\xff\x0f"s}).value.reason,
              HasSubstr("indexes are invalid"));
  EXPECT_THAT(codec_.DecodeRecord("t", {"k", "v", {{"__key_schema_id", "\1short"}}}).key.reason,
              HasSubstr("neither a schema ID nor a GUID"));
  EXPECT_EQ(codec_.DecodeRecord("t", {"\0\0\0\0\0\0\0\7"s, "text"}).key.state, State::kPlain);
}

TEST_F(RecordCodecTest, ARecordOfViewsHasItsSchemaHeadersAndFormats) {
  const std::string id = "\0\0\0\0\1"s;
  const DecodedRecord decoded = codec_.DecodeRecord(
      {.key = "\1\1", .value = "\x0a\2x", .headers = {{"other", "a"}, {"__value_schema_id", id}}},
      {.key = Format::kShort});
  EXPECT_EQ(decoded.key.json, "257");
  EXPECT_EQ(decoded.value.json, R"({"a":5,"b":"x"})");
}

TEST_F(RecordCodecTest, KeysDoNotUseUpTheLookupsOfValues) {
  RecordCodec codec({.registry = registry_.get()});
  for (int32_t id = 100; id < 100 + Allowance().lookups; ++id) {
    codec.DecodeRecord("t", {.key = PrefixOf(id, {})});
  }
  const DecodedRecord decoded = codec.DecodeRecord("t", {PrefixOf(9, {}), PrefixOf(3, {}) + "1"});
  EXPECT_THAT(decoded.key.reason, HasSubstr("too many"));
  EXPECT_THAT(decoded.value.reason, testing::Not(HasSubstr("too many")));
}

TEST_F(RecordCodecTest, ReportsHowLongItHasWaited) {
  transport_->SetHanging(true);
  std::thread registry([this] {
    transport_->AwaitRequests(1);
    clock_.Advance(std::chrono::seconds(1));
    transport_->SetHanging(false);
  });
  codec_.Decode({.bytes = PrefixOf(1, {})});
  registry.join();
  EXPECT_EQ(codec_.waited(), std::chrono::seconds(1));
}

TEST_F(RecordCodecTest, ShowsOnlyTheIdWithoutARegistry) {
  RecordCodec codec({});
  const Decoded decoded = codec.Decode({.bytes = "\0\0\0\1\0x"s});
  EXPECT_EQ(decoded.state, State::kFailed);
  EXPECT_EQ(decoded.schema_id, 256);
  EXPECT_FALSE(decoded.is_temporary);
}

TEST_F(RecordCodecTest, MarksAnOutageAsTemporary) {
  transport_->SetDown(true);
  EXPECT_TRUE(codec_.Decode({.bytes = "\0\0\0\0\1x"s}).is_temporary);
}

TEST_F(RecordCodecTest, EncodesWithOneVersionOfASubject) {
  Serve("/subjects/s/versions/latest", kPairSchema, {{"id", 1}});
  EXPECT_EQ(codec_.Encode({.subject = "s"}, R"({"a":5,"b":"x"})")->bytes, "\0\0\0\0\1\x0a\2x"s);
  Serve("/subjects/s/versions/latest", R"("long")", {{"id", 4}});
  EXPECT_EQ(codec_.Encode({.subject = "s"}, R"({"a":5,"b":"x"})")->schema_id, 1);
  RecordCodec later({.registry = registry_.get(), .is_patient = true});
  EXPECT_EQ(later.Encode({.subject = "s"}, "1")->bytes, "\0\0\0\0\4\2"s);
  EXPECT_TRUE(absl::IsNotFound(later.Encode({.subject = "s", .version = 9}, "1").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(later.Encode({}, "1").status()));
}

TEST_F(RecordCodecTest, EncodesTheMessageIndexes) {
  EXPECT_EQ(codec_.Encode({.id = 2}, R"({"a":1})")->bytes, "\0\0\0\0\2\0\x08\1"s);
  EXPECT_EQ(codec_.Encode({.id = 2, .message = "B.C"}, R"({"c":1})")->bytes,
            "\0\0\0\0\2\4\2\0\x08\1"s);
  const std::string prefix = PrefixOf(1, std::vector{300, 0});
  std::string_view rest = std::string_view(prefix).substr(5);
  EXPECT_THAT(*TakeMessageIndexes(rest), testing::ElementsAre(300, 0));
}

TEST_F(RecordCodecTest, SaysThatJsonIsNotValidated) {
  EXPECT_FALSE(codec_.Encode({.id = 3}, "[1]")->is_validated);
  EXPECT_FALSE(codec_.Correct({.bytes = PrefixOf(3, {}) + "[1]"}, "[2]")->is_validated);
  EXPECT_THAT(codec_.Encode({.id = 3}, "[1"), testing::Not(IsOk()));
}

TEST_F(RecordCodecTest, ACorrectionKeepsTheIdAndAnUnchangedOneTheBytes) {
  const std::string padded = "\0\0\0\0\1\x8a\0\2x"s;  // 5 in two bytes.
  EXPECT_EQ(codec_.Correct({.bytes = padded}, R"({"b": "x", "a": 5})")->bytes, padded);
  EXPECT_EQ(codec_.Correct({.bytes = padded}, R"({"a":6,"b":"x"})")->bytes, "\0\0\0\0\1\x0c\2x"s);
  EXPECT_TRUE(absl::IsFailedPrecondition(codec_.Correct({.bytes = "text"}, "1").status()));
}

TEST_F(RecordCodecTest, ALocalSchemaReadsPayloadsWithAndWithoutAnId) {
  const auto file = std::make_shared<const LocalSchema>(
      LocalSchema{*formats::ParseSchema(formats::SchemaType::kAvro, kPairSchema)});
  RecordCodec codec({.value_schema = file});
  EXPECT_EQ(codec.Decode({.bytes = "\0\0\0\0\x09\x0a\2x"s}).json, R"({"a":5,"b":"x"})");
  EXPECT_EQ(codec.Decode({.bytes = "\0\6xyz"s}).json, R"({"a":0,"b":"xyz"})");
  EXPECT_EQ(codec.Encode({.file = file}, R"({"a":5,"b":"x"})")->bytes, "\x0a\2x");
  EXPECT_EQ(codec.Encode({.id = 9, .file = file}, R"({"a":5,"b":"x"})")->bytes,
            "\0\0\0\0\x09\x0a\2x"s);
}

TEST_F(RecordCodecTest, PrimitivesAreValidJson) {
  const std::string nan = "\x7f\xf8\0\0\0\0\0\1"s;
  EXPECT_EQ(codec_.Decode({.bytes = "\xff\xff\xff\xfe"}, Format::kInt).json, "-2");
  EXPECT_EQ(codec_.Decode({.bytes = nan}, Format::kDouble).json, R"("NaN")");
  EXPECT_EQ(codec_.Correct({.bytes = nan}, R"( "NaN" )", Format::kDouble)->bytes, nan);
  EXPECT_EQ(codec_.Decode({.bytes = "abc"}, Format::kLong).state, State::kFailed);
  EXPECT_EQ(codec_.Decode({.bytes = "\0\0\0\0\1x"s}, Format::kBytes).state, State::kPlain);
}

TEST_F(RecordCodecTest, DecodesTheKeysOfInternalTopics) {
  const auto decode = [&](const std::string& key) {
    return codec_.DecodeRecord("__consumer_offsets", {key, "\0"s});
  };
  const DecodedRecord decoded = decode("\0\2\0\1g"s);
  EXPECT_EQ(decoded.key.json, R"({"type":2,"data":{"group":"g"}})");
  EXPECT_EQ(decoded.key.schema_name, "GroupMetadata");
  EXPECT_EQ(decoded.value.state, State::kFailed);
  EXPECT_EQ(decode("\1\0"s).key.reason, "the record type 256 is unknown");
}

}  // namespace
}  // namespace garam::schemas
