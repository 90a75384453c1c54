#include "client/dead_letters/redrive.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>

#include "client/admin/group_offsets.h"
#include "client/browse/writer.h"
#include "client/core/current_reads.h"
#include "client/core/hint.h"
#include "client/requests/offsets.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

using kafka::ErrorCode;
using State = Outcome::State;

// Enough to halve a rejected batch down to one letter, and to lose some claims to other senders.
constexpr int kRoundsMax = 20;
constexpr int64_t kPreviewFailuresMax = 5;
constexpr size_t kPreviewedOriginsMax = 1'000'000;
constexpr int64_t kSearchBytesMax = 32 << 20;
// A partition is trusted to remember a producer id for this long. The default of
// producer.id.expiration.ms is a day.
constexpr int64_t kProducerMemoryMs = int64_t{60} * 60 * 1'000;

// Whether the error is about the batch's records, so that a part of the batch may be accepted.
bool IsAboutRecords(const absl::Status& status) {
  const ErrorCode code = client::CodeOf(status);
  return code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge ||
         code == ErrorCode::kInvalidRecord;
}

// Whether the error proves that the batch has not been stored.
bool IsRejection(const absl::Status& status) {
  const ErrorCode code = client::CodeOf(status);
  return IsAboutRecords(status) || code == ErrorCode::kTopicAuthorizationFailed ||
         code == ErrorCode::kInvalidTopicException || code == ErrorCode::kInvalidTimestamp;
}

absl::Status CannotFinish(const Batch& batch, const absl::Status& reason) {
  return client::WithHint(
      absl::FailedPreconditionError(
          fmt::format("an earlier send to {}-{} is unconfirmed and cannot be finished: {}",
                      batch.claim.target, batch.claim.partition, std::string(reason.message()))),
      fmt::format("Look for the record at or after offset {} of that partition. If it is missing, "
                  "choose to send the letter again (--again).",
                  batch.claim.end_offset));
}

struct Search {
  std::optional<int64_t> base_offset;
  bool is_complete = false;  // Every offset since the claim has been examined.
};

Search SearchTarget(client::Client& client, const Batch& batch) {
  const Claim& claim = batch.claim;
  Search search;
  const absl::StatusOr<browse::Topic> target = FindTopicOnce(client, claim.target);
  if (!target.ok() || target->id != claim.target_id) return search;
  int64_t contiguous_end = claim.end_offset;
  const browse::Range range{claim.partition, claim.end_offset, std::numeric_limits<int64_t>::max()};
  const auto progress =
      browse::ReadRange(client, *target, range, kSearchBytesMax, [&](const browse::Record& each) {
        if (each.offset == contiguous_end) ++contiguous_end;
        if (each.producer_id == batch.producer_id) search.base_offset = each.offset;
        return !search.base_offset;
      });
  search.is_complete = progress.ok() && progress->is_at_end && progress->next == contiguous_end;
  return search;
}

// One attempt to produce a batch.
struct Attempt {
  Entry entry;  // Its kClaim or kJoin.
  std::vector<Delivery> deliveries;
};

// Sends the letters of one step. A round announces attempts in the history, produces the batches
// that the history permits, and records the results. Letters that are left start another round.
class Sender {
 public:
  Sender(client::Client& client, HistoryLog& log, Planner& planner, int64_t again_before)
      : client_(client), again_before_(again_before), log_(log), planner_(planner) {}

  absl::StatusOr<SendResult> Run();

 private:
  std::optional<Mark> MarkOf(const PlannedLetter& letter) const {
    return DecidingMark(log_.history(), letter.id, letter.fingerprint, again_before_);
  }
  absl::Status RunRound();
  absl::Status SkipSentLetters();
  absl::Status PrepareClaims(std::vector<Delivery> deliveries, std::vector<Attempt>& attempts);
  absl::Status PrepareJoin(const Batch& batch, std::vector<Attempt>& attempts);
  absl::Status Produce(Attempt& attempt);
  void Conclude(const Attempt& attempt, Entry::Kind kind, int64_t offset = 0);
  void ReportStored(const Claim& claim, int64_t base_offset, State state);
  void ReportBatch(const Batch& batch, const Outcome& outcome);
  void Report(LetterId letter, Outcome outcome);
  void ReportPending(const absl::Status& error);

  client::Client& client_;
  const int64_t again_before_;
  HistoryLog& log_;
  Planner& planner_;
  // The letters without an outcome. Those that only finish an earlier send have no delivery.
  std::map<LetterId, PlannedLetter> pending_;
  std::vector<Entry> conclusions_;  // Not appended yet.
  SendResult result_;
};

