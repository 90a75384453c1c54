// A broker's object store, with the threads that call it. Each starts when it is first needed.
//
// Threads:   the process's main one.
// Ownership: it outlives the broker core.
#pragma once

#include <memory>

#include "broker/broker_core.h"
#include "broker/config/broker_config.h"
#include "common/thread_pool.h"
#include "storage/remote/object_store.h"

namespace garam {

class TieredStore {
 public:
  // Sends no request. Null if this node needs no store, or if the store cannot be opened; it then
  // logs the cause, and disables tiering in `config`.
  static std::unique_ptr<TieredStore> Open(BrokerConfig& config);

  explicit TieredStore(std::unique_ptr<storage::ObjectStore> store);

  void AddTo(BrokerCore::Env& env);
  // Cancels the requests, and joins the threads.
  void Stop();

 private:
  const std::unique_ptr<storage::ObjectStore> store_;
  ThreadPool read_pool_;
  ThreadPool write_pool_;
};

}  // namespace garam
