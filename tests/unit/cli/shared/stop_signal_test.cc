#include "cli/shared/stop_signal.h"

#include <gtest/gtest.h>

#include <csignal>
#include <optional>

namespace garam::cli {
namespace {

bool IsBlocked(int signal) {
  sigset_t blocked;
  pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  return sigismember(&blocked, signal) == 1;
}

TEST(StopSignalTest, BlocksSignalsOnlyWhileItHandlesThem) {
  std::optional<StopSignal> stop(std::in_place, [](int) { ADD_FAILURE(); });
  EXPECT_TRUE(IsBlocked(SIGTERM));
  stop.reset();
  EXPECT_FALSE(IsBlocked(SIGTERM));
}

}  // namespace
}  // namespace garam::cli
