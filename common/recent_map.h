// A bounded map. It retains at least the last `kept` keys that were added, and at most twice as
// many.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"

namespace garam {

template <class Key, class Value, class Hash = absl::Hash<Key>>
class RecentMap {
 public:
  explicit RecentMap(size_t kept) : kept_(kept) {}

  std::optional<Value> Find(const Key& key) const {
    for (const Map* map : {&newer_, &older_}) {
      const auto found = map->find(key);
      if (found != map->end()) return found->second;
    }
    return std::nullopt;
  }
  void Put(const Key& key, const Value& value) {
    Erase(key);
    if (newer_.size() >= kept_) older_ = std::exchange(newer_, {});
    newer_.emplace(key, value);
  }
  void Erase(const Key& key) {
    for (Map* map : {&newer_, &older_}) {
      if (!map->empty()) map->erase(key);
    }
  }
  void Clear() {
    newer_.clear();
    older_.clear();
  }

 private:
  using Map = absl::flat_hash_map<Key, Value, Hash>;

  const size_t kept_;
  Map newer_;
  Map older_;
};

}  // namespace garam
