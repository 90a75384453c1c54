// The history of one partition: the requests that clients sent, and their results.
//
// Times are nanoseconds of NowNs(). A call starts before its request is sent, and ends when the
// response arrives or the client abandons the request.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace garam::experiment {

// The number of a record whose content is corrupt.
inline constexpr int64_t kCorrupt = -1;
// The error code of a call that got no response.
inline constexpr int16_t kNoResponse = -2;

// Records of one leader epoch with consecutive offsets and consecutive numbers.
struct Run {
  int64_t offset = -1;
  int32_t epoch = -1;
  int64_t first = kCorrupt;
  int64_t count = 1;
};

// Appends `run`, or extends the last run if `run` continues it.
void Append(std::vector<Run>& runs, const Run& run);

// Returns the runs in the complete batches of a fetch response's `records`, and advances
// `next_offset` past those batches.
std::vector<Run> TakeRuns(std::string_view records, int64_t& next_offset);

struct Call {
  enum class Kind {
    kWrite,      // One batch.
    kWriteOnce,  // One batch of an idempotent producer, which is stored only once.
    kRead,       // A fetch.
    kEnd,        // ListOffsets for the end of the log.
    kFinal,      // One broker's whole log, after all producers have stopped.
  };

  Kind kind = Kind::kWrite;
  int32_t client = -1;
  int32_t broker = -1;
  int32_t epoch = -1;  // The leader epoch that the client knew when it sent the request.
  int64_t start_ns = 0;
  int64_t end_ns = 0;
  int16_t error = 0;    // Kafka's code.
  int64_t offset = -1;  // Where a read begins.
  int64_t high = -1;    // The high watermark in the response.
  // The records that were read, or the single run that was written, with its assigned offset.
  std::vector<Run> runs;

  bool is_write() const { return kind == Kind::kWrite || kind == Kind::kWriteOnce; }
  bool is_acknowledged() const { return is_write() && error == 0; }
};

}  // namespace garam::experiment
