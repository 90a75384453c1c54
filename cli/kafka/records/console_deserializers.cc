#include "cli/kafka/records/console_deserializers.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <iterator>

#include "cli/kafka/java_number.h"
#include "common/endian.h"

namespace garam::cli {
namespace {

using std::string_view;
using Text = absl::StatusOr<std::string>;

constexpr string_view kConsoleDeserializersPackage = "org.apache.kafka.common.serialization.";

absl::Status WrongSize(string_view name, size_t size) {
  return absl::InvalidArgumentError(
      fmt::format("Size of data received by {}Deserializer is not {}", name, size));
}

template <class Number>
Text IntegerText(string_view bytes) {
  if (bytes.size() != sizeof(Number)) {
    return WrongSize(sizeof(Number) == 8   ? "Long"
                     : sizeof(Number) == 4 ? "Integer"
                                           : "Short",
                     sizeof(Number));
  }
  return std::to_string(LoadBigEndian<Number>(bytes.data()));
}

template <class Real, class Bits>
Text FloatText(string_view bytes) {
  if (bytes.size() != sizeof(Real)) {
    return WrongSize(sizeof(Real) == 8 ? "Double" : "Float", sizeof(Real));
  }
  return JavaText(std::bit_cast<Real>(LoadBigEndian<Bits>(bytes.data())));
}

Text Boolean(string_view bytes) {
  if (bytes.size() != 1) return WrongSize("Boolean", 1);
  if (bytes[0] != 0 && bytes[0] != 1) {
    return absl::InvalidArgumentError(
        fmt::format("Unexpected byte received by BooleanDeserializer: {}", int{bytes[0]}));
  }
  return bytes[0] == 1 ? "true" : "false";
}

// Keeps printable ASCII except the backslash, and writes other bytes as \xHH.
Text Escaped(string_view bytes) {
  std::string text;
  for (const char each : bytes) {
    if (each >= ' ' && each <= '~' && each != '\\') {
      text += each;
    } else {
      text += fmt::format("\\x{:02X}", static_cast<uint8_t>(each));
    }
  }
  return text;
}

Text RawBytes(string_view bytes) { return std::string(bytes); }

struct NamedDeserializer {
  string_view name;
  Deserializer deserializer;
};
constexpr NamedDeserializer kDeserializers[] = {
    {"BooleanDeserializer", Boolean},
    {"ByteArrayDeserializer", RawBytes},
    {"BytesDeserializer", Escaped},
    {"DoubleDeserializer", FloatText<double, uint64_t>},
    {"FloatDeserializer", FloatText<float, uint32_t>},
    {"IntegerDeserializer", IntegerText<int32_t>},
    {"LongDeserializer", IntegerText<int64_t>},
    {"ShortDeserializer", IntegerText<int16_t>},
    {"StringDeserializer", RawBytes},
    {"UUIDDeserializer", RawBytes},
};

}  // namespace

Deserializer FindDeserializer(string_view class_name) {
  if (!class_name.starts_with(kConsoleDeserializersPackage)) return nullptr;
  class_name.remove_prefix(kConsoleDeserializersPackage.size());
  const auto* found =
      std::find_if(std::begin(kDeserializers), std::end(kDeserializers),
                   [&](const NamedDeserializer& each) { return each.name == class_name; });
  return found == std::end(kDeserializers) ? nullptr : found->deserializer;
}

}  // namespace garam::cli
