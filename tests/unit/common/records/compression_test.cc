#include "common/records/compression.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <lz4frame.h>

#include "common/status.h"

namespace garam {
namespace {

constexpr Compression kAll[] = {Compression::kGzip, Compression::kSnappy, Compression::kLz4,
                                Compression::kZstd};

std::string SomeText(size_t bytes) {
  std::string text;
  for (int i = 0; text.size() < bytes; ++i) text += "line " + std::to_string(i * 7919) + "\n";
  text.resize(bytes);
  return text;
}

TEST(CompressionTest, GivesBackWhatWasPacked) {
  for (const Compression codec : kAll) {
    for (const size_t size : {size_t{0}, size_t{1}, size_t{1000}, size_t{300'000}}) {
      const std::string text = SomeText(size);
      const absl::StatusOr<std::string> back = Decompress(codec, Compress(codec, text), 1 << 20);
      ASSERT_TRUE(back.ok()) << static_cast<int>(codec) << " " << size << back.status();
      EXPECT_EQ(*back, text);
    }
  }
}

TEST(CompressionTest, ReadsSnappyWithoutFrames) {
  const std::string text = SomeText(100'000);
  EXPECT_EQ(*Decompress(Compression::kSnappy, CompressSnappyRaw(text), 1 << 20), text);
}

TEST(CompressionTest, ReadsSnappyStreamsThatFollowEachOther) {
  const std::string two =
      Compress(Compression::kSnappy, "one ") + Compress(Compression::kSnappy, "two");
  EXPECT_EQ(*Decompress(Compression::kSnappy, two, 100), "one two");
}

TEST(CompressionTest, ReadsGzipMembersThatFollowEachOther) {
  const std::string two =
      Compress(Compression::kGzip, "one ") + Compress(Compression::kGzip, "two");
  EXPECT_EQ(*Decompress(Compression::kGzip, two, 100), "one two");
}

TEST(CompressionTest, StopsAtTheLimit) {
  const std::string zeros(1 << 20, '\0');
  for (const Compression codec : kAll) {
    const std::string packed = Compress(codec, zeros);
    EXPECT_EQ(ErrcOf(Decompress(codec, packed, (1 << 20) - 1).status()), Errc::kRecordTooLarge)
        << static_cast<int>(codec);
    EXPECT_TRUE(Decompress(codec, packed, 1 << 20).ok()) << static_cast<int>(codec);
  }
}

TEST(CompressionTest, RefusesTornInput) {
  for (const Compression codec : kAll) {
    const std::string packed = Compress(codec, SomeText(5000));
    for (size_t size = 0; size < packed.size(); size += size < 64 ? 1 : 97) {
      // A snappy stream may end after any whole frame, its header included.
      if (codec == Compression::kSnappy && size == 16) continue;
      EXPECT_EQ(ErrcOf(Decompress(codec, packed.substr(0, size), 1 << 20).status()),
                Errc::kCorruptRecord)
          << static_cast<int>(codec) << " cut to " << size;
    }
  }
}

TEST(CompressionTest, SurvivesAnyFlippedByte) {
  for (const Compression codec : kAll) {
    const std::string packed = Compress(codec, SomeText(3000));
    for (size_t at = 0; at < packed.size(); ++at) {
      std::string flipped = packed;
      flipped[at] = static_cast<char>(flipped[at] ^ 0xff);
      (void)Decompress(codec, flipped, 1 << 20);
    }
  }
}

TEST(CompressionTest, BelievesNoLengthThatSnappyClaims) {
  const std::string claims_4_gib =
      "\xff\xff\xff\xff\x0f"
      "abc";
  EXPECT_EQ(ErrcOf(Decompress(Compression::kSnappy, claims_4_gib, size_t{1} << 40).status()),
            Errc::kCorruptRecord);
}

TEST(CompressionTest, UnpacksPieceByPieceOfAnySize) {
  const std::string text = SomeText(200'000);
  for (const Compression codec : kAll) {
    const std::string packed = Compress(codec, text);
    for (const size_t room : {size_t{1000}, size_t{70'000}, size_t{1} << 20}) {
      const std::unique_ptr<Decompressor> from = NewDecompressor(codec, packed, text.size());
      std::string back;
      std::string piece(room, '\0');
      for (size_t count = 1; count > 0;) {
        const absl::StatusOr<size_t> got = from->Read(piece.data(), room);
        ASSERT_TRUE(got.ok()) << static_cast<int>(codec) << got.status();
        count = *got;
        back += piece.substr(0, count);
      }
      EXPECT_EQ(back, text) << static_cast<int>(codec) << " " << room;
    }
  }
}

TEST(CompressionTest, PacksAnewAtEveryLevel) {
  const std::string text = SomeText(200'000);
  const std::string packed = Compress(Compression::kSnappy, text);
  size_t fastest = 0;
  for (const Packing packing : {Packing{Compression::kNone}, Packing{Compression::kSnappy},
                                Packing{Compression::kGzip, 1}, Packing{Compression::kGzip, 9},
                                Packing{Compression::kLz4, 9}, Packing{Compression::kLz4, 17},
                                Packing{Compression::kZstd, -5}, Packing{Compression::kZstd, 19}}) {
    std::string out = "head";
    const auto from = NewDecompressor(Compression::kSnappy, packed, text.size());
    ASSERT_TRUE(Repack(*from, text.size(), packing, 1 << 20, out).ok());
    const std::string_view anew = std::string_view(out).substr(4);
    if (packing.codec == Compression::kNone) {
      EXPECT_EQ(anew, text);
      continue;
    }
    EXPECT_EQ(*Decompress(packing.codec, anew, text.size()), text);
    if (packing.level == 9 && packing.codec == Compression::kLz4) fastest = anew.size();
    if (packing.level != 17) continue;
    EXPECT_LT(anew.size(), fastest) << "the default is lz4's fast mode";
  }
}

TEST(CompressionTest, StopsWhenWhatIsPackedAnewIsTooLarge) {
  const std::string packed = Compress(Compression::kZstd, std::string(10 << 20, '\0'));
  const auto from = NewDecompressor(Compression::kZstd, packed, 10 << 20);
  std::string out;
  const absl::Status status = Repack(*from, 10 << 20, {Compression::kNone}, 100'000, out);
  EXPECT_EQ(ErrcOf(status), Errc::kRecordTooLarge);
  EXPECT_LT(out.size(), 300'000U) << "and not after all of it";
}

// Java's clients read no others, so nothing that is packed here may have them.
TEST(CompressionTest, Lz4BlocksStandAlone) {
  const std::string text = SomeText(300'000);
  EXPECT_FALSE(HasLinkedBlocks(Compress(Compression::kLz4, text)));
  LZ4F_preferences_t linked{};
  std::string frame(LZ4F_compressFrameBound(text.size(), &linked), '\0');
  frame.resize(LZ4F_compressFrame(frame.data(), frame.size(), text.data(), text.size(), &linked));
  EXPECT_TRUE(HasLinkedBlocks(frame));
  EXPECT_EQ(*Decompress(Compression::kLz4, frame, text.size()), text) << "old logs may have them";
}

}  // namespace
}  // namespace garam
