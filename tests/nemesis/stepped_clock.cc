// A wall clock that the nemesis can step: preloaded into a broker, it adds to what
// std::chrono::system_clock says the milliseconds in the file that GARAM_STEPPED_CLOCK names: one
// int64_t, read anew each time. Libraries in C, and waits in the kernel, go on by the real clock.
#include <time.h>

#include <chrono>

#include "tests/nemesis/mapped_number.h"

namespace std::chrono {

system_clock::time_point system_clock::now() noexcept {
  static const atomic<int64_t>& step_ms = garam::MapNumber("GARAM_STEPPED_CLOCK");
  timespec real;
  clock_gettime(CLOCK_REALTIME, &real);
  return time_point(duration_cast<duration>(seconds(real.tv_sec) + nanoseconds(real.tv_nsec) +
                                            milliseconds(step_ms.load(memory_order_relaxed))));
}

}  // namespace std::chrono
