// Writes the dead letters of one shard's share partitions (ShareBackend::WriteDeadLetters). An
// attempt finds the topic, waits for memory, reads the records, builds one batch on the pool, and
// sends it to the leader of the dead-letter partition.
//
// Threads:   the shard's executor. `done` runs there, once, and never before Write has returned.
// Ownership: it must outlive the attempts in progress, and so must the objects that Env refers to.
// Errors:    the message names the dead-letter topic and the cause.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "broker/share/cluster/dead_letter_batch.h"
#include "broker/share/cluster/dead_letter_topics.h"
#include "broker/share/cluster/letter_admission.h"
#include "broker/share/cluster/share_caller.h"
#include "broker/share/share_backend.h"
#include "common/metrics/metrics.h"

namespace garam {

// All shards share them.
struct DeadLetterCounters {
  Counter written;
  Counter unreadable;  // See LetterBatch.
  Counter too_large;
  Counter failed_attempts;

  void CollectMetrics(MetricSink& sink) const;
};

class DeadLetterWriter {
 public:
  struct Env {
    Executor& executor;
    BlockingPool& heavy_pool;
    const Clock& clock;
    DeadLetterTopics& topics;
    ShareCaller& caller;
    DeadLetterCounters& counters;
    size_t bytes_max = 0;  // For the attempts in progress.
  };

  explicit DeadLetterWriter(const Env& env);

  void Write(const std::string& group, std::shared_ptr<const ShareSettings> settings,
             std::shared_ptr<Partition> source, std::vector<DeliveryRange> ranges,
             ShareBackend::LettersDone done);

 private:
  struct Attempt;
  using AttemptPtr = std::unique_ptr<Attempt>;

  void Admit(AttemptPtr attempt);
  void FindLogStart(AttemptPtr attempt);
  void ReadRecords(AttemptPtr attempt, Offset log_start);
  void Build(AttemptPtr attempt);
  void Append(AttemptPtr attempt, LetterBatch batch);
  void Count(const Attempt& attempt, const LetterBatch& batch);
  void FailAtDestination(AttemptPtr attempt, const absl::Status& cause);
  void Finish(AttemptPtr attempt, absl::StatusOr<Offset> result);

  const Env env_;
  LetterAdmission admission_;
  MonoTime next_warning_{};
};

}  // namespace garam
