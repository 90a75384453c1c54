#include "client/admin/byte_balance.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/btree_set.h"

namespace garam::admin {
namespace {

// The differences between two brokers, relative to the fuller one, at which balancing starts and
// stops. They differ so that partitions can grow after a run without causing moves in the next.
constexpr int64_t kStartPercent = 5;
constexpr int64_t kStopPercent = 1;

// Every move reduces the sum of the squares of the brokers' bytes, so balancing ends.
class ByteBalancer {
 public:
  ByteBalancer(std::vector<SizedPartition> partitions, const std::vector<int32_t>& brokers,
               MoveRule allows)
      : partitions_(std::move(partitions)), allows_(allows) {
    std::ranges::stable_sort(partitions_, {}, &SizedPartition::bytes);
    for (const int32_t broker : brokers) loads_[broker].broker = broker;
    for (auto& [broker, load] : loads_) order_.push_back(&load);
  }

  void Run() {
    StartPass();
    if (!FindMove(kStartPercent)) return;
    while (MoveAll()) StartPass();
  }

 private:
  using Rank = uint32_t;  // An index into partitions_.
  using Ranks = absl::btree_set<Rank>;

  struct Load {
    int32_t broker = 0;
    int64_t bytes = 0;
    int64_t replicas = 0;
    std::vector<Rank> movable{};  // At the start of the pass.
    // The part of `movable` that may go to each other broker. An entry can be out of date.
    std::map<int32_t, Ranks> candidates{};
  };

  struct Move {
    Load* from;
    Load* to;
    Rank rank;
  };

  // A pass rejects a replica at most once for each destination. The next pass finds the moves that
  // this one has made possible.
  void StartPass() {
    for (auto& [broker, load] : loads_) load = {.broker = broker};
    int64_t total_bytes = 0;
    for (Rank rank = 0; rank < partitions_.size(); ++rank) {
      const SizedPartition& partition = partitions_[rank];
      for (const int32_t broker : *partition.replicas) {
        const auto found = loads_.find(broker);
        if (found == loads_.end()) continue;
        total_bytes += partition.bytes;
        found->second.bytes += partition.bytes;
        ++found->second.replicas;
        if (partition.may_move) found->second.movable.push_back(rank);
      }
    }
    mean_bytes_ = total_bytes / std::ssize(loads_);
  }

  // Returns false if nothing moved.
  bool MoveAll() {
    bool has_moved = false;
    while (const std::optional<Move> move = FindMove(kStopPercent)) {
      const SizedPartition& partition = partitions_[move->rank];
      std::ranges::replace(*partition.replicas, move->from->broker, move->to->broker);
      move->from->bytes -= partition.bytes;
      move->to->bytes += partition.bytes;
      --move->from->replicas;
      ++move->to->replicas;
      has_moved = true;
    }
    return has_moved;
  }

  // Tries the pairs of brokers that differ by more than `percent`, from the fullest source and the
  // emptiest destination on.
  std::optional<Move> FindMove(int64_t percent) {
    std::ranges::sort(order_, {},
                      [](const Load* load) { return std::pair(load->bytes, load->broker); });
    for (auto source = order_.rbegin(); source != order_.rend(); ++source) {
      Load* const from = *source;
      for (Load* const to : order_) {
        if (from->bytes - to->bytes <= from->bytes / 100 * percent) break;
        if (const std::optional<Rank> rank = Choose(*from, *to)) return Move{from, to, *rank};
      }
    }
    return std::nullopt;
  }

  std::optional<Rank> Choose(Load& from, const Load& to) {
    Ranks& candidates = Candidates(from, to.broker);
    const int64_t gap = from.bytes - to.bytes;
    // A larger replica would leave more than half of the gap, in the other direction.
    const int64_t bytes_max = gap - gap / 4;
    if (candidates.empty() || BytesOf(*candidates.begin()) > bytes_max) return std::nullopt;
    // Bytes that take a broker past the mean would need further moves to make up for them.
    const int64_t to_mean = std::min(from.bytes - mean_bytes_, mean_bytes_ - to.bytes);
    const int64_t bytes_fitting = to_mean > 0 ? to_mean : gap / 2;
    // Replicas of this size even out the replica counts together with the bytes.
    const int64_t bytes_wanted =
        std::min(bytes_fitting, gap / std::max<int64_t>(1, from.replicas - to.replicas));
    const auto wanted = static_cast<Rank>(
        std::ranges::lower_bound(partitions_, bytes_wanted, {}, &SizedPartition::bytes) -
        partitions_.begin());
    while (!candidates.empty()) {
      auto chosen = candidates.lower_bound(wanted);
      if (chosen != candidates.begin()) {
        // Take the next smaller replica if this one overshoots by more than that one falls short.
        const auto smaller = std::prev(chosen);
        const int64_t limit = std::min(bytes_max, 2 * bytes_fitting - BytesOf(*smaller) - 1);
        if (chosen == candidates.end() || BytesOf(*chosen) > limit) chosen = smaller;
      }
      if (BytesOf(*chosen) > bytes_max) break;
      if (allows_(*partitions_[*chosen].replicas, from.broker, to.broker)) return *chosen;
      candidates.erase(chosen);
    }
    return std::nullopt;
  }

  Ranks& Candidates(Load& from, int32_t to) {
    const auto [entry, is_new] = from.candidates.try_emplace(to);
    Ranks& ranks = entry->second;
    if (!is_new) return ranks;
    for (const Rank rank : from.movable) {
      if (allows_(*partitions_[rank].replicas, from.broker, to)) ranks.insert(ranks.end(), rank);
    }
    return ranks;
  }

  int64_t BytesOf(Rank rank) const { return partitions_[rank].bytes; }

  std::vector<SizedPartition> partitions_;  // The smallest first.
  const MoveRule allows_;
  std::map<int32_t, Load> loads_;
  std::vector<Load*> order_;
  int64_t mean_bytes_ = 0;
};

}  // namespace

void BalanceBytes(std::vector<SizedPartition> partitions, const std::vector<int32_t>& brokers,
                  MoveRule allows) {
  if (!brokers.empty()) ByteBalancer(std::move(partitions), brokers, allows).Run();
}

}  // namespace garam::admin
