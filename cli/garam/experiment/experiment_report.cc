#include "cli/garam/experiment/experiment_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_replace.h"
#include "cli/garam/experiment/experiment_majority.h"
#include "cli/garam/experiment/experiment_page.h"

namespace garam::cli {
namespace {

namespace json = boost::json;
using async::InMs;
using async::kNsPerMs;
using experiment::FailoverResult;
using experiment::GapTracker;
using experiment::Ledger;
using experiment::Round;
using experiment::Traffic;

constexpr int64_t kNsPerUs = 1000;

json::value ElectedMs(int64_t elected_ns, const Round& round) {
  return elected_ns < 0 ? json::value() : json::value(InMs(elected_ns - round.killed_ns));
}

json::object RoundObject(const Round& round, size_t number, int64_t began_ns) {
  const GapTracker::Window writes = round.LongestGap(&Ledger::Gaps::acknowledged);
  return {{"round", number},
          {"broker", round.broker},
          {"led", round.led()},
          {"ended_ms", InMs(round.killed_ns - began_ns)},
          {"back_ms", InMs(round.restarted_ns - began_ns)},
          {"elected_ms", ElectedMs(round.elected_ns(), round)},
          {"write_gap_ms", InMs(writes.longest_ns)},
          {"write_gap_from_ms", InMs(writes.longest_from_ns - began_ns)},
          {"read_gap_ms", InMs(round.LongestGap(&Ledger::Gaps::read).longest_ns)},
          {"commit_gap_ms", InMs(round.commits.longest_ns)},
          {"in_sync_ms", InMs(round.in_sync_ns - round.restarted_ns)}};
}

// Counts records in fixed time steps.
class Counts {
 public:
  Counts(const FailoverResult& result, int64_t step_ns)
      : began_ns_(result.began_ns),
        step_ns_(step_ns),
        steps_(static_cast<size_t>((result.done_ns - result.began_ns) / step_ns) + 1) {}

  void Add(const std::vector<Ledger::Mark>& marks) {
    for (const Ledger::Mark& mark : marks) {
      const int64_t step = std::max<int64_t>(0, (mark.at_ns - began_ns_) / step_ns_);
      if (static_cast<size_t>(step) < steps_.size()) {
        steps_[static_cast<size_t>(step)] += mark.records;
      }
    }
  }
  const std::vector<int64_t>& steps() const { return steps_; }

