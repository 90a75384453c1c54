#include "cli/shared/record_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::cli {
namespace {

using std::string_view;

std::vector<string_view> Split(string_view text, string_view separator) {
  std::vector<string_view> parts;
  while (true) {
    const size_t end = separator.empty() ? string_view::npos : text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == string_view::npos) return parts;
    text.remove_prefix(end + separator.size());
  }
}

}  // namespace

absl::Status LineSplitter::ReadByteOrderMark() {
  for (const string_view mark : {kUtf8Mark, kUtf16LittleMark, kUtf16BigMark}) {
    // Read byte by byte: the first line of interactive input may be shorter than a mark.
    for (const char byte : mark) {
      if (Peek() != byte) break;
      line_start_ += byte;
      in_->sbumpc();
    }
    if (!line_start_.empty()) break;
  }
  if (line_start_ == kUtf8Mark) line_start_.clear();
  if (line_start_ != kUtf16LittleMark && line_start_ != kUtf16BigMark) return absl::OkStatus();
  std::string bytes = std::exchange(line_start_, {});
  while (Refill()) bytes += std::exchange(unread_, {});
  if (!status_.ok()) return absl::OkStatus();
  ASSIGN_OR_RETURN(std::string text, DecodeText(bytes));
  decoded_.str(std::move(text));
  in_ = &decoded_;
  return absl::OkStatus();
}

bool LineSplitter::Next(std::string& line) {
  line.assign(line_start_);
  line_start_.clear();
  while (!unread_.empty() || Refill()) {
    if (std::exchange(was_return_, false) && unread_.front() == '\n') unread_.remove_prefix(1);
    string_view part = unread_.substr(0, unread_.find('\n'));
    part = part.substr(0, part.find('\r'));
    line += part;
    unread_.remove_prefix(part.size());
    if (unread_.empty()) continue;
    // Do not wait for a line feed after a carriage return: interactive input may block.
    was_return_ = unread_.front() == '\r';
    unread_.remove_prefix(1);
    return true;
  }
  return !line.empty() && status_.ok();
}

std::optional<char> LineSplitter::Peek() {
  using Traits = std::streambuf::traits_type;
  if (!status_.ok()) return std::nullopt;
  try {
    const Traits::int_type byte = in_->sgetc();
    if (byte != Traits::eof()) return Traits::to_char_type(byte);
  } catch (const std::ios_base::failure& error) {
    status_ = absl::DataLossError("cannot read the input: " + error.code().message());
  }
  return std::nullopt;
}

bool LineSplitter::Refill() {
  if (!Peek()) return false;
  const auto available = std::clamp<std::streamsize>(in_->in_avail(), 1, std::ssize(buffer_));
  unread_ = {buffer_.data(), static_cast<size_t>(in_->sgetn(buffer_.data(), available))};
  return !unread_.empty();
}

absl::StatusOr<LineParser> LineParser::Make(const client::Properties& properties) {
  LineParser parser;
  const auto read = [&](string_view name, auto& to) {
    const auto found = properties.find(name);
    if (found == properties.end()) return;
    if constexpr (std::is_same_v<decltype(to), bool&>) {
      to = absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(found->second), "true");
    } else {
      to = found->second;
    }
  };
  read("parse.key", parser.parses_key_);
  read("parse.headers", parser.parses_headers_);
  read("ignore.error", parser.ignores_errors_);
  read("key.separator", parser.key_separator_);
  read("headers.delimiter", parser.headers_delimiter_);
  read("headers.separator", parser.headers_separator_);
  read("headers.key.separator", parser.headers_key_separator_);
  read("null.marker", parser.null_marker_);

  const std::pair<string_view, const std::string*> headers[] = {
      {"headers.delimiter", &parser.headers_delimiter_},
      {"headers.separator", &parser.headers_separator_},
      {"headers.key.separator", &parser.headers_key_separator_},
  };
  for (const auto& one : headers) {
    for (const auto* other = &one + 1; other != std::end(headers); ++other) {
      if (*one.second == *other->second) {
        return absl::InvalidArgumentError(
            fmt::format("{} and {} may not be equal", one.first, other->first));
      }
    }
  }
  if (parser.null_marker_ == parser.key_separator_) {
    return absl::InvalidArgumentError("null.marker and key.separator may not be equal");
  }
  for (const auto& [name, separator] : headers) {
    if (parser.null_marker_ == *separator) {
      return absl::InvalidArgumentError(fmt::format("null.marker and {} may not be equal", name));
    }
  }
  return parser;
}

absl::StatusOr<client::Record> LineParser::Parse(string_view line) {
  ++line_number_;
  line_ = line;
  client::Record record;
  ASSIGN_OR_RETURN(const auto headers,
                   Take(line, parses_headers_, headers_delimiter_, "headers delimiter"));
  ASSIGN_OR_RETURN(const auto key, Take(line, parses_key_, key_separator_, "key separator"));
  if (key) record.key = UnlessNull(*key);
  record.value = UnlessNull(line);
  if (headers && UnlessNull(*headers)) {
    ASSIGN_OR_RETURN(record.headers, ParseHeaders(*headers));
  }
  return record;
}

absl::StatusOr<std::optional<string_view>> LineParser::Take(string_view& line, bool is_enabled,
                                                            const std::string& separator,
                                                            string_view name) const {
  if (!is_enabled) return std::nullopt;
  const size_t end = line.find(separator);
  if (end == string_view::npos) {
    if (ignores_errors_) return std::nullopt;
    return absl::InvalidArgumentError(
        fmt::format("No {} found on line number {}: '{}'", name, line_number_, line_));
  }
  const string_view taken = line.substr(0, end);
  line.remove_prefix(end + separator.size());
  return taken;
}

absl::StatusOr<std::vector<client::Header>> LineParser::ParseHeaders(string_view text) const {
  std::vector<string_view> pairs = Split(text, headers_separator_);
  while (pairs.size() > 1 && pairs.back().empty()) pairs.pop_back();
  std::vector<client::Header> headers;
  for (const string_view pair : pairs) {
    const size_t end = pair.find(headers_key_separator_);
    if (end == string_view::npos) {
      if (!ignores_errors_) {
        return absl::InvalidArgumentError(fmt::format(
            "No header key separator found in pair '{}' on line number {}", pair, line_number_));
      }
      headers.push_back({pair, std::nullopt});
      continue;
    }
    const string_view key = pair.substr(0, end);
    if (!UnlessNull(key)) {
      return absl::InvalidArgumentError(
          fmt::format("Header keys should not be equal to the null marker '{}' as they can't be "
                      "null",
                      *null_marker_));
    }
    headers.push_back({key, UnlessNull(pair.substr(end + headers_key_separator_.size()))});
  }
  return headers;
}

std::optional<string_view> LineParser::UnlessNull(string_view text) const {
  return null_marker_ && text == *null_marker_ ? std::nullopt : std::optional(text);
}

}  // namespace garam::cli
