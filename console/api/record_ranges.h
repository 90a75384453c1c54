// The offsets that a page, a live tail or a search has yet to read. They travel in a cursor that
// the caller sends back, so any broker can continue.
//
// Threads: one.
// Errors:  those of Input and of client::Client.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "console/api/route.h"

namespace garam::console {

struct RecordRanges {
  bool is_backward = false;  // From the newest record to the oldest.
  std::vector<browse::Range> ranges{};
};

// The partitions that could not be read during one request.
class PartitionFailures {
 public:
  explicit PartitionFailures(const browse::Topic& topic) : topic_(topic) {}

  // Returns the error instead if it concerns the whole request, as a missing right does.
  absl::Status Add(int32_t partition, const absl::Status& error);
  // False, with a failure added, if the partition has no leader or its leader has already failed.
  bool IsWorthReading(int32_t partition);
  bool Has(int32_t partition) const { return errors_.contains(partition); }
  // A list of PartitionFailure, with one item for each kind of error.
  boost::json::array Json() const;

 private:
  const browse::Topic& topic_;
  std::map<int32_t, absl::Status> errors_;
  std::set<int32_t> failed_leaders_;
};

// The topic in the path of the call. It also shortens the client's timeout to kReadTimeout.
absl::StatusOr<browse::Topic> TopicToRead(const Call& call);

// The member `partition` of `input`, which must exist in the topic.
absl::StatusOr<int32_t> PartitionIn(const Input& input, const browse::Topic& topic);

// The offsets that the call's partition, or each partition, has now.
absl::StatusOr<std::vector<browse::Range>> CurrentRanges(const Call& call,
                                                         const browse::Topic& topic,
                                                         PartitionFailures& failures);

// The ranges of the call's cursor, or else those that its start position selects.
absl::StatusOr<RecordRanges> RangesToRead(const Call& call, const browse::Topic& topic,
                                          PartitionFailures& failures);

// Null if there are no ranges.
boost::json::value RecordCursorJson(const browse::Topic& topic, const RecordRanges& ranges);

// Stops at the largest int64_t.
int64_t OffsetsIn(const std::vector<browse::Range>& ranges);

}  // namespace garam::console
