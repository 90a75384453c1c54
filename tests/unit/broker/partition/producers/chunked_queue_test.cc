#include "broker/partition/producers/chunked_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "common/random.h"

namespace garam {
namespace {

TEST(ChunkedQueueTest, BehavesLikeADeque) {
  SeededRandom random(1);
  ChunkedQueue<int, 4> queue;
  std::deque<int> model;
  for (int next = 0; next < 2000; ++next) {
    queue.Push(next);
    model.push_back(next);
    const size_t popped = random.Below(8) == 0 ? random.Below(model.size() + 1) : 0;
    queue.Pop(popped);
    model.erase(model.begin(), model.begin() + static_cast<std::ptrdiff_t>(popped));
    ASSERT_EQ(queue.size(), model.size());
    for (size_t i = 0; i < model.size(); ++i) {
      ASSERT_EQ(queue[i], model[i]);
      ASSERT_EQ(queue.PartitionPoint([&](int element) { return element < model[i]; }), i);
    }
  }
}

TEST(ChunkedQueueTest, ACopySharesTheFullChunksAndOutlivesChanges) {
  ChunkedQueue<int, 4> queue;
  for (int i = 0; i < 10; ++i) queue.Push(i);
  const ChunkedQueue<int, 4> copy = queue;
  for (size_t i = 0; i < 8; ++i) EXPECT_EQ(&copy[i], &queue[i]);
  queue.Pop(10);
  queue.Push(-1);
  ASSERT_EQ(copy.size(), 10U);
  for (size_t i = 0; i < 10; ++i) EXPECT_EQ(copy[i], static_cast<int>(i));
}

}  // namespace
}  // namespace garam
