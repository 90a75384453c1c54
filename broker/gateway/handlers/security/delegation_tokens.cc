// The four APIs of delegation tokens. Garam has no tokens, and responds as a Kafka broker without
// delegation.token.secret.key does. Clients infer a broker's version from the APIs that it lists.
#include "broker/gateway/handlers/handlers.h"
#include "proto/kafka/create_delegation_token.h"
#include "proto/kafka/describe_delegation_token.h"
#include "proto/kafka/expire_delegation_token.h"
#include "proto/kafka/renew_delegation_token.h"

namespace garam {
namespace {

constexpr int16_t kFirstCreateTokenWithRequester = 3;

struct TokenRefusal {
  kafka::ErrorCode error;
  int64_t timestamp_ms;  // The value of the response's timestamps, as in Kafka.
};

TokenRefusal TokenRefusalFor(const Caller& caller) {
  const bool is_anonymous =
      caller.protocol == SecurityProtocol::kPlaintext ||
      (caller.protocol == SecurityProtocol::kSsl && caller.principal == "ANONYMOUS");
  if (is_anonymous) return {kafka::ErrorCode::kDelegationTokenRequestNotAllowed, -1};
  return {kafka::ErrorCode::kDelegationTokenAuthDisabled, 0};
}

template <class Message, class Response>
void RefuseTokenRequest(Request& request) {
  if (!request.Decode<Message>()) return;
  const TokenRefusal refusal = TokenRefusalFor(request.caller());
  Response response;
  response.error_code = refusal.error;
  if constexpr (requires { response.expiry_timestamp_ms; }) {
    response.expiry_timestamp_ms = refusal.timestamp_ms;
  }
  request.Answer(response);
}

}  // namespace

void HandleCreateDelegationToken(RequestPtr request) {
  const auto message = request->Decode<kafka::CreateDelegationTokenRequest>();
  if (!message.has_value()) return;
  const TokenRefusal refusal = TokenRefusalFor(request->caller());
  kafka::CreateDelegationTokenResponse response;
  response.error_code = refusal.error;
  response.issue_timestamp_ms = refusal.timestamp_ms;
  response.expiry_timestamp_ms = refusal.timestamp_ms;
  response.max_timestamp_ms = refusal.timestamp_ms;
  response.principal_type = "User";
  response.principal_name = request->caller().principal;
  if (request->version() >= kFirstCreateTokenWithRequester) {
    response.token_requester_principal_type = response.principal_type;
    response.token_requester_principal_name = response.principal_name;
  }
  if (!message->owner_principal_name.value_or("").empty()) {
    response.principal_type = message->owner_principal_type.value_or("");
    response.principal_name = *message->owner_principal_name;
  }
  request->Answer(response);
}

void HandleRenewDelegationToken(RequestPtr request) {
  RefuseTokenRequest<kafka::RenewDelegationTokenRequest, kafka::RenewDelegationTokenResponse>(
      *request);
}

void HandleExpireDelegationToken(RequestPtr request) {
  RefuseTokenRequest<kafka::ExpireDelegationTokenRequest, kafka::ExpireDelegationTokenResponse>(
      *request);
}

void HandleDescribeDelegationToken(RequestPtr request) {
  RefuseTokenRequest<kafka::DescribeDelegationTokenRequest, kafka::DescribeDelegationTokenResponse>(
      *request);
}

}  // namespace garam
