// Helpers for the TCP connections between nodes.
#pragma once

#include "broker/asio/tcp_stream.h"

namespace garam {

// Sends without delay, and frees the socket within seconds if the other machine has vanished.
void SetPeerSocketOptions(TcpSocket& socket);

}  // namespace garam
