// Decides whether to believe the original topic in a letter's headers, and reads originals. Any
// producer of the dead-letter topic can write these headers, but the user's rights are used to read
// and write the topic that they name. docs/dead-letters.md lists what counts as evidence.
//
// Threads:   one.
// Ownership: the client must outlive this object, which caches and is meant for one selection.
// Errors:    those of client::Client, and the one that NeedsTrust recognizes.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/dead_letters/identity.h"
#include "client/dead_letters/letters.h"
#include "client/dead_letters/original_reader.h"
#include "client/dead_letters/transaction_use.h"
#include "client/requests/groups.h"

namespace garam::dead_letters {

// The user's choices that replace evidence about a letter's original.
struct Consent {
  std::string target{};                // Empty for the original topic of each letter.
  std::vector<std::string> trusted{};  // Original topics that need no evidence.
  bool allows_unchecked = false;       // An original may be aborted, or another record.
};

// Whether `error` says that only a letter's headers name its original topic.
bool NeedsTrust(const absl::Status& error);

// Whether `error` is temporary, and concerns only the letters whose originals are in one partition.
bool IsOriginalUnavailable(const absl::Status& error);

// The record at the offset that a letter names, and whether it is the original.
struct Finding {
  absl::StatusOr<browse::Record> record{};
  Age age = Age::kNewer;
  bool is_original = false;
  bool is_gone = false;          // The offset has no record.
  bool may_be_replaced = false;  // Another record may have taken the offset of the letter's copy.
  // Why a record that fits a letter without a copy may have taken its offset later, or empty.
  std::string_view doubt{};

  const browse::Record* original() const { return is_original ? &*record : nullptr; }
};

class Originals {
 public:
  // Originals are read with the limits of `letters`.
  Originals(client::Client& client, const browse::Topic& letters, Consent consent)
      : client_(client),
        letter_topic_(letters.name),
        consent_(std::move(consent)),
        reader_(client, letters.limits),
        transactions_(client) {}

  // Reads the record at the offset in the letter's headers. If its topic is not trusted, the record
  // must have the letter's key and value. Fails with kNotFound if there is no such record.
  absl::StatusOr<browse::Record> Read(const Letter& letter);

  // Fails if the original belongs to an aborted or open transaction, or cannot be read at the
  // moment. The result is valid until a call for another letter.
  absl::StatusOr<const Finding*> Examine(const Letter& letter);

  // Fails if the letter has a copy of an original that is gone and may have been aborted.
  absl::Status CheckCopy(const Letter& letter);

  // Fails if `letter` would go to a topic that only its headers name.
  absl::Status CheckTarget(const Letter& letter);

  // Fails if `correction` would take a header of an untrusted original to another topic.
  absl::Status CheckCorrection(const Letter& letter, const browse::Contents& correction);

  // The contents to send unless the user corrects `letter`. Fails with kNotFound if only a
  // correction can supply the contents.
  absl::StatusOr<browse::Contents> ContentsToSend(const Letter& letter);

  // The topics from which a record has been read, if only to compare it.
  const std::set<std::string>& topics_read() const { return reader_.topics_read(); }
  size_t reads() const { return reader_.reads(); }

 private:
  absl::StatusOr<bool> IsTrusted(const Failure& failure);
  absl::StatusOr<bool> IsNamedAfter(const std::string& topic);
  absl::StatusOr<bool> HasShareGroupRead(const Failure& failure);
  absl::StatusOr<bool> HasStartOffset(const Failure& failure);
  absl::StatusOr<bool> UsesLetterTopic(const std::string& group);
  absl::StatusOr<std::string_view> FindDoubt(const Letter& letter, const Finding& finding);
  absl::StatusOr<Finding> Find(const Letter& letter);

  client::Client& client_;
  const std::string letter_topic_;
  const Consent consent_;
  std::optional<std::vector<std::string>> named_sources_;
  std::optional<std::set<std::string>> share_groups_;  // Those that write to the letters' topic.
  std::map<std::string, client::CommittedOffsets> start_offsets_;  // By share group.
  std::map<std::string, absl::StatusOr<bool>> uses_letter_topic_;  // By share group.
  OriginalReader reader_;
  TransactionUse transactions_;
  std::optional<std::pair<LetterId, Stamp>> examined_;
  Finding finding_;  // For examined_.
};

}  // namespace garam::dead_letters
