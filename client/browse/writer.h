// Builds and produces record batches.
//
// Threads: one.
// Errors:  those of client::Client.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/browse/record.h"
#include "client/core/client.h"
#include "common/records/batch_bytes.h"

namespace garam::browse {

struct Producer {
  ProducerStamp stamp{};
  std::optional<std::string> transactional_id{};  // If present, batches are transactional.
};

// A new idempotent producer without a transactional id, at sequence 0.
absl::StatusOr<Producer> NewIdempotentProducer(client::Client& client);

// An uncompressed batch of at least one record. All its records have the same timestamp.
std::string BuildBatch(std::span<const Contents> records, int64_t timestamp_ms,
                       const Producer& producer = {});

// Produces BuildBatch's batch with acks=all, and returns the offset of its first record. The client
// repeats a request that has timed out, so only a batch with a producer id is certain to be written
// at most once. The caller advances the sequence.
absl::StatusOr<int64_t> Produce(client::Client& client, const Topic& topic, int32_t partition,
                                std::span<const Contents> records, int64_t timestamp_ms,
                                const Producer& producer);

// Like Produce, but a single record that is too large for the topic is tried with each codec.
// `stored` is empty, or holds that record. It comes first: its producer may compress better.
absl::StatusOr<int64_t> ProduceToFit(client::Client& client, const Topic& topic, int32_t partition,
                                     std::span<const Contents> records, int64_t timestamp_ms,
                                     const Producer& producer, const CompressedRecord& stored);

}  // namespace garam::browse
