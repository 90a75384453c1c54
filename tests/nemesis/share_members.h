// The share group of one topic during fault injection. Its members record every delivery and
// acknowledgement in the journal.
//
// The group has more members than partitions, so the members compete for records. They accept most
// records, but also release and reject some, let locks expire, lose connections, and are replaced.
//
// Threads: each member runs on its own thread. Call the methods from one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "client/share/share_consumer_settings.h"
#include "tests/nemesis/journal.h"

namespace garam::experiment {

struct SharePlan {
  std::string topic;
  int32_t partitions = 0;
  client::ShareConsumerSettings settings;
  int64_t lock_ns = 0;  // The group's share.record.lock.duration.ms.
  uint32_t seed = 0;
};

class ShareMembers {
 public:
  // Starts the members. `journal` must outlive them.
  ShareMembers(SharePlan plan, Journal& journal);

  // From now on, the members accept every record and keep their connections.
  void Drain() { is_draining_ = true; }
  // Tells the members to leave. The destructor waits for them.
  void Leave();

 private:
  void RunOneAfterAnother(int32_t slot, const std::stop_token& stopping);

  const SharePlan plan_;
  Journal& journal_;
  std::atomic<bool> is_draining_ = false;
  std::atomic<int32_t> next_member_ = 0;
  std::vector<std::jthread> threads_;
};

}  // namespace garam::experiment
