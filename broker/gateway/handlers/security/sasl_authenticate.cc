// SaslAuthenticate: carries one token of a SASL exchange in each direction.
#include "proto/kafka/sasl_authenticate.h"

#include <utility>

#include "broker/gateway/login.h"
#include "broker/gateway/request.h"

namespace garam {

void HandleSaslAuthenticate(RequestPtr request) {
  auto message = request->Decode<kafka::SaslAuthenticateRequest>();
  if (!message.has_value()) return;
  Login* const login = request->login();
  if (login == nullptr || !login->awaits_token()) {
    kafka::SaslAuthenticateResponse response;
    response.error_code = kafka::ErrorCode::kIllegalSaslState;
    response.error_message = "SaslAuthenticate request received after successful authentication";
    return request->Answer(response);
  }
  if (message->auth_bytes.size() > request->broker().config().security.login_frame_bytes_max) {
    return request->CloseConnection("its SASL token is larger than sasl.server.max.receive.size");
  }
  login->Authenticate(std::move(message->auth_bytes), [request](Login::Reply reply) {
    kafka::SaslAuthenticateResponse response;
    if (reply.failed) {
      response.error_code = kafka::ErrorCode::kSaslAuthenticationFailed;
      response.error_message = std::move(reply.token);
    } else {
      response.auth_bytes = Bytes::Take(std::move(reply.token));
      response.session_lifetime_ms = reply.session_lifetime_ms;
    }
    request->Answer(response);
  });
}

}  // namespace garam
