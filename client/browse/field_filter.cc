// The filter for a field of a JSON document. It reads only the values along the path.
#include <fmt/format.h>

#include <algorithm>
#include <compare>
#include <optional>
#include <utility>
#include <vector>

#include "client/browse/decimal.h"
#include "client/browse/field_path.h"
#include "client/browse/filter.h"
#include "client/browse/json_scanner.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::browse {
namespace {

constexpr size_t kJsonDepthMax = 100;

class FieldCondition {
 public:
  FieldCondition(Comparison comparison, std::string operand)
      : comparison_(comparison), operand_(std::move(operand)), number_(Decimal::Read(operand_)) {}
  FieldCondition(const FieldCondition&) = delete;
  FieldCondition& operator=(const FieldCondition&) = delete;

  bool HoldsForContainer() const { return comparison_ == Comparison::kExists; }

  // The strings "007" and "7" are not equal, but "9" is less than "10".
  bool HoldsForString(std::string_view text) const {
    if (!IsOrdering() || !number_) return HoldsForText(text);
    const std::optional<Decimal> value = Decimal::Read(text);
    return value && HoldsFor(Compare(*value, *number_));
  }

  // `word` is any other scalar as it is written.
  bool HoldsForWord(std::string_view word) const {
    const std::optional<Decimal> value = Decimal::Read(word);
    if (!value && word != "true" && word != "false" && word != "null") return false;
    const bool is_numeric = value && number_ && comparison_ != Comparison::kContains;
    return is_numeric ? HoldsFor(Compare(*value, *number_)) : !IsOrdering() && HoldsForText(word);
  }

 private:
  bool IsOrdering() const {
    return comparison_ == Comparison::kLess || comparison_ == Comparison::kGreater;
  }

  bool HoldsForText(std::string_view text) const {
    if (comparison_ == Comparison::kContains) return text.contains(operand_);
    return HoldsFor(text <=> operand_);
  }

  bool HoldsFor(std::strong_ordering order) const {
    if (comparison_ == Comparison::kExists) return true;
    if (comparison_ == Comparison::kLess) return std::is_lt(order);
    if (comparison_ == Comparison::kGreater) return std::is_gt(order);
    return std::is_eq(order) == (comparison_ == Comparison::kEqual);
  }

  const Comparison comparison_;
  const std::string operand_;
  const std::optional<Decimal> number_;  // Refers to operand_.
};

// Tells how much of a path leads to a value. A name, or the end of the path, continues in every
// element of an array.
class PathFollower {
 public:
  static constexpr size_t kOffPath = SIZE_MAX;

  struct Place {
    bool is_off_path() const { return steps == kOffPath && bytes == kOffPath; }

    size_t steps = 0;
    // The path is also followed as it is written, to find flattened names: "a.b" and "items[0]".
    size_t bytes = 0;
  };

  PathFollower(const std::string& path, std::vector<PathStep> steps)
      : text_(path + '.'), steps_(std::move(steps)) {}

  bool Selects(Place place) const {
    return place.steps == steps_.size() || place.bytes == text_.size();
  }

  Place OfMember(Place object, std::string_view name) const {
    Place member{kOffPath, kOffPath};
    if (object.steps < steps_.size()) {
      const PathStep& step = steps_[object.steps];
      if (step.is_any() || step.name == name) member.steps = object.steps + 1;
    }
    if (object.bytes < text_.size()) {
      const std::string_view rest = std::string_view(text_).substr(object.bytes);
      if (name.size() < rest.size() && rest[name.size()] == '.' && rest.starts_with(name)) {
        member.bytes = object.bytes + name.size() + 1;
      }
    }
    return member;
  }

  Place OfElement(Place array, size_t index) const {
    if (array.steps >= steps_.size()) return array;
    const PathStep& step = steps_[array.steps];
    if (step.is_any() || step.index == index) return {array.steps + 1, array.bytes};
    return {step.index ? kOffPath : array.steps, array.bytes};
  }

