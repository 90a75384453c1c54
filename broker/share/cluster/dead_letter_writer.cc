#include "broker/share/cluster/dead_letter_writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/escape.h"
#include "common/logging.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam {
namespace {

const MetricFamily kLettersWritten{MetricKind::kCounter,
                                   {"garam_share_dead_letters_written_total", "records",
                                    "Dead letters that this broker has written for share groups",
                                    "sum(rate(garam_share_dead_letters_written_total[5m]))"}};
const MetricFamily kLettersWithoutRecord{
    MetricKind::kCounter,
    {"garam_share_dead_letters_without_record_total", "records",
     "Dead letters that were written without their key and value, by reason: unreadable or "
     "too_large",
     "increase(garam_share_dead_letters_without_record_total[1h]) > 0"}};
const MetricFamily kLetterFailures{MetricKind::kCounter,
                                   {"garam_share_dead_letter_failures_total", "attempts",
                                    "Failed attempts to write dead letters. Each is retried",
                                    "rate(garam_share_dead_letter_failures_total[5m]) > 0"}};

// Limits the number of attempts whose batches are small.
constexpr size_t kLetterAttemptOverheadBytes = 32 << 10;
constexpr Duration kLetterWarningInterval = Millis(1000);

// Returns the records that a read at `from` has proven to be present or absent. A storage error
// proves nothing: it may be transient, and another replica may have the record.
absl::StatusOr<SourceRecords> SourceRecordsOf(absl::StatusOr<ReadResult> read, Offset from) {
  if (!read.ok()) {
    if (ErrcOf(read.status()) == Errc::kOffsetOutOfRange) return SourceRecords{.end = from + 1};
    return MakeError(ErrcOf(read.status()),
                     absl::StrCat("cannot read the record at offset ", from.value(), ": ",
                                  read.status().message()));
  }
  if (read->batches.empty()) {
    return MakeError(Errc::kLeaderNotReady, "the records for dead letters cannot be read yet");
  }
  const Offset end = RecordBatchView(read->batches.back().data()).next_offset();
  return SourceRecords{std::move(read->batches), end};
}

}  // namespace

void DeadLetterCounters::CollectMetrics(MetricSink& sink) const {
  sink.Add(kLettersWritten, written.value());
  sink.Add(kLettersWithoutRecord, {{"reason", "unreadable"}}, unreadable.value());
  sink.Add(kLettersWithoutRecord, {{"reason", "too_large"}}, too_large.value());
  sink.Add(kLetterFailures, failed_attempts.value());
}

struct DeadLetterWriter::Attempt {
  std::shared_ptr<const ShareSettings> settings;
  std::shared_ptr<Partition> source;
  LetterRequest request;
  ShareBackend::LettersDone done;
  DeadLetterTopic destination{};
  size_t destination_index = 0;
  size_t charged_bytes = 0;

  const std::string& topic() const { return settings->dead_letter_topic; }
  RaftGroupId destination_group() const {
    return destination.image->partitions[destination_index].group;
  }
};

DeadLetterWriter::DeadLetterWriter(const Env& env)
    : env_(env), admission_(env.executor, env.clock, env.bytes_max) {}

void DeadLetterWriter::Write(const std::string& group,
                             std::shared_ptr<const ShareSettings> settings,
                             std::shared_ptr<Partition> source, std::vector<DeliveryRange> ranges,
                             ShareBackend::LettersDone done) {
  LetterRequest request{group, source->topic(), source->index(), std::move(ranges)};
  auto attempt = std::make_unique<Attempt>(
      Attempt{std::move(settings), std::move(source), std::move(request), std::move(done)});
  const std::string topic = attempt->topic();
  env_.topics.Find(
      topic, [this, attempt = std::move(attempt)](absl::StatusOr<DeadLetterTopic> found) mutable {
        if (!found.ok()) return Finish(std::move(attempt), found.status());
        attempt->destination = *std::move(found);
        Admit(std::move(attempt));
      });
}

void DeadLetterWriter::Admit(AttemptPtr attempt) {
  const auto& partitions = attempt->destination.image->partitions;
  attempt->destination_index = static_cast<size_t>(attempt->request.partition) % partitions.size();
  // Reading and building are wasted if the call cannot be sent.
  if (const auto leader = env_.caller.LeaderOf(attempt->destination_group()); !leader.ok()) {
    return FailAtDestination(std::move(attempt), leader.status());
  }
  const std::string topic = attempt->topic();
  admission_.Admit(topic, [this, attempt = std::move(attempt)](const absl::Status& status) mutable {
    if (!status.ok()) return FailAtDestination(std::move(attempt), status);
    attempt->charged_bytes = LetterAdmission::kInitialBytes;
    if (!attempt->settings->dead_letter_copies_record) return Build(std::move(attempt));
    FindLogStart(std::move(attempt));
  });
}

