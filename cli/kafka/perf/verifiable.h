// Functions that kafka-verifiable-producer and kafka-verifiable-consumer share.
//
// Threads: one.
#pragma once

#include <atomic>
#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/shared/command.h"

namespace garam::cli {

// An event as JSON: the current time, `name`, and then `fields` in their order.
std::string SerializeEvent(std::string_view name, const boost::json::object& fields);
// Prints an event on one line, and flushes `out`.
void PrintEvent(std::ostream& out, std::string_view name, const boost::json::object& fields = {});

boost::json::value JsonStringOrNull(std::optional<std::string_view> text);

// Reads the file given by --command-config or by its deprecated name `old_option`.
absl::StatusOr<client::Properties> VerifiableProperties(const Options& options,
                                                        std::string_view old_option,
                                                        std::ostream& out);

// Calls `run` with the conventions of Kafka's tools: print the help if there are no arguments, and
// exit with 128 plus the signal number after a signal. `run` must return soon after `signal_code`
// becomes nonzero.
using VerifiableFunction = absl::Status (*)(Invocation&, const Options&,
                                            const std::atomic<int>& signal_code);
int RunVerifiable(Invocation& invocation, const SubcommandSyntax& syntax, VerifiableFunction run);

}  // namespace garam::cli
