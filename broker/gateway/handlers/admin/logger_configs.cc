#include "broker/gateway/handlers/admin/logger_configs.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr std::string_view kRoot = "root";

struct NamedLevel {
  std::string_view name;
  LogLevel level;
};
// A level that has several names is reported under the first one.
constexpr std::array kLevels = {
    NamedLevel{"DEBUG", LogLevel::kDebug}, NamedLevel{"ERROR", LogLevel::kError},
    NamedLevel{"FATAL", LogLevel::kOff},   NamedLevel{"INFO", LogLevel::kInfo},
    NamedLevel{"TRACE", LogLevel::kDebug}, NamedLevel{"WARN", LogLevel::kWarn},
};

LogLevel CurrentLogLevel() {
  for (const LogLevel level :
       {LogLevel::kDebug, LogLevel::kInfo, LogLevel::kWarn, LogLevel::kError}) {
    if (LogEnabled(level)) return level;
  }
  return LogLevel::kOff;
}

const NamedLevel* FindLevel(std::string_view name) {
  const auto found = std::find_if(kLevels.begin(), kLevels.end(),
                                  [&](const NamedLevel& named) { return named.name == name; });
  return found == kLevels.end() ? nullptr : &*found;
}

absl::Status CheckEdit(const ConfigEdit& edit) {
  if (edit.op == ConfigOp::kAppend || edit.op == ConfigOp::kSubtract) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat(edit.op == ConfigOp::kAppend ? "APPEND" : "SUBTRACT",
                                  " operation is not allowed for the BROKER_LOGGER resource"));
  }
  if (edit.name != kRoot) {
    return MakeError(Errc::kInvalidConfig, absl::StrCat("Logger ", edit.name, " does not exist!"));
  }
  if (edit.op == ConfigOp::kDelete) {
    return MakeError(Errc::kInvalidRequest,
                     "Removing the log level of the root logger is not allowed");
  }
  if (FindLevel(edit.value) != nullptr) return absl::OkStatus();
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("Cannot set the log level of ", edit.name, " to ", edit.value,
                                " as it is not a supported log level. Valid log levels are DEBUG, "
                                "ERROR, FATAL, INFO, TRACE, WARN"));
}

}  // namespace

std::vector<ShownConfig> ShowLoggers() {
  const auto level = std::find_if(
      kLevels.begin(), kLevels.end(),
      [current = CurrentLogLevel()](const NamedLevel& named) { return named.level == current; });
  ShownConfig root{.doc = "The minimum level of the messages that are logged"};
  root.config = {.name = std::string(kRoot),
                 .value = std::string(level->name),
                 .source = ConfigSource::kBrokerLogger};
  return {root};
}

absl::Status ChangeLoggers(NodeId self, std::string_view name, const std::vector<ConfigEdit>& edits,
                           bool validate_only) {
  const std::string text(name);
  int32_t node = 0;
  if (!absl::SimpleAtoi(text, &node)) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("Node id must be an integer, but it is: ", text));
  }
  if (node != self.value()) {
    return MakeError(Errc::kInvalidRequest, absl::StrCat("Unexpected node id. Expected ",
                                                         self.value(), ", but received ", text));
  }
  for (const ConfigEdit& edit : edits) RETURN_IF_ERROR(CheckEdit(edit));
  if (validate_only) return absl::OkStatus();
  for (const ConfigEdit& edit : edits) SetLogLevel(FindLevel(edit.value)->level);
  return absl::OkStatus();
}

}  // namespace garam
