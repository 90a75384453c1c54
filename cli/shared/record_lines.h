// Parses lines of text into records, like kafka-console-producer. The full format is
// "header:value,header:value<tab>key<tab>value"; by default the whole line is the value.
//
// Threads: one.
#pragma once

#include <array>
#include <istream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/record.h"
#include "client/core/settings.h"

namespace garam::cli {

// Splits input into lines that end in LF, CR LF or CR. All other bytes are preserved. It reads
// ahead, so the stream is of no use to others afterwards.
class LineSplitter {
 public:
  explicit LineSplitter(std::istream& in) : in_(in.rdbuf()) {}
  LineSplitter(const LineSplitter&) = delete;
  LineSplitter& operator=(const LineSplitter&) = delete;

  // Call before the first line. Skips a byte-order mark. Input with a UTF-16 mark is read to its
  // end and decoded like common/text/text_file.h. Input without a mark is not converted.
  absl::Status ReadByteOrderMark();

  // False at the end of the input, or after a read error, which discards an incomplete line.
  bool Next(std::string& line);
  // The read error, if any. No other call returns it.
  const absl::Status& status() const { return status_; }

 private:
  // Waits for the next byte without consuming it. Nothing at the end or after a read error.
  std::optional<char> Peek();
  // Reads the bytes that are available, and waits only for the first. False at the end.
  bool Refill();

  std::streambuf* in_;
  std::array<char, 8192> buffer_{};
  std::string_view unread_;  // In buffer_.
  std::stringbuf decoded_;   // The decoded UTF-16 input; `in_` then points to it.
  std::string line_start_;   // Bytes that were read as the prefix of a mark, but are data.
  bool was_return_ = false;
  absl::Status status_;
};

class LineParser {
 public:
  // Takes the properties of Kafka's LineMessageReader (parse.key, key.separator and so on), and
  // ignores all others. Fails if two separators are ambiguous.
  static absl::StatusOr<LineParser> Make(const client::Properties& properties);

  // The record points into `line`. Errors number the lines from 1.
  absl::StatusOr<client::Record> Parse(std::string_view line);

 private:
  LineParser() = default;

  // Removes and returns the text before `separator`. Nullopt if the line has no such field.
  absl::StatusOr<std::optional<std::string_view>> Take(std::string_view& line, bool is_enabled,
                                                       const std::string& separator,
                                                       std::string_view name) const;
  absl::StatusOr<std::vector<client::Header>> ParseHeaders(std::string_view text) const;
  std::optional<std::string_view> UnlessNull(std::string_view text) const;

  bool parses_key_ = false;
  bool parses_headers_ = false;
  bool ignores_errors_ = false;
  std::string key_separator_ = "\t";
  std::string headers_delimiter_ = "\t";
  std::string headers_separator_ = ",";
  std::string headers_key_separator_ = ":";
  std::optional<std::string> null_marker_;
  int64_t line_number_ = 0;
  std::string_view line_;
};

}  // namespace garam::cli
