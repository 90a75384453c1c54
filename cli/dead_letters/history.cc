#include "cli/dead_letters/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <limits>

#include "absl/strings/str_split.h"
#include "common/numbers.h"

namespace garam::dead_letters {
namespace {

namespace json = boost::json;

// In the order of Entry::Kind.
constexpr std::string_view kEntryKinds[] = {"claim", "join", "sent", "release"};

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
  return !claim.letters.empty();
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
  const auto was_claimed_unseen = [&](LetterId letter) {
    const std::optional<Mark> mark = MarkOf(letter);
    return mark && mark->batch->position >= entry.offset;
  };
  if (std::ranges::any_of(batch.claim.letters, was_claimed_unseen)) return;
  batch.attempts.insert(entry.attempt);
  Award(batch);
}

void History::Award(Batch& batch) {
  batch.has_won = true;
  for (size_t index = 0; index < batch.claim.letters.size(); ++index) {
    places_[batch.claim.letters[index]].push_back({batch.producer_id, index});
  }
}

std::optional<Mark> History::MarkOf(LetterId letter) const {
  const auto found = places_.find(letter);
  if (found == places_.end()) return std::nullopt;
  for (auto place = found->second.rbegin(); place != found->second.rend(); ++place) {
    const Batch& batch = batches_.at(place->producer_id);
    if (batch.base_offset || !batch.attempts.empty()) return Mark{&batch, place->index};
  }
  return std::nullopt;
}

bool History::IsSent(LetterId letter) const {
  const std::optional<Mark> mark = MarkOf(letter);
  return mark && mark->Offset();
}

bool History::Permits(int64_t producer_id, int64_t attempt) const {
  const auto found = batches_.find(producer_id);
  return found != batches_.end() && found->second.attempts.contains(attempt);
}

bool History::IsCurrent(const Batch& batch) const {
  return std::ranges::all_of(batch.claim.letters, [&](LetterId letter) {
    const std::optional<Mark> mark = MarkOf(letter);
    return mark && mark->batch == &batch;
  });
}

}  // namespace garam::dead_letters
