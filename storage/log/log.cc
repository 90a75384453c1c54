#include "storage/log/log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/mutation.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "storage/log/append_journal.h"
#include "storage/log/frame_scanner.h"

namespace garam::storage {
namespace {

std::string ParentOf(const std::string& dir) { return dir.substr(0, dir.rfind('/')); }

// Completes or discards what an earlier process had begun in a folder that has these `names`.
absl::Status PrepareFolder(const LogEnv& env, const std::string& dir, const LogIdentity& identity,
                           const std::vector<std::string>& names) {
  RETURN_IF_ERROR(ClaimFolder(env.fs, dir, identity));
  const std::optional<TermCheck> check = TermCheck::Find(names);
  for (const std::string& name : names) {
    if (!name.ends_with(kCleanedSuffix) || (check && name == check->FileName())) continue;
    RETURN_IF_ERROR(env.fs.Remove(absl::StrCat(dir, "/", name)));
  }
  return CarryOutInstall(env.fs, env.kv, identity.group, dir);
}

// An earlier damaged log may be the only copy of its records. The first log and the latest two are
// kept. Those two are subdirectories of the first, so that they are renamed and deleted with it.
absl::Status MoveAside(FileSystem& fs, const std::string& dir) {
  const std::string aside = AsideFolder(dir);
  const absl::StatusOr<std::vector<std::string>> kept = fs.List(aside);
  if (absl::IsNotFound(kept.status())) return fs.Rename(dir, aside);
  RETURN_IF_ERROR(kept.status());
  if (std::ranges::count(*kept, "latest") > 0) {
    RETURN_IF_ERROR(fs.RemoveTree(aside + "/previous"));
    RETURN_IF_ERROR(fs.Rename(aside + "/latest", aside + "/previous"));
  }
  RETURN_IF_ERROR(fs.Rename(dir, aside + "/latest"));
  return fs.SyncDirectory(aside);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Log>> Log::Open(const LogEnv& env, const LogIdentity& identity,
                                               std::string dir, const LogOptions& options,
                                               LogObserver& observer) {
  RETURN_IF_ERROR(ReplayJournals(env.fs, env.kv, ParentOf(dir), identity.group));
  RETURN_IF_ERROR(env.fs.MakeDirectory(dir));
  ASSIGN_OR_RETURN(const std::vector<std::string> names, env.fs.List(dir));
  if (!names.empty()) RETURN_IF_ERROR(PrepareFolder(env, dir, identity, names));
  LogRecovery recovery(env.fs, env.kv, identity.group, dir, options.index_interval_bytes);
  ASSIGN_OR_RETURN(RecoveredLog found, recovery.Run());
  auto log = std::unique_ptr<Log>(new Log(env, identity, std::move(dir), options, observer));
  if (names.empty()) log->queue_.Claim();
  log->Adopt(std::move(found));
  return log;
}

absl::Status Log::Remove(FileSystem& fs, KvStore& kv, RaftGroupId group, const std::string& dir) {
  // Rows first: a folder without rows is a log whose rows were lost; rows without a folder would
  // call a later log of that folder damaged.
  RETURN_IF_ERROR(LogRows(kv, group).RemoveAll());
  RETURN_IF_ERROR(fs.RemoveTree(dir));
  RETURN_IF_ERROR(fs.RemoveTree(AsideFolder(dir)));
  return fs.SyncDirectory(ParentOf(dir));
}

absl::Status Log::GiveUp(FileSystem& fs, KvStore& kv, RaftGroupId group, const std::string& dir) {
  RETURN_IF_ERROR(LogRows(kv, group).RemoveAll());
  RETURN_IF_ERROR(fs.RemoveTree(AsideFolder(dir)));
  // An earlier call may have failed after it renamed the directory.
  if (!absl::IsNotFound(fs.List(dir).status())) {
    RETURN_IF_ERROR(fs.RemoveTree(GivenUpPath(dir)));
    RETURN_IF_ERROR(fs.Rename(dir, GivenUpPath(dir)));
  }
  return fs.SyncDirectory(ParentOf(dir));
}

std::string AsideFolder(const std::string& dir) { return dir + ".damaged"; }

std::string NextAsideFolder(FileSystem& fs, const std::string& dir) {
  const std::string aside = AsideFolder(dir);
  return absl::IsNotFound(fs.List(aside).status()) ? aside : aside + "/latest";
}

absl::Status Log::SetAside(FileSystem& fs, KvStore& kv, RaftGroupId group, const std::string& dir) {
  const absl::StatusOr<std::vector<std::string>> listed = fs.List(dir);
  // An earlier call may have failed after it moved the directory.
  if (!listed.ok() && !absl::IsNotFound(listed.status())) return listed.status();
  const std::vector<std::string> names = listed.value_or(std::vector<std::string>());
  const bool has_segments = std::any_of(names.begin(), names.end(), [](const std::string& name) {
    return ParseSegmentFileName(name).has_value();
  });
  if (has_segments) {
    // Names first: rows without a folder are damage again, and bring nothing new to keep; a folder
    // without rows would be cut where it is damaged.
    RETURN_IF_ERROR(MoveAside(fs, dir));
  } else {
    RETURN_IF_ERROR(fs.RemoveTree(dir));
  }
  RETURN_IF_ERROR(fs.SyncDirectory(ParentOf(dir)));
  return LogRows(kv, group).RemoveAll();
}

Log::Log(const LogEnv& env, const LogIdentity& identity, std::string dir, const LogOptions& options,
         LogObserver& observer)
    : context_{env, identity, std::move(dir), options, observer},
      rows_(env.kv, identity.group),
      reader_(env.kv, identity.group),
      pending_(env.pool, env.home),
      ends_(context_.dir),
      mark_(context_, {segments_, terms_, configurations_, pending_starts_}),
      pipeline_(context_, pending_, ends_, queue_, mark_, [this] { DropSegments(); }),
      installer_(context_, pending_, pipeline_,
                 [this](RecoveredLog found) { TakeInstalled(std::move(found)); }) {}

void Log::Adopt(RecoveredLog found) {
  terms_ = std::make_shared<TermRows>(std::move(found.terms));
  term_check_ = found.term_check;
  configurations_ = std::move(found.configurations);
  pending_starts_ = std::move(found.pending_starts);
  segments_ = std::move(found.segments);
  clean_ = found.clean;
  tier_ = std::move(found.tier);
  compacted_before_ = LogIndex(0);
  for (const SegmentPtr& segment : segments_) {
    if (segment->compacted) compacted_before_ = segment->end.index;
  }
  mark_.Reset(found.mark);
  if (segments_.empty()) {
    BeginSegment({context_.identity.group, LogIndex(1), Offset(0), Term(0)});
    ends_.Reset(ends_.appended());
  } else {
    ends_.Reset(found.end);
    Segment& last = active();
    if (last.created_ms == 0 && last.end.index > last.header.base_index) {
      last.created_ms = context_.env.clock.WallMs();
    }
    if (last.rolled)
      BeginSegment({context_.identity.group, last.end.index, last.end.offset, last.last_term});
  }
  committed_ = whole_from() - 1;  // Or it would not be gone.
  start_offset_ = std::max(found.start.value_or(Offset(0)), segments_.front()->header.base_offset);
}

// After RocksDB was lost, no state is known to be committed at first. The oldest one then gives a
// lower bound, because a start offset that is too high would make consumers skip records.
Offset Log::start_offset() const {
  const TierState* tier = tier_.get();
  for (auto row = pending_starts_.begin(); tier == nullptr && row != pending_starts_.end(); ++row) {
    tier = row->tier.get();
  }
  if (tier == nullptr || tier->mode != TierState::Mode::kOn) return start_offset_;
  return std::min(tier->start, start_offset_);
}

int64_t Log::size_bytes() const {
  int64_t sum = 0;
  for (const SegmentPtr& segment : segments_) sum += segment->size_bytes();
  return sum;
}

std::vector<SegmentInfo> Log::Segments() const {
  std::vector<SegmentInfo> segments;
  segments.reserve(segments_.size());
  for (const SegmentPtr& segment : segments_) segments.push_back(InfoOf(*segment));
  return segments;
}

uint64_t Log::Write(LogWrite write) {
  if (pipeline_.failed()) return ends_.written_seq();
  GARAM_CHECK(!pipeline_.paused(), "{}", context_.dir);
  ends_.BeginWrite(write.seq);
  if (write.truncate_from && *write.truncate_from <= last_index()) {
    if (absl::Status cut = Truncate(*write.truncate_from); !cut.ok()) {
      pipeline_.Fail(cut);
      return ends_.written_seq();
    }
  }
  for (const LogEntry& entry : write.entries) {
    if (absl::Status appended = Append(entry, entry.term == write.verified_term); !appended.ok()) {
      pipeline_.Fail(appended);
      return ends_.written_seq();
    }
  }
  pipeline_.Write();
  return ends_.written_seq();
}

absl::Status Log::CheckEntry(const LogEntry& entry) const {
  const char* wrong = nullptr;
  if (entry.index != ends_.appended().at.index)
    wrong = "its index does not follow the last entry's";
  if (entry.term < segments_.back()->last_term) wrong = "its term is older than the last entry's";
  if (entry.kind == EntryKind::kBatch && wrong == nullptr) {
    const RecordBatchView batch(entry.bytes.data());
    if (entry.bytes.size() < RecordBatchView::kHeaderBytes ||
        batch.size_bytes() != entry.bytes.size() || batch.magic() != RecordBatchView::kMagic) {
      wrong = "it is not exactly one record batch";
    } else if (batch.base_offset() != ends_.appended().at.offset || batch.last_offset_delta() < 0) {
      wrong = "its base offset is not the log end offset";
    } else if (batch.leader_epoch() != entry.term) {
      wrong = "its leader epoch differs from its term";
    }
  }
  if (entry.kind == EntryKind::kSetLogStart &&
      !LogStartRow::Decode(entry.index, entry.bytes.view())) {
    wrong = "it contains no valid log start offset";
  }
  if (wrong == nullptr) return absl::OkStatus();
  return MakeError(
      Errc::kStorage, absl::StatusCode::kInternal,
      absl::StrCat(context_.dir, ": entry ", entry.index.value(), " was rejected: ", wrong));
}

absl::Status Log::Append(const LogEntry& entry, bool is_verified) {
  RETURN_IF_ERROR(CheckEntry(entry));
  Segment& segment = active();
  GARAM_CHECK(!segment.rolled && !segment.sealed && segment.end.index == entry.index,
              "{}: entry {}, but the active segment ends before {}", context_.dir,
              entry.index.value(), segment.end.index.value());
  const Bytes bytes = FrameOfEntry(entry, ends_.appended().at.offset);
  Frame frame;
  PeekFrame(bytes.view(), /*last=*/true, &frame);
  if (terms_->rows().empty() || terms_->rows().back().term != entry.term) {
    // Readers hold the old ones.
    auto terms = std::make_shared<TermRows>(*terms_);
    terms->Append(entry.term, entry.index, ends_.appended().at.offset);
    terms_ = std::move(terms);
  }
  if (entry.kind == EntryKind::kConfiguration) {
    configurations_.push_back({entry.index, std::string(entry.bytes.view())});
  } else if (entry.kind == EntryKind::kSetLogStart) {
    pending_starts_.push_back(*LogStartRow::Decode(entry.index, entry.bytes.view()));
  }
  if (frame.batch) UpdateTermCheck(entry);
  queue_.Append(segment.file, ends_.appended().at.position, bytes);
  segment.index->Note(ends_.appended().at, context_.options.index_interval_bytes);
  segment.modified_ms = context_.env.clock.WallMs();
  if (segment.created_ms == 0) segment.created_ms = segment.modified_ms;
  if (frame.batch && segment.end.offset == segment.header.base_offset) {
    segment.first_timestamp_ms = RecordBatchView(frame.at).max_timestamp_ms();
  }
  if (frame.batch && is_verified) {
    const int64_t position = segment.end.position;
    segment.verified.Add(position, position + std::ssize(bytes), context_.env.clock.Mono());
  }
  ends_.Append(frame);
  segment.end = ends_.appended().at;
  segment.last_term = entry.term;
  if (entry.kind == EntryKind::kRoll) {
    segment.rolled = true;
    pipeline_.OnRolled();
    BeginSegment({context_.identity.group, ends_.appended().at.index, ends_.appended().at.offset,
                  entry.term});
  }
  return absl::OkStatus();
}

// The check changes for a log's first batch, after a truncation of the batch that it names, and for
// a batch that begins a term, which only a leader of 0.2.0 writes.
void Log::UpdateTermCheck(const LogEntry& batch) {
  if (term_check_ && batch.index > term_check_->index && batch.term == active().last_term) return;
  term_check_ = {batch.index, batch.term};
  queue_.SetTermCheck(*term_check_);
}

void Log::BeginSegment(const SegmentHeader& header) {
  if (!segments_.empty()) {
    const Segment& previous = active();
    GARAM_CHECK(previous.rolled && previous.end.index == header.base_index &&
                    previous.end.offset == header.base_offset,
                "{}: new segment at offset {}, but the previous one ends at {}", context_.dir,
                header.base_offset.value(), previous.end.offset.value());
  }
  const bool taken = std::any_of(segments_.begin(), segments_.end(), [&](const SegmentPtr& other) {
    return other->header.base_offset == header.base_offset;
  });
  auto segment = std::make_shared<Segment>();
  segment->file = std::make_shared<SegmentFile>(
      context_.env.fs, absl::StrCat(context_.dir, "/", SegmentFileName(header, taken)));
  segment->header = header;
  segment->end = FirstPoint(header);
  segment->last_term = header.term_before;
  segment->index = std::make_shared<SegmentIndex>(segment->end);
  segments_.push_back(segment);
  ends_.BeginSegment({header.base_index, segment->end});
  queue_.Create(segment->file);
  queue_.Append(segment->file, 0, EncodeHeader(header));
}

absl::StatusOr<SegmentPoint> Log::Walk(const Segment& segment, SegmentPoint at,
                                       absl::FunctionRef<bool(const SegmentPoint&)> reached) {
  // This is the only read on a shard that may wait for the disk. It covers one index interval, and
  // runs only for a truncation or a recovery.
  if (reached(at)) return at;
  ASSIGN_OR_RETURN(std::shared_ptr<File> file, segment.file->Get());
  const SegmentView view = ViewOf(segment);
  FrameScanner scanner(*file, IoMode::kWait, at.position, view.end_position);
  while (!reached(at)) {
    Frame frame;
    ASSIGN_OR_RETURN(FrameFound found, scanner.Peek(/*whole=*/true, &frame));
    if (found != FrameFound::kFrame || frame.offset != at.offset) {
      return MakeError(Errc::kStorage,
                       absl::StrCat(segment.file->path(), " is damaged at byte ", at.position));
    }
    at = at.After(frame);
    scanner.Skip(frame);
  }
  return at;
}

absl::StatusOr<LogPoint> Log::Locate(LogIndex index) {
  if (const std::optional<LogPoint> unwritten = ends_.FindUnwritten(index)) return *unwritten;
  const Segment& segment = *segments_[SegmentOfIndex(index)];
  if (segment.sealed) {
    return MakeError(Errc::kStorage, absl::StatusCode::kInternal,
                     absl::StrCat(context_.dir, ": cannot truncate the sealed segment of entry ",
                                  index.value()));
  }
  const auto reached = [index](const SegmentPoint& point) { return point.index >= index; };
  ASSIGN_OR_RETURN(SegmentPoint at, Walk(segment, segment.index->FindIndex(index), reached));
  return LogPoint{segment.header.base_index, at};
}

LogIndex Log::LastPermanentIndex() {
  const LogIndex sealed = SealedBefore(last_index() + 1) - 1;
  if (start_offset_ <= segments_.front()->header.base_offset) return sealed;
  const Segment& segment = *segments_[SegmentOfOffset(start_offset_ - 1)];
  if (segment.sealed) return sealed;
  const absl::StatusOr<SegmentPoint> start =
      Walk(segment, segment.index->FindOffset(start_offset_ - 1),
           [this](const SegmentPoint& point) { return point.offset >= start_offset_; });
  return start.ok() ? start->index - 1 : last_index();
}

absl::Status Log::Truncate(LogIndex from) {
  if (from <= committed_ || from < first_index()) {
    return MakeError(Errc::kStorage, absl::StatusCode::kInternal,
                     absl::StrCat(context_.dir, ": cannot truncate from entry ", from.value(),
                                  ": the log is committed up to entry ", committed_.value()));
  }
  ASSIGN_OR_RETURN(LogPoint end, Locate(from));
  ++truncations_;
  cursors_.clear();
  auto terms = std::make_shared<TermRows>(*terms_);
  terms->TruncateFrom(from);
  terms_ = std::move(terms);
  TruncateRows(configurations_, from);
  TruncateRows(pending_starts_, from);
  std::vector<std::shared_ptr<SegmentFile>> removed;
  while (active().header.base_index > end.segment_base) {
    removed.push_back(active().file);
    segments_.pop_back();
  }
  Segment& segment = active();
  GARAM_CHECK(!segment.sealed, "{}: truncation from entry {}", context_.dir, from.value());
  segment.rolled = false;
  segment.verified.Clear();
  segment.end = end.at;
  segment.last_term =
      from > segment.header.base_index ? terms_->TermAt(from - 1) : segment.header.term_before;
  if (end.at.offset == segment.header.base_offset) segment.first_timestamp_ms = -1;
  segment.index->TruncateFrom(from);
  segment.index_rows = std::min(segment.index_rows, segment.index->rows().size());
  pipeline_.OnTruncated(end);
  // The mark may only have been staged, by a job that fails before its sync.
  if (mark_.MayCover(end.at.index)) mark_.Lower(end, queue_.RowsAfterSync());
  for (std::shared_ptr<SegmentFile>& file : removed) queue_.Remove(std::move(file));
  queue_.Truncate(segment.file, end.at.position);
  ends_.Truncate(from, end);
  return absl::OkStatus();
}

void Log::Flush() { pipeline_.Flush(); }

void Log::SetOptions(const LogOptions& options) {
  context_.options = options;
  pipeline_.OnOptionsChanged();
}

void Log::OnCommitted(LogIndex index) {
  committed_ = std::max(committed_, index);
  if (pipeline_.failed()) return;
  SealCommitted();
  const bool moved = ApplyStarts();
  const bool dropped = DropSegments();
  if (moved || dropped) pipeline_.MaybeStartJob();
  // A configuration is kept until its successor is durable, or a power loss would lose both, and
  // sealed, because a manifest needs the configuration at the end of the sealed segments.
  DropReplacedRows(configurations_, std::min(LastSealedIndex(), durable_index()));
}

void Log::SealCommitted() {
  bool sealed = false;
  size_t first = segments_.size() - 1;
  while (first > 0 && !segments_[first - 1]->sealed) --first;
  for (size_t i = first; i + 1 < segments_.size(); ++i) {
    if (segments_[i]->end.index - 1 > committed_) break;
    QueueSeal(*segments_[i]);
    sealed = true;
  }
  if (!sealed) return;
  pipeline_.RequestSync();
  pipeline_.MaybeStartJob();
}

void Log::QueueSeal(Segment& segment) {
  GARAM_CHECK(segment.rolled && segment.end.index - 1 <= committed_,
              "{}: sealing up to entry {}, commit index {}", context_.dir,
              segment.end.index.value() - 1, committed_.value());
  queue_.Append(segment.file, segment.end.position, EncodeFooter(FooterOf(segment)));
  segment.sealed = true;
  // Releases the space that was preallocated after the footer.
  queue_.Truncate(segment.file, segment.size_bytes());
  queue_.SaveIndex(segment);
  loaded_.push_back(segment.header.base_index);
  TrimIndexes();
}

// Applies the committed kSetLogStart entries, and returns whether it has queued a write.
// Waiting for the commit makes every replica delete the same records.
bool Log::ApplyStarts() {
  Offset start = start_offset_;
  TierStatePtr tier;
  const LogIndex through = Mutated(Mutation::kStartBeforeCommit) ? last_index() : committed_;
  while (!pending_starts_.empty() && pending_starts_.front().index <= through) {
    const LogStartRow& row = pending_starts_.front();
    start = std::max(start, row.start);
    // A restart or a copy can bring entries that precede the stored state.
    if (row.tier && !(tier_ && row.tier->IsOlderThan(*tier_))) tier = row.tier;
    pending_starts_.erase(pending_starts_.begin());
  }
  start = std::min(start, ends_.appended().at.offset);
  if (tier != nullptr) {
    AdoptTier(std::move(tier), std::max(start, start_offset_));
    return true;
  }
  if (start <= start_offset_) return false;
  AdvanceStart(start);
  return true;
}

// The rows are written after a sync of the log, so that a power loss cannot leave a state that
// counts lost records as uploaded.
void Log::AdoptTier(TierStatePtr tier, Offset start) {
  tier_ = std::move(tier);
  start_offset_ = start;
  KvBatch& rows = queue_.RowsAfterSync();
  rows_.StageTier(*tier_, rows);
  rows_.StageStart(start_offset_, rows);
}

void Log::DropBefore(LogIndex index) {
  if (pipeline_.failed() || index <= drop_before_) return;
  drop_before_ = index;
  DropSegments();
  pipeline_.MaybeStartJob();
}

void Log::KeepFrom(LogIndex index) {
  const bool raised = keep_from_ && index > *keep_from_;
  keep_from_ = index;
  if (pipeline_.failed() || !raised) return;
  DropSegments();
  pipeline_.MaybeStartJob();
}

// Sets the log start offset and queues a synced write of it.
void Log::AdvanceStart(Offset start) {
  GARAM_CHECK(start >= start_offset_, "{}: log start offset {} would become {}", context_.dir,
              start_offset_.value(), start.value());
  start_offset_ = start;
  rows_.StageStart(start_offset_, queue_.Rows());
}

// Deletes the sealed segments that are no longer needed, and returns whether there were any. The
// mark must cover a segment first, because only the mark's rows keep its terms and configurations.
// After a restart the log start offset is known before the commit index, so the commit index is a
// limit too: a leader needs every entry above it.
bool Log::DropSegments() {
  size_t count = 0;
  bool awaits_mark = false;
  while (count + 1 < segments_.size() && segments_[count]->sealed && !awaits_mark) {
    const SegmentPoint& end = segments_[count]->end;
    const bool below_start = start_offset_ > Offset(0) && end.offset <= start_offset_;
    if (!below_start && end.index > drop_before_) break;
    if (end.index > std::min(keep_from_.value_or(end.index), committed_ + 1)) break;
    // The entry of the tier state restores it after a loss of RocksDB.
    if (tier_ && tier_->mode != TierState::Mode::kOff && end.index > tier_->index) break;
    awaits_mark = end.index > mark_.index();
    if (!awaits_mark) ++count;
  }
  mark_.set_awaited(awaits_mark);
  // After a refusal the pipeline retries by itself, with a delay.
  if (awaits_mark && !mark_.refused()) pipeline_.RequestSync();
  if (count == 0) return false;
  const SegmentHeader& first_kept = segments_[count]->header;
  GARAM_CHECK(first_kept.base_index <= committed_ + 1,
              "{}: deleting entries before {}, commit index {}", context_.dir,
              first_kept.base_index.value(), committed_.value());
  // The start offset tells recovery that the deletion was intended. Its write also syncs the mark.
  AdvanceStart(std::max(start_offset_, first_kept.base_offset));
  for (size_t i = 0; i < count; ++i) {
    queue_.GiveUp(segments_[i]->file);
    rows_.StageDropSealed(segments_[i]->header.base_index, queue_.Rows());
  }
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(count));
  auto terms = std::make_shared<TermRows>(*terms_);
  terms->DropBefore(first_index());
  terms_ = std::move(terms);
  return true;
}

void Log::Close(absl::AnyInvocable<void() &&> done) {
  pipeline_.Close(active(), first_index(), std::move(done));
}

}  // namespace garam::storage
