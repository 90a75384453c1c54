#include "cli/garam/experiment/experiment_majority.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <utility>

namespace garam::cli {
namespace {

using async::InMs;
using experiment::FailoverResult;
using experiment::MajorityLoss;
using experiment::Round;

struct MajorityTotals {
  size_t rounds = 0;
  // The rounds in which all partitions became read-only, writes were rejected, and the survivor
  // served all partitions.
  size_t read_only_rounds = 0;
  size_t rejected_rounds = 0;
  size_t served_rounds = 0;
  int64_t rejected = 0;
  experiment::ServedCounts records;
};

MajorityTotals MajorityTotalsOf(const FailoverResult& result) {
  MajorityTotals totals;
  for (const Round& round : result.rounds) {
    const MajorityLoss& loss = *round.majority_loss;
    ++totals.rounds;
    if (loss.read_only_ns >= 0) ++totals.read_only_rounds;
    if (loss.rejected > 0) ++totals.rejected_rounds;
    if (std::cmp_equal(loss.records.partitions, round.partitions.size())) ++totals.served_rounds;
    totals.rejected += loss.rejected;
    totals.records += loss.records;
  }
  return totals;
}

boost::json::value RejectedOrNull(const FailoverResult& result, int64_t rejected) {
  return result.sees_rejections ? boost::json::value(rejected) : boost::json::value();
}

boost::json::object MajorityLossObject(const FailoverResult& result, const MajorityLoss& loss) {
  const auto ms = [&](int64_t at_ns) {
    return at_ns < 0 ? boost::json::value() : boost::json::value(InMs(at_ns - result.began_ns));
  };
  return {{"broker", loss.broker},
          {"survivor", loss.survivor},
          {"killed_ms", ms(loss.killed_ns)},
          {"rejected_ms", ms(loss.rejected_ns)},
          {"read_only_ms", ms(loss.read_only_ns)},
          {"served_ms", ms(loss.served_ns)},
          {"restarted_ms", ms(loss.restarted_ns)},
          {"resumed_ms", ms(loss.resumed_ns)},
          {"rejected", RejectedOrNull(result, loss.rejected)},
          {"served_partitions", loss.records.partitions},
          {"served", loss.records.served},
          {"withheld", loss.records.withheld},
          {"missing", loss.records.missing}};
}

struct RoundEvent {
  int64_t at_ns = -1;
  std::string text;
};

std::vector<RoundEvent> EventsOfRound(const Round& round) {
  const MajorityLoss& loss = *round.majority_loss;
  std::vector<RoundEvent> events = {
      {round.killed_ns, fmt::format("killed broker {}", round.broker)},
      {round.elected_ns(), "its partitions have new leaders"},
      {loss.killed_ns, fmt::format("killed broker {}: no majority", loss.broker)},
      {loss.rejected_ns, "first write rejected with NOT_ENOUGH_REPLICAS"},
      {loss.read_only_ns, fmt::format("all partitions are read-only on broker {}", loss.survivor)},
      {loss.served_ns, fmt::format("broker {} served {} of {} partitions from the start: {}",
                                   loss.survivor, loss.records.partitions, round.partitions.size(),
                                   Counted(static_cast<size_t>(loss.records.served), "record"))},
      {loss.restarted_ns, fmt::format("restarted broker {}", loss.broker)},
      {loss.resumed_ns, "writes resumed on all partitions"},
      {round.restarted_ns, fmt::format("restarted broker {}", round.broker)},
      {round.in_sync_ns, "all replicas are in sync"}};
  std::erase_if(events, [](const RoundEvent& event) { return event.at_ns < 0; });
  std::stable_sort(events.begin(), events.end(),
                   [](const RoundEvent& a, const RoundEvent& b) { return a.at_ns < b.at_ns; });
  return events;
}

// For something that was seen in only `seen` of the rounds.
MajorityFinding NotVerifiedIn(const MajorityTotals& totals, size_t seen, std::string_view why) {
  return {fmt::format("Not verified in {} of {}: {}.", totals.rounds - seen,
                      Counted(totals.rounds, "round"), why),
          Colour::kWarning};
}

MajorityFinding ReadOnlyFinding(const MajorityTotals& totals) {
  if (totals.read_only_rounds < totals.rounds) {
    return NotVerifiedIn(totals, totals.read_only_rounds, "not every partition became read-only");
  }
  return {"Without a majority, every partition became read-only.", Colour::kGood};
}

MajorityFinding RejectionFinding(const MajorityTotals& totals, bool sees_rejections) {
  if (!sees_rejections) {
    return NotVerifiedIn(totals, 0, "librdkafka retries rejected writes without reporting them");
  }
  if (totals.rejected_rounds < totals.rounds) {
    return NotVerifiedIn(totals, totals.rejected_rounds,
                         "no write was rejected with NOT_ENOUGH_REPLICAS");
  }
  return {fmt::format("The brokers rejected {} with NOT_ENOUGH_REPLICAS.",
                      Counted(static_cast<size_t>(totals.rejected), "produce request")),
          Colour::kGood};
}

MajorityFinding SurvivorFinding(const MajorityTotals& totals) {
  if (totals.records.missing > 0) {
    return {fmt::format("The surviving broker failed to serve {}.",
                        Counted(static_cast<size_t>(totals.records.missing), "committed record")),
            Colour::kBad};
  }
  if (totals.served_rounds < totals.rounds) {
    return NotVerifiedIn(totals, totals.served_rounds,
                         "the surviving broker did not serve every partition");
  }
  if (totals.records.withheld == 0) {
    return {"The surviving broker served every committed record.", Colour::kGood};
  }
  return {fmt::format("The surviving broker served every committed record, except {} from the last "
                      "second before a kill, whose commit it had not learned.",
                      totals.records.withheld),
          Colour::kGood};
}

}  // namespace

void AddMajorityLosses(const FailoverResult& result, boost::json::object& report) {
  boost::json::array& rounds = report.at("rounds").as_array();
  for (size_t i = 0; i < result.rounds.size(); ++i) {
    rounds.at(i).as_object()["majority_loss"] =
        MajorityLossObject(result, *result.rounds[i].majority_loss);
  }
  report.at("records").as_object()["vanished"] = result.counts.vanished;
  const MajorityTotals totals = MajorityTotalsOf(result);
  report["brokers_down"] = result.brokers_down;
  report["majority_loss"] =
      boost::json::object{{"read_only_rounds", totals.read_only_rounds},
                          {"rejected_rounds", totals.rejected_rounds},
                          {"served_rounds", totals.served_rounds},
                          {"rejected", RejectedOrNull(result, totals.rejected)},
                          {"withheld", totals.records.withheld},
                          {"missing", totals.records.missing}};
}

Table MajorityEventsTable(const FailoverResult& result) {
  Table table(std::vector<std::string>{"round", "time_ms", "event"});
  for (size_t i = 0; i < result.rounds.size(); ++i) {
    for (const RoundEvent& event : EventsOfRound(result.rounds[i])) {
      std::vector<Cell> row;
      row.emplace_back(i + 1);
      row.emplace_back(InMs(event.at_ns - result.began_ns));
      row.emplace_back(event.text.c_str());
      table.Add(std::move(row));
    }
  }
  return table;
}

std::vector<MajorityFinding> MajorityFindings(const FailoverResult& result) {
  const MajorityTotals totals = MajorityTotalsOf(result);
  std::vector<MajorityFinding> findings;
  if (totals.rounds == 0) {
    findings.push_back({"Not verified: no round was completed.", Colour::kWarning});
  } else {
    findings.push_back(ReadOnlyFinding(totals));
    findings.push_back(RejectionFinding(totals, result.sees_rejections));
    findings.push_back(SurvivorFinding(totals));
  }
  if (!result.is_verified) return findings;
  if (result.counts.vanished == 0) {
    findings.push_back({"Every record that was read is still in the log.", Colour::kGood});
  } else {
    findings.push_back({fmt::format("{} disappeared from the log after being read.",
                                    Counted(static_cast<size_t>(result.counts.vanished), "record")),
                        Colour::kBad});
  }
  return findings;
}

}  // namespace garam::cli
