// Finds out whether a listener has another security protocol than the client's.
//
// A broker closes such a connection without a response, as it does when it restarts. Each function
// tells the two apart with a connection of its own, on which it sends no credentials.
//
// Threads: one.
// Errors:  the mismatch, with its remedy. OK if there is none, or if the probe is inconclusive.
#pragma once

#include "absl/status/status.h"
#include "client/core/network.h"
#include "client/core/security.h"

namespace garam::client {

// For a client without TLS.
absl::Status CheckListenerLacksTls(Network& network, const Endpoint& peer, Time deadline);
// For a client with TLS.
absl::Status CheckListenerHasTls(Network& network, const Endpoint& peer, const Security& security,
                                 Time deadline);
// For a client without SASL.
absl::Status CheckListenerLacksSasl(Network& network, const Endpoint& peer,
                                    const Security& security, Time deadline);

}  // namespace garam::client
