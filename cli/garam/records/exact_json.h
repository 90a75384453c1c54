// A JSON document whose parts can be serialized with their numbers as they were written. Boost.JSON
// alone converts numbers to doubles, and so changes 19.99 to 1.999E1 and drops digits of long ones.
//
// Threads: any.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace garam::cli {

class ExactJson {
 public:
  // Nothing unless `text` is valid JSON.
  static std::optional<ExactJson> Parse(std::string_view text);

  // Its numbers are placeholders, which only Serialize can read.
  const boost::json::value& root() const { return root_; }

  // A part of root(), without white space.
  std::string Serialize(const boost::json::value& part) const;

 private:
  boost::json::value root_;
  std::vector<std::string> numbers_;  // By placeholder.
};

}  // namespace garam::cli
