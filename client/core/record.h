// A record of a topic, as commands write and read it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace garam::client {

struct Header {
  std::string_view key;
  std::optional<std::string_view> value;

  friend bool operator==(const Header&, const Header&) = default;
};

// The views point into memory that the record's creator owns.
struct Record {
  enum class TimestampType { kNone, kCreateTime, kLogAppendTime };

  std::string_view topic{};
  int32_t partition = -1;  // With -1, the producer's partitioner chooses.
  int64_t offset = -1;
  TimestampType timestamp_type = TimestampType::kNone;
  int64_t timestamp_ms = -1;
  std::optional<std::string_view> key{};
  std::optional<std::string_view> value{};
  std::vector<Header> headers{};
  std::optional<int16_t> delivery_count{};  // Only in a share group.
};

}  // namespace garam::client
