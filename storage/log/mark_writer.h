// Decides when a log stores its durable mark (DurableMark in log_rows.h), and builds the batch: the
// mark, and the index, term, configuration and log start rows below it. This class does no I/O.
//
// A sync job carries the batch. Stage precedes the job, and Confirm, Refuse or Discard follows it.
//
// Threads:   the log's executor.
// Ownership: `context` and the members of `contents` outlive it. It changes only `index_pieces` and
//            `index_rows` of the segments.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/types/configuration_rows.h"
#include "common/types/term_rows.h"
#include "storage/kv/kv_store.h"
#include "storage/log/log_context.h"
#include "storage/log/log_rows.h"
#include "storage/log/segment.h"

namespace garam::storage {

class MarkWriter {
 public:
  // The shortest time between two marks that are not urgent.
  static constexpr Millis kInterval{1000};

  // The state of the appended log that is stored with a mark.
  struct Contents {
    const std::vector<std::shared_ptr<Segment>>& segments;
    const std::shared_ptr<const TermRows>& terms;
    const ConfigurationRows& configurations;
    const LogStartRows& pending_starts;
  };

  MarkWriter(const LogContext& context, const Contents& contents)
      : clock_(context.env.clock),
        rows_(context.env.kv, context.identity.group),
        contents_(contents) {}

  // The mark that RocksDB has, or will have once the queued operations have run.
  const std::optional<LogPoint>& point() const { return point_; }
  // The first entry that the mark does not cover; 0 if there is no mark.
  LogIndex index() const { return point_ ? point_->at.index : LogIndex(0); }
  // Whether RocksDB has refused the latest mark.
  bool refused() const { return refused_.has_value(); }
  // Whether RocksDB may have a mark that covers entry `from`. Unlike index(), this includes a
  // staged mark, and a refused one: a failed write may still be in RocksDB's write-ahead log.
  bool MayCover(LogIndex from) const;

  // Begins again from the mark that recovery has found.
  void Reset(const std::optional<DurableMark>& found);
  // While the mark is awaited, every Stage is urgent.
  void set_awaited(bool awaited) { awaited_ = awaited; }

  // Adds a mark at `end`, the appended end, to `batch`. Does nothing if the mark is there already,
  // or if the last one was staged less than a second ago and this one is not urgent.
  void Stage(const LogPoint& end, bool urgent, KvBatch& batch);
  // Report that the job's write of the staged mark succeeded, failed, or was not attempted. They do
  // nothing if no mark is staged.
  void Confirm();
  void Refuse();
  void Discard();

  // Adds a mark at `end` to `batch`, after a truncation to `end` of entries that MayCover. It
  // replaces a staged mark. The batch must be durable before a truncated byte changes.
  void Lower(const LogPoint& end, KvBatch& batch);

 private:
  void StageEntryRows(LogIndex end, KvBatch& batch) const;

  const Clock& clock_;
  const LogRows rows_;
  const Contents contents_;
  std::optional<LogPoint> point_;
  std::optional<LogPoint> refused_;  // Above `point_`.
  bool awaited_ = false;
  MonoTime staged_at_;
  std::optional<LogPoint> staged_;
  // The segments with index rows in the staged batch, and how many rows each has stored after it.
  std::vector<std::pair<std::shared_ptr<Segment>, size_t>> staged_indexes_;
};

}  // namespace garam::storage
