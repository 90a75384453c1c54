#include "tests/unit/coordinator/fuzz/share_leaders.h"

#include <gtest/gtest.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/testing/status_matchers.h"

namespace garam {

void ShareLeaders::Step(const SharePartitionKey& key) {
  if (host_.OneIn(4)) return host_.OneIn(2) ? Reset(key) : Delete(key);
  Leader& leader = leaders_[host_.random().Below(leaders_.size())];
  Task request;
  if (leader.has_loaded && !host_.OneIn(8)) {
    ++leader.sequence;
    request = [this, &leader, sent = leader] { Store(leader, sent); };
  } else {
    request = [this, &leader, key, owner = ShareOwner{Term(1), ++attempts_}] {
      Load(leader, key, owner);
    };
  }
  if (host_.OneIn(5)) return host_.Later(std::move(request));
  std::move(request)();
}

void ShareLeaders::Load(Leader& leader, const SharePartitionKey& key, ShareOwner owner) {
  const size_t id = host_.Begin("LoadShareState", absl::StrCat(key.group, " ", owner.attempt));
  coordinator_.shares().LoadState(
      key, owner, [this, &leader, key, owner, id](const absl::StatusOr<ShareState>& state) {
        host_.Complete(id, state.status());
        if (!state.ok()) return;
        Known& known = known_[key];
        EXPECT_GE(state->start, known.start) << "#" << id << " misses an acknowledged write";
        EXPECT_GT(owner, known.owner) << "#" << id;
        known.owner = owner;
        leader = {.key = key, .owner = owner, .has_loaded = true};
      });
}

void ShareLeaders::Store(Leader& leader, const Leader& sent) {
  // A store that a later one has overtaken succeeds without a change.
  const bool is_latest = sent.owner == leader.owner && sent.sequence == leader.sequence;
  const Offset start(++writes_);
  const size_t id =
      host_.Begin("StoreShareState", absl::StrCat(sent.key.group, " ", sent.owner.attempt));
  coordinator_.shares().StoreState(
      sent.key, sent.owner, sent.sequence,
      {start, {{start + 1, start + 2, DeliveryState::kAcknowledged, 1}}},
      [this, &leader, sent, is_latest, start, id](const absl::Status& status) {
        host_.Complete(id, status);
        if (ErrorIn(status) == Errc::kFencedStateEpoch) leader.has_loaded = false;
        if (!status.ok()) return;
        Known& known = known_[sent.key];
        EXPECT_GE(sent.owner, known.owner) << "#" << id << " is stored for a replaced owner";
        if (is_latest) known.start = start;
      });
}

void ShareLeaders::Reset(const SharePartitionKey& key) {
  const Offset start(++writes_);
  coordinator_.shares().AlterOffsets(
      key.group, {{{key.topic_id, key.partition}, ShareStart{start}}},
      [this, key, start,
       id = host_.Begin("AlterShareGroupOffsets", key.group)](const absl::Status& status) {
        host_.Complete(id, status);
        if (status.ok()) known_[key].start = start;
      });
}

void ShareLeaders::Delete(const SharePartitionKey& key) {
  coordinator_.shares().DeleteOffsets(
      key.group, {key.topic_id},
      [this, key, id = host_.Begin("DeleteShareGroupOffsets", key.group)](const auto& statuses) {
        host_.Complete(id, statuses.status());
        OnDeletion(key.group, statuses.status());
      });
}

// A deletion that failed in the log may have been committed.
void ShareLeaders::OnDeletion(const std::string& group, const absl::Status& status) {
  if (ErrorIn(status) == Errc::kGroupNotEmpty) return;
  std::erase_if(known_, [&](const auto& entry) { return entry.first.group == group; });
}

}  // namespace garam
