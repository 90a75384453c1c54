#include "cli/kafka/server/dump_log_segment.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <ostream>

#include "common/crc32c.h"
#include "common/records/codec_names.h"
#include "common/records/record_cursor.h"
#include "common/status.h"
#include "common/varint.h"
#include "storage/format/frame.h"

namespace garam::cli {
namespace {

using storage::FrameFound;

// Sequence numbers continue at 0 after the largest int32.
int64_t SequenceAt(const RecordBatchView& batch, int32_t offset_delta) {
  if (batch.base_sequence() < 0) return -1;
  return (int64_t{batch.base_sequence()} + offset_delta) % (int64_t{INT32_MAX} + 1);
}

std::string_view TimestampTypeOf(const RecordBatchView& batch) {
  return batch.log_append_time() ? "LogAppendTime" : "CreateTime";
}

std::string BatchLine(const RecordBatchView& batch, int64_t position) {
  constexpr uint16_t kDeleteHorizonBit = 0x40;
  const auto codec = static_cast<size_t>(batch.codec_bits());
  const std::string horizon = (batch.attributes() & kDeleteHorizonBit) != 0
                                  ? fmt::format("OptionalLong[{}]", batch.base_timestamp_ms())
                                  : "OptionalLong.empty";
  const int64_t base = batch.base_offset().value();
  return fmt::format(
      "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} producerId: {} "
      "producerEpoch: {} partitionLeaderEpoch: {} isTransactional: {} isControl: {} "
      "deleteHorizonMs: {} position: {} {}: {} size: {} magic: 2 compresscodec: {} crc: {} "
      "isvalid: {}\n",
      base, SaturatedSum(base, batch.last_offset_delta()), batch.record_count(),
      batch.base_sequence(), SequenceAt(batch, batch.last_offset_delta()), batch.producer_id(),
      batch.producer_epoch(), batch.leader_epoch().value(), batch.transactional(), batch.control(),
      horizon, position, TimestampTypeOf(batch), batch.max_timestamp_ms(), batch.size_bytes(),
      codec < kCodecNames.size() ? kCodecNames[codec] : "unknown", batch.crc(),
      batch.crc() == Crc32c(batch.checked_bytes()));
}

// RecordCursor has checked all lengths in the record.
std::vector<std::string_view> HeaderKeysOf(const RecordFields& record) {
  const char* const end = record.bytes.data() + record.bytes.size();
  const char* at = end - record.body_bytes + 1;  // After the attributes.
  const auto number = [&] {
    int64_t value = 0;
    ReadVarlong(at, end, value);
    return value;
  };
  const auto bytes = [&] {
    const auto size = static_cast<size_t>(std::max<int64_t>(0, number()));
    at += size;
    return std::string_view(at - size, size);
  };
  number();  // Timestamp.
  number();  // Offset.
  bytes();   // Key.
  bytes();   // Value.
  std::vector<std::string_view> keys;
  for (int64_t left = number(); left > 0; --left) {
    keys.push_back(bytes());
    bytes();
  }
  return keys;
}

std::string ControlText(const RecordFields& record) {
  const std::string_view value = record.value.value_or("");
  const int type = record.key.size() < 4 ? -1 : LoadBigEndian<int16_t>(record.key.data() + 2);
  if ((type != 0 && type != 1) || value.size() < 6) {
    return fmt::format(" controlType: UNKNOWN({})", type);
  }
  return fmt::format(" endTxnMarker: {} coordinatorEpoch: {}", type == 0 ? "ABORT" : "COMMIT",
                     LoadBigEndian<int32_t>(value.data() + 2));
}

absl::StatusOr<std::string> DecodedData(std::string_view bytes, DumpSettings::Decoder decoder) {
  if (decoder == DumpSettings::Decoder::kString) return std::string(bytes);
  const bool is_long = decoder == DumpSettings::Decoder::kLong;
  if (bytes.size() != (is_long ? 8U : 4U)) {
    return absl::InvalidArgumentError(
        fmt::format("{} bytes are not {}", bytes.size(), is_long ? "a long" : "an integer"));
  }
  return std::to_string(is_long ? LoadBigEndian<int64_t>(bytes.data())
                                : LoadBigEndian<int32_t>(bytes.data()));
}

class SegmentDump {
 public:
  SegmentDump(const SegmentFile& file, const DumpSettings& settings, std::ostream& out)
      : file_(file), settings_(settings), out_(out) {}

  absl::Status Run() {
    int64_t batch_bytes = 0;
    while (position_ < file_.size_bytes && out_) {
      ASSIGN_OR_RETURN(FrameFound found, ReadFrame());
      if (found != FrameFound::kFrame || !storage::FrameChecksOut(frame_)) {
        // The broker may have been writing this frame. It writes sequentially, so check the rest of
        // the file first, and then read the frame again.
        ASSIGN_OR_RETURN(const bool is_end, IsRestZero());
        if (is_end) break;
        ASSIGN_OR_RETURN(found, ReadFrame());
        if (found != FrameFound::kFrame) return ReportInvalidRest(found);
        if (!frame_.batch && !storage::FrameChecksOut(frame_)) {
          Damaged("a frame of the replication protocol has a wrong checksum");
        }
      }
      if (frame_.batch) {
        batch_bytes += static_cast<int64_t>(frame_.size);
        if (batch_bytes > settings_.batch_bytes_max.value_or(INT64_MAX)) break;
        PrintBatch();
      }
      position_ += static_cast<int64_t>(frame_.size);
    }
    return damage_;
  }

