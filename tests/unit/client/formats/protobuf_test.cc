#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "client/formats/codec.h"
#include "client/formats/limits.h"
#include "tests/unit/client/formats/schema_helpers.h"

namespace garam::formats {
namespace {

using testing::ElementsAre;

SchemaPtr Proto3(const std::string& text, const std::vector<Reference>& references = {}) {
  return Must(ParseSchema(SchemaType::kProtobuf, "syntax = 'proto3';" + text, references));
}

std::string ProtoProblem(const std::string& text, const std::vector<Reference>& references = {}) {
  return Problem(ParseSchema(SchemaType::kProtobuf, text, references));
}

// The schema of a well-known type itself.
SchemaPtr Google(std::string_view file, const std::string& type) {
  const SchemaPtr schema = Proto3(
      fmt::format("import 'google/protobuf/{}.proto'; import 'google/protobuf/duration.proto';"
                  "message M {{ int32 a = 1; }}",
                  file));
  return Must(schema->MessageNamed("google.protobuf." + type));
}

constexpr char kOrderProto[] = R"(package shop;
    message Order { int64 order_id = 1; repeated Item items = 2; Item gift = 3;
      oneof pay { string card = 4; bool cash = 5; }
      message Item { int32 qty = 1; } })";

TEST(ProtobufTest, ShowsTheSchemasNamesAndTheDefaults) {
  const SchemaPtr order = Proto3(kOrderProto);
  ExpectBothWays(order, "", R"({"order_id":"0","items":[]})");
  ExpectBothWays(order, "08 ffffffffffffffff7f 1202 0803 1a00 2203 ebb095",
                 R"({"order_id":"9223372036854775807","items":[{"qty":3}],"gift":{"qty":0},)"
                 R"("card":"박"})");
  ExpectBothWays(order, "2201 ff", R"({"order_id":"0","items":[],"card":{"base64":"/w=="}})");
  EXPECT_EQ(Text(order->Encode(R"({"cash":false,"orderId":1,"gift":null})")), Hex("0801 2800"));
}

TEST(ProtobufTest, MergesRepeatedOccurrencesAsLibprotobufDoes) {
  const SchemaPtr schema = Proto3(
      "message M { int32 a = 1; M m = 2; repeated int32 r = 3; oneof o { M x = 4; bool y = 5; } }");
  EXPECT_EQ(Text(schema->Decode(Hex("1801 0801 1202 0805 1a02 0203 1202 1806 0802"))),
            R"({"a":2,"m":{"a":5,"r":[6]},"r":[1,2,3]})");
  EXPECT_EQ(Text(schema->Decode(Hex("2202 0805 2801 2202 1806"))),
            R"({"a":0,"r":[],"x":{"a":0,"r":[6]}})");
}

TEST(ProtobufTest, ErrorsNameTheField) {
  const SchemaPtr order = Proto3(kOrderProto);
  EXPECT_EQ(Problem(order->Encode(R"({"items":[{},{"qty":1.5}]})")),
            "items[1].qty: expected a value of the type int32, but found 1.5");
  EXPECT_EQ(Problem(order->Encode(R"({"id":1})")), R"(shop.Order has no field "id")");
  EXPECT_THAT(Problem(order->Encode(R"({"card":"","cash":true})")), HasSubstr("oneof pay"));
  EXPECT_THAT(Problem(order->Encode(R"({"order_id":1,"orderId":2})")), HasSubstr("twice"));
  EXPECT_THAT(Problem(order->Encode(R"({"@unknown":"CA=="})")), HasSubstr("ends too early"));
  EXPECT_EQ(Problem(order->Decode(Hex("1201 08"))), "items[0]: the record ends too early");
  EXPECT_EQ(Problem(order->Decode(Hex("00"))), "0 is not a valid tag");
  EXPECT_EQ(Problem(order->Decode(Hex("0c"))), "a group ends without a start");
}

TEST(ProtobufTest, ReadsProto2) {
  const SchemaPtr schema = Must(ParseSchema(SchemaType::kProtobuf, R"(message M {
      required int32 a = 1 [default = 5]; optional group G = 2 { optional E e = 1; }
      repeated int32 p = 3 [packed = true]; extensions 9;
      enum E { option allow_alias = true; X = 1; Y = 1; } } extend M { optional int32 x = 9; })"));
  ExpectBothWays(schema, "0800 13 0801 14 1a01 07 4801",
                 R"({"a":0,"g":{"e":"X"},"p":[7],"@unknown":"SAE="})");
  EXPECT_EQ(Text(schema->Decode("")), R"({"p":[]})");
  EXPECT_EQ(Problem(schema->Encode("{}")), "a: the field is required");
}

TEST(ProtobufTest, ReadsAMapThatIsWrittenAsItsEntries) {
  ExpectBothWays(Proto3(R"(message M { repeated .M.TagsEntry tags = 1;
      message TagsEntry { option map_entry = true; string key = 1; bool value = 2; } })"),
                 "0a05 0a0161 1001", R"({"tags":{"a":true}})");
}

