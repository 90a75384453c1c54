// Reads the records below a partition's local log start offset (broker/partition/tiering/).
//
// Threads: the partition's shard. A callback may run before its call returns.
// Errors:  kStorage, whose cause is in the broker's log. A search can also fail with kTimedOut, and
//          its retry then finds what has been downloaded meanwhile.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/partition.h"

namespace garam {

struct RemoteFound {
  std::optional<Bytes> batch{};
  bool has_record = false;  // Only for EstimateTimestamp.
  int64_t timestamp_ms = -1;
  Offset searched_until{};  // The search has covered the offsets below this one.
};

class RemoteReads {
 public:
  using SearchDone = absl::AnyInvocable<void(absl::StatusOr<RemoteFound>) &&>;

  virtual ~RemoteReads() = default;

  // These two do not wait: a miss starts a download. `end` is where the isolation level ends.
  virtual ReadForecast Forecast(const ReadSpec& spec, Offset end) = 0;
  // Adds the records that are in memory to `result`.
  virtual absl::Status Read(const ReadSpec& spec, Offset end, ReadResult& result) = 0;

  // Gives the first batch from `from` on whose largest timestamp is at least `timestamp_ms`.
  virtual void FindBatch(int64_t timestamp_ms, Offset from, SearchDone done) = 0;
  // Gives the largest timestamp of the batches from `from` on, and no batch. It omits the segments
  // that are entirely local.
  virtual void FindMaxTimestamp(Offset from, SearchDone done) = 0;
  // Gives the first timestamp of the block that has the next data record, without downloading the
  // block. It waits only briefly, because a scrape of the metrics waits for it.
  virtual void EstimateTimestamp(Offset from, SearchDone done) = 0;
};

}  // namespace garam
