// Records and byte strings in the API: the schemas Bytes, Header, Record, BytesInput and
// HeaderInput of openapi/records.json.
//
// Threads: any. Pure.
// Errors:  as Input's.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/record.h"
#include "console/api/input.h"

namespace garam::console {

// Values for `bytes_max`: for a record in a list, and for a record that is shown alone.
inline constexpr size_t kListedBytesMax = 2 << 10;
inline constexpr size_t kShownBytesMax = 1 << 20;

// Null, or Bytes with at most the first `bytes_max` bytes: as text if they are UTF-8, otherwise as
// base64.
boost::json::value BytesJson(const std::optional<std::string>& bytes, size_t bytes_max);

// Bytes that are base64 even if they are UTF-8.
boost::json::object Base64Json(const std::string& bytes, size_t bytes_max);

// The key and the value are cut to `bytes_max` each. The headers get twice that in total: values
// are cut, and further headers are left out. The member is_cut says whether anything is missing.
boost::json::object RecordJson(const browse::Record& record, size_t bytes_max);

// The member `name` of `input`, a BytesInput. Absent or null is a null byte string. Bytes that have
// been cut are rejected.
absl::StatusOr<std::optional<std::string>> BytesFromJson(const Input& input, std::string_view name);

// The member `name` of `input`, a list of HeaderInput.
absl::StatusOr<std::vector<browse::Header>> HeadersFromJson(const Input& input,
                                                            std::string_view name);

// The members key, value and headers of `input`.
absl::StatusOr<browse::Contents> ContentsFromJson(const Input& input);

}  // namespace garam::console
