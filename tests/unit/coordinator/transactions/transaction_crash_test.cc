// Crashes the coordinator after each possible step between the first request and the last marker.
// Its successor must end the transaction with the same result in all partitions, and that result
// must be the one that the client received.
#include <set>

#include "tests/unit/coordinator/transactions/transaction_fixture.h"

namespace garam {
namespace {

using enum TransactionResult;

class TransactionCrashTest : public TransactionTest {
 protected:
  struct Crash {
    int after = 0;              // The number of steps before the crash.
    bool log_kept = false;      // Appends in flight are committed, but never acknowledged.
    bool sent_arrives = false;  // Markers in flight reach their partitions.
  };

  // Performs one step: commits an append, delivers a marker to one partition, or responds to the
  // markers. Returns false if nothing is pending.
  bool Step() {
    if (!appends_.empty()) {
      CommitOne();
    } else if (!markers_.empty() && delivered_ < markers_[0].partitions.size()) {
      Receive(markers_[0], delivered_++);
    } else if (!markers_.empty()) {
      Sent sent = std::move(markers_[0]);
      markers_.erase(markers_.begin());
      delivered_ = 0;
      std::move(sent.done)(std::vector<absl::Status>(sent.partitions.size()));
    } else {
      return false;
    }
    if (++steps_ == crash_.after) CrashAndRestart();
    return true;
  }
  void Receive(const Sent& sent, size_t partition) {
    results_[sent.partitions[partition]].insert(sent.marker.result);
  }
  void CrashAndRestart() {
    crashed_ = true;
    coordinator_.reset();
    for (const auto& [records, done] : appends_) {
      if (crash_.log_kept) log_.insert(log_.end(), records.begin(), records.end());
    }
    appends_.clear();
    for (const Sent& sent : markers_) {
      for (size_t i = delivered_; crash_.sent_arrives && i < sent.partitions.size(); ++i) {
        Receive(sent, i);
      }
    }
    markers_.clear();
    delivered_ = 0;
    StartCoordinator();
  }

  // Sends `request` again after a crash, until it gets a response.
  template <class Request>
  auto CallWithRetries(Request request) {
    while (true) {
      auto response = request();
      const bool crashed = crashed_;
      while (!response->has_value() && crashed == crashed_ && Step()) {
      }
      if (response->has_value()) return response;
    }
  }

  // Returns false if the run finished before the crash was due.
  bool Run(const Crash& crash, TransactionResult result, int16_t version) {
    crash_ = crash;
    const ProducerIdentity producer = **ValueOf(CallWithRetries([&] { return Init(); }));
    const std::vector<TopicPartition> partitions = {{"a", 0}, {"a", 1}, {"b", 0}};
    EXPECT_THAT(StatusOf(CallWithRetries([&] { return Add(producer, partitions, version); })),
                IsOk());
    const auto end = CallWithRetries([&] { return End(producer, result, version); });
    EXPECT_THAT(StatusOf(end), IsOk());
    while (Step()) {
    }
    for (const TopicPartition& partition : partitions) {
      EXPECT_THAT(results_[partition], ::testing::ElementsAre(result)) << partition.first;
    }
    EXPECT_EQ(Status(), result == kCommit ? TransactionStatus::kCompleteCommit
                                          : TransactionStatus::kCompleteAbort);
    const ProducerIdentity next = **ValueOf(end);
    EXPECT_EQ(next.epoch, producer.epoch + (version == 2 ? 1 : 0));
    EXPECT_THAT(StatusOf(CallWithRetries([&] { return Add(next, {{"c", 0}}, version); })), IsOk());
    return crashed_;
  }
  void Reset() {
    appends_.clear();
    markers_.clear();
    log_.clear();
    results_.clear();
    steps_ = 0;
    delivered_ = 0;
    crashed_ = false;
    StartCoordinator();
  }

 private:
  Crash crash_;
  int steps_ = 0;
  size_t delivered_ = 0;  // The number of partitions that have received markers_[0].
  bool crashed_ = false;
  std::map<TopicPartition, std::set<TransactionResult>> results_;
};

TEST_F(TransactionCrashTest, NoCrashLeavesHalfATransaction) {
  for (int variant = 0; variant < 16; ++variant) {
    const TransactionResult result = (variant & 1) != 0 ? kCommit : kAbort;
    const int16_t version = (variant & 2) != 0 ? 2 : 0;
    Crash crash{1, (variant & 4) != 0, (variant & 8) != 0};
    while (true) {
      SCOPED_TRACE(::testing::Message() << "variant " << variant << ", step " << crash.after);
      Reset();
      if (!Run(crash, result, version)) break;
      ++crash.after;
    }
    EXPECT_GE(crash.after, 8);  // Three requests, three markers, the response, the completion.
  }
}

}  // namespace
}  // namespace garam
