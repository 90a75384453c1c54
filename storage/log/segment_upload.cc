#include "storage/log/segment_upload.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "storage/log/frame_scanner.h"
#include "storage/log/segment.h"
#include "storage/log/segment_check.h"

namespace garam::storage {
namespace {

BlockInfo EmptyBlock(int64_t position, Offset base) {
  return {.position = position, .base = base, .end = base, .data_end = base};
}

// Collects the frames of a segment into blocks. A block ends after a batch, except for the last
// one, which also has the frames after the segment's last batch.
class BlockBuilder {
 public:
  BlockBuilder(const SealedSegment& segment, size_t block_bytes)
      : end_(segment.end.offset),
        block_bytes_(block_bytes),
        blocks_{EmptyBlock(0, segment.header.base_offset)} {}

  void Add(std::string_view bytes) {
    blocks_.back().size += static_cast<uint32_t>(bytes.size());
    blocks_.back().checksum = Crc32c(bytes, blocks_.back().checksum);
  }

  void Add(const Frame& frame) {
    Add(frame.view());
    if (!frame.batch) return;
    const RecordBatchView batch(frame.at);
    if (batch.control()) {
      open_producers_.erase(batch.producer_id());
    } else if (batch.transactional()) {
      open_producers_.insert(batch.producer_id());
    }
    BlockInfo& block = blocks_.back();
    block.end = batch.next_offset();
    if (batch.record_count() > 0 && !batch.control()) {
      if (block.data_end == block.base) {
        block.first_timestamp_ms =
            batch.log_append_time() ? batch.max_timestamp_ms() : batch.base_timestamp_ms();
      }
      block.data_end = block.end;
    }
    if (batch.record_count() > 0) {
      block.max_timestamp_ms = std::max(block.max_timestamp_ms, batch.max_timestamp_ms());
    }
    if (block.size < block_bytes_ || block.end == end_) return;
    blocks_.push_back(EmptyBlock(block.position + block.size, block.end));
  }

  bool has_open_transaction() const { return !open_producers_.empty(); }
  std::vector<BlockInfo> Take() { return std::move(blocks_); }

 private:
  const Offset end_;
  const size_t block_bytes_;
  std::vector<BlockInfo> blocks_;
  absl::flat_hash_set<int64_t> open_producers_;
};

// Reads each block again, and checks that it has not changed since it was verified. The footer
// comes from memory, because its write may still be queued.
class SegmentBody final : public ObjectBody {
 public:
  SegmentBody(File& file, std::string path, std::vector<BlockInfo> blocks, Bytes footer,
              Bytes trailer)
      : file_(file),
        path_(std::move(path)),
        blocks_(std::move(blocks)),
        footer_(std::move(footer)),
        trailer_(std::move(trailer)) {}

  int64_t size() const override {
    return blocks_.back().position + blocks_.back().size + static_cast<int64_t>(trailer_.size());
  }
  size_t piece_count() const override { return blocks_.size() + 1; }

  absl::StatusOr<Bytes> Piece(size_t index) override {
    if (index == blocks_.size()) return trailer_;
    const BlockInfo& block = blocks_[index];
    MutableBuffer buffer(block.size);
    const std::string_view footer = index + 1 == blocks_.size() ? footer_.view() : "";
    const size_t wanted = block.size - footer.size();
    ASSIGN_OR_RETURN(const size_t count,
                     ReadAt(file_, IoMode::kWait, block.position, buffer.data(), wanted));
    std::ranges::copy(footer, buffer.data() + wanted);
    Bytes bytes = buffer.View(0, block.size);
    if (count == wanted && Crc32c(bytes.view()) == block.checksum) return bytes;
    return MakeError(Errc::kCorruptRecord,
                     fmt::format("{} is damaged at or after byte {}", path_, block.position));
  }

 private:
  File& file_;
  const std::string path_;
  const std::vector<BlockInfo> blocks_;
  const Bytes footer_;
  const Bytes trailer_;
};

SegmentFooter FooterOfSealed(const SealedSegment& segment) {
  return {segment.end.index - 1,
          segment.last_term,
          segment.end.offset,
          segment.end.checksum,
          segment.compacted,
          segment.end.max_timestamp_ms,
          segment.end.max_timestamp_offset};
}

absl::StatusOr<BlockBuilder> ScanBlocks(File& file, const SegmentUpload& upload) {
  const SealedSegment& segment = upload.segment;
  const SegmentFooter footer = FooterOfSealed(segment);
  BlockBuilder builder(segment, upload.block_bytes);
  builder.Add(EncodeHeader(segment.header).view());
  RETURN_IF_ERROR(CheckFrames(file, {segment.header, footer, segment.size_bytes}, upload.terms,
                              [&builder](const Frame& frame) { builder.Add(frame); }));
  builder.Add(EncodeFooter(footer).view());
  return builder;
}

}  // namespace

absl::StatusOr<RemoteSegment> UploadSegment(const PartitionObjects& objects, SegmentUpload upload) {
  const SealedSegment& local = upload.segment;
  ASSIGN_OR_RETURN(const std::shared_ptr<File> file, local.file->Get());
  ASSIGN_OR_RETURN(BlockBuilder scanned, ScanBlocks(*file, upload));
  // An unclean election can lose a marker, and give its transaction another result.
  const Offset history_end = scanned.has_open_transaction() ? upload.log_end : local.end.offset;
  Trailer trailer{.blocks = scanned.Take(), .aborted = std::move(upload.aborted)};
  const Bytes trailer_bytes = Bytes::Take(EncodeTrailer(trailer));
  const bool has_timestamps = local.end.max_timestamp_ms >= 0;
  const RemoteSegment segment{
      .end = local.end.offset,
      .base = local.header.base_offset,
      .epoch = upload.terms.TermOfOffset(history_end - 1),
      .generation = upload.generation,
      .position = upload.position,
      .segment_bytes = local.size_bytes,
      .trailer_bytes = static_cast<int64_t>(trailer_bytes.size()),
      .has_timestamps = has_timestamps,
      .time_ms = has_timestamps ? local.end.max_timestamp_ms : upload.modified_ms,
      .checksum = Crc32c(trailer_bytes.view()),
      .later_offsets = history_end.value() - local.end.offset.value()};
  SegmentBody body(*file, local.file->path(), std::move(trailer.blocks),
                   EncodeFooter(FooterOfSealed(local)), trailer_bytes);
  RETURN_IF_ERROR(objects.Put(NameOf(segment), body));
  RETURN_IF_ERROR(objects.GetTrailer(segment).status());
  return segment;
}

}  // namespace garam::storage
