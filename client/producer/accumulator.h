// Makes the producer's decisions. It assigns records to partitions, bounds their memory, puts one
// batch of each of a leader's partitions into a request, and follows the leaders. The rules within
// a partition are in partition_queue.h.
//
// Threads:   one at a time. Pure. The sender of a request may encode its batches meanwhile.
// Ownership: the settings must outlive it.
// Errors:    each record is returned once by TakeFinished, in a batch that has its result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/producer/partition_queue.h"
#include "client/producer/partitioner.h"
#include "client/producer/request_schedule.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/produce.h"

namespace garam::producer {

class Accumulator {
 public:
  // The batches of a Produce request.
  using Request = std::vector<QueuedBatch*>;

  Accumulator(const Settings& settings, uint32_t seed);
  Accumulator(const Accumulator&) = delete;
  Accumulator& operator=(const Accumulator&) = delete;

  // Records.

  bool HasRoomFor(const EncodedRecord& record) const;
  // With a negative `partition`, the partitioner chooses. If the record begins a batch, returns its
  // leader, whose ReadyAt may have changed.
  std::optional<int32_t> Append(const EncodedRecord& record, int32_t partition, MonoTime now);
  bool has_finished() const { return !finished_.empty(); }
  // The records count as pending, and against buffer.memory, until they are passed to Release.
  std::list<QueuedBatch> TakeFinished();
  void Release(const std::list<QueuedBatch>& finished);
  size_t pending() const { return pending_; }
  size_t acknowledged() const { return acknowledged_; }  // Since the start.
  // Fails the records that are not in flight and have exceeded the delivery timeout.
  void Expire(MonoTime now);
  // The same for the partition's records of any age.
  void ExpirePartition(int32_t partition);
  // Fails all records that are not acknowledged, including future ones.
  void Fail(const absl::Status& status);
  const absl::Status& failure() const { return failure_; }

  // Produce requests.

  std::set<int32_t> LeadersWithRecords() const;
  const client::Endpoint& AddressOf(int32_t broker) const { return brokers_.at(broker).address; }
  bool HasRoomInFlight(int32_t broker) const;
  // When the broker's next request is due. MonoTime::max() if it waits for an event.
  MonoTime ReadyAt(int32_t broker, bool may_linger) const;
  // Call it when a request is due. The batches are valid until the request ends with one of the
  // next three calls. The first two apply to the broker's oldest request.
  Request TakeRequest(int32_t broker, MonoTime now);
  // The acks of the broker's newest request. It is 1 instead of 0 if a batch may be too large: the
  // broker would close the connection, and the valid batches behind that one would be lost.
  int16_t AcksOfNewestRequest(int32_t broker) const;
  // Returns whether the requests to other brokers, or the schedules, may have changed.
  bool OnResponse(int32_t broker, const kafka::ProduceResponse& response, MonoTime now);
  // For a request with acks=0, which has no response. Returns the same.
  bool OnWritten(int32_t broker, MonoTime now);
  // The connection has broken, or could not be made.
  void OnDisconnected(int32_t broker, const absl::Status& status, MonoTime now);

  // Requests about the cluster.

  RequestSchedule& metadata_schedule() { return metadata_schedule_; }
  // A response has exactly the topic, with its partitions.
  void OnMetadata(const absl::StatusOr<kafka::MetadataResponse>& metadata, MonoTime now);
  // The topic's max.message.bytes. Call it before OnMetadata, which assigns the waiting records.
  void SetTopicLimit(size_t bytes);
  bool knows_topic() const { return partition_count_ > 0; }
  // Since when the brokers have responded with an error for the topic.
  std::optional<MonoTime> topic_missing_since() const { return topic_missing_since_; }
  RequestSchedule& producer_id_schedule() { return producer_id_schedule_; }
  void OnProducerId(const absl::StatusOr<ProducerStamp>& producer);

  // Transactions.

  void BeginTransaction() { is_in_transaction_ = true; }
  // The partitions that have records, but are not in the transaction yet.
  std::vector<int32_t> PartitionsToAdd() const;
  void OnAdded(const std::vector<int32_t>& partitions);
  // Returns whether the transaction has a partition. Call it when no record is pending.
  bool EndTransaction();

 private:
  struct Broker {
    client::Endpoint address;
    std::deque<Request> in_flight;
    MonoTime not_before{};  // After a broken connection or a throttled request.
    int64_t failures = 0;
    // Each partition is the first of a request in turn, so that max.request.size starves none.
    size_t first_partition = 0;
  };
  // A record that waits for the topic's metadata.
  struct Unassigned {
    RecordInfo info;
    std::string contents;
    int32_t partition;
    MonoTime created;
  };

  absl::Status Check(const EncodedRecord& record) const;
  std::optional<int32_t> Assign(const EncodedRecord& record, int32_t partition, MonoTime created);
  void Reject(const EncodedRecord& record, const absl::Status& status);
  void FailWaiting(const absl::Status& status);
  void FailUnassigned(const absl::Status& status, MonoTime created_max = MonoTime::max());
  void ExpireUpTo(MonoTime created_max, PartitionQueue& queue);
  bool MayBeTooLarge(const QueuedBatch& batch) const;
  absl::Status ExpiredError(const absl::Status& last_error) const;
  absl::Status NoPartitionError(int32_t partition) const;
  // Returns the same as OnResponse.
  bool OnResult(int32_t broker, QueuedBatch& batch, const absl::Status& status, int64_t base_offset,
                MonoTime now);
  void OnMetadataError(const absl::Status& status, MonoTime now);
  // Returns whether a leader has changed.
  bool UpdateLeaders(const kafka::MetadataResponse::MetadataResponseTopic& topic);

  const Settings& settings_;
  Partitioner partitioner_;
  RequestSchedule metadata_schedule_;
  RequestSchedule producer_id_schedule_;
  std::list<QueuedBatch> finished_;
  std::deque<Unassigned> unassigned_;
  // More than partition_count_ if the topic was created again with fewer partitions.
  std::deque<PartitionQueue> partitions_;
  int32_t partition_count_ = 0;
  Uuid topic_id_;
  std::optional<size_t> topic_limit_bytes_;
  std::map<int32_t, Broker> brokers_;
  ProducerStamp producer_;
  size_t pending_ = 0;
  size_t acknowledged_ = 0;
  size_t used_bytes_ = 0;
  bool is_in_transaction_ = false;
  std::optional<MonoTime> topic_missing_since_;
  absl::Status metadata_error_;     // The result of the last Metadata request.
  absl::Status producer_id_error_;  // The result of the last InitProducerId request.
  absl::Status topic_error_;        // Fails records until the topic is found.
  absl::Status failure_;
};

}  // namespace garam::producer
