// Random schemas and messages, compared with libprotobuf's own parser and JSON mapping.
#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "tests/unit/client/formats/schema_helpers.h"

namespace garam::formats {
namespace {

namespace pb = google::protobuf;

class RandomProtobuf {
 public:
  explicit RandomProtobuf(uint64_t seed) : random_(seed) {}

  std::string Source() {
    std::string text = R"(syntax = "proto3"; enum E { ZERO = 0; ONE = 1; MINUS = -1; })";
    for (int message = 0; message < 3; ++message) {
      std::string oneof = "bool choice = 536870911;";
      text += fmt::format("message M{} {{", message);
      for (size_t i = 1 + Below(8); i > 0; --i) {
        const std::string field = fmt::format(" field_{} = {}", i, i * i * i);
        const std::string type = kTypes[Below(kTypes.size())];
        const size_t form = Below(6);
        if (form == 0) text += type + field + ";";
        if (form == 1) text += "optional " + type + field + ";";
        if (form == 2) text += "repeated " + type + field + ";";
        if (form == 3) text += "repeated " + type + field + " [packed = false];";
        if (form == 4) text += fmt::format("map<{}, {}>{};", kTypes[Below(kKeyTypes)], type, field);
        if (form == 5) oneof += type + field + ";";
      }
      text += "oneof one {" + oneof + "} }";
    }
    return text;
  }

  void Fill(pb::Message& message, int depth) {
    const pb::Descriptor& type = *message.GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i) {
      const pb::FieldDescriptor& field = *type.field(i);
      const size_t count = Below(field.is_repeated() && !field.is_map() ? 4 : 2);
      if (depth == 0 && field.message_type() != nullptr) continue;
      for (size_t item = 0; item < count; ++item) Set(message, field, depth);
    }
  }

 private:
  static constexpr size_t kKeyTypes = 12;
  static constexpr std::array kTypes = {"int32",  "int64",   "uint32",  "uint64",   "sint32",
                                        "sint64", "fixed32", "fixed64", "sfixed32", "sfixed64",
                                        "bool",   "string",  "bytes",   "float",    "double",
                                        "E",      "M0",      "M1",      "M2"};

  size_t Below(size_t count) { return random_() % count; }

  void Set(pb::Message& message, const pb::FieldDescriptor& field, int depth) {
    using Field = pb::FieldDescriptor;
    using R = pb::Reflection;
    const R& reflection = *message.GetReflection();
    const auto put = [&](auto set, auto add, const auto& value) {
      (reflection.*(field.is_repeated() ? add : set))(&message, &field, value);
    };
    const auto bits = static_cast<int64_t>(random_());
    const int64_t number = bits >> Below(64);
    const double real = Below(9) == 0 ? -INFINITY : std::ldexp(number, -40);
    const std::array<std::string, 4> texts = {"", "박\"\\", "a\nb\1", "NaN"};
    switch (field.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return put(&R::SetInt32, &R::AddInt32, static_cast<int32_t>(number));
      case Field::CPPTYPE_INT64:
        return put(&R::SetInt64, &R::AddInt64, number);
      case Field::CPPTYPE_UINT32:
        return put(&R::SetUInt32, &R::AddUInt32, static_cast<uint32_t>(number));
      case Field::CPPTYPE_UINT64:
        return put(&R::SetUInt64, &R::AddUInt64, static_cast<uint64_t>(number));
      case Field::CPPTYPE_DOUBLE:
        return put(&R::SetDouble, &R::AddDouble, real);
      case Field::CPPTYPE_FLOAT:
        return put(&R::SetFloat, &R::AddFloat, static_cast<float>(real));
      case Field::CPPTYPE_BOOL:
        return put(&R::SetBool, &R::AddBool, number < 0);
      case Field::CPPTYPE_ENUM:
        return put(&R::SetEnumValue, &R::AddEnumValue, static_cast<int>(number % 3));
      case Field::CPPTYPE_STRING:
        return put(&R::SetString, &R::AddString, texts[Below(texts.size())]);
      case Field::CPPTYPE_MESSAGE:
        return Fill(field.is_repeated() ? *reflection.AddMessage(&message, &field)
                                        : *reflection.MutableMessage(&message, &field),
                    depth - 1);
    }
  }

