// Equivalents of Kafka's deserializers, which convert a key, value or header to text.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace garam::cli {

using Deserializer = absl::StatusOr<std::string> (*)(std::string_view bytes);

// `class_name` is a full name such as org.apache.kafka.common.serialization.LongDeserializer.
// Returns null if the class is not built in.
Deserializer FindDeserializer(std::string_view class_name);

}  // namespace garam::cli
