// Returns freed memory to the kernel when the allocator holds more of it than the next requests are
// likely to need. By itself, tcmalloc keeps the memory of the largest burst for a long time.
#pragma once

#include "common/executor.h"

namespace garam {

// Checks the heap every second, until `loop` stops. Call it on the loop, or before the loop starts.
// Does nothing in sanitizer builds, which have their own allocators.
void TrimHeapPeriodically(Executor& loop, BlockingPool& pool);

}  // namespace garam
