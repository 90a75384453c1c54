// Locates garamd, for the commands that start a broker.
//
// Threads: any.
#pragma once

#include <string>

namespace garam::cli {

inline constexpr char kBrokerProgram[] = "garamd";

// The path of the garamd in this program's directory, or else the bare name for a lookup in PATH.
std::string BrokerProgram();

}  // namespace garam::cli
