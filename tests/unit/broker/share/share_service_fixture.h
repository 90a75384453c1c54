// A ShareService with fake partitions, a fake backend and a fake clock.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/share/share_service.h"
#include "common/records/batch_bytes.h"
#include "tests/unit/broker/gateway/fake_broker.h"
#include "tests/unit/broker/share/fake_share_backend.h"

namespace garam {

inline Bytes ShareTestBatch(size_t records, int64_t transactional_producer = -1) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  for (size_t i = 0; i < records; ++i) AppendRecord(batch, i, std::nullopt, "job");
  if (transactional_producer >= 0) {
    StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt,
                             RecordBatchView::kTransactionalBit);
  }
  FinishBatch(batch, records, 0, {.id = transactional_producer});
  return Bytes::Take(std::move(batch));
}

// Three partitions on two shards. Requests come from shard 0.
class ShareServiceTest : public ::testing::Test {
 protected:
  struct Fetched {
    std::shared_ptr<PendingShareFetch> pending;
    std::optional<ShareService::FetchResults> results;

    // As "first-last/delivery count" or the error's name, with "|" between partitions.
    std::string text() const {
      if (!results) return "waiting";
      std::string text;
      for (const absl::StatusOr<AcquiredRecords>& result : *results) {
        if (&result != results->data()) text += "|";
        if (!result.ok()) text += ErrcName(ErrcOf(result.status()));
        for (const AcquiredRange& range : result.value_or(AcquiredRecords()).ranges) {
          text += fmt::format("{}-{}/{}", range.first.value(), range.last.value(),
                              range.delivery_count);
        }
      }
      return text;
    }
  };

  ShareServiceTest() {
    backend_.settings.offset_reset.kind = ShareOffsetReset::Kind::kEarliest;
    for (int32_t i = 0; i < 3; ++i) {
      partitions_.push_back(std::make_shared<FakePartition>("jobs", TopicId(), i, i % 2));
    }
    limits_.records_max = limits_.range_records = 10;
    limits_.bytes_max = 1 << 20;
  }
  ~ShareServiceTest() override {
    service_->Stop();
    Run();
  }

  std::unique_ptr<ShareService> MakeService(size_t bytes_max) {
    return std::make_unique<ShareService>(ShareService::Env{
        {&executors_[0], &executors_[1]}, clock_, backend_, Millis(5000), bytes_max});
  }
  void Run(Duration time = {}) {
    for (const MonoTime until = clock_.Mono() + time;; clock_.Advance(Millis(10))) {
      while (executors_[0].RunReady() + executors_[1].RunReady() > 0) continue;
      if (clock_.Mono() >= until) return;
    }
  }

  Fetched& Fetch(const std::string& member, size_t partitions = 1, Duration wait = Millis(500)) {
    Fetched& fetched = fetches_.emplace_back();
    ShareFetchPlan plan{{"workers", member}, {}, limits_, clock_.Mono() + wait, acknowledged_at_};
    plan.partitions.assign(partitions_.begin(), partitions_.begin() + std::ptrdiff_t(partitions));
    fetched.pending = service_->Fetch(
        std::move(plan), 0, [&fetched](auto results) { fetched.results = std::move(results); });
    Run();
    return fetched;
  }
  std::optional<absl::Status>& Ack(const std::string& member, int64_t first, int64_t last,
                                   AcknowledgeType type = AcknowledgeType::kAccept) {
    std::optional<absl::Status>& status = statuses_.emplace_back();
    service_->Acknowledge({"workers", member},
                          {{partitions_[0], {{Offset(first), Offset(last), {type}}}}}, 0,
                          [&status](std::vector<absl::Status> each) { status = each.at(0); });
    Run();
    return status;
  }
  FakeShareBackend::Stored& stored() { return backend_.states[{"workers", TopicId(), 0}]; }
  void Append(size_t records, size_t partition = 0) {
    partitions_[partition]->Append(ShareTestBatch(records));
    Run();
  }

  FakeClock clock_;
  std::array<FakeExecutor, 2> executors_{FakeExecutor(clock_), FakeExecutor(clock_)};
  FakeShareBackend backend_{[this](size_t shard) -> Executor& { return executors_[shard]; }};
  std::vector<std::shared_ptr<FakePartition>> partitions_;
  std::unique_ptr<ShareService> service_ = MakeService(1 << 20);
  AcquireLimits limits_;
  std::optional<MonoTime> acknowledged_at_;
  std::deque<Fetched> fetches_;
  std::deque<std::optional<absl::Status>> statuses_;
};

}  // namespace garam
