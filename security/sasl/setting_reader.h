// Reads typed values from the properties of a listener or a client.
//
// Threads:   one.
// Ownership: the function behind `lookup` outlives the reader.
// Errors:    kInvalidConfig, with the full key.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/text/property_lookup.h"

namespace garam::sasl {

class SettingReader {
 public:
  // The first of `prefixes` under which a key has a value that is not empty decides.
  explicit SettingReader(PropertyLookup lookup, std::vector<std::string> prefixes = {""})
      : lookup_(lookup), prefixes_(std::move(prefixes)) {}

  // Returns the trimmed value, or `fallback` if the key is not set.
  std::string Text(std::string_view key, std::string_view fallback = {}) const;
  absl::StatusOr<bool> Flag(std::string_view key) const;
  // The result is at least `least`. Multiplying it by 1000 does not overflow.
  absl::StatusOr<int64_t> Number(std::string_view key, int64_t fallback, int64_t least) const;
  // For a key that names a Java class, which must be one of Kafka's and among `supported`. Returns
  // its name without the package, or an empty string if the key is not set.
  absl::StatusOr<std::string> KafkaClass(std::string_view key,
                                         std::initializer_list<std::string_view> supported) const;
  // Returns an error that begins with the key under which the value was found.
  absl::Status Invalid(std::string_view key, std::string_view reason) const;

 private:
  // The full key and its value.
  std::pair<std::string, std::string> Find(std::string_view key) const;

  const PropertyLookup lookup_;
  const std::vector<std::string> prefixes_;
};

}  // namespace garam::sasl
