#include "cli/garam/move_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "cli/garam/hints.h"
#include "common/status.h"

namespace garam::cli {
namespace {

bool Has(const std::vector<int32_t>& replicas, int32_t broker) {
  return std::find(replicas.begin(), replicas.end(), broker) != replicas.end();
}

class Planner {
 public:
  Planner(std::vector<Placement>& placements, const MoveGoal& goal)
      : placements_(placements), goal_(goal) {
    for (const auto& [broker, target] : goal.brokers)
      replica_counts_[broker] = leader_counts_[broker] = 0;
    for (const Placement& placement : placements) Count(placement, 1);
  }

  // Removes the replicas from brokers outside the goal, and adjusts their number to the goal's.
  absl::Status Fit(Placement& placement) {
    const size_t wanted = goal_.replicas == 0 ? placement.replicas.size() : goal_.replicas;
    Count(placement, -1);
    const int32_t first = placement.replicas.empty() ? -1 : placement.replicas.front();
    std::erase_if(placement.replicas, [&](int32_t each) { return !goal_.brokers.contains(each); });
    while (placement.replicas.size() > wanted) {
      // Keep the first replica: it is the preferred leader.
      placement.replicas.erase(std::max_element(
          placement.replicas.begin() + 1, placement.replicas.end(),
          [&](int32_t a, int32_t b) { return replica_counts_[a] < replica_counts_[b]; }));
    }
    while (placement.replicas.size() < wanted) {
      const int32_t new_broker = ChooseNewBroker(placement.replicas);
      if (new_broker < 0) return TooFewBrokers(placement, wanted);
      placement.replicas.push_back(new_broker);
    }
    if (placement.replicas.front() != first) ChoosePreferredLeader(placement);
    Count(placement, 1);
    return absl::OkStatus();
  }

  // Moves replicas from more loaded to less loaded brokers. Returns false if none moved.
  bool EvenOutReplicas() {
    return EvenOut(replica_counts_,
                   [this](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
                     std::vector<int32_t> moved;
                     if (!Has(replicas, from) || Has(replicas, to)) return moved;
                     moved = replicas;
                     std::replace(moved.begin(), moved.end(), from, to);
                     if (RacksOf(moved) < RacksOf(replicas)) moved.clear();
                     return moved;
                   });
  }

  // Balances the preferred leaders by reordering replicas. Returns false if none changed.
  bool EvenOutLeaders() {
    return EvenOut(leader_counts_,
                   [](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
                     std::vector<int32_t> moved;
                     if (replicas.front() != from || !Has(replicas, to)) return moved;
                     moved = replicas;
                     std::iter_swap(moved.begin(), std::find(moved.begin(), moved.end(), to));
                     return moved;
                   });
  }

 private:
  using Counts = std::map<int32_t, int64_t>;
  // The index of the next placement to try, for each pair of source and destination brokers.
  using Cursors = std::map<std::pair<int32_t, int32_t>, size_t>;

  void Count(const Placement& placement, int64_t by) {
    for (const int32_t broker : placement.replicas) replica_counts_[broker] += by;
    if (!placement.replicas.empty()) leader_counts_[placement.replicas.front()] += by;
  }

  static absl::Status TooFewBrokers(const Placement& placement, size_t wanted) {
    return ErrorWithHint(
        fmt::format("partition {} of topic {} needs {} brokers, but fewer are available",
                    placement.partition, placement.topic, wanted),
        "Start or specify more brokers, or lower the replication factor: `garam cluster reassign "
        "--replicas COUNT`.");
  }

  size_t RacksOf(const std::vector<int32_t>& replicas) const {
    std::set<std::string_view> racks;
    for (const int32_t broker : replicas) {
      const auto known = goal_.brokers.find(broker);
      if (known != goal_.brokers.end()) racks.insert(known->second.rack);
    }
    return racks.size();
  }

  // Prefers a rack without a replica, then the least loaded broker. -1 if no broker qualifies.
  int32_t ChooseNewBroker(const std::vector<int32_t>& replicas) {
    std::vector<std::tuple<int64_t, int64_t, int32_t>> choice;
    for (const auto& [broker, target] : goal_.brokers) {
      if (!target.is_up || Has(replicas, broker)) continue;
      std::vector<int32_t> with = replicas;
      with.push_back(broker);
      choice.emplace_back(-static_cast<int64_t>(RacksOf(with)), replica_counts_[broker], broker);
    }
    const auto best = std::min_element(choice.begin(), choice.end());
    return best == choice.end() ? -1 : std::get<int32_t>(*best);
  }

  void ChoosePreferredLeader(Placement& placement) {
    std::iter_swap(placement.replicas.begin(),
                   std::min_element(placement.replicas.begin(), placement.replicas.end(),
                                    [&](int32_t a, int32_t b) {
                                      return leader_counts_[a] < leader_counts_[b];
                                    }));
  }

  // One pass, which tries each placement once for each pair of brokers. False if nothing moved.
  template <class Shift>
  bool EvenOut(const Counts& counts, Shift shift) {
    Cursors cursors;
    bool has_moved = false;
    while (MoveOne(counts, shift, cursors)) has_moved = true;
    return has_moved;
  }

  // `shift(replicas, from, to)` returns the replicas after one unit of `counts` has moved between
  // the two brokers, or an empty list if that move is impossible.
  template <class Shift>
  bool MoveOne(const Counts& counts, Shift shift, Cursors& cursors) {
    std::vector<std::pair<int64_t, int32_t>> order;
    for (const auto& [broker, target] : goal_.brokers) {
      if (target.is_up) order.emplace_back(counts.at(broker), broker);
    }
    std::sort(order.begin(), order.end());
    for (auto most = order.rbegin(); most != order.rend(); ++most) {
      for (const auto& least : order) {
        if (most->first - least.first < 2) break;
        size_t& next = cursors[{most->second, least.second}];
        while (next < placements_.size()) {
          Placement& placement = placements_[next++];
          if (!placement.may_move) continue;
          std::vector<int32_t> moved = shift(placement.replicas, most->second, least.second);
          if (moved.empty()) continue;
          Count(placement, -1);
          placement.replicas = std::move(moved);
          Count(placement, 1);
          return true;
        }
      }
    }
    return false;
  }

  std::vector<Placement>& placements_;
  const MoveGoal& goal_;
  Counts replica_counts_;
  Counts leader_counts_;
};

}  // namespace

absl::StatusOr<std::vector<Placement>> PlanMoves(std::vector<Placement> placements,
                                                 const MoveGoal& goal) {
  // A partition for which the broker lists no replica has nothing to move.
  std::erase_if(placements, [](const Placement& each) { return each.replicas.empty(); });
  const std::vector<Placement> before = placements;
  Planner planner(placements, goal);
  for (Placement& placement : placements) {
    if (placement.may_move) RETURN_IF_ERROR(planner.Fit(placement));
  }
  while (goal.is_even && planner.EvenOutReplicas()) {
  }
  while (goal.is_even && planner.EvenOutLeaders()) {
  }
  std::vector<Placement> moves;
  for (size_t i = 0; i < placements.size(); ++i) {
    if (placements[i] != before[i]) moves.push_back(std::move(placements[i]));
  }
  return moves;
}

}  // namespace garam::cli
