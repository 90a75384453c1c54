// The parts of a client's connection that pass from the listener to the login, and then to
// Connection.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/asio/byte_stream.h"
#include "broker/gateway/login.h"
#include "broker/gateway/request.h"

namespace garam {

struct ClientConnection {
  std::unique_ptr<ByteStream> stream{};
  Caller caller{};
  std::string address{};  // In the form by which ConnectionLimits counts it.
  uint16_t port = 0;
  std::unique_ptr<Login> login{};  // Null without SASL.
};

}  // namespace garam
