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
    : tracker_(tracker), blocks_before_(BlocksReadByThisThread()) {
  if (count > 0) tracker_.IsCached(position, count);
}

CacheVersionTracker::Reading::~Reading() {
  if (BlocksReadByThisThread() != blocks_before_) tracker_.Advance();
}

CacheVersionTracker::Modifying::Modifying(CacheVersionTracker& tracker, int64_t position,
                                          size_t count)
    : tracker_(tracker) {
  // The checks would slow down frequent writes.
  constexpr int64_t kCheckAfterNs = 100'000'000;
  const bool is_frequent = WallNanos() - tracker_.modified_until_ns_ <= kCheckAfterNs;
  // This call is about to replace the modification time.
  if (!is_frequent) tracker_.CheckForOtherWriter();
  const int64_t previous_end = tracker_.write_end_.exchange(position + static_cast<int64_t>(count));
  const bool has_just_written_page = is_frequent && position == previous_end;
  if (position % int64_t{kPageBytes} != 0 && !has_just_written_page)
    tracker_.IsCached(position - 1, 1);
  ++tracker_.modifying_;
}

CacheVersionTracker::Modifying::~Modifying() {
  tracker_.modified_until_ns_ = WallNanos();
  --tracker_.modifying_;
}

CacheVersionTracker::CacheVersionTracker(int descriptor, bool is_new_file)
    : descriptor_(descriptor), modified_until_ns_(WallNanos()) {
  if (!is_new_file) Advance();
}

void CacheVersionTracker::Advance() { version_ = ++last_cache_version; }

bool CacheVersionTracker::IsCached(int64_t position, size_t count) {
  if (IsInPageCache(descriptor_, position, count)) return true;
  Advance();
  return false;
}

uint64_t CacheVersionTracker::Current() {
  CheckForOtherWriter();
  return version_;
}

void CacheVersionTracker::CheckForOtherWriter() {
  struct stat about {};
  const bool is_known = ::fstat(descriptor_, &about) == 0;
  const int64_t modified_ns = NanosOf(about.st_mtim);
  const bool has_other_writer = modifying_ == 0 && modified_ns > modified_until_ns_ &&
                                other_writer_ns_.exchange(modified_ns) != modified_ns;
  if (!is_known || has_other_writer) Advance();
}

}  // namespace garam::storage
