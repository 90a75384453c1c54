#include "storage/remote/block.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/crc32c.h"
#include "storage/format/frame.h"

namespace garam::storage {
namespace {

constexpr size_t kBlockIndexIntervalBytes = 32 << 10;

}  // namespace

std::optional<Block> Block::Verify(const BlockInfo& info, const Trailer& trailer, Bytes bytes) {
  if (bytes.size() != info.size || Crc32c(bytes.view()) != info.checksum) return std::nullopt;
  Block block(info, std::move(bytes));
  block.index_.push_back({info.base, 0});
  Offset next = info.base;
  Frame frame;
  for (size_t position = 0; position < info.size; position += frame.size) {
    const std::string_view rest = block.bytes_.view().substr(position);
    if (PeekFrame(rest, /*last=*/true, &frame) != FrameFound::kFrame || frame.size > rest.size()) {
      return std::nullopt;
    }
    if (!frame.batch) continue;
    const int32_t last_delta = RecordBatchView(frame.at).last_offset_delta();
    if (frame.offset < next || last_delta < 0 || last_delta >= info.end - frame.offset) {
      return std::nullopt;
    }
    if (position - block.index_.back().position >= kBlockIndexIntervalBytes) {
      block.index_.push_back({next, position});
    }
    next = RecordBatchView(frame.at).next_offset();
  }
  // Compaction keeps the last batch of a segment, so a read within the block always finds one.
  if (next != info.end) return std::nullopt;
  block.aborted_ = Overlapping(trailer.aborted, info.base, info.end);
  return block;
}

void Block::ForEachBatch(
    Offset from, Offset end,
    absl::FunctionRef<bool(const RecordBatchView&, size_t position)> visit) const {
  const auto row = std::prev(
      std::ranges::upper_bound(index_.begin() + 1, index_.end(), from, {}, &IndexRow::offset));
  Frame frame;
  for (size_t position = row->position; position < bytes_.size(); position += frame.size) {
    PeekFrame(bytes_.view().substr(position), /*last=*/true, &frame);
    if (!frame.batch) continue;
    const RecordBatchView batch(frame.at);
    if (batch.next_offset() <= from) continue;
    if (batch.next_offset() > end || !visit(batch, position)) return;
  }
}

std::vector<Bytes> Block::Read(Offset from, Offset end, size_t bytes_max, bool is_first_whole,
                               absl::FunctionRef<Bytes(const Bytes&)> take) const {
  std::vector<std::pair<size_t, size_t>> found;  // Positions and sizes.
  size_t total = 0;
  ForEachBatch(from, end, [&](const RecordBatchView& batch, size_t position) {
    total += batch.size_bytes();
    if (total > bytes_max && !(is_first_whole && found.empty())) return false;
    found.emplace_back(position, batch.size_bytes());
    return true;
  });
  if (found.empty()) return {};
  const size_t begin = found.front().first;
  const Bytes part = take(bytes_.Slice(begin, found.back().first + found.back().second - begin));
  std::vector<Bytes> batches;
  batches.reserve(found.size());
  for (const auto& [position, size] : found) batches.push_back(part.Slice(position - begin, size));
  return batches;
}

std::optional<Bytes> Block::FindByTimestamp(int64_t timestamp_ms, Offset from, Offset end) const {
  std::optional<Bytes> found;
  ForEachBatch(from, end, [&](const RecordBatchView& batch, size_t position) {
    if (batch.record_count() == 0 || batch.max_timestamp_ms() < timestamp_ms) return true;
    found = Bytes::Copy(bytes_.view().substr(position, batch.size_bytes()));
    return false;
  });
  return found;
}

int64_t Block::MaxTimestamp(Offset from) const {
  int64_t largest = -1;
  ForEachBatch(from, info_.end, [&largest](const RecordBatchView& batch, size_t /*position*/) {
    if (batch.record_count() > 0) largest = std::max(largest, batch.max_timestamp_ms());
    return true;
  });
  return largest;
}

}  // namespace garam::storage