TEST(ProtobufTest, HasTheFilesThatSerializersDoNotRegister) {
  std::string text =
      "import 'confluent/types/decimal.proto'; import 'confluent/type/variant.proto';";
  for (const char* name : {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal",
                           "expr", "fraction", "interval", "latlng", "localized_text", "money",
                           "month", "phone_number", "postal_address", "quaternion", "timeofday"}) {
    text += fmt::format("import 'google/type/{}.proto';", name);
  }
  text += "message M { confluent.type.Decimal d = 1; google.type.Month m = 2; }";
  EXPECT_THAT(ProtobufImports(text.substr(0, text.find("message"))).value(), ElementsAre());
  ExpectBothWays(Proto3(text), "0a02 1802 100c",
                 R"({"d":{"value":"","precision":0,"scale":2},"m":"DECEMBER"})");
}

TEST(ProtobufTest, ConvertsWellKnownTypes) {
  const SchemaPtr time = Google("timestamp", "Timestamp"), value = Google("struct", "Value");
  ExpectBothWays(time, "0801 10e807", R"("1970-01-01T00:00:01.000001Z")");
  ExpectBothWays(time, "08 8080808080 20", R"({"seconds":"1099511627776","nanos":0})");
  ExpectBothWays(time, "7801", R"({"seconds":"0","nanos":0,"@unknown":"eAE="})");
  ExpectBothWays(Google("any", "Duration"), "10 ffffffffffffffffff01", R"("-0.000000001s")");
  ExpectBothWays(Google("any", "Duration"), "0803", R"("3s")");
  ExpectBothWays(Google("wrappers", "Int64Value"), "", R"("0")");
  ExpectBothWays(Google("field_mask", "FieldMask"), "0a03 615f62 0a01 63", R"("aB,c")");
  ExpectBothWays(Google("field_mask", "FieldMask"), "0a01 41", R"({"paths":["A"]})");
  ExpectBothWays(value, "2a0d 0a0b 0a0161 1206 3204 0a02 0800", R"({"a":[null]})");
  ExpectBothWays(value, "", R"({"@unknown":""})");
  ExpectBothWays(value, "11 000000000000f87f", R"({"@unknown":"EQAAAAAAAPh/"})");
  ExpectBothWays(value, "2a02 7801", R"({"@unknown":"KgJ4AQ=="})");
  const SchemaPtr any = Google("any", "Any");
  ExpectBothWays(any, "0a02 2f4d 1202 0801", R"({"@type":"/M","a":1})");
  ExpectBothWays(any, "0a02 2f58 1202 0801", R"({"type_url":"/X","value":"CAE="})");
  const std::string duration = R"({"@type":"/google.protobuf.Duration","value":"1s"})";
  EXPECT_EQ(Text(any->Decode(Text(any->Encode(duration)))), duration);
  ExpectBothWays(Proto3("package google.protobuf; message Any { bool a = 7; }"), "3801",
                 R"({"a":true})");
}

