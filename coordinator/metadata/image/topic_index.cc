#include "coordinator/metadata/image/topic_index.h"

#include <algorithm>
#include <set>

#include "common/check.h"

namespace garam {
namespace {

// The metrics of two topics would collide if their names differed only in '.' and '_'.
std::string Folded(std::string_view name) {
  std::string folded(name);
  std::replace(folded.begin(), folded.end(), '.', '_');
  return folded;
}

}  // namespace

bool TopicIndex::IsNew(const TopicImage& topic) const {
  if (FindColliding(topic.name) != nullptr || Find(topic.id) != nullptr) return false;
  std::set<RaftGroupId> groups;
  return std::all_of(
      topic.partitions.begin(), topic.partitions.end(), [&](const PartitionImage& partition) {
        return FindGroup(partition.group) == nullptr && groups.insert(partition.group).second;
      });
}

void TopicIndex::Put(TopicImage added) {
  auto topic = std::make_shared<const TopicImage>(std::move(added));
  const Topic before = Find(topic->id);
  auto places = std::make_shared<std::vector<GroupPlace>>();
  places->reserve(topic->partitions.size());
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    const auto index = static_cast<int32_t>(i);
    places->push_back({.topic = topic, .partition = index});
    const PartitionImage& partition = topic->partitions[i];
    const PartitionImage* replaced = before == nullptr ? nullptr : before->Find(index);
    if (replaced != nullptr && *replaced == partition) continue;
    if (replaced != nullptr) {
      GARAM_CHECK(replaced->group == partition.group, "{}-{}", topic->name, i);
      Count(*replaced, -1);
    } else {
      groups_ = groups_.Set(partition.group, {topic->id, i});
      next_group_ = std::max(next_group_, partition.group + 1);
    }
    Count(partition, 1);
  }
  by_name_ = by_name_.Set(topic->name, topic);
  by_folded_name_ = by_folded_name_.Set(Folded(topic->name), topic);
  const TopicId id = topic->id;
  by_id_ = by_id_.Set(id, {std::move(topic), std::move(places)});
  GARAM_CHECK(by_name_.size() == by_id_.size());
}

void TopicIndex::Count(const PartitionImage& partition, int64_t sign) {
  const std::vector<ReplicaImage>& replicas = partition.destination();
  const bool even = replicas.size() % 2 == 0;
  const bool lacks_witness = even && !partition.witness;
  for (size_t i = 0; i < replicas.size(); ++i) {
    AssignedCounts& counts = assigned_[replicas[i].node];
    counts.replicas += sign;
    GARAM_CHECK(counts.replicas >= 0, "broker {}", replicas[i].node.value());
    if (i == 0) counts.preferred_leaders += sign;
    if (lacks_witness) counts.replicas_without_witness += sign;
  }
  if (even && partition.witness) assigned_[partition.witness->node].witnesses += sign;
  if (partition.replicas_wanted > 0) {
    short_of_replicas_ = sign > 0 ? short_of_replicas_.Set(partition.group, {})
                                  : short_of_replicas_.Erase(partition.group);
  }
  if (!lacks_witness) return;
  without_witness_ = sign > 0 ? without_witness_.Set(partition.group, {})
                              : without_witness_.Erase(partition.group);
}

void TopicIndex::Erase(const TopicImage& topic) {
  by_name_ = by_name_.Erase(topic.name);
  by_folded_name_ = by_folded_name_.Erase(Folded(topic.name));
  by_id_ = by_id_.Erase(topic.id);
  for (const PartitionImage& partition : topic.partitions) {
    groups_ = groups_.Erase(partition.group);
    Count(partition, -1);
  }
}

TopicIndex::Topic TopicIndex::Find(std::string_view name) const {
  const auto* found = by_name_.Find(name);
  return found == nullptr ? nullptr : *found;
}

TopicIndex::Topic TopicIndex::Find(const TopicId& id) const {
  const Entry* found = by_id_.Find(id);
  return found == nullptr ? nullptr : found->topic;
}

const GroupPlace* TopicIndex::FindGroup(RaftGroupId group) const {
  const auto* found = groups_.Find(group);
  if (found == nullptr) return nullptr;
  const auto& [topic, partition] = *found;
  const Entry* const entry = by_id_.Find(topic);
  GARAM_CHECK(entry != nullptr && partition < entry->places->size());
  return &(*entry->places)[partition];
}

bool TopicIndex::IsDeleted(RaftGroupId group) const {
  return group != kMetadataGroup && group < next_group_ && groups_.Find(group) == nullptr;
}

AssignedCounts TopicIndex::AssignedTo(NodeId node) const {
  const auto found = assigned_.find(node);
  return found == assigned_.end() ? AssignedCounts() : found->second;
}

TopicIndex::Topic TopicIndex::FindColliding(std::string_view name) const {
  const auto* found = by_folded_name_.Find(Folded(name));
  return found == nullptr ? nullptr : *found;
}

void TopicIndex::ForEach(absl::FunctionRef<void(const Topic&)> visit) const {
  by_name_.ForEach([&](const std::string&, const Topic& topic) { visit(topic); });
}

void TopicIndex::AppendEncoded(std::string (*encode)(const TopicImage&), std::string& out) const {
  by_id_.ForEach([&](const TopicId&, const Entry& entry) {
    std::call_once(entry.encoded->once, [&] { entry.encoded->bytes = encode(*entry.topic); });
    out += entry.encoded->bytes;
  });
}

}  // namespace garam
