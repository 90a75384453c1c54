#include "coordinator/metadata/image/persistent_trie.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/random.h"

namespace garam {
namespace {

using IntTrie = PersistentTrie<int>;
using IntTrieModel = std::map<std::string, int>;

std::string RandomTrieKey(Random& random) {
  std::string key;
  for (uint64_t left = random.Below(6); left > 0; --left) key += "a\0\xFF"[random.Below(3)];
  return key;
}

void ExpectSameKeysFrom(const IntTrie& trie, const IntTrieModel& model, const std::string& prefix) {
  std::vector<int> expected;
  for (const auto& [key, value] : model) {
    if (key.starts_with(prefix)) expected.push_back(value);
  }
  const IntTrie::Cursor cursor = trie.root().After(prefix);
  std::vector<int> visited;
  cursor.ForEach([&visited](const int& value) {
    visited.push_back(value);
    return true;
  });
  EXPECT_EQ(visited, expected);
  EXPECT_EQ(static_cast<bool>(cursor), !expected.empty());
  EXPECT_EQ(trie.Find(prefix) != nullptr, model.contains(prefix));
}

TEST(PersistentTrieTest, EveryVersionKeepsTheKeysOfAnOrderedMap) {
  SeededRandom random(1);
  std::vector<std::pair<IntTrie, IntTrieModel>> versions(1);
  for (int step = 0; step < 1000; ++step) {
    auto [trie, model] = versions.back();
    const std::string key = RandomTrieKey(random);
    if (random.Below(2) == 0) {
      trie = trie.Set(key, std::make_shared<const int>(step));
      model[key] = step;
    } else {
      trie = trie.Erase(key);
      model.erase(key);
    }
    versions.emplace_back(std::move(trie), std::move(model));
  }
  for (const auto& [trie, model] : versions) {
    ExpectSameKeysFrom(trie, model, "");
    ExpectSameKeysFrom(trie, model, RandomTrieKey(random));
  }
}

TEST(PersistentTrieTest, ForEachStopsWhenAsked) {
  const auto one = std::make_shared<const int>(1);
  const IntTrie trie = IntTrie().Set("a", one).Set("ab", one).Set("b", one);
  int visits = 0;
  EXPECT_FALSE(trie.root().ForEach([&visits](const int&) { return ++visits < 2; }));
  EXPECT_EQ(visits, 2);
  EXPECT_EQ(trie.root().next_bytes(), "ab");
}

}  // namespace
}  // namespace garam
