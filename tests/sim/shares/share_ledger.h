// Records what happened to each offset of one share partition, and checks the invariants of share
// groups (docs/simulator.md). It sees every request and response at the broker, including those
// that the consumer has stopped waiting for. A violation fails the run. With recoveries, only the
// checks of ShareTruncationLedger apply.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/share_settings.h"
#include "broker/share/share_types.h"
#include "common/records/record_cursor.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/options.h"
#include "tests/sim/shares/share_truncation_ledger.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

// The records of an uncompressed batch, by offset. They refer to `batch`.
std::map<Offset, RecordFields> RecordsIn(std::string_view batch);

class ShareLedger {
 public:
  // A moment at a broker.
  struct Moment {
    Term epoch{};     // 0: the broker does not lead the partition.
    MonoTime now{};   // By the broker's clock, as the locks are.
    int history = 0;  // See HistoryOf.
  };
  struct Request {
    std::string member{};
    Moment began{};
    uint64_t number = 0;    // Requests and responses are numbered in their order.
    MonoTime held_until{};  // The member certainly holds all acknowledged records until then.
    MonoTime arrived_at{};  // For a fetch, by the world's clock.
    std::map<Offset, int16_t> delivery_counts{};  // Those of the records that the member holds.
  };
  struct Letter {
    Offset offset;
    int64_t delivery_count = 0;
    bool rejected = false;
    RecordFields record{};
  };

  // `may_have_lost_state`: whether the log of the group's coordinator has been recovered.
  ShareLedger(World& world, Oracle& oracle, const Options& options, RaftGroupId group,
              std::function<bool()> may_have_lost_state)
      : world_(world),
        oracle_(oracle),
        options_(options),
        group_(group),
        may_have_lost_state_(std::move(may_have_lost_state)) {}

  Request OnFetch(const std::string& member, Moment at);
  // The fetch has failed or was cancelled, so its deliveries must not count.
  void OnFetchAborted() { --unseen_fetches_; }
  void OnAcquired(const Request& fetch, Moment at, const AcquiredRecords& acquired);

  using Decisions = std::map<Offset, AcknowledgeType>;
  Request OnAcknowledge(const std::string& member, Moment at, const Decisions& decisions);
  void OnAcknowledged(const Request& request, Moment at, const Decisions& decisions,
                      const absl::Status& status);
  void OnSessionClosed(const std::string& member);
  // Only with a retry backoff.
  void OnDescribed(const WindowDescription& window);

  // The next state that was committed in __consumer_offsets.
  void OnStored(const ShareState& state);
  // The letter is committed in the dead-letter topic.
  void OnLetter(const Letter& letter);

  // The first offset that waits for its dead letter in the stored state.
  std::optional<Offset> WaitingLetter() const;
  // Whether the stored offsets refer to a log that a recovery has replaced.
  bool IsOutdated() const;
  // Whether the group has finished all offsets below `end`.
  bool IsDrained(Offset end) const;
  // Checks that each offset below `end` was finished for a valid reason.
  void CheckOutcomes(Offset end);

  const ShareState& stored() const { return stored_; }
  size_t accepted() const { return accepted_; }
  size_t letters() const { return letters_; }

 private:
  // The member certainly holds the record until then, unless it gives it up.
  struct Lock {
    std::string member{};
    uint64_t fetch = 0;
    MonoTime until{};
    int16_t delivery_count = 0;
  };
  struct Delivery {
    std::string member{};
    int16_t count = 0;
    Term epoch{};
    uint64_t number = 0;  // That of the response.
    // By the world's clock.
    MonoTime fetched_at{};      // The arrival of the fetch. No successor had loaded the state yet.
    MonoTime earliest_store{};  // The record is not stored as released before it.
    MonoTime earliest_end{};    // Its leader does not release the record before it.
  };
  struct Record {
    std::vector<Delivery> deliveries{};  // Only with a retry backoff.
    // By delivery count: the number of the first response that showed that delivery as released.
    std::map<int16_t, uint64_t> released_at{};
    std::map<Term, Lock> locks{};
    int16_t delivery_count = 0;  // The highest one in a response.
    int accepts = 0;             // Those that were sent and not refused.
    int rejects = 0;
    uint64_t finished_at = 0;  // The number of the response to its accept or reject.
    bool is_accepted = false;  // An accept was acknowledged, and certainly had an effect.
    bool needs_letter = false;
    bool has_letter = false;
  };

  const ShareSettings& settings() const { return options_.shares; }
  void CheckBatch(std::string_view batch, const AcquiredRecords& acquired);
  void CheckDelivery(const Request& fetch, Offset offset, int16_t count,
                     const AcquiredRecords& acquired);
  void CheckAcrossHistories(ShareTruncationLedger::Event fetch, const AcquiredRecords& acquired);
  void CheckAllDelivered(Offset end);
  void CheckDelay(const Request& fetch, Term epoch, Offset offset, int16_t count);
  void CheckWaited(Offset offset, int16_t previous_count, MonoTime since);
  void AddDelivery(const Request& fetch, Term epoch, Offset offset, int16_t count);
  void EndDeliveries(const std::string& member, Record& record);
  void TakeLock(const Request& fetch, Moment at, Offset offset, int16_t count);
  bool IsValid(const Lock& lock) { return closed_at_[lock.member] < lock.fetch; }
  bool IsBelowLogStart(Offset offset) const { return offset < oracle_.log_start(group_); }
  bool MayHaveReachedLimit(const Record& record) const;
  bool IsSkipped(Offset offset, const Record& record);
  void Fail(Offset offset, const std::string& what);

  World& world_;
  Oracle& oracle_;
  const Options& options_;
  const RaftGroupId group_;
  const std::function<bool()> may_have_lost_state_;
  ShareTruncationLedger truncations_;
  std::map<Offset, Record> records_;
  // By member: the number of its last request that gave up any record, and of its last close.
  std::map<std::string, uint64_t> gave_up_at_;
  std::map<std::string, uint64_t> closed_at_;
  uint64_t last_number_ = 0;
  int64_t unseen_fetches_ = 0;  // They may have counted a delivery that no response shows.
  ShareState stored_;
  Offset first_start_{-1};
  size_t accepted_ = 0;
  size_t letters_ = 0;
};

}  // namespace garam::sim