void DeadLetterWriter::FindLogStart(AttemptPtr attempt) {
  const std::shared_ptr<Partition> source = attempt->source;
  source->FindSpecial(
      SpecialOffset::kEarliest, Isolation::kReadUncommitted, std::nullopt,
      [this, attempt = std::move(attempt)](const absl::StatusOr<FoundOffset>& start) mutable {
        if (!start.ok()) return Finish(std::move(attempt), start.status());
        ReadRecords(std::move(attempt), start->offset);
      });
}

void DeadLetterWriter::ReadRecords(AttemptPtr attempt, Offset log_start) {
  const Offset from = attempt->request.ranges.front().first;
  if (from < log_start) {
    attempt->request.records = SourceRecords{.end = log_start};
    return Build(std::move(attempt));
  }
  ReadSpec spec;
  spec.from = from;
  spec.may_repeat = true;
  spec.bytes_max = kLetterBatchBytes;
  const std::shared_ptr<Partition> source = attempt->source;
  source->Read(spec,
               [this, from, attempt = std::move(attempt)](absl::StatusOr<ReadResult> read) mutable {
                 absl::StatusOr<SourceRecords> records = SourceRecordsOf(std::move(read), from);
                 if (!records.ok()) return Finish(std::move(attempt), records.status());
                 attempt->request.records = *std::move(records);
                 Build(std::move(attempt));
               });
}

void DeadLetterWriter::Build(AttemptPtr attempt) {
  attempt->request.timestamp_ms = env_.clock.WallMs();
  attempt->request.may_use_placeholders = env_.topics.MayUsePlaceholders();
  env_.heavy_pool.Submit([this, attempt = std::move(attempt)]() mutable {
    absl::StatusOr<LetterBatch> batch =
        BuildLetterBatch(attempt->request, *attempt->destination.config);
    attempt->request.records.reset();
    env_.executor.Post([this, attempt = std::move(attempt), batch = std::move(batch)]() mutable {
      if (!batch.ok()) return FailAtDestination(std::move(attempt), batch.status());
      Append(std::move(attempt), *std::move(batch));
    });
  });
}

void DeadLetterWriter::Append(AttemptPtr attempt, LetterBatch batch) {
  const size_t bytes = batch.bytes.size() + kLetterAttemptOverheadBytes;
  admission_.Recharge(attempt->topic(), std::exchange(attempt->charged_bytes, bytes), bytes);
  ShareCall call{attempt->destination_group(), AppendLettersCall{std::exchange(batch.bytes, {})}};
  env_.caller.Call(std::move(call), [this, attempt = std::move(attempt), batch = std::move(batch)](
                                        const ShareCallResult& result) mutable {
    if (!result.ok()) return FailAtDestination(std::move(attempt), result.status());
    Count(*attempt, batch);
    Finish(std::move(attempt), batch.last);
  });
}

void DeadLetterWriter::Count(const Attempt& attempt, const LetterBatch& batch) {
  env_.counters.written.Add(batch.letters);
  env_.counters.unreadable.Add(batch.unreadable);
  env_.counters.too_large.Add(batch.too_large);
  if (batch.unreadable + batch.too_large == 0 || env_.clock.Mono() < next_warning_) return;
  next_warning_ = env_.clock.Mono() + kLetterWarningInterval;
  const LetterRequest& request = attempt.request;
  LogWarn("{}-{}: share group {} wrote {} dead letters up to offset {} without their records, {}",
          request.topic, request.partition, EscapeControls(request.group),
          batch.unreadable + batch.too_large, batch.last.value(),
          batch.too_large > 0
              ? absl::StrCat("because they exceed max.message.bytes of ", attempt.topic())
              : "because the records are deleted or damaged");
}

void DeadLetterWriter::FailAtDestination(AttemptPtr attempt, const absl::Status& cause) {
  absl::Status error =
      MakeError(ErrcOf(cause), absl::StrCat("cannot write to ", attempt->topic(), "-",
                                            attempt->destination_index, ": ", cause.message()));
  Finish(std::move(attempt), std::move(error));
}

void DeadLetterWriter::Finish(AttemptPtr attempt, absl::StatusOr<Offset> result) {
  if (!result.ok()) env_.counters.failed_attempts.Add();
  if (attempt->charged_bytes > 0) admission_.Recharge(attempt->topic(), attempt->charged_bytes, 0);
  env_.executor.Post([done = std::move(attempt->done), result = std::move(result)]() mutable {
    std::move(done)(std::move(result));
  });
}

}  // namespace garam
