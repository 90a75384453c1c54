// The Garam cluster into which topics are restored or migrated. It creates them closed to
// producers, writes their records and their groups' offsets, and opens them. The cluster holds all
// state, so a later run can continue after any step (docs/design/backup.md#restoring-a-topic).
//
// Threads:   one.
// Ownership: the arguments of the constructor must outlive it.
// Errors:    those of Client, or errors with a hint.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/backup/meter.h"
#include "client/backup/record_sender.h"
#include "client/backup/requests.h"
#include "client/backup/topic.h"
#include "client/core/client.h"

namespace garam::backup {

struct DestinationOptions {
  Configs overrides{};                // They replace the source's topic configuration.
  std::optional<int32_t> replicas{};  // Replaces the source's replication factor.
  std::optional<int64_t> until_ms{};  // The time at which a restore ends the partitions.
  // The options that select and name the topics, in any form. Only a run with the same text takes
  // over the opening of the topics.
  std::string selection{};
  int64_t now_ms = 0;  // The wall time when the Destination is created.
};

// How the source's state compares with the one that an interrupted run has passed to Open.
enum class SourceChange : uint8_t {
  kNone,
  kChanged,
  kUnknown,  // A restore of release 0.2.0 has stored no state.
};

class Destination {
 public:
  Destination(client::Client& client, client::Network& network, Meter& meter,
              DestinationOptions options);

  const DestinationOptions& options() const { return options_; }
  client::Client& client() { return client_; }

  // Looks up `topics` in the cluster. The other methods take these topics, or some of them.
  absl::Status Inspect(const std::vector<Topic>& topics);
  bool Has(const Topic& topic) const { return existing_.contains(topic.name); }
  // Whether the topic exists and accepts producers.
  bool IsOpen(const Topic& topic) const;
  // The names of those of `topics` that are open, separated by commas.
  std::string ListOpen(const std::vector<Topic>& topics) const;
  // Whether an earlier run has copied everything and has opened only some of the topics.
  bool IsBeingOpened(const std::vector<Topic>& topics) const;
  // Whether a run with any selection has begun to open one of the topics, and has not finished.
  bool HasMarkOfAnyRun(const std::vector<Topic>& topics) const;
  // Compares `source_state` with that of the earlier run, if IsBeingOpened.
  SourceChange ChangeSinceOpening(const std::vector<Topic>& topics,
                                  std::string_view source_state) const;
  // The first partition of the existing `topics` that is missing, or ends before `ends`.
  absl::StatusOr<std::optional<client::TopicPartition>> FindShorter(
      const std::vector<Topic>& topics, const Positions& ends);

  // Creates the topics, or updates their partitions and configuration, and returns their log ends.
  // Fails before it changes anything if one of them exists and was not created for these records.
  absl::StatusOr<Positions> Prepare(const std::vector<Topic>& topics);
  // Whether the cluster compacts a prepared topic.
  bool Compacts(const Topic& topic) const;
  // Whether a prepared topic is tiered, but has remote.log.copy.disable.
  bool HasUploadsDisabled(const Topic& topic) const;
  // The time from which the retention of a prepared topic keeps all records.
  int64_t RetainedSinceMs(const Topic& topic) const;

  // Writes the chunks that `read` passes to its sink, and then advances the log start offsets.
  // Warns of records that are older than their topic's retention time.
  absl::Status Write(const std::vector<Topic>& topics,
                     absl::FunctionRef<absl::Status(ChunkSink)> read);

  // Commits the groups' offsets, and restores share groups. An offset past `ends` is lowered to it.
  // Fails first if a log ends before `ends`.
  absl::Status CommitGroups(const std::vector<Topic>& topics, const Positions& ends);

  // Opens the topics that are still closed, and waits until their leaders accept producers.
  // Then fails if one of `topics` has no copy.
  absl::Status Open(const std::vector<Topic>& topics, std::string_view source_state);

 private:
  // The topic's garam.restore.id if it is being restored from `topic`; otherwise empty.
  std::string OwnId(const Topic& topic) const;
  std::string OpeningId(const Topic& topic, std::string_view source_state = "") const;
  bool HasOpeningMark(const Topic& topic) const;
  std::string ConfigOf(const Topic& topic, const std::string& key) const;
  void WarnOfOldRecords(const Topic& topic, const Chunk& chunk);
  absl::Status CheckSupported();
  absl::Status CreateMissing(const std::vector<Topic>& topics);
  absl::Status CheckOwned(const Topic& topic) const;
  absl::Status Create(const Topic& topic, int32_t brokers);
  absl::Status AddPartitions(const Topic& topic);
  absl::Status UpdateConfigs(const Topic& topic);
  absl::Status SetId(const Topic& topic, std::optional<std::string> id);
  void AwaitOpen(RestoreParts probes);

  client::Client& client_;
  client::Network& network_;
  Meter& meter_;
  const DestinationOptions options_;
  const client::Time created_at_ = network_.Now();
  RecordSender sender_;
  std::map<std::string, TopicConfigs> existing_;
  // The configurations that the cluster has rejected: topic, key and value.
  std::set<std::tuple<std::string, std::string, std::string>> rejected_;
};

}  // namespace garam::backup
