#include "broker/share/cluster/letter_admission.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/status.h"

namespace garam {
namespace {

constexpr size_t kLetterTopicShare = 4;

}  // namespace

LetterAdmission::LetterAdmission(Executor& executor, const Clock& clock, size_t bytes_max)
    : clock_(clock), bytes_max_(bytes_max), expiry_(executor, [this] { FailExpired(); }) {}

void LetterAdmission::Admit(const std::string& topic, Done done) {
  const MonoTime deadline = clock_.Mono() + kWaitMax;
  topics_[topic].waiters.push_back({deadline, std::move(done)});
  expiry_.ArmNoLaterThan(deadline);
  AdmitWaiters();
}

void LetterAdmission::Recharge(const std::string& topic, size_t old_bytes, size_t new_bytes) {
  Topic& entry = topics_[topic];
  entry.bytes = entry.bytes - old_bytes + new_bytes;
  bytes_ = bytes_ - old_bytes + new_bytes;
  if (entry.bytes == 0 && entry.waiters.empty()) topics_.erase(topic);
  AdmitWaiters();
}

void LetterAdmission::AdmitWaiters() {
  if (std::exchange(admitting_, true)) return;
  const auto is_admissible = [this](const std::pair<const std::string, Topic>& topic) {
    return !topic.second.waiters.empty() && topic.second.bytes < bytes_max_ / kLetterTopicShare;
  };
  while (bytes_ < bytes_max_) {
    auto next = std::find_if(topics_.upper_bound(last_admitted_), topics_.end(), is_admissible);
    if (next == topics_.end()) next = std::ranges::find_if(topics_, is_admissible);
    if (next == topics_.end()) break;
    last_admitted_ = next->first;
    Topic& topic = next->second;
    Done done = std::move(topic.waiters.front().done);
    topic.waiters.pop_front();
    topic.bytes += kInitialBytes;
    bytes_ += kInitialBytes;
    std::move(done)(absl::OkStatus());
  }
  admitting_ = false;
}

void LetterAdmission::FailExpired() {
  const MonoTime now = clock_.Mono();
  std::vector<Done> expired;
  for (auto& [name, topic] : topics_) {
    for (; !topic.waiters.empty() && topic.waiters.front().deadline <= now;
         topic.waiters.pop_front()) {
      expired.push_back(std::move(topic.waiters.front().done));
    }
    if (!topic.waiters.empty()) expiry_.ArmNoLaterThan(topic.waiters.front().deadline);
  }
  std::erase_if(topics_, [](const auto& topic) {
    return topic.second.bytes == 0 && topic.second.waiters.empty();
  });
  for (Done& done : expired) {
    std::move(done)(MakeError(Errc::kThrottled,
                              "too many dead letters are being written; check that the topic's "
                              "replicas are in sync"));
  }
}

}  // namespace garam
