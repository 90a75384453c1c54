#include "common/decompressor.h"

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
#include "common/status.h"
#include "common/xerial.h"

namespace garam {
namespace {

// A snappy element makes at most 64 bytes out of 3.
constexpr size_t kSnappyRatioMax = 32;
// What zstd's own levels reach (128 MiB of address space); the library's default, said aloud.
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
  absl::StatusOr<size_t> Next(char* out, size_t room) override {
    const size_t count = std::min(room, plain_.size());
    if (count > 0) std::memcpy(out, plain_.data(), count);
    plain_.remove_prefix(count);
    return count;
  }

  std::string_view plain_;
};

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor(std::string_view packed, size_t bytes_max) : Decompressor(bytes_max) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream_.avail_in = static_cast<uInt>(packed.size());
    started_ = inflateInit2(&stream_, 15 + 16) == Z_OK;
  }
  ~GzipDecompressor() override {
    if (started_) inflateEnd(&stream_);
  }
  GzipDecompressor(const GzipDecompressor&) = delete;
  GzipDecompressor& operator=(const GzipDecompressor&) = delete;

 private:
  absl::StatusOr<size_t> Next(char* out, size_t room) override {
    if (!started_) return Corrupt("zlib does not start");
    const auto space = static_cast<uInt>(std::min<size_t>(room, std::numeric_limits<uInt>::max()));
    stream_.next_out = reinterpret_cast<Bytef*>(out);
    stream_.avail_out = space;
    while (!ended_ && stream_.avail_out == space) {
      const int result = inflate(&stream_, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END)
        return Corrupt("not a gzip stream, or a torn one");
      if (result != Z_STREAM_END) continue;
      ended_ = stream_.avail_in == 0;
      // Several members in a row are one gzip file.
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
  SnappyDecompressor(std::string_view packed, size_t bytes_max)
      : Decompressor(bytes_max),
        packed_(packed),
        bytes_max_(bytes_max),
        framed_(packed.starts_with(kXerialMagic)),
        ended_(false) {}

 private:
  absl::StatusOr<size_t> Next(char* out, size_t room) override {
    while (at_ == block_.size()) {
      if (ended_) return size_t{0};
      ASSIGN_OR_RETURN(const std::string_view packed, TakeBlock());
      if (packed.empty()) continue;
      ASSIGN_OR_RETURN(const size_t length, LengthOf(packed));
      const bool direct = length <= room;
      block_.resize(direct ? 0 : length);
      at_ = 0;
      if (!snappy::RawUncompress(packed.data(), packed.size(), direct ? out : block_.data()))
        return Corrupt("not a snappy block");
      if (direct && length > 0) return length;
    }
    const size_t count = std::min(room, block_.size() - at_);
    std::memcpy(out, block_.data() + at_, count);
    at_ += count;
    return count;
  }

  // The next block as it is packed; nothing where there is only a header, or no more.
  absl::StatusOr<std::string_view> TakeBlock() {
    if (!framed_) {
      ended_ = true;
      if (packed_.empty()) return Corrupt("not a snappy block");
      return packed_;
    }
    if (packed_.empty()) {
      ended_ = true;
      return packed_;
    }
    if (packed_.starts_with(kXerialMagic)) {  // Streams may follow each other.
      if (packed_.size() < kXerialHeaderBytes) return Corrupt("a torn snappy frame header");
      packed_.remove_prefix(kXerialHeaderBytes);
      return std::string_view();
    }
    if (packed_.size() < 4) return Corrupt("a torn snappy frame");
    const auto length = LoadBigEndian<uint32_t>(packed_.data());
    packed_.remove_prefix(4);
    if (length == 0 || length > packed_.size()) return Corrupt("a torn snappy frame");
    const std::string_view block = packed_.substr(0, length);
    packed_.remove_prefix(length);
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

  std::string_view packed_;
  const size_t bytes_max_;
  const bool framed_;
  bool ended_;
  std::string block_;  // What did not fit.
  size_t at_ = 0;
};

class Lz4Decompressor final : public Decompressor {
 public:
  Lz4Decompressor(std::string_view packed, size_t bytes_max)
      : Decompressor(bytes_max), packed_(packed) {
    LZ4F_dctx* raw = nullptr;
    if (LZ4F_isError(LZ4F_createDecompressionContext(&raw, LZ4F_VERSION)) == 0) context_.reset(raw);
  }

 private:
  struct Free {
    void operator()(LZ4F_dctx* context) const { LZ4F_freeDecompressionContext(context); }
  };

  absl::StatusOr<size_t> Next(char* out, size_t room) override {
    if (context_ == nullptr) return Corrupt("lz4 does not start");
    while (!ended_) {
      size_t out_bytes = room;
      size_t in_bytes = packed_.size();
      const size_t hint =
          LZ4F_decompress(context_.get(), out, &out_bytes, packed_.data(), &in_bytes, nullptr);
      if (LZ4F_isError(hint) != 0) return Corrupt("not an lz4 frame");
      packed_.remove_prefix(in_bytes);
      ended_ = hint == 0;
      if (ended_ && !packed_.empty()) return Corrupt("bytes after the lz4 frame");
      if (out_bytes > 0) return out_bytes;
      if (!ended_ && in_bytes == 0) return Corrupt("a torn lz4 frame");
    }
    return size_t{0};
  }

  std::string_view packed_;
  std::unique_ptr<LZ4F_dctx, Free> context_;
  bool ended_ = false;
};

class ZstdDecompressor final : public Decompressor {
 public:
  ZstdDecompressor(std::string_view packed, size_t bytes_max)
      : Decompressor(bytes_max), context_(ZSTD_createDCtx()), in_{packed.data(), packed.size(), 0} {
    if (context_ != nullptr && ZSTD_isError(ZSTD_DCtx_setParameter(
                                   context_.get(), ZSTD_d_windowLogMax, kZstdWindowLogMax)) != 0) {
      context_ = nullptr;
    }
  }

 private:
  struct Free {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };

  absl::StatusOr<size_t> Next(char* out, size_t room) override {
    if (context_ == nullptr) return Corrupt("zstd does not start");
    while (!ended_ || in_.pos < in_.size) {
      ZSTD_outBuffer space{out, room, 0};
      const size_t in_before = in_.pos;
      const size_t hint = ZSTD_decompressStream(context_.get(), &space, &in_);
      if (ZSTD_isError(hint) != 0) return Corrupt("not a zstd frame");
      ended_ = hint == 0;
      if (space.pos > 0) return space.pos;
      if (!ended_ && in_.pos == in_before) return Corrupt("a torn zstd frame");
    }
    return size_t{0};
  }

  std::unique_ptr<ZSTD_DCtx, Free> context_;
  ZSTD_inBuffer in_;
  bool ended_ = false;
};

}  // namespace

absl::StatusOr<size_t> Decompressor::Read(char* out, size_t room) {
  if (bytes_left_ == 0) {
    char more = 0;
    ASSIGN_OR_RETURN(const size_t count, Next(&more, 1));
    if (count > 0) return TooLarge();
    return count;
  }
  ASSIGN_OR_RETURN(const size_t count, Next(out, std::min(room, bytes_left_)));
  bytes_left_ -= count;
  return count;
}

std::unique_ptr<Decompressor> NewDecompressor(Compression codec, std::string_view packed,
                                              size_t bytes_max) {
  switch (codec) {
    case Compression::kNone:
      break;
    case Compression::kGzip:
      return std::make_unique<GzipDecompressor>(packed, bytes_max);
    case Compression::kSnappy:
      return std::make_unique<SnappyDecompressor>(packed, bytes_max);
    case Compression::kLz4:
      return std::make_unique<Lz4Decompressor>(packed, bytes_max);
    case Compression::kZstd:
      return std::make_unique<ZstdDecompressor>(packed, bytes_max);
  }
  return std::make_unique<PlainDecompressor>(packed, bytes_max);
}

bool HasLinkedBlocks(std::string_view lz4_frame) {
  constexpr size_t kFlagsAt = 4;  // Behind the magic number.
  constexpr uint8_t kIndependentBlocks = 0x20;
  return lz4_frame.size() > kFlagsAt &&
         (static_cast<uint8_t>(lz4_frame[kFlagsAt]) & kIndependentBlocks) == 0;
}

}  // namespace garam