absl::StatusOr<SendResult> Sender::Run() {
  ASSIGN_OR_RETURN(std::vector<PlannedLetter> planned, planner_.PlanStep(log_.history()));
  for (PlannedLetter& letter : planned) {
    const LetterId id = letter.id;
    if (!letter.delivery.ok() && ActionFor(MarkOf(letter), again_before_) == Action::kSend) {
      result_.outcomes[id] = {.error = letter.delivery.status()};
    } else {
      pending_[id] = std::move(letter);
    }
  }
  absl::Status& interruption = result_.interruption;
  for (int round = 0; round < kRoundsMax && interruption.ok() && !pending_.empty(); ++round) {
    interruption = RunRound();
    interruption.Update(log_.Append(std::exchange(conclusions_, {})));
  }
  if (interruption.ok() && !pending_.empty()) {
    interruption = absl::UnavailableError("other requests keep claiming the same letters");
  }
  ReportPending(interruption);
  // The next step tries again if this fails.
  if (interruption.ok()) log_.RemoveObsolete().IgnoreError();
  return std::move(result_);
}

// Records the duplicates among them, so that a list of letters need not read originals.
absl::Status Sender::SkipSentLetters() {
  std::map<int64_t, std::vector<Duplicate>> duplicates;  // By the producer id of the batch.
  for (auto next = pending_.begin(); next != pending_.end();) {
    const PlannedLetter& letter = (next++)->second;
    const std::optional<Mark> mark = MarkOf(letter);
    if (ActionFor(mark, again_before_) != Action::kSkip) continue;
    const Batch& batch = *mark->batch;
    const Stamp stamp = letter.fingerprint.stamp;
    if (const auto own = log_.history().MarkOf(letter.id, stamp); !own || own->batch != &batch) {
      duplicates[batch.producer_id].push_back({letter.id, stamp, mark->index});
    }
    Report(letter.id,
           {State::kAlreadySent, {batch.claim.target, batch.claim.partition}, mark->Offset()});
  }
  if (duplicates.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const browse::Producer unique, browse::NewIdempotentProducer(client_));
  for (auto& [producer_id, letters] : duplicates) {
    conclusions_.push_back({.kind = Entry::Kind::kDuplicates,
                            .producer_id = producer_id,
                            .attempt = unique.stamp.id,
                            .duplicates = std::move(letters)});
  }
  return absl::OkStatus();
}

absl::Status Sender::RunRound() {
  RETURN_IF_ERROR(SkipSentLetters());
  std::vector<Delivery> deliveries;
  std::set<int64_t> unconfirmed;
  OriginSet origins;  // A duplicate waits for the result of the first letter.
  for (auto next = pending_.begin(); next != pending_.end();) {
    const PlannedLetter& letter = (next++)->second;
    const std::optional<Mark> mark = MarkOf(letter);
    if (ActionFor(mark, again_before_) == Action::kFinish) {
      unconfirmed.insert(mark->batch->producer_id);
    } else if (!letter.delivery.ok()) {
      Report(letter.id,
             {.error = absl::AbortedError("another request has just failed to send it")});
    } else if (origins.Add(letter.fingerprint.origin)) {
      deliveries.push_back(*letter.delivery);
    }
  }
  std::vector<Attempt> attempts;
  for (const int64_t producer_id : unconfirmed) {
    RETURN_IF_ERROR(PrepareJoin(log_.history().batches().at(producer_id), attempts));
  }
  RETURN_IF_ERROR(PrepareClaims(std::move(deliveries), attempts));
  std::vector<Entry> entries;
  for (const Attempt& attempt : attempts) entries.push_back(attempt.entry);
  RETURN_IF_ERROR(log_.Append(entries));
  absl::Status status;
  for (Attempt& attempt : attempts) {
    if (status.ok() && log_.history().Permits(attempt.entry.producer_id, attempt.entry.attempt)) {
      status = Produce(attempt);
    } else {
      Conclude(attempt, Entry::Kind::kRelease);
    }
  }
  return status;
}

absl::Status Sender::PrepareClaims(std::vector<Delivery> deliveries,
                                   std::vector<Attempt>& attempts) {
  if (deliveries.empty()) return absl::OkStatus();
  std::set<client::TopicPartition> partitions;
  for (const Delivery& each : deliveries) partitions.insert({each.target.name, each.partition});
  client::OffsetsAt ends;
  RETURN_IF_ERROR(client::ReadFromLeaders(client_, partitions, [&] {
    ends = client::ListOffsets(client_, {partitions.begin(), partitions.end()}, client::kLatest);
    return absl::OkStatus();
  }));
  for (std::vector<Delivery>& batch : SplitIntoBatches(std::move(deliveries))) {
    ASSIGN_OR_RETURN(const int64_t end, ends.at({batch[0].target.name, batch[0].partition}));
    ASSIGN_OR_RETURN(const browse::Producer producer, browse::NewIdempotentProducer(client_));
    const int64_t id = producer.stamp.id;
    Entry entry{Entry::Kind::kClaim, id, id, log_.end(), ClaimOf(batch, end)};
    attempts.push_back({std::move(entry), std::move(batch)});
  }
  return absl::OkStatus();
}

