#include "security/sasl/http_client.h"

#include <fmt/format.h>

#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>
#include <utility>

#include "common/status.h"
#include "security/tls/context.h"
#include "security/tls/host_connection.h"

namespace garam::sasl {
namespace {

// Appends to `input`. Returns false at the end of the connection.
absl::StatusOr<bool> ReadMore(tls::SocketStream& stream, std::string& input, MonoTime deadline) {
  if (SystemClock().Mono() >= deadline) return absl::UnavailableError("Connection timed out");
  std::array<char, 16384> buffer;
  const absl::StatusOr<size_t> count = stream.ReadSome(buffer, deadline);
  if (absl::IsUnavailable(count.status())) return false;
  RETURN_IF_ERROR(count.status());
  input.append(buffer.data(), *count);
  return true;
}

std::string HttpTextOf(const ProviderRequest& request) {
  std::string text = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: garam\r\nAccept: application/json, */*\r\n"
      "Connection: close\r\n",
      request.form.empty() ? "GET" : "POST", request.url.target, request.url.authority);
  if (!request.authorization.empty()) text += "Authorization: " + request.authorization + "\r\n";
  if (!request.form.empty()) {
    text += fmt::format("Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n",
                        request.form.size());
  }
  return text + "\r\n" + request.form;
}

absl::StatusOr<ProviderResponse> ReadHttpResponse(tls::SocketStream& stream, MonoTime deadline) {
  namespace http = boost::beast::http;
  http::response_parser<http::string_body> parser;
  parser.header_limit(64 * 1024);
  parser.body_limit(kProviderResponseBytesMax);
  std::string input;
  while (!parser.is_done()) {
    boost::system::error_code error = http::error::need_more;
    if (!input.empty()) input.erase(0, parser.put(boost::asio::buffer(input), error));
    // The parser's limits do not cover the line that begins a chunk.
    if (error == http::error::need_more && input.size() <= kProviderResponseBytesMax) {
      ASSIGN_OR_RETURN(const bool open, ReadMore(stream, input, deadline));
      if (open) continue;
      if (!parser.is_header_done()) return absl::UnavailableError("the connection was closed");
      parser.put_eof(error);
    }
    if (error) return absl::UnavailableError("invalid HTTP response: " + error.message());
  }
  return ProviderResponse{parser.get().result_int(), std::move(parser.get().body())};
}

// `context` is null for http.
absl::StatusOr<ProviderResponse> ExchangeHttp(const ProviderRequest& request,
                                              std::shared_ptr<const tls::Context> context) {
  const MonoTime deadline = SystemClock().Mono() + request.timeout;
  ASSIGN_OR_RETURN(const auto stream,
                   tls::ConnectToHost(request.url.host, request.url.port, deadline));
  if (context != nullptr) {
    stream->StartTls(std::move(context), request.url.host);
    RETURN_IF_ERROR(stream->FinishHandshake(deadline));
  }
  RETURN_IF_ERROR(stream->WriteAll(HttpTextOf(request), deadline));
  return ReadHttpResponse(*stream, deadline);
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
