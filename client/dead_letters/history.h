// The history of a dead-letter topic: which letters have been sent again, and where to.
//
// All senders append entries to one partition, and its order decides between them. A sender first
// claims a batch of letters, and produces it only if no other claim has come first. The claim names
// a new producer id, and the batch has sequence number 0. Anyone can therefore finish an
// interrupted send by producing the same batch, and the target partition stores it only once.
// docs/design/console.md gives the reasons.
//
// Threads: one. Pure.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "client/browse/record.h"
#include "common/uuid.h"

namespace garam::dead_letters {

inline constexpr size_t kBatchLettersMax = 1'000;

// The position of a letter in its dead-letter topic.
struct LetterId {
  int32_t partition = 0;
  int64_t offset = 0;

  std::string ToString() const { return std::to_string(partition) + ":" + std::to_string(offset); }
  // Parses the result of ToString.
  static std::optional<LetterId> Parse(std::string_view text);

  friend auto operator<=>(const LetterId&, const LetterId&) = default;
  template <class H>
  friend H AbslHashValue(H state, const LetterId& id) {
    return H::combine(std::move(state), id.partition, id.offset);
  }
};

// A hash that tells apart the records that have had one offset (identity.h).
using Stamp = uint32_t;
inline constexpr Stamp kAnyStamp = 0;

inline bool StampsMatch(Stamp one, Stamp other) {
  return one == other || one == kAnyStamp || other == kAnyStamp;
}

// The failure that a letter is about.
struct Origin {
  uint64_t failure =
      0;  // A hash of the position, the group and the contents. 0 without a position.
  Stamp original = kAnyStamp;  // kAnyStamp if the original could not be read.

  // An original can disappear between two sends. A record that appears is another one.
  bool Duplicates(const Origin& sent) const {
    return failure != 0 && failure == sent.failure &&
           (original == sent.original || original == kAnyStamp);
  }

  friend bool operator==(const Origin&, const Origin&) = default;
};

struct Fingerprint {
  Stamp stamp = kAnyStamp;  // Of the letter.
  Origin origin{};

  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};

// A letter that needs no send, because a batch has sent another letter about its failure.
struct Duplicate {
  LetterId letter{};
  Stamp stamp = kAnyStamp;
  size_t index = 0;  // Of the other letter in the batch.

  friend bool operator==(const Duplicate&, const Duplicate&) = default;
};

// The letters that one record batch sends. It holds none of their contents.
struct Claim {
  std::string target{};
  Uuid target_id{};
  int32_t partition = 0;
  int64_t end_offset = 0;           // The target partition's, before the batch was first produced.
  std::string digest{};             // Of the batch's keys, values and headers.
  std::vector<LetterId> letters{};  // In the order of the batch.
  std::vector<Fingerprint> fingerprints{};  // Of `letters`. Release 0.2.0 wrote none.

  Fingerprint FingerprintAt(size_t index) const {
    return fingerprints.empty() ? Fingerprint{} : fingerprints[index];
  }

  friend bool operator==(const Claim&, const Claim&) = default;
};

struct Entry {
  enum class Kind : uint8_t {
    kClaim,       // The first attempt is about to produce the batch.
    kJoin,        // Another attempt is about to produce it.
    kSent,        // The target has stored the batch.
    kRelease,     // This attempt has stored nothing, and never will.
    kDuplicates,  // Further letters count as sent by the batch.
  };

  Kind kind = Kind::kClaim;
  int64_t producer_id = 0;  // Identifies the batch.
  int64_t attempt = 0;      // Unique in the cluster. The first attempt uses `producer_id`.
  // For kClaim, the offset up to which its sender has read the history. For kSent, the offset of
  // the batch in the target.
  int64_t offset = 0;
  Claim claim{};                        // Only for kClaim.
  std::vector<Duplicate> duplicates{};  // Only for kDuplicates.

  friend bool operator==(const Entry&, const Entry&) = default;
};

// The dead-letter topic that an entry is about. A topic that is created again has another id.
struct Subject {
  std::string name;
  Uuid id{};

  friend auto operator<=>(const Subject&, const Subject&) = default;
};

// Each entry has its own key, so compaction removes an entry only after its tombstone.
browse::Contents EncodeEntry(const Subject& subject, const Entry& entry);
// The start of the keys of all entries about one batch.
std::string KeyPrefix(const Subject& subject, int64_t producer_id);
// These return nothing for a malformed record, and DecodeEntry also for a tombstone.
std::optional<Subject> SubjectOf(const browse::Contents& record);
std::optional<Entry> DecodeEntry(const browse::Contents& record);

struct Batch {
  int64_t producer_id = 0;
  int64_t position = 0;  // The offset of its claim in the history.
  int64_t timestamp_ms = 0;
  Claim claim{};
  bool has_won = false;  // No other claim of its letters has come first.
  // The attempts that may produce the batch. One that has crashed stays here.
  std::set<int64_t> attempts{};
  std::optional<int64_t> base_offset{};  // Set once the batch is known to be stored.
  std::vector<LetterId> duplicates{};
};

// The last send of a letter. It points into the History.
struct Mark {
  const Batch* batch = nullptr;
  size_t index = 0;  // Of the letter in the batch.

  // The record's offset in the target. Nothing while the send is unconfirmed.
  std::optional<int64_t> Offset() const {
    if (!batch->base_offset) return std::nullopt;
    return *batch->base_offset + static_cast<int64_t>(index);
  }
};

class History {
 public:
  // Entries must be applied in the order of their positions. A repeated entry has no effect.
  void Apply(int64_t position, int64_t timestamp_ms, Entry entry);

  // Nothing if the letter has certainly not been sent.
  std::optional<Mark> MarkOf(LetterId letter, Stamp stamp = kAnyStamp) const;
  // The last send of any letter that a letter with `origin` duplicates.
  std::optional<Mark> MarkOfOrigin(const Origin& origin) const;
  // Whether the letter's last send is confirmed.
  bool IsSent(LetterId letter, Stamp stamp = kAnyStamp) const;
  // Whether `attempt` may produce the batch.
  bool Permits(int64_t producer_id, int64_t attempt) const;
  // Whether `batch` is the last send of all its letters.
  bool IsCurrent(const Batch& batch) const;

  // By producer id.
  const std::map<int64_t, Batch>& batches() const { return batches_; }

 private:
  struct Place {
    int64_t producer_id;
    size_t index;
    Stamp stamp;  // Of the letter, or of the original in origins_.
    bool is_duplicate = false;
  };
  using Places = absl::InlinedVector<Place, 1>;

  std::optional<Mark> LastOf(const Places& places,
                             absl::FunctionRef<bool(const Place&)> counts) const;
  std::optional<Mark> LastClaimAt(LetterId letter) const;
  void ApplyDuplicate(Batch& batch, const Duplicate& duplicate);
  void ApplyClaim(int64_t position, int64_t timestamp_ms, Entry entry);
  void Award(Batch& batch);

  std::map<int64_t, Batch> batches_;
  // The batches that have won each letter, including released ones. The last is the newest.
  absl::flat_hash_map<LetterId, Places> places_;
  absl::flat_hash_map<uint64_t, Places> origins_;  // The same, by Origin::failure.
  std::set<int64_t> released_attempts_;
};

}  // namespace garam::dead_letters
