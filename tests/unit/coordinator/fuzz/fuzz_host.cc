#include "tests/unit/coordinator/fuzz/fuzz_host.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/testing/status_matchers.h"

namespace garam {

FuzzHost::~FuzzHost() {
  if (!::testing::Test::HasFailure() && std::uncaught_exceptions() == 0) return;
  for (const std::string& event : history_) std::cout << "  " << event << "\n";
}

void FuzzHost::Start(HostedCoordinator& coordinator) {
  coordinator_ = &coordinator;
  while (!uncommitted_.empty()) CommitOne();
  Lead();
}

void FuzzHost::Append(std::vector<KeyedRecord> records, StatusDone done, int64_t producer_id) {
  EXPECT_TRUE(leads_ || coordinator_ == nullptr) << "a coordinator appends after it has resigned";
  Batch batch{{}, std::move(done)};
  if (refuses_ && OneIn(12)) {
    history_.emplace_back("an append is refused");
    return Finish(batch,
                  MakeError(Pick({Errc::kCoordinatorNotAvailable, Errc::kRecordTooLarge}), ""));
  }
  for (KeyedRecord& record : records) batch.entries.push_back({std::move(record), producer_id});
  uncommitted_.push_back(std::move(batch));
}

void FuzzHost::Drain(StatusDone done) { uncommitted_.push_back({{}, std::move(done)}); }

void FuzzHost::AppendMarker(int64_t producer_id, TransactionResult result) {
  history_.push_back(absl::StrCat("marker of producer ", producer_id));
  uncommitted_.push_back({{{std::nullopt, producer_id, result}}, nullptr});
}

void FuzzHost::Step() {
  if (!leads_ && OneIn(2)) return Lead();
  const uint64_t event = random_.Below(100);
  if (event < 30) return Settle();
  if (event < 50) return CommitOne();
  if (event < 65) return CompleteOne();
  if (event < 72) return RunOneLater();
  if (event < 76) return TimeOutOne();
  if (event < 78) return Resign();
  if (event < 80) return coordinator_->Expire();
  Pass(Millis(event < 98 ? Pick({1, 100, 600, 3000}) : Pick({12'000, 70'000})));
}

void FuzzHost::Settle() {
  history_.emplace_back("settle");
  if (!leads_) Lead();
  while (!uncommitted_.empty() || !completions_.empty() || !later_.empty()) {
    CommitOne();
    CompleteOne();
    RunOneLater();
  }
}

void FuzzHost::Pass(Duration time) {
  constexpr int kTicksAtOnceMax = 100;
  history_.push_back(absl::StrCat(std::chrono::duration_cast<Millis>(time).count(), " ms pass"));
  const MonoTime until = now_.mono + time;
  int ticks = 0;
  while (true) {
    const MonoTime next = coordinator_->NextDeadline().value_or(MonoTime::max());
    const MonoTime to = std::clamp(next, now_.mono, until);
    if (to > now_.mono) ticks = 0;
    now_.wall_ms += std::chrono::duration_cast<Millis>(to - now_.mono).count();
    now_.mono = to;
    if (next > until) return;
    if (++ticks > kTicksAtOnceMax) throw std::logic_error("a deadline stays in the past");
    coordinator_->Tick();
  }
}

void FuzzHost::Load(HostedCoordinator& other) {
  for (const Entry& entry : OneIn(2) ? Compacted() : log_) Apply(entry, other);
  other.Lead();
}

size_t FuzzHost::Begin(std::string kind, const std::string& details) {
  constexpr size_t kDetailsBytesMax = 200;
  history_.push_back(
      absl::StrCat("#", requests_.size(), " ", kind, " ", details.substr(0, kDetailsBytesMax)));
  requests_.push_back({std::move(kind)});
  return requests_.size() - 1;
}

void FuzzHost::Complete(size_t request, const absl::Status& status) {
  const std::string outcome(status.ok() ? "ok" : ErrcName(ErrcOf(status)));
  history_.push_back(absl::StrCat("#", request, " -> ", outcome));
  EXPECT_FALSE(std::exchange(requests_[request].complete, true)) << "#" << request << " again";
  EXPECT_NE(outcome, "Unknown") << "#" << request << " fails without a code: " << status;
  if (status.ok()) succeeded_.insert(requests_[request].kind);
}

void FuzzHost::ExpectAllComplete() const {
  for (size_t i = 0; i < requests_.size(); ++i) {
    EXPECT_TRUE(requests_[i].complete) << "#" << i << " never completes";
  }
}

void FuzzHost::Apply(const Entry& entry, HostedCoordinator& to) {
  if (!entry.record) return to.EndTransaction(entry.producer_id, entry.result);
  EXPECT_THAT(entry.producer_id == kNoProducer ? to.Apply(*entry.record)
                                               : to.ApplyPending(*entry.record, entry.producer_id),
              IsOk());
}

// A record outside a transaction removes the earlier records of its key. Half of the time the
// tombstones are old enough to be removed as well.
std::vector<FuzzHost::Entry> FuzzHost::Compacted() {
  const bool keeps_tombstones = OneIn(2);
  std::set<std::string_view> superseded;
  std::vector<Entry> kept;
  for (auto entry = log_.rbegin(); entry != log_.rend(); ++entry) {
    if (entry->record) {
      if (superseded.contains(entry->record->key.view())) continue;
      if (entry->producer_id == kNoProducer) superseded.insert(entry->record->key.view());
      if (!entry->record->value && !keeps_tombstones) continue;
    }
    kept.push_back(*entry);
  }
  std::reverse(kept.begin(), kept.end());
  return kept;
}

void FuzzHost::CommitOne() {
  if (uncommitted_.empty()) return;
  Batch batch = std::move(uncommitted_.front());
  uncommitted_.pop_front();
  history_.push_back(absl::StrCat("commit of ", batch.entries.size(), " records"));
  for (Entry& entry : batch.entries) {
    if (entry.record) entry.record->offset = Offset(next_offset_++);
    log_.push_back(entry);
    Apply(entry, *coordinator_);
  }
  const bool is_drain = batch.entries.empty();
  Finish(batch, absl::OkStatus());
  // A drain does not wait for the acknowledgements of the appends before it.
  if (is_drain && !completions_.empty() && OneIn(2)) {
    std::rotate(completions_.begin(), completions_.end() - 1, completions_.end());
  }
}

void FuzzHost::Finish(Batch& batch, absl::Status status) {
  if (batch.done == nullptr) return;
  append_failed_ = append_failed_ || !status.ok();
  completions_.emplace_back(
      [done = std::exchange(batch.done, nullptr), status = std::move(status)]() mutable {
        std::move(done)(std::move(status));
      });
}

void FuzzHost::CompleteOne() {
  if (completions_.empty()) return;
  Task completion = std::move(completions_.front());
  completions_.pop_front();
  std::move(completion)();
}

void FuzzHost::RunOneLater() {
  if (later_.empty()) return;
  std::swap(later_[random_.Below(later_.size())], later_.back());
  Task task = std::move(later_.back());
  later_.pop_back();
  std::move(task)();
}

// The records stay in the log, and may still commit.
void FuzzHost::TimeOutOne() {
  for (Batch& batch : uncommitted_) {
    if (batch.entries.empty() || batch.done == nullptr) continue;
    history_.emplace_back("an append times out");
    return Finish(batch, MakeError(Errc::kCoordinatorNotAvailable, "timed out"));
  }
}

// The next leader has some prefix of the uncommitted batches.
void FuzzHost::Resign() {
  history_.emplace_back("resign");
  coordinator_->Resign();
  leads_ = false;
  for (Batch& batch : uncommitted_) Finish(batch, MakeError(Errc::kNotCoordinator, "resigned"));
  uncommitted_.resize(random_.Below(uncommitted_.size() + 1));
  while (!uncommitted_.empty()) CommitOne();
  if (OneIn(2)) return;
  history_.emplace_back("the log is compacted and applied again");
  log_ = Compacted();
  coordinator_->Clear();
  for (const Entry& entry : log_) Apply(entry, *coordinator_);
}

void FuzzHost::Lead() {
  history_.emplace_back("lead");
  while (!uncommitted_.empty()) CommitOne();
  leads_ = true;
  append_failed_ = false;
  ++term_;
  coordinator_->Lead();
}

}  // namespace garam