  const std::string& offset_gaps() const { return offset_gaps_; }

 private:
  // kMore: the frame reaches beyond the end of the file.
  absl::StatusOr<FrameFound> ReadFrame() {
    ASSIGN_OR_RETURN(bytes_, file_.read(position_, storage::kFramePeekBytes));
    const FrameFound found = storage::PeekFrame(bytes_, /*last=*/false, &frame_);
    if (found != FrameFound::kFrame) return found;
    // Read the last byte first, so that a corrupt length cannot cause a huge allocation.
    const int64_t end = position_ + static_cast<int64_t>(frame_.size);
    if (end > file_.size_bytes) {
      ASSIGN_OR_RETURN(const std::string last, file_.read(end - 1, 1));
      if (last.empty()) return FrameFound::kMore;
    }
    const size_t size = frame_.size;
    ASSIGN_OR_RETURN(bytes_, file_.read(position_, size));
    const FrameFound again = storage::PeekFrame(bytes_, /*last=*/false, &frame_);
    const bool is_whole = bytes_.size() == size && frame_.size == size;
    return again == FrameFound::kFrame && !is_whole ? FrameFound::kMore : again;
  }

  // Whether only preallocated space follows.
  absl::StatusOr<bool> IsRestZero() const {
    constexpr int64_t kStepBytes = 1 << 20;
    for (int64_t at = position_; at < file_.size_bytes; at += kStepBytes) {
      const auto count = static_cast<size_t>(std::min(kStepBytes, file_.size_bytes - at));
      ASSIGN_OR_RETURN(const std::string bytes, file_.read(at, count));
      if (bytes.find_first_not_of('\0') != std::string::npos) return false;
    }
    return true;
  }

  absl::Status ReportInvalidRest(FrameFound found) {
    out_ << fmt::format("Found {} invalid bytes at the end of {}\n", file_.size_bytes - position_,
                        std::filesystem::path(file_.path).filename().string());
    if (found != FrameFound::kMore) Damaged("no record batch begins here");
    return damage_;
  }

  void Damaged(std::string_view what) {
    damage_.Update(
        absl::DataLossError(fmt::format("{}, position {}: {}", file_.path, position_, what)));
  }

  void PrintBatch() {
    const RecordBatchView batch(frame_.at);
    out_ << BatchLine(batch, position_);
    if (!settings_.prints_records) return;
    absl::Status status;
    status.Update(ForEachRecordFields(frame_.view(), scratch_, [&](const RecordFields& record) {
      status = PrintRecord(batch, record);
      return status.ok();
    }));
    if (!status.ok()) Damaged(std::string(status.message()));
  }

  absl::Status PrintRecord(const RecordBatchView& batch, const RecordFields& record) {
    const int64_t offset = SaturatedSum(batch.base_offset().value(), record.offset_delta);
    if (last_offset_ && offset != SaturatedSum(*last_offset_, 1)) {
      offset_gaps_ += fmt::format("  {} is followed by {}\n", *last_offset_, offset);
    }
    last_offset_ = offset;
    if (settings_.skips_record_metadata && batch.control()) return absl::OkStatus();
    std::string line = "|";
    if (!settings_.skips_record_metadata) {
      line +=
          fmt::format(" offset: {} {}: {} keySize: {} valueSize: {} sequence: {} headerKeys: [{}]",
                      offset, TimestampTypeOf(batch), TimestampOf(batch, record),
                      record.has_key ? std::ssize(record.key) : -1,
                      record.value ? std::ssize(*record.value) : -1,
                      SequenceAt(batch, record.offset_delta), fmt::join(HeaderKeysOf(record), ","));
    }
    if (batch.control()) line += ControlText(record);
    if (settings_.prints_data && !batch.control() && record.has_key) {
      ASSIGN_OR_RETURN(const std::string key, DecodedData(record.key, settings_.key_decoder));
      line += " key: " + key;
    }
    if (settings_.prints_data && !batch.control() && record.value) {
      ASSIGN_OR_RETURN(const std::string value,
                       DecodedData(*record.value, settings_.value_decoder));
      line += " payload: " + value;
    }
    if (line != "|") out_ << line << "\n";
    return absl::OkStatus();
  }

  const SegmentFile& file_;
  const DumpSettings& settings_;
  std::ostream& out_;
  int64_t position_ = 0;
  std::string bytes_;
  storage::Frame frame_;  // In bytes_.
  std::string scratch_;
  std::optional<int64_t> last_offset_;
  std::string offset_gaps_;
  absl::Status damage_;  // The first corruption found.
};

}  // namespace

absl::Status DumpSegment(const SegmentFile& file, const DumpSettings& settings, std::ostream& out,
                         std::ostream& err) {
  SegmentDump dump(file, settings, out);
  absl::Status status = dump.Run();
  if (!dump.offset_gaps().empty()) {
    err << "Non-consecutive offsets in " << file.path << "\n" << dump.offset_gaps();
  }
  return status;
}

}  // namespace garam::cli
