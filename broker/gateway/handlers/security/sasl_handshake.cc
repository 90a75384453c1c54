// SaslHandshake: the client chooses its SASL mechanism.
#include "proto/kafka/sasl_handshake.h"

#include "broker/gateway/login.h"
#include "broker/gateway/request.h"

namespace garam {

void HandleSaslHandshake(RequestPtr request) {
  const auto message = request->Decode<kafka::SaslHandshakeRequest>();
  if (!message.has_value()) return;
  kafka::SaslHandshakeResponse response{.error_code = kafka::ErrorCode::kIllegalSaslState,
                                        .mechanisms = {}};
  if (Login* const login = request->login()) {
    response.error_code = login->Handshake(message->mechanism, request->version());
    if (response.error_code != kafka::ErrorCode::kIllegalSaslState) {
      response.mechanisms = login->mechanisms();
    }
  } else if (!UsesSasl(request->caller().protocol)) {
    const Caller& caller = request->caller();
    request->services().audit.LoginFailed(
        {caller.listener, caller.address(), {}},
        fmt::format("the listener does not use SASL. Set security.protocol={}, or connect to "
                    "another listener",
                    NameOf(caller.protocol)));
  }
  request->Answer(response);
}

}  // namespace garam
