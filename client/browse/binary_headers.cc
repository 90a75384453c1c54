#include "client/browse/binary_headers.h"

namespace garam::browse {
namespace {

bool HasBinaryNumberLength(std::string_view name, size_t length) {
  if (name == "retry_topic-attempts") return length == 1 || length == 4;
  if (name == "retry_topic-backoff-timestamp" || name == "retry_topic-original-timestamp") {
    return length >= 1 && length <= 8;  // Java's BigInteger, in as few bytes as possible.
  }
  for (const std::string_view prefix : {"kafka_dlt-", "kafka_", "x-"}) {
    if (!name.starts_with(prefix)) continue;
    name.remove_prefix(prefix.size());
    if (name == "original-partition") return length == 4;
    return (name == "original-offset" || name == "original-timestamp") && length == 8;
  }
  return false;
}

}  // namespace

std::optional<int64_t> BinaryNumberOf(const Header& header) {
  if (!header.value || !HasBinaryNumberLength(header.name, header.value->size())) {
    return std::nullopt;
  }
  // Applications also write these names with decimal text. As a binary number, such a value would
  // be an implausibly large partition, offset or time.
  if (header.value->find_first_not_of("0123456789") == std::string::npos) return std::nullopt;
  const bool is_negative = static_cast<uint8_t>(header.value->front()) >= 0x80;
  uint64_t bits = is_negative ? UINT64_MAX : 0;
  for (const char byte : *header.value) bits = (bits << 8) | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(bits);
}

bool IsSerializedObject(std::string_view header_name) {
  return header_name.starts_with("springDeserializerException");
}

}  // namespace garam::browse
