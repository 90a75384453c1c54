// Handlers on a broker with an authorizer, whose super user "admin" is the caller at first.
#pragma once

#include <memory>
#include <string>

#include "common/logging.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace garam {

class SecurityHandlerFixture : public HandlerFixture {
 protected:
  using Code = kafka::ErrorCode;

  SecurityHandlerFixture() {
    broker_.EnableAuthorizer().super_users = {"admin"};
    CallAs("admin");
    SetLogLevel(LogLevel::kInfo);  // The level of the audit log's changes.
  }

  void CallAs(const std::string& user) {
    caller_ = std::make_shared<Caller>(Caller{.listener = "SECURE",
                                              .host = "/10.0.0.1",
                                              .principal = user,
                                              .protocol = SecurityProtocol::kSaslSsl,
                                              .login_method = "PLAIN"});
  }
};

}  // namespace garam
