// Functions that kafka-verifiable-producer and kafka-verifiable-consumer share.
//
// Threads: one.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/command.h"

namespace garam::cli {

// One line of JSON. `fields` are members of an object without its braces, and may be empty.
void PrintEvent(std::ostream& out, std::string_view name, std::string_view fields = {});

// A JSON string, or null.
std::string JsonText(std::optional<std::string_view> text);

// The file that --command-config or its old name `old_option` gives.
absl::StatusOr<client::Properties> VerifiableProperties(const Options& options,
                                                        std::string_view old_option,
                                                        std::ostream& out);

// A configuration value that is not negative.
absl::StatusOr<int32_t> CountProperty(const client::Properties& properties, std::string_view key,
                                      int32_t otherwise);

// Runs `run` as Kafka runs these commands: without arguments they print their help, and they exit
// with 128 plus the number of a signal that stops them. `run` returns soon after `signal_code` has
// become other than 0.
using VerifiableFunction = absl::Status (*)(Invocation&, const Options&,
                                            const std::atomic<int>& signal_code);
int RunVerifiable(Invocation& invocation, const SubcommandSyntax& syntax, VerifiableFunction run);

}  // namespace garam::cli
