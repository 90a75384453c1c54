// The ways in which a client obtains an OAUTHBEARER token: from a token endpoint with client
// credentials (RFC 6749, section 4.4), from a file, or unsigned from JAAS options.
//
// Threads: any.
// Errors:  as in client.h.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "security/sasl/client.h"
#include "security/sasl/jaas.h"
#include "security/sasl/setting_reader.h"

namespace garam::sasl {

// Reads no file and sends no request.
absl::StatusOr<std::shared_ptr<TokenSource>> TokenSourceOf(const SettingReader& keys,
                                                           const JaasModule& module,
                                                           const TextMap& system_properties);

// Marks the error of a source that has supplied a token before, and is now unavailable. Such an
// error is worth a retry, whereas the first request more likely fails because of the settings.
absl::Status AsTokenOutage(absl::Status status);
bool IsTokenOutage(const absl::Status& status);

}  // namespace garam::sasl
