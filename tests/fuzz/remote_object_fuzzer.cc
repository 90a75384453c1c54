// Fuzzes tiered storage with names, tier states, trailers and blocks. The checksums are made to
// match, so that the decoders behind them are reached.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/crc32c.h"
#include "storage/format/tier_state.h"
#include "storage/remote/block.h"
#include "storage/remote/marker_contents.h"
#include "tests/fuzz/allocation_limit.h"
#include "tests/fuzz/require.h"

namespace garam::storage {
namespace {

constexpr Offset kFuzzedEnd{3};

void CheckNames(std::string_view text) {
  if (const auto segment = ParseSegmentName(text)) {
    fuzz::Require(NameOf(*segment) == text, "a segment has two names");
  }
  if (const auto marker = ParseMarkerName(text)) {
    fuzz::Require(NameOf(*marker) == text, "a marker has two names");
  }
}

void CheckMarker(std::string_view text) {
  if (const auto epochs = DecodeMarkerContents(text)) {
    fuzz::Require(EncodeMarkerContents(*epochs) == text, "a marker has two encodings");
  }
}

void CheckTrailer(std::string_view text) {
  const auto trailer =
      DecodeTrailer({.end = kFuzzedEnd, .segment_bytes = 100, .checksum = Crc32c(text)}, text);
  if (!trailer) return;
  fuzz::Require(EncodeTrailer(*trailer) == text, "a trailer has two encodings");
  fuzz::Require(trailer->BlockOf(kFuzzedEnd - 1).end == kFuzzedEnd, "the last offset has no block");
}

void CheckBlock(std::string_view text) {
  const BlockInfo info{
      .size = static_cast<uint32_t>(text.size()), .checksum = Crc32c(text), .end = kFuzzedEnd};
  const auto block = Block::Verify(info, {}, Bytes::Copy(text));
  if (!block) return;
  for (Offset from; from < kFuzzedEnd; from = from + 1) {
    fuzz::Require(block->Read(from, kFuzzedEnd, 0, true).size() == 1, "a read finds no batch");
  }
}

}  // namespace
}  // namespace garam::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace garam;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const fuzz::AllocationLimit limit(size, 30, 64 << 10);
  storage::CheckNames(text);
  storage::CheckMarker(text);
  storage::CheckTrailer(text);
  storage::CheckBlock(text);
  if (const storage::TierStatePtr state = storage::DecodeTierState(text)) {
    fuzz::Require(state->start <= state->local_start && state->local_start <= state->end,
                  "the offsets of a tier state are not in order");
  }
  return 0;
}
