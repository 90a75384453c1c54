#include "storage/format/tier_state.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/byte_codec.h"
#include "common/types/log_start.h"

namespace garam::storage {
namespace {

constexpr size_t kEpochRowBytes = sizeof(int32_t) + 2 * sizeof(int64_t);

std::optional<TermRows> DecodeEpochs(ByteReader& reader) {
  if (reader.left() % kEpochRowBytes != 0) return std::nullopt;
  std::vector<TermRow> rows;
  while (reader.left() > 0) {
    const TermRow row{Term(reader.Get<int32_t>()), LogIndex(reader.Get<int64_t>()),
                      Offset(reader.Get<int64_t>())};
    if (!rows.empty() &&
        (row.term <= rows.back().term || row.first_offset < rows.back().first_offset)) {
      return std::nullopt;
    }
    rows.push_back(row);
  }
  return TermRows(std::move(rows));
}

}  // namespace

void TierState::AdvanceStart(Offset to) {
  start = std::max(start, to);
  local_start = std::max(local_start, start);
  end = std::max(end, start);
  if (!has_remote_only()) remote_time_ms = -1;
  const std::vector<TermRow>& rows = epochs.rows();
  auto first = std::ranges::upper_bound(rows, start, {}, &TermRow::first_offset);
  if (start == end) {
    first = rows.end();
  } else if (first != rows.begin()) {
    --first;
  }
  epochs = TermRows(std::vector<TermRow>(first, rows.end()));
}

void TierState::LimitOffsets(Offset log_end) {
  for (Offset* offset : {&start, &local_start, &end}) *offset = std::min(*offset, log_end);
}

TermRows TierState::EpochsWith(const TermRows& local) const {
  TermRows all = epochs;
  for (const TermRow& row : local.rows()) {
    if (all.rows().empty() || all.rows().back().term < row.term) {
      all.Append(row.term, row.first_index, row.first_offset);
    }
  }
  return all;
}

std::string EncodeTierState(const TierState& state) {
  std::string payload;
  ByteWriter writer(payload);
  writer.Put(kTieredLogStartFormat);
  writer.Put(state.local_start.value());
  writer.Put(state.term.value());
  writer.Put(state.index.value());
  writer.Put(static_cast<uint8_t>(state.mode));
  writer.Put(state.store_id);
  writer.Put(state.generation);
  writer.Put(state.start.value());
  writer.Put(state.end.value());
  writer.Put(state.end_position);
  writer.Put(state.remote_time_ms);
  for (const TermRow& row : state.epochs.rows()) {
    writer.Put(row.term.value());
    writer.Put(row.first_index.value());
    writer.Put(row.first_offset.value());
  }
  return payload;
}

TierStatePtr DecodeTierState(std::string_view payload) {
  ByteReader reader(payload);
  if (reader.Get<char>() != kTieredLogStartFormat) return nullptr;
  TierState state;
  state.local_start = Offset(reader.Get<int64_t>());
  state.term = Term(reader.Get<int32_t>());
  state.index = LogIndex(reader.Get<int64_t>());
  state.mode = static_cast<TierState::Mode>(reader.Get<uint8_t>());
  state.store_id = reader.Get<uint64_t>();
  state.generation = reader.Get<int64_t>();
  state.start = Offset(reader.Get<int64_t>());
  state.end = Offset(reader.Get<int64_t>());
  state.end_position = reader.Get<int64_t>();
  state.remote_time_ms = reader.Get<int64_t>();
  std::optional<TermRows> epochs = DecodeEpochs(reader);
  const bool is_ordered = Offset(0) <= state.start && state.start <= state.local_start &&
                          state.local_start <= state.end;
  if (!reader.done() || !epochs || !is_ordered || state.mode > TierState::Mode::kDeleting ||
      state.generation < 0 || state.end_position < 0) {
    return nullptr;
  }
  state.epochs = *std::move(epochs);
  return std::make_shared<const TierState>(std::move(state));
}

}  // namespace garam::storage
