// The records that one fetch response acquired in one partition, and their acknowledgements.
//
// Threads: one at a time. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/core/network.h"
#include "common/bytes.h"
#include "common/records/record_cursor.h"
#include "common/uuid.h"
#include "proto/kafka/share_fetch.h"

namespace garam::client {

// The numbers are those of the protocol.
enum class AcknowledgeType : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

struct AcknowledgedRange {
  int64_t first = 0;
  int64_t last = 0;
  AcknowledgeType type = AcknowledgeType::kAccept;

  friend bool operator==(const AcknowledgedRange&, const AcknowledgedRange&) = default;
};

struct SharePartitionId {
  TopicId topic_id{};
  int32_t partition = 0;

  friend auto operator<=>(const SharePartitionId&, const SharePartitionId&) = default;
};

// Identifies one request of a share consumer.
struct ShareCall {
  int32_t broker = -1;
  int64_t session = 0;  // Counts the consumer's sessions with that broker.
  Time sent{};
  Time ended{};
};

// Valid only during the call that receives it.
struct ShareRecord {
  int64_t offset;
  int16_t delivery_count;
  const RecordBatchView& batch;
  const RecordFields& fields;

  // The names and values of the headers.
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> Headers() const;
};

struct ShareDelivery {
  // Calls `visit` for each acquired record in offset order, until it returns false. Acknowledges
  // the acquired offsets that it passes without finding a record, such as transaction markers, as
  // gaps. Call it once. kCorruptRecord for a damaged batch, and the errors of Decompressor.
  absl::Status ForEach(absl::FunctionRef<bool(const ShareRecord&)> visit);

  // Call it from `visit`. A record without an acknowledgement stays locked until its lock expires
  // or the consumer closes.
  void Acknowledge(const ShareRecord& record, AcknowledgeType type) {
    Add({record.offset, record.offset, type});
  }
  // Appends to `acknowledged`. `range` must be above all earlier ones.
  void Add(const AcknowledgedRange& range);

  std::string topic{};
  SharePartitionId id{};
  ShareCall call{};
  Bytes batches{};
  bool checks_crcs = true;
  std::vector<kafka::ShareFetchResponse::AcquiredRecords> acquired{};  // Ascending.
  std::vector<AcknowledgedRange> acknowledged{};
};

}  // namespace garam::client
