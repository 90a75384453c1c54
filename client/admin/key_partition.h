// The partition to which the default partitioners of Kafka's clients send a key.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace garam::admin {

// The Java client and kafka-python hash the key with murmur2. `count` must be positive.
int32_t JavaPartitionOfKey(std::string_view key, int32_t count);

// librdkafka's consistent_random hashes the key with CRC-32. `count` must be positive. For an empty
// key, librdkafka chooses a partition at random, and this function returns 0.
int32_t LibrdkafkaPartitionOfKey(std::string_view key, int32_t count);

}  // namespace garam::admin
