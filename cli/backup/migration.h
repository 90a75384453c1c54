// Copies topics from a running cluster into a Garam cluster (docs/migration.md).
//
// Threads:   one.
// Ownership: the arguments of the constructor must outlive it.
// Errors:    those of Client, or errors with a hint. After an error, the topics stay closed to
//            producers, and a run with the same options continues.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "cli/backup/destination.h"
#include "cli/backup/meter.h"
#include "cli/backup/source.h"
#include "cli/client/client.h"

namespace garam::backup {

struct CutOverOptions {
  // The time for which the source's log ends and group offsets must stay the same.
  std::chrono::milliseconds quiet_period{};
  bool is_forced = false;  // Do not check that the producers and consumers have stopped.
  bool with_groups = true;
};

class Migration {
 public:
  Migration(client::Client& source, client::Network& network, TopicMatcher matches,
            Destination& destination, Meter& meter)
      : source_(source),
        network_(network),
        matches_(std::move(matches)),
        destination_(destination),
        meter_(meter) {}

  // Copies new records, partitions, topics and configurations until another process has opened all
  // topics. Calls `caught_up` after the first complete pass. From then on, it waits for a cluster
  // that is unavailable.
  absl::Status Follow(absl::FunctionRef<void()> caught_up);

  // Copies the last records and the groups' offsets, opens the topics and returns them.
  absl::StatusOr<std::vector<Topic>> CutOver(const CutOverOptions& options);

 private:
  absl::StatusOr<std::vector<Topic>> InspectTopics();
  // Returns false if there is nothing left to follow.
  absl::StatusOr<bool> FollowOnce();
  // Copies the records up to the partitions' current ends, which it stores in `topics`.
  absl::Status CopyRecords(std::vector<Topic>& topics);
  absl::Status CheckNoMembers(const std::vector<Topic>& topics);
  absl::Status CheckQuiet(const std::vector<Topic>& copied, std::chrono::milliseconds period);

  client::Client& source_;
  client::Network& network_;
  const TopicMatcher matches_;
  Destination& destination_;
  Meter& meter_;
  // How far this process has copied each topic. The destination's log ends decide where to
  // continue, and these positions add the source's leader epochs.
  std::map<std::string, std::vector<Position>> copied_;
};

}  // namespace garam::backup
