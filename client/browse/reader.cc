#include "client/browse/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "client/browse/fetched_records.h"
#include "client/requests/fetch.h"
#include "client/requests/offsets.h"
#include "client/requests/topics.h"

namespace garam::browse {
namespace {

// The leader copies cached records on an event loop, which also serves producers.
constexpr int64_t kFetchBytesMax = 256 << 10;
constexpr int64_t kFetchBytesMin = 16 << 10;
// Keeps the response small when only a few offsets are wanted.
constexpr int64_t kFetchBytesPerOffset = 2 << 10;
// Lets ReadBatches decompress all that it has fetched, unless the ratio is extreme.
constexpr int64_t kWholeBatchesPlainBytesMax = 2 << 20;

int64_t FetchBytesFor(const Range& range, int64_t bytes_max) {
  const int64_t offsets = std::min(range.to - range.from, kFetchBytesMax);
  return std::max(std::min(bytes_max, offsets * kFetchBytesPerOffset), kFetchBytesMin);
}

// Kafka's text for KAFKA_STORAGE_ERROR names only the disk.
absl::Status ExplainedFetchError(const absl::Status& error, int64_t offset) {
  const kafka::ErrorCode code = client::CodeOf(error);
  if (code == kafka::ErrorCode::kKafkaStorageError) {
    return client::KafkaError(code, fmt::format("The leader cannot read offset {} from its disk or "
                                                "from the object store. Its log has the cause.",
                                                offset));
  }
  if (error != client::NoRecordsAt(offset)) return error;
  return client::KafkaError(
      code,
      fmt::format("The leader has not returned offset {} yet. It may still be downloading it.",
                  offset));
}

absl::StatusOr<client::FetchedPartition> FetchStartOf(client::Client& client, const Topic& topic,
                                                      const Range& range, int64_t bytes_max,
                                                      client::Isolation isolation) {
  const auto bytes = static_cast<int32_t>(std::min(bytes_max, kFetchBytesMax));
  absl::StatusOr<client::FetchedPartition> fetched = client::FetchPartition(
      client, {topic.name, range.partition}, {topic.id, range.from},
      {.isolation = isolation, .bytes_max = bytes, .partition_bytes_max = bytes});
  if (!fetched.ok()) return ExplainedFetchError(fetched.status(), range.from);
  return fetched;
}

struct FetchedBatches {
  Bytes bytes{};
  std::optional<std::vector<client::AbortedStart>> aborted{};  // See Fetched.
  int64_t log_start_offset = 0;
};

// Only a read_committed response lists the aborted transactions, and only a read_uncommitted one
// has the records after the last stable offset.
absl::StatusOr<FetchedBatches> FetchOnce(client::Client& client, const Topic& topic,
                                         const Range& range, int64_t bytes_max) {
  ASSIGN_OR_RETURN(client::FetchedPartition data, FetchStartOf(client, topic, range, bytes_max,
                                                               client::Isolation::kReadCommitted));
  FetchedBatches batches{.aborted = std::move(data.aborted)};
  if (range.from >= data.last_stable_offset && range.from < data.high_watermark) {
    ASSIGN_OR_RETURN(data, FetchStartOf(client, topic, range, FetchBytesFor(range, bytes_max),
                                        client::Isolation::kReadUncommitted));
    batches.aborted.reset();
  }
  batches.bytes = std::move(data.batches);
  batches.log_start_offset = data.log_start_offset;
  return batches;
}

absl::StatusOr<int64_t> OffsetAt(client::Client& client, const Topic& topic, int32_t partition,
                                 int64_t time) {
  const client::TopicPartition each{topic.name, partition};
  return client::ListOffsets(client, {each}, time).at(each);
}

// Returns no batches only at the end of the partition. A new leader answers a fetch before it knows
// its high watermark, but not ListOffsets.
absl::StatusOr<FetchedBatches> FetchBatches(client::Client& client, const Topic& topic,
                                            const Range& range, int64_t bytes_max) {
  ASSIGN_OR_RETURN(FetchedBatches batches, FetchOnce(client, topic, range, bytes_max));
  if (!batches.bytes.empty()) return batches;
  ASSIGN_OR_RETURN(const int64_t end, OffsetAt(client, topic, range.partition, client::kLatest));
  if (range.from >= end) return batches;
  ASSIGN_OR_RETURN(batches, FetchOnce(client, topic, range, bytes_max));
  if (batches.bytes.empty()) return client::NoRecordsAt(range.from);
  return batches;
}

absl::StatusOr<Visited> FetchAndVisit(client::Client& client, const Topic& topic,
                                      const Range& range, int64_t bytes_max, Visitor visit) {
  ASSIGN_OR_RETURN(FetchedBatches batches,
                   FetchBatches(client, topic, range, FetchBytesFor(range, bytes_max)));
  const Fetched fetched{batches.bytes.view(), std::move(batches.aborted), topic.limits};
  ASSIGN_OR_RETURN(Visited visited, VisitFetched(fetched, range, bytes_max, visit));
  visited.plain_bytes = std::max<int64_t>(visited.plain_bytes, std::ssize(fetched.batches));
  return visited;
}

// Advances past the offsets of `range` that are before the start of the log.
absl::StatusOr<Visited> SkipDeletedOffsets(client::Client& client, const Topic& topic,
                                           const Range& range) {
  ASSIGN_OR_RETURN(const int64_t start,
                   OffsetAt(client, topic, range.partition, client::kEarliest));
  return Visited{.next = std::clamp(start, range.from, range.to)};
}

}  // namespace

absl::StatusOr<Topic> FindTopic(client::Client& client, const std::string& name) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata,
                   client::LookUpTopic(client, name, /*may_create=*/false));
  const auto& found = metadata.topics.front();
  Topic topic{name, found.topic_id, static_cast<int32_t>(found.partitions.size())};
  topic.leaders.assign(found.partitions.size(), -1);
  for (const auto& partition : found.partitions) {
    const auto index = static_cast<size_t>(partition.partition_index);
    if (index < topic.leaders.size()) topic.leaders[index] = partition.leader_id;
  }
  return topic;
}

