// Counts the copied data, limits its rate, and passes progress and warnings to the user.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "client/backup/topic.h"
#include "client/core/network.h"

namespace garam::backup {

struct Progress {
  int64_t records = 0;
  int64_t bytes = 0;         // The compressed size of the batches.
  int64_t offsets_left = 0;  // Includes the offsets that turn out to have no record.
};

class Meter {
 public:
  struct Output {
    std::function<void(const Progress&)> progress;
    std::function<void(const std::string&)> warn;
  };

  // `network` provides the clock, and must outlive the meter. A rate of 0 sets no limit.
  Meter(client::Network& network, int64_t bytes_per_s, Output output);

  int64_t bytes_per_s() const { return bytes_per_s_; }
  const Progress& progress() const { return progress_; }

  // A meter with the same rate and no output, for reads that copy nothing.
  Meter Unreported() const;

  // Announces that `topics` will be copied from `positions` to their ends.
  void Expect(const std::vector<Topic>& topics, const Positions& positions);
  // Counts a chunk, and pauses for as long as the rate requires.
  void Add(const Chunk& chunk);
  // Ignores a text that it has passed on before.
  void Warn(const std::string& text);
  // Warns that the source deleted the offsets of `chunk` before they were copied.
  void WarnOfDeleted(const std::string& topic, const Chunk& chunk);
  void WarnIfStale(const Topic& saved);

 private:
  void Show();

  client::Network& network_;
  const int64_t bytes_per_s_;
  const Output output_;
  Progress progress_;
  client::Time due_;  // The time at which the counted bytes are within the rate.
  client::Time next_show_{};
  std::set<std::string> warned_;
};

}  // namespace garam::backup
