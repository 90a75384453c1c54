// The end of a client's error message if the server may not use TLS. A client of another protocol
// than Kafka's replaces it with its own setting.
//
// Threads: any.
#pragma once

namespace garam::tls {

inline constexpr char kPlaintextAdvice[] = "set security.protocol to PLAINTEXT or SASL_PLAINTEXT";

}  // namespace garam::tls