absl::StatusOr<Progress> ReadRange(client::Client& client, const Topic& topic, const Range& range,
                                   int64_t bytes_max, Visitor visit) {
  Progress progress{.next = std::min(std::max<int64_t>(range.from, 0), range.to)};
  while (progress.next < range.to) {
    const Range rest{range.partition, progress.next, range.to};
    absl::StatusOr<Visited> visited =
        FetchAndVisit(client, topic, rest, bytes_max - progress.bytes, visit);
    if (client::CodeOf(visited.status()) == kafka::ErrorCode::kOffsetOutOfRange) {
      visited = SkipDeletedOffsets(client, topic, rest);
    }
    RETURN_IF_ERROR(visited.status());
    progress.is_at_end = visited->next == progress.next;
    progress.next = visited->next;
    progress.bytes += visited->plain_bytes;
    if (progress.is_at_end || visited->is_stopped) break;
    if (progress.bytes > 0 && progress.bytes >= bytes_max) break;
  }
  return progress;
}

absl::StatusOr<int64_t> ReadBatches(client::Client& client, const Topic& topic, int32_t partition,
                                    int64_t offset, int64_t bytes_max,
                                    absl::FunctionRef<bool(int64_t base_offset)> wants_all,
                                    Visitor visit) {
  Range range{partition, offset, INT64_MAX};
  absl::StatusOr<FetchedBatches> batches = FetchBatches(client, topic, range, bytes_max);
  if (client::CodeOf(batches.status()) == kafka::ErrorCode::kOffsetOutOfRange) {
    ASSIGN_OR_RETURN(const Visited skipped, SkipDeletedOffsets(client, topic, range));
    return skipped.next;
  }
  RETURN_IF_ERROR(batches.status());
  if (batches->bytes.size() < RecordBatchView::kHeaderBytes) return offset;
  if (wants_all(RecordBatchView(batches->bytes.data()).base_offset().value())) {
    range.from = std::min(offset, batches->log_start_offset);
  } else {
    range.to = offset + 1;
  }
  const Fetched fetched{batches->bytes.view(), std::move(batches->aborted), topic.limits,
                        /*keeps_compressed=*/true};
  ASSIGN_OR_RETURN(const Visited visited,
                   VisitFetched(fetched, range, kWholeBatchesPlainBytesMax, visit));
  return std::max(visited.next, offset);
}

absl::StatusOr<std::optional<Record>> ReadRecord(client::Client& client, const Topic& topic,
                                                 int32_t partition, int64_t offset) {
  std::optional<Record> found;
  if (offset < 0 || offset == INT64_MAX) return found;
  const auto keep = [&found](const Record& record) {
    found = record;
    return false;
  };
  RETURN_IF_ERROR(ReadRange(client, topic, {partition, offset, offset + 1}, 1, keep).status());
  return found;
}

}  // namespace garam::browse
