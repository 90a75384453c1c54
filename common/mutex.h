// std::mutex with the annotations that Clang's -Wthread-safety needs. Mark each member that a mutex
// guards with ABSL_GUARDED_BY, and each function that needs the lock with
// ABSL_EXCLUSIVE_LOCKS_REQUIRED.
//
// absl::Mutex has these annotations too, but Debian's Abseil is not built with TSan, so TSan would
// report every access that such a mutex guards.
#pragma once

#include <mutex>

#include "absl/base/thread_annotations.h"

namespace garam {

class ABSL_LOCKABLE Mutex {
 public:
  // For a function that releases its caller's lock for a while. Otherwise, use MutexLock.
  void Unlock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }
  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { mutex_.lock(); }

 private:
  friend class MutexLock;
  std::mutex mutex_;
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : lock_(mutex.mutex_) {}
  ~MutexLock() ABSL_UNLOCK_FUNCTION() {}

  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  void Unlock() ABSL_UNLOCK_FUNCTION() { lock_.unlock(); }
  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { lock_.lock(); }

  // For waiting on a std::condition_variable.
  std::unique_lock<std::mutex>& native() { return lock_; }

 private:
  std::unique_lock<std::mutex> lock_;
};

}  // namespace garam
