// Lets tests wait for the exit of a child process.
//
// Threads: any.
#pragma once

#include <sys/wait.h>

namespace garam::experiment {

// Returns once any child of this process has exited, without reaping it.
inline void AwaitChild() {
  siginfo_t ended;
  waitid(P_ALL, 0, &ended, WEXITED | WNOWAIT);
}

}  // namespace garam::experiment
