// Decides whether a record is a letter's original, and whether two letters are about one failure.
// Offsets alone prove neither: they are used again after a truncation, and in a topic that has been
// deleted and created again. docs/design/dead-letters.md gives the reasons.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>

#include "client/browse/record.h"
#include "client/dead_letters/history.h"
#include "client/dead_letters/letters.h"

namespace garam::dead_letters {

// Tells `record` from other records that have had its offset. Never kAnyStamp.
Stamp StampOf(const browse::Record& record);

// Whether the letter's convention has left out the value, so that only the original is sent.
bool IsSentFromOriginal(const Letter& letter);

// Whether the letter has a key or a value, and both equal those of `record`.
bool IsCopyOf(const Letter& letter, const browse::Record& record);

enum class Age : uint8_t {
  kOlder,
  kUnclear,  // A little newer, which a wrong clock can explain.
  kNewer,
};

// The age of `record`, compared with `letter`.
Age AgeOf(const browse::Record& record, const Letter& letter);

// Whether the timestamps fit the order: a truncation, then `record`, then `letter`.
bool FollowTruncation(const browse::Record& record, const Letter& letter, int64_t truncation_ms);

// Whether `record`, which is at the offset that the letter names, can be the one that failed.
bool CanBeOriginal(const Letter& letter, const browse::Record& record, Age age);

// `original` is null if it is unknown.
Origin OriginOf(const Letter& letter, const browse::Record* original);

}  // namespace garam::dead_letters
