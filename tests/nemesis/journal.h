// The history file: one line for each completed call, and one for each fault.
#pragma once

#include <fstream>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/experiment/history.h"

namespace garam::experiment {

// Threads: any.
class Journal {
 public:
  explicit Journal(const std::string& path) : file_(path) {}

  void Add(std::string_view partition, const Call& call);
  void AddFault(std::string_view text);

 private:
  void Write(const std::string& line);

  std::mutex mutex_;
  std::ofstream file_;
};

// Returns the calls by partition, in the order in which they completed.
absl::StatusOr<std::map<std::string, std::vector<Call>>> LoadJournal(const std::string& path);

}  // namespace garam::experiment
