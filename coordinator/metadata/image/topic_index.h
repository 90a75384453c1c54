// The topics of a MetadataImage, indexed by name, by id and by Raft group, with the totals that
// planning needs. It validates nothing: the image checks a command before it changes the index.
//
// A copy shares the topics and all but O(log n) of each index with the original.
//
// Threads:   any, while no thread changes this copy.
// Ownership: pointers into the index are valid until it changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "coordinator/metadata/image/persistent_map.h"
#include "coordinator/metadata/image/topic_image.h"

namespace garam {

// The load of one broker. A partition that is being moved counts at its destination.
struct AssignedCounts {
  int64_t replicas = 0;
  int64_t preferred_leaders = 0;
  int64_t witnesses = 0;
  int64_t replicas_without_witness = 0;  // Counts the partitions in without_witness().
  friend bool operator==(const AssignedCounts&, const AssignedCounts&) = default;
};

class TopicIndex {
 public:
  using Topic = std::shared_ptr<const TopicImage>;
  using Groups = PersistentMap<RaftGroupId, std::monostate>;

  // Adds the topic, or replaces the one with its id. Existing partitions keep their Raft groups.
  void Put(TopicImage added);
  // `topic` is in the index.
  void Erase(const TopicImage& topic);
  // Whether the index has neither the topic's name, nor its id, nor any of its Raft groups.
  bool IsNew(const TopicImage& topic) const;

  // MetadataImage describes the following queries.
  size_t topic_count() const { return by_name_.size(); }
  size_t partition_count() const { return groups_.size(); }
  Topic Find(std::string_view name) const;
  Topic Find(const TopicId& id) const;
  Topic FindColliding(std::string_view name) const;
  const GroupPlace* FindGroup(RaftGroupId group) const;
  bool IsDeleted(RaftGroupId group) const;
  void ForEach(absl::FunctionRef<void(const Topic&)> visit) const;

  RaftGroupId next_group() const { return next_group_; }
  void set_next_group(RaftGroupId group) { next_group_ = group; }

  const std::map<NodeId, AssignedCounts>& assigned() const { return assigned_; }
  AssignedCounts AssignedTo(NodeId node) const;
  const Groups& without_witness() const { return without_witness_; }
  const Groups& short_of_replicas() const { return short_of_replicas_; }

  // Appends `encode(topic)` for each topic, in the order of the ids. All copies of the index share
  // the result for an unchanged topic, so every call must pass the same function.
  void AppendEncoded(std::string (*encode)(const TopicImage&), std::string& out) const;

 private:
  struct Encoded {
    std::once_flag once;
    std::string bytes;
  };
  struct Entry {
    Topic topic;
    std::shared_ptr<const std::vector<GroupPlace>> places;  // By partition.
    std::shared_ptr<Encoded> encoded = std::make_shared<Encoded>();
  };

  // Adds the partition to the totals (`sign` is 1), or subtracts it (-1).
  void Count(const PartitionImage& partition, int64_t sign);

  RaftGroupId next_group_{kMetadataGroup + 1};
  PersistentMap<std::string, Topic> by_name_;
  PersistentMap<std::string, Topic> by_folded_name_;
  PersistentMap<TopicId, Entry> by_id_;
  // By topic id and partition, so that a change to one partition leaves the others' entries alone.
  PersistentMap<RaftGroupId, std::pair<TopicId, size_t>> groups_;
  std::map<NodeId, AssignedCounts> assigned_;
  Groups without_witness_;
  Groups short_of_replicas_;
};

}  // namespace garam
