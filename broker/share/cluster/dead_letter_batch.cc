#include "broker/share/cluster/dead_letter_batch.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/config/topic_packing.h"
#include "broker/share/cluster/dead_letter_checks.h"
#include "common/records/batch_bytes.h"
#include "common/records/compression.h"
#include "common/records/record_cursor.h"
#include "common/status.h"
#include "common/varint.h"

namespace garam {
namespace {

// No further source batch is decompressed after this many bytes.
constexpr size_t kSourcePlainBytesMax = 16 << 20;
// An upper bound for a letter without its key, its value, the source topic and the group.
constexpr size_t kLetterOverheadBytes = 288;
// Confluent's serializers can put the schema ID into these headers instead of the payload.
constexpr std::string_view kKeySchemaIdHeader = "__key_schema_id";
constexpr std::string_view kValueSchemaIdHeader = "__value_schema_id";
// A longer header is not a schema ID.
constexpr size_t kSchemaIdBytesMax = 1024;

struct DeadLetter {
  Offset offset;
  const DeliveryRange* range = nullptr;
  bool has_record = false;
  bool value_omitted = false;  // Its value is empty.
  bool key_generated = false;
  std::optional<std::string> key{};
  std::optional<std::string> value{};
  std::optional<std::string> key_schema_id{};
  std::optional<std::string> value_schema_id{};
  Compression source_codec = Compression::kNone;
};

size_t HeaderBytesOfLetter(const LetterRequest& request) {
  return kLetterOverheadBytes + request.topic.size() + request.group.size();
}

// The letters for the first offsets, without records.
std::vector<DeadLetter> ListLetters(const LetterRequest& request, size_t bytes_max) {
  const size_t count_max =
      std::clamp<size_t>(bytes_max / HeaderBytesOfLetter(request), 1, kLettersPerBatchMax);
  std::vector<DeadLetter> letters;
  for (const DeliveryRange& range : request.ranges) {
    for (Offset offset = range.first; offset <= range.last; offset = offset + 1) {
      if (letters.size() == count_max || (request.records && offset >= request.records->end)) {
        return letters;
      }
      letters.push_back({offset, &range});
    }
  }
  return letters;
}

// Takes a length and that many bytes from a record that RecordCursor has checked. Nothing: null.
std::optional<std::string_view> TakeRecordBytes(const char*& at, const char* end) {
  int32_t length = -1;
  if (!ReadVarint(at, end, length) || length < 0) return std::nullopt;
  return std::string_view(std::exchange(at, at + length), static_cast<size_t>(length));
}

// `record` has a key or a value. Deserializers use the last header with a name.
std::optional<std::string> SchemaIdIn(const RecordFields& record, std::string_view header) {
  const char* const end = record.bytes.data() + record.bytes.size();
  const std::string_view before = record.value.value_or(record.key);
  const char* at = before.data() + before.size();
  if (!record.value) TakeRecordBytes(at, end);
  int32_t count = 0;
  if (!ReadVarint(at, end, count)) return std::nullopt;
  std::optional<std::string_view> id;
  for (; count > 0; --count) {
    const bool matches = TakeRecordBytes(at, end) == header;
    const std::optional<std::string_view> value = TakeRecordBytes(at, end);
    if (matches) id = value;
  }
  if (!id || id->size() > kSchemaIdBytesMax) return std::nullopt;
  return std::string(*id);
}

// An upper bound, with the header's name and its two lengths.
size_t SchemaIdHeaderBytes(const std::optional<std::string>& id) {
  constexpr size_t kLengthsBytes = 3;
  return id ? kValueSchemaIdHeader.size() + kLengthsBytes + id->size() : 0;
}

// Copies keys and values with their schema IDs into the letters, and removes the letters that
// exceed `bytes_max`.
void CopySourceRecords(const LetterRequest& request, size_t bytes_max,
                       std::vector<DeadLetter>& letters) {
  size_t next = 0;  // The first letter whose record may still come.
  size_t copied_bytes = 0;
  size_t plain_bytes = 0;
  const auto advance_to = [&](Offset offset) {
    while (next < letters.size() && letters[next].offset < offset) ++next;
    return next < letters.size();
  };
  std::string scratch;
  for (const Bytes& batch : request.records->batches) {
    const RecordBatchView header(batch.data());
    if (!advance_to(header.base_offset())) return;
    if (header.control() || letters[next].offset > header.last_offset()) continue;
    if (plain_bytes >= kSourcePlainBytesMax && next > 0) return letters.resize(next);
    const auto copy = [&](const RecordFields& record) {
      const Offset offset = header.base_offset() + record.offset_delta;
      if (!advance_to(offset)) return false;
      if (letters[next].offset != offset) return true;
      std::optional<std::string> key_schema_id;
      std::optional<std::string> value_schema_id;
      if (record.has_key) key_schema_id = SchemaIdIn(record, kKeySchemaIdHeader);
      if (record.value) value_schema_id = SchemaIdIn(record, kValueSchemaIdHeader);
      copied_bytes += record.key.size() + record.value.value_or("").size() +
                      SchemaIdHeaderBytes(key_schema_id) + SchemaIdHeaderBytes(value_schema_id);
      if (next > 0 && copied_bytes + (next + 1) * HeaderBytesOfLetter(request) > bytes_max) {
        letters.resize(next);
        return false;
      }
      DeadLetter& letter = letters[next++];
      letter.has_record = true;
      if (record.has_key) letter.key = record.key;
      letter.value = record.value;
      letter.key_schema_id = std::move(key_schema_id);
      letter.value_schema_id = std::move(value_schema_id);
      letter.source_codec = static_cast<Compression>(header.codec_bits());
      return true;
    };
    // The letters for the rest of a damaged batch have no records, which the result reports.
    ForEachRecordFields(batch.view(), scratch, copy).IgnoreError();
    plain_bytes += std::exchange(scratch, {}).size();
  }
}

void AppendLetter(const LetterRequest& request, const DeadLetter& letter, size_t position,
                  std::string& out) {
  const std::string partition = absl::StrCat(request.partition);
  const std::string offset = absl::StrCat(letter.offset.value());
  const std::string deliveries = absl::StrCat(letter.range->delivery_count);
  std::vector<HeaderView> headers{
      {"__dlq.errors.topic", request.topic},
      {"__dlq.errors.partition", partition},
      {"__dlq.errors.offset", offset},
      {"__dlq.errors.group", request.group},
      {"__dlq.errors.delivery.count", deliveries},
      {"__dlq.errors.message", letter.range->rejected
                                   ? "Offset rejected by client."
                                   : "Offset delivery count exceeded the threshold."},
  };
  if (letter.key_generated) headers.push_back({"__dlq.errors.key.generated", "true"});
  if (letter.value_omitted) headers.push_back({"__dlq.errors.value.omitted", "true"});
  if (letter.key_schema_id && letter.key && !letter.key_generated) {
    headers.push_back({kKeySchemaIdHeader, *letter.key_schema_id});
  }
  if (letter.value_schema_id && letter.value && !letter.value_omitted) {
    headers.push_back({kValueSchemaIdHeader, *letter.value_schema_id});
  }
  AppendRecord(out, position, letter.key, letter.value, std::span<const HeaderView>(headers));
}

// Returns nothing if the destination would reject the batch or one of its records for its size.
std::optional<std::string> EncodeLetters(const LetterRequest& request,
                                         std::span<const DeadLetter> letters,
                                         const TopicConfig& destination) {
  const size_t bytes_max = LetterBatchBytesMax(destination);
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  size_t largest = 0;
  for (size_t i = 0; i < letters.size(); ++i) {
    const size_t before = batch.size();
    AppendLetter(request, letters[i], i, batch);
    largest = std::max(largest, batch.size() - before);
  }
  // A record may have fit in its source only because its producer compressed it.
  const Compression codec = destination.compression.value_or(
      batch.size() > bytes_max ? letters.front().source_codec : Compression::kNone);
  if (codec != Compression::kNone) {
    if (largest > static_cast<size_t>(destination.max_decompressed_message_bytes) ||
        batch.size() > kDecompressedBytesMax) {
      return std::nullopt;
    }
    const std::string_view plain = std::string_view(batch).substr(RecordBatchView::kHeaderBytes);
    std::string compressed(RecordBatchView::kHeaderBytes, '\0');
    const absl::Status fits =
        Repack(*NewDecompressor(Compression::kNone, plain, plain.size()), plain.size(),
               PackingOf(codec, destination), bytes_max, compressed);
    if (!fits.ok()) return std::nullopt;
    batch = std::move(compressed);
  }
  if (batch.size() > bytes_max) return std::nullopt;
  auto attributes = static_cast<uint16_t>(codec);
  if (destination.message_timestamp_type == TimestampType::kLogAppendTime) {
    attributes |= RecordBatchView::kLogAppendTimeBit;
  }
  StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt, attributes);
  FinishBatch(batch, letters.size(), request.timestamp_ms);
  return batch;
}

// A compacted topic would delete a letter whose value is null.
void OmitValue(DeadLetter& letter) {
  letter.value.emplace();
  letter.value_omitted = true;
}

// The key includes the time, because a truncated or recreated topic uses its offsets again.
void GenerateKey(const LetterRequest& request, DeadLetter& letter) {
  letter.key = absl::StrCat(request.topic, ":", request.partition, ":", letter.offset.value(), ":",
                            request.timestamp_ms, ":", request.group);
  letter.key_generated = true;
  if (!letter.value) OmitValue(letter);
}

// A compacted topic needs keys. If none may be generated, the letters end before a keyless one.
absl::Status EnsureKeys(const LetterRequest& request, std::vector<DeadLetter>& letters) {
  for (DeadLetter& letter : letters) {
    if (!letter.key && request.may_use_placeholders) GenerateKey(request, letter);
  }
  const auto has_key = [](const DeadLetter& letter) { return letter.key.has_value(); };
  letters.erase(std::ranges::find_if_not(letters, has_key), letters.end());
  if (!letters.empty()) return absl::OkStatus();
  return MakeError(Errc::kInvalidRecord,
                   "the topic is compacted, and a dead letter has no key; set "
                   "cleanup.policy=delete on the topic, or upgrade the feature share.version");
}

// Returns false if the letter has nothing more to omit.
bool OmitRecord(const LetterRequest& request, const TopicConfig& destination, DeadLetter& letter) {
  if ((letter.value_omitted && letter.key_generated) || (!letter.key && !letter.value))
    return false;
  if (!destination.cleanup_compact) {
    letter.key = letter.value = std::nullopt;
  } else if (!letter.value_omitted) {
    OmitValue(letter);
  } else {
    GenerateKey(request, letter);
  }
  return true;
}

}  // namespace

