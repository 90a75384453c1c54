#include "broker/replica/commit_points.h"

#include "common/byte_codec.h"
#include "common/logging.h"
#include "common/status.h"
#include "storage/log/log_rows.h"

namespace garam {
namespace {

constexpr char kCommitPointFormat = 1;

std::string EncodeCommitPoint(const CommitPoint& point) {
  std::string value;
  ByteWriter writer(value);
  writer.Put(kCommitPointFormat);
  writer.Put(point.index.value());
  writer.Put(point.term.value());
  writer.Put(point.high_watermark.value());
  return value;
}

}  // namespace

std::string CommitPoints::KeyOf(RaftGroupId group) { return storage::GroupKey('h', group); }

absl::StatusOr<std::optional<CommitPoint>> CommitPoints::Load(storage::KvStore& kv,
                                                              RaftGroupId group) {
  ASSIGN_OR_RETURN(const std::optional<std::string> value,
                   kv.Get(storage::KvFamily::kPartition, KeyOf(group)));
  if (!value) return std::optional<CommitPoint>();
  ByteReader reader(*value);
  const auto format = reader.Get<char>();
  const CommitPoint point{LogIndex(reader.Get<int64_t>()), Term(reader.Get<int32_t>()),
                          Offset(reader.Get<int64_t>())};
  return reader.done() && format == kCommitPointFormat ? std::optional(point) : std::nullopt;
}

void CommitPoints::Save(RaftGroupId group, const CommitPoint& point) {
  queued_[group] = point;
  if (!std::exchange(busy_, true)) executor_.Post(lifetime_.Guard([this] { Write(); }));
}

void CommitPoints::AwaitSaved(RaftGroupId group, Task done) {
  if (!queued_.contains(group) && !writing_.contains(group)) return std::move(done)();
  waiters_.emplace_back(group, std::move(done));
}

void CommitPoints::Write() {
  writing_ = std::exchange(queued_, {});
  pool_.Submit([&kv = kv_, &executor = executor_, points = writing_,
                written = lifetime_.Guard([this] { OnWritten(); })]() mutable {
    storage::KvBatch batch;
    for (const auto& [group, point] : points) {
      batch.Put(storage::KvFamily::kPartition, KeyOf(group), EncodeCommitPoint(point));
    }
    // The partition's next commit stores a newer point, and the logs report a failing disk.
    const absl::Status status = kv.Write(batch, /*sync=*/false);
    if (!status.ok()) LogDebug("cannot store commit indexes: {}", status.ToString());
    executor.Post(std::move(written));
  });
}

void CommitPoints::OnWritten() {
  writing_.clear();
  busy_ = !queued_.empty();
  if (busy_) Write();
  for (auto& [group, done] : std::exchange(waiters_, {})) AwaitSaved(group, std::move(done));
}

}  // namespace garam
