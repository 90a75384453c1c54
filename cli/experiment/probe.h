// Finds out when a broker stops responding, by sending it one small request after another.
//
// Threads:   the poller's.
// Ownership: the poller must outlive it. Do not destroy it from within the poller.
// Errors:    none. After its connection has failed, it sends nothing more.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "client/async/connection.h"
#include "client/async/poller.h"
#include "client/async/requests.h"

namespace garam::experiment {

class Probe final : public async::Connection::Listener {
 public:
  // The requests ask for the metadata of `topic`.
  Probe(async::Poller& poller, const async::Endpoint& broker, const std::string& topic);

  // Sends a request if one is due, and returns when to call it again at the latest.
  int64_t Poll(int64_t now_ns);
  // When the last response arrived; when the probe was made, if none has.
  int64_t responded_ns() const { return responded_ns_; }

  void OnAnswer(async::Connection& connection, int64_t cookie, std::string_view body) override;
  void OnClosed(async::Connection& /*connection*/) override { is_waiting_ = true; }

 private:
  const std::string request_;
  std::unique_ptr<async::Connection> connection_;
  int64_t responded_ns_;
  bool is_waiting_ = false;
};

}  // namespace garam::experiment
