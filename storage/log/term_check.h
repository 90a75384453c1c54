// Lets recovery detect a corrupt term in a batch above the durable mark, where neither the batch's
// CRC nor the term rows cover it (docs/design/storage.md#checking-terms).
//
// A TermCheck states that the batch at `index` has `term`, and that every later batch has the term
// of the entry before it. It is stored as the name of an empty file in the log's directory. The log
// replaces the file before it writes a batch that could make the statement false. Releases that do
// not know the file delete it when they open the log, because its name ends with kCleanedSuffix.
//
// Threads: any; the functions that take a FileSystem block.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "common/ids.h"
#include "storage/files/file_system.h"

namespace garam::storage {

struct TermCheck {
  // Nothing if `name` is not the name of such a file.
  static std::optional<TermCheck> FromFileName(std::string_view name);
  // The check among the `names` of a directory. Nothing if a power loss has left several.
  static std::optional<TermCheck> Find(const std::vector<std::string>& names);

  std::string FileName() const;
  // Whether the batch at `batch_index` may have `batch_term`, after an entry of term `previous`.
  bool Allows(LogIndex batch_index, Term batch_term, Term previous) const;

  LogIndex index;
  Term term;

  friend bool operator==(const TermCheck&, const TermCheck&) = default;
};

// Neither function syncs the directory.
absl::Status RemoveTermChecks(FileSystem& fs, const std::string& dir);
absl::Status ReplaceTermCheck(FileSystem& fs, const std::string& dir, const TermCheck& check);

}  // namespace garam::storage
