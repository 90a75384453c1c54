#include <gtest/gtest.h>

#include <string>

#include "client/browse/filter.h"

namespace garam::browse {
namespace {

Match MatchOfValue(Filter& filter, std::string value) {
  return filter.MatchRecord({.contents = {.value = std::move(value)}}, {});
}

Match MatchText(const std::string& query, std::string value, Syntax syntax = Syntax::kText) {
  return MatchOfValue(**NewTextFilter(query, syntax, false), std::move(value));
}

Match MatchField(std::string json, const std::string& path, Comparison comparison,
                 const std::string& operand) {
  return MatchOfValue(**NewFieldFilter(path, comparison, operand), std::move(json));
}

TEST(RecordFilterTest, TextIsLiteralAndIgnoresCase) {
  EXPECT_EQ(MatchText("A.C", "xa.cx"), Match::kYes);
  EXPECT_EQ(MatchText("a.c", "abc"), Match::kNo);
  EXPECT_EQ(MatchText("sku", "박 SKU"), Match::kYes);
  EXPECT_EQ(MatchText("é", "É"), Match::kYes);
  EXPECT_EQ(MatchText("abc", std::string("\xff\0\xc3", 3) + "abc"), Match::kYes);
  EXPECT_EQ(MatchOfValue(**NewTextFilter("A", Syntax::kText, true), "a"), Match::kNo);
}

TEST(RecordFilterTest, JsonEscapesAreDecoded) {
  EXPECT_EQ(MatchText("한글", R"({"a": "\ud55c\uAE00"})"), Match::kYes);
  EXPECT_EQ(MatchText("[가-힣]{2}", R"("\ud55c글")", Syntax::kRe2), Match::kYes);
  EXPECT_EQ(MatchText("é😀", R"(\u00e9\ud83d\ude00)"), Match::kYes);
  EXPECT_EQ(MatchText("a/b", R"(a\/b)"), Match::kYes);
  EXPECT_EQ(MatchText(R"(\ud55c)", R"(\ud55c)"), Match::kYes);
  EXPECT_EQ(MatchText("한", R"(\\ud55c)"), Match::kNo);
  EXPECT_EQ(MatchText("한", R"(\ud83d\ud55c \u12 \)"), Match::kYes);
}

TEST(RecordFilterTest, LargeExpressionExaminesOnlyTheBeginning) {
  const std::string padding(1 << 20, ' ');
  EXPECT_EQ(MatchText("[a-z]{500}|end", padding + "end", Syntax::kRe2), Match::kUnknown);
  EXPECT_EQ(MatchText("[a-z]{500}|end", "end" + padding, Syntax::kRe2), Match::kYes);
  EXPECT_EQ(MatchText("[a-z]{500}| $", padding + ".", Syntax::kRe2), Match::kUnknown);
  EXPECT_EQ(MatchText("e.d", padding + "end", Syntax::kRe2), Match::kYes);
}

TEST(RecordFilterTest, InvalidAndOversizedQueriesAreRejected) {
  EXPECT_FALSE(NewTextFilter("(", Syntax::kRe2, true).ok());
  EXPECT_FALSE(NewTextFilter(R"(\pL{1000})", Syntax::kRe2, true).ok());
  EXPECT_FALSE(NewTextFilter(std::string(kQueryBytesMax + 1, 'a'), Syntax::kText, true).ok());
}

TEST(RecordFilterTest, FieldNumbersBeyond64BitsAreExact) {
  using enum Comparison;
  const std::string json = R"({"wei": 25000000000000000001, "debt": -99999999999999999999999})";
  EXPECT_EQ(MatchField(json, "wei", kEqual, "25000000000000000000"), Match::kNo);
  EXPECT_EQ(MatchField(json, "wei", kEqual, "25000000000000000001.0"), Match::kYes);
  EXPECT_EQ(MatchField(json, "wei", kGreater, "2.5e19"), Match::kYes);
  EXPECT_EQ(MatchField(json, "debt", kGreater, "-1e23"), Match::kYes);
  EXPECT_EQ(MatchField(json, "debt", kLess, "-99999999999999999999998"), Match::kYes);
}

TEST(RecordFilterTest, FieldNumbersAreExact) {
  using enum Comparison;
  const std::string json = R"({"id": 9007199254740993, "price": 1.50, "zip": "007"})";
  EXPECT_EQ(MatchField(json, "id", kEqual, "9007199254740993"), Match::kYes);
  EXPECT_EQ(MatchField(json, "id", kEqual, "9007199254740992"), Match::kNo);
  EXPECT_EQ(MatchField(json, "id", kGreater, "9007199254740992"), Match::kYes);
  EXPECT_EQ(MatchField(json, "id", kLess, "abc"), Match::kNo);
  EXPECT_EQ(MatchField(json, "price", kEqual, "1.5"), Match::kYes);
  EXPECT_EQ(MatchField(json, "price", kNotEqual, "1.5"), Match::kNo);
  EXPECT_EQ(MatchField(json, "zip", kEqual, "7"), Match::kNo);
  EXPECT_EQ(MatchField(json, "zip", kLess, "10"), Match::kYes);
}

TEST(RecordFilterTest, AnEqualValueMayBeWrittenInAnotherWay) {
  for (const std::string value :
       {"1.23450e4", "1234.5E1", "0.012345e6", "12345.0", R"("\u00312345")"}) {
    EXPECT_EQ(MatchField("[" + value + "]", "$", Comparison::kEqual, "12345"), Match::kYes)
        << value;
  }
  EXPECT_EQ(MatchField("[-0.0]", "$", Comparison::kEqual, "0"), Match::kYes);
}

TEST(RecordFilterTest, FieldPathsFollowObjectsAndArrays) {
  using enum Comparison;
  const std::string json =
      R"({"a": {"bb": 1, "b": [{"c": "x"}, 5, {"c": "\ud55c\uae00"}], "e": {}}, "": {"z": 1},)"
      R"( "d.e": null, "day": "2030-01-02"})";
  EXPECT_EQ(MatchField(json, "a.b.c", kEqual, "한글"), Match::kYes);
  EXPECT_EQ(MatchField(json, "a.b.c", kContains, "글"), Match::kYes);
  EXPECT_EQ(MatchField(json, "a.b", kEqual, "5"), Match::kYes);
  EXPECT_EQ(MatchField(json, "a.b", kEqual, "1"), Match::kNo);
  EXPECT_EQ(MatchField(json, "a.e", kExists, ""), Match::kYes);
  EXPECT_EQ(MatchField(json, "c", kExists, ""), Match::kNo);
  EXPECT_EQ(MatchField(json, "z", kExists, ""), Match::kNo);
  EXPECT_EQ(MatchField(json, "d.e", kEqual, "null"), Match::kYes);
  EXPECT_EQ(MatchField(json, "day", kGreater, "2030-01-01"), Match::kYes);
  EXPECT_EQ(MatchField(json, "missing", kNotEqual, "1"), Match::kNo);
}

TEST(RecordFilterTest, FieldPathsMayHaveARootIndexesAndQuotedNames) {
  const std::string json =
      R"({"customer": {"id": 1}, "items": [{"qty": 2, "tags": [[3], [4, 5]]}, 6, {"qty": 7}],)"
      R"( "a.b": 8, "a": {"b": 9}, "\ubc15 \"x\"": 10, "": 11})";
  const auto selected = [&](const std::string& path) {
    std::string numbers;
    for (int number = 1; number <= 11; ++number) {
      const std::string text = std::to_string(number);
      if (MatchField(json, path, Comparison::kEqual, text) == Match::kYes) numbers += text + " ";
    }
    return numbers;
  };
  const std::pair<std::string, std::string> cases[] = {{"$.customer.id", "1 "},
                                                       {"$['customer'].id", "1 "},
                                                       {"$.customer.*", "1 "},
                                                       {"$.id", ""},
                                                       {"items[0].qty", "2 "},
                                                       {"items[1]", "6 "},
                                                       {"items.0.qty", "2 "},
                                                       {"$.items.2.qty", "7 "},
                                                       {"items.0.tags.1.0", "4 "},
                                                       {R"(items["0"].qty)", ""},
                                                       {"items[2].qty", "7 "},
                                                       {"items[3].qty", ""},
                                                       {"items[*].qty", "2 7 "},
                                                       {"$.items.qty", "2 7 "},
                                                       {"items[0].tags[1]", "4 5 "},
                                                       {"items.tags[*][0]", "3 4 "},
                                                       {"customer[0]", ""},
                                                       {R"($["a.b"])", "8 "},
                                                       {"$.a.b", "9 "},
                                                       {"a.b", "8 9 "},
                                                       {R"(["박 \"x\""])", "10 "},
                                                       {R"($[""])", "11 "},
                                                       {"$.custom.id", ""},
                                                       {"$.customers.id", ""}};
  for (const auto& [path, expected] : cases) EXPECT_EQ(selected(path), expected) << path;
  EXPECT_EQ(MatchField("42", "$", Comparison::kGreater, "41"), Match::kYes);
  EXPECT_EQ(MatchField("[[], {}]", "[1]", Comparison::kExists, ""), Match::kYes);
  EXPECT_EQ(MatchField("[[], {}]", "[2]", Comparison::kExists, ""), Match::kNo);
}

