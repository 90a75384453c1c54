// Decides what is sent for a dead letter, and where to.
//
// Threads: any. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/dead_letters/history.h"
#include "client/dead_letters/letters.h"

namespace garam::dead_letters {

// The record that is sent for a letter.
struct Delivery {
  LetterId letter;
  browse::Topic target;
  int32_t partition = 0;
  browse::Contents contents{};
  // The most letters that its batch may have. It shrinks when the target rejects a batch.
  size_t batch_letters_max = kBatchLettersMax;
  Fingerprint fingerprint{};
  // The letter names an original that cannot be read, so its transaction may have been aborted.
  bool is_unchecked = false;
  // The contents come from a record that may not be the original. See Finding::doubt.
  bool is_uncertain = false;
  browse::CompressedRecord compressed{};  // Set if the original has `contents`.
};

enum class Action : uint8_t {
  kSend,
  kSkip,    // The letter has been sent.
  kFinish,  // An earlier send of the letter is unconfirmed.
};

// A send that was claimed before the position `again_before` of the history does not count.
Action ActionFor(const std::optional<Mark>& mark, int64_t again_before);

// The send that decides about a letter: its own, or else that of a letter which it duplicates.
std::optional<Mark> DecidingMark(const History& history, LetterId letter,
                                 const Fingerprint& fingerprint, int64_t again_before);

// The origins of letters that are about to be sent.
class OriginSet {
 public:
  // Returns false if `origin` duplicates one of the set.
  bool Add(const Origin& origin);
  size_t size() const { return origins_.size(); }

 private:
  std::multimap<uint64_t, Origin> origins_;  // By Origin::failure.
};

// `chosen` if that is not empty, or else the original topic.
absl::StatusOr<std::string> TargetOf(const Letter& letter, const std::string& letter_topic,
                                     const std::string& chosen);

// Whether TargetOf has failed because neither the user nor the letter names a topic.
bool LacksTarget(const absl::Status& error);

// The original partition if the record returns to its topic with its key. Otherwise the partition
// that Java's producer chooses for the key, and without a key the letter's own partition.
int32_t PartitionFor(const Letter& letter, const browse::Topic& target,
                     const std::optional<std::string>& key,
                     const browse::Record* original = nullptr);

size_t BytesOf(const browse::Contents& contents);

// Groups `deliveries` into batches for one partition each, and keeps their order in a partition.
std::vector<std::vector<Delivery>> SplitIntoBatches(std::vector<Delivery> deliveries);

// `batch` must not be empty. `end_offset` is that of its target partition.
Claim ClaimOf(std::span<const Delivery> batch, int64_t end_offset);

}  // namespace garam::dead_letters
