#include "tests/nemesis/share_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using ShareKind = ShareEvent::Kind;
using Events = std::vector<const ShareEvent*>;

constexpr size_t kShareExamplesMax = 3;

// A time during which one broker led the partition in one epoch.
struct LeaderSpan {
  int32_t broker = -1;
  int64_t from_ns = INT64_MAX;
  int64_t to_ns = INT64_MIN;
};

// A delivery that one leader made, and a time until which its member certainly had the lock.
struct Hold {
  const ShareEvent* delivery;
  const LeaderSpan* leader;
  int64_t until_ns;
};

bool IsAcknowledgement(const ShareEvent& event) {
  return event.kind == ShareKind::kAccept || event.kind == ShareKind::kRelease ||
         event.kind == ShareKind::kReject;
}

std::string TextOf(const ShareEvent& event) {
  return fmt::format("member {} on broker {} from {} to {} ns", event.member, event.broker,
                     event.start_ns, event.end_ns);
}

class ShareChecker {
 public:
  ShareChecker(const std::vector<ShareEvent>& events, const std::vector<Call>& calls) {
    const auto log = std::ranges::find(calls, Call::Kind::kFinal, &Call::kind);
    if (log != calls.end()) log_ = &*log;
    for (const Call& call : calls) AddToLeaderSpan(call);
    for (const ShareEvent& event : events) {
      is_drained_ |= event.kind == ShareKind::kDrained;
      for (int64_t offset = event.first; offset <= event.last; ++offset) {
        by_offset_[offset].push_back(&event);
      }
      if (event.error != 0) continue;
      int64_t& open_ns = open_until_ns_[{event.member, event.broker, event.session}];
      open_ns = std::max(open_ns, event.start_ns);
    }
  }

  CheckResult Run() && {
    for (const auto& [offset, events] : by_offset_) {
      CheckRedelivery(offset, events);
      CheckHolds(offset, events);
      if (log_ != nullptr && offset >= log_->high) Report(kDeliveredUncommitted, offset, "");
    }
    if (log_ == nullptr || !is_drained_) return std::move(result_);
    // The final log has every acknowledged record that is not below the log start.
    for (const experiment::Run& run : log_->runs) {
      for (int64_t offset = run.offset; offset < run.offset + run.count; ++offset) {
        CheckFinished(offset, by_offset_[offset]);
      }
    }
    return std::move(result_);
  }

 private:
  // A share response has no leader epoch. But the log has the epoch of each acknowledged write, so
  // its broker led from the end of the epoch's first write to the start of its last one. An
  // idempotent write proves nothing: a later leader may have acknowledged it as a duplicate.
  void AddToLeaderSpan(const Call& call) {
    if (log_ == nullptr || call.kind != Call::Kind::kWrite || call.error != 0) return;
    const experiment::Run& written = call.runs.front();
    auto run = std::ranges::upper_bound(log_->runs, written.offset, {}, &experiment::Run::offset);
    if (run == log_->runs.begin()) return;
    const int64_t position = written.offset - (--run)->offset;
    if (position >= run->count || run->first + position != written.first) return;
    LeaderSpan& span = leaders_[run->epoch];
    span = {call.broker, std::min(span.from_ns, call.end_ns), std::max(span.to_ns, call.start_ns)};
  }

  void CheckRedelivery(int64_t offset, const Events& events) {
    for (const ShareEvent* event : events) {
      const bool is_final = event->kind == ShareKind::kAccept || event->kind == ShareKind::kReject;
      if (!is_final || event->error != 0) continue;
      if (const ShareEvent* later = DeliveryAfter(*event, events)) {
        return Report(kRedelivered, offset,
                      fmt::format("finished by {}, fetched by {}", TextOf(*event), TextOf(*later)));
      }
    }
  }

  static const ShareEvent* DeliveryAfter(const ShareEvent& earlier, const Events& events) {
    const auto found = std::ranges::find_if(events, [&](const ShareEvent* event) {
      return event->kind == ShareKind::kDeliver && event->start_ns > earlier.end_ns;
    });
    return found == events.end() ? nullptr : *found;
  }

