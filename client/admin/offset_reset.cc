#include "client/admin/offset_reset.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "common/saturated.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::admin {
namespace {

using Note = PlannedOffset::Note;
using To = OffsetReset::To;

PlannedOffset WithinLog(int64_t asked, const KnownOffsets& known) {
  if (asked > known.end) return {known.end, asked, Note::kAboveEnd};
  if (asked < known.begin) return {known.begin, asked, Note::kBelowBegin};
  return {asked};
}

// Splits a CSV line. A quoted value may contain separators and doubled quotation marks.
std::vector<std::string> SplitCsv(std::string_view line, char separator) {
  std::vector<std::string> values(1);
  bool is_quoted = false;
  bool was_quoted = false;
  const auto end_value = [&] {
    if (!was_quoted) values.back() = std::string(absl::StripAsciiWhitespace(values.back()));
    was_quoted = false;
  };
  for (size_t i = 0; i < line.size(); ++i) {
    const bool is_twice = is_quoted && line.substr(i).starts_with("\"\"");
    const bool is_blank = values.back().find_first_not_of(" \t") == std::string::npos;
    if (line[i] == '"' && !is_twice && (is_quoted || (is_blank && !was_quoted))) {
      is_quoted = !is_quoted;
      if (is_quoted) values.back().clear();
      was_quoted = true;
    } else if (line[i] == separator && !is_quoted) {
      end_value();
      values.emplace_back();
    } else if (is_quoted || !was_quoted || !absl::ascii_isspace(line[i])) {
      values.back() += line[i];
    }
    if (is_twice) ++i;
  }
  end_value();
  return values;
}

// Spreadsheets use semicolons in locales with a decimal comma and tabs in "Unicode text" files, and
// may write trailing separators.
std::vector<std::string> SplitRow(std::string_view line) {
  std::vector<std::string> values;
  for (const char separator : {',', ';', '\t'}) {
    values = SplitCsv(line, separator);
    if (values.size() > 1) break;
  }
  while (values.size() > 3 && values.back().empty()) values.pop_back();
  return values;
}

// The first row is a heading, in any language, if its partition and offset columns contain no
// digits. Concatenated files may also repeat an English heading further down.
bool IsHeading(const std::vector<std::string>& values, bool is_first_row) {
  const auto is_word = [](const std::string& value) {
    return !value.empty() && std::none_of(value.begin(), value.end(), absl::ascii_isdigit);
  };
  return absl::EndsWithIgnoreCase(values.back(), "offset") ||
         (is_first_row && values.size() >= 3 &&
          std::all_of(values.end() - 2, values.end(), is_word));
}

// Columns are read by position, so an English heading must not declare a different order.
bool HasColumnsInOrder(const std::vector<std::string>& heading) {
  if (heading.size() < 3) return true;
  const auto names = [&](size_t from_end, const char* word) {
    return absl::StrContains(absl::AsciiStrToLower(heading[heading.size() - from_end]), word);
  };
  const auto is_other = [&](size_t from_end, const char* own, const char* other) {
    return names(from_end, other) && !names(from_end, own);
  };
  return !is_other(1, "offset", "partition") && !is_other(1, "offset", "lag") &&
         !is_other(2, "partition", "offset") && !is_other(3, "topic", "group");
}

}  // namespace

std::optional<PlannedOffset> PlanOffset(const OffsetReset& reset, const KnownOffsets& known) {
  switch (reset.to) {
    case To::kEarliest:
      return PlannedOffset{known.begin};
    case To::kLatest:
      break;
    case To::kCurrent:
      return PlannedOffset{known.committed.value_or(known.end)};
    case To::kOffset:
      return WithinLog(reset.number, known);
    case To::kShifted:
      if (!known.committed) return std::nullopt;
      return WithinLog(SaturatedSum(*known.committed, reset.number), known);
    case To::kTime:
      if (known.at_time) return PlannedOffset{*known.at_time};
      return PlannedOffset{known.end, 0, Note::kNoRecordAtTime};
  }
  return PlannedOffset{known.end};
}

absl::StatusOr<OffsetFile> ParseOffsetFile(std::string_view text,
                                           const std::optional<std::string>& only_group) {
  OffsetFile file;
  int line_number = 0;
  bool is_first_row = true;
  for (const auto line : absl::StrSplit(absl::string_view(text.data(), text.size()), '\n')) {
    ++line_number;
    std::vector<std::string> values = SplitRow({line.data(), line.size()});
    if (std::ranges::all_of(values, [](const auto& value) { return value.empty(); })) continue;
    const bool is_heading = IsHeading(values, std::exchange(is_first_row, false));
    if (is_heading && HasColumnsInOrder(values)) continue;
    if (values.size() == 3 && only_group) values.insert(values.begin(), *only_group);
    client::TopicPartition partition;
    int64_t offset = 0;
    if (values.size() != 4 || !ParseNumber(values[2], partition.partition) ||
        !ParseNumber(values[3], offset)) {
      return absl::InvalidArgumentError(
          fmt::format("line {}: expected {}topic,partition,offset: {}", line_number,
                      only_group ? "" : "group,", std::string(line)));
    }
    partition.topic = values[1];
    file[values[0]][partition] = offset;
  }
  return file;
}

std::string QuoteCsv(const std::string& value) {
  if (value.find_first_of(",\" \t") == std::string::npos) return value;
  std::string quoted = "\"";
  for (const char letter : value) {
    quoted += letter;
    if (letter == '"') quoted += letter;
  }
  return quoted + '"';
}

}  // namespace garam::admin
