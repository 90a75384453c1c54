// The routes that find and show dead letters.
#include "console/api/dead_letters.h"

#include <boost/json/value.hpp>

#include "client/dead_letters/causes.h"
#include "client/dead_letters/consumption.h"
#include "client/dead_letters/digest.h"
#include "client/dead_letters/discovery.h"
#include "client/dead_letters/history_log.h"
#include "client/dead_letters/originals.h"
#include "common/text/utf8_prefix.h"
#include "console/api/errors.h"
#include "console/api/json_values.h"
#include "console/api/record_encoding.h"
#include "console/api/record_json.h"
#include "console/api/record_renderer.h"

namespace garam::console {
namespace {

namespace dl = dead_letters;
namespace json = boost::json;

constexpr size_t kLettersPerPage = 50;
constexpr size_t kListedLetterBytesMax = 300;
constexpr size_t kFailureTextBytesMax = 256 << 10;

json::value LetterTextOrNull(const std::string& text) {
  return text.empty() ? json::value() : json::value(text);
}

absl::StatusOr<dl::Extent> LettersAfterCursor(const Call& call, const browse::Topic& topic) {
  ASSIGN_OR_RETURN(const std::string text, call.input.Or<std::string>("cursor", "0:0"));
  const std::optional<dl::LetterId> cursor = dl::LetterId::Parse(text);
  if (!cursor) return call.input.Invalid("cursor", "PARTITION:OFFSET");
  return dl::ReadExtent(call.client, topic, *cursor);
}

json::value LetterCursorJson(const std::vector<browse::Range>& remaining) {
  if (remaining.empty()) return nullptr;
  return json::value(dl::LetterId{remaining.front().partition, remaining.front().from}.ToString());
}

json::value LastSendJson(const std::optional<dl::Mark>& mark, const dl::GroupPositions& positions,
                         const std::string& original_group) {
  if (!mark) return nullptr;
  json::array groups;
  for (const dl::Consumption& each : positions.Of(*mark, original_group)) {
    groups.push_back({{"group", each.group},
                      {"ref", PercentEncoded(each.group)},
                      {"is_consumed", each.is_consumed}});
  }
  return json::object{{"topic", mark->batch->claim.target},
                      {"partition", mark->batch->claim.partition},
                      {"offset", ExactOrNull(mark->Offset())},
                      {"timestamp", Exact(mark->batch->timestamp_ms)},
                      {"groups", std::move(groups)}};
}

// Without its last send.
json::object LetterSummaryJson(const dl::Letter& letter) {
  const dl::Failure& failure = letter.failure;
  return {{"id", letter.id().ToString()},
          {"timestamp", Exact(letter.record.timestamp_ms)},
          {"key", BytesJson(letter.record.contents.key, kListedLetterBytesMax)},
          {"value", BytesJson(letter.record.contents.value, kListedLetterBytesMax)},
          {"cause", letter.cause.id},
          {"exception", letter.cause.exception},
          {"message", Utf8Prefix(failure.message, kListedLetterBytesMax)},
          {"source", LetterTextOrNull(failure.topic)}};
}

// Letters as JSON. Their last sends are added together, because that needs further requests.
class LetterRows {
 public:
  void Add(const dl::Letter& letter, RecordRenderer& renderer) {
    rows_.push_back({letter.id(), letter.stamp, letter.failure.group, LetterSummaryJson(letter)});
    AddDecodedJson(renderer.Decode(letter.record.contents), kListedLetterBytesMax,
                   rows_.back().summary);
  }
  size_t size() const { return rows_.size(); }

  json::array Finish(client::Client& client, const dl::History& history) {
    std::vector<dl::Mark> marks;
    for (const Row& row : rows_) {
      if (const auto mark = history.MarkOf(row.id, row.stamp)) marks.push_back(*mark);
    }
    const auto positions = dl::GroupPositions::Read(client, marks);
    json::array letters;
    for (Row& row : rows_) {
      row.summary["last_send"] =
          LastSendJson(history.MarkOf(row.id, row.stamp), positions, row.group);
      letters.push_back(std::move(row.summary));
    }
    return letters;
  }

 private:
  struct Row {
    dl::LetterId id;
    dl::Stamp stamp;
    std::string group;
    json::object summary;
  };

