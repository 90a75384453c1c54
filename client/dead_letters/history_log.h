// Reads and appends the entries of one dead-letter topic in the topic that stores all histories.
//
// Threads:   one.
// Ownership: the client must outlive the object.
// Errors:    those of client::Client.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "client/admin/cluster_view.h"
#include "client/browse/reader.h"
#include "client/core/client.h"
#include "client/dead_letters/history.h"

namespace garam::dead_letters {

// A compacted topic. Only its partition 0 is used.
inline constexpr std::string_view kHistoryTopic = admin::kDeadLetterHistoryTopic;

class HistoryLog {
 public:
  HistoryLog(client::Client& client, const browse::Topic& letters)
      : client_(client), subject_{letters.name, letters.id} {}

  // Applies the entries that have been appended since the last call. If the topic does not exist,
  // the history is empty. If it is read-only, the call applies the available entries and fails.
  absl::Status Read();
  // The same, but fails at once while the topic has no leader.
  absl::Status ReadIfAvailable();
  // Waits for up to a second while the topic has no leader, as after another sender has created it.
  absl::Status AwaitElection();
  // Appends `entries`, and reads up to them at least. Creates the topic if necessary. After an
  // error, some entries may have been appended.
  absl::Status Append(std::span<const Entry> entries);
  // Writes tombstones for some entries that are more than a day old, and whose letters or whose
  // topic have been deleted.
  absl::Status RemoveObsolete();

  const History& history() const { return history_; }
  // The offset after the last entry that has been read.
  int64_t end() const { return end_; }

 private:
  absl::Status LookUp();
  absl::Status ReadEntries();
  absl::Status Create();
  absl::Status CheckCleanupPolicy();
  absl::Status Write(std::span<const browse::Contents> records);
  void Apply(const browse::Record& record);
  std::vector<std::string> KeysOfDeletedLetters();
  absl::StatusOr<std::vector<std::string>> KeysOfDeletedTopics();

  client::Client& client_;
  const Subject subject_;
  std::optional<browse::Topic> topic_;
  bool is_policy_checked_ = false;
  History history_;
  int64_t end_ = 0;
  int64_t bytes_read_ = 0;
  int64_t old_before_ms_ = 0;
  std::map<Subject, std::set<std::string>> old_keys_;  // Of old entries that have no tombstone.
};

}  // namespace garam::dead_letters
