#include "client/dead_letters/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <limits>

#include "absl/strings/str_split.h"
#include "common/text/numbers.h"

namespace garam::dead_letters {
namespace {

namespace json = boost::json;

// In the order of Entry::Kind.
constexpr std::string_view kEntryKinds[] = {"claim", "join", "sent", "release", "duplicates"};

// A key is TOPIC/TOPIC_ID/PRODUCER_ID/ATTEMPT/KIND.
enum KeyPart { kKeyTopic, kKeyTopicId, kKeyProducer, kKeyAttempt, kKeyKind, kKeyParts };

std::vector<std::string> SplitKey(const browse::Contents& record) {
  if (!record.key) return {};
  return absl::StrSplit(*record.key, absl::MaxSplits('/', kKeyParts));
}

// Leaves room to add the index of a letter.
template <class Number>
bool ReadPosition(const json::value* value, Number& number) {
  if (value == nullptr || !value->is_int64()) return false;
  const int64_t read = value->get_int64();
  if (read < 0 || read > std::numeric_limits<Number>::max() - Number{kBatchLettersMax})
    return false;
  number = static_cast<Number>(read);
  return true;
}

bool ReadString(const json::value* value, std::string& text) {
  if (value == nullptr || !value->is_string()) return false;
  text = value->get_string();
  return true;
}

// Each fingerprint has 8, 16 and 8 hexadecimal digits.
bool ReadFingerprints(const json::value* value, Claim& claim) {
  constexpr size_t kDigits = 32;
  if (value == nullptr) return true;
  std::string text;
  if (!ReadString(value, text) || text.size() != claim.letters.size() * kDigits) return false;
  for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(kDigits)) {
    Fingerprint& each = claim.fingerprints.emplace_back();
    if (!ParseNumber(rest.substr(0, 8), each.stamp, 16) ||
        !ParseNumber(rest.substr(8, 16), each.origin.failure, 16) ||
        !ParseNumber(rest.substr(24, 8), each.origin.original, 16)) {
      return false;
    }
  }
  return true;
}

// Each duplicate is PARTITION:OFFSET/STAMP/INDEX.
bool ReadDuplicates(const json::value* value, std::vector<Duplicate>& duplicates) {
  if (value == nullptr || !value->is_array()) return false;
  for (const json::value& item : value->get_array()) {
    std::string text;
    if (!ReadString(&item, text)) return false;
    const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits('/', 2));
    const auto letter = parts.size() == 3 ? LetterId::Parse(parts[0]) : std::nullopt;
    if (!letter) return false;
    Duplicate& each = duplicates.emplace_back();
    each.letter = *letter;
    if (!ParseNumber(parts[1], each.stamp, 16) || !ParseNumber(parts[2], each.index)) return false;
  }
  return true;
}

bool ReadClaim(const json::object& value, Claim& claim) {
  std::string id;
  const json::value* const letters = value.if_contains("letters");
  const bool is_complete = ReadString(value.if_contains("target"), claim.target) &&
                           ReadString(value.if_contains("target_id"), id) && Uuid::Parse(id) &&
                           ReadPosition(value.if_contains("partition"), claim.partition) &&
                           ReadPosition(value.if_contains("end_offset"), claim.end_offset) &&
                           ReadString(value.if_contains("digest"), claim.digest) &&
                           letters != nullptr && letters->is_array();
  if (!is_complete || letters->get_array().size() > kBatchLettersMax) return false;
  claim.target_id = *Uuid::Parse(id);
  for (const json::value& each : letters->get_array()) {
    const auto letter = each.is_string() ? LetterId::Parse(each.get_string()) : std::nullopt;
    if (!letter) return false;
    claim.letters.push_back(*letter);
  }
  return !claim.letters.empty() && ReadFingerprints(value.if_contains("fingerprints"), claim);
}

}  // namespace

std::optional<LetterId> LetterId::Parse(std::string_view text) {
  const size_t colon = text.find(':');
  LetterId id;
  const bool is_valid = colon != std::string_view::npos &&
                        ParseNumber(text.substr(0, colon), id.partition) && id.partition >= 0 &&
                        ParseNumber(text.substr(colon + 1), id.offset) && id.offset >= 0 &&
                        id.offset < std::numeric_limits<int64_t>::max();
  return is_valid ? std::optional(id) : std::nullopt;
}