absl::Status Sender::PrepareJoin(const Batch& batch, std::vector<Attempt>& attempts) {
  const client::TopicPartition target{batch.claim.target, batch.claim.partition};
  Search search;
  RETURN_IF_ERROR(client::ReadFromLeaders(client_, {target}, [&] {
    search = SearchTarget(client_, batch);
    return absl::OkStatus();
  }));
  if (search.base_offset) {
    conclusions_.push_back(
        {Entry::Kind::kSent, batch.producer_id, batch.producer_id, *search.base_offset});
    ReportStored(batch.claim, *search.base_offset, State::kFinished);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<Delivery>> deliveries;
  if (!log_.history().IsCurrent(batch)) {
    deliveries = absl::FailedPreconditionError("some of its letters have been sent again since");
  } else if (!search.is_complete &&
             batch.timestamp_ms < admin::CurrentTimeMs() - kProducerMemoryMs) {
    deliveries = absl::FailedPreconditionError(
        "it is more than an hour old, and the partition cannot be searched for it");
  } else {
    deliveries = planner_.PlanAgain(batch.claim);
  }
  if (deliveries.ok()) {
    // A new producer id serves as a unique number.
    ASSIGN_OR_RETURN(const browse::Producer unique, browse::NewIdempotentProducer(client_));
    attempts.push_back(
        {{Entry::Kind::kJoin, batch.producer_id, unique.stamp.id}, *std::move(deliveries)});
    return absl::OkStatus();
  }
  const absl::Status& error = deliveries.status();
  const bool is_temporary = kafka::IsRetriable(client::CodeOf(error));
  if (is_temporary && !IsOriginalUnavailable(error)) return error;
  ReportBatch(batch, {.state = State::kUnconfirmed,
                      .destination = target,
                      .error = is_temporary ? error : CannotFinish(batch, error)});
  return absl::OkStatus();
}

absl::Status Sender::Produce(Attempt& attempt) {
  const Batch& batch = log_.history().batches().at(attempt.entry.producer_id);
  const Claim& claim = batch.claim;
  const bool is_first = attempt.entry.kind == Entry::Kind::kClaim;
  std::vector<browse::Contents> records;
  for (Delivery& delivery : attempt.deliveries) records.push_back(std::move(delivery.contents));
  const browse::Producer producer{{.id = attempt.entry.producer_id, .epoch = 0, .sequence = 0}};
  const absl::StatusOr<int64_t> offset =
      browse::ProduceToFit(client_, attempt.deliveries.front().target, claim.partition, records,
                           admin::CurrentTimeMs(), producer, attempt.deliveries.front().compressed);
  if (offset.ok()) {
    Conclude(attempt, Entry::Kind::kSent, *offset);
    ReportStored(claim, *offset, is_first ? State::kSent : State::kFinished);
    if (is_first) {
      result_.unchecked += std::ranges::count_if(attempt.deliveries, &Delivery::is_unchecked);
      result_.uncertain += std::ranges::count_if(attempt.deliveries, &Delivery::is_uncertain);
    }
    return absl::OkStatus();
  }
  if (IsRejection(offset.status())) Conclude(attempt, Entry::Kind::kRelease);
  if (client::CodeOf(offset.status()) == ErrorCode::kTopicAuthorizationFailed) {
    return client::TopicAuthorizationError(claim.target);
  }
  if (!IsAboutRecords(offset.status())) return offset.status();
  if (!is_first) {
    ReportBatch(batch, {State::kUnconfirmed, {claim.target, claim.partition}, {}, offset.status()});
  } else if (claim.letters.size() == 1) {
    ReportBatch(batch, {.error = offset.status()});
  } else {
    for (const LetterId& letter : claim.letters) {
      const auto found = pending_.find(letter);
      if (found == pending_.end()) continue;
      found->second.delivery->batch_letters_max = (claim.letters.size() + 1) / 2;
    }
  }
  return absl::OkStatus();
}

void Sender::Conclude(const Attempt& attempt, Entry::Kind kind, int64_t offset) {
  conclusions_.push_back({kind, attempt.entry.producer_id, attempt.entry.attempt, offset});
}

// Ignores the letters of an earlier batch that this step has not selected.
void Sender::ReportStored(const Claim& claim, int64_t base_offset, State state) {
  for (size_t index = 0; index < claim.letters.size(); ++index) {
    const auto found = pending_.find(claim.letters[index]);
    if (found == pending_.end() ||
        !StampsMatch(found->second.fingerprint.stamp, claim.FingerprintAt(index).stamp)) {
      continue;
    }
    Report(found->first,
           {state, {claim.target, claim.partition}, base_offset + static_cast<int64_t>(index)});
  }
}

// Reports the letters of `batch`, and their duplicates.
void Sender::ReportBatch(const Batch& batch, const Outcome& outcome) {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const PlannedLetter& letter = (next++)->second;
    if (const auto mark = MarkOf(letter); mark && mark->batch == &batch) Report(letter.id, outcome);
  }
}

