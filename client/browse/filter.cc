#include "client/browse/filter.h"

#include <algorithm>

#include "client/browse/binary_headers.h"

namespace garam::browse {

Match Filter::MatchRecord(const Record& record, const Parts& parts, const DecodedTexts& decoded) {
  if (record.is_too_large) return Match::kUnknown;
  Match match = Match::kNo;
  size_t examined_bytes = 0;
  const auto examine = [&](std::string_view bytes, bool is_value = false) {
    if (match == Match::kYes) return;
    const Match found = MatchBytes(bytes, examined_bytes);
    if (found != Match::kBinary || is_value) match = std::max(match, found);
    examined_bytes += bytes.size();
  };
  const Contents& contents = record.contents;
  if (parts.key && contents.key) examine(decoded.key ? *decoded.key : *contents.key);
  if (parts.value && contents.value) {
    examine(decoded.value ? *decoded.value : *contents.value, /*is_value=*/true);
  }
  if (!parts.headers) return match;
  for (const Header& header : contents.headers) {
    examine(header.name);
    if (header.value) examine(*header.value);
    if (const auto number = BinaryNumberOf(header)) examine(std::to_string(*number));
  }
  return match;
}

}  // namespace garam::browse