  std::vector<Row> rows_;
};

Result FindDeadLetterTopics(const Call& call) {
  ASSIGN_OR_RETURN(const std::string cursor, call.input.Or<std::string>("cursor", ""));
  ASSIGN_OR_RETURN(const dl::DiscoveryStep step,
                   dl::DiscoverTopics(call.client, call.network, cursor));
  json::array topics;
  for (const dl::FoundTopic& topic : step.topics) {
    json::array groups;
    for (const std::string& group : topic.share_groups) {
      groups.push_back({{"group", group}, {"ref", PercentEncoded(group)}});
    }
    topics.push_back({{"name", topic.name},
                      {"share_groups", std::move(groups)},
                      {"convention", dl::NameOf(topic.convention)},
                      {"is_retry", topic.is_retry},
                      {"source", LetterTextOrNull(topic.source)},
                      {"is_source_guessed", topic.is_source_guessed},
                      {"offsets", ExactOrNull(topic.offsets)},
                      {"error", ErrorOrNull(topic.offsets.status())}});
  }
  return json::object{{"topics", std::move(topics)},
                      {"cursor", LetterTextOrNull(step.cursor.value_or(""))}};
}

Result DescribeDeadLetterTopic(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(const dl::Extent extent, dl::ReadExtent(call.client, topic));
  ASSIGN_OR_RETURN(const std::string guess, dl::GuessSource(call.client, topic.name));
  dl::HistoryLog log(call.client, topic);
  const absl::Status history_status = log.ReadIfAvailable();
  dl::Digest version;
  version.Add(topic.id.raw()).Add(Exact(log.end()));
  for (const browse::Range& range : extent.ranges) {
    version.Add(fmt::format("{} {} {}", range.partition, range.from, range.to));
  }
  return json::object{{"offsets", Exact(dl::OffsetsIn(extent.ranges))},
                      {"guessed_target", LetterTextOrNull(guess)},
                      {"is_retry", dl::IsRetryTopic(topic.name)},
                      {"version", version.Hex()},
                      {"unavailable", UnavailableLettersJson(extent)},
                      {"history_error", ErrorOrNull(history_status)}};
}

Result CountDeadLetterCauses(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(dl::Extent extent, LettersAfterCursor(call, topic));
  dl::HistoryLog log(call.client, topic);
  const absl::Status history_status = log.ReadIfAvailable();
  dl::CauseCounter counter;
  RETURN_IF_ERROR(dl::ReadStep(call.client, topic, extent.ranges, [&](const dl::Letter& letter) {
    counter.Add(letter, log.history());
    return true;
  }));
  json::array causes;
  for (const dl::CauseCount& count : counter.Counts()) {
    causes.push_back({{"id", count.cause.id},
                      {"exception", count.cause.exception},
                      {"message", count.cause.message},
                      {"letters", count.letters},
                      {"sent", count.sent},
                      {"without_source", count.without_source},
                      {"last_timestamp", Exact(count.last_timestamp_ms)}});
  }
  return json::object{{"causes", std::move(causes)},
                      {"others", counter.others()},
                      {"cursor", LetterCursorJson(extent.ranges)},
                      {"remaining_offsets", Exact(dl::OffsetsIn(extent.ranges))},
                      {"history_error", ErrorOrNull(history_status)}};
}

Result ListDeadLetters(const Call& call) {
  ASSIGN_OR_RETURN(const std::string cause, call.input.Or<std::string>("cause", ""));
  ASSIGN_OR_RETURN(const bool wants_unsent, call.input.Or("unsent", false));
  ASSIGN_OR_RETURN(const std::vector<dl::LetterId> named, LetterIdsOf(call.input, "letter"));
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  dl::Extent extent{.ranges = dl::RangesOf(named), .unavailable = {}};
  if (named.empty()) {
    ASSIGN_OR_RETURN(extent, LettersAfterCursor(call, topic));
  }
  dl::HistoryLog log(call.client, topic);
  const absl::Status history_status = log.ReadIfAvailable();
  RecordRenderer renderer(call, topic.name);
  LetterRows rows;
  RETURN_IF_ERROR(dl::ReadStep(call.client, topic, extent.ranges, [&](const dl::Letter& letter) {
    const bool has_cause = cause.empty() || letter.cause.id == cause;
    if (has_cause && !(wants_unsent && log.history().IsSent(letter.id(), letter.stamp)))
      rows.Add(letter, renderer);
    return rows.size() < kLettersPerPage && !renderer.is_abandoned();
  }));
  return json::object{{"letters", rows.Finish(call.client, log.history())},
                      {"cursor", LetterCursorJson(extent.ranges)},
                      {"history_error", ErrorOrNull(history_status)}};
}

json::object LetterFailureJson(const dl::Failure& failure) {
  return {{"convention", dl::NameOf(failure.convention)},
          {"group", Utf8Prefix(failure.group, kFailureTextBytesMax)},
          {"exception", Utf8Prefix(failure.exception, kFailureTextBytesMax)},
          {"message", Utf8Prefix(failure.message, kFailureTextBytesMax)},
          {"stack_trace", Utf8Prefix(failure.stack_trace, kFailureTextBytesMax)}};
}

// The schema DeadLetterRecord.
json::object LetterRecordJson(const absl::StatusOr<browse::Record>& record,
                              RecordRenderer& renderer) {
  if (!record.ok()) return {{"error", ErrorJson(record.status())}};
  return {{"record", renderer.Json(*record, kShownBytesMax)}};
}

absl::StatusOr<browse::Record> OutgoingRecord(dl::Originals& originals, const dl::Letter& letter) {
  browse::Record record{.partition = letter.record.partition, .offset = letter.record.offset};
  ASSIGN_OR_RETURN(record.contents, originals.ContentsToSend(letter));
  return record;
}

absl::StatusOr<dl::Letter> LetterInPath(const Call& call, const browse::Topic& topic) {
  dl::LetterId id;
  ASSIGN_OR_RETURN(id.partition, call.input.Required<int32_t>("partition"));
  ASSIGN_OR_RETURN(id.offset, call.input.Required<int64_t>("offset"));
  return dl::ReadLetter(call.client, topic, id);
}

Result ShowDeadLetter(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(const dl::Letter letter, LetterInPath(call, topic));
  dl::HistoryLog log(call.client, topic);
  const absl::Status history_status = log.ReadIfAvailable();
  RecordRenderer renderer(call, topic.name);
  LetterRows rows;
  rows.Add(letter, renderer);
  dl::Consent consent;
  ASSIGN_OR_RETURN(consent.trusted, call.input.List<std::string>("trust"));
  dl::Originals originals(call.client, topic, std::move(consent));
  const absl::StatusOr<browse::Record> original = originals.Read(letter);
  return json::object{{"letter", rows.Finish(call.client, log.history()).front()},
                      {"record", renderer.Json(letter.record, kShownBytesMax)},
                      {"failure", LetterFailureJson(letter.failure)},
                      {"original", LetterRecordJson(original, renderer)},
                      {"needs_trust", dl::NeedsTrust(original.status())},
                      {"outgoing", LetterRecordJson(OutgoingRecord(originals, letter), renderer)},
                      {"history_error", ErrorOrNull(history_status)}};
}

Result CorrectDeadLetter(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Topic topic, DeadLetterTopicOf(call));
  ASSIGN_OR_RETURN(const dl::Letter letter, LetterInPath(call, topic));
  dl::Consent consent;
  ASSIGN_OR_RETURN(consent.trusted, call.input.List<std::string>("trust"));
  dl::Originals originals(call.client, topic, std::move(consent));
  ASSIGN_OR_RETURN(const browse::Contents contents, originals.ContentsToSend(letter));
  return CorrectedPart(call, topic.name, contents);
}

}  // namespace

