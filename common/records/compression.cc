#include "common/records/compression.h"

#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "common/endian.h"
#include "common/records/xerial.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr size_t kFirstOutputBytes = 16 * 1024;
constexpr size_t kPieceBytes = 64 * 1024;
constexpr int kGzipLevel = -1;
constexpr int kLz4Level = 9;
constexpr int kZstdLevel = 3;

// Packs what is written to it, and appends it to a string.
class Packer {
 public:
  explicit Packer(std::string& out) : out_(out) {}
  virtual ~Packer() = default;
  Packer(const Packer&) = delete;
  Packer& operator=(const Packer&) = delete;

  // Once with `last`, and then no more.
  virtual void Write(std::string_view plain, bool last) = 0;

 protected:
  // Room for `count` more bytes, of which Keep says how many were used.
  char* Extend(size_t count) {
    used_ = out_.size();
    out_.resize(used_ + count);
    return out_.data() + used_;
  }
  void Keep(size_t count) { out_.resize(used_ + count); }
  void Append(std::string_view bytes) { out_ += bytes; }
  void AppendInt32(int32_t value) { StoreBigEndian<int32_t>(Extend(sizeof(value)), value); }

 private:
  std::string& out_;
  size_t used_ = 0;
};

class PlainPacker final : public Packer {
 public:
  using Packer::Packer;
  void Write(std::string_view plain, bool) override { Append(plain); }
};

class GzipPacker final : public Packer {
 public:
  GzipPacker(std::string& out, int level) : Packer(out) {
    deflateInit2(&stream_, level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);
  }
  ~GzipPacker() override { deflateEnd(&stream_); }

  void Write(std::string_view plain, bool last) override {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
    stream_.avail_in = static_cast<uInt>(plain.size());
    size_t room = last ? deflateBound(&stream_, plain.size()) : kFirstOutputBytes;
    do {
      stream_.next_out = reinterpret_cast<Bytef*>(Extend(room));
      stream_.avail_out = static_cast<uInt>(room);
      deflate(&stream_, last ? Z_FINISH : Z_NO_FLUSH);
      Keep(room - stream_.avail_out);
      room = kFirstOutputBytes;
    } while (stream_.avail_out == 0);
  }

 private:
  z_stream stream_{};
};

class SnappyPacker final : public Packer {
 public:
  explicit SnappyPacker(std::string& out) : Packer(out) {
    Append(kXerialMagic);
    AppendInt32(1);  // Version, and the oldest that can read it.
    AppendInt32(1);
  }

  void Write(std::string_view plain, bool last) override {
    while (!plain.empty()) {
      // Whole blocks go as they lie there.
      const bool direct = rest_.empty() && plain.size() >= kXerialBlockBytes;
      const size_t count = std::min(kXerialBlockBytes - rest_.size(), plain.size());
      if (direct) {
        AppendBlock(plain.substr(0, count));
      } else {
        rest_ += plain.substr(0, count);
        if (rest_.size() == kXerialBlockBytes) FlushRest();
      }
      plain.remove_prefix(count);
    }
    if (last) FlushRest();
  }

 private:
  void FlushRest() {
    if (!rest_.empty()) AppendBlock(rest_);
    rest_.clear();
  }
  void AppendBlock(std::string_view plain) {
    const std::string block = CompressSnappyRaw(plain);
    AppendInt32(static_cast<int32_t>(block.size()));
    Append(block);
  }

  std::string rest_;
};

class Lz4Packer final : public Packer {
 public:
  Lz4Packer(std::string& out, int level) : Packer(out) {
    // Java's clients read no others.
    preferences_.frameInfo.blockMode = LZ4F_blockIndependent;
    preferences_.frameInfo.blockSizeID = LZ4F_max64KB;
    preferences_.compressionLevel = level == kLz4Level ? 0 : level;
    LZ4F_cctx* raw = nullptr;
    LZ4F_createCompressionContext(&raw, LZ4F_VERSION);
    context_.reset(raw);
    Keep(
        LZ4F_compressBegin(raw, Extend(LZ4F_HEADER_SIZE_MAX), LZ4F_HEADER_SIZE_MAX, &preferences_));
  }

  void Write(std::string_view plain, bool last) override {
    size_t room = LZ4F_compressBound(plain.size(), &preferences_);
    Keep(LZ4F_compressUpdate(context_.get(), Extend(room), room, plain.data(), plain.size(),
                             nullptr));
    if (!last) return;
    room = LZ4F_compressBound(0, &preferences_);
    Keep(LZ4F_compressEnd(context_.get(), Extend(room), room, nullptr));
  }

