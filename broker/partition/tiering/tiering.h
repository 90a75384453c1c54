// The tiered storage of one partition (docs/design/tiered-storage.md). Every replica can read the
// remote records, and the leader uploads and deletes them. A partition that has never been tiered
// has no such object.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the objects that it refers to outlive it. Call Stop before
//            destroying it, unless no task will run again. Its jobs may outlive it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "broker/partition/leadership.h"
#include "broker/partition/tiering/remote_fetches.h"
#include "broker/partition/tiering/remote_search.h"
#include "broker/partition/tiering/tier_leader.h"

namespace garam {

class Tiering final : public RemoteReads {
 public:
  // `wake` runs when a download has ended.
  Tiering(PartitionContext& partition, const std::shared_ptr<RemoteStorage>& remote,
          const Leadership& leadership, const ProducerKeeper& producers, PartitionWriter& writer,
          std::function<void()> wake)
      : context_{partition, leadership, remote, remote->stats().Of(partition.identity.topic)},
        producers_(producers),
        writer_(writer),
        index_(context_,
               [this] {
                 if (leader_) leader_->OnObjectMissing();
               }),
        blocks_(context_, index_),
        fetches_(context_, blocks_, std::move(wake)),
        search_(context_, index_, blocks_) {}

  ReadForecast Forecast(const ReadSpec& spec, Offset end) override {
    return fetches_.Forecast(spec, end);
  }
  absl::Status Read(const ReadSpec& spec, Offset end, ReadResult& result) override {
    return fetches_.Read(spec, end, result);
  }
  void FindBatch(int64_t timestamp_ms, Offset from, SearchDone done) override {
    search_.FindBatch(timestamp_ms, from, std::move(done));
  }
  void FindMaxTimestamp(Offset from, SearchDone done) override {
    search_.FindMaxTimestamp(from, std::move(done));
  }
  void EstimateTimestamp(Offset from, SearchDone done) override {
    search_.EstimateTimestamp(from, std::move(done));
  }

  // Call it after each change of the log, the commit index or the configuration.
  void OnProgress() {
    if (!leader_ && context_.leadership.confirmed_term() != Term(0)) {
      leader_.emplace(context_, producers_, writer_);
    }
    if (leader_) leader_->OnProgress();
  }
  void OnLeadershipEnded() { leader_.reset(); }
  void ApplyRetention() {
    OnProgress();
    if (leader_) leader_->ApplyRetention();
  }
  void Stop(const absl::Status& reason) { search_.Stop(reason); }

 private:
  const TierContext context_;
  const ProducerKeeper& producers_;
  PartitionWriter& writer_;
  RemoteIndex index_;
  RemoteBlocks blocks_;
  RemoteFetches fetches_;
  RemoteSearch search_;
  std::optional<TierLeader> leader_;
};

}  // namespace garam
