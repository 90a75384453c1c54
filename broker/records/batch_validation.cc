#include "broker/records/batch_validation.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/config/topic_packing.h"
#include "common/crc32c.h"
#include "common/records/batch_bytes.h"
#include "common/records/compression.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"
#include "common/records/record_stream.h"
#include "common/saturated.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr int16_t kFirstProduceVersionWithZstd = 7;
// Enough for a person; a batch of bad records must not make an answer larger than itself.
constexpr size_t kRecordErrorsMax = 100;
constexpr int64_t kNoTimestamp = -1;
constexpr uint16_t kUnknownAttributes = 0xffc0;

absl::Status Invalid(std::string_view why) { return MakeError(Errc::kInvalidRecord, why); }

// The shape that can be judged from the first bytes, and the size.
absl::Status CheckFrame(std::string_view bytes, const TopicConfig& topic) {
  if (bytes.empty()) return Invalid("a produce request needs one record batch per partition");
  if (bytes.size() <= 16) return MakeError(Errc::kCorruptRecord, "the record batch is truncated");
  const RecordBatchView batch(bytes.data());
  if (batch.magic() >= 0 && batch.magic() < RecordBatchView::kMagic)
    return Invalid("record batches must have magic 2");
  if (batch.magic() != RecordBatchView::kMagic)
    return MakeError(Errc::kCorruptRecord, "unknown magic of the record batch");
  constexpr int32_t kLengthMin =
      RecordBatchView::kHeaderBytes - RecordBatchView::kLengthPrefixBytes;
  if (bytes.size() < RecordBatchView::kHeaderBytes || batch.batch_length() < kLengthMin ||
      batch.size_bytes() > bytes.size()) {
    return MakeError(Errc::kCorruptRecord, "the record batch is truncated");
  }
  if (batch.size_bytes() < bytes.size())
    return Invalid("a produce request must have exactly one record batch per partition");
  if (bytes.size() > static_cast<size_t>(topic.max_message_bytes)) {
    return MakeError(Errc::kRecordTooLarge,
                     absl::StrCat("the record batch has ", bytes.size(),
                                  " bytes, which is over the topic's max.message.bytes, ",
                                  topic.max_message_bytes, ": raise it or send smaller batches"));
  }
  if (static_cast<int64_t>(bytes.size()) > topic.segment_bytes) {
    return MakeError(Errc::kBatchOverSegment,
                     absl::StrCat("the record batch has ", bytes.size(),
                                  " bytes, segment.bytes is ", topic.segment_bytes));
  }
  if (Crc32c(batch.checked_bytes()) != batch.crc())
    return MakeError(Errc::kCorruptRecord, "the CRC of the record batch is wrong");
  return absl::OkStatus();
}

// What the header alone says.
absl::Status CheckHeader(const RecordBatchView& batch, const BatchRules& rules) {
  if (batch.codec_bits() > static_cast<uint8_t>(Compression::kZstd))
    return MakeError(Errc::kCorruptRecord, "unknown compression codec");
  if (batch.codec_bits() == static_cast<uint8_t>(Compression::kZstd) &&
      rules.produce_version < kFirstProduceVersionWithZstd) {
    return MakeError(Errc::kUnsupportedCompression, "zstd needs a newer version of Produce");
  }
  if (batch.codec_bits() == static_cast<uint8_t>(Compression::kLz4) &&
      HasLinkedBlocks(batch.records())) {
    // Without a code of ours: Kafka has none for it either, and clients do not try it again.
    return absl::UnimplementedError(
        "the lz4 frame has linked blocks, which Java clients cannot read: use independent blocks");
  }
  if (batch.control()) return Invalid("clients may not write control records");
  if (batch.transactional() && batch.producer_id() < 0)
    return Invalid("a transactional batch must have a producer id");
  if ((batch.attributes() & kUnknownAttributes) != 0)
    return Invalid("the record batch has attributes that clients may not set");
  if (batch.record_count() <= 0) return Invalid("the record batch holds no records");
  if (batch.last_offset_delta() != batch.record_count() - 1)
    return Invalid("the last offset delta does not match the number of records");
  if (batch.producer_id() >= 0 && (batch.base_sequence() < 0 || batch.producer_epoch() < 0))
    return Invalid("a batch with a producer id must have an epoch and a sequence");
  return absl::OkStatus();
}

