#include "client/admin/move_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

#include "client/admin/byte_balance.h"
#include "client/core/hint.h"
#include "common/status.h"

namespace garam::admin {
namespace {

constexpr int64_t kSmallBytes = 1 << 20;
constexpr int64_t kSmallSharePercent = 2;

// The size from which a partition is balanced by bytes. Partitions are small below kSmallBytes, and
// also if together they hold at most kSmallSharePercent of one broker's share. The result does not
// depend on where the replicas are, so a second plan classifies the partitions like the first.
int64_t LargeBytesMin(const std::vector<Placement>& placements, const MoveGoal& goal) {
  std::vector<int64_t> sizes;
  sizes.reserve(placements.size());
  int64_t total = 0;
  for (const Placement& placement : placements) total += sizes.emplace_back(placement.bytes);
  std::ranges::sort(sizes);
  int64_t left = total / std::max<int64_t>(1, std::ssize(goal.brokers)) / 100 * kSmallSharePercent;
  for (const int64_t bytes : sizes) {
    left -= bytes;
    if (left < 0) return std::max(bytes, kSmallBytes);
  }
  return kSmallBytes;
}

class Planner {
 public:
  Planner(std::vector<Placement>& placements, const MoveGoal& goal)
      : placements_(placements), goal_(goal), large_bytes_min_(LargeBytesMin(placements, goal)) {
    for (const auto& [broker, target] : goal.brokers)
      replica_counts_[broker] = leader_counts_[broker] = 0;
    for (Placement& placement : placements) {
      Count(placement, 1);
      if (!placement.may_move) continue;
      movable_.push_back(&placement);
      if (!IsLarge(placement)) movable_small_.push_back(&placement);
    }
  }

  int64_t steps() const { return steps_; }

  // Removes the replicas from brokers outside the goal, and adjusts their number to the goal's.
  absl::Status FitAll() {
    // The largest first, so that smaller partitions make up for the differences that they leave.
    Selection order = movable_;
    std::ranges::stable_sort(order, std::greater(), [this](const Placement* placement) {
      return IsLarge(*placement) ? placement->bytes : 0;
    });
    for (Placement* const placement : order) RETURN_IF_ERROR(Fit(*placement));
    return absl::OkStatus();
  }

  // Moves replicas of large partitions from brokers with more bytes to brokers with fewer.
  void EvenOutBytes() {
    std::vector<SizedPartition> large;
    for (Placement& each : placements_) {
      if (IsLarge(each)) large.push_back({&each.replicas, each.bytes, each.may_move});
    }
    std::vector<int32_t> brokers;
    for (const auto& [broker, target] : goal_.brokers) {
      if (target.is_up) brokers.push_back(broker);
    }
    for (const Placement& placement : placements_) Count(placement, -1);
    BalanceBytes(std::move(large), brokers,
                 [this](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
                   ++steps_;
                   return CanMove(replicas, from, to);
                 });
    for (const Placement& placement : placements_) Count(placement, 1);
  }

  // Moves replicas of small partitions from brokers with more replicas to brokers with fewer.
  // Returns false if none moved.
  bool EvenOutReplicas() {
    return EvenOut(movable_small_, replica_counts_,
                   [this](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
                     std::vector<int32_t> moved;
                     if (!CanMove(replicas, from, to)) return moved;
                     moved = replicas;
                     std::replace(moved.begin(), moved.end(), from, to);
                     return moved;
                   });
  }

  // Balances the preferred leaders by reordering replicas. Returns false if none changed.
  bool EvenOutLeaders() {
    return EvenOut(movable_, leader_counts_,
                   [](const std::vector<int32_t>& replicas, int32_t from, int32_t to) {
                     std::vector<int32_t> moved;
                     if (replicas.front() != from || !std::ranges::contains(replicas, to))
                       return moved;
                     moved = replicas;
                     std::iter_swap(moved.begin(), std::find(moved.begin(), moved.end(), to));
                     return moved;
                   });
  }

 private:
  using Counts = std::map<int32_t, int64_t>;
  using Selection = std::vector<Placement*>;
  // The index of the next placement to try, for each pair of source and destination brokers.
  using Cursors = std::map<std::pair<int32_t, int32_t>, size_t>;

  absl::Status Fit(Placement& placement) {
    const size_t wanted = goal_.replicas == 0 ? placement.replicas.size() : goal_.replicas;
    Count(placement, -1);
    const int32_t first = placement.replicas.empty() ? -1 : placement.replicas.front();
    std::erase_if(placement.replicas, [&](int32_t each) { return !goal_.brokers.contains(each); });
    while (placement.replicas.size() > wanted) RemoveReplica(placement);
    while (placement.replicas.size() < wanted) {
      const int32_t new_broker = ChooseNewBroker(placement);
      if (new_broker < 0) return TooFewBrokers(placement, wanted);
      placement.replicas.push_back(new_broker);
    }
    if (placement.replicas.front() != first) ChoosePreferredLeader(placement);
    Count(placement, 1);
    return absl::OkStatus();
  }

