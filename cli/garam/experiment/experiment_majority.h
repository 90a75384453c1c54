// The parts of a failover experiment's report that exist only with --brokers-down 2. All times are
// milliseconds since the start of the run.
//
// Threads: any.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "cli/experiment/failover.h"
#include "cli/garam/table.h"
#include "cli/garam/terminal.h"

namespace garam::cli {

// Adds the losses of the majority to a report that has its `rounds` and `records`.
void AddMajorityLosses(const experiment::FailoverResult& result, boost::json::object& report);

// A row for each event of each round, in the order of their times.
Table MajorityEventsTable(const experiment::FailoverResult& result);

struct MajorityFinding {
  std::string text;
  Colour colour = Colour::kNone;
};
// One sentence for each guarantee: it held, it was violated, or it could not be verified.
std::vector<MajorityFinding> MajorityFindings(const experiment::FailoverResult& result);

}  // namespace garam::cli
