// While a NoDescriptors exists, the process cannot open any file.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

namespace garam::storage {

// UBSan opens a pipe to check an object's dynamic type, and reports a false error if it cannot.
#ifdef __SANITIZE_ADDRESS__
#define SKIP_WHERE_CHECKS_NEED_DESCRIPTORS() GTEST_SKIP() << "UBSan needs descriptors itself"
#else
#define SKIP_WHERE_CHECKS_NEED_DESCRIPTORS() static_cast<void>(0)
#endif

class NoDescriptors {
 public:
  NoDescriptors() {
    EXPECT_EQ(getrlimit(RLIMIT_NOFILE, &before_), 0);
    // open returns the lowest free descriptor, so all lower ones are in use.
    const int free = open("/dev/null", O_RDONLY | O_CLOEXEC);
    close(free);
    const rlimit none{static_cast<rlim_t>(free), before_.rlim_max};
    EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  }
  ~NoDescriptors() { EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before_), 0); }
  NoDescriptors(const NoDescriptors&) = delete;
  NoDescriptors& operator=(const NoDescriptors&) = delete;

 private:
  rlimit before_;
};

}  // namespace garam::storage