// Walks the records and gathers what single ones are to blame for.
class RecordCheck {
 public:
  RecordCheck(const RecordBatchView& batch, const BatchRules& rules)
      : batch_(batch),
        rules_(rules),
        create_time_(rules.topic.message_timestamp_type == TimestampType::kCreateTime),
        record_bytes_max_(batch.codec_bits() == 0 ? std::numeric_limits<int32_t>::max()
                                                  : rules.topic.max_decompressed_message_bytes),
        oldest_ms_(SaturatedSum(rules.now_wall_ms, -rules.topic.message_timestamp_before_max_ms)),
        newest_ms_(SaturatedSum(rules.now_wall_ms, rules.topic.message_timestamp_after_max_ms)) {}

  // `records`: a RecordCursor with RecordFields, or a RecordStream with RecordHead.
  template <class Record, class Records>
  absl::Status Run(Records& records) {
    Record record;
    for (int32_t i = 0; i < batch_.record_count(); ++i) {
      if (!records.Next(record)) return Invalid(absl::StrCat("record ", i, " is malformed"));
      if (record.offset_delta != i)
        return Invalid(absl::StrCat("record ", i, " has offset delta ", record.offset_delta));
      if (record.body_bytes > record_bytes_max_) [[unlikely]] {
        return Invalid(absl::StrCat("record ", i, " has ", record.body_bytes,
                                    " bytes, max.decompressed.message.bytes is ",
                                    record_bytes_max_));
      }
      CheckRecord(i, record);
    }
    if (!records.at_end()) return Invalid("the batch has extra bytes after its last record");
    return absl::OkStatus();
  }

  int64_t max_timestamp_ms() const { return max_timestamp_ms_; }
  Errc blame() const { return blame_; }
  std::vector<RecordError>& errors() { return errors_; }

 private:
  void CheckRecord(int32_t index, const RecordHead& record) {
    if (rules_.topic.cleanup_compact && !record.has_key) [[unlikely]]
      Add(Errc::kInvalidRecord, index, "a record for a compacted topic must have a key");
    const int64_t timestamp = TimestampOf(batch_, record);
    max_timestamp_ms_ = std::max(max_timestamp_ms_, timestamp);
    if (!create_time_) {
      if (batch_.log_append_time()) [[unlikely]]
        Add(Errc::kInvalidTimestamp, index, "producers may not set the timestamp type");
    } else if (timestamp != kNoTimestamp && (timestamp < oldest_ms_ || timestamp > newest_ms_))
        [[unlikely]] {
      Add(Errc::kInvalidTimestamp, index,
          absl::StrCat("timestamp ", timestamp, " is outside [", oldest_ms_, ", ", newest_ms_,
                       "]"));
    }
  }

  void Add(Errc errc, int32_t index, std::string message) {
    if (blame_ == Errc::kUnknown) blame_ = errc;
    if (errors_.size() < kRecordErrorsMax) errors_.push_back({index, std::move(message)});
  }

  const RecordBatchView& batch_;
  const BatchRules& rules_;
  const bool create_time_;
  const int32_t record_bytes_max_;
  const int64_t oldest_ms_;
  const int64_t newest_ms_;
  int64_t max_timestamp_ms_ = kNoTimestamp;
  Errc blame_ = Errc::kUnknown;  // Of the first record that was refused.
  std::vector<RecordError> errors_;
};

// Both fields are under the CRC.
void PatchTimes(const Bytes& bytes, bool log_append_time, int64_t max_timestamp_ms) {
  const RecordBatchView batch(bytes.data());
  if (batch.log_append_time() == log_append_time && batch.max_timestamp_ms() == max_timestamp_ms)
    return;
  // The caller owns these bytes until the partition has them.
  char* const at = const_cast<char*>(bytes.data());
  uint16_t attributes =
      batch.attributes() & static_cast<uint16_t>(~RecordBatchView::kLogAppendTimeBit);
  if (log_append_time) attributes |= RecordBatchView::kLogAppendTimeBit;
  StoreBigEndian<uint16_t>(at + RecordBatchView::kAttributesAt, attributes);
  StoreBigEndian<int64_t>(at + 35, max_timestamp_ms);
  StoreBigEndian<uint32_t>(at + 17, Crc32c(batch.checked_bytes()));
}

absl::Status CheckWithoutRecords(const Bytes& batch, const BatchRules& rules) {
  RETURN_IF_ERROR(CheckFrame(batch.view(), rules.topic));
  return CheckHeader(RecordBatchView(batch.data()), rules);
}

Compression CodecOf(const RecordBatchView& batch) {
  return static_cast<Compression>(batch.codec_bits());
}

