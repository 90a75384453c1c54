#include "common/thread_pool.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <barrier>
#include <future>
#include <thread>
#include <utility>

namespace garam {
namespace {

TEST(ThreadPoolTest, StopRunsWhatWasSubmittedFirst) {
  std::atomic<int> ran = 0;
  ThreadPool pool("test", 3);
  for (int i = 0; i < 100; ++i) pool.Submit([&ran] { ++ran; });
  pool.Stop();
  EXPECT_EQ(ran, 100);
}

TEST(ThreadPoolTest, AJobThatBlocksDoesNotHoldUpAnother) {
  std::promise<void> release;
  std::promise<void> second_ran;
  ThreadPool pool("test", 2);
  pool.Submit([&release] { release.get_future().wait(); });
  pool.Submit([&second_ran] { second_ran.set_value(); });
  second_ran.get_future().wait();
  release.set_value();
}

TEST(ThreadPoolTest, BackgroundWorkHasThreadsOfItsOwnThatGiveWay) {
  std::promise<void> release;
  std::promise<int> background;
  std::promise<int> normal;
  const auto policy = [] { return sched_getscheduler(0); };
  ThreadPool pool("test", 1, 1);
  pool.Submit([&release] { release.get_future().wait(); });
  pool.SubmitBackground([&] { background.set_value(policy()); });
  EXPECT_EQ(background.get_future().get(), SCHED_IDLE) << "while the other thread is held";
  release.set_value();
  pool.Submit([&] { normal.set_value(policy()); });
  EXPECT_EQ(normal.get_future().get(), policy());
}

TEST(ThreadPoolTest, BulkAndComputeJobsHaveThreadsOfTheirOwn) {
  const auto priority = [] {
    return std::pair(sched_getscheduler(0), getpriority(PRIO_PROCESS, 0));
  };
  const std::pair lower(SCHED_OTHER, std::min(priority().second + 5, 19));
  std::promise<void> release;
  std::promise<std::pair<int, int>> bulk;
  std::promise<std::pair<int, int>> compute;
  std::promise<std::pair<int, int>> normal;
  bool queued_job_ran = false;
  ThreadPool pool("test", 1);
  pool.SubmitBulk([&] {
    bulk.set_value(priority());
    release.get_future().wait();
  });
  pool.SubmitBulk([&queued_job_ran] { queued_job_ran = true; });
  EXPECT_EQ(bulk.get_future().get(), lower);
  while (pool.busy_time() == Duration(0)) std::this_thread::yield();
  pool.SubmitCompute([&] { compute.set_value(priority()); });
  pool.Submit([&] { normal.set_value(priority()); });
  EXPECT_EQ(compute.get_future().get(), lower) << "while the bulk thread is held";
  EXPECT_EQ(normal.get_future().get(), priority());
  release.set_value();
  pool.Stop();
  EXPECT_TRUE(queued_job_ran);
}

// The jobs of a round end only when all of them have started.
TEST(ThreadPoolTest, EveryJobWakesAnIdleThread) {
  constexpr int kThreads = 3;
  std::barrier round(kThreads + 1);
  ThreadPool pool("test", kThreads);
  for (int i = 0; i < 100; ++i) {
    for (int job = 0; job < kThreads; ++job) pool.Submit([&round] { round.arrive_and_wait(); });
    round.arrive_and_wait();
  }
}

TEST(ThreadPoolTest, AJobAfterStopIsDestroyedUnrun) {
  auto token = std::make_shared<int>(0);
  ThreadPool pool("test", 1);
  pool.Stop();
  pool.Submit([token] { ++*token; });
  EXPECT_EQ(*token, 0);
  EXPECT_EQ(token.use_count(), 1);
}

TEST(ThreadPoolTest, TimeInAJobCountsWhileItRuns) {
  std::promise<void> release;
  ThreadPool pool("test", 1);
  EXPECT_EQ(pool.busy_time(), Duration(0));
  pool.Submit([&release] { release.get_future().wait(); });
  while (pool.busy_time() == Duration(0)) std::this_thread::yield();
  release.set_value();
  pool.Stop();
  const Duration all = pool.busy_time();
  EXPECT_EQ(pool.busy_time(), all) << "nothing runs any more";
}

}  // namespace
}  // namespace garam
