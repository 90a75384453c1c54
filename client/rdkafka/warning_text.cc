#include "client/rdkafka/warning_text.h"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

namespace garam::rdkafka {

std::string WarningText(int error, std::string_view reason) {
  if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) return {};
  if (error != RD_KAFKA_RESP_ERR__TRANSPORT && error != RD_KAFKA_RESP_ERR__RESOLVE) {
    return std::string(reason);
  }
  // `reason` is "host:port/node: details". An error of the connection to a group coordinator is
  // reported twice, once without the node.
  const size_t end = reason.find(": ");
  const size_t slash = reason.substr(0, end).rfind('/');
  if (end == std::string_view::npos || slash == std::string_view::npos) return {};
  std::string_view address = reason.substr(0, slash);
  // Without PLAINTEXT, the address begins with the protocol, such as "sasl_ssl://".
  if (const size_t scheme = address.find("://"); scheme != std::string_view::npos) {
    address.remove_prefix(scheme + 3);
  }
  const std::string_view name = reason.substr(slash + 1, end - slash - 1);
  const std::string_view node = name == "bootstrap" ? "-1" : name;
  const std::string_view what = reason.substr(end + 2);
  if (error == RD_KAFKA_RESP_ERR__RESOLVE) {
    return fmt::format(
        "Error connecting to node {} (id: {}): the host name does not resolve on this machine. "
        "Check the broker's advertised.listeners.",
        address, node);
  }
  if (what.starts_with("Connect")) {
    return fmt::format(
        "Connection to node {} ({}) could not be established. Node may not be available.", node,
        address);
  }
  if (node == "-1" && what.starts_with("Disconnected while")) {
    return fmt::format(
        "Bootstrap broker {} disconnected. Check that it is a listener of a broker, and that "
        "security.protocol matches it.",
        address);
  }
  return {};
}

}  // namespace garam::rdkafka
