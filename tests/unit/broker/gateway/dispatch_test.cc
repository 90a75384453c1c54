#include "broker/gateway/dispatch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace garam {
namespace {

static_assert(!std::is_default_constructible_v<AccessRule>, "a row must state its rule");

std::vector<std::string> NamesInCell(const std::string& cell) {
  return absl::StrSplit(cell, absl::ByAnyChar(", "), absl::SkipEmpty());
}

// The table in docs/acls.md, by API.
std::map<std::string, std::vector<AclRight>> DocumentedRights() {
  constexpr AclResourceType kColumns[] = {AclResourceType::kTransactionalId,
                                          AclResourceType::kGroup, AclResourceType::kTopic,
                                          AclResourceType::kCluster};
  std::ifstream page(GARAM_ACLS_PAGE);
  std::string line;
  while (std::getline(page, line)) {
    if (absl::StartsWith(line, "| API | transactional id | group | topic | cluster |")) break;
  }
  std::getline(page, line);  // The line under the heading.
  std::map<std::string, std::vector<AclRight>> table;
  while (std::getline(page, line) && !line.empty()) {
    const std::vector<std::string> cells = absl::StrSplit(line, '|');
    std::vector<AclRight> rights;
    size_t column = 2;
    for (const AclResourceType type : kColumns) {
      for (const std::string& name : NamesInCell(cells.at(column++))) {
        rights.push_back({AclOperationNamed(name), type});
      }
    }
    for (const std::string& api : NamesInCell(cells.at(1))) {
      EXPECT_TRUE(table.emplace(api, rights).second) << api << " is in two rows";
    }
  }
  return table;
}

// CVE-2026-41115.
TEST(DispatchTest, TheManualNamesTheSameRightsAsTheTable) {
  const std::map<std::string, std::vector<AclRight>> documented = DocumentedRights();
  EXPECT_EQ(documented.size(), HandledApis().size());
  for (const ApiRow& row : HandledApis()) {
    const std::string api(kafka::FindApi(static_cast<int16_t>(row.key))->name);
    const auto found = documented.find(api);
    ASSERT_TRUE(found != documented.end()) << api << " is not in docs/acls.md";
    EXPECT_TRUE(std::ranges::is_permutation(found->second, row.rule.rights())) << api;
  }
}

}  // namespace
}  // namespace garam
