#include "common/records/decompressor.h"

#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>

#include "common/endian.h"
#include "common/records/xerial.h"
#include "common/status.h"

namespace garam {
namespace {

// A snappy element expands 3 bytes to at most 64.
constexpr size_t kSnappyRatioMax = 32;
// The largest window that zstd's compression levels use (128 MiB of address space). It equals the
// library's default limit.
constexpr int kZstdWindowLogMax = 27;

absl::Status Corrupt(std::string_view what) { return MakeError(Errc::kCorruptRecord, what); }

absl::Status TooLarge() {
  return MakeError(Errc::kRecordTooLarge, "the batch is too large once decompressed");
}

class PlainDecompressor final : public Decompressor {
 public:
  PlainDecompressor(std::string_view plain, size_t bytes_max)
      : Decompressor(bytes_max), plain_(plain) {}

 private:
  absl::StatusOr<size_t> Next(char* out, size_t capacity) override {
    const size_t count = std::min(capacity, plain_.size());
    if (count > 0) std::memcpy(out, plain_.data(), count);
    plain_.remove_prefix(count);
    return count;
  }

  std::string_view plain_;
};

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor(std::string_view compressed, size_t bytes_max) : Decompressor(bytes_max) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
    stream_.avail_in = static_cast<uInt>(compressed.size());
    started_ = inflateInit2(&stream_, 15 + 16) == Z_OK;
  }
  ~GzipDecompressor() override {
    if (started_) inflateEnd(&stream_);
  }
  GzipDecompressor(const GzipDecompressor&) = delete;
  GzipDecompressor& operator=(const GzipDecompressor&) = delete;

 private:
  absl::StatusOr<size_t> Next(char* out, size_t capacity) override {
    if (!started_) return Corrupt("cannot initialize zlib");
    const auto space =
        static_cast<uInt>(std::min<size_t>(capacity, std::numeric_limits<uInt>::max()));
    stream_.next_out = reinterpret_cast<Bytef*>(out);
    stream_.avail_out = space;
    while (!ended_ && stream_.avail_out == space) {
      const int result = inflate(&stream_, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END)
        return Corrupt("invalid or truncated gzip stream");
      if (result != Z_STREAM_END) continue;
      ended_ = stream_.avail_in == 0;
      // A gzip file may consist of several concatenated members.
      if (!ended_ && inflateReset(&stream_) != Z_OK) return Corrupt("bytes after the gzip stream");
    }
    return space - stream_.avail_out;
  }

  z_stream stream_{};
  bool started_ = false;
  bool ended_ = false;
};

class SnappyDecompressor final : public Decompressor {
 public:
  SnappyDecompressor(std::string_view compressed, size_t bytes_max)
      : Decompressor(bytes_max),
        compressed_(compressed),
        bytes_max_(bytes_max),
        framed_(compressed.starts_with(kXerialMagic)),
        ended_(false) {}

 private:
  absl::StatusOr<size_t> Next(char* out, size_t capacity) override {
    while (at_ == block_.size()) {
      if (ended_) return size_t{0};
      ASSIGN_OR_RETURN(const std::string_view compressed, TakeBlock());
      if (compressed.empty()) continue;
      ASSIGN_OR_RETURN(const size_t length, LengthOf(compressed));
      const bool direct = length <= capacity;
      block_.resize(direct ? 0 : length);
      at_ = 0;
      if (!snappy::RawUncompress(compressed.data(), compressed.size(),
                                 direct ? out : block_.data()))
        return Corrupt("not a snappy block");
      if (direct && length > 0) return length;
    }
    const size_t count = std::min(capacity, block_.size() - at_);
    std::memcpy(out, block_.data() + at_, count);
    at_ += count;
    return count;
  }

  // The next compressed block. Empty after a stream header and at the end of the input.
  absl::StatusOr<std::string_view> TakeBlock() {
    if (!framed_) {
      ended_ = true;
      if (compressed_.empty()) return Corrupt("not a snappy block");
      return compressed_;
    }
    if (compressed_.empty()) {
      ended_ = true;
      return compressed_;
    }
    if (compressed_.starts_with(kXerialMagic)) {  // Streams may be concatenated.
      if (compressed_.size() < kXerialHeaderBytes) return Corrupt("truncated snappy frame header");
      compressed_.remove_prefix(kXerialHeaderBytes);
      return std::string_view();
    }
    if (compressed_.size() < 4) return Corrupt("truncated snappy frame");
    const auto length = LoadBigEndian<uint32_t>(compressed_.data());
    compressed_.remove_prefix(4);
    if (length == 0 || length > compressed_.size()) return Corrupt("truncated snappy frame");
    const std::string_view block = compressed_.substr(0, length);
    compressed_.remove_prefix(length);
    return block;
  }

