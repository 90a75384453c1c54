// GARAM_CHECK states an invariant. It is active in release builds too: a broker that stops loses
// less than one that stores or serves wrong data.
//
//   GARAM_CHECK(commit <= last_index());
//   GARAM_CHECK(commit <= last, "commit index {}, last index {}", commit, last);
//
// Check only what the broker's own code guarantees. Invalid input from a client, another broker or
// a disk must produce an error instead. The message arguments are evaluated only on failure.
//
// Threads: any.
#pragma once

#include <fmt/format.h>

#include <string_view>

namespace garam::internal {

// Writes the condition, its location and `detail` to standard error, and aborts the process.
[[noreturn, gnu::cold]] void CheckFailed(const char* file, int line, const char* condition,
                                         std::string_view detail = {});

}  // namespace garam::internal

#define GARAM_CHECK(condition, ...)                         \
  (__builtin_expect(static_cast<bool>(condition), 1)        \
       ? static_cast<void>(0)                               \
       : ::garam::internal::CheckFailed(__FILE__, __LINE__, \
                                        #condition __VA_OPT__(, fmt::format(__VA_ARGS__))))
