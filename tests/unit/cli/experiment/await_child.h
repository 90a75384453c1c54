// For tests that wait until a program has ended.
//
// Threads: any.
#pragma once

#include <sys/wait.h>

namespace garam::experiment {

// Returns once some child of this process has ended, and leaves it to whoever started it.
inline void AwaitChild() {
  siginfo_t ended;
  waitid(P_ALL, 0, &ended, WEXITED | WNOWAIT);
}

}  // namespace garam::experiment
