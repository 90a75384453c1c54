// The text of an IP address, as brokers compare it with the host of an ACL.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace garam {

// Java's form of an IPv6 address: IPv4 for a mapped address, and otherwise all eight groups.
std::string JavaTextOfIpv6(std::span<const uint8_t, 16> address);

}  // namespace garam
