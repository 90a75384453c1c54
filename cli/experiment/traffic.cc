#include "cli/experiment/traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/experiment/final_read.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;

constexpr int64_t kBatchRecordsMax = 1000;  // A larger backlog is sent in several batches.
constexpr int32_t kProduceTimeoutMs = 10'000;
constexpr int64_t kCommitEveryNs = 20 * async::kNsPerMs;
constexpr int64_t kWatchEveryNs = 10 * async::kNsPerMs;
constexpr int64_t kCommitDelayNs = 500 * async::kNsPerMs;
// The wait is shorter than the time after which LeaderRouter suspects a silent leader failure.
constexpr async::FetchLimits kTailFetchLimits{.wait_ms = 50};

// True if the leader lacks the producer's earlier records. The final check reports them as lost.
bool IsProducerStateLost(ErrorCode error) {
  return error == ErrorCode::kOutOfOrderSequenceNumber || error == ErrorCode::kUnknownProducerId;
}

bool MayBeReadOnly(const async::PartitionState& partition) {
  return 2 * partition.isr.size() < partition.replicas.size();
}

}  // namespace

// Sends one record per request, or the whole backlog after a stall.
class Traffic::Writer final : public async::RequestSource {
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

  std::string Request(const async::Leader& /*leader*/, int64_t now_ns) override {
    if (!frame_.empty()) return frame_;
    sent_ =
        std::clamp<int64_t>((now_ns - start_ns_) / interval_ns_ + 1 - next_, 1, kBatchRecordsMax);
    if (producer_.id >= 0) producer_.sequence = static_cast<int32_t>(next_);
    const std::string batch = async::NumberedBatch(next_, sent_, async::kRecordValue, producer_);
    frame_ = async::ProduceRequest(options_.topic, options_.acks, kProduceTimeoutMs,
                                   {{partition_, batch}});
    return frame_;
  }

  async::ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) override {
    absl::StatusOr<async::ProduceAnswer> response = async::ParseProduce(body);
    if (!response.ok()) return {};
    const auto error = static_cast<ErrorCode>(response->error);
    if (error == ErrorCode::kNone || error == ErrorCode::kDuplicateSequenceNumber) {
      ledger_.OnAcknowledged({.offset = response->base_offset, .first = next_, .count = sent_},
                             now_ns);
      next_ += sent_;
      frame_.clear();
      return {.is_accepted = true};
    }
    if (error == ErrorCode::kNotEnoughReplicas) ledger_.OnRejected(now_ns);
    if (IsProducerStateLost(error)) {
      producer_ = {};
      frame_.clear();
    }
    return {false, response->leader_hint, response->leader_hint_epoch,
            std::move(response->endpoints)};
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
  int64_t sent_ = 0;   // The number of records in frame_.
  std::string frame_;  // The unacknowledged request, or empty.
};

// Reads a partition from its beginning, and then follows its end.
class Traffic::Reader final : public async::RequestSource {
 public:
  Reader(std::string topic, int32_t partition, Ledger& ledger)
      : topic_(std::move(topic)), partition_(partition), ledger_(ledger) {}

  int64_t offset() const { return offset_; }

  int64_t due_ns() const override { return 0; }
  std::string Request(const async::Leader& /*leader*/, int64_t /*now_ns*/) override {
    return async::FetchRequest(topic_, {{partition_, offset_}}, kTailFetchLimits);
  }

  async::ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) override {
    const auto fetched = async::ParseOneFetch(body);
    if (!fetched.ok()) return {};
    if (fetched->error != 0) {
      return {.leader = fetched->leader_hint, .epoch = fetched->leader_hint_epoch};
    }
    ledger_.OnRead(TakeRuns(fetched->records, offset_), now_ns);
    return {.is_accepted = true};
  }

 private:
  const std::string topic_;
  const int32_t partition_;
  Ledger& ledger_;
  int64_t offset_ = 0;
};

// Commits the readers' positions periodically.
class Traffic::Committer final : public async::RequestSource {
 public:
  Committer(const TrafficOptions& options, const std::vector<std::unique_ptr<Reader>>& readers,
            int64_t now_ns)
      : options_(options), readers_(readers), due_ns_(now_ns), gaps_(now_ns) {}

  GapTracker& gaps() { return gaps_; }

