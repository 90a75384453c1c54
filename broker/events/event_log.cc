#include "broker/events/event_log.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "common/text/utf8_prefix.h"

namespace garam {
namespace {

std::string CutEventText(std::string_view text) {
  return std::string(Utf8Prefix(text, EventLog::kTextBytesMax));
}

// The key of a long id is longer than any id that is its own key.
std::string EventGroupKey(std::string_view group) {
  if (group.size() <= EventLog::kTextBytesMax) return std::string(group);
  return std::string(group.substr(0, EventLog::kTextBytesMax)) +
         std::to_string(std::hash<std::string_view>()(group));
}

}  // namespace

BrokerEvent& EventLog::Append(const Change& change, int64_t now_ms) {
  std::deque<BrokerEvent>& events = by_kind_.at(static_cast<size_t>(change.kind));
  if (events.size() == kEventsPerKindMax) events.pop_front();
  ++sequence_;
  return events.emplace_back(BrokerEvent{.id = sequence_,
                                         .sequence = sequence_,
                                         .time_ms = now_ms,
                                         .kind = change.kind,
                                         .cause = std::string(change.cause),
                                         .broker = change.broker,
                                         .epoch = change.epoch,
                                         .duration_us = change.duration_us,
                                         .last_time_ms = now_ms});
}

void EventLog::Add(const Change& change) {
  const MutexLock lock(mutex_);
  Append(change, clock_.WallMs());
}

BrokerEvent& EventLog::EventToExtend(const Change& change, std::string_view topic, int64_t now_ms) {
  std::deque<BrokerEvent>& events = by_kind_.at(static_cast<size_t>(change.kind));
  size_t topics = 0;
  BrokerEvent* others = nullptr;
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (now_ms < event->time_ms || now_ms - event->time_ms >= kMergeMs) break;
    if (event->broker != change.broker || event->cause != change.cause) continue;
    if (event->topic == topic) return *event;
    if (event->topic.empty()) others = &*event;
    ++topics;
  }
  if (others != nullptr) return *others;
  BrokerEvent& added = Append(change, now_ms);
  if (topics < kMergedTopicsMax) added.topic = topic;
  return added;
}

void EventLog::AddForPartition(const Change& change, std::string_view topic, int32_t partition) {
  const MutexLock lock(mutex_);
  const int64_t now_ms = clock_.WallMs();
  BrokerEvent& event = EventToExtend(change, topic, now_ms);
  event.sequence = ++sequence_;
  event.last_time_ms = now_ms;
  event.epoch = std::max(event.epoch, change.epoch);
  event.duration_us = std::max(event.duration_us, change.duration_us);
  ++event.partition_count;
  if (!event.topic.empty() && event.partitions.size() < kListedPartitionsMax) {
    event.partitions.push_back(partition);
  }
}

void EventLog::AddRebalance(std::string_view group, BrokerEvent event) {
  const std::string key = EventGroupKey(group);
  event.kind = EventKind::kRebalance;
  event.group = CutEventText(group);
  event.member_id = CutEventText(event.member_id);
  event.client_id = CutEventText(event.client_id);
  const MutexLock lock(mutex_);
  event.id = event.sequence = ++sequence_;
  event.time_ms = event.last_time_ms = clock_.WallMs();
  rebalances_.push_back({key, std::move(event)});
  std::vector<Rebalances::iterator>& of_group = groups_[key];
  of_group.push_back(std::prev(rebalances_.end()));
  if (of_group.size() > kRebalancesPerGroupMax) DropOldestRebalance(key);
  if (rebalances_.size() > kRebalancesMax) DropOldestRebalance(rebalances_.front().key);
}

void EventLog::DropOldestRebalance(const std::string& key) {
  const auto group = groups_.find(key);
  rebalances_.erase(group->second.front());
  group->second.erase(group->second.begin());
  if (group->second.empty()) groups_.erase(group);
}

int64_t EventLog::SequenceOf(EventCursor cursor) const {
  return cursor.started_ms == started_ms_ ? cursor.sequence : 0;
}

EventLog::Page EventLog::Read(EventCursor after) const {
  const int64_t known = SequenceOf(after);
  Page page;
  {
    const MutexLock lock(mutex_);
    page.next = {started_ms_, sequence_};
    if (known >= sequence_) return page;
    for (const std::deque<BrokerEvent>& events : by_kind_) {
      std::ranges::copy_if(events, std::back_inserter(page.events),
                           [known](const BrokerEvent& event) { return event.sequence > known; });
    }
    for (auto it = rebalances_.rbegin(); it != rebalances_.rend() && it->event.id > known; ++it) {
      if (it->key.size() <= kTextBytesMax) page.events.push_back(it->event);
    }
  }
  std::ranges::sort(page.events, {}, &BrokerEvent::id);
  return page;
}

EventLog::Page EventLog::ReadRebalances(std::string_view group, EventCursor after) const {
  const std::string key = EventGroupKey(group);
  const MutexLock lock(mutex_);
  Page page{.next = {started_ms_, sequence_}};
  const auto found = groups_.find(key);
  if (found == groups_.end()) return page;
  for (const Rebalances::iterator& rebalance : found->second) {
    if (rebalance->event.id > SequenceOf(after)) page.events.push_back(rebalance->event);
  }
  return page;
}

}  // namespace garam
