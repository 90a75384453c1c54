// Restores a backup, or the contents of a tiered cluster's object store, into a Garam cluster
// (docs/backup.md).
//
// Threads: one.
// Errors:  those of Client, or errors with a hint. After an error, the topics stay closed to
//          producers, and a run with the same options continues.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/destination.h"
#include "client/backup/location.h"
#include "client/backup/manifest.h"
#include "client/backup/meter.h"
#include "client/backup/source.h"
#include "client/requests/users.h"
#include "security/acl.h"

namespace garam::backup {

// The source of a restore.
struct RestoreSource {
  std::string name;  // For messages.
  Manifest manifest;
  // Passes the chunks of the manifest's topics that the filter accepts to the sink.
  std::function<absl::Status(const Manifest&, ChunkFilter, ChunkSink)> read;
};

// Reads the backup's manifest.
absl::StatusOr<RestoreSource> OpenBackup(const Location& location);

struct RestoreOptions {
  TopicMatcher matches;       // Gets the names in the backup.
  bool is_selective = false;  // Only some topics were asked for.
  std::map<std::string, std::string> renames{};
  bool with_groups = true;
  bool allows_incomplete = false;  // Also restore topics whose first backup has not finished.
};

// Returns the restored topics, with their new names.
absl::StatusOr<std::vector<Topic>> Restore(const RestoreSource& source,
                                           const RestoreOptions& options, Destination& destination,
                                           Meter& meter);

struct RestoredSecurity {
  std::vector<Acl> acls;  // For the restored topics and groups, as PlanAcls decides.
  std::vector<client::User> users;
};

// Changes nothing.
absl::StatusOr<RestoredSecurity> ReadRestoredSecurity(const RestoreSource& source,
                                                      const RestoreOptions& options, Meter& meter);

}  // namespace garam::backup
