// Common code of kafka-console-consumer and kafka-console-share-consumer.
#pragma once

#include <atomic>
#include <memory>
#include <ostream>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/kafka/records/console_formatter.h"
#include "cli/kafka/records/console_properties.h"
#include "cli/shared/command.h"
#include "cli/shared/record_printer.h"

namespace garam::cli {

inline constexpr std::string_view kFormatterProperties =
    "A formatter property, as key=value. Set to true or false: print.value, print.key, "
    "print.timestamp, print.partition, print.offset, print.headers, print.epoch, print.delivery. "
    "Set to a string: key.separator, line.separator, headers.separator, null.literal. Set to one "
    "of Kafka's classes: key.deserializer, value.deserializer, headers.deserializer.";

// The options that MakeFormatter reads.
inline constexpr Option kFormatterOptions[] = {
    {"formatter", "The formatter class. Only Kafka's own formatters are built in.",
     Option::Type::kText, "class"},
    {"property", "(DEPRECATED) Use --formatter-property.", Option::Type::kText, "prop", true},
    {"formatter-property", kFormatterProperties, Option::Type::kText, "prop", true},
    {"formatter-config", "A properties file with formatter properties.", Option::Type::kText,
     "config file"},
    {"key-deserializer", "The deserializer class for keys.", Option::Type::kText,
     "deserializer for keys"},
    {"value-deserializer", "The deserializer class for values.", Option::Type::kText,
     "deserializer for values"},
};

// Checks the options that have a deprecated name, and then all values. `config` names the options
// for the properties file.
absl::Status CheckRenamedConsoleOptions(const Options& options, const Renamed& config,
                                        std::ostream& out);

// Combines the properties file, --command-property, --group and --bootstrap-server. Fails if they
// name different groups.
absl::StatusOr<client::Properties> ReadConsoleProperties(const Options& options,
                                                         const Renamed& config);

absl::StatusOr<std::unique_ptr<Formatter>> MakeFormatter(Invocation& invocation,
                                                         const Options& options);

// `stopped` becomes non-zero after a signal.
RecordPrinter::Limits LimitsOf(const Options& options, const std::atomic<int>& stopped);

// Logs the error that stopped the consumer, if any, and returns the exit code. The codes are those
// of RecordPrinter::Run, and kDataLoss for an error that makes the command fail.
int ReportConsumerError(Invocation& invocation, const absl::Status& status);

// Prints the last lines of the command.
void ReportProcessed(Invocation& invocation, const Options& options, int64_t count);

}  // namespace garam::cli
