#include "security/sasl/http_client.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "common/status.h"
#include "security/http/client.h"
#include "security/tls/context.h"

namespace garam::sasl {
namespace {

// `context` is null for http.
absl::StatusOr<ProviderResponse> ExchangeHttp(const ProviderRequest& request,
                                              std::shared_ptr<const tls::Context> context) {
  http_client::Request sent{.target = request.url.target,
                            .headers = {{"Accept", "application/json, */*"}},
                            .response_bytes_max = kProviderResponseBytesMax,
                            .timeout = request.timeout};
  if (!request.authorization.empty()) {
    sent.headers.emplace_back("Authorization", request.authorization);
  }
  if (!request.form.empty()) {
    sent.method = "POST";
    sent.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
    sent.write_body = [&request](const http_client::BodySink& sink) { return sink(request.form); };
    sent.body_bytes = static_cast<int64_t>(request.form.size());
  }
  http_client::Client client({.host = request.url.host,
                              .port = request.url.port,
                              .authority = request.url.authority,
                              .tls = std::move(context)});
  ASSIGN_OR_RETURN(const http_client::Response response, client.Send(sent));
  return ProviderResponse{response.status, std::string(response.body.view())};
}

}  // namespace

absl::StatusOr<ProviderResponse> AskProvider(const ProviderRequest& request) {
  std::shared_ptr<const tls::Context> context;
  if (request.url.scheme == Url::Scheme::kHttps) {
    ASSIGN_OR_RETURN(const auto source, tls::ContextSource::Open(tls::Role::kClient, request.tls));
    context = source->current();
  }
  absl::StatusOr<ProviderResponse> response = ExchangeHttp(request, std::move(context));
  if (response.ok()) return response;
  return absl::UnavailableError(fmt::format("the request to {} failed: {}", request.url.Describe(),
                                            std::string(response.status().message())));
}

absl::StatusOr<tls::Settings> ProviderTlsSettings(const JaasModule& module,
                                                  const TextMap& system_properties) {
  ASSIGN_OR_RETURN(tls::Settings settings,
                   tls::SettingsOf([&module](std::string_view key) { return module.Option(key); }));
  const auto store = system_properties.find("javax.net.ssl.trustStore");
  if (store != system_properties.end() && settings.truststore_location.empty() &&
      settings.truststore_certificates.empty()) {
    settings.truststore_location = store->second;
    const auto password = system_properties.find("javax.net.ssl.trustStorePassword");
    if (password != system_properties.end()) settings.truststore_password = password->second;
  }
  return settings;
}

}  // namespace garam::sasl
