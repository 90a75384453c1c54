#include "cli/garam/cluster/recover_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "client/requests/groups.h"
#include "client/requests/offsets.h"
#include "client/requests/truncation.h"
#include "common/status.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::cli {
namespace {

// The result is printable ASCII, and bash and zsh read it as the bytes of `word`.
std::string QuotedForShell(const std::string& word) {
  const auto is_plain = [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) || each == '-' || each == '_' ||
           each == '.' || each == ':';
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "$'";
  for (const char each : word) {
    quoted += is_plain(each) || each == ' '
                  ? std::string(1, each)
                  : fmt::format("\\x{:02x}", static_cast<unsigned char>(each));
  }
  return quoted + "'";
}

absl::Status AwaitStableOffsets(client::Client& client, const std::string& group,
                                const std::set<client::TopicPartition>& partitions) {
  using Response = kafka::OffsetFetchResponse;
  kafka::OffsetFetchRequest request;
  request.require_stable = true;
  request.groups.emplace_back().group_id = group;
  // A request for all topics would omit a pending offset that is the first of its partition.
  auto& named = *request.groups.back().topics;
  for (const client::TopicPartition& each : partitions) {
    if (named.empty() || named.back().name != each.topic) named.emplace_back().name = each.topic;
    named.back().partition_indexes.push_back(each.partition);
  }
  // The offsets of a running job may never be stable all at once, so each needs it only once.
  std::set<client::TopicPartition> awaited;  // Empty before the first response.
  const auto check = [&](const Response& reply) -> absl::Status {
    RETURN_IF_ERROR(client::FirstError(reply.groups));
    std::set<client::TopicPartition> pending;
    for (const auto& topic : reply.groups.front().topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code != kafka::ErrorCode::kUnstableOffsetCommit) continue;
        const client::TopicPartition partition{topic.name, each.partition_index};
        if ((awaited.empty() ? partitions : awaited).contains(partition)) pending.insert(partition);
      }
    }
    if (pending.empty()) return absl::OkStatus();
    awaited = std::move(pending);
    return client::KafkaError(
        kafka::ErrorCode::kUnstableOffsetCommit,
        fmt::format("the offset of group {} in {} cannot be checked until its transaction ends",
                    QuotedForShell(group), awaited.begin()->ToString()));
  };
  return client.Send<Response>(client::Target::Group(group), request, check).status();
}

absl::StatusOr<std::vector<OffsetBeyondEnd>> FindPastTruncation(
    client::Client& client, const std::map<client::TopicPartition, int32_t>& leader_epochs,
    const std::vector<OffsetBeyondEnd>& offsets) {
  std::vector<OffsetBeyondEnd> found;
  std::map<client::TopicPartition, std::vector<int64_t>> truncations;
  for (const OffsetBeyondEnd& each : offsets) {
    if (each.is_share || each.leader_epoch > 0) continue;
    if (!truncations.contains(each.partition)) {
      ASSIGN_OR_RETURN(
          truncations[each.partition],
          client::FindTruncations(client, each.partition, 0, leader_epochs.at(each.partition)));
    }
    for (const int64_t truncation : truncations[each.partition]) {
      // An offset beyond the end is reset to that end, which can lie past a truncation too.
      if (truncation < std::min(each.committed, each.end))
        found.emplace_back(each).end = truncation;
    }
  }
  return found;
}

}  // namespace

absl::Status AwaitPendingOffsets(client::Client& client,
                                 const std::map<client::TopicPartition, int32_t>& leader_epochs) {
  std::set<client::TopicPartition> recovered;
  for (const auto& [partition, epoch] : leader_epochs) {
    if (!client::MayBeTruncatedBetween(0, epoch)) {
      ASSIGN_OR_RETURN(const std::vector<int64_t> truncations,
                       client::FindTruncations(client, partition, 0, epoch));
      if (truncations.empty()) continue;
    }
    recovered.insert(partition);
  }
  if (recovered.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::vector<client::GroupListing> groups, client::ListAllGroups(client));
  for (const client::GroupListing& group : groups) {
    if (group.type != "Share") RETURN_IF_ERROR(AwaitStableOffsets(client, group.id, recovered));
  }
  return absl::OkStatus();
}

std::string OffsetBeyondEnd::ResetCommand() const {
  const bool looks_like_option = group.starts_with('-') || partition.topic.starts_with('-');
  return fmt::format("garam group reset --to {} {}{} {}", end, looks_like_option ? "-- " : "",
                     QuotedForShell(group),
                     QuotedForShell(fmt::format("{}:{}", partition.topic, partition.partition)));
}

absl::StatusOr<TruncatedOffsets> FindTruncatedOffsets(
    client::Client& client, const std::map<client::TopicPartition, int32_t>& leader_epochs,
    const std::map<client::TopicPartition, int64_t>& recovered_ends) {
  ASSIGN_OR_RETURN(const std::vector<client::GroupListing> groups, client::ListAllGroups(client));
  std::vector<OffsetBeyondEnd> found;
  std::set<client::TopicPartition> partitions;
  for (const client::GroupListing& group : groups) {
    client::GroupDescription description;
    description.id = group.id;
    description.is_share = group.type == "Share";
    ASSIGN_OR_RETURN(const client::CommittedOffsets offsets,
                     client::FetchOffsetsOf(client, description));
    for (const auto& [partition, committed] : offsets) {
      const auto epoch = leader_epochs.find(partition);
      // An offset with the current epoch follows a record that the current leader has written.
      if (epoch == leader_epochs.end() || committed.leader_epoch >= epoch->second) continue;
      found.push_back({group.id, partition, committed.offset, /*end=*/0,
                       committed.leader_epoch.value_or(-1), committed.metadata,
                       description.is_share});
      partitions.insert(partition);
    }
  }
  if (found.empty()) return TruncatedOffsets{};
  // The ends are read last, so that a running group cannot have passed them.
  const client::OffsetsAt ends = client::ListOffsets(
      client, std::vector<client::TopicPartition>(partitions.begin(), partitions.end()),
      client::kLatest);
  for (OffsetBeyondEnd& each : found) {
    const auto recovered = recovered_ends.find(each.partition);
    if (recovered != recovered_ends.end()) {
      each.end = recovered->second;
    } else {
      ASSIGN_OR_RETURN(each.end, ends.at(each.partition));
    }
    // The epoch still shows a truncation after the log has grown past the offset.
    if (each.is_share) continue;
    ASSIGN_OR_RETURN(each.end,
                     client::LowerToTruncation(client, each.partition, each.end, each.leader_epoch,
                                               leader_epochs.at(each.partition)));
  }
  ASSIGN_OR_RETURN(auto past_truncation, FindPastTruncation(client, leader_epochs, found));
  std::erase_if(found, [](const OffsetBeyondEnd& each) { return each.committed <= each.end; });
  return TruncatedOffsets{std::move(found), std::move(past_truncation)};
}

absl::Status ResetOffsetToEnd(client::Client& client, const OffsetBeyondEnd& offset) {
  client::CommittedOffsets offsets;
  offsets[offset.partition] = {.offset = offset.end, .metadata = offset.metadata};
  return client::CommitFullOffsets(client, offset.group, offsets);
}

}  // namespace garam::cli