  std::mt19937_64 random_;
};

pb::FileDescriptorProto FileOf(const std::string& source) {
  pb::io::ArrayInputStream stream(source.data(), static_cast<int>(source.size()));
  pb::io::Tokenizer tokens(&stream, nullptr);
  pb::FileDescriptorProto file;
  EXPECT_TRUE(pb::compiler::Parser().Parse(&tokens, &file));
  file.set_name("random.proto");
  return file;
}

void ExpectAgreement(const Schema& schema, const pb::Message& message) {
  const std::string payload = message.SerializeAsString(), ours = Text(schema.Decode(payload));
  SCOPED_TRACE(ours);
  const std::unique_ptr<pb::Message> read(message.New());
  ASSERT_TRUE(pb::util::JsonStringToMessage(ours, read.get()).ok());
  EXPECT_EQ(read->DebugString(), message.DebugString());
  std::string theirs;
  ASSERT_TRUE(pb::util::MessageToJsonString(message, &theirs).ok());
  EXPECT_EQ(Text(schema.Encode(theirs)), payload) << theirs;
  EXPECT_EQ(Text(schema.Encode(ours)), payload);
}

TEST(ProtobufRandomTest, AgreesWithLibprotobuf) {
  for (uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    RandomProtobuf random(seed);
    const std::string source = random.Source();
    SCOPED_TRACE(fmt::format("seed {}: {}", seed, source));
    const SchemaPtr schema = Must(ParseSchema(SchemaType::kProtobuf, source));
    pb::DescriptorPool pool;
    pb::DynamicMessageFactory factory;
    const pb::Message& prototype =
        *factory.GetPrototype(pool.BuildFile(FileOf(source))->message_type(0));
    for (int i = 0; i < 5; ++i) {
      const std::unique_ptr<pb::Message> message(prototype.New());
      random.Fill(*message, 3);
      ExpectAgreement(*schema, *message);
    }
  }
}

// Changes one field somewhere in a descriptor to a value that is often valid elsewhere.
void Damage(pb::Message& message, std::mt19937_64& random) {
  const std::array words = {"",   "key",  "value",  ".M0", "M1",
                            ".E", "ZERO", "proto2", "a.b", "M0.Field1Entry"};
  const pb::Reflection& reflection = *message.GetReflection();
  const pb::Descriptor& type = *message.GetDescriptor();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  fields.push_back(type.field(static_cast<int>(random() % type.field_count())));
  const pb::FieldDescriptor* const field = fields[random() % fields.size()];
  const int number = static_cast<int>(random() % 20) - 1;
  if (field->message_type() != nullptr && number > 0) {
    if (!field->is_repeated()) return Damage(*reflection.MutableMessage(&message, field), random);
    if (number == 1 || reflection.FieldSize(message, field) == 0)
      reflection.AddMessage(&message, field);
    const auto index = static_cast<int>(random() % reflection.FieldSize(message, field));
    return Damage(*reflection.MutableRepeatedMessage(&message, field, index), random);
  }
  // Text that does not fit the field's type leaves it cleared.
  reflection.ClearField(&message, field);
  const bool is_text = field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING;
  const pb::LogSilencer silencer;
  pb::TextFormat::ParseFieldValueFromString(
      is_text ? fmt::format("'{}'", words[random() % words.size()])
              : std::to_string(number % (random() % 2 == 0 ? 4 : 20)),
      field, &message);
}

// A fuzzer has no coverage inside libprotobuf, and so seldom reaches the checks of its linker.
TEST(ProtobufRandomTest, DamagedDescriptorsGiveErrorsOrWork) {
  constexpr int kSeeds = 1000;
  int accepted = 0;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    pb::FileDescriptorProto file = FileOf(RandomProtobuf(seed).Source());
    std::mt19937_64 random(seed);
    for (uint64_t i = 0; i <= seed % 8; ++i) Damage(file, random);
    const absl::StatusOr<SchemaPtr> schema = ParseDescriptors(file.SerializePartialAsString());
    if (!schema.ok()) continue;
    ++accepted;
    EXPECT_THAT(Text((*schema)->Decode(Hex("0a00 4200"))), testing::StartsWith("{")) << seed;
  }
  EXPECT_GT(accepted, kSeeds / 20);
  EXPECT_LT(accepted, kSeeds - kSeeds / 20);
}

}  // namespace
}  // namespace garam::formats
