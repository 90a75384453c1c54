#include "client/dead_letters/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "client/dead_letters/digest.h"

namespace garam::dead_letters {
namespace {

constexpr int64_t kUsualSkewMs = 100;
constexpr int64_t kSkewMsMax = 60'000;

Stamp StampOfHash(uint64_t hash) {
  return std::max<Stamp>(static_cast<Stamp>(hash ^ (hash >> 32)), 1);
}

}  // namespace

Stamp StampOf(const browse::Record& record) {
  return StampOfHash(
      Digest().Add(fmt::format("{} {}", record.leader_epoch, record.timestamp_ms)).value());
}

bool IsSentFromOriginal(const Letter& letter) {
  const browse::Contents& copy = letter.record.contents;
  return letter.failure.convention == Convention::kShareGroup &&
         (letter.failure.is_value_omitted || (!copy.key && !copy.value));
}

bool IsCopyOf(const Letter& letter, const browse::Record& record) {
  const browse::Contents& copy = letter.record.contents;
  return !letter.failure.is_value_omitted && (copy.key || copy.value) &&
         record.contents.key == copy.key && record.contents.value == copy.value;
}

Age AgeOf(const browse::Record& record, const Letter& letter) {
  const int64_t ahead_ms =
      std::max<int64_t>(record.timestamp_ms, 0) - std::max<int64_t>(letter.record.timestamp_ms, 0);
  if (ahead_ms <= kUsualSkewMs) return Age::kOlder;
  return ahead_ms <= kSkewMsMax ? Age::kUnclear : Age::kNewer;
}

bool FollowTruncation(const browse::Record& record, const Letter& letter, int64_t truncation_ms) {
  return truncation_ms < 0 || (record.timestamp_ms >= truncation_ms - kSkewMsMax &&
                               AgeOf({.timestamp_ms = truncation_ms}, letter) == Age::kOlder);
}

bool CanBeOriginal(const Letter& letter, const browse::Record& record, Age age) {
  if (IsCopyOf(letter, record)) return true;
  if (age == Age::kNewer) return false;
  // A framework may serialize the key and the value again, so they can differ.
  if (letter.failure.convention != Convention::kShareGroup || record.is_too_large) return true;
  const browse::Contents& copy = letter.record.contents;
  return IsSentFromOriginal(letter) && (!copy.key || copy.key == record.contents.key);
}

Origin OriginOf(const Letter& letter, const browse::Record* original) {
  const Failure& failure = letter.failure;
  if (!failure.NamesRecord()) return {};
  const browse::Contents& copy = letter.record.contents;
  Digest digest;
  digest.Add(fmt::format("{} {} {} {}", NameOf(failure.convention), failure.topic,
                         *failure.partition, *failure.offset));
  digest.Add(failure.group).Add(copy.key).Add(copy.value);
  // A record that fails again with the headers of its first failure gets further headers.
  if (failure.convention != Convention::kShareGroup)
    digest.Add(std::to_string(copy.headers.size()));
  for (const browse::Header& header : WithoutHeadersOf(failure.convention, copy.headers)) {
    digest.Add(header.name).Add(header.value);
  }
  if (original == nullptr) return {digest.value(), kAnyStamp};
  Digest stamp;
  stamp.Add(std::to_string(original->timestamp_ms));
  if (IsSentFromOriginal(letter)) stamp.Add(original->contents.key).Add(original->contents.value);
  return {digest.value(), StampOfHash(stamp.value())};
}

}  // namespace garam::dead_letters
