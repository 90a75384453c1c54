// Groups dead letters by the cause of their failure.
//
// Threads: one. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/dead_letters/history.h"
#include "client/dead_letters/letters.h"

namespace garam::dead_letters {

// The start of the first line of `message`, with # for numbers, hexadecimal ids and UUIDs, and with
// an ellipsis for quoted text.
std::string NormalizeMessage(std::string_view message);

Cause CauseOf(const Failure& failure);

struct CauseCount {
  Cause cause;
  int64_t letters = 0;
  int64_t sent = 0;
  int64_t without_source = 0;  // The letters whose headers name no original topic.
  int64_t last_timestamp_ms = -1;
};

class CauseCounter {
 public:
  static constexpr size_t kCausesMax = 500;

  void Add(const Letter& letter, const History& history);

  // The cause with the most letters comes first.
  std::vector<CauseCount> Counts() const;
  // The number of letters whose causes came after the first kCausesMax.
  int64_t others() const { return others_; }

 private:
  std::map<std::string, CauseCount> counts_;  // By id.
  int64_t others_ = 0;
};

}  // namespace garam::dead_letters
