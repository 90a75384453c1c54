// The coordinator dies after any step between the first request and the last marker. Whoever comes
// next ends every transaction in one way in all of its partitions, and as its client was told.
#include <set>

#include "tests/unit/coordinator/transactions/transaction_fixture.h"

namespace garam {
namespace {

using enum TransactionResult;

class TransactionCrashTest : public TransactionTest {
 protected:
  struct Crash {
    int after = 0;          // Steps.
    bool log_kept = false;  // What was being appended is committed, though nobody has heard of it.
    bool sent_arrives = false;  // So are markers on their way.
  };

  // One thing happens: an append is committed, or one partition gets its marker. False: nothing is
  // left to happen.
  bool Step() {
    if (!appends_.empty()) {
      CommitOne();
    } else if (!markers_.empty() && told_ < markers_[0].partitions.size()) {
      Receive(markers_[0], told_++);
    } else if (!markers_.empty()) {
      Sent sent = std::move(markers_[0]);
      markers_.erase(markers_.begin());
      told_ = 0;
      std::move(sent.done)(std::vector<absl::Status>(sent.partitions.size()));
    } else {
      return false;
    }
    if (++steps_ == crash_.after) Die();
    return true;
  }
  void Receive(const Sent& sent, size_t partition) {
    results_[sent.partitions[partition]].insert(sent.marker.result);
  }
  void Die() {
    crashed_ = true;
    coordinator_.reset();
    for (const auto& [records, done] : appends_) {
      if (crash_.log_kept) log_.insert(log_.end(), records.begin(), records.end());
    }
    appends_.clear();
    for (const Sent& sent : markers_) {
      for (size_t i = told_; crash_.sent_arrives && i < sent.partitions.size(); ++i) {
        Receive(sent, i);
      }
    }
    markers_.clear();
    told_ = 0;
    Open();
  }

  // A client sends `request` until it is answered, whoever coordinates.
  template <class Request>
  auto Insist(Request request) {
    while (true) {
      auto answer = request();
      const bool crashed = crashed_;
      while (!answer->has_value() && crashed == crashed_ && Step()) {
      }
      if (answer->has_value()) return answer;
    }
  }

  // False: no crash came, for there were not so many steps.
  bool Run(const Crash& crash, TransactionResult result, int16_t version) {
    crash_ = crash;
    const ProducerIdentity producer = **ValueOf(Insist([&] { return Init(); }));
    const std::vector<TopicPartition> partitions = {{"a", 0}, {"a", 1}, {"b", 0}};
    EXPECT_THAT(StatusOf(Insist([&] { return Add(producer, partitions, version); })), IsOk());
    const auto end = Insist([&] { return End(producer, result, version); });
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
    EXPECT_THAT(StatusOf(Insist([&] { return Add(next, {{"c", 0}}, version); })), IsOk());
    return crashed_;
  }
  void Reset() {
    appends_.clear();
    markers_.clear();
    log_.clear();
    results_.clear();
    steps_ = 0;
    told_ = 0;
    crashed_ = false;
    Open();
  }

 private:
  Crash crash_;
  int steps_ = 0;
  size_t told_ = 0;  // Partitions of markers_[0] that have it.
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
    EXPECT_GE(crash.after, 8);  // Three requests, three partitions, their answer, the end.
  }
}

}  // namespace
}  // namespace garam
