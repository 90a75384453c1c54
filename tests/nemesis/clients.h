// The clients of one topic during fault injection. They record every call in the journal.
//
// Each client has its own view of the leaders and its own timeout. So some clients still send to a
// deposed leader while others have found the new one.
//
// Threads: each client runs on its own thread. Call the methods from one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include "client/async/requests.h"
#include "common/records/batch_bytes.h"
#include "tests/nemesis/journal.h"

namespace garam::experiment {

// The state of a partition that all clients share.
struct SharedPartition {
  std::string name;
  std::atomic<int64_t> newest_offset = -1;   // The highest acknowledged offset.
  std::atomic<int64_t> newest_start_ns = 0;  // When the newest acknowledged write began.
};

struct ClientsPlan {
  std::string topic;
  async::ClusterState state;  // Must contain the topic.
  int16_t acks = -1;
  uint32_t seed = 0;
  ProducerStamp producer;  // For the idempotent producer.
};

class Clients {
 public:
  // Starts the clients. `journal` must outlive them.
  Clients(ClientsPlan plan, Journal& journal);

  // Returns when all clients have stopped.
  void Stop() { threads_.clear(); }
  // Names the partitions that have not acknowledged any write sent after `time_ns`.
  std::string SilentSince(int64_t time_ns) const;

 private:
  void RunOne(int32_t client, const std::stop_token& stopping);

  const ClientsPlan plan_;
  Journal& journal_;
  std::deque<SharedPartition> partitions_;  // By partition.
  std::vector<std::jthread> threads_;
};

}  // namespace garam::experiment