absl::StatusOr<browse::Topic> DeadLetterTopicOf(const Call& call) {
  ASSIGN_OR_RETURN(const std::string name, call.input.Required<std::string>("topic"));
  return dl::FindTopicOnce(call.client, name);
}

absl::StatusOr<std::vector<dl::LetterId>> LetterIdsOf(const Input& input, std::string_view name) {
  ASSIGN_OR_RETURN(const std::vector<std::string> texts, input.List<std::string>(name));
  std::vector<dl::LetterId> letters;
  for (const std::string& text : texts) {
    const std::optional<dl::LetterId> letter = dl::LetterId::Parse(text);
    if (!letter) return input.Invalid(name, "a list of PARTITION:OFFSET");
    letters.push_back(*letter);
  }
  return letters;
}

json::array UnavailableLettersJson(const dl::Extent& extent) {
  json::array partitions;
  for (const auto& [partition, _] : extent.unavailable) partitions.push_back(partition);
  return partitions;
}

std::vector<Route> DeadLetterRoutes() {
  using enum ConsoleMode;
  return {
      {"GET", "/dead-letters", kReadOnly, FindDeadLetterTopics, true},
      {"GET", "/dead-letters/{topic}", kReadOnly, DescribeDeadLetterTopic},
      {"GET", "/dead-letters/{topic}/causes", kReadOnly, CountDeadLetterCauses, true},
      {"GET", "/dead-letters/{topic}/letters", kReadOnly, ListDeadLetters, true},
      {"GET", "/dead-letters/{topic}/letters/{partition}/{offset}", kReadOnly, ShowDeadLetter,
       true},
      {"POST", "/dead-letters/{topic}/letters/{partition}/{offset}/correct", kReadWrite,
       CorrectDeadLetter},
      {"POST", "/dead-letters/{topic}/preview", kReadOnly, PreviewDeadLetters, true},
      {"POST", "/dead-letters/{topic}/send", kReadWrite, SendDeadLetters},
  };
}

}  // namespace garam::console
