// A ShareBackend that keeps states and dead letters in memory, with the coordinator's fencing. A
// test can make its calls fail, or hold them back.
//
// Threads: one at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/share/share_backend.h"
#include "common/executor.h"
#include "common/status.h"

namespace garam {

class FakeShareBackend final : public ShareBackend {
 public:
  struct Stored {
    ShareOwner owner{};
    bool revoked = false;  // Set it to imitate a reset.
    ShareState state{};
  };

  explicit FakeShareBackend(std::function<Executor&(size_t shard)> executors)
      : executors_(std::move(executors)) {}

  std::shared_ptr<const ShareSettings> SettingsOf(const std::string&, size_t) override {
    return std::make_shared<const ShareSettings>(settings);
  }

  void Load(const SharePartitionKey& key, ShareOwner owner, size_t shard, LoadDone done) override {
    executors_(shard).Post([this, key, owner, done = std::move(done)]() mutable {
      ++loads;
      if (!load_error.ok()) return std::move(done)(load_error);
      Stored& stored = states[key];
      if (owner < stored.owner) return std::move(done)(Fenced());
      stored.owner = owner;
      stored.revoked = false;
      std::move(done)(stored.state);
    });
  }

  void Store(const SharePartitionKey& key, ShareOwner owner, int64_t, ShareState state,
             size_t shard, StoreDone done) override {
    ++stores;
    Task store = [this, key, owner, state = std::move(state), done = std::move(done)]() mutable {
      if (!store_error.ok()) return std::move(done)(store_error);
      Stored& stored = states[key];
      if (stored.owner != owner || stored.revoked) return std::move(done)(Fenced());
      stored.state = std::move(state);
      std::move(done)(absl::OkStatus());
    };
    if (holds_stores) {
      held_stores_.emplace_back(shard, std::move(store));
    } else {
      executors_(shard).Post(std::move(store));
    }
  }

  void WriteDeadLetters(const std::string&, std::shared_ptr<Partition> source,
                        std::vector<DeliveryRange> ranges, LettersDone done) override {
    executors_(source->shard())
        .Post([this, first = ranges.front(), done = std::move(done)]() mutable {
          if (!letter_error.ok()) return std::move(done)(letter_error);
          letters.push_back(first);
          std::move(done)(first.last);
        });
  }

  void CheckOwners(const std::string&, const PartitionIds&, size_t shard, Task done) override {
    executors_(shard).Post(std::move(done));
  }

  void FindEndOffsets(std::vector<TopicPartition> partitions, size_t shard,
                      EndsDone done) override {
    std::vector<absl::StatusOr<LogEnd>> found;
    for (const TopicPartition& partition : partitions) {
      if (end_offsets.contains(partition)) {
        found.emplace_back(LogEnd{end_offsets.at(partition)});
      } else {
        found.emplace_back(MakeError(Errc::kNotLeader, "the partition has no leader"));
      }
    }
    executors_(shard).Post([found = std::move(found), done = std::move(done)]() mutable {
      std::move(done)(std::move(found));
    });
  }

  // Lets the stores continue that have been held back so far.
  void ContinueStores() {
    for (auto& [shard, store] : std::exchange(held_stores_, {})) {
      executors_(shard).Post(std::move(store));
    }
  }

  ShareSettings settings;
  std::map<SharePartitionKey, Stored> states;
  std::vector<DeliveryRange> letters;  // Each write stores only its first range.
  std::map<TopicPartition, Offset> end_offsets;
  absl::Status load_error;
  absl::Status store_error;
  absl::Status letter_error;
  bool holds_stores = false;
  int loads = 0;
  int stores = 0;

 private:
  static absl::Status Fenced() { return MakeError(Errc::kFencedStateEpoch, "another owner"); }

  const std::function<Executor&(size_t)> executors_;
  std::vector<std::pair<size_t, Task>> held_stores_;
};

}  // namespace garam
