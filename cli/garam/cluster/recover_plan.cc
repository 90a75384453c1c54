#include "cli/garam/cluster/recover_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/garam/table.h"

namespace garam::cli {
namespace {

using PlannedPartition = RecoveryPlan::RecoveredPartition;

constexpr size_t kPlanRowsMax = 20;

// How much of a partition's acknowledged records may be missing afterwards, from most to least.
enum RecordLoss : size_t { kLossAll, kLossPossible, kLossUnlikely, kLossNone };
constexpr std::array<const char*, 4> kLossNames = {"all", "possible", "unlikely", "none"};
constexpr std::array<Colour, 4> kLossColours = {Colour::kBad, Colour::kWarning, Colour::kNone,
                                                Colour::kNone};
using LossCounts = std::array<size_t, 4>;  // Partitions, by RecordLoss.

RecordLoss LossOf(const PlannedPartition& partition) {
  if (partition.has_leader) return kLossNone;
  if (partition.survivor < 0) return kLossAll;
  return partition.was_leader ? kLossUnlikely : kLossPossible;
}

Table PlannedPartitionTable(const std::vector<const PlannedPartition*>& partitions) {
  Table table({"topic", "partition", "survivor", "end_offset", "loss"});
  for (const PlannedPartition* const each : partitions) {
    const RecordLoss loss = LossOf(*each);
    const bool is_kept = loss == kLossPossible || loss == kLossUnlikely;
    const boost::json::value none;
    table.Add({each->topic, each->partition_index,
               is_kept ? boost::json::value(each->survivor) : none,
               is_kept ? boost::json::value(each->end_offset) : none,
               Cell(kLossNames[loss], kLossColours[loss])});
  }
  return table;
}

std::string OmittedRows(size_t rows, std::string_view what) {
  if (rows <= kPlanRowsMax) return "";
  return fmt::format("... and {}; --json lists all.\n",
                     Counted(rows - kPlanRowsMax, fmt::format("more {}", what)));
}

// The partitions of internal topics are left to the table of topics.
std::string PlannedPartitionsText(const RecoveryPlan& plan, const Terminal& terminal) {
  std::vector<const PlannedPartition*> shown;
  for (const PlannedPartition& each : plan.partitions) {
    const bool is_internal =
        each.topic == "__consumer_offsets" || each.topic == "__transaction_state";
    if (!each.has_leader && !is_internal) shown.push_back(&each);
  }
  if (shown.empty()) return "";
  std::ranges::stable_sort(shown, {}, [](const PlannedPartition* each) { return LossOf(*each); });
  const std::string omitted = OmittedRows(shown.size(), "partition");
  shown.resize(std::min(shown.size(), kPlanRowsMax));
  return "\n" + PlannedPartitionTable(shown).Text(terminal) + omitted;
}

std::string PlannedTopicsText(const RecoveryPlan& plan, const Terminal& terminal) {
  std::map<std::string, LossCounts> by_name;
  for (const PlannedPartition& each : plan.partitions) ++by_name[each.topic][LossOf(each)];
  if (by_name.empty()) return "";
  std::vector<std::pair<std::string, LossCounts>> topics(by_name.begin(), by_name.end());
  std::ranges::stable_sort(topics,
                           [](const auto& a, const auto& b) { return a.second > b.second; });
  topics.resize(std::min(topics.size(), kPlanRowsMax));
  Table table({"topic", "no_loss", "loss_unlikely", "loss_possible", "no_survivor"});
  for (const auto& [name, counts] : topics) {
    table.Add(
        {name, counts[kLossNone], counts[kLossUnlikely], counts[kLossPossible], counts[kLossAll]});
  }
  return "\n" + table.Text(terminal) + OmittedRows(by_name.size(), "topic");
}

// Brokers end transactions by themselves, so the command cannot list the affected ones.
std::vector<std::string> TransactionWarnings(const RecoveryPlan& plan) {
  if (std::ranges::all_of(plan.partitions, &PlannedPartition::has_leader)) return {};
  return {
      "Unfinished transactions may be aborted, and transactional producers may need a restart.",
      "An acknowledged commit may be aborted in a partition that lacks its marker, even below the "
      "end offset. This mainly affects clients without transaction.version 2.",
      "Abort open transactions, or restart their producers: a coordinator that restarts may commit "
      "them without their lost records."};
}

std::string PlanConsequences(const RecoveryPlan& plan, bool allow_empty) {
  LossCounts counts{};
  for (const PlannedPartition& each : plan.partitions) ++counts[LossOf(each)];
  std::string text = "\n";
  const auto add = [&](RecordLoss loss, std::string_view heading, std::string_view explanation) {
    if (counts[loss] == 0) return;
    text += fmt::format("{} ({}): {}\n", heading, Counted(counts[loss], "partition"), explanation);
  };
  add(kLossNone, "No loss", "there is a leader, and only the lost replicas are removed.");
  add(kLossUnlikely, "Loss unlikely", "the survivor was the last leader that it knows of.");
  add(kLossPossible, "Loss possible",
      "the survivor was a follower, and may lack the last acknowledged records.");
  add(kLossAll, "No survivor",
      allow_empty ? "all records are lost. These partitions start again, empty."
                  : "these partitions stay offline. --allow-empty starts them again, empty.");
  if (counts[kLossAll] > 0) {
    text +=
        "Brokers may still have some of their records in directories *.damaged or *.moved_*.\n"
        "If a broker has logged that it cannot open one, remove the cause and restart it first.\n"
        "Copy a tiered topic with `garam restore STORE --topic T --rename T=NEW` before you use "
        "--allow-empty. Afterwards, its old objects cannot be restored, and expire.\n";
  }
  for (const std::string& warning : TransactionWarnings(plan)) text += warning + "\n";
  if (!plan.fenced_brokers.empty()) {
    text +=
        "The replication factor drops until brokers are added, and with it the effective "
        "min.insync.replicas.\n";
  }
  return text +
         "A recovery raises the cluster level to at least 6, which rules out a rollback to release "
         "0.1.0.\n";
}

}  // namespace

bool IsEmptyPlan(const RecoveryPlan& plan) {
  return plan.fenced_brokers.empty() && plan.partitions.empty();
}

std::string RecoveryPlanText(const RecoveryPlan& plan, bool allow_empty, const Terminal& terminal) {
  if (IsEmptyPlan(plan)) return "Every partition has a leader, and there is no broker to fence.\n";
  std::string text;
  if (!plan.fenced_brokers.empty()) {
    text += fmt::format("Brokers to fence: {}. They can join again only as new, empty brokers.\n",
                        fmt::join(plan.fenced_brokers, ", "));
  }
  if (plan.metadata_survivor >= 0) {
    text += fmt::format(
        "There is no controller. The metadata continues from node {}, and may lack the last "
        "changes.\n",
        plan.metadata_survivor);
  }
  text += PlannedTopicsText(plan, terminal) + PlannedPartitionsText(plan, terminal) +
          PlanConsequences(plan, allow_empty);
  return text.substr(text.find_first_not_of('\n'));
}

boost::json::object RecoveryPlanJson(const RecoveryPlan& plan) {
  std::vector<const PlannedPartition*> all;
  all.reserve(plan.partitions.size());
  for (const PlannedPartition& each : plan.partitions) all.push_back(&each);
  boost::json::object json;
  json["fenced_brokers"] = ListOf(plan.fenced_brokers);
  json["metadata_survivor"] = nullptr;
  if (plan.metadata_survivor >= 0) json["metadata_survivor"] = plan.metadata_survivor;
  json["partitions"] = PlannedPartitionTable(all).Json();
  const std::vector<std::string> warnings = TransactionWarnings(plan);
  json["warnings"] = boost::json::array(warnings.begin(), warnings.end());
  return json;
}

}  // namespace garam::cli
