// Makes and verifies backups (docs/backup.md).
//
// Threads: one.
// Errors:  those of Client, or errors with a hint. After an error, the location is still a valid
//          backup, and the next run continues it.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/location.h"
#include "client/backup/manifest.h"
#include "client/backup/meter.h"
#include "client/backup/source.h"
#include "client/core/client.h"

namespace garam::backup {

struct BackupOptions {
  Location location;
  TopicMatcher matches;
  int64_t now_ms = 0;                            // The wall time, which the manifest records.
  std::chrono::milliseconds transaction_wait{};  // For AwaitTransactions.
  // A stale source is accepted only if no run has finished in the location.
  Freshness freshness = Freshness::kCurrent;
};

// The result of one run.
struct Saved {
  std::vector<Topic> topics;
  size_t acls = 0;
  size_t users = 0;
};

// Adds the records that the backup does not have yet. Replaces its ACLs and users, if the source
// gives them.
absl::StatusOr<Saved> Backup(client::Client& client, client::Network& network,
                             const BackupOptions& options, Meter& meter);

// Reads and checks every record of a backup.
absl::StatusOr<Manifest> Verify(const Location& location, Meter& meter);

}  // namespace garam::backup