TEST(ProtobufTest, ACorrectionKeepsUnknownFieldsWithTheirMessages) {
  const SchemaPtr order = Proto3(kOrderProto);
  const std::string payload = Hex("0801 1204 0801 7801 1204 0802 7802 7803");
  EXPECT_EQ(Edited(order, payload, R"("qty":2)", R"("qty":9)"),
            Hex("0801 1204 0801 7801 1204 0809 7802 7803"));
  EXPECT_EQ(Edited(order, payload, R"({"qty":1,"@unknown":"eAE="},)", ""),
            Hex("0801 1204 0802 7802 7803"));
  EXPECT_THAT(Problem(order->Correct(payload, R"({"order_id":2})")), HasSubstr("schema lacks"));
  EXPECT_EQ(Text(order->Correct(payload, R"({"order_id":2,"@unknown":""})")), Hex("0802"));
  const std::string unordered = Hex("7803 0805 0801");
  EXPECT_EQ(Edited(order, unordered, R"("order_id":"1")", R"("orderId":1)"), unordered);
}

TEST(ProtobufTest, ACorrectionKeepsNanBitsAndRefusesLoss) {
  const SchemaPtr schema = Proto3("message M { float f = 1; map<int32, int32> m = 2; }");
  EXPECT_EQ(Edited(schema, Hex("0d 0100c0ff"), "{}", R"({"1":2})"),
            Hex("0d 0100c0ff 1204 0801 1002"));
  EXPECT_THAT(Edited(schema, Hex("1206 0801 1002 7801"), "2", "3"), HasSubstr("without loss"));
}

TEST(ProtobufTest, SelectsMessages) {
  const SchemaPtr schema = Proto3(
      "package p; import 'a.proto'; message A {} message B { map<int32, X> m = 1; message C {} }",
      {{"a.proto", "message X {}"}});
  EXPECT_EQ(schema->name(), "p.A");
  EXPECT_THAT(schema->message_indexes(), ElementsAre(0));
  EXPECT_EQ(Must(schema->MessageAt(std::vector{1, 0}))->name(), "p.B.C");
  EXPECT_THAT(Must(schema->MessageNamed("B.C"))->message_indexes(), ElementsAre(1, 0));
  EXPECT_EQ(Must(Must(schema->MessageNamed("p.B"))->MessageAt({}))->name(), "p.A");
  EXPECT_THAT(Must(schema->MessageNamed("X"))->message_indexes(), ElementsAre());
  for (const auto& indexes : {std::vector{2}, {-1}, {0, 0}, {1, 2}}) {
    EXPECT_THAT(Problem(schema->MessageAt(indexes)), HasSubstr("no message at"));
  }
  EXPECT_EQ(Problem(schema->MessageNamed("D")), R"(the schema has no message "D")");
}

constexpr char kMessagesAfterAMap[] =
    "syntax = 'proto3'; message A { map<int32, bool> m = 1; message B {} message C {} }";

void ExpectNestedIndex(const SchemaPtr& schema, const std::string& name, int32_t index) {
  EXPECT_EQ(Must(schema->MessageAt(std::vector{0, index}))->name(), name);
  EXPECT_THAT(Must(schema->MessageNamed(name))->message_indexes(), ElementsAre(0, index));
}

// Java's serializer counts the messages that the registered text declares. This text results from
// normalize.schemas, or is registered by hand for use.latest.version.
TEST(ProtobufTest, MessageIndexesDoNotCountAMapFieldInARegisteredText) {
  const SchemaPtr schema = Must(ParseSchema(SchemaType::kProtobuf, kMessagesAfterAMap));
  ExpectNestedIndex(schema, "A.B", 0);
  EXPECT_THAT(Problem(schema->MessageAt(std::vector{0, 1})), HasSubstr("can mean A.B or A.C"));
  EXPECT_EQ(Must(schema->MessageAt(std::vector{0, 2}))->name(), "A.C");  // As in a descriptor.
}

