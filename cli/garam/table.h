// What a command has found, in rows: aligned for people, or as JSON.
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

// Null for none.
template <class Value>
boost::json::value OrNull(const std::optional<Value>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

boost::json::array ListOf(const std::vector<int32_t>& numbers);

// As people read it: null is "-", the parts of an array stand with commas between them.
std::string TextOf(const boost::json::value& value);

class Table {
 public:
  // By the names that JSON has them under: in_sync is headed IN-SYNC.
  explicit Table(std::vector<std::string> columns) : columns_(std::move(columns)) {}

  // As many cells as there are columns.
  void Add(std::vector<Cell> row) { rows_.push_back(std::move(row)); }

  bool is_empty() const { return rows_.empty(); }

  // Numbers stand to the right. Where the terminal is narrower, the widest texts are shortened.
  std::string Text(const Terminal& terminal) const;
  // An object for each row.
  boost::json::array Json() const;

 private:
  std::vector<size_t> Widths(const std::vector<std::vector<std::string>>& texts,
                             const std::vector<bool>& is_numeric, const Terminal& terminal) const;
  bool IsNumeric(size_t column) const;

  const std::vector<std::string> columns_;
  std::vector<std::vector<Cell>> rows_;
};

}  // namespace garam::cli
