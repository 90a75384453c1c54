// The formatters for the records of __consumer_offsets and __transaction_state.
//
// Threads: any.
// Errors:  a formatter skips records of other types, and fails for a damaged record or an unknown
//          version.
#pragma once

#include <memory>
#include <string_view>

#include "cli/kafka/records/console_formatter.h"

namespace garam::cli {

// The classes of Kafka 4 print JSON, and those of earlier releases print a line of text for each
// record. Null for any other class.
std::unique_ptr<Formatter> MakeInternalTopicFormatter(std::string_view class_name);

}  // namespace garam::cli
