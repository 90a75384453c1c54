// Lines of text as records, as kafka-console-producer reads them:
// "header:value,header:value<tab>key<tab>value", of which only the value is there by default.
//
// Threads: one.
#pragma once

#include <istream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/client/settings.h"
#include "cli/records/record.h"

namespace garam::cli {

// Takes lines that end in LF, CR LF or CR, whatever else their bytes are.
class LineSplitter {
 public:
  explicit LineSplitter(std::istream& in) : in_(in.rdbuf()) {}
  LineSplitter(const LineSplitter&) = delete;
  LineSplitter& operator=(const LineSplitter&) = delete;

  // Before the first line: drops a byte-order mark. Input with the mark of UTF-16 is read to its
  // end and decoded as common/text_file.h does. Without a mark, bytes stay as they are.
  absl::Status ReadByteOrderMark();

  // False at the end of the input.
  bool Next(std::string& line);

 private:
  std::streambuf* in_;
  std::stringbuf decoded_;  // What `in_` points to for UTF-16.
  std::string line_start_;  // Bytes that began like a mark.
  bool was_return_ = false;
};

class LineParser {
 public:
  // By the names of Kafka's LineMessageReader: parse.key, key.separator and so on. Others are
  // passed over. Fails for separators that cannot be told apart.
  static absl::StatusOr<LineParser> Make(const client::Properties& properties);

  // The record is made of pieces of `line`. Lines count from 1 for the errors.
  absl::StatusOr<records::Record> Parse(std::string_view line);

 private:
  LineParser() = default;

  // What stands before `separator`, taken off `line`; none where the line has no such part.
  absl::StatusOr<std::optional<std::string_view>> Take(std::string_view& line, bool is_there,
                                                       const std::string& separator,
                                                       std::string_view name) const;
  absl::StatusOr<std::vector<records::Header>> ParseHeaders(std::string_view text) const;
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
