#include "broker/partition/producers/transaction_index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/random.h"
#include "common/status.h"
#include "common/testing/seeds.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr auto kRecords = TransactionStep::kRecords;
constexpr auto kCommit = TransactionStep::kCommit;
constexpr auto kAbort = TransactionStep::kAbort;

// A batch of one record; its offset is ten times its index.
ProducerBatch StepAt(int64_t index, int64_t producer_id, TransactionStep step) {
  ProducerBatch batch;
  batch.producer_id = producer_id;
  batch.epoch = 0;
  batch.base_offset = Offset(index * 10);
  batch.step = step;
  return batch;
}

class TransactionIndexTest : public ::testing::Test {
 protected:
  void Apply(int64_t index, int64_t producer_id, TransactionStep step) {
    state_.Apply(LogIndex(index), StepAt(index, producer_id, step));
  }
  int64_t End(int64_t high_watermark = 1000) {
    return state_.LastStableOffset(Offset(high_watermark)).value();
  }
  std::vector<AbortedTransaction> Aborted(int64_t from = 0, int64_t end = 1000) {
    return state_.AbortedIn(Offset(from), Offset(end));
  }

  TransactionIndex state_;
};

// Compaction may already have removed the aborted records.
TEST_F(TransactionIndexTest, AReplayDoesNotListAnAbortThatCompactionHasPassed) {
  state_.ForgetBelow(Offset(25));
  Apply(1, 7, kRecords);
  Apply(2, 7, kAbort);
  Apply(3, 7, kRecords);
  Apply(4, 7, kAbort);
  state_.Committed(LogIndex(4));
  EXPECT_THAT(state_.AbortedIn(Offset(0), Offset(100)),
              ElementsAre(AbortedTransaction{7, Offset(30), Offset(40)}));
}

TEST_F(TransactionIndexTest, EndAllEndsTransactionsWithoutAMarker) {
  Apply(1, 7, kRecords);
  state_.Committed(LogIndex(1));
  state_.EndAll();
  EXPECT_EQ(End(), 1000);
  Apply(2, 7, kCommit);
  Apply(3, 7, kRecords);
  state_.Committed(LogIndex(3));
  EXPECT_EQ(End(), 30);
}

TEST_F(TransactionIndexTest, TheLastStableOffsetIsTheStartOfTheOldestOpenTransaction) {
  EXPECT_EQ(End(), 1000);
  Apply(1, 7, kRecords);
  Apply(2, 8, kRecords);
  Apply(3, 7, kRecords);
  state_.Committed(LogIndex(3));
  EXPECT_EQ(End(), 10);
  EXPECT_EQ(End(5), 5);
  EXPECT_EQ(state_.open_from(), LogIndex(1));
  Apply(4, 7, kCommit);
  EXPECT_EQ(End(), 10) << "a marker counts once it is committed";
  state_.Committed(LogIndex(4));
  EXPECT_EQ(End(), 20);
  Apply(5, 8, kAbort);
  state_.Committed(LogIndex(5));
  EXPECT_EQ(End(), 1000);
  EXPECT_EQ(state_.open_from(), std::nullopt);
}

TEST_F(TransactionIndexTest, ListsAbortedTransactionsThatOverlapARange) {
  Apply(1, 7, kRecords);
  Apply(2, 8, kRecords);
  Apply(3, 8, kAbort);
  Apply(4, 9, kRecords);
  Apply(5, 9, kCommit);
  Apply(6, 7, kAbort);
  state_.Committed(LogIndex(6));
  const AbortedTransaction inner{8, Offset(20), Offset(30)};
  const AbortedTransaction outer{7, Offset(10), Offset(60)};
  EXPECT_THAT(Aborted(), ElementsAre(inner, outer));
  EXPECT_THAT(Aborted(0, 20), ElementsAre(outer));
  EXPECT_THAT(Aborted(31, 40), ElementsAre(outer));
  EXPECT_THAT(Aborted(0, 10), IsEmpty());
  EXPECT_THAT(Aborted(61), IsEmpty());
}

TEST_F(TransactionIndexTest, AMarkerWithoutRecordsChangesNothing) {
  Apply(1, 7, kAbort);
  state_.Committed(LogIndex(1));
  EXPECT_TRUE(state_.empty());
}

TEST_F(TransactionIndexTest, TruncatedEntriesHaveNoEffect) {
  Apply(1, 7, kRecords);
  Apply(2, 7, kAbort);
  Apply(3, 7, kRecords);
  state_.TruncateTo(LogIndex(2));
  Apply(2, 7, kCommit);
  state_.Committed(LogIndex(2));
  EXPECT_EQ(End(), 1000);
  EXPECT_THAT(Aborted(), IsEmpty());
}