TEST(RecordFilterTest, FieldPathsFindNamesThatLookLikeSyntax) {
  const std::string json = R"({"$ref": 1, "items[0]": {"qty": 1}, "a": {"*": 1, "b": 2}})";
  for (const char* path : {"$ref", "items[0].qty", "a.*"}) {
    EXPECT_EQ(MatchField(json, path, Comparison::kEqual, "1"), Match::kYes) << path;
  }
  EXPECT_EQ(MatchField(json, "a.*", Comparison::kEqual, "2"), Match::kNo);
}

TEST(RecordFilterTest, ANumberInAFieldPathIsAlsoAName) {
  EXPECT_EQ(MatchField(R"({"a": {"0": 1}})", "$.a.0", Comparison::kEqual, "1"), Match::kYes);
  EXPECT_EQ(MatchField(R"({"a": [5, {"0": 1}]})", "a.0", Comparison::kEqual, "1"), Match::kYes);
}

TEST(RecordFilterTest, FieldFilterReportsABinaryValue) {
  const auto filter = *NewFieldFilter("a", Comparison::kEqual, "1");
  for (const char* value : {"\xff", "\2\6bad", "{\6bad"}) {
    EXPECT_EQ(MatchOfValue(*filter, value), Match::kBinary);
  }
  EXPECT_EQ(filter->MatchRecord({.contents = {"\xff", "{}", {{"h", "\1"}}}}, {}), Match::kNo);
}