bool HasOtherCompression(const RecordBatchView& batch, const TopicConfig& topic) {
  return topic.compression && *topic.compression != CodecOf(batch);
}

// The batch with its records, `plain_bytes` in all, compressed as the topic wants it.
absl::StatusOr<Bytes> Repacked(const RecordBatchView& batch, size_t plain_bytes,
                               const TopicConfig& topic) {
  const std::string_view records = batch.records();
  std::string out(records.data() - RecordBatchView::kHeaderBytes, RecordBatchView::kHeaderBytes);
  const std::unique_ptr<Decompressor> from = NewDecompressor(CodecOf(batch), records, plain_bytes);
  const absl::Status status = Repack(*from, plain_bytes, PackingOf(*topic.compression, topic),
                                     static_cast<size_t>(topic.max_message_bytes), out);
  if (!status.ok() && ErrcOf(status) == Errc::kRecordTooLarge) {
    return MakeError(
        Errc::kRecordTooLarge,
        absl::StrCat("the record batch is larger than max.message.bytes, ", topic.max_message_bytes,
                     ", after conversion to the topic's compression.type"));
  }
  RETURN_IF_ERROR(status);
  StoreBigEndian<uint16_t>(
      out.data() + RecordBatchView::kAttributesAt,
      static_cast<uint16_t>((batch.attributes() & ~RecordBatchView::kCodecBits) |
                            static_cast<uint16_t>(*topic.compression)));
  SealBatch(out);
  return Bytes::Take(std::move(out));
}

// What is left to do once the records have been walked.
void Conclude(RecordCheck& check, const Bytes& batch, const BatchRules& rules,
              BatchVerdict& verdict) {
  if (!verdict.status.ok()) return;
  if (!check.errors().empty()) {
    verdict.status = MakeError(check.blame(), check.errors().front().message);
    verdict.record_errors = std::move(check.errors());
    return;
  }
  const bool log_append_time = rules.topic.message_timestamp_type == TimestampType::kLogAppendTime;
  PatchTimes(batch, log_append_time,
             log_append_time ? rules.now_wall_ms : check.max_timestamp_ms());
}

}  // namespace

BatchVerdict ValidateBatch(const Bytes& batch, const BatchRules& rules) {
  BatchVerdict verdict;
  verdict.status = CheckWithoutRecords(batch, rules);
  if (!verdict.status.ok()) return verdict;
  const RecordBatchView view(batch.data());
  RecordCheck check(view, rules);
  size_t plain_bytes = view.records().size();
  if (view.codec_bits() == 0) {
    RecordCursor records(view.records());
    verdict.status = check.Run<RecordFields>(records);
  } else {
    RecordStream records(NewDecompressor(CodecOf(view), view.records(), kDecompressedBytesMax));
    verdict.status = check.Run<RecordHead>(records);
    if (!records.status().ok()) verdict.status = records.status();
    plain_bytes = records.plain_bytes();
  }
  Conclude(check, batch, rules, verdict);
  if (!verdict.status.ok() || !HasOtherCompression(view, rules.topic)) return verdict;
  absl::StatusOr<Bytes> repacked = Repacked(view, plain_bytes, rules.topic);
  if (repacked.ok()) {
    verdict.repacked = *std::move(repacked);
  } else {
    verdict.status = std::move(repacked).status();
  }
  return verdict;
}

std::optional<BatchVerdict> ValidateSmallBatch(const Bytes& batch, const BatchRules& rules,
                                               size_t& unpack_bytes_left) {
  BatchVerdict verdict;
  verdict.status = CheckWithoutRecords(batch, rules);
  if (!verdict.status.ok()) return verdict;
  const RecordBatchView view(batch.data());
  if (HasOtherCompression(view, rules.topic)) return std::nullopt;
  std::string_view plain = view.records();
  std::string scratch;
  if (view.codec_bits() != 0) {
    // Hardly ever does less come out than went in.
    if (plain.size() > unpack_bytes_left) return std::nullopt;
    verdict.status = DecompressInto(CodecOf(view), plain, unpack_bytes_left, scratch);
    if (!verdict.status.ok()) {
      if (ErrcOf(verdict.status) != Errc::kRecordTooLarge) return verdict;
      unpack_bytes_left = 0;
      return std::nullopt;
    }
    plain = scratch;
    unpack_bytes_left -= plain.size();
  }
  RecordCheck check(view, rules);
  RecordCursor records(plain);
  verdict.status = check.Run<RecordFields>(records);
  Conclude(check, batch, rules, verdict);
  return verdict;
}

}  // namespace garam
