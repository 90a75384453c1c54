#include "cli/garam/table.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cctype>
#include <numeric>

namespace garam::cli {
namespace {

constexpr size_t kGap = 2;
constexpr size_t kColumnWidthMin = 8;  // No column is shortened below this width.

std::string Heading(std::string_view name) {
  std::string heading;
  for (const char each : name) {
    heading += each == '_' ? '-' : static_cast<char>(std::toupper(each));
  }
  return heading;
}

}  // namespace

boost::json::array ListOf(const std::vector<int32_t>& numbers) {
  return boost::json::array(numbers.begin(), numbers.end());
}

std::string TextOf(const boost::json::value& value) {
  if (value.is_null()) return "-";
  if (const auto* text = value.if_string()) return std::string(*text);
  if (const bool* truth = value.if_bool()) return *truth ? "yes" : "no";
  const auto* const array = value.if_array();
  if (array == nullptr) return boost::json::serialize(value);
  if (array->empty()) return "-";
  std::string text;
  for (const auto& each : *array) text += (text.empty() ? "" : ",") + TextOf(each);
  return text;
}

bool Table::IsNumeric(size_t column) const {
  const auto is_number = [&](const std::vector<Cell>& row) {
    return row[column].value.is_number();
  };
  return std::any_of(rows_.begin(), rows_.end(), is_number) &&
         std::all_of(rows_.begin(), rows_.end(), [&](const std::vector<Cell>& row) {
           return is_number(row) || row[column].value.is_null();
         });
}

std::vector<size_t> Table::Widths(const std::vector<std::vector<std::string>>& texts,
                                  const std::vector<bool>& is_numeric,
                                  const Terminal& terminal) const {
  std::vector<size_t> widths(is_numeric.size());
  for (const auto& row : texts) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i]));
  }
  if (terminal.columns == 0) return widths;
  size_t total = std::accumulate(widths.begin(), widths.end(), kGap * (widths.size() - 1));
  while (total > terminal.columns) {
    size_t widest = widths.size();
    for (size_t i = 0; i < widths.size(); ++i) {
      if (is_numeric[i] || widths[i] <= kColumnWidthMin) continue;
      if (widest == widths.size() || widths[i] > widths[widest]) widest = i;
    }
    if (widest == widths.size()) break;
    --widths[widest];
    --total;
  }
  return widths;
}

std::string Table::Text(const Terminal& terminal) const {
  std::vector<std::vector<std::string>> texts(1);
  for (const std::string& column : columns_) texts[0].push_back(Heading(column));
  for (const std::vector<Cell>& row : rows_) {
    std::vector<std::string>& cells = texts.emplace_back();
    for (const Cell& cell : row) cells.push_back(terminal.Escape(TextOf(cell.value)));
  }
  const size_t shown = columns_.size() - (hides_last_ ? 1 : 0);
  for (std::vector<std::string>& cells : texts) cells.resize(shown);
  std::vector<bool> is_numeric(shown);
  for (size_t i = 0; i < shown; ++i) is_numeric[i] = IsNumeric(i);
  const std::vector<size_t> widths = Widths(texts, is_numeric, terminal);
  std::string all;
  for (size_t row = 0; row < texts.size(); ++row) {
    std::string line;
    for (size_t i = 0; i < shown; ++i) {
      const std::string text = Shorten(texts[row][i], widths[i]);
      const std::string padding(widths[i] - std::min(widths[i], WidthOf(text)), ' ');
      const Colour colour = row == 0 ? Colour::kBold : rows_[row - 1][i].colour;
      const std::string painted = terminal.Paint(text, colour);
      const bool is_last = i + 1 == shown;
      line += is_numeric[i] ? padding + painted : painted + (is_last ? "" : padding);
      if (!is_last) line += std::string(kGap, ' ');
    }
    all += line + "\n";
  }
  return all;
}

boost::json::array Table::Json() const {
  boost::json::array all;
  for (const std::vector<Cell>& row : rows_) {
    boost::json::object object;
    for (size_t i = 0; i < columns_.size(); ++i) object[columns_[i]] = row[i].value;
    all.push_back(std::move(object));
  }
  return all;
}

}  // namespace garam::cli
