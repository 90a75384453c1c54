// Formats the result of a failover experiment as JSON, a table, a summary line or a self-contained
// HTML page.
//
// Threads: any.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "cli/experiment/failover.h"
#include "cli/garam/table.h"

namespace garam::cli {

// The parameters of a run.
struct ExperimentSetup {
  std::string cluster;  // "Garam 0.3.0"
  std::string date;     // ISO 8601.
  std::string topic;
  std::string fault;   // "signal", "disk" or "network".
  std::string signal;  // "SIGKILL"
  std::string acks;
  std::string client;  // The producer: "direct" or "librdkafka".
  int64_t records_per_s = 0;
  int64_t replicas = 0;  // The replication factor.
};

// The full report, from which the page is drawn. Times are relative to the start of the run, or to
// the moment at which a broker got its signal.
boost::json::object ReportOf(const experiment::FailoverResult& result,
                             const ExperimentSetup& setup);

// A row for each round.
Table RoundsTable(const experiment::FailoverResult& result);
// The median and the worst write stall, in one line. There must be a round.
std::string WriteStallsText(const experiment::FailoverResult& result);
// The numbers of acknowledged, lost, duplicated and reordered records, in one line.
std::string RecordCountsText(const experiment::RecordCounts& counts);

// A page that shows `reports` in order. They may be untrusted: their text never becomes markup.
std::string ExperimentPage(const boost::json::array& reports);

}  // namespace garam::cli
