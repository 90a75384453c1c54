// Broker discovery through ZooKeeper. The ZooKeeper client blocks, so it runs on its own thread.
//
// Threads:   Refresh on executor 0; the rest on the owner's thread.
// Ownership: the executor is used until Stop.
#pragma once

#include <memory>
#include <thread>

#include "broker/config/broker_config.h"
#include "broker/peers/discovery_service.h"
#include "common/executor.h"

namespace garam {

class ZooKeeperDiscovery final : public DiscoveryService {
 public:
  ZooKeeperDiscovery(ZooKeeperSettings settings, Executor& executor);
  ~ZooKeeperDiscovery() override;

  void Refresh(NodeIdentity self, Done done) override;
  // Ends the session. It does not wait for a thread that is connecting or looking up a name; no
  // completion is posted afterwards. Idempotent.
  void Stop();

 private:
  class Worker;

  const std::shared_ptr<Worker> worker_;  // Shared with the thread.
  std::thread thread_;
};

}  // namespace garam
