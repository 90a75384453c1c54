#include "client/backup/migration.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "client/backup/copy_check.h"
#include "client/backup/cut.h"
#include "client/backup/fetcher.h"
#include "client/backup/plan.h"
#include "client/backup/share_groups.h"
#include "client/core/hint.h"

namespace garam::backup {
namespace {

// A pass reads the end of every partition, so the pause between passes grows with their number.
constexpr std::chrono::milliseconds kFollowIntervalMin{500};
constexpr std::chrono::milliseconds kFollowIntervalMax{10'000};
constexpr std::chrono::milliseconds kFollowIntervalPerPartition{2};
// The number of topics without new records whose configurations and start offsets a pass reads.
constexpr size_t kRefreshedTopics = 50;
// A write fails with POLICY_VIOLATION if a cut-over has just opened its topic, and a new topic
// already exists if the cut-over has copied it first. A later pass sees that the topics are open.
constexpr int kViolationsMax = 5;

void WarnOfUncopied(Meter& meter, const Topic& topic) {
  meter.Warn(fmt::format("topic {} is open, but this run has not copied it", topic.name));
}

}  // namespace

absl::Status Migration::CheckListed(const std::vector<Topic>& listed) {
  if (listed.empty() && copied_.empty()) {
    return client::ErrorWithHint("the source has no matching topic",
                                 "`garam topic list --brokers HOST:PORT` lists its topics.");
  }
  for (const auto& [name, positions] : copied_) {
    if (opened_.contains(name) || std::ranges::binary_search(listed, name, {}, &Topic::name))
      continue;
    meter_.Warn(fmt::format("topic {} is no longer in the source; its copy is not opened", name));
  }
  return absl::OkStatus();
}

absl::StatusOr<Positions> Migration::FindPositions(std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(Positions positions, destination_.Prepare(topics));
  RETURN_IF_ERROR(source_.ReadLogOffsets(client::Isolation::kReadCommitted, topics));
  for (size_t t = 0; t < topics.size(); ++t) {
    const std::vector<Position>& earlier = copied_[topics[t].name];
    for (size_t i = 0; i < std::min(earlier.size(), positions[t].size()); ++i) {
      if (earlier[i].offset == positions[t][i].offset) positions[t][i] = earlier[i];
    }
  }
  RETURN_IF_ERROR(source_.ReadFromLeaders(topics, [&] {
    return CheckCopiesMatch(source_.client(), destination_, network_, topics, positions);
  }));
  return positions;
}

absl::Status Migration::CopyRecords(std::vector<Topic>& topics, const CutOverOptions& options) {
  ASSIGN_OR_RETURN(Positions positions, FindPositions(topics));
  const Positions first = positions;
  const absl::Status status = destination_.Write(topics, [&](ChunkSink write) {
    const auto sink = [&](Chunk& chunk) {
      const Topic& topic = topics[chunk.topic];
      if (chunk.is_deleted && chunk.from > 0) meter_.WarnOfDeleted(topic.name, chunk);
      if (chunk.is_compacted && copied_[topic.name].empty() &&
          first[chunk.topic][static_cast<size_t>(chunk.partition)].offset > 0) {
        paused_.insert(topic.name);
      }
      return write(chunk);
    };
    return options.is_forced ? FetchChunksWithAllOutput(source_, network_, options.transaction_wait,
                                                        topics, positions, meter_, sink)
                             : FetchChunks(source_.client(), topics, positions, meter_, sink);
  });
  for (size_t t = 0; t < topics.size(); ++t) copied_[topics[t].name] = std::move(positions[t]);
  return status;
}

absl::Status Migration::CheckKeys(const std::vector<Topic>& topics) {
  for (const Topic& topic : topics) {
    RETURN_IF_ERROR(CheckNoDeletedKeys(source_, destination_, topic, meter_));
    paused_.erase(topic.name);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Topic>> Migration::SelectChanged(std::vector<Topic> listed) {
  if (listed.size() <= kRefreshedTopics) return listed;
  std::erase_if(listed, [&](const Topic& topic) {
    return opened_.contains(topic.name) && opened_.at(topic.name) == topic.id;
  });
  ASSIGN_OR_RETURN(const Positions ends, ListPositions(source_.client(), listed, client::kLatest,
                                                       client::Isolation::kReadCommitted));
  const size_t first = next_refreshed_ < listed.size() ? next_refreshed_ : 0;
  next_refreshed_ = first + kRefreshedTopics;
  std::vector<Topic> selected;
  for (size_t t = 0; t < listed.size(); ++t) {
    const auto copied = copied_.find(listed[t].name);
    const bool is_idle =
        copied != copied_.end() &&
        std::ranges::equal(copied->second, ends[t], {}, &Position::offset, &Position::offset);
    if (!is_idle || (t >= first && t < next_refreshed_)) selected.push_back(std::move(listed[t]));
  }
  return selected;
}

bool Migration::RemoveOpened(std::vector<Topic>& topics) {
  bool has_new = false;
  for (Topic& topic : std::exchange(topics, {})) {
    if (copied_.contains(topic.name) && destination_.IsOpen(topic)) {
      const auto [opened, is_new] = opened_.emplace(topic.name, topic.id);
      has_new |= is_new;
      if (opened->second == topic.id) continue;
      meter_.Warn(fmt::format(
          "topic {} was created again in the source after its cut-over, and is not copied",
          topic.name));
    } else {
      opened_.erase(topic.name);
      topics.push_back(std::move(topic));
    }
  }
  return has_new;
}

bool Migration::HasOpenedAll(const std::vector<Topic>& listed) const {
  bool has_opened = false;
  for (const Topic& topic : listed) {
    if (!copied_.contains(topic.name)) continue;
    if (!opened_.contains(topic.name)) return false;
    has_opened = true;
  }
  return has_opened;
}

absl::Status Migration::CheckOpenedElsewhere(const std::vector<Topic>& topics) {
  if (topics.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Positions ends, ListPositions(source_.client(), topics, client::kLatest,
                                                       client::Isolation::kReadCommitted));
  ASSIGN_OR_RETURN(const auto shorter, destination_.FindShorter(topics, ends));
  if (shorter) {
    return client::ErrorWithHint(
        fmt::format("{} is missing or shorter in the destination, where the topic is already open",
                    shorter->ToString()),
        "The topic is not a copy, or the source has received records since its cut-over. If no "
        "producer has written to the open topic, delete it and copy it with --topic.");
  }
  for (const Topic& topic : topics) WarnOfUncopied(meter_, topic);
  return absl::OkStatus();
}

absl::StatusOr<bool> Migration::CopyFollowed(std::vector<Topic>& topics) {
  for (const Topic& topic : topics) {
    if (opened_.empty() || copied_.contains(topic.name) || destination_.Has(topic)) continue;
    meter_.Warn(
        fmt::format("topic {} was not part of the cut-over; cut it over with --topic", topic.name));
  }
  absl::Status status = CopyRecords(topics);
  for (const Topic& topic : topics) {
    if (status.ok() && paused_.contains(topic.name)) status = CheckKeys({topic});
  }
  if (status.ok()) return true;
  // A copy that was opened during this pass differs from the source once producers write to it.
  RETURN_IF_ERROR(destination_.Inspect(topics));
  if (RemoveOpened(topics)) return FollowOnce(Pass::kAllTopics);
  return status;
}

absl::StatusOr<bool> Migration::FollowOnce(Pass pass) {
  ASSIGN_OR_RETURN(const std::vector<Topic> listed, source_.ListTopics());
  std::vector<Topic> topics = listed;
  if (pass == Pass::kChangedTopics) {
    ASSIGN_OR_RETURN(topics, SelectChanged(listed));
  }
  const bool has_all = topics.size() == listed.size();
  RETURN_IF_ERROR(source_.ReadConfigs(topics));
  RETURN_IF_ERROR(CheckListed(has_all ? topics : listed));
  RETURN_IF_ERROR(destination_.Inspect(topics));
  if (copied_.empty() && destination_.IsBeingOpened(topics)) {
    return client::ErrorWithHint("a cut-over has opened only some of the topics",
                                 "If it was interrupted, run it again with --cut-over.");
  }
  // A cut-over can cover some of the topics only, and the listing may be older than the cut-over.
  if (RemoveOpened(topics)) return FollowOnce(Pass::kAllTopics);
  const auto is_open = [&](const Topic& topic) { return destination_.IsOpen(topic); };
  if (!has_all && (HasOpenedAll(listed) || std::ranges::any_of(topics, is_open)))
    return FollowOnce(Pass::kAllTopics);
  if (HasOpenedAll(listed) && std::ranges::all_of(topics, is_open)) {
    RETURN_IF_ERROR(CheckOpenedElsewhere(topics));
    return false;
  }
  // A cut-over may have copied the open topics. They are checked when it has finished.
  if (!copied_.empty() && destination_.HasMarkOfAnyRun(topics)) {
    for (const Topic& topic : topics) {
      if (is_open(topic)) WarnOfUncopied(meter_, topic);
    }
    std::erase_if(topics, is_open);
  }
  return CopyFollowed(topics);
}

std::chrono::milliseconds Migration::FollowInterval() const {
  std::chrono::milliseconds interval{0};
  for (const auto& [name, positions] : copied_)
    interval += std::ssize(positions) * kFollowIntervalPerPartition;
  return std::clamp(interval, kFollowIntervalMin, kFollowIntervalMax);
}

absl::Status Migration::Follow(absl::FunctionRef<void()> caught_up) {
  bool has_caught_up = false;
  int violations = 0;  // In consecutive passes.
  Pass pass = Pass::kAllTopics;
  while (true) {
    const absl::StatusOr<bool> continues = FollowOnce(pass);
    // After an error, copied_ may be ahead of the copies.
    pass = continues.ok() ? Pass::kChangedTopics : Pass::kAllTopics;
    const kafka::ErrorCode code = client::CodeOf(continues.status());
    const bool already_exists = has_caught_up && absl::IsAlreadyExists(continues.status());
    violations = already_exists || code == kafka::ErrorCode::kPolicyViolation ? violations + 1 : 0;
    if (violations > kViolationsMax) return continues.status();
    if (continues.ok()) {
      if (!*continues) return absl::OkStatus();
      if (!std::exchange(has_caught_up, true)) caught_up();
    } else if (already_exists || (has_caught_up && kafka::IsRetriable(code))) {
      meter_.Warn(fmt::format("{} (retrying)", std::string(continues.status().message())));
    } else if (violations == 0) {
      return continues.status();
    }
    network_.Pause(FollowInterval());
  }
}

absl::Status Migration::CheckNoMembers(const std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const std::vector<std::string> active, source_.FindActiveGroups(topics));
  if (active.empty()) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("these groups still have members in the source: {}", fmt::join(active, ", ")),
      "Stop their consumers and cut over again. With --force, they may process records twice.");
}

absl::Status Migration::CheckQuiet(const std::vector<Topic>& copied,
                                   std::chrono::milliseconds period) {
  network_.Pause(period);
  ASSIGN_OR_RETURN(std::vector<Topic> now, source_.DescribeWithGroups(copied));
  // The copy ends at the first open transaction, and these ends do not.
  RETURN_IF_ERROR(source_.ReadLogOffsets(client::Isolation::kReadUncommitted, now));
  RETURN_IF_ERROR(CheckUnchanged(copied, now));
  return CheckNoMembers(now);
}

absl::Status Migration::CopyLastRecords(std::vector<Topic>& topics, const CutOverOptions& options) {
  if (!options.is_forced) {
    if (options.with_groups && source_.may_miss_groups()) {
      return client::ErrorWithHint(
          "the cut-over would miss a group whose coordinator is down",
          "Allow Describe on the source's topic __consumer_offsets, or add --force.");
    }
    RETURN_IF_ERROR(CheckNoMembers(topics));
    RETURN_IF_ERROR(CopyRecords(topics));
    if (options.checks_keys) RETURN_IF_ERROR(CheckKeys(topics));
    return CheckQuiet(topics, options.quiet_period);
  }
  ASSIGN_OR_RETURN(const auto blocked,
                   AwaitTransactions(source_, network_, topics, options.transaction_wait));
  if (blocked) return TransactionStaysOpen(*blocked);
  RETURN_IF_ERROR(CopyRecords(topics, options));
  return options.checks_keys ? CheckKeys(topics) : absl::OkStatus();
}

absl::Status Migration::CheckRetained(const std::vector<Topic>& topics) {
  ASSIGN_OR_RETURN(const Positions starts,
                   ListPositions(destination_.client(), topics, client::kEarliest));
  ASSIGN_OR_RETURN(const std::vector<std::string> warnings, DescribeExpired(topics, starts));
  for (const std::string& warning : warnings) meter_.Warn(warning);
  return absl::OkStatus();
}

absl::StatusOr<bool> Migration::ResumesOpening(std::vector<Topic>& topics,
                                               const CutOverOptions& options) {
  if (!destination_.IsBeingOpened(topics)) return false;
  RETURN_IF_ERROR(source_.ReadLogOffsets(client::Isolation::kReadUncommitted, topics));
  if (!options.with_groups) RemoveGroups(topics);
  if (destination_.ChangeSinceOpening(topics, StateChecksum(topics)) == SourceChange::kNone) {
    return true;
  }
  const std::string problem =
      "the source's records or offsets have changed since an interrupted cut-over opened these "
      "topics: " +
      destination_.ListOpen(topics);
  if (!options.is_forced) {
    return client::ErrorWithHint(
        problem,
        "If no producer has written to the open topics, delete them from the destination cluster, "
        "and cut over again. --force opens the other topics, but copies nothing.");
  }
  meter_.Warn(problem + "; the changes are not copied");
  return true;
}

absl::StatusOr<std::vector<Topic>> Migration::CutOver(const CutOverOptions& options) {
  ASSIGN_OR_RETURN(std::vector<Topic> topics, source_.DescribeWithGroups());
  RETURN_IF_ERROR(CheckListed(topics));
  RETURN_IF_ERROR(destination_.Inspect(topics));
  ASSIGN_OR_RETURN(const bool resumes, ResumesOpening(topics, options));
  if (!resumes) {
    RETURN_IF_ERROR(CopyLastRecords(topics, options));
    if (!options.with_groups) RemoveGroups(topics);
    RETURN_IF_ERROR(CheckRetained(topics));
    RETURN_IF_ERROR(ReadShareGroupConfigs(source_.client(), topics, meter_));
    RETURN_IF_ERROR(destination_.CommitGroups(topics, EndsOf(topics)));
  }
  RETURN_IF_ERROR(destination_.Open(topics, StateChecksum(topics)));
  return topics;
}

}  // namespace garam::backup