  int64_t due_ns() const override { return due_ns_; }
  std::string Request(const async::Leader& /*leader*/, int64_t /*now_ns*/) override {
    std::vector<async::FetchPosition> positions;
    for (const auto& reader : readers_) {
      positions.push_back({static_cast<int32_t>(positions.size()), reader->offset()});
    }
    return async::CommitRequest(options_.group, options_.topic, positions);
  }
  async::ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) override {
    if (!async::ParseCommit(body)) return {};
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

Traffic::Traffic(TrafficOptions options, const async::ClusterState& state)
    : options_(std::move(options)),
      cluster_(state),
      metadata_ns_(async::NowNs()),
      record_interval_ns_(static_cast<int64_t>(1e9 / options_.records_per_s)) {
  const std::vector<async::PartitionState>& partitions = state.Find(options_.topic)->partitions;
  const auto count = static_cast<int64_t>(partitions.size());
  router_ = std::make_unique<async::LeaderRouter>(poller_, options_.topic, state);
  for (const async::PartitionState& partition : partitions) {
    partitions_.push_back(
        {Ledger(metadata_ns_),
         {{metadata_ns_, partition.leader, partition.leader_epoch, partition.isr}}});
  }
  for (int32_t i = 0; i < count; ++i) {
    Ledger& ledger = partitions_[static_cast<size_t>(i)].ledger;
    // Stagger the partitions to avoid bursts.
    writers_.push_back(std::make_unique<Writer>(options_, i, metadata_ns_ + i * record_interval_ns_,
                                                count * record_interval_ns_, ledger));
    readers_.push_back(std::make_unique<Reader>(options_.topic, i, ledger));
    router_->Add(i, *writers_.back());
    router_->Add(i, *readers_.back());
  }
  committer_ = std::make_unique<Committer>(options_, readers_, metadata_ns_);
  commit_channel_ = router_->Add(async::LeaderRouter::kAnyBroker, *committer_);
  router_->Watch(kWatchEveryNs, [this](const async::ClusterState& seen, int64_t now_ns) {
    OnMetadata(seen, now_ns);
  });
}

Traffic::~Traffic() = default;

absl::Status Traffic::UseLibrdkafka(const client::Properties& properties) {
  for (auto& writer : writers_) writer->Stop();
  std::vector<Ledger*> ledgers;
  for (Partition& partition : partitions_) ledgers.push_back(&partition.ledger);
  ASSIGN_OR_RETURN(librdkafka_,
                   LibrdkafkaProducer::Start(properties, options_.topic, std::move(ledgers),
                                             async::NowNs(), record_interval_ns_));
  return absl::OkStatus();
}

void Traffic::OnMetadata(const async::ClusterState& state, int64_t now_ns) {
  const async::TopicState* const topic = state.Find(options_.topic);
  if (topic == nullptr || topic->partitions.size() != partitions_.size()) return;
  cluster_ = state;
  metadata_ns_ = now_ns;
  for (const async::PartitionState& partition : topic->partitions) {
    std::vector<Change>& changes = partitions_[static_cast<size_t>(partition.index)].changes;
    const Change& last = changes.back();
    // This response may come from a broker with older metadata.
    if (partition.leader_epoch < last.epoch) continue;
    if (partition.leader == last.leader && partition.isr == last.isr) continue;
    changes.push_back({now_ns, partition.leader, partition.leader_epoch, partition.isr});
  }
}

bool Traffic::RunUntil(int64_t deadline_ns, absl::FunctionRef<bool()> is_done) {
  // `is_done` is polled this often, for events without a message, such as the exit of a process.
  constexpr int64_t kPollNs = 5 * async::kNsPerMs;
  while (!is_done()) {
    const int64_t now = async::NowNs();
    if (now >= deadline_ns) return false;
    const int64_t due = librdkafka_ == nullptr ? deadline_ns : librdkafka_->Poll(now);
    const int64_t probe_due = probe_ == nullptr ? deadline_ns : probe_->Poll(now);
    router_->RunOnce(std::min({deadline_ns, due, probe_due, now + kPollNs}));
  }
  return true;
}

bool Traffic::IsRecovered(int32_t broker) const {
  const auto& partitions = cluster_.Find(options_.topic)->partitions;
  return cluster_.brokers.contains(broker) &&
         std::all_of(
             partitions.begin(), partitions.end(), [](const async::PartitionState& partition) {
               return partition.leader >= 0 && partition.isr.size() == partition.replicas.size();
             });
}

int32_t Traffic::coordinator() { return router_->leader(commit_channel_).broker; }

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
  const int64_t now = async::NowNs();
  Gaps gaps{{}, committer_->gaps().Cut(now)};
  for (Partition& partition : partitions_) gaps.partitions.push_back(partition.ledger.Cut(now));
  return gaps;
}

absl::StatusOr<RecordCounts> Traffic::Verify(int64_t deadline_ns) {
  for (auto& writer : writers_) writer->Stop();
  if (librdkafka_ != nullptr) librdkafka_->Stop();
  const auto are_idle = [this] {
    return (librdkafka_ == nullptr || librdkafka_->is_idle()) &&
           std::all_of(writers_.begin(), writers_.end(),
                       [](const auto& writer) { return writer->is_idle(); });
  };
  if (!RunUntil(deadline_ns, are_idle)) {
    return MakeError(Errc::kTimedOut, "the last records were not acknowledged");
  }
  // A read-only replica withholds its last records, which would count as lost.
  const auto have_majorities = [this] {
    return std::ranges::none_of(cluster_.Find(options_.topic)->partitions, MayBeReadOnly);
  };
  if (!RunUntil(deadline_ns, have_majorities)) {
    return MakeError(Errc::kTimedOut, "a partition has no majority of its replicas");
  }
  // Consumers see a record only after its commit, which may come after the acknowledgement.
  RunUntil(std::min(deadline_ns, async::NowNs() + kCommitDelayNs), [] { return false; });
  const std::map<int32_t, Call> logs = ReadFinalLogs(options_.topic, cluster_, deadline_ns);
  if (logs.size() < partitions_.size()) {
    return MakeError(Errc::kTimedOut, "the log could not be read to its end");
  }
  RecordCounts counts;
  for (const auto& [partition, log] : logs) {
    counts += partitions_[static_cast<size_t>(partition)].ledger.Verify(log);
  }
  return counts;
}

}  // namespace garam::experiment
