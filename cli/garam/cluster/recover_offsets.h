// Finds and resets the committed offsets that a recovery has left beyond the end of a log. A group
// that keeps such an offset skips the next records, or resets its position.
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::cli {

struct OffsetBeyondEnd {
  std::string group;
  client::TopicPartition partition;
  int64_t committed = 0;
  int64_t end = 0;
  int32_t leader_epoch = -1;  // The epoch that was committed with the offset.
  std::string metadata{};
  bool is_share = false;

  // The shell command that moves the group's offset to `end`.
  std::string ResetCommand() const;
};

struct TruncatedOffsets {
  std::vector<OffsetBeyondEnd> beyond_end;
  // Offsets without a leader epoch, once for each truncation (`end`) below them. Their groups skip
  // records only if they committed before that truncation, which is unknown.
  std::vector<OffsetBeyondEnd> past_truncation;
};

// Waits until no open transaction has an offset for a partition that was recovered. Such an offset
// cannot be read yet, and may lie beyond the end.
absl::Status AwaitPendingOffsets(client::Client& client,
                                 const std::map<client::TopicPartition, int32_t>& leader_epochs);

// `leader_epochs` has the partitions to check. `recovered_ends` has the end offsets from which some
// of them have just restarted; producers may have extended those logs since.
absl::StatusOr<TruncatedOffsets> FindTruncatedOffsets(
    client::Client& client, const std::map<client::TopicPartition, int32_t>& leader_epochs,
    const std::map<client::TopicPartition, int64_t>& recovered_ends);

// Moves a consumer group's offset to `end`. Fails while the group has members.
absl::Status ResetOffsetToEnd(client::Client& client, const OffsetBeyondEnd& offset);

}  // namespace garam::cli
