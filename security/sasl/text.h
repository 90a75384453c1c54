// Text handling for the parsers in this directory.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace garam::sasl {

// Keeps empty parts.
std::vector<std::string_view> SplitAt(std::string_view text, char separator);
// The parts that are not empty after trimming.
std::vector<std::string> SplitList(std::string_view text, char separator);
std::string_view Trimmed(std::string_view text);
std::string LowerCase(std::string_view text);
// Removes `prefix` from `text` if `text` begins with it.
bool SkipPrefix(std::string_view& text, std::string_view prefix);

// Encoding adds padding, and decoding accepts text with or without it.
std::string EncodeBase64(std::string_view bytes);
std::optional<std::string> DecodeBase64(std::string_view text);
// The URL-safe alphabet. Encoding adds no padding.
std::string EncodeBase64Url(std::string_view bytes);
std::optional<std::string> DecodeBase64Url(std::string_view text);

// Untrusted text for a message: shortened, escaped and in single quotes.
std::string Excerpt(std::string_view text);

absl::Status InvalidSetting(std::string_view message);

}  // namespace garam::sasl
