#include "cli/experiment/ledger.h"

#include <gtest/gtest.h>

namespace garam::experiment {
namespace {

// A partition whose records 0 to 4 were acknowledged. Record 5 may have been in flight.
Ledger FiveAcknowledged() {
  Ledger ledger(0);
  ledger.OnAcknowledged({.offset = 0, .first = 0, .count = 2}, 10);
  ledger.OnAcknowledged({.offset = 2, .first = 2, .count = 3}, 20);
  return ledger;
}

Call LogOf(const std::vector<int64_t>& numbers) {
  Call log{.kind = Call::Kind::kFinal, .high = static_cast<int64_t>(numbers.size()), .runs = {}};
  for (const int64_t number : numbers) {
    log.runs.push_back(
        {.offset = static_cast<int64_t>(log.runs.size()), .epoch = 1, .first = number});
  }
  return log;
}

std::string TextOf(const RecordCounts& counts) {
  return std::to_string(counts.acknowledged) + " acknowledged, " + std::to_string(counts.lost) +
         " lost, " + std::to_string(counts.duplicated) + " duplicated, " +
         std::to_string(counts.reordered) + " reordered";
}

TEST(LedgerTest, AccountsForEveryRecord) {
  const Ledger ledger = FiveAcknowledged();
  const std::pair<std::vector<int64_t>, std::string> logs[] = {
      {{0, 1, 2, 3, 4}, "5 acknowledged, 0 lost, 0 duplicated, 0 reordered"},
      {{0, 1, 2, 3, 4, 5}, "5 acknowledged, 0 lost, 0 duplicated, 0 reordered"},
      {{0, 1}, "5 acknowledged, 3 lost, 0 duplicated, 0 reordered"},
      {{0, 1, 2, 3}, "5 acknowledged, 1 lost, 0 duplicated, 0 reordered"},
      {{}, "5 acknowledged, 5 lost, 0 duplicated, 0 reordered"},
      {{0, 1, 2, 3, 4, 2, 4, 4}, "5 acknowledged, 0 lost, 3 duplicated, 0 reordered"},
      {{0, 3, 1, 2, 4}, "5 acknowledged, 0 lost, 0 duplicated, 3 reordered"},
  };
  for (const auto& [stored, text] : logs) EXPECT_EQ(TextOf(ledger.Verify(LogOf(stored))), text);
}

TEST(LedgerTest, CountsAddUp) {
  RecordCounts sum = FiveAcknowledged().Verify(LogOf({0, 1, 3, 2, 1}));
  sum += FiveAcknowledged().Verify(LogOf({}));
  EXPECT_EQ(TextOf(sum), "10 acknowledged, 6 lost, 1 duplicated, 2 reordered");
}

TEST(LedgerTest, ARecordAcknowledgedWithoutAnOffsetMayBeAtAnyOffset) {
  Ledger ledger(0);
  for (const int64_t number : {0, 1, 2}) ledger.OnAcknowledged({.first = number}, number);
  EXPECT_EQ(TextOf(ledger.Verify(LogOf({1, 0}))),
            "3 acknowledged, 1 lost, 0 duplicated, 0 reordered");
}

TEST(LedgerTest, WritesAndReadsHaveGapsOfTheirOwn) {
  Ledger ledger = FiveAcknowledged();
  ledger.OnRead({{0, 1, 0, 5}}, 22);
  ledger.Cut(25);
  ledger.OnAcknowledged({.offset = 5, .first = 5}, 60);
  ledger.OnRead({}, 40);
  ledger.OnReread({{0, 1, 0, 5}});
  ledger.OnRead({{5, 1, 5, 1}}, 65);
  const Ledger::Gaps gaps = ledger.Cut(66);
  EXPECT_EQ(gaps.acknowledged.longest_ns, 40);
  EXPECT_EQ(gaps.acknowledged.longest_from_ns, 20);
  EXPECT_EQ(gaps.read.longest_ns, 43);
}

TEST(LedgerTest, ARecordThatAnyConsumerHasReadMustStayAtItsOffset) {
  Ledger ledger(0);
  ledger.OnRead({{0, 1, 0, 3}}, 10);
  ledger.OnReread({{0, 1, 0, 4}});
  EXPECT_EQ(ledger.Verify(LogOf({0, 1, 2, 3, 4})).vanished, 0);
  EXPECT_EQ(ledger.Verify(LogOf({0, 1, 2})).vanished, 1);
  // Both consumers have read record 2, which counts once.
  EXPECT_EQ(ledger.Verify(LogOf({0, 1, 7, 3})).vanished, 1);
  ledger.OnReread({{1, 1, 9, 1}});
  EXPECT_EQ(ledger.Verify(LogOf({0, 1, 2, 3})).vanished, 1);
}

}  // namespace
}  // namespace garam::experiment