  // A lock lasts at least until the earliest of its expiry, the member's acknowledgement, and the
  // last request that the session is known to have served.
  std::optional<Hold> HoldOf(const ShareEvent& delivery, const Events& events) {
    const auto leader = std::ranges::find_if(leaders_, [&](const auto& each) {
      const LeaderSpan& span = each.second;
      return span.broker == delivery.broker && span.from_ns <= delivery.start_ns &&
             delivery.end_ns <= span.to_ns;
    });
    if (leader == leaders_.end()) return std::nullopt;
    int64_t until_ns =
        std::min(delivery.start_ns + delivery.lock_ns,
                 open_until_ns_[{delivery.member, delivery.broker, delivery.session}]);
    for (const ShareEvent* event : events) {
      // An earlier acknowledgement that timed out may take effect at any later time.
      const bool may_end_it = event->start_ns > delivery.start_ns || event->error != 0;
      if (IsAcknowledgement(*event) && event->member == delivery.member && may_end_it) {
        until_ns = std::min(until_ns, event->start_ns);
      }
    }
    return Hold{&delivery, &leader->second, until_ns};
  }

  void CheckHolds(int64_t offset, const Events& events) {
    std::vector<Hold> holds;
    for (const ShareEvent* event : events) {
      if (event->kind != ShareKind::kDeliver) continue;
      ++result_.counts[kShareDeliveries];
      const std::optional<Hold> hold = HoldOf(*event, events);
      if (!hold) continue;
      holds.push_back(*hold);
      if (hold->until_ns > event->end_ns) ++result_.counts[kShareHolds];
    }
    for (const Hold& one : holds) {
      for (const Hold& other : holds) {
        if (&one == &other || one.leader != other.leader) continue;
        // Either `one` acquired the record first, or it did so while `other` had the lock.
        const int64_t received_ns = one.delivery->end_ns;
        const bool overlaps = other.delivery->end_ns < one.until_ns &&
                              received_ns < std::max(other.delivery->start_ns, other.until_ns);
        if (!overlaps) continue;
        return Report(kHeldTwice, offset,
                      fmt::format("{}, and {}", TextOf(*one.delivery), TextOf(*other.delivery)));
      }
    }
  }

  void CheckFinished(int64_t offset, const Events& events) {
    constexpr auto kNotHeld = static_cast<int16_t>(kafka::ErrorCode::kInvalidRecordState);
    const auto has = [&](auto is_wanted) { return std::ranges::any_of(events, is_wanted); };
    if (has([](const ShareEvent* event) { return event->kind == ShareKind::kLetter; })) {
      ++result_.counts[kShareLetters];
    } else if (has([](const ShareEvent* event) {
                 return event->kind == ShareKind::kAccept && event->error == 0;
               })) {
      ++result_.counts[kShareAccepted];
    } else if (has([&](const ShareEvent* event) {
                 // A later delivery shows that the accept had no effect.
                 return event->kind == ShareKind::kAccept && event->error != kNotHeld &&
                        DeliveryAfter(*event, events) == nullptr;
               })) {
      ++result_.counts[kSharePerhapsAccepted];
    } else {
      Report(kUnfinished, offset, events.empty() ? "never delivered" : TextOf(*events.back()));
    }
  }

  void Report(std::string_view kind, int64_t offset, std::string_view detail) {
    CheckResult::Violation& violation = result_.violations[kind];
    ++violation.count;
    if (violation.examples.size() == kShareExamplesMax) return;
    violation.examples.push_back(fmt::format("offset {}: {}", offset, detail));
  }

  const Call* log_ = nullptr;
  bool is_drained_ = false;
  std::map<int32_t, LeaderSpan> leaders_;  // By epoch.
  std::map<int64_t, Events> by_offset_;
  // By member, broker and session.
  std::map<std::tuple<int32_t, int32_t, int64_t>, int64_t> open_until_ns_;
  CheckResult result_;
};

}  // namespace

CheckResult CheckShareGroup(const std::vector<ShareEvent>& events, const std::vector<Call>& calls) {
  return ShareChecker(events, calls).Run();
}

}  // namespace garam::experiment