void Sender::Report(LetterId letter, Outcome outcome) {
  pending_.erase(letter);
  result_.outcomes[letter] = std::move(outcome);
}

void Sender::ReportPending(const absl::Status& error) {
  while (!pending_.empty()) {
    const LetterId letter = pending_.begin()->first;
    const std::optional<Mark> mark = MarkOf(pending_.begin()->second);
    const Action action = ActionFor(mark, again_before_);
    Outcome outcome;
    if (action != Action::kSend) {
      const Claim& claim = mark->batch->claim;
      outcome = {action == Action::kSkip ? State::kAlreadySent : State::kUnconfirmed,
                 {claim.target, claim.partition},
                 mark->Offset()};
    }
    if (action != Action::kSkip) outcome.error = error;
    Report(letter, std::move(outcome));
  }
}

}  // namespace

absl::Status Redrive::PreviewStep(Preview& preview) {
  RETURN_IF_ERROR(log_.AwaitElection());
  RETURN_IF_ERROR(log_.ReadIfAvailable());
  preview.history_end = log_.end();
  Planner planner(client_, topic_, selection_, originals_);
  ASSIGN_OR_RETURN(const std::vector<PlannedLetter> planned, planner.PlanStep(log_.history()));
  if (previewed_.size() > kPreviewedOriginsMax) previewed_ = {};
  std::set<const Batch*> unconfirmed;
  for (const PlannedLetter& letter : planned) {
    const std::optional<Mark> mark =
        DecidingMark(log_.history(), letter.id, letter.fingerprint, selection_.again_before);
    const Action action = ActionFor(mark, selection_.again_before);
    if (action == Action::kSkip) {
      ++(letter.action == Action::kSkip ? preview.already_sent : preview.duplicates);
    } else if (action == Action::kFinish) {
      ++preview.unconfirmed;
      unconfirmed.insert(mark->batch);
    } else if (letter.delivery.ok() && !previewed_.Add(letter.fingerprint.origin)) {
      ++preview.duplicates;
    } else if (letter.delivery.ok()) {
      ++preview.destinations[{letter.delivery->target.name, letter.delivery->partition}];
      preview.topics_written.insert(letter.delivery->target.name);
      if (letter.delivery->is_unchecked) ++preview.unchecked;
      if (letter.delivery->is_uncertain) ++preview.uncertain;
    } else if (++preview.failed <= kPreviewFailuresMax) {
      preview.failures[letter.id] = letter.delivery.status();
    }
  }
  for (const Batch* const batch : unconfirmed) {
    preview.topics_read.insert(batch->claim.target);
    if (planner.PlanAgain(batch->claim).ok()) preview.topics_written.insert(batch->claim.target);
  }
  const std::set<std::string>& originals = originals_.topics_read();
  preview.topics_read.insert(originals.begin(), originals.end());
  preview.topics_read.insert({topic_.name, std::string(kHistoryTopic)});
  preview.topics_written.emplace(kHistoryTopic);
  return absl::OkStatus();
}

std::string_view NameOf(Outcome::State state) {
  switch (state) {
    case State::kSent:
      return "sent";
    case State::kAlreadySent:
      return "already_sent";
    case State::kFinished:
      return "finished";
    case State::kUnconfirmed:
      return "unconfirmed";
    case State::kFailed:
      break;
  }
  return "failed";
}

absl::StatusOr<SendResult> Redrive::SendStep() {
  RETURN_IF_ERROR(log_.Read());
  // The history may have been truncated since the preview. This selection's own sends must count.
  selection_.again_before = std::min(selection_.again_before, log_.end());
  Planner planner(client_, topic_, selection_, originals_);
  return Sender(client_, log_, planner, selection_.again_before).Run();
}

}  // namespace garam::dead_letters
