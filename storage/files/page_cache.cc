#include "storage/files/page_cache.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <vector>

namespace garam::storage {
namespace {

constexpr size_t kPageBytes = 4096;
// A read from the disk can begin at the start of a file system block of up to this size.
constexpr int64_t kBlockBytesMax = 64 << 10;
// The checks before a write would slow down writes that are more frequent or smaller than these.
constexpr int64_t kCheckAfterNs = 100'000'000;
constexpr size_t kCheckedWriteBytesMin = 16 << 10;

std::atomic<uint64_t> last_cache_version{0};

int64_t NanosOf(const timespec& time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; }

int64_t WallNanos() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return NanosOf(now);
}

int64_t BlocksReadByThisThread() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_inblock;
}

// cachestat(2) needs Linux 6.5, and counts no pages on overlayfs.
bool CachestatFindsAll(int descriptor, uint64_t position, uint64_t pages) {
  constexpr int kCachestat = 451;  // On every architecture.
  const std::array<uint64_t, 2> range{position, pages * kPageBytes};
  std::array<uint64_t, 5> counts{};  // The first is that of the cached pages.
  return ::syscall(kCachestat, descriptor, range.data(), counts.data(), 0) == 0 &&
         counts[0] == pages;
}

// Nothing accesses the mapping, so it can cause neither a disk read nor SIGBUS.
bool MincoreFindsAll(int descriptor, int64_t position, size_t pages) {
  const size_t length = pages * kPageBytes;
  void* const mapping = ::mmap(nullptr, length, PROT_NONE, MAP_SHARED, descriptor, position);
  if (mapping == MAP_FAILED) return false;
  std::vector<unsigned char> states(pages);
  const bool is_known = ::mincore(mapping, length, states.data()) == 0;
  ::munmap(mapping, length);
  return is_known && std::ranges::all_of(states, [](unsigned char state) { return state & 1; });
}

bool IsInPageCache(int descriptor, int64_t position, size_t count) {
  // With larger pages, the steps of a FileReaper could change bytes that a socket has not sent yet.
  if (::sysconf(_SC_PAGESIZE) != kPageBytes) return false;
  const size_t before = static_cast<size_t>(position) % kPageBytes;
  const int64_t first = position - static_cast<int64_t>(before);
  const size_t pages = (before + count + kPageBytes - 1) / kPageBytes;
  return CachestatFindsAll(descriptor, static_cast<uint64_t>(first), pages) ||
         MincoreFindsAll(descriptor, first, pages);
}

}  // namespace

CacheVersionTracker::Reading::Reading(CacheVersionTracker& tracker, int64_t position, size_t count)
    : tracker_(tracker), position_(position), blocks_before_(BlocksReadByThisThread()) {
  if (count > 0) tracker_.IsCached(position, count);
}

CacheVersionTracker::Reading::~Reading() {
  if (BlocksReadByThisThread() != blocks_before_) tracker_.Advance(position_);
}

CacheVersionTracker::Modifying::Modifying(CacheVersionTracker& tracker, int64_t position,
                                          size_t count)
    : tracker_(tracker) {
  tracker_.CheckBeforeWrite(position, count);
  ++tracker_.modifying_;
}

CacheVersionTracker::Modifying::~Modifying() {
  tracker_.modified_until_ns_ = WallNanos();
  --tracker_.modifying_;
}

CacheVersionTracker::CacheVersionTracker(int descriptor, bool is_new_file)
    : descriptor_(descriptor), modified_until_ns_(WallNanos()) {
  if (!is_new_file) Advance(0);
}

void CacheVersionTracker::Advance(int64_t from) {
  const MutexLock lock(mutex_);
  changes_.Add(++last_cache_version, from - from % kBlockBytesMax);
}

void CacheVersionTracker::CheckBeforeWrite(int64_t position, size_t count) {
  const bool is_frequent = WallNanos() - modified_until_ns_ <= kCheckAfterNs;
  const int64_t previous_end = write_end_.exchange(position + static_cast<int64_t>(count));
  if (is_frequent && position == previous_end) return;
  // Assuming the worst costs only the first reader one verification.
  const bool is_small = position > 0 && count < kCheckedWriteBytesMin;
  if (!is_frequent && is_small && !is_version_used_) return Advance(0);
  // The write is about to replace the modification time.
  if (!is_frequent) CheckForOtherWriter();
  if (position % int64_t{kPageBytes} != 0) IsCached(position - 1, 1);
}

bool CacheVersionTracker::IsCached(int64_t position, size_t count) {
  if (IsInPageCache(descriptor_, position, count)) return true;
  Advance(position);
  return false;
}

uint64_t CacheVersionTracker::Current() {
  is_version_used_ = true;
  CheckForOtherWriter();
  const MutexLock lock(mutex_);
  return changes_.version();
}

int64_t CacheVersionTracker::ChangedFrom(uint64_t version) {
  CheckForOtherWriter();
  const MutexLock lock(mutex_);
  return changes_.ChangedFrom(version);
}

void CacheVersionTracker::CheckForOtherWriter() {
  struct stat about{};
  const bool is_known = ::fstat(descriptor_, &about) == 0;
  const int64_t modified_ns = NanosOf(about.st_mtim);
  const bool has_other_writer = modifying_ == 0 && modified_ns > modified_until_ns_ &&
                                other_writer_ns_.exchange(modified_ns) != modified_ns;
  if (!is_known || has_other_writer) Advance(0);
}

}  // namespace garam::storage
