// The filters of a search. None of them runs code, and the time and memory that one record takes
// are bounded.
//
// Threads: one.
// Errors:  kInvalidArgument.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/browse/record.h"

namespace garam::browse {

// The length of a text, an expression or a field name. It also bounds the time that RE2 takes to
// expand an expression before it applies its memory limit.
inline constexpr size_t kQueryBytesMax = 512;

enum class Match : uint8_t {
  kNo,
  kBinary,  // Nothing matched, and the value is binary data, in which a field filter finds nothing.
  kUnknown,  // Nothing matched, but a limit prevented a part from being examined.
  kYes,
};

struct Parts {
  bool key = true;
  bool value = true;
  bool headers = true;  // Their names, their values, and the decoded values of binary numbers.
};

// A filter examines these instead of the record's key and value, unless they are null.
struct DecodedTexts {
  const std::string* key = nullptr;
  const std::string* value = nullptr;
};

class Filter {
 public:
  virtual ~Filter() = default;

  // A marker never matches.
  Match MatchRecord(const Record& record, const Parts& parts, const DecodedTexts& decoded = {});

 protected:
  // `earlier_bytes` of the same record have been examined before.
  virtual Match MatchBytes(std::string_view bytes, size_t earlier_bytes) = 0;
};

enum class Syntax : uint8_t { kText, kRe2 };

// Finds `query` anywhere in the bytes, either as they are or after decoding the escapes of JSON
// strings. A large expression examines only the beginning of a large record.
absl::StatusOr<std::unique_ptr<Filter>> NewTextFilter(const std::string& query, Syntax syntax,
                                                      bool is_case_sensitive);

enum class Comparison : uint8_t { kEqual, kNotEqual, kContains, kLess, kGreater, kExists };

// Compares a field of a JSON document with `operand`. `path` is as in field_path.h. Without an
// index, it continues in every element of an array. Numbers are compared exactly. Values off the
// path are not validated, and a syntax error along the path ends the examination.
absl::StatusOr<std::unique_ptr<Filter>> NewFieldFilter(const std::string& path,
                                                       Comparison comparison,
                                                       const std::string& operand);

}  // namespace garam::browse
