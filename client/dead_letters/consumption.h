// Finds out whether groups have consumed the records that were sent again.
//
// Threads: one.
// Errors:  none. The result leaves out groups that the user may not describe, and those whose
//          coordinator does not respond.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/core/client.h"
#include "client/dead_letters/coordinated_groups.h"
#include "client/dead_letters/history.h"

namespace garam::dead_letters {

struct Consumption {
  std::string group;
  // The group's committed offset, or the start offset of a share group, is after the record.
  bool is_consumed = false;
};

class GroupPositions {
 public:
  // Reads the offsets of all groups in the partitions to which `marks` were sent.
  static GroupPositions Read(client::Client& client, const std::vector<Mark>& marks);

  // The state of `original_group`. If that is empty, the states of up to 10 groups that have an
  // offset in the partition. Empty for an unconfirmed send.
  std::vector<Consumption> Of(const Mark& mark, const std::string& original_group) const;

 private:
  void ReadCommittedOffsets(client::Client& client, const GroupBatch& batch,
                            const std::set<client::TopicPartition>& partitions);
  void ReadStartOffsets(client::Client& client, const GroupBatch& batch,
                        const std::set<client::TopicPartition>& partitions);

  std::set<std::string> groups_;
  std::map<client::TopicPartition, std::map<std::string, int64_t>> committed_;
};

}  // namespace garam::dead_letters
