// A bounded map from producer id and epoch to state that a partition keeps only in memory. It
// retains at least the last `kept` producers that were added, and at most twice as many.
//
// Threads: the partition's shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/types/transaction.h"

namespace garam {

template <class Value>
class RecentProducers {
 public:
  explicit RecentProducers(size_t kept) : kept_(kept) {}

  std::optional<Value> Find(const ProducerIdentity& producer) const {
    for (const Map* map : {&newer_, &older_}) {
      const auto found = map->find(KeyOf(producer));
      if (found != map->end()) return found->second;
    }
    return std::nullopt;
  }
  void Put(const ProducerIdentity& producer, const Value& value) {
    Erase(producer);
    if (newer_.size() >= kept_) older_ = std::exchange(newer_, {});
    newer_.emplace(KeyOf(producer), value);
  }
  void Erase(const ProducerIdentity& producer) {
    for (Map* map : {&newer_, &older_}) {
      if (!map->empty()) map->erase(KeyOf(producer));
    }
  }
  void Clear() {
    newer_.clear();
    older_.clear();
  }

 private:
  using Key = std::pair<int64_t, int16_t>;
  using Map = absl::flat_hash_map<Key, Value>;

  static Key KeyOf(const ProducerIdentity& producer) { return {producer.id, producer.epoch}; }

  const size_t kept_;
  Map newer_;
  Map older_;
};

}  // namespace garam