 private:
  const int64_t began_ns_;
  const int64_t step_ns_;
  std::vector<int64_t> steps_;
};

json::object TimelineObject(const FailoverResult& result) {
  // A chart has about this many pixels across.
  constexpr int64_t kStepsMax = 1000;
  const int64_t length_ns = result.done_ns - result.began_ns;
  const int64_t step_ms = std::max<int64_t>(100, InMs(length_ns) / kStepsMax);
  Counts written(result, step_ms * kNsPerMs);
  Counts read(result, step_ms * kNsPerMs);
  Counts rejected(result, step_ms * kNsPerMs);
  for (const Traffic::Partition& partition : result.partitions) {
    written.Add(partition.ledger.acknowledged());
    read.Add(partition.ledger.read());
    rejected.Add(partition.ledger.rejected());
  }
  json::array unread;
  int64_t lag = 0;
  for (size_t i = 0; i < written.steps().size(); ++i) {
    lag += written.steps()[i] - read.steps()[i];
    unread.push_back(std::max<int64_t>(0, lag));
  }
  json::object timeline{{"step_ms", step_ms},
                        {"written", json::array(written.steps().begin(), written.steps().end())},
                        {"read", json::array(read.steps().begin(), read.steps().end())},
                        {"unread", std::move(unread)}};
  if (result.brokers_down > 1 && result.sees_rejections) {
    timeline["rejected"] = json::array(rejected.steps().begin(), rejected.steps().end());
  }
  return timeline;
}

json::array PartitionsOf(const FailoverResult& result) {
  json::array partitions;
  for (const Traffic::Partition& partition : result.partitions) {
    json::array changes;
    for (const Traffic::Change& change : partition.changes) {
      if (change.at_ns > result.done_ns) break;
      changes.push_back(json::array{std::max<int64_t>(0, InMs(change.at_ns - result.began_ns)),
                                    change.leader, change.isr.size()});
    }
    partitions.push_back(json::object{{"changes", std::move(changes)}});
  }
  return partitions;
}

// The times of the marks within [from, to], in microseconds since `zero`.
json::array MarksWithin(const std::vector<Ledger::Mark>& marks, int64_t from, int64_t to,
                        int64_t zero) {
  json::array times;
  for (const Ledger::Mark& mark : marks) {
    if (mark.at_ns >= from && mark.at_ns <= to) times.push_back((mark.at_ns - zero) / kNsPerUs);
  }
  return times;
}

int32_t LeaderAt(const Traffic::Partition& partition, int64_t at_ns) {
  int32_t leader = -1;
  for (const Traffic::Change& change : partition.changes) {
    if (change.at_ns <= at_ns) leader = change.leader;
  }
  return leader;
}

// Every response around the kill in the round with the longest write stall.
json::value WorstRound(const FailoverResult& result) {
  if (result.rounds.empty()) return {};
  const auto gap_of = [](const Round& round) {
    return round.LongestGap(&Ledger::Gaps::acknowledged);
  };
  const auto worst = std::max_element(
      result.rounds.begin(), result.rounds.end(),
      [&](const Round& a, const Round& b) { return gap_of(a).longest_ns < gap_of(b).longest_ns; });
  const int64_t zero = worst->killed_ns;
  const GapTracker::Window longest = gap_of(*worst);
  // Cover the whole stall, which may have occurred as late as the broker's restart.
  // With a hung disk, the elections may come after it.
  const int64_t span =
      std::max({80 * kNsPerMs, longest.longest_from_ns - zero + 2 * longest.longest_ns,
                (worst->elected_ns() - zero) / 4 * 5});
  const int64_t from = zero - span / 4;
  const int64_t to = zero + span;
  json::array partitions;
  for (size_t i = 0; i < worst->partitions.size(); ++i) {
    const Round::Partition& partition = worst->partitions[i];
    const Traffic::Partition& history = result.partitions[i];
    const GapTracker::Window& gap = partition.gaps.acknowledged;
    partitions.push_back(json::object{
        {"partition", i},
        {"was_led", partition.was_led},
        {"gap_from_ms", static_cast<double>(gap.longest_from_ns - zero) / kNsPerMs},
        {"gap_ms", InMs(gap.longest_ns)},
        {"elected_ms", ElectedMs(partition.elected_ns, *worst)},
        {"leader", LeaderAt(history, partition.elected_ns)},
        {"acknowledged_us", MarksWithin(history.ledger.acknowledged(), from, to, zero)},
        {"read_us", MarksWithin(history.ledger.read(), from, to, zero)}});
  }
  return json::object{{"round", worst - result.rounds.begin() + 1},
                      {"from_ms", InMs(from - zero)},
                      {"to_ms", InMs(to - zero)},
                      {"partitions", std::move(partitions)}};
}

}  // namespace

json::object ReportOf(const FailoverResult& result, const ExperimentSetup& setup) {
  const experiment::RecordCounts& counts = result.counts;
  json::array rounds;
  for (const Round& round : result.rounds) {
    rounds.push_back(RoundObject(round, rounds.size() + 1, result.began_ns));
  }
  const bool is_complete = result.status.ok();
  json::object report{
      {"experiment", "failover"},
      {"cluster", setup.cluster},
      {"date", setup.date},
      {"topic", setup.topic},
      {"fault", setup.fault},
      {"signal",
       result.fault == experiment::Fault::kSignal ? json::value(setup.signal) : json::value()},
      {"acks", setup.acks},
      {"client", setup.client},
      {"rate", setup.records_per_s},
      {"replicas", setup.replicas},
      {"records",
       {{"acknowledged", counts.acknowledged},
        {"lost", counts.lost},
        {"duplicated", counts.duplicated},
        {"reordered", counts.reordered}}},
      {"verified", result.is_verified},
      {"trouble", is_complete ? json::value() : json::value(std::string(result.status.message()))},
      {"done_ms", InMs(result.done_ns - result.began_ns)},
      {"rounds", std::move(rounds)},
      {"worst", WorstRound(result)},
      {"partitions", PartitionsOf(result)},
      {"timeline", TimelineObject(result)}};
  if (result.brokers_down > 1) AddMajorityLosses(result, report);
  return report;
}

Table RoundsTable(const FailoverResult& result) {
  // The table's column name, and the report's field name.
  constexpr std::pair<std::string_view, std::string_view> kColumns[] = {
      {"round", "round"},
      {"broker", "broker"},
      {"led", "led"},
      {"elected_ms", "elected_ms"},
      {"writes_ms", "write_gap_ms"},
      {"reads_ms", "read_gap_ms"},
      {"commits_ms", "commit_gap_ms"},
      {"in_sync_ms", "in_sync_ms"},
  };
  std::vector<std::string> headings;
  for (const auto& [heading, name] : kColumns) headings.emplace_back(heading);
  Table table(headings);
  for (size_t i = 0; i < result.rounds.size(); ++i) {
    const json::object round = RoundObject(result.rounds[i], i + 1, result.began_ns);
    std::vector<Cell> row;
    for (const auto& [heading, name] : kColumns) row.emplace_back(round.at(name));
    table.Add(std::move(row));
  }
  return table;
}

std::string WriteStallsText(const FailoverResult& result) {
  std::vector<int64_t> stalls_ms;
  for (const Round& round : result.rounds) {
    stalls_ms.push_back(InMs(round.LongestGap(&Ledger::Gaps::acknowledged).longest_ns));
  }
  std::ranges::sort(stalls_ms);
  return fmt::format("Write stall in {}: median {} ms, worst {} ms",
                     Counted(stalls_ms.size(), "round"), stalls_ms[(stalls_ms.size() - 1) / 2],
                     stalls_ms.back());
}

std::string RecordCountsText(const experiment::RecordCounts& counts) {
  return fmt::format("{} acknowledged: {} lost, {} duplicated, {} out of order",
                     Counted(static_cast<size_t>(counts.acknowledged), "record"), counts.lost,
                     counts.duplicated, counts.reordered);
}

std::string ExperimentPage(const json::array& reports) {
  // Only "</script" and "<!--" are special inside a script element, so escaping "<" is enough.
  const std::string data = absl::StrReplaceAll(boost::json::serialize(reports), {{"<", "\\u003c"}});
  return absl::StrReplaceAll(kExperimentPage, {{"{{runs}}", data}});
}

}  // namespace garam::cli