std::string KeyPrefix(const Subject& subject, int64_t producer_id) {
  return fmt::format("{}/{}/{}/", subject.name, subject.id.ToString(), producer_id);
}

browse::Contents EncodeEntry(const Subject& subject, const Entry& entry) {
  json::object value{{"offset", entry.offset}};
  if (entry.kind == Entry::Kind::kClaim) {
    const Claim& claim = entry.claim;
    json::array letters;
    for (const LetterId& letter : claim.letters) letters.emplace_back(letter.ToString());
    value["target"] = claim.target;
    value["target_id"] = claim.target_id.ToString();
    value["partition"] = claim.partition;
    value["end_offset"] = claim.end_offset;
    value["digest"] = claim.digest;
    value["letters"] = std::move(letters);
    std::string fingerprints;
    for (const Fingerprint& each : claim.fingerprints) {
      fingerprints +=
          fmt::format("{:08x}{:016x}{:08x}", each.stamp, each.origin.failure, each.origin.original);
    }
    if (!fingerprints.empty()) value["fingerprints"] = fingerprints;
  } else if (entry.kind == Entry::Kind::kDuplicates) {
    json::array& letters = value["letters"].emplace_array();
    for (const Duplicate& each : entry.duplicates) {
      letters.emplace_back(
          fmt::format("{}/{:08x}/{}", each.letter.ToString(), each.stamp, each.index));
    }
  }
  return {.key = fmt::format("{}{}/{}", KeyPrefix(subject, entry.producer_id), entry.attempt,
                             kEntryKinds[static_cast<size_t>(entry.kind)]),
          .value = json::serialize(value)};
}

std::optional<Subject> SubjectOf(const browse::Contents& record) {
  const std::vector<std::string> key = SplitKey(record);
  const auto id = key.size() == kKeyParts ? Uuid::Parse(key[kKeyTopicId]) : std::nullopt;
  if (!id) return std::nullopt;
  return Subject{key[kKeyTopic], *id};
}

std::optional<Entry> DecodeEntry(const browse::Contents& record) {
  const std::vector<std::string> key = SplitKey(record);
  if (key.size() != kKeyParts || !record.value) return std::nullopt;
  const auto* const kind = std::ranges::find(kEntryKinds, key[kKeyKind]);
  boost::system::error_code error;
  const json::value value = json::parse(*record.value, error);
  Entry entry;
  const bool is_valid = kind != std::end(kEntryKinds) && value.is_object() &&
                        ParseNumber(key[kKeyProducer], entry.producer_id) &&
                        entry.producer_id >= 0 && ParseNumber(key[kKeyAttempt], entry.attempt) &&
                        ReadPosition(value.get_object().if_contains("offset"), entry.offset);
  if (!is_valid) return std::nullopt;
  entry.kind = static_cast<Entry::Kind>(kind - std::begin(kEntryKinds));
  if (entry.kind == Entry::Kind::kClaim && !ReadClaim(value.get_object(), entry.claim)) {
    return std::nullopt;
  }
  if (entry.kind == Entry::Kind::kDuplicates &&
      !ReadDuplicates(value.get_object().if_contains("letters"), entry.duplicates)) {
    return std::nullopt;
  }
  return entry;
}

void History::Apply(int64_t position, int64_t timestamp_ms, Entry entry) {
  if (entry.kind == Entry::Kind::kClaim)
    return ApplyClaim(position, timestamp_ms, std::move(entry));
  const auto found = batches_.find(entry.producer_id);
  if (found == batches_.end()) return;
  Batch& batch = found->second;
  if (entry.kind == Entry::Kind::kJoin) {
    if (IsCurrent(batch) && !released_attempts_.contains(entry.attempt)) {
      batch.attempts.insert(entry.attempt);
    }
  } else if (entry.kind == Entry::Kind::kRelease) {
    batch.attempts.erase(entry.attempt);
    released_attempts_.insert(entry.attempt);
  } else if (entry.kind == Entry::Kind::kDuplicates) {
    for (const Duplicate& each : entry.duplicates) ApplyDuplicate(batch, each);
  } else if (!batch.base_offset) {
    batch.base_offset = entry.offset;
    // Removing an obsolete claim can let another one win that had lost, and so make this one lose.
    if (!batch.has_won) Award(batch);
  }
}