  absl::StatusOr<size_t> LengthOf(std::string_view block) const {
    size_t length = 0;
    if (!snappy::GetUncompressedLength(block.data(), block.size(), &length) ||
        length > block.size() * kSnappyRatioMax) {
      return Corrupt("not a snappy block");
    }
    if (length > bytes_max_) return TooLarge();
    return length;
  }

  std::string_view compressed_;
  const size_t bytes_max_;
  const bool framed_;
  bool ended_;
  std::string block_;  // A decompressed block that did not fit in the caller's buffer.
  size_t at_ = 0;
};

class Lz4Decompressor final : public Decompressor {
 public:
  Lz4Decompressor(std::string_view compressed, size_t bytes_max)
      : Decompressor(bytes_max), compressed_(compressed) {
    LZ4F_dctx* raw = nullptr;
    if (LZ4F_isError(LZ4F_createDecompressionContext(&raw, LZ4F_VERSION)) == 0) context_.reset(raw);
  }

 private:
  struct Free {
    void operator()(LZ4F_dctx* context) const { LZ4F_freeDecompressionContext(context); }
  };

  absl::StatusOr<size_t> Next(char* out, size_t capacity) override {
    if (context_ == nullptr) return Corrupt("cannot initialize lz4");
    while (!ended_) {
      size_t out_bytes = capacity;
      size_t in_bytes = compressed_.size();
      const size_t hint =
          LZ4F_decompress(context_.get(), out, &out_bytes, compressed_.data(), &in_bytes, nullptr);
      if (LZ4F_isError(hint) != 0) return Corrupt("not an lz4 frame");
      compressed_.remove_prefix(in_bytes);
      ended_ = hint == 0;
      if (ended_ && !compressed_.empty()) return Corrupt("bytes after the lz4 frame");
      if (out_bytes > 0) return out_bytes;
      if (!ended_ && in_bytes == 0) return Corrupt("truncated lz4 frame");
    }
    return size_t{0};
  }

  std::string_view compressed_;
  std::unique_ptr<LZ4F_dctx, Free> context_;
  bool ended_ = false;
};

class ZstdDecompressor final : public Decompressor {
 public:
  ZstdDecompressor(std::string_view compressed, size_t bytes_max)
      : Decompressor(bytes_max),
        context_(ZSTD_createDCtx()),
        in_{compressed.data(), compressed.size(), 0} {
    if (context_ != nullptr && ZSTD_isError(ZSTD_DCtx_setParameter(
                                   context_.get(), ZSTD_d_windowLogMax, kZstdWindowLogMax)) != 0) {
      context_ = nullptr;
    }
  }

 private:
  struct Free {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };

  absl::StatusOr<size_t> Next(char* out, size_t capacity) override {
    if (context_ == nullptr) return Corrupt("cannot initialize zstd");
    while (!ended_ || in_.pos < in_.size) {
      ZSTD_outBuffer space{out, capacity, 0};
      const size_t in_before = in_.pos;
      const size_t hint = ZSTD_decompressStream(context_.get(), &space, &in_);
      if (ZSTD_isError(hint) != 0) return Corrupt("not a zstd frame");
      ended_ = hint == 0;
      if (space.pos > 0) return space.pos;
      if (!ended_ && in_.pos == in_before) return Corrupt("truncated zstd frame");
    }
    return size_t{0};
  }

  std::unique_ptr<ZSTD_DCtx, Free> context_;
  ZSTD_inBuffer in_;
  bool ended_ = false;
};

}  // namespace

absl::StatusOr<size_t> Decompressor::Read(char* out, size_t capacity) {
  if (bytes_left_ == 0) {
    char more = 0;
    ASSIGN_OR_RETURN(const size_t count, Next(&more, 1));
    if (count > 0) return TooLarge();
    return count;
  }
  ASSIGN_OR_RETURN(const size_t count, Next(out, std::min(capacity, bytes_left_)));
  bytes_left_ -= count;
  return count;
}

std::unique_ptr<Decompressor> NewDecompressor(Compression codec, std::string_view compressed,
                                              size_t bytes_max) {
  switch (codec) {
    case Compression::kNone:
      break;
    case Compression::kGzip:
      return std::make_unique<GzipDecompressor>(compressed, bytes_max);
    case Compression::kSnappy:
      return std::make_unique<SnappyDecompressor>(compressed, bytes_max);
    case Compression::kLz4:
      return std::make_unique<Lz4Decompressor>(compressed, bytes_max);
    case Compression::kZstd:
      return std::make_unique<ZstdDecompressor>(compressed, bytes_max);
  }
  return std::make_unique<PlainDecompressor>(compressed, bytes_max);
}

bool HasLinkedBlocks(std::string_view lz4_frame) {
  constexpr size_t kFlagsAt = 4;  // Behind the magic number.
  constexpr uint8_t kIndependentBlocks = 0x20;
  return lz4_frame.size() > kFlagsAt &&
         (static_cast<uint8_t>(lz4_frame[kFlagsAt]) & kIndependentBlocks) == 0;
}

}  // namespace garam
