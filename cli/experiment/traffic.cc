#include "cli/experiment/traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/experiment/auditor.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;

constexpr int64_t kBatchRecordsMax = 1000;  // What waits longer than a gap goes in several.
constexpr int32_t kProduceTimeoutMs = 10'000;
constexpr int64_t kCommitEveryNs = 20 * kNsPerMs;
constexpr int64_t kWatchEveryNs = 10 * kNsPerMs;
constexpr int64_t kCommittedNs = 500 * kNsPerMs;
// Below what Lanes takes for a leader that is gone without a word.
constexpr FetchLimits kFollowing{.wait_ms = 50};

// The leader has not what the producer sent before: that is lost, and goes on record as such.
bool HasForgotten(ErrorCode error) {
  return error == ErrorCode::kOutOfOrderSequenceNumber || error == ErrorCode::kUnknownProducerId;
}

}  // namespace

// One record at a time, or all that have become due while none could be written.
class Traffic::Writer final : public RequestSource {
 public:
  Writer(const TrafficOptions& options, int32_t partition, int64_t start_ns, int64_t interval_ns,
         Ledger& ledger)
      : options_(options),
        partition_(partition),
        start_ns_(start_ns),
        interval_ns_(interval_ns),
        producer_(options.producer),
        ledger_(ledger) {}

  void Stop() { is_stopped_ = true; }
  bool is_idle() const { return frame_.empty(); }

  int64_t due_ns() const override {
    if (!frame_.empty()) return 0;
    return is_stopped_ ? kNever : start_ns_ + next_ * interval_ns_;
  }

  std::string Request(const Leader& /*leader*/, int64_t now_ns) override {
    if (!frame_.empty()) return frame_;
    sent_ =
        std::clamp<int64_t>((now_ns - start_ns_) / interval_ns_ + 1 - next_, 1, kBatchRecordsMax);
    if (producer_.id >= 0) producer_.sequence = static_cast<int32_t>(next_);
    const std::string batch = NumberedBatch(next_, sent_, kRecordValue, producer_);
    frame_ =
        ProduceRequest(options_.topic, options_.acks, kProduceTimeoutMs, {{partition_, batch}});
    return frame_;
  }

  Verdict OnAnswer(std::string_view body, int64_t now_ns) override {
    absl::StatusOr<ProduceAnswer> answer = ParseProduce(body);
    if (!answer.ok()) return {};
    const auto error = static_cast<ErrorCode>(answer->error);
    if (error == ErrorCode::kNone || error == ErrorCode::kDuplicateSequenceNumber) {
      ledger_.OnAcknowledged({.offset = answer->base_offset, .first = next_, .count = sent_},
                             now_ns);
      next_ += sent_;
      frame_.clear();
      return {.is_accepted = true};
    }
    if (HasForgotten(error)) {
      producer_ = {};
      frame_.clear();
    }
    return {false, answer->leader_hint, answer->leader_hint_epoch, std::move(answer->endpoints)};
  }

 private:
  const TrafficOptions& options_;
  const int32_t partition_;
  const int64_t start_ns_;
  const int64_t interval_ns_;
  ProducerStamp producer_;
  Ledger& ledger_;
  bool is_stopped_ = false;
  int64_t next_ = 0;   // The first record that is not acknowledged.
  int64_t sent_ = 0;   // So many are in frame_.
  std::string frame_;  // Under way, or empty.
};

// Reads a partition from its beginning on, and waits at its end.
class Traffic::Reader final : public RequestSource {
 public:
  Reader(std::string topic, int32_t partition, Ledger& ledger)
      : topic_(std::move(topic)), partition_(partition), ledger_(ledger) {}

  int64_t offset() const { return offset_; }

  int64_t due_ns() const override { return 0; }
  std::string Request(const Leader& /*leader*/, int64_t /*now_ns*/) override {
    return FetchRequest(topic_, {{partition_, offset_}}, kFollowing);
  }

  Verdict OnAnswer(std::string_view body, int64_t now_ns) override {
    const auto fetched = ParseOneFetch(body);
    if (!fetched.ok()) return {};
    if (fetched->error != 0) {
      return {.leader = fetched->leader_hint, .epoch = fetched->leader_hint_epoch};
    }
    int64_t count = 0;
    for (const Run& run : TakeRuns(fetched->records, offset_)) count += run.count;
    if (count > 0) ledger_.OnRead(count, now_ns);
    return {.is_accepted = true};
  }

 private:
  const std::string topic_;
  const int32_t partition_;
  Ledger& ledger_;
  int64_t offset_ = 0;
};

// Commits again and again how far the readers are.
class Traffic::Committer final : public RequestSource {
 public:
  Committer(const TrafficOptions& options, const std::vector<std::unique_ptr<Reader>>& readers,
            int64_t now_ns)
      : options_(options), readers_(readers), due_ns_(now_ns), gaps_(now_ns) {}

  GapTracker& gaps() { return gaps_; }

  int64_t due_ns() const override { return due_ns_; }
  std::string Request(const Leader& /*leader*/, int64_t /*now_ns*/) override {
    std::vector<FetchPosition> positions;
    for (const auto& reader : readers_) {
      positions.push_back({static_cast<int32_t>(positions.size()), reader->offset()});
    }
    return CommitRequest(options_.group, options_.topic, positions);
  }
  Verdict OnAnswer(std::string_view body, int64_t now_ns) override {
    if (!ParseCommit(body)) return {};
    gaps_.OnAck(now_ns);
    due_ns_ = now_ns + kCommitEveryNs;
    return {.is_accepted = true};
  }

 private:
  const TrafficOptions& options_;
  const std::vector<std::unique_ptr<Reader>>& readers_;
  int64_t due_ns_;
  GapTracker gaps_;
};

