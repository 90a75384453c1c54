// Copies topics from a running cluster into a Garam cluster (docs/migration.md).
//
// Threads:   one.
// Ownership: the arguments of the constructor must outlive it.
// Errors:    those of Client, or errors with a hint. After an error, the topics stay closed to
//            producers, and a run with the same options continues.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/backup/destination.h"
#include "client/backup/meter.h"
#include "client/backup/source.h"
#include "client/core/client.h"

namespace garam::backup {

struct CutOverOptions {
  // The time for which the source's log ends and group offsets must stay the same.
  std::chrono::milliseconds quiet_period{};
  bool is_forced = false;  // Do not check that the producers and consumers have stopped.
  bool with_groups = true;
  std::chrono::milliseconds transaction_wait{};  // For AwaitTransactions, if it is forced.
  bool checks_keys = true;                       // See CheckNoDeletedKeys.
};

class Migration {
 public:
  Migration(client::Client& source, client::Network& network, TopicMatcher matches,
            Destination& destination, Meter& meter)
      : source_(source, std::move(matches), meter),
        network_(network),
        destination_(destination),
        meter_(meter) {}

  // Copies new records, partitions, topics and configurations until another process has opened all
  // topics. Calls `caught_up` after the first complete pass. From then on, it waits for a cluster
  // that is unavailable. Fails if a topic that it has not copied is open but incomplete.
  absl::Status Follow(absl::FunctionRef<void()> caught_up);

  // Copies the last records and the groups' offsets, opens the topics and returns them.
  absl::StatusOr<std::vector<Topic>> CutOver(const CutOverOptions& options);

 private:
  enum class Pass { kAllTopics, kChangedTopics };

  absl::Status CheckListed(const std::vector<Topic>& listed);
  // The topics whose ends differ from their copies', and the next few of the others.
  absl::StatusOr<std::vector<Topic>> SelectChanged(std::vector<Topic> listed);
  // Moves the topics that this process has copied and a cut-over has opened to opened_. Returns
  // whether one of them was not there yet.
  bool RemoveOpened(std::vector<Topic>& topics);
  // Whether this process has copied some of `listed`, and a cut-over has opened all of those.
  bool HasOpenedAll(const std::vector<Topic>& listed) const;
  // Fails if one of these open topics, which this process has not copied, lacks records.
  absl::Status CheckOpenedElsewhere(const std::vector<Topic>& topics);
  // Both return false if there is nothing left to follow.
  absl::StatusOr<bool> FollowOnce(Pass pass);
  absl::StatusOr<bool> CopyFollowed(std::vector<Topic>& topics);
  std::chrono::milliseconds FollowInterval() const;
  // Prepares the copies and returns their ends. Stores the source's offsets in `topics`.
  absl::StatusOr<Positions> FindPositions(std::vector<Topic>& topics);
  absl::Status CopyRecords(std::vector<Topic>& topics, const CutOverOptions& options = {});
  absl::Status CopyLastRecords(std::vector<Topic>& topics, const CutOverOptions& options);
  // Whether an interrupted cut-over has opened some of the topics, so that only the others are
  // left.
  absl::StatusOr<bool> ResumesOpening(std::vector<Topic>& topics, const CutOverOptions& options);
  absl::Status CheckKeys(const std::vector<Topic>& topics);
  absl::Status CheckRetained(const std::vector<Topic>& topics);
  absl::Status CheckNoMembers(const std::vector<Topic>& topics);
  absl::Status CheckQuiet(const std::vector<Topic>& copied, std::chrono::milliseconds period);

  Source source_;
  client::Network& network_;
  Destination& destination_;
  Meter& meter_;
  // How far this process has copied each topic. The destination's log ends decide where to
  // continue, and these positions add the source's leader epochs.
  std::map<std::string, std::vector<Position>> copied_;
  // The topics of copied_ that a cut-over has opened, with the ids that they had in the source.
  std::map<std::string, Uuid> opened_;
  // The topics that were compacted while no process followed them, until their keys are checked.
  std::set<std::string> paused_;
  size_t next_refreshed_ = 0;  // The index at which SelectChanged continues.
};

}  // namespace garam::backup
