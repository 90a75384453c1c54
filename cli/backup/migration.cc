#include "cli/backup/migration.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/backup/fetcher.h"
#include "cli/backup/plan.h"
#include "cli/backup/share_groups.h"
#include "cli/client/hint.h"

namespace garam::backup {
namespace {

constexpr std::chrono::milliseconds kFollowInterval{500};
// A write fails with POLICY_VIOLATION if a cut-over has just opened its topic. A later pass sees
// that the topic is open.
constexpr int kViolationsMax = 5;

}  // namespace

absl::StatusOr<std::vector<Topic>> Migration::InspectTopics() {
  ASSIGN_OR_RETURN(std::vector<Topic> topics, DescribeSourceTopics(source_, matches_, meter_));
  if (topics.empty() && copied_.empty()) {
    return client::ErrorWithHint("the source has no matching topic",
                                 "`garam topic list --brokers HOST:PORT` lists its topics.");
  }
  for (const auto& [name, positions] : copied_) {
    if (std::ranges::binary_search(topics, name, {}, &Topic::name)) continue;
    meter_.Warn(fmt::format("topic {} is no longer in the source; its copy is not opened", name));
  }
  RETURN_IF_ERROR(destination_.Inspect(topics));
  return topics;
}

absl::Status Migration::CopyRecords(std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(Positions positions, destination_.Prepare(topics));
  RETURN_IF_ERROR(ReadLogOffsets(source_, client::Isolation::kReadCommitted, topics));
  for (size_t t = 0; t < topics.size(); ++t) {
    const std::vector<Position>& earlier = copied_[topics[t].name];
    for (size_t i = 0; i < std::min(earlier.size(), positions[t].size()); ++i) {
      if (earlier[i].offset == positions[t][i].offset) positions[t][i] = earlier[i];
    }
  }
  ASSIGN_OR_RETURN(const std::set<size_t> truncated,
                   FindTruncatedTopics(source_, topics, positions));
  if (!truncated.empty()) {
    return client::ErrorWithHint(
        fmt::format("the source has truncated topic {}, so its copy has records that the source "
                    "no longer has",
                    topics[*truncated.begin()].name),
        "Delete the topic from the destination cluster, and run the command again.");
  }
  const absl::Status status = destination_.Write(topics, [&](ChunkSink write) {
    return FetchChunks(source_, topics, positions, meter_, [&](Chunk& chunk) {
      if (chunk.is_deleted && chunk.from > 0) meter_.WarnOfDeleted(topics[chunk.topic].name, chunk);
      return write(chunk);
    });
  });
  for (size_t t = 0; t < topics.size(); ++t) copied_[topics[t].name] = std::move(positions[t]);
  return status;
}

absl::StatusOr<bool> Migration::FollowOnce() {
  ASSIGN_OR_RETURN(std::vector<Topic> topics, InspectTopics());
  if (destination_.IsBeingOpened(topics)) {
    RETURN_IF_ERROR(destination_.Open(topics));
    return false;
  }
  // A cut-over can cover some of the topics only.
  const size_t opened = std::erase_if(topics, [&](const Topic& topic) {
    return copied_.contains(topic.name) && destination_.IsOpen(topic);
  });
  const auto is_followed = [&](const Topic& topic) { return copied_.contains(topic.name); };
  if (opened > 0 && std::ranges::none_of(topics, is_followed)) return false;
  RETURN_IF_ERROR(CopyRecords(topics));
  return true;
}

absl::Status Migration::Follow(absl::FunctionRef<void()> caught_up) {
  bool has_caught_up = false;
  int violations = 0;  // In consecutive passes.
  while (true) {
    const absl::StatusOr<bool> continues = FollowOnce();
    const kafka::ErrorCode code = client::CodeOf(continues.status());
    violations = code == kafka::ErrorCode::kPolicyViolation ? violations + 1 : 0;
    if (continues.ok()) {
      if (!*continues) return absl::OkStatus();
      if (!std::exchange(has_caught_up, true)) caught_up();
    } else if (has_caught_up && kafka::IsRetriable(code)) {
      meter_.Warn(fmt::format("{} (retrying)", std::string(continues.status().message())));
    } else if (violations == 0 || violations > kViolationsMax) {
      return continues.status();
    }
    network_.Pause(kFollowInterval);
  }
}

absl::Status Migration::CheckNoMembers(const std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const std::vector<std::string> active, FindActiveGroups(source_, topics));
  if (active.empty()) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("these groups still have members in the source: {}", fmt::join(active, ", ")),
      "Stop their consumers and cut over again. With --force, they may process records twice.");
}

absl::Status Migration::CheckQuiet(const std::vector<Topic>& copied,
                                   std::chrono::milliseconds period) {
  network_.Pause(period);
  ASSIGN_OR_RETURN(std::vector<Topic> now, DescribeSourceTopics(source_, matches_, meter_));
  RETURN_IF_ERROR(ReadGroupOffsets(source_, now));
  // The copy ends at the first open transaction, and these ends do not.
  RETURN_IF_ERROR(ReadLogOffsets(source_, client::Isolation::kReadUncommitted, now));
  RETURN_IF_ERROR(CheckUnchanged(copied, now));
  return CheckNoMembers(now);
}

absl::StatusOr<std::vector<Topic>> Migration::CutOver(const CutOverOptions& options) {
  ASSIGN_OR_RETURN(std::vector<Topic> topics, InspectTopics());
  if (!destination_.IsBeingOpened(topics)) {
    RETURN_IF_ERROR(ReadGroupOffsets(source_, topics));
    if (!options.is_forced) RETURN_IF_ERROR(CheckNoMembers(topics));
    RETURN_IF_ERROR(CopyRecords(topics));
    if (!options.is_forced) RETURN_IF_ERROR(CheckQuiet(topics, options.quiet_period));
    if (!options.with_groups) RemoveGroups(topics);
    RETURN_IF_ERROR(ReadShareGroupConfigs(source_, topics, meter_));
    RETURN_IF_ERROR(destination_.CommitGroups(topics, EndsOf(topics)));
  }
  RETURN_IF_ERROR(destination_.Open(topics));
  return topics;
}

}  // namespace garam::backup
