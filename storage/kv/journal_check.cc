#include "storage/kv/journal_check.h"

#include <algorithm>
#include <cstdint>

#include "common/crc32c.h"

namespace garam::storage {
namespace {

// A journal is a sequence of blocks. A record is one fragment, or several if it crosses a block
// boundary. A fragment has a checksum (4 bytes), a length (2), a type (1) and the payload. The end
// of a block is padded with zeros if no header fits there.
constexpr size_t kBlockBytes = 32 << 10;
constexpr size_t kFragmentHeaderBytes = 7;
constexpr size_t kTypeAt = 6;
constexpr size_t kSectorBytes = 512;
constexpr char kLastType = 4;  // Full, first, middle, last.

uint32_t LittleEndian(std::string_view bytes) {
  uint32_t value = 0;
  for (size_t i = bytes.size(); i > 0; --i) value = value << 8 | static_cast<uint8_t>(bytes[i - 1]);
  return value;
}

// RocksDB stores checksums masked, because a CRC of data that contains CRCs is weaker.
uint32_t Masked(uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8; }

size_t LengthOf(std::string_view fragment) { return LittleEndian(fragment.substr(4, 2)); }

bool ChecksumMatches(std::string_view fragment, size_t length) {
  return Masked(Crc32c(fragment.substr(kTypeAt, 1 + length))) ==
         LittleEndian(fragment.substr(0, 4));
}

// The size of the valid fragment at the start of `rest`, the remainder of a block; 0 if there is
// none.
size_t ValidFragmentSize(std::string_view rest) {
  if (rest.size() < kFragmentHeaderBytes) return 0;
  const size_t length = LengthOf(rest);
  if (rest[kTypeAt] < 1 || rest[kTypeAt] > kLastType) return 0;
  if (length > rest.size() - kFragmentHeaderBytes || !ChecksumMatches(rest, length)) return 0;
  return kFragmentHeaderBytes + length;
}

// Whether the file ends inside the fragment at the start of `rest`, the remainder of the file. If
// the checksum matches a shorter payload, the fragment is complete and its length field is damaged.
bool IsCutOff(std::string_view rest, size_t left_in_block) {
  if (rest.size() < kFragmentHeaderBytes) return true;
  const size_t end = kFragmentHeaderBytes + LengthOf(rest);
  if (end > left_in_block || end <= rest.size()) return false;
  const uint32_t stored = LittleEndian(rest.substr(0, 4));
  uint32_t crc = Crc32c(rest.substr(kTypeAt, 1));
  for (size_t at = kFragmentHeaderBytes; at < rest.size() && Masked(crc) != stored; ++at) {
    crc = Crc32c(rest.substr(at, 1), crc);
  }
  return Masked(crc) != stored;
}

// Whether the file is all zeros from `at` or from a sector boundary on: its size was extended, but
// the data never reached the disk.
bool EndsInZeros(std::string_view journal, size_t at) {
  const size_t last = journal.find_last_not_of('\0');
  const size_t written = last == std::string_view::npos ? 0 : last + 1;
  if (written <= at) return true;
  return (written + kSectorBytes - 1) / kSectorBytes * kSectorBytes < journal.size();
}

}  // namespace

std::optional<size_t> FindJournalDamage(std::string_view journal) {
  size_t at = 0;
  while (at < journal.size()) {
    const size_t left_in_block = kBlockBytes - at % kBlockBytes;
    const std::string_view rest = journal.substr(at);
    if (left_in_block < kFragmentHeaderBytes) {
      at += std::min(left_in_block, rest.size());
      continue;
    }
    const size_t size = ValidFragmentSize(rest.substr(0, left_in_block));
    if (size == 0) {
      const bool torn = IsCutOff(rest, left_in_block) || EndsInZeros(journal, at);
      return torn ? std::nullopt : std::optional(at);
    }
    at += size;
  }
  return std::nullopt;
}

}  // namespace garam::storage
