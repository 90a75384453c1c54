// A disk that the nemesis can slow down or hang. Preloaded into a broker, it delays each fsync and
// fdatasync by the milliseconds in the file that GARAM_SYNC_DELAY names. A lower value also
// releases the calls that are waiting.
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/nemesis/mapped_number.h"

namespace {

int SyncAfterDelay(long call, int descriptor) {
  constexpr int kStepMs = 10;
  static const std::atomic<int64_t>& delay_ms = garam::MapNumber("GARAM_SYNC_DELAY");
  for (int64_t waited_ms = 0; waited_ms < delay_ms; waited_ms += kStepMs) usleep(kStepMs * 1000);
  return static_cast<int>(syscall(call, descriptor));
}

}  // namespace

extern "C" int fsync(int descriptor) { return SyncAfterDelay(SYS_fsync, descriptor); }
extern "C" int fdatasync(int descriptor) { return SyncAfterDelay(SYS_fdatasync, descriptor); }
