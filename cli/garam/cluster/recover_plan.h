// Presents the plan of `garam cluster recover`.
//
// Threads: any. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "cli/garam/terminal.h"
#include "proto/kafka/recover_cluster.h"

namespace garam::cli {

using RecoveryPlan = kafka::RecoverClusterResponse;

// Whether the plan neither fences a broker nor affects a partition.
bool IsEmptyPlan(const RecoveryPlan& plan);

// The text has a bounded number of lines. It lists the partitions that may lose most first.
std::string RecoveryPlanText(const RecoveryPlan& plan, bool allow_empty, const Terminal& terminal);
// Lists every partition.
boost::json::object RecoveryPlanJson(const RecoveryPlan& plan);

}  // namespace garam::cli
