#include "broker/console/command_listeners.h"

#include <algorithm>

#include "broker/config/config_listeners.h"

namespace garam::console {

// A listener that advertises localhost without being bound to it is usually a published port. In
// the container, its addresses do not lead to the brokers.
CommandListeners ChooseCommandListeners(const BrokerConfig& config) {
  const auto is_local = [](const Listener& each) { return IsLoopbackHost(each.address.host); };
  const std::vector<Listener>& advertised = config.advertised_listeners;
  const auto local = std::ranges::find_if(advertised, is_local);
  if (local == advertised.end()) return {&advertised.back()};
  const auto named = std::ranges::find_if_not(advertised, is_local);
  const Listener& bound = config.listeners[static_cast<size_t>(local - advertised.begin())];
  if (named == advertised.end() || is_local(bound)) return {&*local};
  return {&*named, &*local};
}

}  // namespace garam::console