 private:
  struct Free {
    void operator()(LZ4F_cctx* context) const { LZ4F_freeCompressionContext(context); }
  };

  LZ4F_preferences_t preferences_{};
  std::unique_ptr<LZ4F_cctx, Free> context_;
};

class ZstdPacker final : public Packer {
 public:
  ZstdPacker(std::string& out, int level, size_t plain_bytes)
      : Packer(out), context_(ZSTD_createCCtx()) {
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, level);
    // Memory by what there is, not by what the level may need.
    ZSTD_CCtx_setPledgedSrcSize(context_.get(), plain_bytes);
  }

  void Write(std::string_view plain, bool last) override {
    ZSTD_inBuffer in{plain.data(), plain.size(), 0};
    const size_t room =
        last ? std::max(ZSTD_compressBound(plain.size()), kFirstOutputBytes) : kFirstOutputBytes;
    size_t hint = 0;
    do {
      ZSTD_outBuffer space{Extend(room), room, 0};
      hint = ZSTD_compressStream2(context_.get(), &space, &in, last ? ZSTD_e_end : ZSTD_e_continue);
      Keep(space.pos);
    } while (ZSTD_isError(hint) == 0 && (last ? hint != 0 : in.pos < in.size));
  }

 private:
  struct Free {
    void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  };

  std::unique_ptr<ZSTD_CCtx, Free> context_;
};

std::unique_ptr<Packer> NewPacker(const Packing& packing, size_t plain_bytes, std::string& out) {
  switch (packing.codec) {
    case Compression::kNone:
      break;
    case Compression::kGzip:
      return std::make_unique<GzipPacker>(out, packing.level);
    case Compression::kSnappy:
      return std::make_unique<SnappyPacker>(out);
    case Compression::kLz4:
      return std::make_unique<Lz4Packer>(out, packing.level);
    case Compression::kZstd:
      return std::make_unique<ZstdPacker>(out, packing.level, plain_bytes);
  }
  return std::make_unique<PlainPacker>(out);
}

}  // namespace

Packing DefaultPacking(Compression codec) {
  switch (codec) {
    case Compression::kGzip:
      return {codec, kGzipLevel};
    case Compression::kLz4:
      return {codec, kLz4Level};
    case Compression::kZstd:
      return {codec, kZstdLevel};
    case Compression::kNone:
    case Compression::kSnappy:
      break;
  }
  return {codec, 0};
}

absl::Status DecompressInto(Compression codec, std::string_view packed, size_t bytes_max,
                            std::string& out) {
  const std::unique_ptr<Decompressor> from = NewDecompressor(codec, packed, bytes_max);
  out.resize(std::min(bytes_max + 1, std::max(packed.size() * 4, kFirstOutputBytes)));
  size_t used = 0;
  while (true) {
    // The one byte more is where the end shows.
    if (used == out.size()) out.resize(std::min(bytes_max + 1, used * 2));
    ASSIGN_OR_RETURN(const size_t count, from->Read(out.data() + used, out.size() - used));
    if (count == 0) break;
    used += count;
  }
  out.resize(used);
  return absl::OkStatus();
}

absl::StatusOr<std::string> Decompress(Compression codec, std::string_view packed,
                                       size_t bytes_max) {
  std::string out;
  RETURN_IF_ERROR(DecompressInto(codec, packed, bytes_max, out));
  return out;
}

std::string CompressSnappyRaw(std::string_view raw) {
  std::string out;
  snappy::Compress(raw.data(), raw.size(), &out);
  return out;
}

std::string Compress(Compression codec, std::string_view raw) {
  std::string out;
  NewPacker(DefaultPacking(codec), raw.size(), out)->Write(raw, /*last=*/true);
  return out;
}

absl::Status Repack(Decompressor& from, size_t plain_bytes, const Packing& packing,
                    size_t out_bytes_max, std::string& out) {
  const std::unique_ptr<Packer> packer = NewPacker(packing, plain_bytes, out);
  const auto piece = std::make_unique_for_overwrite<char[]>(kPieceBytes);
  size_t count = 0;
  do {
    ASSIGN_OR_RETURN(count, from.Read(piece.get(), kPieceBytes));
    packer->Write({piece.get(), count}, /*last=*/count == 0);
    if (out.size() > out_bytes_max) {
      return MakeError(Errc::kRecordTooLarge, "the batch is too large after recompression");
    }
  } while (count > 0);
  return absl::OkStatus();
}

}  // namespace garam
