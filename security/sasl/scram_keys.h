// Derives SCRAM credentials from passwords, with OpenSSL. `mechanism` must be a SCRAM mechanism.
//
// Threads: any. SaltPassword takes milliseconds, so do not call it on an event loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "security/sasl/mechanism.h"

namespace garam::sasl {

// Returns bytes from the system's cryptographic random source.
std::string SecureRandomBytes(size_t count);
// Compares in a time that does not depend on the contents.
bool SecretsEqual(std::string_view left, std::string_view right);
std::string HmacSha256(std::string_view key, std::string_view message);

// Returns a random salt in the form that Kafka's tools use: 25 digits and lower-case letters.
std::string NewScramSalt();
// Returns the salt of that form that corresponds to `bytes`, of which there are at least 25.
std::string ScramSaltOf(std::string_view bytes);

// The functions H and HMAC of RFC 5802, and the size of their results.
std::string ScramHash(Mechanism mechanism, std::string_view message);
std::string ScramHmac(Mechanism mechanism, std::string_view key, std::string_view message);
size_t ScramKeySize(Mechanism mechanism);

std::string SaltPassword(Mechanism mechanism, std::string_view password, std::string_view salt,
                         int32_t iterations);
ScramCredential CredentialOf(Mechanism mechanism, std::string_view salted_password,
                             std::string salt, int32_t iterations);

}  // namespace garam::sasl
