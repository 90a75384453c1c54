#include "client/dead_letters/discovery.h"

#include <algorithm>
#include <map>
#include <span>

#include "client/admin/cluster_view.h"
#include "client/dead_letters/history_log.h"
#include "client/dead_letters/letters.h"
#include "client/dead_letters/share_letter_topics.h"
#include "client/requests/offsets.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kStepTopicsMax = 250;
constexpr size_t kStepPartitionsMax = 2'500;
constexpr client::milliseconds kDiscoveryStepTime{500};

// The topics in the order in which they are examined, by the cursor that continues at each.
using Candidates = std::map<std::string, const admin::Topic*>;

Candidates CandidatesFrom(const std::vector<admin::Topic>& topics, const std::string& cursor) {
  Candidates candidates;
  for (const admin::Topic& topic : topics) {
    if (admin::IsShownAsInternal(topic)) continue;
    std::string key = (MatchName(*topic.name) ? "named/" : "other/") + *topic.name;
    if (key >= cursor) candidates.emplace(std::move(key), &topic);
  }
  return candidates;
}

// The partitions of the first candidates that have a leader. Asking the others would only wait.
std::vector<client::TopicPartition> PartitionsOfStep(const Candidates& candidates,
                                                     std::string& last) {
  std::vector<client::TopicPartition> partitions;
  size_t topics = 0;
  for (const auto& [key, topic] : candidates) {
    if (topics++ == kStepTopicsMax || partitions.size() >= kStepPartitionsMax) break;
    last = key;
    for (const auto& each : topic->partitions) {
      if (each.leader_id >= 0) partitions.push_back({*topic->name, each.partition_index});
    }
  }
  return partitions;
}

struct StepOffsets {
  client::OffsetsAt starts;
  client::OffsetsAt ends;
};

// The number of offsets of `topic`. Sets `sampled` to a partition that has some.
absl::StatusOr<int64_t> CountOffsets(const admin::Topic& topic, const StepOffsets& offsets,
                                     std::optional<browse::Range>& sampled) {
  absl::Status error;
  int64_t count = 0;
  for (const auto& each : topic.partitions) {
    if (each.leader_id < 0) {
      error.Update(client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable));
      continue;
    }
    const auto& start = offsets.starts.at({*topic.name, each.partition_index});
    const auto& end = offsets.ends.at({*topic.name, each.partition_index});
    error.Update(start.status());
    error.Update(end.status());
    if (!start.ok() || !end.ok() || *start >= *end) continue;
    count += *end - *start;
    if (!sampled) sampled = {each.partition_index, *start, *end};
  }
  if (!error.ok()) return error;
  return count;
}

std::optional<FoundTopic> Examine(client::Client& client, const std::vector<admin::Topic>& topics,
                                  const admin::Topic& topic, const StepOffsets& offsets,
                                  const ShareLetterTopics& configured) {
  FoundTopic found{.name = *topic.name, .is_retry = IsRetryTopic(*topic.name)};
  if (const auto groups = configured.find(found.name); groups != configured.end()) {
    found.share_groups = groups->second;
  }
  std::optional<browse::Range> sampled;
  found.offsets = CountOffsets(topic, offsets, sampled);
  std::optional<Failure> failure;
  if (sampled) {
    const browse::Topic read{found.name, topic.topic_id,
                             static_cast<int32_t>(topic.partitions.size())};
    const auto visit = [&](const browse::Record& record) {
      if (record.marker == browse::Marker::kNone) failure = FailureOf(record.contents.headers);
      return !failure;
    };
    auto progress = browse::ReadRange(client, read, *sampled, 1, visit);
    // The object store is failing or slow, but the last records are probably local. The very last
    // offset may be a transaction marker.
    const kafka::ErrorCode code = client::CodeOf(progress.status());
    if (code == kafka::ErrorCode::kKafkaStorageError ||
        code == kafka::ErrorCode::kOffsetNotAvailable) {
      sampled->from = std::max(sampled->from, sampled->to - 2);
      progress = browse::ReadRange(client, read, *sampled, 1, visit);
    }
    if (!progress.ok()) found.offsets = progress.status();
  }
  // A record that returns to its topic with these headers does not make that a dead-letter topic.
  if (failure && !failure->topic.empty() && failure->topic != found.name) {
    found.convention = failure->convention;
    found.source = failure->topic;
    return found;
  }
  std::optional<NameMatch> match = MatchName(found.name);
  if (!found.share_groups.empty()) {
    if (!match) match.emplace();
    match->convention = Convention::kShareGroup;
  }
  if (!match) return std::nullopt;
  found.convention = failure ? failure->convention : match->convention;
  for (const std::string& source : match->sources) {
    const auto name_of = [](const admin::Topic& each) { return *each.name; };
    if (!std::ranges::binary_search(topics, source, {}, name_of)) continue;
    found.source = source;
    found.is_source_guessed = true;
    break;
  }
  return found;
}

}  // namespace

absl::StatusOr<DiscoveryStep> DiscoverTopics(client::Client& client, client::Network& network,
                                             const std::string& cursor) {
  const ShareLetterTopics configured = ReadShareLetterTopics(client);
  const client::Time end = network.Now() + kDiscoveryStepTime;
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(client));
  const Candidates candidates = CandidatesFrom(topics, cursor);
  std::string last;
  const std::vector<client::TopicPartition> partitions = PartitionsOfStep(candidates, last);
  const StepOffsets offsets{
      client::ListOffsets(client, partitions, client::kEarliest),
      client::ListOffsets(client, partitions, client::kLatest, client::Isolation::kReadCommitted)};
  DiscoveryStep step;
  for (const auto& [key, topic] : candidates) {
    if (key > last || (key != candidates.begin()->first && network.Now() >= end)) {
      step.cursor = key;
      break;
    }
    if (auto found = Examine(client, topics, *topic, offsets, configured)) {
      step.topics.push_back(*std::move(found));
    }
  }
  return step;
}

absl::StatusOr<std::vector<std::string>> ExistingTopics(client::Client& client,
                                                        std::vector<std::string> names) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  std::erase_if(names, [&](const std::string& name) {
    return std::ranges::none_of(metadata.topics, [&](const auto& each) {
      return each.name == name && each.error_code == kafka::ErrorCode::kNone;
    });
  });
  return names;
}

absl::StatusOr<std::string> GuessSource(client::Client& client, const std::string& topic) {
  const std::optional<NameMatch> match = MatchName(topic);
  if (!match) return std::string();
  ASSIGN_OR_RETURN(const std::vector<std::string> sources, ExistingTopics(client, match->sources));
  return sources.empty() ? std::string() : sources.front();
}

}  // namespace garam::dead_letters
