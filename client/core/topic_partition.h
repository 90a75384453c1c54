// Identifies a partition. Its text form is orders-0.
#pragma once

#include <compare>
#include <cstdint>
#include <string>

namespace garam::client {

struct TopicPartition {
  std::string topic;
  int32_t partition = 0;

  std::string ToString() const { return topic + "-" + std::to_string(partition); }
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

}  // namespace garam::client
