#include "broker/replica/early_messages.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace garam {

EarlyMessages::Key EarlyMessages::KeyOf(const Early& early) {
  return {early.message.group, early.from, early.message.message.index()};
}

void EarlyMessages::DropExpired(MonoTime now) {
  while (!by_age_.empty() && by_age_.front().until <= now) {
    by_key_.erase(KeyOf(by_age_.front()));
    by_age_.pop_front();
  }
}

void EarlyMessages::Keep(NodeId from, GroupMessage message, MonoTime now) {
  DropExpired(now);
  Early early{from, std::move(message), now + kKeepFor};
  const Key key = KeyOf(early);
  if (const auto older = by_key_.extract(key)) by_age_.erase(older.mapped());
  if (by_age_.size() >= kCountMax) return;
  by_age_.push_back(std::move(early));
  by_key_.emplace(key, std::prev(by_age_.end()));
}

std::vector<EarlyMessages::Early> EarlyMessages::Take(RaftGroupId group, MonoTime now) {
  DropExpired(now);
  std::vector<Early> taken;
  auto at = by_key_.lower_bound({group, NodeId(std::numeric_limits<NodeId::rep>::min()), 0});
  while (at != by_key_.end() && std::get<RaftGroupId>(at->first) == group) {
    taken.push_back(std::move(*at->second));
    by_age_.erase(at->second);
    at = by_key_.erase(at);
  }
  std::ranges::stable_sort(taken, {}, &Early::until);
  return taken;
}

}  // namespace garam
