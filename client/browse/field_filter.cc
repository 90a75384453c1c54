// The filter for a field of a JSON document. It parses without building the document.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>
#include <cmath>
#include <compare>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "client/browse/filter.h"

namespace garam::browse {
namespace {

constexpr size_t kJsonDepthMax = 100;
constexpr size_t kJsonNumberBytesMax = 100;

static_assert(std::numeric_limits<long double>::digits >= 64, "64-bit integers must be exact");

std::optional<long double> DecimalOf(std::string_view text) {
  if (text.empty() || text.size() > kJsonNumberBytesMax) return std::nullopt;
  long double number = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result result = std::from_chars(text.data(), end, number);
  const bool is_valid = result.ec == std::errc() && result.ptr == end && std::isfinite(number);
  return is_valid ? std::optional(number) : std::nullopt;
}

std::string SignificantDigits(std::string_view number) {
  std::string digits;
  for (const char each : number.substr(0, number.find_first_of("eE"))) {
    if (each >= (digits.empty() ? '1' : '0') && each <= '9') digits += each;
  }
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

// Orders two numbers that round to the same long double.
std::strong_ordering CompareCloseNumbers(std::string_view left, std::string_view right) {
  const std::string a = SignificantDigits(left), b = SignificantDigits(right);
  const bool spans_power_of_ten =
      std::min(a, b).starts_with('1') && std::max(a, b).starts_with('9');
  return spans_power_of_ten == left.starts_with('-') ? a <=> b : b <=> a;
}

struct FieldCondition {
  // `text` is a decoded string, or any other scalar as it is written.
  bool Holds(std::string_view text, bool is_string) const {
    if (comparison == Comparison::kExists) return true;
    if (comparison == Comparison::kContains) return text.find(operand) != std::string_view::npos;
    const bool is_ordering = comparison == Comparison::kLess || comparison == Comparison::kGreater;
    // The strings "007" and "7" are not equal, but "9" is less than "10".
    const auto value = number && (is_ordering || !is_string) ? DecimalOf(text) : std::nullopt;
    if (is_ordering && !value && (number || !is_string)) return false;
    std::partial_ordering order = value ? *value <=> *number : text <=> operand;
    if (value && std::is_eq(order)) order = CompareCloseNumbers(text, operand);
    if (comparison == Comparison::kLess) return std::is_lt(order);
    if (comparison == Comparison::kGreater) return std::is_gt(order);
    return std::is_eq(order) == (comparison == Comparison::kEqual);
  }

  std::string path;  // With a dot before each name.
  Comparison comparison;
  std::string operand;
  std::optional<long double> number;  // The operand, if it is one.
};

// The handler of boost::json::basic_parser, which dictates its names. It ends the parse at a match.
class FieldFinder {
 public:
  using Error = boost::system::error_code;
  using Text = boost::json::string_view;

  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;

  explicit FieldFinder(FieldCondition condition) : condition_(std::move(condition)) {}

  void Reset() {
    path_.clear();
    object_paths_.clear();
    text_.clear();
    is_found_ = false;
  }
  bool is_found() const { return is_found_; }

  static bool on_document_begin(Error&) { return true; }
  static bool on_document_end(Error&) { return true; }
  static bool on_comment_part(Text, Error&) { return true; }
  static bool on_comment(Text, Error&) { return true; }
  bool on_array_begin(Error& error) { return Container(error); }
  static bool on_array_end(size_t, Error&) { return true; }
  bool on_object_begin(Error& error) {
    object_paths_.push_back(path_.size());
    return Container(error);
  }
  bool on_object_end(size_t, Error&) {
    path_.resize(object_paths_.back());
    object_paths_.pop_back();
    return true;
  }
  bool on_key_part(Text part, size_t total, Error&) {
    if (total == part.size()) {
      path_.resize(object_paths_.back());
      path_ += '.';
    }
    if (path_.size() <= condition_.path.size()) path_ += part.substr(0, condition_.path.size());
    return true;
  }
  bool on_key(Text part, size_t total, Error& error) { return on_key_part(part, total, error); }
  bool on_string_part(Text part, size_t, Error& error) { return on_number_part(part, error); }
  bool on_string(Text part, size_t, Error& error) { return Scalar(part, true, error); }
  bool on_number_part(Text part, Error&) {
    if (path_ == condition_.path) text_ += part;
    return true;
  }
  bool on_int64(int64_t, Text part, Error& error) { return Scalar(part, false, error); }
  bool on_uint64(uint64_t, Text part, Error& error) { return Scalar(part, false, error); }
  bool on_double(double, Text part, Error& error) { return Scalar(part, false, error); }
  bool on_bool(bool value, Error& error) { return Scalar(value ? "true" : "false", false, error); }
  bool on_null(Error& error) { return Scalar("null", false, error); }

 private:
  bool Container(Error& error) {
    is_found_ = condition_.comparison == Comparison::kExists && path_ == condition_.path;
    return Continues(error);
  }

  bool Scalar(Text last_part, bool is_string, Error& error) {
    if (path_ != condition_.path) return true;
    text_ += last_part;
    is_found_ = condition_.Holds(text_, is_string);
    text_.clear();
    return Continues(error);
  }

  bool Continues(Error& error) const {
    if (is_found_) error = make_error_code(boost::system::errc::operation_canceled);
    return !is_found_;
  }

  const FieldCondition condition_;
  std::string path_;  // Of the current value. It stops growing once it is too long to match.
  std::vector<size_t> object_paths_;  // The length of the path of each enclosing object.
  std::string text_;                  // The parts of the wanted value so far.
  bool is_found_ = false;
};

class FieldFilter final : public Filter {
 public:
  FieldFilter(const boost::json::parse_options& options, FieldCondition condition)
      : parser_(options, std::move(condition)) {}

 private:
  Match MatchBytes(std::string_view bytes, size_t /*earlier_bytes*/) override {
    if (bytes.empty()) return Match::kNo;
    parser_.reset();
    parser_.handler().Reset();
    boost::system::error_code error;
    parser_.write_some(/*more=*/false, bytes.data(), bytes.size(), error);
    if (parser_.handler().is_found()) return Match::kYes;
    return error == boost::json::error::too_deep ? Match::kUnknown : Match::kNo;
  }

  boost::json::basic_parser<FieldFinder> parser_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Filter>> NewFieldFilter(const std::string& path,
                                                       Comparison comparison,
                                                       const std::string& operand) {
  if (path.size() > kQueryBytesMax || operand.size() > kQueryBytesMax) {
    return absl::InvalidArgumentError(
        fmt::format("the field and the query must have at most {} bytes each", kQueryBytesMax));
  }
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  return std::unique_ptr<Filter>(std::make_unique<FieldFilter>(
      options, FieldCondition{"." + path, comparison, operand, DecimalOf(operand)}));
}

}  // namespace garam::browse
