#include "broker/share/share_service.h"

#include <utility>

#include "broker/share/share_fetch.h"
#include "broker/share/share_shard.h"
#include "common/status.h"

namespace garam {
namespace {

// Calls `work(index, partition)` for each of `partitions` on its shard, with one task per shard.
template <class Work>
void OnShards(const ShareResources& resources, const SharedPartitions& partitions,
              const Work& work) {
  const std::vector<Executor*>& executors = resources.env.executors;
  std::vector<std::vector<std::pair<size_t, std::shared_ptr<Partition>>>> by_shard(
      executors.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    by_shard[partitions[i]->shard()].emplace_back(i, partitions[i]);
  }
  for (size_t shard = 0; shard < executors.size(); ++shard) {
    if (by_shard[shard].empty()) continue;
    executors[shard]->Post([work, local = std::move(by_shard[shard])] {
      for (const auto& [index, partition] : local) work(index, partition);
    });
  }
}

// Collects one result per partition from any thread, and passes them to `done` on `home`.
template <class Result>
class PartitionResults {
 public:
  using Done = absl::AnyInvocable<void(std::vector<Result>) &&>;

  static std::shared_ptr<PartitionResults> Expect(size_t count, Executor& home, Done done) {
    auto results = std::make_shared<PartitionResults>(count, home, std::move(done));
    results->CountDown();
    return results;
  }
  PartitionResults(size_t count, Executor& home, Done done)
      : home_(home), done_(std::move(done)), results_(count), missing_(count + 1) {}

  void Set(size_t index, Result result) {
    results_[index] = std::move(result);
    CountDown();
  }

 private:
  void CountDown() {
    if (--missing_ > 0) return;
    home_.Post([done = std::move(done_), results = std::move(results_)]() mutable {
      std::move(done)(std::move(results));
    });
  }

  Executor& home_;
  Done done_;
  std::vector<Result> results_;
  std::atomic<size_t> missing_;
};

}  // namespace

ShareService::ShareService(Env env) : resources_(std::make_unique<ShareResources>(std::move(env))) {
  for (size_t shard = 0; shard < resources_->env.executors.size(); ++shard) {
    shards_.push_back(std::make_unique<ShareShard>(*resources_, shard));
  }
}

ShareService::~ShareService() = default;

void ShareService::Attach(const std::string& group, const SharedPartitions& partitions) {
  OnShards(*resources_, partitions, [this, group](size_t, const auto& partition) {
    // The fetch reports an error.
    const absl::StatusOr<SharePartition*> share =
        shards_[partition->shard()]->Open(group, partition);
    if (share.ok()) (*share)->Attach();
  });
}

void ShareService::CheckOwner(const std::string& group,
                              const std::shared_ptr<Partition>& partition) {
  OnShards(*resources_, {partition}, [this, group](size_t, const auto& checked) {
    SharePartition* const share = shards_[checked->shard()]->Find(group, *checked);
    if (share != nullptr) share->CheckOwner();
  });
}

std::shared_ptr<PendingShareFetch> ShareService::Fetch(ShareFetchPlan plan, size_t home,
                                                       FetchDone done) {
  auto fetch =
      std::make_shared<ShareFetch>(*resources_, shards_, std::move(plan), home, std::move(done));
  fetch->Start();
  return fetch;
}

void ShareService::Acknowledge(const ShareMember& member,
                               std::vector<PartitionAcknowledgements> requests, size_t home,
                               AcknowledgeDone done) {
  SharedPartitions partitions;
  for (const PartitionAcknowledgements& request : requests) partitions.push_back(request.partition);
  const auto results = PartitionResults<absl::Status>::Expect(
      requests.size(), *resources_->env.executors[home], std::move(done));
  const auto shared = std::make_shared<const decltype(requests)>(std::move(requests));
  OnShards(
      *resources_, partitions, [this, member, results, shared](size_t i, const auto& partition) {
        SharePartition* const share = shards_[partition->shard()]->Find(member.group, *partition);
        if (share == nullptr) {
          return results->Set(
              i, MakeError(Errc::kUnknownTopic, "this broker has not loaded the share partition"));
        }
        share->Acknowledge(
            member.id, (*shared)[i].acknowledgements,
            [results, i](absl::Status stored) { results->Set(i, std::move(stored)); });
      });
}

void ShareService::Release(const ShareMember& member, const SharedPartitions& partitions) {
  OnShards(*resources_, partitions, [this, member](size_t, const auto& partition) {
    SharePartition* const share = shards_[partition->shard()]->Find(member.group, *partition);
    if (share != nullptr) share->Release(member.id);
  });
}

void ShareService::ResumeDeadLetters(const std::string& group,
                                     const std::shared_ptr<Partition>& partition) {
  OnShards(*resources_, {partition}, [this, group](size_t, const auto& opened) {
    // The coordinator asks again for as long as dead letters wait.
    shards_[opened->shard()]->Open(group, opened).IgnoreError();
  });
}

void ShareService::Describe(const std::string& group, const SharedPartitions& partitions,
                            size_t ranges_max, size_t home, DescribeDone done) {
  const auto results = PartitionResults<WindowDescription>::Expect(
      partitions.size(), *resources_->env.executors[home], std::move(done));
  OnShards(
      *resources_, partitions, [this, group, ranges_max, results](size_t i, const auto& partition) {
        const SharePartition* const share = shards_[partition->shard()]->Find(group, *partition);
        results->Set(i, share == nullptr ? WindowDescription() : share->Describe(ranges_max));
      });
}

ShareBackend& ShareService::backend() { return resources_->env.backend; }

void ShareService::CollectMetrics(MetricSink& sink) const { resources_->metrics.Collect(sink); }

void ShareService::Stop() {
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    resources_->env.executors[shard]->Post([stopped = shards_[shard].get()] { stopped->Stop(); });
  }
}

}  // namespace garam
