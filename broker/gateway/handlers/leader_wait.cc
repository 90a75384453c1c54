#include "broker/gateway/handlers/leader_wait.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace garam {
namespace {

constexpr Duration kWaitMax = Millis(500);
// Elections and transfers take a few milliseconds; what asks for this is rare.
constexpr Duration kPollInterval = Millis(5);
constexpr Duration kCreateTimeout = std::chrono::seconds(5);

// Whether all partitions of some topics have leaders. Each call continues at the first partition
// that had none, so that all calls together visit every partition once.
class LeaderSearch {
 public:
  LeaderSearch(const Broker& broker, std::vector<std::string> topics)
      : broker_(broker), topics_(std::move(topics)) {}

  bool operator()() {
    const std::shared_ptr<const MetadataImage> image = broker_.image();
    for (; !topics_.empty(); topics_.pop_back(), partition_ = 0) {
      const std::shared_ptr<const TopicImage> topic = image->FindTopic(topics_.back());
      for (; topic != nullptr && std::cmp_less(partition_, topic->partitions.size());
           ++partition_) {
        if (broker_.StateOf(*topic, partition_).leader == kNoNode) return false;
      }
    }
    return true;
  }

 private:
  const Broker& broker_;
  std::vector<std::string> topics_;
  int32_t partition_ = 0;  // Of the last topic.
};

}  // namespace

void WhenHolds(RequestPtr request, MonoTime deadline, absl::AnyInvocable<bool()> holds, Task then) {
  const MonoTime now = request->broker().clock().Mono();
  if (holds() || now >= deadline || request->finished()) return std::move(then)();
  Executor& executor = request->services().executor();
  executor.PostAt(std::min(deadline, now + kPollInterval),
                  [deadline, request = std::move(request), holds = std::move(holds),
                   then = std::move(then)]() mutable {
                    WhenHolds(std::move(request), deadline, std::move(holds), std::move(then));
                  });
}

void WhenLeadersStand(RequestPtr request, std::vector<std::string> topics, Task then) {
  Broker& broker = request->broker();
  const MonoTime deadline = broker.clock().Mono() + kWaitMax;
  WhenHolds(std::move(request), deadline, LeaderSearch(broker, std::move(topics)), std::move(then));
}

void WhenFailoverEnds(RequestPtr request, std::vector<std::string> topics, Task then) {
  Broker& broker = request->broker();
  const MonoTime deadline = broker.clock().Mono() + kWaitMax;
  auto holds = [&broker, have_leaders = LeaderSearch(broker, std::move(topics))]() mutable {
    return !broker.is_failing_over() || have_leaders();
  };
  WhenHolds(std::move(request), deadline, std::move(holds), std::move(then));
}

void WhenInternalTopicStands(RequestPtr request, std::string_view topic, Task then) {
  Broker& broker = request->broker();
  if (broker.image()->FindTopic(topic) != nullptr) return std::move(then)();
  // Waiting for a controller would also delay the connection's later responses.
  if (broker.controller() == kNoNode) return std::move(then)();
  // Whoever else makes it at the same time is as good: only whether it is there counts.
  TopicSpec spec;
  spec.name = topic;
  const size_t shard = request->services().shard;
  broker.AskController(
      CreateTopics{{spec}}, broker.clock().Mono() + kCreateTimeout, shard,
      [request = std::move(request), name = spec.name, then = std::move(then)](auto) mutable {
        WhenLeadersStand(std::move(request), {std::move(name)}, std::move(then));
      });
}

}  // namespace garam
