// The Garam side of bench/schemas: `schemas-bench SCHEMA RECORDS PAYLOADS SECONDS` encodes the JSON
// lines in RECORDS as Avro, and writes them to PAYLOADS, one per line in base64. It then prints as
// JSON how many records per second of CPU time it decodes, and decodes and searches.
#include <fmt/format.h>

#include <cstdlib>
#include <ctime>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "client/browse/filter.h"
#include "client/formats/schema.h"

namespace garam {
namespace {

[[noreturn]] void Fail(const std::string& reason) {
  fmt::print(stderr, "schemas-bench: {}\n", reason);
  std::exit(1);
}

template <class T>
T ValueOf(absl::StatusOr<T> result) {
  if (!result.ok()) Fail(std::string(result.status().message()));
  return *std::move(result);
}

// `filter` may be null, and must match no record.
double Rate(const formats::Schema& schema, const std::vector<std::string>& payloads,
            browse::Filter* filter, double seconds) {
  const std::clock_t start = std::clock();
  browse::Record record;
  for (size_t count = payloads.size();; count += payloads.size()) {
    for (const std::string& payload : payloads) {
      record.contents.value = ValueOf(schema.Decode(payload));
      if (filter != nullptr && filter->MatchRecord(record, {}) != browse::Match::kNo) {
        Fail("a filter matched " + *record.contents.value);
      }
    }
    const double used = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    if (used >= seconds) return static_cast<double>(count) / used;
  }
}

void Run(const char* schema_path, const char* records_path, const char* payloads_path,
         double seconds) {
  std::ostringstream text;
  text << std::ifstream(schema_path).rdbuf();
  const auto schema = ValueOf(formats::ParseSchema(formats::SchemaType::kAvro, text.str()));
  std::ifstream records(records_path);
  std::ofstream lines(payloads_path);
  std::vector<std::string> payloads;
  for (std::string json; std::getline(records, json);) {
    payloads.push_back(ValueOf(schema->Encode(json)));
    lines << absl::Base64Escape(payloads.back()) << '\n';
  }
  if (payloads.empty() || !lines.flush()) Fail("no payloads were written");
  using enum browse::Comparison;
  using enum browse::Syntax;
  // Every customer ID and every weight is below the operand.
  const std::pair<std::string_view, std::unique_ptr<browse::Filter>> searches[] = {
      {"search for text", ValueOf(browse::NewTextFilter("sku-x", kText, false))},
      {"search for regex", ValueOf(browse::NewTextFilter("sku-[0-9]+x", kRe2, false))},
      {"field equals", ValueOf(browse::NewFieldFilter("customer.id", kEqual, "1348206"))},
      {"field exceeds", ValueOf(browse::NewFieldFilter("customer.id", kGreater, "1348206"))},
      {"field in array", ValueOf(browse::NewFieldFilter("items[*].weight", kGreater, "100"))}};
  fmt::print(R"({{"decode": {})", Rate(*schema, payloads, nullptr, seconds));
  for (const auto& [name, filter] : searches) {
    fmt::print(R"(, "{}": {})", name, Rate(*schema, payloads, filter.get(), seconds));
  }
  fmt::print("}}\n");
}

}  // namespace
}  // namespace garam

int main(int count, char** arguments) {
  if (count != 5) garam::Fail("usage: schemas-bench SCHEMA RECORDS PAYLOADS SECONDS");
  garam::Run(arguments[1], arguments[2], arguments[3], std::strtod(arguments[4], nullptr));
}
