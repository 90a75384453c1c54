// Compares the field filter with a plain evaluation of the path on the tree of a random document.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "client/browse/filter.h"

namespace garam::browse {
namespace {

struct SampleScalar {
  std::string json;
  std::string text;
  std::optional<double> number{};
};

const std::vector<SampleScalar>& SampleScalars() {
  static const std::vector<SampleScalar> kScalars = {
      {"0", "0", 0},
      {"-0.0", "-0.0", 0},
      {"7", "7", 7},
      {"70e-1", "70e-1", 7},
      {"0.07", "0.07", 0.07},
      {"7.5", "7.5", 7.5},
      {"-7.5", "-7.5", -7.5},
      {"-70", "-70", -70},
      {"1E+2", "1E+2", 100},
      {"100.01", "100.01", 100.01},
      {"true", "true"},
      {"null", "null"},
      {R"("7")", "7", 7},
      {R"("007")", "007", 7},
      {R"("")", ""},
      {R"("\ubc15")", "박"},
      {R"("a long text with ]} and {[")", "a long text with ]} and {["},
      {R"("\\")", "\\"},
      {R"("박지민\",\"a\":7}")", R"(박지민","a":7})"}};
  return kScalars;
}

struct SampleNode {
  std::string json{};
  const SampleScalar* scalar = nullptr;
  bool is_array = false;
  std::string name{};  // In an object.
  std::vector<SampleNode> children{};
};

class RandomDocuments {
 public:
  explicit RandomDocuments(uint64_t seed) : random_(seed) {}

  size_t Below(size_t count) { return random_() % count; }
  const SampleScalar& Scalar() { return SampleScalars()[Below(SampleScalars().size())]; }

  SampleNode Node(int depth) {
    if (depth == 0 || Below(4) == 0) {
      const SampleScalar& scalar = Scalar();
      return {.json = scalar.json, .scalar = &scalar};
    }
    const std::vector<SampleScalar> names = {{R"("a")", "a"},
                                             {R"("\u0061")", "a"},
                                             {R"("ab")", "ab"},
                                             {R"("0")", "0"},
                                             {R"("\"}")", "\"}"}};
    SampleNode node{.is_array = Below(3) == 0};
    std::vector<std::string> texts;
    for (size_t i = Below(5); i > 0; --i) {
      const SampleScalar& name = names[Below(names.size())];
      SampleNode& child = node.children.emplace_back(Node(depth - 1));
      child.name = name.text;
      texts.push_back(
          Spaced(node.is_array ? child.json : Spaced(name.json) + ":" + Spaced(child.json)));
    }
    const std::string inner = Spaced(fmt::format("{}", fmt::join(texts, ",")));
    node.json = node.is_array ? "[" + inner + "]" : "{" + inner + "}";
    return node;
  }

  std::vector<std::string> Steps() {
    const std::vector<std::string> all = {".a", ".a", ".ab", ".0", ".*", "[0]", "[1]"};
    std::vector<std::string> steps(Below(4));
    for (std::string& step : steps) step = all[Below(all.size())];
    return steps;
  }

 private:
  std::string Spaced(const std::string& text) {
    return Below(4) == 0 ? "\r\n" + text + " \t" : text;
  }

  std::mt19937_64 random_;
};

void SelectPlainly(const SampleNode& node, std::span<const std::string> steps,
                   std::vector<const SampleNode*>& selected) {
  if (steps.empty()) selected.push_back(&node);
  const std::string step = steps.empty() ? "" : steps[0];
  for (size_t i = 0; i < node.children.size(); ++i) {
    const SampleNode& child = node.children[i];
    const std::string name = node.is_array ? std::to_string(i) : child.name;
    if (step == ".*" || step == "." + name || (node.is_array && step == "[" + name + "]")) {
      SelectPlainly(child, steps.subspan(1), selected);
    } else if (node.is_array && (step.empty() || step.starts_with(".a"))) {
      SelectPlainly(child, steps, selected);
    }
  }
}

bool HoldsPlainly(const SampleScalar* value, Comparison comparison, const SampleScalar& operand) {
  using enum Comparison;
  if (comparison == kExists) return true;
  if (value == nullptr) return false;
  if (comparison == kContains) return value->text.contains(operand.text);
  const bool is_string = value->json.starts_with('"');
  const bool are_numbers = value->number && operand.number;
  if (comparison == kEqual || comparison == kNotEqual) {
    const bool is_equal =
        are_numbers && !is_string ? value->number == operand.number : value->text == operand.text;
    return is_equal == (comparison == kEqual);
  }
  if (are_numbers) {
    return comparison == kLess ? value->number < operand.number : value->number > operand.number;
  }
  if (operand.number || !is_string) return false;
  return comparison == kLess ? value->text < operand.text : value->text > operand.text;
}

TEST(FieldFilterRandomTest, AgreesWithAPlainEvaluation) {
  int matches = 0;
  for (uint64_t seed = 0; seed < 2'000; ++seed) {
    RandomDocuments random(seed);
    const SampleNode root = random.Node(4);
    for (int i = 0; i < 10; ++i) {
      const std::vector<std::string> steps = random.Steps();
      const std::string path = fmt::format("${}", fmt::join(steps, ""));
      const auto comparison = static_cast<Comparison>(random.Below(6));
      const SampleScalar& operand = random.Scalar();
      std::vector<const SampleNode*> selected;
      SelectPlainly(root, steps, selected);
      const bool holds = std::ranges::any_of(selected, [&](const SampleNode* node) {
        return HoldsPlainly(node->scalar, comparison, operand);
      });
      const auto filter = *NewFieldFilter(path, comparison, operand.text);
      ASSERT_EQ(filter->MatchRecord({.contents = {.value = root.json}}, {}),
                holds ? Match::kYes : Match::kNo)
          << "seed " << seed << ": " << path << " " << operand.text << " in " << root.json;
      matches += holds ? 1 : 0;
    }
  }
  EXPECT_GT(matches, 2'000);
}

TEST(FieldFilterRandomTest, FindsNoAbsentValueInADamagedDocument) {
  for (uint64_t seed = 0; seed < 2'000; ++seed) {
    RandomDocuments random(seed);
    std::string json = random.Node(4).json;
    json.resize(1 + random.Below(json.size()));
    json[random.Below(json.size())] = "\"\\{}[],: "[random.Below(9)];
    const std::string path = fmt::format("${}", fmt::join(random.Steps(), ""));
    const auto filter = *NewFieldFilter(path, Comparison::kEqual, "absent");
    ASSERT_NE(filter->MatchRecord({.contents = {.value = json}}, {}), Match::kYes) << json;
  }
}

}  // namespace
}  // namespace garam::browse
