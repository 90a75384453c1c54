#include "client/share/share_session.h"

#include <limits>
#include <utility>

namespace garam::client {
namespace {

constexpr int32_t kClosingSessionEpoch = -1;

// The partitions of `topic_id` in a request. A request is filled in the order of the topic IDs.
template <class Topic>
auto& PartitionsOfTopic(std::vector<Topic>& topics, const TopicId& topic_id) {
  if (topics.empty() || topics.back().topic_id != topic_id) {
    topics.emplace_back().topic_id = topic_id;
  }
  return topics.back().partitions;
}

template <class Topic>
void AddAcknowledgements(const ShareAcknowledgements& all, std::vector<Topic>& topics) {
  for (const auto& [id, ranges] : all) {
    auto& partition = PartitionsOfTopic(topics, id.topic_id).emplace_back();
    partition.partition_index = id.partition;
    for (const AcknowledgedRange& range : ranges) {
      partition.acknowledgement_batches.push_back(
          {range.first, range.last, {static_cast<int8_t>(range.type)}});
    }
  }
}

}  // namespace

kafka::ShareFetchRequest ShareSession::Fetch(const std::set<SharePartitionId>& partitions,
                                             const ShareAcknowledgements& acknowledgements) {
  if (!is_open()) ++number_;
  kafka::ShareFetchRequest request;
  request.group_id = settings_.group;
  request.member_id = member_;
  request.share_session_epoch = TakeEpoch();
  request.max_wait_ms = settings_.fetch_wait_ms;
  request.min_bytes = settings_.fetch_bytes_min;
  request.max_bytes = settings_.fetch_bytes_max;
  request.max_records = request.batch_size = settings_.records_max;
  request.share_acquire_mode = settings_.is_record_limit ? 1 : 0;
  ShareAcknowledgements named = acknowledgements;
  for (const SharePartitionId& id : partitions) {
    if (!partitions_.contains(id)) named[id];
  }
  AddAcknowledgements(named, request.topics);
  for (const SharePartitionId& id : partitions_) {
    if (partitions.contains(id)) continue;
    PartitionsOfTopic(request.forgotten_topics_data, id.topic_id).push_back(id.partition);
  }
  partitions_ = partitions;
  return request;
}

kafka::ShareAcknowledgeRequest ShareSession::Acknowledge(
    const ShareAcknowledgements& acknowledgements) {
  kafka::ShareAcknowledgeRequest request;
  request.group_id = settings_.group;
  request.member_id = member_;
  request.share_session_epoch = TakeEpoch();
  AddAcknowledgements(acknowledgements, request.topics);
  return request;
}

kafka::ShareAcknowledgeRequest ShareSession::Close(const ShareAcknowledgements& acknowledgements) {
  kafka::ShareAcknowledgeRequest request = Acknowledge(acknowledgements);
  request.share_session_epoch = kClosingSessionEpoch;
  Reset();
  return request;
}

void ShareSession::Reset() {
  epoch_ = 0;
  partitions_.clear();
}

int32_t ShareSession::TakeEpoch() {
  return std::exchange(epoch_, epoch_ == std::numeric_limits<int32_t>::max() ? 1 : epoch_ + 1);
}

}  // namespace garam::client
