// The environment, name and options of one log, which Log shares with its components.
//
// Threads:   `options` changes on `env.home`, so only that executor reads it. Pool jobs may read
//            the constant members.
// Ownership: Log owns the context, and its components refer to it.
#pragma once

#include <string>

#include "storage/log/log_identity.h"
#include "storage/log/log_types.h"

namespace garam::storage {

struct LogContext {
  const LogEnv env;
  const LogIdentity identity;
  const std::string dir;
  LogOptions options;
  LogObserver& observer;
};

}  // namespace garam::storage