 private:
  const std::string text_;  // A dot follows each name.
  const std::vector<PathStep> steps_;
};

bool IsBinaryData(std::string_view bytes) {
  const auto is_control = [](uint8_t c) { return c < ' ' && c != '\t' && c != '\n' && c != '\r'; };
  return std::ranges::any_of(bytes, is_control) || !CheckUtf8(bytes).ok();
}

class FieldFilter final : public Filter {
 public:
  FieldFilter(const std::string& path, std::vector<PathStep> steps, Comparison comparison,
              const std::string& operand)
      : path_(path, std::move(steps)), condition_(comparison, operand) {}

 private:
  using Place = PathFollower::Place;

  Match MatchBytes(std::string_view bytes, size_t /*earlier_bytes*/) override {
    scanner_ = JsonScanner(bytes);
    has_escapes_ = bytes.contains('\\');
    match_ = Match::kNo;
    const bool is_object = bytes.starts_with('{');
    const bool is_whole = Value({}, 0) && scanner_.IsAtEnd();
    if (match_ != Match::kNo || (is_object && is_whole)) return match_;
    return IsBinaryData(bytes) ? Match::kBinary : Match::kNo;
  }

  // These functions return false to end the scan: after setting match_, or at a syntax error.
  [[gnu::always_inline]] bool Value(Place place, size_t depth) {
    return place.is_off_path() ? scanner_.SkipValue() : ValueOnPath(place, depth);
  }

  bool ValueOnPath(Place place, size_t depth) {
    const bool is_selected = path_.Selects(place);
    const char first = scanner_.Peek();
    if (first == '{' || first == '[') {
      scanner_.Take(first);
      if (is_selected && condition_.HoldsForContainer()) return End(Match::kYes);
      if (depth == kJsonDepthMax) return End(Match::kUnknown);
      return first == '{' ? Members(place, depth + 1) : Elements(place, depth + 1);
    }
    if (!is_selected) return scanner_.SkipValue();
    if (!scanner_.Take('"')) {
      return !condition_.HoldsForWord(scanner_.TakeWord()) || End(Match::kYes);
    }
    const std::optional<std::string_view> text = RestOfString();
    return text && (!condition_.HoldsForString(*text) || End(Match::kYes));
  }

  bool Members(Place object, size_t depth) {
    if (scanner_.Take('}')) return true;
    do {
      if (!scanner_.Take('"')) return false;
      const std::optional<std::string_view> name = RestOfString();
      if (!name || !scanner_.Take(':') || !Value(path_.OfMember(object, *name), depth)) {
        return false;
      }
    } while (scanner_.Take(','));
    return scanner_.Take('}');
  }

  bool Elements(Place array, size_t depth) {
    if (scanner_.Take(']')) return true;
    size_t index = 0;
    do {
      if (!Value(path_.OfElement(array, index++), depth)) return false;
    } while (scanner_.Take(','));
    return scanner_.Take(']');
  }

  // The result is valid until the next call.
  [[gnu::always_inline]] std::optional<std::string_view> RestOfString() {
    const std::optional<std::string_view> text = scanner_.TakeRestOfString();
    if (!text || !has_escapes_) return text;
    DecodeJsonEscapes(*text, decoded_);
    return decoded_;
  }

  bool End(Match match) {
    match_ = match;
    return false;
  }

  const PathFollower path_;
  const FieldCondition condition_;
  JsonScanner scanner_;
  bool has_escapes_ = false;
  Match match_ = Match::kNo;
  std::string decoded_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Filter>> NewFieldFilter(const std::string& path,
                                                       Comparison comparison,
                                                       const std::string& operand) {
  if (path.size() > kQueryBytesMax || operand.size() > kQueryBytesMax) {
    return absl::InvalidArgumentError(
        fmt::format("the field and the query must have at most {} bytes each", kQueryBytesMax));
  }
  ASSIGN_OR_RETURN(std::vector<PathStep> steps, ParseFieldPath(path));
  return std::unique_ptr<Filter>(
      std::make_unique<FieldFilter>(path, std::move(steps), comparison, operand));
}

}  // namespace garam::browse
