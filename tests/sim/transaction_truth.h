// What became of the transactions in one partition, by its committed entries alone: where the last
// stable offset may be, and which records count.
//
// Threads: the world's one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/producer_state.h"
#include "common/ids.h"

namespace garam::sim {

// Of a batch. Those outside transactions count like those of committed ones.
enum class Fate { kCounts, kOpen, kAborted };

class TransactionTruth {
 public:
  struct Batch {
    uint64_t value = 0;  // As ValueIn says.
    Fate fate = Fate::kOpen;
  };

  // The next batch of the log, which is committed.
  void Take(const ProducerBatch& batch, uint64_t value);

  // No reader of committed records goes beyond, where the log ends at `end`.
  Offset StableEnd(Offset end) const;
  Fate FateOf(Offset base_offset) const;
  // What is wrong with the answer to a reader of committed records; empty: nothing.
  std::string WrongIn(const ReadResult& read, Offset end) const;

  // What is wrong with a batch that a replica has stored; empty: nothing.
  std::string WrongInStored(const RecordBatchView& batch) const;

  // Those of transactions, by offset.
  const std::map<Offset, Batch>& batches() const { return batches_; }

 private:
  std::map<Offset, Batch> batches_;
  std::map<int64_t, std::vector<Offset>> open_;  // By producer.
};

}  // namespace garam::sim
