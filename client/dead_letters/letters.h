// Reads dead letters in bounded steps. Markers and the records of aborted or open transactions are
// not letters.
//
// Threads: one.
// Errors:  those of client::Client.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/core/client.h"
#include "client/dead_letters/conventions.h"
#include "client/dead_letters/history.h"

namespace garam::dead_letters {

// See causes.h. Both texts are empty for a letter whose headers describe no failure.
struct Cause {
  std::string id;  // Depends only on the two texts.
  std::string exception;
  std::string message;  // Normalized.
};

struct Letter {
  browse::Record record;
  Failure failure;
  Cause cause;
  Stamp stamp = kAnyStamp;

  LetterId id() const { return {record.partition, record.offset}; }
};

// Unlike browse::FindTopic, fails at once with kNotFound if the topic does not exist.
absl::StatusOr<browse::Topic> FindTopicOnce(client::Client& client, const std::string& name);

// Fails if the partition had no leader when the topic was looked up. A request would wait for one.
absl::Status CheckLeader(const browse::Topic& topic, int32_t partition);

// Sorts `ranges`, joins those that touch or overlap, and removes empty ones.
std::vector<browse::Range> JoinRanges(std::vector<browse::Range> ranges);

std::vector<browse::Range> RangesOf(const std::vector<LetterId>& letters);
int64_t OffsetsIn(const std::vector<browse::Range>& ranges);

// The offsets at which a topic has letters now.
struct Extent {
  std::vector<browse::Range> ranges;            // Sorted. None is empty.
  std::map<int32_t, absl::Status> unavailable;  // The partitions that `ranges` leaves out.
};

// Leaves out the letters before `from`. Fails if no partition is available.
absl::StatusOr<Extent> ReadExtent(client::Client& client, const browse::Topic& topic,
                                  LetterId from = {});

// The same for sending: a read-only partition counts as unavailable.
absl::StatusOr<Extent> ReadCompleteExtent(client::Client& client, const browse::Topic& topic);

// Returns false to end the step after this letter.
using LetterVisitor = absl::FunctionRef<bool(const Letter& letter)>;

// Visits the letters at the front of `ranges`, and removes the offsets that it has read from
// `ranges`. A step reads at most about 8 MiB, 10,000 records or 100 ranges. It fails if a
// read-only partition ends before its range.
absl::Status ReadStep(client::Client& client, const browse::Topic& topic,
                      std::vector<browse::Range>& ranges, LetterVisitor visit);

// Fails if the contents of `record` were too large to be read.
absl::Status CheckWhole(const browse::Record& record);

// A kNotFound error.
absl::Status NoLetter(const browse::Topic& topic, LetterId id);

// Fails with NoLetter if there is none at `id`.
absl::StatusOr<Letter> ReadLetter(client::Client& client, const browse::Topic& topic, LetterId id);

}  // namespace garam::dead_letters
