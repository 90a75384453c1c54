// The parts of SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628) messages that both sides use.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace garam::sasl {

// Ends each field of an OAUTHBEARER message. Alone, it acknowledges the server's error.
inline constexpr char kBearerSeparator = '\x01';

// Whether `name` and `value` can form a field of an OAUTHBEARER message.
bool IsBearerField(std::string_view name, std::string_view value);

// A saslname has =2C for a comma and =3D for an equals sign, and is not empty.
std::string EncodeSaslName(std::string_view name);
std::optional<std::string> DecodeSaslName(std::string_view text);

// Removes the GS2 header, such as "n,,", from `message`. Returns its authorization id, which may be
// empty, or nothing if the header is invalid or requires channel binding.
std::optional<std::string> TakeGs2Header(std::string_view& message);

// The sizes must be equal.
std::string XorBytes(std::string_view left, std::string_view right);

}  // namespace garam::sasl
