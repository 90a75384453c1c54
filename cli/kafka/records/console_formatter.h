// Formats records as kafka-console-consumer prints them.
//
// Threads: one.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/record.h"
#include "client/core/settings.h"

namespace garam::cli {

class Formatter {
 public:
  // `name` is the class given to --formatter, and `properties` configure it (print.key,
  // key.separator and so on). Fails if the class is not built in. An unknown deserializer only
  // causes a warning, and the raw bytes are printed.
  static absl::StatusOr<std::unique_ptr<Formatter>> Make(
      std::string_view name, const client::Properties& properties,
      const std::function<void(std::string_view)>& warn);
  virtual ~Formatter() = default;

  // Appends the record's text to `out`. An error affects only this record.
  virtual absl::Status Write(const client::Record& record, std::string& out) = 0;
};

}  // namespace garam::cli
