// The record headers in which Spring stores binary values.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "client/browse/record.h"

namespace garam::browse {

// The value of a header that is known to hold a big-endian integer, such as
// kafka_dlt-original-offset. Nothing for any other header, or if the value has the wrong length.
std::optional<int64_t> BinaryNumberOf(const Header& header);

// Whether the header holds a serialized Java object. Such a value must only be shown as bytes.
bool IsSerializedObject(std::string_view header_name);

}  // namespace garam::browse
