// What the connections of one shard share.
//
// Threads:   one shard, but for the budgets and the share sessions (any) and the broker (as it
// says). Ownership: held by the gateway and by every request that is under way.
#pragma once

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "broker/broker.h"
#include "broker/gateway/failed_batches.h"
#include "broker/gateway/incoming_memory.h"
#include "broker/gateway/request_counts.h"
#include "broker/gateway/share_sessions.h"
#include "broker/gateway/software_counts.h"
#include "broker/quota/quota_manager.h"
#include "broker/records/fetch_sessions.h"
#include "broker/security/audit_log.h"
#include "common/memory_budget.h"
#include "common/random.h"

namespace garam {

// The gateway's shares of the broker's memory (docs/design/requests.md#memory).
struct GatewayMemory {
  GatewayMemory(size_t requests_bytes_max, size_t answers_bytes_max)
      : incoming(requests_bytes_max / 4),
        requests(requests_bytes_max - requests_bytes_max / 4),
        answers(answers_bytes_max) {}

  IncomingMemory incoming;  // Of large requests that are not whole yet. Full: they wait in line.
  MemoryBudget requests;    // Of whole ones. Full: no further one is received.
  MemoryBudget answers;     // Full: what makes large answers waits.
};

struct ShardServices {
  static constexpr size_t kScratchBytes = 128 * 1024;

  ShardServices(Broker& core, size_t shard_number, std::shared_ptr<GatewayMemory> budgets,
                size_t fetch_session_slots, std::shared_ptr<ShareSessions> broker_share_sessions,
                AuditLog& audit_log)
      : broker(core),
        quotas(core.quotas()),
        audit(audit_log),
        shard(shard_number),
        memory(std::move(budgets)),
        sessions(fetch_session_slots, shard_number, core.shard_count(), random),
        share_sessions(std::move(broker_share_sessions)),
        scratch(new char[kScratchBytes]) {}

  Executor& executor() { return broker.executor(shard); }

  Broker& broker;
  QuotaManager& quotas;
  AuditLog& audit;
  const size_t shard;
  const std::shared_ptr<GatewayMemory> memory;
  // The restores that are in the audit log, by topic and user. RestoreRecords bounds the size.
  std::set<std::pair<TopicId, std::string>> audited_restores;
  SystemRandom random;
  FetchSessions sessions;
  const std::shared_ptr<ShareSessions> share_sessions;  // The same for all shards.
  FailedBatches failed_batches;
  RequestCounts counts;
  SoftwareCounts software;
  BlockingPool* send_pool = nullptr;  // For responses with segment ranges. Null: there are none.
  const std::unique_ptr<char[]> scratch;  // For one recv at a time.
};

}  // namespace garam
