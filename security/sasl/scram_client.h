// The client's side of SCRAM (RFC 5802).
//
// Threads: one for each exchange.
#pragma once

#include <memory>
#include <string>

#include "security/sasl/client.h"

namespace garam::sasl {

// `nonce` is the client's part: random, printable, and without a comma.
std::unique_ptr<ClientExchange> BeginScramClient(const ClientSettings& settings, std::string nonce);

}  // namespace garam::sasl