// By default, Java's serializer registers a text that it makes from the descriptor.
TEST(ProtobufTest, MessageIndexesCountADeclaredEntryType) {
  const SchemaPtr schema = Proto3(R"(message A { repeated .A.MEntry m = 1;
      message MEntry { option map_entry = true; int32 key = 1; bool value = 2; }
      message B {} message C {} })");
  ExpectNestedIndex(schema, "A.B", 1);
  ExpectNestedIndex(schema, "A.C", 2);
  EXPECT_THAT(Problem(schema->MessageAt(std::vector{0, 0})), HasSubstr("no message at"));
  ExpectBothWays(schema, "0a04 0805 1001", R"({"m":{"5":true}})");
}

TEST(ProtobufTest, MessageIndexesCountAMapFieldInAFile) {
  const SchemaPtr schema =
      Must(ParseSchema(SchemaType::kProtobuf, kMessagesAfterAMap, {}, SchemaOrigin::kFile));
  ExpectNestedIndex(schema, "A.C", 2);
  EXPECT_EQ(Must(schema->MessageAt(std::vector{0, 0}))->name(), "A.B");
  EXPECT_THAT(Problem(schema->MessageAt(std::vector{0, 1})), HasSubstr("can mean A.B or A.C"));
}

// The writer's file may have had B between the two fields, so that its index was 1.
TEST(ProtobufTest, MessageIndexesMayCountSomeMapFields) {
  const SchemaPtr schema = Proto3(R"(message A { map<int32, bool> m = 1; map<int32, bool> n = 2;
      message B { message D {} } message C {} })");
  EXPECT_THAT(Problem(schema->MessageAt(std::vector{0, 1})), HasSubstr("can mean A.B or A.C"));
  EXPECT_EQ(Must(schema->MessageAt(std::vector{0, 1, 0}))->name(), "A.B.D");
  EXPECT_EQ(Must(schema->MessageAt(std::vector{0, 3}))->name(), "A.C");
  EXPECT_THAT(Problem(schema->MessageAt(std::vector{0, -1})), HasSubstr("no message at"));
}

TEST(ProtobufTest, ALaterMapFieldDoesNotAffectMessageIndexes) {
  const SchemaPtr schema =
      Proto3("message A { message B {} message C {} map<int32, bool> m = 1; }");
  ExpectNestedIndex(schema, "A.B", 0);
  ExpectNestedIndex(schema, "A.C", 1);
}

TEST(ProtobufTest, ResolvesImports) {
  const std::string text = R"(import "confluent/meta.proto"; import "google/type/money.proto";
      import "a.proto"; import "validate/validate.proto"; import "google/protobuf/empty.proto";
      message M { google.type.Money m = 1 [(confluent.field_meta) = { doc: "x" }];
                  B b = 2 [(validate.rules).message.required = true]; })";
  const SchemaPtr schema = Proto3(text, {{"a.proto", "import public 'b.proto';"},
                                         {"b.proto", "message B { optional bool b = 1; }"}});
  ExpectBothWays(schema, "0a02 1005 1202 0801",
                 R"({"m":{"currency_code":"","units":"5","nanos":0},"b":{"b":true}})");
  EXPECT_THAT(ProtobufImports("syntax = 'proto3';" + text).value(),
              ElementsAre("a.proto", "validate/validate.proto"));
  EXPECT_EQ(ProtoProblem("syntax = 'proto3';" + text),
            R"(M.b: "B" is not defined. The import "a.proto" is missing.)");
  EXPECT_EQ(ProtoProblem("import 'a.proto';", {{"a.proto", "import 'a.proto';"}}),
            R"("a.proto" imports itself)");
}

