// Detects the machine's cores, memory, host name and addresses. In a container, the cgroup's limits
// cap the cores and the memory.
//
// Threads: any. A value that cannot be detected keeps its default from MachineFacts.
#pragma once

#include "broker/config/broker_config.h"

namespace garam {

MachineFacts DetectMachineFacts();

}  // namespace garam
