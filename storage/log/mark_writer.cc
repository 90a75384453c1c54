#include "storage/log/mark_writer.h"

#include <cstdint>

#include "common/check.h"

namespace garam::storage {

bool MarkWriter::MayCover(LogIndex from) const {
  const auto covers = [from](const std::optional<LogPoint>& mark) {
    return mark && mark->at.index > from;
  };
  return covers(point_) || covers(refused_) || covers(staged_);
}

void MarkWriter::Reset(const std::optional<DurableMark>& found) {
  GARAM_CHECK(!staged_);
  point_ = found ? std::optional(found->point) : std::nullopt;
  refused_.reset();
}

void MarkWriter::Stage(const LogPoint& end, bool urgent, KvBatch& batch) {
  const MonoTime now = clock_.Mono();
  const bool due = urgent || awaited_ || !point_ || now - staged_at_ >= kInterval;
  if (!due || (point_ && point_->at.index == end.at.index)) return;
  const std::shared_ptr<Segment>& active = contents_.segments.back();
  GARAM_CHECK(!staged_ && !active->sealed && end.segment_base == active->header.base_index,
              "{}: mark before entry {}", active->file->path(), end.at.index.value());
  staged_at_ = now;
  staged_ = end;
  for (const std::shared_ptr<Segment>& segment : contents_.segments) {
    if (segment->sealed) continue;
    const size_t rows = segment->index->rows().size();
    uint32_t pieces = segment->index_pieces;
    if (segment->index_rows < rows) {
      if (pieces == 0) rows_.StageDropUnsealed(segment->header.base_index, batch);
      rows_.StagePiece(segment->header.base_index, pieces++,
                       segment->index->Encode(segment->index_rows, rows), batch);
      staged_indexes_.emplace_back(segment, rows);
    }
    if (segment == active) rows_.StageMark({end, pieces, segment->created_ms}, batch);
  }
  StageEntryRows(end.at.index, batch);
}

void MarkWriter::Confirm() {
  if (!staged_) return;
  point_ = staged_;
  refused_.reset();
  for (const auto& [segment, rows] : staged_indexes_) {
    ++segment->index_pieces;
    segment->index_rows = rows;
  }
  Discard();
}

void MarkWriter::Refuse() {
  if (staged_) refused_ = staged_;
  Discard();
}

void MarkWriter::Discard() {
  staged_.reset();
  staged_indexes_.clear();
}

void MarkWriter::Lower(const LogPoint& end, KvBatch& batch) {
  GARAM_CHECK(MayCover(end.at.index));
  Discard();
  refused_.reset();
  // The stored index rows above `end` are deleted, and those below it become one piece.
  Segment& segment = *contents_.segments.back();
  rows_.StageDropUnsealedFrom(end.segment_base, batch);
  segment.index_rows = segment.index->rows().size();
  segment.index_pieces = 1;
  rows_.StagePiece(end.segment_base, 0, segment.index->Encode(1, segment.index_rows), batch);
  StageEntryRows(end.at.index, batch);
  rows_.StageMark({end, segment.index_pieces, segment.created_ms}, batch);
  point_ = end;
}

void MarkWriter::StageEntryRows(LogIndex end, KvBatch& batch) const {
  rows_.StageTerms(*contents_.terms, end, batch);
  rows_.StageConfigurations(contents_.configurations, end, batch);
  rows_.StagePendingStarts(contents_.pending_starts, end, batch);
}

}  // namespace garam::storage