TEST_F(TransactionIndexTest, IsFullWhileTooManyAreOpenOrWereAborted) {
  const TransactionLimits limits{.open_max = 3, .aborted_max = 3};
  for (int64_t i = 0; i < 3; ++i) {
    EXPECT_FALSE(state_.IsFull(limits));
    Apply(i + 1, i, kRecords);
  }
  EXPECT_TRUE(state_.IsFull(limits));
  for (int64_t i = 0; i < 3; ++i) Apply(i + 4, i, kAbort);
  state_.Committed(LogIndex(6));
  EXPECT_TRUE(state_.IsFull(limits));
  state_.ForgetBelow(Offset(41));
  EXPECT_FALSE(state_.IsFull(limits));
  EXPECT_EQ(Aborted().size(), 2U);
}

TEST_F(TransactionIndexTest, RejectsACorruptSnapshot) {
  for (int64_t i = 0; i < 3; ++i) Apply(i + 1, i, kRecords);
  Apply(4, 0, kAbort);
  state_.Committed(LogIndex(4));
  const std::string intact = state_.Encode();
  ASSERT_TRUE(TransactionIndex::Decode(intact).ok());
  for (size_t size = 0; size < intact.size(); ++size) {
    EXPECT_EQ(ErrcOf(TransactionIndex::Decode(intact.substr(0, size)).status()), Errc::kStorage);
  }
  for (size_t at = 0; at < intact.size() * 8; ++at) {
    std::string damaged = intact;
    damaged[at / 8] = static_cast<char>(damaged[at / 8] ^ (1 << at % 8));
    EXPECT_FALSE(TransactionIndex::Decode(damaged).ok()) << at;
  }
}

// Applies the same random operations to a TransactionIndex and to a log, and compares each query
// with the result of scanning the whole log.
class TransactionModel {
 public:
  explicit TransactionModel(uint64_t seed) : random_(seed) {}

  void Step() {
    const uint64_t choice = random_.Below(100);
    if (choice < 70) {
      Append();
    } else if (choice < 80) {
      commit_ += static_cast<int64_t>(random_.Below(last_ - commit_ + 1));
      state_.Committed(LogIndex(commit_));
    } else if (choice < 90) {
      last_ = commit_ + static_cast<int64_t>(random_.Below(last_ - commit_ + 1));
      std::erase_if(log_, [this](const auto& entry) { return entry.first > last_; });
      state_.TruncateTo(LogIndex(last_ + 1));
    } else if (choice < 95) {
      Restore();
    } else {
      forgotten_ = std::max(forgotten_, static_cast<int64_t>(random_.Below(commit_ + 1)) * 10);
      state_.ForgetBelow(Offset(forgotten_));
    }
    Compare();
  }

 private:
  void Append() {
    constexpr TransactionStep kSteps[] = {kRecords, kRecords, kRecords, kCommit, kAbort};
    last_ += 1 + static_cast<int64_t>(random_.Below(2));
    const auto producer = static_cast<int64_t>(random_.Below(4));
    log_[last_] = StepAt(last_, producer, kSteps[random_.Below(5)]);
    state_.Apply(LogIndex(last_), log_[last_]);
  }

  // Simulates a restart: decodes a snapshot of the committed state and replays the later entries.
  void Restore() {
    const auto restored = TransactionIndex::Decode(state_.AsOf(LogIndex(commit_)).Encode());
    ASSERT_TRUE(restored.ok()) << restored.status();
    state_ = *restored;
    state_.ForgetBelow(Offset(forgotten_));
    for (auto entry = log_.upper_bound(commit_); entry != log_.end(); ++entry) {
      state_.Apply(LogIndex(entry->first), entry->second);
    }
  }

  void Compare() {
    std::map<int64_t, Offset> open;
    std::vector<AbortedTransaction> aborted;
    for (const auto& [index, batch] : log_) {
      if (index > commit_) break;
      if (batch.step == kRecords) {
        open.try_emplace(batch.producer_id, batch.base_offset);
      } else if (const auto ended = open.extract(batch.producer_id)) {
        if (batch.step == kAbort && batch.base_offset >= Offset(forgotten_)) {
          aborted.push_back({batch.producer_id, ended.mapped(), batch.base_offset});
        }
      }
    }
    Offset stable(commit_ * 10 + 10);
    for (const auto& [producer, first] : open) stable = std::min(stable, first);
    EXPECT_EQ(state_.LastStableOffset(Offset(commit_ * 10 + 10)), stable);
    const Offset from(static_cast<int64_t>(random_.Below(last_ * 10 + 10)));
    const Offset end = from + static_cast<int64_t>(random_.Below(100));
    std::erase_if(aborted, [&](const AbortedTransaction& transaction) {
      return transaction.last_offset < from || transaction.first_offset >= end;
    });
    EXPECT_EQ(state_.AbortedIn(from, end), aborted) << from << " to " << end;
  }

  SeededRandom random_;
  TransactionIndex state_;
  std::map<int64_t, ProducerBatch> log_;  // By index.
  int64_t last_ = 0;
  int64_t commit_ = 0;
  int64_t forgotten_ = 0;  // An offset.
};

TEST(TransactionModelTest, AgreesWithAReplayOfTheWholeLog) {
  const uint64_t seeds = SeedsToRun(300);
  for (uint64_t seed = 1; seed <= seeds && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TransactionModel model(seed);
    for (int step = 0; step < 200; ++step) model.Step();
  }
}

}  // namespace
}  // namespace garam
