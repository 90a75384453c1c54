#include "common/check.h"

#include <cstdlib>

#include "common/logging.h"

namespace garam::internal {

void CheckFailed(const char* file, int line, const char* condition, std::string_view detail) {
  SetLogLevel(LogLevel::kError);  // The simulator and some tests turn the log off.
  LogError("internal error at {}:{}: invariant `{}` does not hold{}{}", file, line, condition,
           detail.empty() ? "" : ": ", detail);
  std::abort();
}

}  // namespace garam::internal
