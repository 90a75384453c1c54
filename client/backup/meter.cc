#include "client/backup/meter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/saturated.h"

namespace garam::backup {
namespace {

constexpr std::chrono::milliseconds kShowInterval{200};
// After an idle time, the rate may be exceeded by the bytes of this much time.
constexpr std::chrono::seconds kBurstTime{1};
constexpr size_t kRememberedWarningsMax = 100'000;

}  // namespace

Meter::Meter(client::Network& network, int64_t bytes_per_s, Output output)
    : network_(network),
      bytes_per_s_(bytes_per_s),
      output_(std::move(output)),
      due_(network.Now()) {}

Meter Meter::Unreported() const {
  return {network_, bytes_per_s_, {[](const Progress&) {}, [](const std::string&) {}}};
}

void Meter::Expect(const std::vector<Topic>& topics, const Positions& positions) {
  progress_.offsets_left = 0;
  for (size_t topic = 0; topic < topics.size(); ++topic) {
    for (size_t i = 0; i < positions[topic].size(); ++i) {
      const Partition& partition = topics[topic].partitions[i];
      const int64_t from = std::max(partition.start_offset, positions[topic][i].offset);
      progress_.offsets_left =
          SaturatedSum(progress_.offsets_left, std::max<int64_t>(partition.end.offset - from, 0));
    }
  }
  Show();
}

void Meter::Add(const Chunk& chunk) {
  progress_.records += chunk.records;
  progress_.bytes += std::ssize(chunk.batches);
  if (!chunk.is_deleted) {
    progress_.offsets_left -= std::min(progress_.offsets_left, chunk.to - chunk.from);
  }
  Show();
  if (bytes_per_s_ == 0) return;
  const client::Time now = network_.Now();
  due_ = std::max(due_, now - kBurstTime) +
         std::chrono::microseconds(std::ssize(chunk.batches) * 1'000'000 / bytes_per_s_);
  if (due_ > now) network_.Pause(std::chrono::ceil<std::chrono::milliseconds>(due_ - now));
}

void Meter::Warn(const std::string& text) {
  if (warned_.size() == kRememberedWarningsMax) warned_.clear();
  if (warned_.insert(text).second) output_.warn(text);
}

void Meter::WarnIfStale(const Topic& saved) {
  if (!saved.is_stale) return;
  Warn(fmt::format("topic {} was saved with --allow-stale, so it may lack records and offsets",
                   saved.name));
}

void Meter::WarnOfDeleted(const std::string& topic, const Chunk& chunk) {
  Warn(fmt::format("{}-{}: the source deleted offsets {} to {} before they were copied", topic,
                   chunk.partition, chunk.from, chunk.to - 1));
}

void Meter::Show() {
  const client::Time now = network_.Now();
  if (now < next_show_) return;
  next_show_ = now + kShowInterval;
  output_.progress(progress_);
}

}  // namespace garam::backup
