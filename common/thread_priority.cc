#include "common/thread_priority.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace garam {
namespace {

// The argument of sched_setattr(2), which glibc declares only since 2.41.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = SCHED_OTHER;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t slice_ns = 0;  // 0: the default. Kernels before 6.12 ignore it.
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

// A thread that wakes preempts a running thread with a longer time slice.
constexpr uint64_t kPromptSliceNs = 300'000;
// With SCHED_BATCH instead, a thread would wait for a busy core after each of its pauses.
constexpr int kBulkNice = 5;

}  // namespace

void SetThreadPriority(ThreadPriority priority) {
  // An operator's choice of a real-time policy stays in effect.
  const int policy = sched_getscheduler(0);
  if (policy != SCHED_OTHER && policy != SCHED_BATCH && priority != ThreadPriority::kIdle) return;
  SchedulingAttributes attributes;
  attributes.nice = getpriority(PRIO_PROCESS, 0);
  if (priority == ThreadPriority::kPrompt) attributes.slice_ns = kPromptSliceNs;
  if (priority == ThreadPriority::kBulk) attributes.nice += kBulkNice;  // The kernel clamps it.
  if (priority == ThreadPriority::kIdle) attributes.policy = SCHED_IDLE;
  syscall(SYS_sched_setattr, 0, &attributes, 0);
}

}  // namespace garam
