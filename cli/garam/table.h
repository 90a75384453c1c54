// A command's result as a table, printed in aligned columns or as JSON.
//
// Threads: any.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/garam/terminal.h"

namespace garam::cli {

struct Cell {
  template <class Value>
  Cell(Value&& what, Colour in = Colour::kNone)  // NOLINT: rows are lists of values.
      : value(std::forward<Value>(what)), colour(in) {}

  boost::json::value value;
  Colour colour;
};

// Maps nullopt to JSON null.
template <class Value>
boost::json::value OrNull(const std::optional<Value>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

boost::json::array ListOf(const std::vector<int32_t>& numbers);

// The text of a cell: null is "-", and an array's elements are separated by commas.
std::string TextOf(const boost::json::value& value);

class Table {
 public:
  // `columns` are the JSON field names. The heading of in_sync is IN-SYNC.
  explicit Table(std::vector<std::string> columns) : columns_(std::move(columns)) {}

  // `row` must have one cell per column.
  void Add(std::vector<Cell> row) { rows_.push_back(std::move(row)); }

  // Leaves the last column out of Text, but not out of Json.
  void HideLastColumn() { hides_last_ = true; }

  bool is_empty() const { return rows_.empty(); }

  // Numbers are right-aligned. On a narrow terminal, the widest text columns are truncated.
  std::string Text(const Terminal& terminal) const;
  // An object for each row.
  boost::json::array Json() const;

 private:
  std::vector<size_t> Widths(const std::vector<std::vector<std::string>>& texts,
                             const std::vector<bool>& is_numeric, const Terminal& terminal) const;
  bool IsNumeric(size_t column) const;

  const std::vector<std::string> columns_;
  std::vector<std::vector<Cell>> rows_;
  bool hides_last_ = false;
};

}  // namespace garam::cli
