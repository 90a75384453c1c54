// The parts of garam backup and garam restore that concern object stores.
//
// Threads: one.
// Errors:  each has a hint.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"
#include "client/backup/location.h"
#include "client/backup/meter.h"
#include "client/backup/tiered/stored_cluster.h"

namespace garam::cli {

// Such as 2030-01-31T03:00:00Z.
std::string SavedTimeText(int64_t time_ms);

// A URL is an object store, with the settings in the AWS variables. Other text is a directory.
absl::StatusOr<backup::Location> OpenLocation(const std::string& text);

// Returns nothing if `location` is to be read as a backup. Fails if it has several clusters, and
// unless the options allow it, if objects are missing.
absl::StatusOr<std::optional<backup::StoredCluster>> OpenIfTiered(
    Session& session, const backup::Location& location, const backup::RestoreOptions& options,
    backup::Meter& meter);

// Warns of everything that a restore from `cluster` lacks, and returns the same as JSON fields.
boost::json::object ReportMissing(const backup::StoredCluster& cluster, int64_t now_ms,
                                  backup::Meter& meter);

// Fails if the store had, or should have had, selected records that were not restored.
absl::Status CheckAllRestored(const backup::StoredCluster& cluster,
                              const backup::RestoreOptions& options);

}  // namespace garam::cli
