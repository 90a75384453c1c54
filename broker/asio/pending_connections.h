// The connections that have not authenticated yet, and the choice of the one to close at a limit.
// Refusing new connections instead would let idle ones lock out everybody else.
//
// Threads: one at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/check.h"

namespace garam {

// `Connection` has a std::string `address`, which does not change.
template <class Connection>
class PendingConnections {
 public:
  // Returns the number for the next connection. Numbers give the order of arrival.
  uint64_t NextNumber() { return next_number_++; }
  void Add(uint64_t number, Connection connection) {
    by_address_[connection.address].insert(number);
    connections_.emplace(number, std::move(connection));
  }
  // Does nothing if the connection has been removed already.
  void Remove(uint64_t number) {
    const auto found = connections_.find(number);
    if (found == connections_.end()) return;
    const auto of_address = by_address_.find(found->second.address);
    of_address->second.erase(number);
    if (of_address->second.empty()) by_address_.erase(of_address);
    connections_.erase(found);
  }
  void Clear() {
    connections_.clear();
    by_address_.clear();
  }

  Connection& at(uint64_t number) { return connections_.at(number); }
  const std::map<uint64_t, Connection>& all() const { return connections_; }
  size_t size() const { return connections_.size(); }
  size_t CountOf(const std::string& address) const {
    const auto found = by_address_.find(address);
    return found == by_address_.end() ? 0 : found->second.size();
  }

  // The oldest connection among the addresses that have the most. There must be a connection.
  uint64_t NextToDisplace() const {
    GARAM_CHECK(!by_address_.empty());
    const auto most = std::ranges::max_element(by_address_, {}, [](const auto& entry) {
      return std::pair(entry.second.size(), ~*entry.second.begin());
    });
    return *most->second.begin();
  }

 private:
  std::map<uint64_t, Connection> connections_;
  std::map<std::string, std::set<uint64_t>> by_address_;
  uint64_t next_number_ = 0;
};

}  // namespace garam
