// DescribeReadOnlyPartitions (Garam only): the partitions that have lost their majority and serve
// only reads, as this broker knows them. On request, also those whose replication factor is being
// restored. It needs no controller.
#include "proto/kafka/describe_read_only_partitions.h"

#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"

namespace garam {
namespace {

class ReadOnlyListing {
 public:
  ReadOnlyListing(RequestPtr request, const kafka::DescribeReadOnlyPartitionsRequest& message)
      : request_(std::move(request)), includes_restorations_(message.include_restorations) {
    const std::vector<std::string_view>& names = message.topics;
    const std::shared_ptr<const MetadataImage> image = request_->broker().image();
    const std::set<NodeId> available = request_->broker().replica_view().available;
    for (const auto& [node, registered] : image->brokers()) {
      if (!available.contains(node)) response_.unavailable_brokers.push_back(node.value());
    }
    response_.may_be_stale =
        request_->broker().controller() == kNoNode || request_->broker().is_catching_up();
    if (names.empty()) {
      image->ForEachTopic(
          [this](const std::shared_ptr<const TopicImage>& topic) { topics_.push_back(topic); });
    }
    std::set<std::string_view> seen;
    for (const std::string_view name : names) {
      std::shared_ptr<const TopicImage> topic = image->FindTopic(name);
      if (topic != nullptr && seen.insert(name).second) topics_.push_back(std::move(topic));
    }
    std::erase_if(topics_, [&](const std::shared_ptr<const TopicImage>& topic) {
      // Reading a group's offsets needs no right on this topic, so checking them needs none either.
      if (topic->name == kOffsetsTopic && !names.empty()) return false;
      return !AllowedQuietly(*request_, AclOperation::kDescribe, AclResource::Topic(topic->name));
    });
  }

  // Visits the next partitions, and responds after the last one. Returns whether more remain.
  bool Step() {
    constexpr int kPartitionsPerStep = 500;
    int left = kPartitionsPerStep;
    for (; next_topic_ < topics_.size(); ++next_topic_, next_partition_ = 0) {
      const TopicImage& topic = *topics_[next_topic_];
      for (; topic.Find(next_partition_) != nullptr; ++next_partition_) {
        if (left-- == 0) return true;
        const auto factor = static_cast<int32_t>(topic.Find(next_partition_)->replicas_wanted);
        if (includes_restorations_ && factor > 0) {
          response_.restorations.push_back({topic.name, next_partition_, factor});
        }
        if (request_->broker().StateOf(topic, next_partition_).read_only_at == kNoNode) continue;
        if (response_.topics.empty() || response_.topics.back().name != topic.name) {
          response_.topics.emplace_back().name = topic.name;
        }
        response_.topics.back().partitions.push_back(next_partition_);
      }
    }
    request_->Answer(response_);
    return false;
  }

 private:
  const RequestPtr request_;
  const bool includes_restorations_;
  std::vector<std::shared_ptr<const TopicImage>> topics_;
  size_t next_topic_ = 0;
  int32_t next_partition_ = 0;
  kafka::DescribeReadOnlyPartitionsResponse response_;
};

}  // namespace

void HandleDescribeReadOnlyPartitions(RequestPtr request) {
  const auto message = request->Decode<kafka::DescribeReadOnlyPartitionsRequest>();
  if (!message.has_value()) return;
  const auto listing = std::make_shared<ReadOnlyListing>(request, *message);
  RunInChunks(std::move(request), [listing] { return listing->Step(); });
}

}  // namespace garam
