#include "client/backup/tiered/segment_reader.h"

#include <algorithm>
#include <deque>
#include <future>
#include <memory>
#include <utility>

#include "client/backup/batches.h"
#include "client/backup/requests.h"
#include "client/core/hint.h"
#include "common/status.h"
#include "storage/remote/partition_objects.h"

namespace garam::backup {
namespace {

constexpr size_t kDownloadsAhead = 8;
constexpr size_t kBytesAhead = 64 << 20;

absl::Status WithObjectHint(const absl::Status& status) {
  return client::WithHint(status,
                          "Run the command again; it continues where it stopped. Replace a damaged "
                          "object from a copy first, or else move it out of the store and add "
                          "--allow-incomplete.");
}

// A range of a partition's offsets, and the segment that has them.
struct SegmentPiece {
  const StoredPartition* partition;
  const storage::RemoteSegment* segment;  // Null if the offsets have no records.
  Chunk range;                            // Without batches.
};

// Returns the committed records of `block` in the range of `piece`.
absl::StatusOr<Chunk> DownloadChunk(storage::ObjectStore& store, const SegmentPiece& piece,
                                    const storage::Trailer& trailer,
                                    const storage::BlockInfo& info) {
  const storage::PartitionObjects objects(store, piece.partition->prefix);
  ASSIGN_OR_RETURN(const storage::Block block, objects.GetBlock(*piece.segment, trailer, info));
  const Offset from(piece.range.from);
  std::string batches;
  batches.reserve(info.size);
  for (const Bytes& batch : block.Read(from, info.end, info.size, /*is_first_whole=*/true)) {
    batches += batch.view();
  }
  std::vector<AbortedStart> aborted;
  for (const AbortedTransaction& each : storage::Overlapping(block.aborted(), from, info.end)) {
    aborted.push_back({each.producer_id, each.first_offset.value()});
  }
  Position position{piece.range.from};
  absl::StatusOr<Chunk> chunk =
      CommittedChunk(batches, std::move(aborted), piece.range.to, position);
  if (!chunk.ok()) return ErrorAbout(objects.location() + NameOf(*piece.segment), chunk.status());
  chunk->topic = piece.range.topic;
  chunk->partition = piece.range.partition;
  return chunk;
}

// A pipeline of two queues, both in the order of the offsets.
class StoredChunkReader {
 public:
  StoredChunkReader(storage::ObjectStore& store, ChunkFilter is_wanted, ChunkSink sink)
      : store_(store), is_wanted_(is_wanted), sink_(sink) {}

  absl::Status Add(const SegmentPiece& piece) {
    if (piece.range.from >= piece.range.to || !is_wanted_(piece.range)) return absl::OkStatus();
    if (trailers_.size() == kDownloadsAhead) RETURN_IF_ERROR(StartBlocksOfFirst());
    trailers_.push_back({piece, {}});
    if (piece.segment == nullptr) return absl::OkStatus();
    trailers_.back().trailer = std::async(std::launch::async, [&store = store_, piece] {
      return storage::PartitionObjects(store, piece.partition->prefix).GetTrailer(*piece.segment);
    });
    return absl::OkStatus();
  }

  absl::Status Finish() {
    while (!trailers_.empty()) RETURN_IF_ERROR(StartBlocksOfFirst());
    while (!chunks_.empty()) RETURN_IF_ERROR(DeliverFirst());
    return absl::OkStatus();
  }

 private:
  // The destructor of each future waits for its download.
  struct PendingTrailer {
    SegmentPiece piece;
    std::future<absl::StatusOr<storage::Trailer>> trailer;
  };
  struct PendingChunk {
    Chunk range;
    size_t bytes = 0;
    std::future<absl::StatusOr<Chunk>> chunk{};  // Invalid if the range has no records.
  };

  absl::Status StartBlocksOfFirst() {
    PendingTrailer first = std::move(trailers_.front());
    trailers_.pop_front();
    if (first.piece.segment == nullptr) {
      chunks_.push_back({first.piece.range});
      return absl::OkStatus();
    }
    absl::StatusOr<storage::Trailer> read = first.trailer.get();
    if (!is_wanted_(first.piece.range)) return absl::OkStatus();
    if (!read.ok()) return WithObjectHint(read.status());
    const auto trailer = std::make_shared<const storage::Trailer>(*std::move(read));
    for (const storage::BlockInfo& block : trailer->blocks) {
      SegmentPiece piece = first.piece;
      piece.range.from = std::max(piece.range.from, block.base.value());
      piece.range.to = block.end.value();
      if (piece.range.from >= piece.range.to || !is_wanted_(piece.range)) continue;
      while (!chunks_.empty() &&
             (chunks_.size() >= kDownloadsAhead || bytes_ahead_ + block.size > kBytesAhead)) {
        RETURN_IF_ERROR(DeliverFirst());
      }
      bytes_ahead_ += block.size;
      const auto download = [&store = store_, piece, trailer, block] {
        return DownloadChunk(store, piece, *trailer, block);
      };
      chunks_.push_back({piece.range, block.size, std::async(std::launch::async, download)});
    }
    return absl::OkStatus();
  }

  // The sink may have lost interest in a partition since the download began.
  absl::Status DeliverFirst() {
    PendingChunk first = std::move(chunks_.front());
    chunks_.pop_front();
    bytes_ahead_ -= first.bytes;
    if (!is_wanted_(first.range)) return absl::OkStatus();
    if (!first.chunk.valid()) return sink_(first.range);
    absl::StatusOr<Chunk> chunk = first.chunk.get();
    return chunk.ok() ? sink_(*chunk) : WithObjectHint(chunk.status());
  }

  storage::ObjectStore& store_;
  const ChunkFilter is_wanted_;
  const ChunkSink sink_;
  std::deque<PendingTrailer> trailers_;
  std::deque<PendingChunk> chunks_;
  size_t bytes_ahead_ = 0;
};

}  // namespace

absl::Status ReadStoredChunks(storage::ObjectStore& store,
                              const std::vector<StoredPartition>& partitions, ChunkFilter is_wanted,
                              ChunkSink sink) {
  StoredChunkReader reader(store, is_wanted, sink);
  for (const StoredPartition& partition : partitions) {
    Chunk range{partition.topic, partition.partition};
    const auto add_up_to = [&](int64_t to, const storage::RemoteSegment* segment) {
      range.from = std::exchange(range.to, std::max(range.to, to));
      range.is_deleted = range.to <= partition.start_offset;
      return reader.Add({&partition, segment, range});
    };
    RETURN_IF_ERROR(add_up_to(partition.start_offset, nullptr));
    for (const storage::RemoteSegment& segment : partition.segments) {
      RETURN_IF_ERROR(add_up_to(segment.base.value(), nullptr));
      RETURN_IF_ERROR(add_up_to(segment.end.value(), &segment));
    }
  }
  return reader.Finish();
}

}  // namespace garam::backup