absl::StatusOr<LetterBatch> BuildLetterBatch(const LetterRequest& request,
                                             const TopicConfig& destination) {
  const size_t bytes_max = std::min(kLetterBatchBytes, LetterBatchBytesMax(destination));
  std::vector<DeadLetter> letters = ListLetters(request, bytes_max);
  if (letters.empty()) return InvalidRequest("no offset needs a dead letter");
  if (request.records) CopySourceRecords(request, bytes_max, letters);
  if (destination.cleanup_compact) RETURN_IF_ERROR(EnsureKeys(request, letters));
  LetterBatch result;
  while (true) {
    if (std::optional<std::string> batch = EncodeLetters(request, letters, destination)) {
      result.bytes = Bytes::Take(*std::move(batch));
      break;
    }
    if (letters.size() > 1) {
      letters.resize(letters.size() / 2);
    } else if (destination.cleanup_compact && !request.may_use_placeholders) {
      return MakeError(Errc::kRecordTooLarge,
                       "a dead letter exceeds max.message.bytes of the compacted topic; raise it, "
                       "or upgrade the feature share.version to allow letters without values");
    } else if (OmitRecord(request, destination, letters.front())) {
      result.too_large = 1;
    } else {
      return MakeError(
          Errc::kRecordTooLarge,
          "a dead letter exceeds max.message.bytes even without its value; raise it on the topic");
    }
  }
  result.last = letters.back().offset;
  result.letters = letters.size();
  if (request.records) {
    result.unreadable =
        static_cast<size_t>(std::ranges::count(letters, false, &DeadLetter::has_record));
  }
  return result;
}

}  // namespace garam
