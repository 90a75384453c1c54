// The history file: one line for each completed call, each event of a share group, and each fault.
#pragma once

#include <fstream>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/experiment/history.h"
#include "tests/nemesis/share_checker.h"

namespace garam::experiment {

// Threads: any.
class Journal {
 public:
  explicit Journal(const std::string& path) : file_(path) {}

  void Add(std::string_view partition, const Call& call);
  void Add(std::string_view partition, const ShareEvent& event);
  void AddFault(std::string_view text);

 private:
  void Write(const std::string& line);

  std::mutex mutex_;
  std::ofstream file_;
};

struct PartitionHistory {
  std::vector<Call> calls;  // In the order in which they completed.
  std::vector<ShareEvent> share_events;
};

absl::StatusOr<std::map<std::string, PartitionHistory>> LoadJournal(const std::string& path);

}  // namespace garam::experiment
