#include "console/api/record_json.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <iterator>

#include "absl/strings/escaping.h"
#include "client/browse/binary_headers.h"
#include "common/text/text_file.h"
#include "common/text/utf8_prefix.h"
#include "console/api/route.h"

namespace garam::console {
namespace {

// What a header counts for in addition to its bytes, so that empty headers are limited too.
constexpr size_t kHeaderOverheadBytes = 64;

// The largest value that each header can keep if all of them share `bytes_max`. One long value,
// such as a stack trace, then does not displace the headers after it.
size_t HeaderValueBytesMax(const std::vector<browse::Header>& headers, size_t bytes_max) {
  std::vector<size_t> sizes;
  for (const browse::Header& header : headers) {
    sizes.push_back(header.value ? header.value->size() : 0);
  }
  std::ranges::sort(sizes);
  for (size_t i = 0; i < sizes.size(); ++i) {
    const size_t share = bytes_max / (sizes.size() - i);
    if (sizes[i] > share) return share;
    bytes_max -= sizes[i];
  }
  return SIZE_MAX;
}

boost::json::object HeaderJson(const browse::Header& header, size_t bytes_max) {
  boost::json::object json;
  json["name"] = header.name;
  if (!CheckUtf8(header.name).ok()) json["name_base64"] = absl::Base64Escape(header.name);
  const std::optional<int64_t> number = browse::BinaryNumberOf(header);
  if (number) json["number"] = Exact(*number);
  const bool is_binary = header.value && (number || browse::IsSerializedObject(header.name));
  json["value"] = is_binary ? boost::json::value(Base64Json(*header.value, bytes_max))
                            : BytesJson(header.value, bytes_max);
  return json;
}

bool IsCutJson(const boost::json::value& bytes) {
  return bytes.is_object() && bytes.at("is_cut").as_bool();
}

// The names and the values get `bytes_max` each. Sets `is_cut` if anything is left out.
boost::json::array HeadersJson(const std::vector<browse::Header>& headers, size_t bytes_max,
                               bool& is_cut) {
  const size_t value_bytes_max = HeaderValueBytesMax(headers, bytes_max);
  boost::json::array json;
  size_t name_bytes = 0;
  for (const browse::Header& header : headers) {
    name_bytes += header.name.size() + kHeaderOverheadBytes;
    if (name_bytes > bytes_max) break;
    json.push_back(HeaderJson(header, value_bytes_max));
    is_cut = is_cut || IsCutJson(json.back().at("value"));
  }
  is_cut = is_cut || json.size() < headers.size();
  return json;
}

absl::StatusOr<std::string> Base64Member(const Input& input, std::string_view name) {
  ASSIGN_OR_RETURN(const std::string encoded, input.Required<std::string>(name));
  std::string bytes;
  if (!absl::Base64Unescape(encoded, &bytes)) return input.Invalid(name, "base64");
  return bytes;
}

}  // namespace

boost::json::object Base64Json(const std::string& bytes, size_t bytes_max) {
  return {{"size", std::to_string(bytes.size())},
          {"is_cut", bytes.size() > bytes_max},
          {"base64", absl::Base64Escape({bytes.data(), std::min(bytes.size(), bytes_max)})}};
}

boost::json::value BytesJson(const std::optional<std::string>& bytes, size_t bytes_max) {
  if (!bytes) return nullptr;
  const std::string_view text = Utf8Prefix(*bytes, bytes_max);
  if (!CheckUtf8(text).ok()) return Base64Json(*bytes, bytes_max);
  return boost::json::object{{"size", std::to_string(bytes->size())},
                             {"is_cut", text.size() < bytes->size()},
                             {"text", text}};
}

boost::json::object RecordJson(const browse::Record& record, size_t bytes_max) {
  constexpr const char* kCodecs[] = {"none", "gzip", "snappy", "lz4", "zstd"};
  constexpr const char* kTransactionStates[] = {"", "open", "committed", "aborted"};
  constexpr const char* kMarkers[] = {"", "commit", "abort", "other"};
  boost::json::object json;
  json["partition"] = record.partition;
  json["offset"] = Exact(record.offset);
  json["timestamp"] = Exact(record.timestamp_ms);
  json["is_log_append_time"] = record.is_log_append_time;
  json["size"] = Exact(record.size_bytes);
  json["compression"] = kCodecs[record.codec < std::size(kCodecs) ? record.codec : 0];
  json["key"] = BytesJson(record.contents.key, bytes_max);
  json["value"] = BytesJson(record.contents.value, bytes_max);
  bool is_cut = record.is_too_large || IsCutJson(json.at("key")) || IsCutJson(json.at("value"));
  json["headers"] = HeadersJson(record.contents.headers, bytes_max, is_cut);
  json["header_count"] = record.contents.headers.size();
  json["is_cut"] = is_cut;
  json["is_too_large"] = record.is_too_large;
  if (record.producer_id >= 0) json["producer_id"] = Exact(record.producer_id);
  if (record.transaction != browse::TransactionState::kNone) {
    json["transaction"] = kTransactionStates[static_cast<size_t>(record.transaction)];
  }
  if (record.marker != browse::Marker::kNone) {
    json["marker"] = kMarkers[static_cast<size_t>(record.marker)];
  }
  return json;
}

absl::StatusOr<std::optional<std::string>> BytesFromJson(const Input& input,
                                                         std::string_view name) {
  if (!input.Has(name)) return std::optional<std::string>();
  ASSIGN_OR_RETURN(const Input bytes, input.Required<Input>(name));
  ASSIGN_OR_RETURN(const bool is_cut, bytes.Or("is_cut", false));
  if (is_cut) return input.Invalid(name, "complete, but it has been cut");
  if (bytes.Has("text") == bytes.Has("base64")) {
    return input.Invalid(name, "an object with either text or base64");
  }
  ASSIGN_OR_RETURN(std::string decoded, bytes.Has("text") ? bytes.Required<std::string>("text")
                                                          : Base64Member(bytes, "base64"));
  return std::optional(std::move(decoded));
}

absl::StatusOr<std::vector<browse::Header>> HeadersFromJson(const Input& input,
                                                            std::string_view name) {
  ASSIGN_OR_RETURN(const std::vector<Input> items, input.List<Input>(name));
  if (items.size() > browse::kRecordHeadersMax) {
    return input.Invalid(name, "at most " + std::to_string(browse::kRecordHeadersMax) + " headers");
  }
  std::vector<browse::Header> headers;
  for (const Input& item : items) {
    browse::Header& header = headers.emplace_back();
    ASSIGN_OR_RETURN(header.name, item.Has("name_base64") ? Base64Member(item, "name_base64")
                                                          : item.Required<std::string>("name"));
    ASSIGN_OR_RETURN(header.value, BytesFromJson(item, "value"));
  }
  return headers;
}

absl::StatusOr<browse::Contents> ContentsFromJson(const Input& input) {
  browse::Contents contents;
  ASSIGN_OR_RETURN(contents.key, BytesFromJson(input, "key"));
  ASSIGN_OR_RETURN(contents.value, BytesFromJson(input, "value"));
  ASSIGN_OR_RETURN(contents.headers, HeadersFromJson(input, "headers"));
  return contents;
}

}  // namespace garam::console
