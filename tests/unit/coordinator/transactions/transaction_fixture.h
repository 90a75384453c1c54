// A transaction coordinator with a fake log and fake partitions. The test decides when appends
// commit and when markers get their responses.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "tests/unit/coordinator/metadata/pass_time.h"

namespace garam {

class TransactionTest : public ::testing::Test {
 protected:
  using Produced = std::shared_ptr<std::optional<absl::StatusOr<ProducerIdentity>>>;
  using Done = std::shared_ptr<std::optional<absl::Status>>;
  struct Sent {
    TransactionMarker marker{};
    std::vector<TopicPartition> partitions{};
    TransactionCoordinator::MarkersDone done{};
  };

  TransactionTest() { StartCoordinator(); }

  // Creates a new coordinator and applies the committed records to it, as after a leader change.
  void StartCoordinator() {
    ++epoch_;
    coordinator_ = std::make_unique<TransactionCoordinator>(TransactionCoordinator::Env{
        limits_, [this] { return now_; },
        [this](const std::vector<KeyedRecord>& records, TransactionCoordinator::StatusDone done) {
          appends_.emplace_back(records, std::move(done));
        },
        [this](TransactionCoordinator::StatusDone done) {
          appends_.emplace_back(std::vector<KeyedRecord>(), std::move(done));
        },
        [this](TransactionCoordinator::IdDone done) { std::move(done)(next_id_++); },
        [this](const TransactionMarker& marker, std::vector<TopicPartition> partitions,
               TransactionCoordinator::MarkersDone done) {
          markers_.push_back({marker, std::move(partitions), std::move(done)});
        },
        [this] { return epoch_; }, [this] { return version_; }, &memory_,
        [this](TransactionResult result, Duration took) { ended_.emplace_back(result, took); },
        &id_memory_, [this](Offset offset) { return offset < recovered_end_; },
        [this](const TopicPartition& partition) { return last_loss_[partition.first]; },
        [this](const TopicPartition& partition, Term epoch) {
          return epoch < last_loss_[partition.first];
        }});
    for (const KeyedRecord& record : log_) EXPECT_TRUE(coordinator_->Apply(record).ok());
    coordinator_->Lead();
  }

  // Commits and applies the oldest pending append.
  void CommitOne() {
    auto [records, done] = std::move(appends_.front());
    appends_.pop_front();
    for (KeyedRecord& record : records) {
      record.offset = Offset(std::ssize(log_));
      log_.push_back(record);
      EXPECT_TRUE(coordinator_->Apply(record).ok());
    }
    std::move(done)(absl::OkStatus());
  }
  void Commit() {
    while (!appends_.empty()) CommitOne();
  }
  void RespondToMarkers(const absl::Status& response = absl::OkStatus()) {
    for (Sent& sent : std::exchange(markers_, {})) {
      std::move(sent.done)(std::vector<absl::Status>(sent.partitions.size(), response));
    }
  }
  // Completes all pending appends and markers.
  void Finish() {
    while (!appends_.empty() || !markers_.empty()) {
      Commit();
      RespondToMarkers();
    }
  }
  void Pass(Duration time) { PassTime(time, now_, *coordinator_); }

  Produced Init(std::optional<ProducerIdentity> expected = {}, const std::string& id = "t",
                int32_t timeout_ms = 60'000) {
    auto produced = std::make_shared<std::optional<absl::StatusOr<ProducerIdentity>>>();
    coordinator_->InitProducer(id, timeout_ms, expected,
                               [produced](auto result) { *produced = std::move(result); });
    return produced;
  }
  Done Add(const ProducerIdentity& producer, std::vector<TopicPartition> partitions,
           int16_t client_version = 0) {
    auto done = std::make_shared<std::optional<absl::Status>>();
    coordinator_->AddPartitions("t", producer, std::move(partitions), client_version,
                                [done](absl::Status status) { *done = std::move(status); });
    return done;
  }
  Produced End(const ProducerIdentity& producer, TransactionResult result,
               int16_t client_version = 0) {
    auto produced = std::make_shared<std::optional<absl::StatusOr<ProducerIdentity>>>();
    coordinator_->End("t", producer, result, client_version,
                      [produced](auto outcome) { *produced = std::move(outcome); });
    return produced;
  }
  // Returns a producer with an open transaction in two partitions.
  ProducerIdentity BeginTransaction(int16_t client_version = 0) {
    const Produced producer = Init();
    Finish();
    Add(**ValueOf(producer), {{"a", 0}, {"b", 1}}, client_version);
    Finish();
    return **ValueOf(producer);
  }

  static const absl::StatusOr<ProducerIdentity>* ValueOf(const Produced& produced) {
    EXPECT_TRUE(produced->has_value());
    EXPECT_TRUE((*produced)->ok()) << (*produced)->status();
    return &**produced;
  }
  static absl::Status StatusOf(const Produced& produced) {
    return produced->has_value() ? (*produced)->status() : absl::UnknownError("no response");
  }
  static absl::Status StatusOf(const Done& done) {
    return done->value_or(absl::UnknownError("no response"));
  }
  TransactionStatus Status() const { return (*coordinator_->Describe("t"))->status; }

  Moment now_{MonoTime(std::chrono::hours(1)), 1'700'000'000'000};
  TransactionalIdLimits limits_;
  MemoryBudget memory_{1 << 20};
  MemoryBudget id_memory_{1 << 19};
  int16_t version_ = 2;
  int32_t epoch_ = 0;
  Offset recovered_end_{0};                // The end of the coordinator's log at its recovery.
  std::map<std::string, Term> last_loss_;  // The leader epoch that followed a topic's last loss.
  int64_t next_id_ = 1000;
  std::vector<KeyedRecord> log_;
  std::deque<std::pair<std::vector<KeyedRecord>, TransactionCoordinator::StatusDone>> appends_;
  std::vector<Sent> markers_;
  std::vector<std::pair<TransactionResult, Duration>> ended_;
  std::unique_ptr<TransactionCoordinator> coordinator_;
};

}  // namespace garam
