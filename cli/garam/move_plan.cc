#include "cli/garam/move_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "cli/garam/advice.h"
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
    for (const auto& [broker, home] : goal.brokers) load_[broker] = led_[broker] = 0;
    for (const Placement& placement : placements) Count(placement, 1);
  }

  // Replicas go off the brokers that may have none, and there are as many as there are to be.
  absl::Status Fit(Placement& placement) {
    const size_t wanted = goal_.replicas == 0 ? placement.replicas.size() : goal_.replicas;
    Count(placement, -1);
    const int32_t first = placement.replicas.empty() ? -1 : placement.replicas.front();
    std::erase_if(placement.replicas, [&](int32_t each) { return !goal_.brokers.contains(each); });
    while (placement.replicas.size() > wanted) {
      // Never the first: it leads.
      placement.replicas.erase(
          std::max_element(placement.replicas.begin() + 1, placement.replicas.end(),
                           [&](int32_t a, int32_t b) { return load_[a] < load_[b]; }));
    }
    while (placement.replicas.size() < wanted) {
      const int32_t newcomer = Newcomer(placement.replicas);
      if (newcomer < 0) return TooFew(placement, wanted);
      placement.replicas.push_back(newcomer);
    }
    if (placement.replicas.front() != first) LeadWhoLeadsLeast(placement);
    Count(placement, 1);
    return absl::OkStatus();
  }

  // Moves replicas from the brokers with most to those with less; false when nothing is to gain.
  bool EvenOutReplicas() {
    return EvenOut(load_, [this](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
      std::vector<int32_t> moved;
      if (!Has(replicas, from) || Has(replicas, to)) return moved;
      moved = replicas;
      std::replace(moved.begin(), moved.end(), from, to);
      if (RacksOf(moved) < RacksOf(replicas)) moved.clear();
      return moved;
    });
  }

  // The same for leaderships, among the replicas that there are.
  bool EvenOutLeaders() {
    return EvenOut(led_, [](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
      std::vector<int32_t> moved;
      if (replicas.front() != from || !Has(replicas, to)) return moved;
      moved = replicas;
      std::iter_swap(moved.begin(), std::find(moved.begin(), moved.end(), to));
      return moved;
    });
  }

 private:
  using Counts = std::map<int32_t, int64_t>;
  // The next placement to look at, by the broker that gives and the broker that takes.
  using Cursors = std::map<std::pair<int32_t, int32_t>, size_t>;

  void Count(const Placement& placement, int64_t by) {
    for (const int32_t broker : placement.replicas) load_[broker] += by;
    if (!placement.replicas.empty()) led_[placement.replicas.front()] += by;
  }

  static absl::Status TooFew(const Placement& placement, size_t wanted) {
    return Refuse(
        fmt::format("partition {} of topic {} needs {} brokers, and there are not so many",
                    placement.partition, placement.topic, wanted),
        "Start or name more brokers, or ask for fewer replicas: `garam cluster reassign "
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

  // -1 where there is none.
  int32_t Newcomer(const std::vector<int32_t>& replicas) {
    std::vector<std::tuple<int64_t, int64_t, int32_t>> choice;
    for (const auto& [broker, home] : goal_.brokers) {
      if (!home.is_up || Has(replicas, broker)) continue;
      std::vector<int32_t> with = replicas;
      with.push_back(broker);
      choice.emplace_back(-static_cast<int64_t>(RacksOf(with)), load_[broker], broker);
    }
    const auto best = std::min_element(choice.begin(), choice.end());
    return best == choice.end() ? -1 : std::get<int32_t>(*best);
  }

  void LeadWhoLeadsLeast(Placement& placement) {
    std::iter_swap(placement.replicas.begin(),
                   std::min_element(placement.replicas.begin(), placement.replicas.end(),
                                    [&](int32_t a, int32_t b) { return led_[a] < led_[b]; }));
  }

  // One pass, in which each pair of brokers looks at each placement once. False if nothing moved.
  template <class Shift>
  bool EvenOut(const Counts& counts, Shift shift) {
    Cursors cursors;
    bool has_moved = false;
    while (MoveOne(counts, shift, cursors)) has_moved = true;
    return has_moved;
  }

  // `shift` says what replicas become when one of what `counts` has goes from a broker to another;
  // empty where that cannot be.
  template <class Shift>
  bool MoveOne(const Counts& counts, Shift shift, Cursors& cursors) {
    std::vector<std::pair<int64_t, int32_t>> order;
    for (const auto& [broker, home] : goal_.brokers) {
      if (home.is_up) order.emplace_back(counts.at(broker), broker);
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
  Counts load_;
  Counts led_;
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
