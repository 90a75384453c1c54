// A model of the transactions in one partition, built only from its committed entries. It gives the
// upper bound of the last stable offset, and the records that read_committed consumers may see.
//
// Threads: the world's.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/producers/producer_state.h"
#include "common/ids.h"

namespace garam::sim {

// A batch outside any transaction is kCommitted.
enum class BatchStatus { kCommitted, kOpen, kAborted };

class TransactionModel {
 public:
  struct Batch {
    uint64_t value = 0;  // See ValueIn.
    BatchStatus status = BatchStatus::kOpen;
  };

  // Applies the next committed batch of the log.
  void Apply(const ProducerBatch& batch, uint64_t value);

  // The last stable offset of a log that ends at `end`.
  Offset StableEnd(Offset end) const;
  BatchStatus StatusOf(Offset base_offset) const;
  // Describes a violation in the response to a read_committed fetch, or returns "".
  std::string ViolationIn(const ReadResult& read, Offset end) const;

  // Describes a violation in a batch that a replica has stored, or returns "".
  std::string ViolationInStored(const RecordBatchView& batch) const;

  // The transactional batches, by base offset.
  const std::map<Offset, Batch>& batches() const { return batches_; }

 private:
  std::map<Offset, Batch> batches_;
  std::map<int64_t, std::vector<Offset>> open_;  // By producer.
};

}  // namespace garam::sim
