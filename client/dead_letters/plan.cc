#include "client/dead_letters/plan.h"

#include <fmt/format.h>

#include <map>

#include "client/admin/key_partition.h"
#include "client/core/hint.h"
#include "client/dead_letters/digest.h"
#include "client/dead_letters/history_log.h"
#include "client/dead_letters/identity.h"

namespace garam::dead_letters {

namespace {

constexpr char kLacksTargetMessage[] = "the letter's headers do not name its original topic";

}  // namespace

Action ActionFor(const std::optional<Mark>& mark, int64_t again_before) {
  if (!mark || mark->batch->position < again_before) return Action::kSend;
  return mark->Offset() ? Action::kSkip : Action::kFinish;
}

std::optional<Mark> DecidingMark(const History& history, LetterId letter,
                                 const Fingerprint& fingerprint, int64_t again_before) {
  const std::optional<Mark> own = history.MarkOf(letter, fingerprint.stamp);
  if (ActionFor(own, again_before) != Action::kSend) return own;
  return history.MarkOfOrigin(fingerprint.origin);
}

bool OriginSet::Add(const Origin& origin) {
  if (origin.failure == 0) return true;
  for (auto [each, end] = origins_.equal_range(origin.failure); each != end; ++each) {
    if (origin.Duplicates(each->second)) return false;
  }
  origins_.emplace(origin.failure, origin);
  return true;
}

absl::StatusOr<std::string> TargetOf(const Letter& letter, const std::string& letter_topic,
                                     const std::string& chosen) {
  const std::string& target = chosen.empty() ? letter.failure.topic : chosen;
  if (target.empty()) {
    return client::ErrorWithHint(kLacksTargetMessage, "Choose a target topic.");
  }
  if (target == letter_topic || target == kHistoryTopic) {
    return client::ErrorWithHint(fmt::format("a letter cannot be sent to {}", target),
                                 "Choose another target topic.");
  }
  return target;
}

bool LacksTarget(const absl::Status& error) { return error.message() == kLacksTargetMessage; }

int32_t PartitionFor(const Letter& letter, const browse::Topic& target,
                     const std::optional<std::string>& key, const browse::Record* original) {
  const Failure& failure = letter.failure;
  bool keeps_key = key == letter.record.contents.key;
  if (IsSentFromOriginal(letter) && !letter.record.contents.key) {
    keeps_key = original == nullptr || key == original->contents.key;
  }
  if (target.name == failure.topic && failure.partition && *failure.partition < target.partitions &&
      (keeps_key || !key)) {
    return *failure.partition;
  }
  if (key) return admin::JavaPartitionOfKey(*key, target.partitions);
  return letter.record.partition % target.partitions;
}

size_t BytesOf(const browse::Contents& contents) {
  const auto size = [](const std::optional<std::string>& each) { return each ? each->size() : 0; };
  size_t bytes = size(contents.key) + size(contents.value);
  for (const browse::Header& header : contents.headers) {
    bytes += sizeof(header) + header.name.size() + size(header.value);
  }
  return bytes;
}

std::vector<std::vector<Delivery>> SplitIntoBatches(std::vector<Delivery> deliveries) {
  constexpr size_t kBatchBytesMax = 512 << 10;
  struct OpenBatch {
    size_t index = 0;
    size_t bytes = 0;
  };
  std::vector<std::vector<Delivery>> batches;
  std::map<client::TopicPartition, OpenBatch> open;
  for (Delivery& delivery : deliveries) {
    const size_t bytes = BytesOf(delivery.contents);
    const auto [place, is_new] = open.try_emplace({delivery.target.name, delivery.partition});
    OpenBatch& batch = place->second;
    if (is_new || batch.bytes + bytes > kBatchBytesMax ||
        batches[batch.index].size() >=
            std::min(delivery.batch_letters_max, batches[batch.index].front().batch_letters_max)) {
      batch = {.index = batches.size()};
      batches.emplace_back();
    }
    batch.bytes += bytes;
    batches[batch.index].push_back(std::move(delivery));
  }
  return batches;
}

Claim ClaimOf(std::span<const Delivery> batch, int64_t end_offset) {
  const Delivery& first = batch.front();
  Claim claim{first.target.name, first.target.id, first.partition, end_offset};
  Digest digest;
  for (const Delivery& delivery : batch) {
    claim.letters.push_back(delivery.letter);
    claim.fingerprints.push_back(delivery.fingerprint);
    const browse::Contents& contents = delivery.contents;
    digest.Add(contents.key).Add(contents.value).Add(std::to_string(contents.headers.size()));
    for (const browse::Header& header : contents.headers) digest.Add(header.name).Add(header.value);
  }
  claim.digest = digest.Hex();
  return claim;
}

}  // namespace garam::dead_letters