TEST(ProtobufTest, ReadsDescriptors) {
  google::protobuf::FileDescriptorSet set;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      file { name: "a.proto" message_type { name: "A"
          field { name: "r" number: 1 label: LABEL_REPEATED type: TYPE_INT32
                  options { packed: true } } } }
      file { name: "b.proto" dependency: "a.proto" message_type { name: "B"
          field { name: "a" number: 1 label: LABEL_OPTIONAL type_name: ".A" } } }
      file { name: "service.proto" dependency: "b.proto" service { name: "S" } })",
                                                            &set));
  const std::string a = set.file(0).SerializeAsString(), b = set.file(1).SerializeAsString();
  const std::vector<Reference> references = {{"a.proto", absl::Base64Escape(a)}};
  for (const auto& schema :
       {ParseDescriptors(set.SerializeAsString()),
        ParseDescriptors(absl::Base64Escape(set.SerializeAsString())),
        ParseSchema(SchemaType::kProtobuf, absl::Base64Escape(b), references)}) {
    ExpectBothWays(Must(schema), "0a03 0a01 07", R"({"a":{"r":[7]}})");
  }
  EXPECT_EQ(Must(ParseDescriptors(a))->name(), "A");
  EXPECT_THAT(Problem(ParseDescriptors(b)), HasSubstr(R"("a.proto" is missing)"));
  EXPECT_THAT(Problem(ParseDescriptors("message A {}")), HasSubstr("not a FileDescriptorSet"));
}

TEST(ProtobufTest, RejectsInvalidSchemasWithoutLogging) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(ProtoProblem("message A {}"), "no error");  // The library warns of the missing syntax.
  EXPECT_THAT(ProtoProblem("\nmessage {"), HasSubstr("line 2, column 9"));
  EXPECT_THAT(ProtoProblem("message A { optional int32 a = 09; }"), HasSubstr("octal"));
  EXPECT_THAT(ProtoProblem("message A { optional int32 a = 0; }"), HasSubstr("A.a: "));
  EXPECT_THAT(ProtoProblem("edition = '2023';"), HasSubstr("only proto2 and proto3"));
  EXPECT_EQ(ProtoProblem(""), "the schema defines no message");
  EXPECT_THAT(ProtoProblem(Repeated("message A {", 50'000)), HasSubstr("32 levels"));
  EXPECT_THAT(ProtoProblem("package " + Repeated("a.", 50'000) + "a;"), HasSubstr("32 levels"));
  EXPECT_THAT(ProtoProblem(Repeated("message A{}", kDefinitionsMax)), HasSubstr("definitions"));
  EXPECT_THAT(ProtoProblem("message " + Repeated("A", 600) + "{}"), HasSubstr("in a name"));
  EXPECT_EQ(ProtoProblem("option (a) = {" + Repeated("a<", 50'000) + "}; message A {}"),
            "no error");
  EXPECT_FALSE(ParseDescriptors(Hex("0a01ff 2203 0a01ff")).ok());
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST(ProtobufTest, BoundsRecords) {
  const SchemaPtr schema = Proto3("message M { repeated M m = 1; }");
  std::string nested;
  for (int depth = 1; depth <= kDepthMax; ++depth) {
    if (depth == kDepthMax) {
      EXPECT_EQ(Text(schema->Encode(Text(schema->Decode(nested)))), nested);
    }
    std::string outer = "\n";
    AppendUnsigned(nested.size(), outer);
    nested.insert(0, outer);
  }
  EXPECT_THAT(Problem(schema->Decode(nested)), HasSubstr("100 levels"));
  EXPECT_THAT(Problem(schema->Decode(Repeated("\x13", 500'000))), HasSubstr("100 levels"));
  EXPECT_THAT(Problem(schema->Decode(Repeated("\x10\1", kValuesMax + 1))), HasSubstr("fields"));
  for (const std::string label : {"", "optional"}) {
    std::string wide = "message M { repeated M m = 1;";
    for (int i = 2; i < 3000; ++i) wide += fmt::format("{0} int32 f{1} = {1};", label, i);
    EXPECT_THAT(Problem(Proto3(wide + "}")->Decode(Repeated(Hex("0a00"), 1000))),
                HasSubstr(label.empty() ? "bytes as JSON" : "too large"));
  }
}

}  // namespace
}  // namespace garam::formats
