// The objects with which the HTTP listener authenticates and authorizes its callers
// (docs/design/security.md#http).
//
// Ownership: the referenced objects outlive the server.
#pragma once

#include "broker/config/security_settings.h"
#include "broker/security/audit_log.h"
#include "broker/security/security.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

struct HttpSecurity {
  const SecuritySettings& settings;
  const ListenerSecurity& listener;  // The listener kHttpListenerName.
  BlockingPool& pool;                // For TLS handshakes and for checking passwords and tokens.
  AuditLog& audit;
  const Clock& clock;
  Security::ImageFn image;
};

}  // namespace garam
