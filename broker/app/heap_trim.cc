#include "broker/app/heap_trim.h"

#ifdef GARAM_TCMALLOC
#include <gperftools/malloc_extension.h>
#endif

#include <algorithm>
#include <cstddef>

#include "common/clock.h"
#include "common/shared_instant.h"

namespace garam {

#ifdef GARAM_TCMALLOC

// Requests come and go by the hundred kilobytes. If all freed pages were returned, the kernel would
// have to map and zero them again for each request.
constexpr size_t kFreeHeapBytesKept = size_t{32} << 20;
// Other threads cannot allocate pages during a release.
constexpr size_t kHeapReleaseBytesMax = size_t{64} << 20;
constexpr Duration kHeapTrimInterval = Millis(1000);

void TrimHeapPeriodically(Executor& loop, BlockingPool& pool) {
  size_t free_bytes = 0;
  MallocExtension::instance()->GetNumericProperty("tcmalloc.pageheap_free_bytes", &free_bytes);
  if (free_bytes > kFreeHeapBytesKept) {
    pool.Submit([bytes = std::min(free_bytes - kFreeHeapBytesKept, kHeapReleaseBytesMax)] {
      MallocExtension::instance()->ReleaseToSystem(bytes);
    });
  }
  loop.PostAt(SharedInstant(MonoTime::clock::now(), kHeapTrimInterval),
              [&loop, &pool] { TrimHeapPeriodically(loop, pool); });
}

#else

void TrimHeapPeriodically(Executor& /*loop*/, BlockingPool& /*pool*/) {}

#endif

}  // namespace garam
