#include "broker/gateway/software_counts.h"

namespace garam {

std::shared_ptr<void> SoftwareCounts::Add(const std::string& listener, std::string_view name,
                                          std::string_view version) {
  const Kind kind(name.substr(0, kTextBytesMax), version.substr(0, kTextBytesMax));
  MutexLock lock(mutex_);
  auto& kinds = listeners_[listener];
  if (const auto known = kinds.find(kind); known != kinds.end()) {
    if (std::shared_ptr<void> token = known->second.lock()) return token;
  }
  std::erase_if(kinds, [](const auto& each) { return each.second.expired(); });
  if (kinds.size() >= kKindsMax) return nullptr;
  std::shared_ptr<void> token = std::make_shared<char>();
  kinds[kind] = token;
  return token;
}

void SoftwareCounts::AddTo(Totals& totals, const std::string& listener) {
  MutexLock lock(mutex_);
  for (const auto& [kind, token] : listeners_[listener]) {
    if (const int64_t count = token.use_count(); count > 0) totals[kind] += count;
  }
}

}  // namespace garam
