// Looks up the offsets that divide a tiered partition into its remote and local parts.
//
// Threads: the same as client/core/client.h.
// Errors:  a partition whose lookup fails is left out.
#pragma once

#include <cstdint>
#include <map>

#include "client/requests/offsets.h"

namespace garam::admin {

// The log start offset <= local_start <= uploaded_end.
struct TierOffsets {
  int64_t local_start = 0;   // The offsets below it are only in the object store.
  int64_t uploaded_end = 0;  // The offsets from it on are only on the brokers' disks.
};

// `starts` has the log start offsets. A partition for which it has an error is not asked again.
// Look up the end offsets afterwards, so that they are not below the result.
std::map<client::TopicPartition, TierOffsets> ListTierOffsets(client::Client& client,
                                                              const client::OffsetsAt& starts);

}  // namespace garam::admin
