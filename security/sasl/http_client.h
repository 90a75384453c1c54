// One blocking HTTP request to an identity provider, bounded in time and size. Redirects are not
// followed, and proxies are not used.
//
// Threads: any.
// Errors:  kInvalidConfig if a key store or trust store cannot be used; otherwise kUnavailable.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "security/sasl/jaas.h"
#include "security/sasl/url.h"
#include "security/tls/settings.h"

namespace garam::sasl {

inline constexpr size_t kProviderResponseBytesMax = size_t{1} << 20;

struct ProviderRequest {
  Url url{};  // http or https.
  tls::Settings tls{};
  Duration timeout{};           // For all steps together, including the lookup of the host.
  std::string authorization{};  // The value of the Authorization header, if any.
  std::string form{};           // The body of a POST. If it is empty, the request is a GET.
};

struct ProviderResponse {
  unsigned status = 0;
  std::string body{};
};

absl::StatusOr<ProviderResponse> AskProvider(const ProviderRequest& request);

// Kafka takes the ssl.* settings for an identity provider from the options of the login module.
// Without a trust store there, the system property javax.net.ssl.trustStore applies.
absl::StatusOr<tls::Settings> ProviderTlsSettings(const JaasModule& module,
                                                  const TextMap& system_properties);

}  // namespace garam::sasl
