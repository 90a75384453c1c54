// Functions that the actions of kafka-transactions and `garam cluster recover` share.
#pragma once

#include <iosfwd>
#include <string_view>

#include "absl/status/status.h"
#include "cli/shared/command.h"
#include "client/admin/transactions.h"

namespace garam::cli {

// Returns an error with the message "Failed to <what>: <why>."
absl::Status TransactionError(std::string_view what, const absl::Status& why);

// Runs find-hanging: prints the open transactions that no coordinator will complete.
absl::Status FindHanging(client::Client& client, const Options& options, std::ostream& out);

}  // namespace garam::cli
