#include "cli/garam/recover_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "cli/client/groups.h"
#include "cli/client/offsets.h"
#include "common/status.h"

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

}  // namespace

std::string OffsetBeyondEnd::ResetCommand() const {
  const bool looks_like_option = group.starts_with('-') || partition.topic.starts_with('-');
  return fmt::format("garam group reset --to {} {}{} {}", end, looks_like_option ? "-- " : "",
                     QuotedForShell(group),
                     QuotedForShell(fmt::format("{}:{}", partition.topic, partition.partition)));
}

absl::StatusOr<std::vector<OffsetBeyondEnd>> FindOffsetsBeyondEnd(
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
      found.push_back({group.id, partition, committed.offset});
      partitions.insert(partition);
    }
  }
  if (found.empty()) return found;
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
  }
  std::erase_if(found, [](const OffsetBeyondEnd& each) { return each.committed <= each.end; });
  return found;
}

}  // namespace garam::cli
