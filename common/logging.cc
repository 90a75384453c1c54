#include "common/logging.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/escape.h"
#include "common/log_thread.h"
#include "common/thread_pool.h"

namespace garam {
namespace {

std::atomic<LogLevel> lowest_logged_level = LogLevel::kInfo;

spdlog::level::level_enum LevelOf(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarn:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
    case LogLevel::kOff:
      return spdlog::level::off;
  }
  return spdlog::level::err;
}

spdlog::logger& Logger() {
  static const std::shared_ptr<spdlog::logger> logger = [] {
    auto made = std::make_shared<spdlog::logger>("garam",
                                                 std::make_shared<spdlog::sinks::stderr_sink_mt>());
    made->set_pattern("%Y-%m-%dT%H:%M:%S.%e %L %v");
    made->set_level(spdlog::level::debug);
    made->flush_on(spdlog::level::debug);
    return made;
  }();
  return *logger;
}

class LogThread {
 public:
  void Log(LogLevel level, std::string line) {
    std::unique_lock lock(mutex_);
    progress_.wait(lock, [this] { return submitted_bytes_ - written_bytes_ < kWaitingBytesMax; });
    submitted_bytes_ += line.size();
    const uint64_t end = submitted_bytes_;
    thread_.Submit([this, at = spdlog::log_clock::now(), level, line = std::move(line)] {
      Write(at, level, line);
    });
    while (written_bytes_ < end && !IsBlocked()) progress_.wait_for(lock, kBlockedAfter / 10);
  }

 private:
  // Shorter than the silence after which peers suspect a broker.
  static constexpr Duration kBlockedAfter = Millis(200);
  static constexpr uint64_t kWaitingBytesMax = uint64_t{4} << 20;

  bool IsBlocked() const {
    return writing_since_ && MonoTime::clock::now() - *writing_since_ >= kBlockedAfter;
  }

  void Write(spdlog::log_clock::time_point at, LogLevel level, const std::string& line) {
    std::unique_lock lock(mutex_);
    writing_since_ = MonoTime::clock::now();
    lock.unlock();
    logger_.log(at, spdlog::source_loc(), LevelOf(level),
                spdlog::string_view_t(line.data(), line.size()));
    lock.lock();
    writing_since_.reset();
    written_bytes_ += line.size();
    lock.unlock();
    progress_.notify_all();
  }

  spdlog::logger logger_ = Logger();  // A copy, because the original is destroyed at exit.
  ThreadPool thread_{"garam-log", 1};
  std::mutex mutex_;  // Guards what follows.
  std::condition_variable progress_;
  uint64_t submitted_bytes_ = 0;
  uint64_t written_bytes_ = 0;
  std::optional<MonoTime> writing_since_;
};

LogThread* started_log_thread = nullptr;  // Never destroyed, because its write may never return.

}  // namespace

void StartLogThread() { started_log_thread = new LogThread(); }

void SetLogLevel(LogLevel level) { lowest_logged_level = level; }

bool LogEnabled(LogLevel level) { return level >= lowest_logged_level.load(); }

void LogLine(LogLevel level, std::string_view line) {
  if (LogEnabled(level)) LogAlways(level, line);
}

void LogAlways(LogLevel level, std::string_view line) {
  // Lines quote what clients have sent, which must not forge a line or control a terminal.
  std::string escaped = EscapeControls(line);
  if (started_log_thread != nullptr) return started_log_thread->Log(level, std::move(escaped));
  Logger().log(LevelOf(level), spdlog::string_view_t(escaped.data(), escaped.size()));
}

}  // namespace garam