Traffic::Traffic(TrafficOptions options, const ClusterState& state)
    : options_(std::move(options)),
      cluster_(state),
      looked_ns_(NowNs()),
      between_ns_(static_cast<int64_t>(1e9 / options_.records_per_s)) {
  const std::vector<PartitionState>& partitions = state.Find(options_.topic)->partitions;
  const auto count = static_cast<int64_t>(partitions.size());
  lanes_ = std::make_unique<Lanes>(poller_, options_.topic, state);
  for (const PartitionState& partition : partitions) {
    partitions_.push_back(
        {Ledger(looked_ns_),
         {{looked_ns_, partition.leader, partition.leader_epoch, partition.isr}}});
  }
  for (int32_t i = 0; i < count; ++i) {
    Ledger& ledger = partitions_[static_cast<size_t>(i)].ledger;
    // In turns, so that they do not come in bursts.
    writers_.push_back(std::make_unique<Writer>(options_, i, looked_ns_ + i * between_ns_,
                                                count * between_ns_, ledger));
    readers_.push_back(std::make_unique<Reader>(options_.topic, i, ledger));
    lanes_->Add(i, *writers_.back());
    lanes_->Add(i, *readers_.back());
  }
  committer_ = std::make_unique<Committer>(options_, readers_, looked_ns_);
  committing_lane_ = lanes_->Add(Lanes::kAnyBroker, *committer_);
  lanes_->Watch(kWatchEveryNs,
                [this](const ClusterState& seen, int64_t now_ns) { OnCluster(seen, now_ns); });
}

Traffic::~Traffic() = default;

absl::Status Traffic::WriteByLibrdkafka(const client::Properties& properties) {
  for (auto& writer : writers_) writer->Stop();
  std::vector<Ledger*> ledgers;
  for (Partition& partition : partitions_) ledgers.push_back(&partition.ledger);
  ASSIGN_OR_RETURN(application_, Application::Start(properties, options_.topic, std::move(ledgers),
                                                    NowNs(), between_ns_));
  return absl::OkStatus();
}

void Traffic::OnCluster(const ClusterState& state, int64_t now_ns) {
  const TopicState* const topic = state.Find(options_.topic);
  if (topic == nullptr || topic->partitions.size() != partitions_.size()) return;
  cluster_ = state;
  looked_ns_ = now_ns;
  for (const PartitionState& partition : topic->partitions) {
    std::vector<Change>& changes = partitions_[static_cast<size_t>(partition.index)].changes;
    const Change& last = changes.back();
    // Another broker may not know yet what the last one said.
    if (partition.leader_epoch < last.epoch) continue;
    if (partition.leader == last.leader && partition.isr == last.isr) continue;
    changes.push_back({now_ns, partition.leader, partition.leader_epoch, partition.isr});
  }
}

bool Traffic::RunUntil(int64_t deadline_ns, absl::FunctionRef<bool()> is_done) {
  // Often enough for what no message tells, for example that a process has ended.
  constexpr int64_t kLookNs = 5 * kNsPerMs;
  while (!is_done()) {
    const int64_t now = NowNs();
    if (now >= deadline_ns) return false;
    const int64_t due = application_ == nullptr ? deadline_ns : application_->Turn(now);
    const int64_t probe_due = probe_ == nullptr ? deadline_ns : probe_->Turn(now);
    lanes_->Turn(std::min({deadline_ns, due, probe_due, now + kLookNs}));
  }
  return true;
}

bool Traffic::IsWholeWith(int32_t broker) const {
  const auto& partitions = cluster_.Find(options_.topic)->partitions;
  return cluster_.brokers.contains(broker) &&
         std::all_of(partitions.begin(), partitions.end(), [](const PartitionState& partition) {
           return partition.leader >= 0 && partition.isr.size() == partition.replicas.size();
         });
}

int32_t Traffic::coordinator() { return lanes_->leader(committing_lane_).broker; }

void Traffic::StartProbe(int32_t broker) {
  const auto found = cluster_.brokers.find(broker);
  if (found == cluster_.brokers.end()) return;
  probe_ = std::make_unique<Probe>(poller_, found->second, options_.topic);
}

int64_t Traffic::StopProbe() {
  const std::unique_ptr<Probe> probe = std::move(probe_);
  return probe == nullptr ? 0 : probe->responded_ns();
}

Traffic::Gaps Traffic::Cut() {
  const int64_t now = NowNs();
  Gaps gaps{{}, committer_->gaps().Cut(now)};
  for (Partition& partition : partitions_) gaps.partitions.push_back(partition.ledger.Cut(now));
  return gaps;
}

absl::StatusOr<Account> Traffic::Settle(int64_t deadline_ns) {
  for (auto& writer : writers_) writer->Stop();
  if (application_ != nullptr) application_->Stop();
  const auto are_idle = [this] {
    return (application_ == nullptr || application_->is_idle()) &&
           std::all_of(writers_.begin(), writers_.end(),
                       [](const auto& writer) { return writer->is_idle(); });
  };
  if (!RunUntil(deadline_ns, are_idle)) {
    return MakeError(Errc::kTimedOut, "the last records were not acknowledged");
  }
  // A leader may learn a moment later that a record is committed, and shows it only then.
  RunUntil(std::min(deadline_ns, NowNs() + kCommittedNs), [] { return false; });
  const std::map<int32_t, Call> logs = ReadWhole(options_.topic, cluster_, deadline_ns);
  if (logs.size() < partitions_.size()) {
    return MakeError(Errc::kTimedOut, "the log could not be read to its end");
  }
  Account account;
  for (const auto& [partition, log] : logs) {
    account += partitions_[static_cast<size_t>(partition)].ledger.Settle(log);
  }
  return account;
}

}  // namespace garam::experiment