TEST(RecordFilterTest, InvalidFieldPathsAreRejected) {
  for (const char* path : {"", "a.", "$..a", "a[", "a[]", "a[-1]", "a[0", "a[0]b", "a]", "a[1:2]",
                           "a[?(@.b)]", "a['b", "a['b\\", "a['\\n']", "a[99999999999999999999]"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(NewFieldFilter(path, Comparison::kExists, "").status()))
        << path;
  }
  EXPECT_EQ(
      NewFieldFilter("items[x].qty", Comparison::kExists, "").status().message(),
      "The field path is invalid: expected an index from 0, * or a quoted name at \"x].qty\".");
}

TEST(RecordFilterTest, FieldFilterContinuesAfterBadDocuments) {
  const auto filter = *NewFieldFilter("a", Comparison::kEqual, "1");
  EXPECT_EQ(MatchOfValue(*filter, std::string(1 << 20, '[')), Match::kUnknown);
  EXPECT_EQ(MatchOfValue(*filter, R"({"a": "\n unfinished)"), Match::kNo);
  EXPECT_EQ(MatchOfValue(*filter, "text"), Match::kNo);
  EXPECT_EQ(MatchOfValue(*filter, R"({"b": NaN, "a": 1})"), Match::kYes);
  EXPECT_EQ(MatchOfValue(*filter, R"({"a": 1x})"), Match::kNo);
  EXPECT_EQ(MatchOfValue(*filter, R"({"a": 1})"), Match::kYes);
  EXPECT_EQ(MatchOfValue(*filter, R"({"a": 2})"), Match::kNo);
}

}  // namespace
}  // namespace garam::browse