void History::ApplyClaim(int64_t position, int64_t timestamp_ms, Entry entry) {
  const auto [place, is_new] = batches_.try_emplace(entry.producer_id);
  if (!is_new) return;
  Batch& batch = place->second;
  batch = {entry.producer_id, position, timestamp_ms, std::move(entry.claim)};
  const auto is_unseen = [&](const std::optional<Mark>& mark) {
    return mark && mark->batch->position >= entry.offset;
  };
  for (size_t index = 0; index < batch.claim.letters.size(); ++index) {
    if (is_unseen(LastClaimAt(batch.claim.letters[index])) ||
        is_unseen(MarkOfOrigin(batch.claim.FingerprintAt(index).origin))) {
      return;
    }
  }
  batch.attempts.insert(entry.attempt);
  Award(batch);
}

void History::Award(Batch& batch) {
  batch.has_won = true;
  for (size_t index = 0; index < batch.claim.letters.size(); ++index) {
    const auto [stamp, origin] = batch.claim.FingerprintAt(index);
    places_[batch.claim.letters[index]].push_back({batch.producer_id, index, stamp});
    if (origin.failure == 0) continue;
    origins_[origin.failure].push_back({batch.producer_id, index, origin.original});
  }
}

void History::ApplyDuplicate(Batch& batch, const Duplicate& duplicate) {
  if (!batch.base_offset || duplicate.index >= batch.claim.letters.size()) return;
  const std::optional<Mark> mark = MarkOf(duplicate.letter, duplicate.stamp);
  if (mark && mark->batch->position >= batch.position) return;
  batch.duplicates.push_back(duplicate.letter);
  places_[duplicate.letter].push_back(
      {batch.producer_id, duplicate.index, duplicate.stamp, /*is_duplicate=*/true});
}

std::optional<Mark> History::LastOf(const Places& places,
                                    absl::FunctionRef<bool(const Place&)> counts) const {
  for (auto place = places.rbegin(); place != places.rend(); ++place) {
    if (!counts(*place)) continue;
    const Batch& batch = batches_.at(place->producer_id);
    if (batch.base_offset || !batch.attempts.empty()) return Mark{&batch, place->index};
  }
  return std::nullopt;
}

// Ignores stamps and duplicates, so that a sender of release 0.2.0 computes the same result.
std::optional<Mark> History::LastClaimAt(LetterId letter) const {
  const auto found = places_.find(letter);
  if (found == places_.end()) return std::nullopt;
  return LastOf(found->second, [](const Place& place) { return !place.is_duplicate; });
}

std::optional<Mark> History::MarkOf(LetterId letter, Stamp stamp) const {
  const auto found = places_.find(letter);
  if (found == places_.end()) return std::nullopt;
  return LastOf(found->second, [&](const Place& place) { return StampsMatch(place.stamp, stamp); });
}

std::optional<Mark> History::MarkOfOrigin(const Origin& origin) const {
  const auto found = origins_.find(origin.failure);
  if (found == origins_.end()) return std::nullopt;
  return LastOf(found->second, [&](const Place& place) {
    return origin.Duplicates({origin.failure, place.stamp});
  });
}

bool History::IsSent(LetterId letter, Stamp stamp) const {
  const std::optional<Mark> mark = MarkOf(letter, stamp);
  return mark && mark->Offset();
}

bool History::Permits(int64_t producer_id, int64_t attempt) const {
  const auto found = batches_.find(producer_id);
  return found != batches_.end() && found->second.attempts.contains(attempt);
}

bool History::IsCurrent(const Batch& batch) const {
  return std::ranges::all_of(batch.claim.letters, [&](LetterId letter) {
    const std::optional<Mark> mark = LastClaimAt(letter);
    return mark && mark->batch == &batch;
  });
}

}  // namespace garam::dead_letters
