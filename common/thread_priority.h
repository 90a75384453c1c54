// Tells the kernel how urgent a thread's work is (docs/design/scheduling.md#threads). None of the
// priorities needs a privilege. If the kernel refuses one, the thread keeps the priority it had.
#pragma once

namespace garam {

enum class ThreadPriority {
  kNormal,
  kPrompt,  // When it wakes, it preempts normal threads. Its share of the CPU is normal.
  kBulk,    // On a busy core, it gets a third of a normal thread's share.
  kIdle,    // It runs when no other thread wants to.
};

// Applies to the calling thread, and to the threads that it starts afterwards.
void SetThreadPriority(ThreadPriority priority);

}  // namespace garam
