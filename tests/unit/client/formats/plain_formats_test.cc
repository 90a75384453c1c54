// JSON Schema, and Kafka's serializers for numbers and UUIDs.
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <random>
#include <string>
#include <utility>

#include "client/formats/json_writer.h"
#include "client/formats/limits.h"
#include "client/formats/numbers.h"
#include "client/formats/primitives.h"
#include "tests/unit/client/formats/schema_helpers.h"

namespace garam::formats {
namespace {

SchemaPtr JsonOrder() {
  return Must(ParseSchema(SchemaType::kJson, R"({"title":"Order","type":"string"})"));
}

TEST(JsonSchemaTest, KeepsNumbersAndUnescapesText) {
  EXPECT_EQ(Text(JsonOrder()->Decode(R"( {"\ubc15": [19.90, -0, -1E+400, 123456789012345678901234,
      -7, "\ud83d\ude00\/\u0007", true, null, {}, []]} )")),
            R"({"박":[19.90,-0,-1E+400,123456789012345678901234,-7,"😀/\u0007",true,null,{},[]]})");
  EXPECT_EQ(Text(JsonOrder()->Decode("-12.50")), "-12.50");
}

TEST(JsonSchemaTest, RequiresJsonButDoesNotValidate) {
  EXPECT_EQ(JsonOrder()->name(), "Order");
  EXPECT_FALSE(JsonOrder()->validates());
  EXPECT_EQ(Text(JsonOrder()->Encode("[ 1 ]")), "[1]");
  for (const char* text : {"", "{", "{} x", "1 2", "\"\xff\"", "NaN", "01"}) {
    EXPECT_THAT(Problem(JsonOrder()->Decode(text)), HasSubstr("JSON")) << text;
    EXPECT_THAT(Problem(JsonOrder()->Encode(text)), HasSubstr("JSON")) << text;
  }
  EXPECT_THAT(Problem(JsonOrder()->Encode("[\n1,\n]")), HasSubstr("line 3"));
  EXPECT_THAT(Problem(JsonOrder()->Decode(Repeated("[", 100'000))), HasSubstr("levels"));
  EXPECT_THAT(Problem(ParseSchema(SchemaType::kJson, "[]")), HasSubstr("an object or a boolean"));
  EXPECT_THAT(Problem(JsonOrder()->MessageNamed("A")), HasSubstr("only a Protobuf schema"));
}

TEST(JsonSchemaTest, AnUnchangedRecordKeepsItsBytes) {
  const std::string payload = R"({ "a": "\ubc15", "b": 1.0 })";
  EXPECT_EQ(Edited(JsonOrder(), payload, ":", " : "), payload);
  EXPECT_EQ(Edited(JsonOrder(), payload, "박", "김"), R"({"a":"김","b":1.0})");
}

TEST(JsonTextTest, BoundsTheValuesThatAreEncoded) {
  const SchemaPtr schema =
      Must(ParseSchema(SchemaType::kAvro, R"({"type":"array","items":"int"})"));
  EXPECT_THAT(Problem(schema->Encode("[" + Repeated("0,", kValuesMax) + "0]")),
              HasSubstr("more than 250000 values"));
}

void ExpectPrimitive(Primitive type, const std::string& bytes, const std::string& text) {
  EXPECT_EQ(Text(DecodePrimitive(type, bytes)), text);
  EXPECT_EQ(Text(EncodePrimitive(type, text)), bytes);
}

TEST(PrimitivesTest, MatchKafkasSerializers) {
  const std::string uuid = "123e4567-e89b-12d3-a456-426614174000";
  ExpectPrimitive(Primitive::kShort, Hex("fffe"), "-2");
  ExpectPrimitive(Primitive::kInt, Hex("0000002a"), "42");
  ExpectPrimitive(Primitive::kLong, Hex("7fffffffffffffff"), "9223372036854775807");
  ExpectPrimitive(Primitive::kFloat, Hex("419feb85"), "19.99");
  ExpectPrimitive(Primitive::kDouble, Hex("4033fd70a3d70a3d"), "19.99");
  ExpectPrimitive(Primitive::kDouble, Hex("7ff8000000000000"), "NaN");
  ExpectPrimitive(Primitive::kUuid, uuid, uuid);
  EXPECT_EQ(Text(EncodePrimitive(Primitive::kUuid, "123E4567-E89B-12D3-A456-426614174000")), uuid);
}

TEST(PrimitivesTest, RejectOtherInput) {
  EXPECT_EQ(Problem(DecodePrimitive(Primitive::kLong, "abcd")), "a long has 8 bytes, not 4");
  EXPECT_EQ(Problem(EncodePrimitive(Primitive::kShort, "32768")), R"("32768" is not a short)");
  for (const char* text : {"", "1.5", "1 ", "x", "-"}) {
    EXPECT_THAT(Problem(EncodePrimitive(Primitive::kInt, text)), HasSubstr("is not an int"));
  }
  EXPECT_THAT(Problem(EncodePrimitive(Primitive::kDouble, "inf")), HasSubstr("is not a double"));
  EXPECT_THAT(Problem(DecodePrimitive(Primitive::kUuid, Repeated("a", 36))), HasSubstr("8-4-4"));
}

TEST(JsonWriterTest, WritesAShortDecimalLikeAnyOtherDouble) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20'000; ++i) {
    const auto bits = static_cast<int64_t>(random());
    const auto digits = static_cast<double>(bits >> (random() % 64));
    const double decimal = digits / std::pow(10.0, static_cast<double>(random() % 7));
    for (const double value : {decimal, -decimal, std::nextafter(decimal, 1.0)}) {
      JsonWriter out(0, 100);
      out.Real(value);
      RealBuffer buffer;
      ASSERT_EQ(Text(std::move(out).Finish()), FormatReal(value, buffer));
    }
  }
}

}  // namespace
}  // namespace garam::formats
