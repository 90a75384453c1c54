#include "broker/asio/listen.h"

#include <algorithm>
#include <boost/asio/ip/v6_only.hpp>
#include <utility>

namespace garam {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

// With port 0, the number of attempts to find a port that is free on all addresses.
constexpr int kFreePortTries = 20;

// Whether the machine lacks the address or its protocol family.
bool IsAddressUnavailable(const error_code& error) {
  return error == boost::system::errc::address_not_available ||
         error == boost::system::errc::address_family_not_supported;
}

error_code Open(tcp::acceptor& acceptor, const tcp::endpoint& endpoint,
                const ListenOptions& options) {
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  // Only for ports in TIME_WAIT: a second listener on the port still fails.
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.address().is_v6()) {
    // The wildcard address accepts IPv4 too. Other addresses must leave IPv4 to their own sockets.
    acceptor.set_option(boost::asio::ip::v6_only(!endpoint.address().is_unspecified()), error);
  }
  // Accepted connections inherit the size. TCP negotiates its window scale in the handshake, so
  // setting it later would limit the window.
  if (!error && options.receive_buffer_bytes >= 0) {
    acceptor.set_option(tcp::acceptor::receive_buffer_size(options.receive_buffer_bytes), error);
  }
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(options.backlog, error);
  return error;
}

// Listens on every address that the machine has. Fails if it has none, or on any other error.
error_code OpenAll(boost::asio::io_context& context,
                   const std::vector<boost::asio::ip::address>& addresses,
                   const ListenOptions& options, Acceptors& acceptors) {
  uint16_t port = options.port;
  error_code unavailable;
  for (const boost::asio::ip::address& address : addresses) {
    tcp::acceptor acceptor(context);
    error_code error = Open(acceptor, {address, port}, options);
    if (IsAddressUnavailable(error)) {
      unavailable = error;
      continue;
    }
    if (error) return error;
    port = acceptor.local_endpoint(error).port();
    acceptors.push_back(std::move(acceptor));
  }
  return acceptors.empty() ? unavailable : error_code();
}

}  // namespace

std::vector<boost::asio::ip::address> ResolveHost(boost::asio::io_context& context,
                                                  const std::string& host, error_code& error) {
  tcp::resolver resolver(context);
  std::vector<boost::asio::ip::address> addresses;
  for (const auto& entry : resolver.resolve(host, "", tcp::resolver::passive, error)) {
    const boost::asio::ip::address address = entry.endpoint().address();
    if (!std::ranges::contains(addresses, address)) {
      addresses.push_back(address);
    }
  }
  return addresses;
}

absl::StatusOr<Acceptors> ListenOnAll(boost::asio::io_context& context,
                                      const std::vector<boost::asio::ip::address>& addresses,
                                      const ListenOptions& options) {
  error_code error;
  for (int left = options.port == 0 ? kFreePortTries : 1; left > 0; --left) {
    Acceptors acceptors;
    error = OpenAll(context, addresses, options, acceptors);
    if (!error) return acceptors;
    if (error != boost::asio::error::address_in_use) break;
  }
  return absl::UnavailableError(error.message());
}

absl::StatusOr<Acceptors> Listen(boost::asio::io_context& context, const ListenOptions& options) {
  error_code error;
  if (options.host.empty() || options.host == "0.0.0.0" || options.host == "::") {
    // One dual-stack socket, if the machine supports IPv6.
    Acceptors dual_stack;
    error = OpenAll(context, {boost::asio::ip::address_v6::any()}, options, dual_stack);
    if (!error) return dual_stack;
    if (!IsAddressUnavailable(error)) return absl::UnavailableError(error.message());
    return ListenOnAll(context, {boost::asio::ip::address_v4::any()}, options);
  }
  const auto addresses = ResolveHost(context, options.host, error);
  if (error) return absl::UnavailableError(error.message());
  return ListenOnAll(context, addresses, options);
}

}  // namespace garam
