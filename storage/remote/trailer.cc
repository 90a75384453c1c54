#include "storage/remote/trailer.h"

#include <algorithm>
#include <iterator>

#include "common/byte_codec.h"
#include "common/crc32c.h"

namespace garam::storage {
namespace {

constexpr uint8_t kTrailerFormat = 1;

}  // namespace

BlockInfo JoinBlocks(const BlockInfo& first, const BlockInfo& second) {
  const bool has_data = first.data_end > first.base;
  return {.position = first.position,
          .size = first.size + second.size,
          .checksum = JoinCrc32c(first.checksum, second.checksum, second.size),
          .base = first.base,
          .end = second.end,
          .data_end = second.data_end > second.base ? second.data_end : first.data_end,
          .first_timestamp_ms = (has_data ? first : second).first_timestamp_ms,
          .max_timestamp_ms = std::max(first.max_timestamp_ms, second.max_timestamp_ms)};
}

const BlockInfo& Trailer::BlockOf(Offset offset) const {
  return *std::ranges::upper_bound(blocks, offset, {}, &BlockInfo::end);
}

std::vector<AbortedTransaction> Overlapping(const std::vector<AbortedTransaction>& aborted,
                                            Offset from, Offset end) {
  std::vector<AbortedTransaction> found;
  std::copy_if(std::ranges::lower_bound(aborted, from, {}, &AbortedTransaction::last_offset),
               aborted.end(), std::back_inserter(found),
               [end](const AbortedTransaction& one) { return one.first_offset < end; });
  return found;
}

std::string EncodeTrailer(const Trailer& trailer) {
  std::string bytes;
  ByteWriter writer(bytes);
  writer.Put(kTrailerFormat);
  writer.Put(static_cast<uint32_t>(trailer.blocks.size()));
  for (const BlockInfo& block : trailer.blocks) {
    writer.Put(block.size);
    writer.Put(block.checksum);
    writer.Put(block.end.value());
    writer.Put(block.data_end.value());
    writer.Put(block.first_timestamp_ms);
    writer.Put(block.max_timestamp_ms);
  }
  for (const AbortedTransaction& aborted : trailer.aborted) {
    writer.Put(aborted.producer_id);
    writer.Put(aborted.first_offset.value());
    writer.Put(aborted.last_offset.value());
  }
  return bytes;
}

std::optional<Trailer> DecodeTrailer(const RemoteSegment& segment, std::string_view bytes) {
  ByteReader reader(bytes);
  if (Crc32c(bytes) != segment.checksum || reader.Get<uint8_t>() != kTrailerFormat) {
    return std::nullopt;
  }
  Trailer trailer;
  BlockInfo block{.end = segment.base};
  for (auto left = reader.Get<uint32_t>(); left > 0; --left) {
    block.position += block.size;
    block.base = block.end;
    block.size = reader.Get<uint32_t>();
    block.checksum = reader.Get<uint32_t>();
    block.end = Offset(reader.Get<int64_t>());
    block.data_end = Offset(reader.Get<int64_t>());
    block.first_timestamp_ms = reader.Get<int64_t>();
    block.max_timestamp_ms = reader.Get<int64_t>();
    if (!reader.ok() || block.size == 0 || block.end <= block.base) return std::nullopt;
    trailer.blocks.push_back(block);
  }
  while (reader.left() > 0) {
    trailer.aborted.push_back(
        {reader.Get<int64_t>(), Offset(reader.Get<int64_t>()), Offset(reader.Get<int64_t>())});
  }
  if (!reader.done() || block.end != segment.end ||
      block.position + block.size != segment.segment_bytes ||
      !std::ranges::is_sorted(trailer.aborted, {}, &AbortedTransaction::last_offset)) {
    return std::nullopt;
  }
  return trailer;
}

}  // namespace garam::storage