  bool IsLarge(const Placement& placement) const { return placement.bytes >= large_bytes_min_; }

  // The measure of load that decides where a replica of this partition goes.
  int64_t LoadFor(const Placement& placement, int32_t broker) {
    return IsLarge(placement) ? large_bytes_[broker] : replica_counts_[broker];
  }

  void Count(const Placement& placement, int64_t by) {
    for (const int32_t broker : placement.replicas) {
      replica_counts_[broker] += by;
      if (IsLarge(placement)) large_bytes_[broker] += by * placement.bytes;
    }
    if (!placement.replicas.empty()) leader_counts_[placement.replicas.front()] += by;
  }

  static absl::Status TooFewBrokers(const Placement& placement, size_t wanted) {
    return client::ErrorWithHint(
        fmt::format("partition {} of topic {} needs {} brokers, but fewer are available",
                    placement.partition, placement.topic, wanted),
        "Start or specify more brokers, or lower the replication factor: `garam cluster reassign "
        "--replicas COUNT`.");
  }

  // Whether a replica other than `except` is in the rack of `broker`. All must be in the goal.
  bool IsRackUsed(const std::vector<int32_t>& replicas, int32_t except, int32_t broker) const {
    const std::string& rack = goal_.brokers.at(broker).rack;
    return std::ranges::any_of(replicas, [&](int32_t each) {
      return each != except && goal_.brokers.at(each).rack == rack;
    });
  }

  // A move must not reduce the number of racks that have a replica.
  bool CanMove(const std::vector<int32_t>& replicas, int32_t from, int32_t to) const {
    return std::ranges::contains(replicas, from) && !std::ranges::contains(replicas, to) &&
           (IsRackUsed(replicas, from, from) || !IsRackUsed(replicas, from, to));
  }

  // Prefers a replica that shares its rack, then the most loaded broker. Keeps the first replica:
  // it is the preferred leader.
  void RemoveReplica(Placement& placement) {
    std::vector<int32_t>& replicas = placement.replicas;
    replicas.erase(
        std::ranges::max_element(replicas.begin() + 1, replicas.end(), {}, [&](int32_t broker) {
          return std::pair(IsRackUsed(replicas, broker, broker), LoadFor(placement, broker));
        }));
  }

  // Prefers a rack without a replica, then the least loaded broker. -1 if no broker qualifies.
  int32_t ChooseNewBroker(const Placement& placement) {
    const std::vector<int32_t>& replicas = placement.replicas;
    std::vector<std::tuple<bool, int64_t, int32_t>> choice;
    for (const auto& [broker, target] : goal_.brokers) {
      if (!target.is_up || std::ranges::contains(replicas, broker)) continue;
      choice.emplace_back(IsRackUsed(replicas, broker, broker), LoadFor(placement, broker), broker);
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
  bool EvenOut(const Selection& selection, const Counts& counts, Shift shift) {
    Cursors cursors;
    bool has_moved = false;
    while (MoveOne(selection, counts, shift, cursors)) has_moved = true;
    return has_moved;
  }

  // `shift(replicas, from, to)` returns the replicas after one unit of `counts` has moved between
  // the two brokers, or an empty list if that move is impossible.
  template <class Shift>
  bool MoveOne(const Selection& selection, const Counts& counts, Shift shift, Cursors& cursors) {
    std::vector<std::pair<int64_t, int32_t>> order;
    for (const auto& [broker, target] : goal_.brokers) {
      if (target.is_up) order.emplace_back(counts.at(broker), broker);
    }
    std::sort(order.begin(), order.end());
    for (auto most = order.rbegin(); most != order.rend(); ++most) {
      for (const auto& least : order) {
        if (most->first - least.first < 2) break;
        size_t& next = cursors[{most->second, least.second}];
        while (next < selection.size()) {
          Placement& placement = *selection[next++];
          ++steps_;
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
  const int64_t large_bytes_min_;
  Selection movable_;
  Selection movable_small_;
  Counts large_bytes_;  // Without small partitions, so that their moves cause no others.
  Counts replica_counts_;
  Counts leader_counts_;
  int64_t steps_ = 0;
};

}  // namespace

absl::StatusOr<std::vector<Placement>> PlanMoves(std::vector<Placement> placements,
                                                 const MoveGoal& goal, int64_t* steps) {
  // A partition for which the broker lists no replica has nothing to move.
  std::erase_if(placements, [](const Placement& each) { return each.replicas.empty(); });
  const std::vector<Placement> before = placements;
  Planner planner(placements, goal);
  RETURN_IF_ERROR(planner.FitAll());
  if (goal.is_even) planner.EvenOutBytes();
  while (goal.is_even && planner.EvenOutReplicas()) {
  }
  while (goal.is_even && planner.EvenOutLeaders()) {
  }
  if (steps != nullptr) *steps = planner.steps();
  std::vector<Placement> moves;
  for (size_t i = 0; i < placements.size(); ++i) {
    if (placements[i] != before[i]) moves.push_back(std::move(placements[i]));
  }
  return moves;
}

}  // namespace garam::admin
