// The routes for records, and the handlers that read or produce a single record.
#include <fmt/format.h>

#include "client/admin/key_partition.h"
#include "client/browse/writer.h"
#include "client/core/hint.h"
#include "common/clock.h"
#include "console/api/record_encoding.h"
#include "console/api/record_json.h"
#include "console/api/record_lists.h"
#include "console/api/record_ranges.h"
#include "console/api/record_renderer.h"
#include "console/api/route.h"

namespace garam::console {
namespace {

absl::StatusOr<browse::Record> RecordInPath(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, TopicToRead(call));
  ASSIGN_OR_RETURN(const int32_t partition, PartitionIn(call.input, topic));
  ASSIGN_OR_RETURN(const int64_t offset, call.input.Required<int64_t>("offset"));
  ASSIGN_OR_RETURN(std::optional<browse::Record> record,
                   browse::ReadRecord(call.client, topic, partition, offset));
  if (record) return *std::move(record);
  return client::WithHint(absl::NotFoundError(fmt::format("{}-{} has no record at offset {}.",
                                                          topic.name, partition, offset)),
                          "Retention or compaction may have removed it.");
}

Result GetSingleRecord(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Record record, RecordInPath(call));
  ASSIGN_OR_RETURN(const std::string topic, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const schemas::RecordFormats formats, FormatsIn(call.input));
  return RecordRenderer(call, topic, formats).Json(record, kShownBytesMax);
}

Result CorrectSingleRecord(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Record record, RecordInPath(call));
  ASSIGN_OR_RETURN(const std::string topic, call.input.Required<std::string>("topic"));
  return CorrectedPart(call, topic, record.contents);
}

Result GetRecordBytes(const Call& call) {
  ASSIGN_OR_RETURN(const std::string part, call.input.Required<std::string>("part"));
  if (part != "key" && part != "value" && part != "header") {
    return call.input.Invalid("part", "key, value or header");
  }
  ASSIGN_OR_RETURN(const browse::Record record, RecordInPath(call));
  if (record.is_too_large) {
    return client::WithHint(absl::FailedPreconditionError("The record is too large."),
                            "Read it with garam consume.");
  }
  const browse::Contents& contents = record.contents;
  const std::optional<std::string>* bytes = part == "key" ? &contents.key : &contents.value;
  if (part == "header") {
    ASSIGN_OR_RETURN(const int32_t index, call.input.Required<int32_t>("index"));
    if (index < 0 || static_cast<size_t>(index) >= contents.headers.size()) {
      return call.input.Invalid("index", "the position of one of the record's headers");
    }
    bytes = &contents.headers[static_cast<size_t>(index)].value;
  }
  boost::json::object json;
  json["bytes"] = nullptr;
  if (*bytes) json["bytes"] = Base64Json(**bytes, browse::kRecordBytesMax);
  return json;
}

Result CreateRecordProducer(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Producer producer, browse::NewIdempotentProducer(call.client));
  return boost::json::object{{"producer_id", Exact(producer.stamp.id)}};
}

absl::StatusOr<browse::Producer> RecordProducerOf(const Call& call) {
  if (!call.input.Has("producer_id")) return browse::NewIdempotentProducer(call.client);
  ASSIGN_OR_RETURN(const int64_t id, call.input.Required<int64_t>("producer_id"));
  if (id < 0) return call.input.Invalid("producer_id", "at least 0");
  return browse::Producer{.stamp = {.id = id, .epoch = 0, .sequence = 0}};
}

// A repeated request must choose the same partition, because each one detects its own duplicates.
absl::StatusOr<int32_t> PartitionToProduceTo(const Input& input, const browse::Topic& topic,
                                             const std::optional<std::string>& key,
                                             int64_t producer_id) {
  if (input.Has("partition")) return PartitionIn(input, topic);
  ASSIGN_OR_RETURN(const std::string partitioner, input.Or<std::string>("partitioner", "java"));
  if (partitioner != "java" && partitioner != "librdkafka") {
    return input.Invalid("partitioner", "java or librdkafka");
  }
  if (!key) return static_cast<int32_t>(producer_id % topic.partitions);
  return partitioner == "java" ? admin::JavaPartitionOfKey(*key, topic.partitions)
                               : admin::LibrdkafkaPartitionOfKey(*key, topic.partitions);
}

Result ProduceSingleRecord(const Call& call) {
  ASSIGN_OR_RETURN(const std::string name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const browse::Contents contents, ContentsFromJson(call.input));
  ASSIGN_OR_RETURN(const browse::Topic topic, browse::FindTopic(call.client, name));
  ASSIGN_OR_RETURN(const browse::Producer producer, RecordProducerOf(call));
  ASSIGN_OR_RETURN(const int32_t partition,
                   PartitionToProduceTo(call.input, topic, contents.key, producer.stamp.id));
  const absl::StatusOr<int64_t> offset = browse::Produce(
      call.client, topic, partition, {&contents, 1}, SystemClock().WallMs(), producer);
  if (kafka::IsRetriable(client::CodeOf(offset.status()))) {
    return client::WithHint(
        offset.status(),
        fmt::format("The record may have been written. Repeating the request with producer_id {} "
                    "does not write it twice.",
                    producer.stamp.id));
  }
  RETURN_IF_ERROR(offset.status());
  return boost::json::object{{"partition", partition}, {"offset", Exact(*offset)}};
}

}  // namespace

std::vector<Route> RecordRoutes() {
  using enum ConsoleMode;
  // The reads that take a cursor use POST, because a cursor grows with the number of partitions.
  return {
      {"POST", "/topics/{topic}/records/page", kReadOnly, ReadRecordPage},
      {"POST", "/topics/{topic}/records/tail", kReadOnly, TailRecords},
      {"POST", "/topics/{topic}/records/search-tail", kReadOnly, TailMatchingRecords,
       /*is_scan=*/true},
      {"POST", "/topics/{topic}/records/search", kReadOnly, SearchRecords, /*is_scan=*/true},
      {"GET", "/topics/{topic}/partitions/{partition}/records/{offset}", kReadOnly,
       GetSingleRecord},
      {"GET", "/topics/{topic}/partitions/{partition}/records/{offset}/bytes", kReadOnly,
       GetRecordBytes, /*is_scan=*/true},
      {"POST", "/topics/{topic}/partitions/{partition}/records/{offset}/correct", kReadWrite,
       CorrectSingleRecord},
      {"GET", "/topics/{topic}/subjects", kReadWrite, ListSchemaSubjects},
      {"POST", "/topics/{topic}/records/encode", kReadWrite, EncodeRecordPart},
      {"POST", "/producer-ids", kReadWrite, CreateRecordProducer},
      {"POST", "/topics/{topic}/records", kReadWrite, ProduceSingleRecord},
  };
}

}  // namespace garam::console
