#include "storage/remote/marker_contents.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "common/byte_codec.h"
#include "common/crc32c.h"

namespace garam::storage {
namespace {

constexpr uint8_t kMarkerFormat = 1;
constexpr size_t kMarkerRowBytes = sizeof(int32_t) + sizeof(int64_t);

}  // namespace

std::string EncodeMarkerContents(const TermRows& epochs) {
  std::string bytes;
  ByteWriter writer(bytes);
  writer.Put(kMarkerFormat);
  for (const TermRow& row : epochs.rows()) {
    writer.Put(row.term.value());
    writer.Put(row.first_offset.value());
  }
  writer.Put(Crc32c(bytes));
  return bytes;
}

std::optional<TermRows> DecodeMarkerContents(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.Get<uint8_t>() != kMarkerFormat) return std::nullopt;
  std::vector<TermRow> rows;
  while (reader.left() >= kMarkerRowBytes) {
    const TermRow row{Term(reader.Get<int32_t>()), LogIndex(), Offset(reader.Get<int64_t>())};
    const TermRow before = rows.empty() ? TermRow() : rows.back();
    if (row.term <= before.term || row.first_offset < before.first_offset) return std::nullopt;
    rows.push_back(row);
  }
  const uint32_t checksum = Crc32c(bytes.substr(0, bytes.size() - reader.left()));
  if (reader.Get<uint32_t>() != checksum || !reader.done()) return std::nullopt;
  return TermRows(std::move(rows));
}

}  // namespace garam::storage
