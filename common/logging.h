// Structured-enough logs: one line an event, "time level message", on standard error.
//
// Threads: any.
#pragma once

#include <fmt/format.h>

#include <string_view>

namespace garam {

enum class LogLevel { kDebug, kInfo, kWarn, kError, kOff };

// Lines below `level` are dropped. Call once at start.
void SetLogLevel(LogLevel level);
bool LogEnabled(LogLevel level);
void LogLine(LogLevel level, std::string_view line);
// Writes the line at every log level. For the audit log and for warnings about security.
void LogAlways(LogLevel level, std::string_view line);

template <class... Args>
void LogDebug(fmt::format_string<Args...> format, Args&&... args) {
  if (!LogEnabled(LogLevel::kDebug)) return;
  LogLine(LogLevel::kDebug, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
void LogInfo(fmt::format_string<Args...> format, Args&&... args) {
  if (!LogEnabled(LogLevel::kInfo)) return;
  LogLine(LogLevel::kInfo, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
void LogWarn(fmt::format_string<Args...> format, Args&&... args) {
  if (!LogEnabled(LogLevel::kWarn)) return;
  LogLine(LogLevel::kWarn, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
void LogError(fmt::format_string<Args...> format, Args&&... args) {
  LogLine(LogLevel::kError, fmt::format(format, std::forward<Args>(args)...));
}
// No log level hides that a protection is not in force.
template <class... Args>
void WarnAlways(fmt::format_string<Args...> format, Args&&... args) {
  LogAlways(LogLevel::kWarn, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace garam
