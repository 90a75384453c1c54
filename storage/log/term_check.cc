#include "storage/log/term_check.h"

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/status.h"
#include "storage/log/segment.h"

namespace garam::storage {

std::optional<TermCheck> TermCheck::FromFileName(std::string_view name) {
  const std::vector<std::string> parts = absl::StrSplit(std::string(name), '.');
  int64_t index = 0;
  int32_t term = 0;
  if (parts.size() != 4 || !absl::SimpleAtoi(parts[1], &index) ||
      !absl::SimpleAtoi(parts[2], &term)) {
    return std::nullopt;
  }
  const TermCheck check{LogIndex(index), Term(term)};
  return check.FileName() == name ? std::optional(check) : std::nullopt;
}

std::optional<TermCheck> TermCheck::Find(const std::vector<std::string>& names) {
  std::optional<TermCheck> found;
  for (const std::string& name : names) {
    const std::optional<TermCheck> check = FromFileName(name);
    if (!check) continue;
    if (found) return std::nullopt;
    found = check;
  }
  return found;
}

std::string TermCheck::FileName() const {
  return absl::StrCat("term-check.", index.value(), ".", term.value(), kCleanedSuffix);
}

bool TermCheck::Allows(LogIndex batch_index, Term batch_term, Term previous) const {
  return batch_index < index || batch_term == (batch_index == index ? term : previous);
}

absl::Status RemoveTermChecks(FileSystem& fs, const std::string& dir) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, fs.List(dir));
  for (const std::string& name : names) {
    if (TermCheck::FromFileName(name)) RETURN_IF_ERROR(fs.Remove(absl::StrCat(dir, "/", name)));
  }
  return absl::OkStatus();
}

absl::Status ReplaceTermCheck(FileSystem& fs, const std::string& dir, const TermCheck& check) {
  RETURN_IF_ERROR(RemoveTermChecks(fs, dir));
  return fs.Open(absl::StrCat(dir, "/", check.FileName()), FileSystem::Mode::kCreate).status();
}

}  // namespace garam::storage
