#include "tests/nemesis/clients.h"

#include <algorithm>
#include <memory>
#include <random>
#include <utility>

#include "client/async/batch.h"
#include "client/async/leader_router.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;
using Kind = Call::Kind;

enum class Role { kWriter, kIdempotentWriter, kPipeline, kTailReader, kProber };
// One client each.
constexpr Role kRoles[] = {Role::kWriter,   Role::kWriter,     Role::kIdempotentWriter,
                           Role::kPipeline, Role::kTailReader, Role::kTailReader,
                           Role::kProber,   Role::kProber};

constexpr int64_t kNumbersPerClient = 1'000'000'000;
constexpr int64_t kNsPerS = 1'000 * async::kNsPerMs;
// The intervals between calls, or bursts of calls, to one partition.
constexpr int64_t kWriteEveryNs = 200 * async::kNsPerMs;
constexpr int64_t kBurstEveryNs = kNsPerS;
constexpr int64_t kReadEveryNs = 250 * async::kNsPerMs;
// Clients with shorter timeouts find new leaders first.
constexpr int64_t kTimeoutsNs[] = {500 * async::kNsPerMs, kNsPerS, 3 * kNsPerS};
constexpr size_t kValueBytes[] = {0, 20, 100, 400, 3000};
constexpr int kWriteRecordsMax = 5;
constexpr int kPipelineMax = 5;
constexpr int64_t kProbeBacktrackMax = 30;

void Raise(std::atomic<int64_t>& highest, int64_t value) {
  int64_t before = highest;
  while (before < value && !highest.compare_exchange_weak(before, value)) {
  }
}

// The context of one client's calls to one partition.
struct CallContext {
  const ClientsPlan& plan;
  Journal& journal;
  SharedPartition& shared;
  Role role;
  int32_t client;
  int32_t partition;
  int64_t timeout_ns;
};

class Caller : public async::RequestSource {
 public:
  int64_t due_ns() const final { return due_ns_; }

  async::ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) final {
    Call call = Take(now_ns);
    call.error = kNoResponse;
    async::ResponseOutcome outcome = Read(body, call);
    End(call);
    return outcome;
  }

  void OnAbandoned(int64_t now_ns) final {
    while (!in_flight_.empty()) {
      Call call = Take(now_ns);
      call.error = kNoResponse;
      End(call);
    }
  }

 protected:
  Caller(const CallContext& context, int64_t every_ns)
      : context_(context),
        every_ns_(every_ns),
        random_(context.plan.seed +
                static_cast<uint32_t>(context.client * 1000 + context.partition)),
        due_ns_(async::NowNs() + RandomBelow(every_ns)) {}

  // Copies the result of the response into `call`.
  virtual async::ResponseOutcome Read(std::string_view body, Call& call) = 0;
  virtual void OnEnd(const Call& /*call*/) {}

  // A random number in [0, limit).
  int64_t RandomBelow(int64_t limit) {
    return std::uniform_int_distribution<int64_t>(0, limit - 1)(random_);
  }

  void Begin(Call call, const async::Leader& leader, int64_t now_ns) {
    call.client = context_.client;
    call.broker = leader.broker;
    call.epoch = leader.epoch;
    call.start_ns = now_ns;
    in_flight_.push_back(std::move(call));
    due_ns_ = std::max(due_ns_ + every_ns_, now_ns);
  }

  const CallContext context_;
  const int64_t every_ns_;
  std::mt19937 random_;
  int64_t due_ns_;

 private:
  Call Take(int64_t now_ns) {
    Call call = std::move(in_flight_.front());
    in_flight_.pop_front();
    call.end_ns = now_ns;
    return call;
  }

  void End(const Call& call) {
    context_.journal.Add(context_.shared.name, call);
    OnEnd(call);
  }

  std::deque<Call> in_flight_;
};

// Sends small batches. A plain writer sometimes resends a batch whose outcome is unknown, and an
// idempotent writer resends each batch until it is acknowledged. A pipelining writer never resends,
// but keeps several requests in flight.
class Writer final : public Caller {
 public:
  explicit Writer(const CallContext& context)
      : Caller(context, context.role == Role::kPipeline ? kBurstEveryNs : kWriteEveryNs),
        is_idempotent_(context.role == Role::kIdempotentWriter && context.plan.producer.id >= 0),
        next_(context.client * kNumbersPerClient) {}

  int window() const override { return context_.role == Role::kPipeline ? kPipelineMax : 1; }

  std::string Request(const async::Leader& leader, int64_t now_ns) override {
    const Run run = Choose();
    ProducerStamp producer;
    if (is_idempotent_) {
      producer = context_.plan.producer;
      producer.sequence = static_cast<int32_t>(run.first % kNumbersPerClient);
    }
    const std::string value(kValueBytes[RandomBelow(std::size(kValueBytes))], '.');
    const std::string batch = async::NumberedBatch(run.first, run.count, value, producer);
    Begin({.kind = is_idempotent_ ? Kind::kWriteOnce : Kind::kWrite, .runs = {run}}, leader,
          now_ns);
    if (context_.role == Role::kPipeline && --burst_ > 0) due_ns_ = now_ns;
    if (burst_ <= 0) burst_ = 2 + RandomBelow(kPipelineMax - 1);
    // The broker times out before the client does.
    const auto timeout_ms = static_cast<int32_t>(context_.timeout_ns / async::kNsPerMs * 7 / 10);
    return async::ProduceRequest(context_.plan.topic, context_.plan.acks, timeout_ms,
                                 {{context_.partition, batch}});
  }

 private:
  Run Choose() {
    if (!retries_.empty() && (is_idempotent_ || RandomBelow(2) == 0)) {
      const Run run = retries_.front();
      retries_.pop_front();
      return run;
    }
    const Run run{.first = next_,
                  .count = RandomBelow(4) == 0 ? 2 + RandomBelow(kWriteRecordsMax - 1) : 1};
    next_ += run.count;
    return run;
  }

  async::ResponseOutcome Read(std::string_view body, Call& call) override {
    absl::StatusOr<async::ProduceAnswer> response = async::ParseProduce(body);
    if (!response.ok()) return {};
    call.error = response->error;
    call.runs.front().offset = response->base_offset;
    const bool is_leader =
        call.error == 0 || call.error == static_cast<int16_t>(ErrorCode::kNotEnoughReplicas);
    return {is_leader, response->leader_hint, response->leader_hint_epoch,
            std::move(response->endpoints)};
  }

  void OnEnd(const Call& call) override {
    const Run& run = call.runs.front();
    const bool is_rejected = call.error == static_cast<int16_t>(ErrorCode::kNotEnoughReplicas);
    if (call.error == 0) {
      Raise(context_.shared.newest_offset, run.offset + run.count - 1);
      Raise(context_.shared.newest_start_ns, call.start_ns);
    } else if (is_idempotent_ || (context_.role != Role::kPipeline && !is_rejected)) {
      retries_.push_back({.first = run.first, .count = run.count});
    }
  }

  const bool is_idempotent_;
  int64_t next_;
  int64_t burst_ = 0;        // Requests left in the current burst.
  std::deque<Run> retries_;  // Unacknowledged batches.
};

// A tail reader continues from its last position. A prober fetches the newest acknowledged record
// or one shortly before it, or requests the log end offset.
class Reader final : public Caller {
 public:
  explicit Reader(const CallContext& context) : Caller(context, kReadEveryNs) {}

  std::string Request(const async::Leader& leader, int64_t now_ns) override {
    const bool is_prober = context_.role == Role::kProber;
    if (is_prober) {
      position_ =
          std::max<int64_t>(0, context_.shared.newest_offset - RandomBelow(kProbeBacktrackMax + 1));
    }
    const bool lists_offsets = is_prober && RandomBelow(10) < 4;
    Begin({.kind = lists_offsets ? Kind::kEnd : Kind::kRead, .offset = position_, .runs = {}},
          leader, now_ns);
    if (lists_offsets)
      return async::EndRequest(context_.plan.topic, context_.partition, leader.epoch);
    return async::FetchRequest(context_.plan.topic, {{context_.partition, position_, leader.epoch}},
                               {.wait_ms = is_prober ? 0 : 100, .partition_bytes_max = 64 << 10});
  }

 private:
  async::ResponseOutcome Read(std::string_view body, Call& call) override {
    const auto response =
        call.kind == Kind::kEnd ? async::ParseEnd(body) : async::ParseOneFetch(body);
    if (!response.ok()) return {};
    call.error = response->error;
    call.high = response->high_watermark;
    call.runs = TakeRuns(response->records, position_);
    const bool is_leader =
        call.error == 0 || call.error == static_cast<int16_t>(ErrorCode::kOffsetOutOfRange);
    return {.is_accepted = is_leader,
            .leader = response->leader_hint,
            .epoch = response->leader_hint_epoch};
  }

  int64_t position_ = 0;
};

std::unique_ptr<async::RequestSource> MakeRequestSource(const CallContext& context) {
  if (context.role == Role::kTailReader || context.role == Role::kProber) {
    return std::make_unique<Reader>(context);
  }
  return std::make_unique<Writer>(context);
}

}  // namespace

Clients::Clients(ClientsPlan plan, Journal& journal) : plan_(std::move(plan)), journal_(journal) {
  for (const async::PartitionState& partition : plan_.state.Find(plan_.topic)->partitions) {
    partitions_.emplace_back().name = plan_.topic + "-" + std::to_string(partition.index);
  }
  for (int32_t client = 0; client < static_cast<int32_t>(std::size(kRoles)); ++client) {
    threads_.emplace_back(
        [this, client](const std::stop_token& stopping) { RunOne(client, stopping); });
  }
}

void Clients::RunOne(int32_t client, const std::stop_token& stopping) {
  constexpr int64_t kPollNs = 50 * async::kNsPerMs;
  const auto choice = plan_.seed + static_cast<uint32_t>(client);
  const int64_t timeout_ns = kTimeoutsNs[choice % std::size(kTimeoutsNs)];
  async::Poller poller;
  std::vector<std::unique_ptr<async::RequestSource>> sources;
  async::LeaderRouter router(poller, plan_.topic, plan_.state, timeout_ns);
  for (int32_t partition = 0; partition < static_cast<int32_t>(partitions_.size()); ++partition) {
    sources.push_back(
        MakeRequestSource({plan_, journal_, partitions_[static_cast<size_t>(partition)],
                           kRoles[client], client, partition, timeout_ns}));
    router.Add(partition, *sources.back());
  }
  while (!stopping.stop_requested()) router.RunOnce(async::NowNs() + kPollNs);
}

std::string Clients::SilentSince(int64_t time_ns) const {
  std::string silent;
  for (const SharedPartition& shared : partitions_) {
    if (shared.newest_start_ns <= time_ns) silent += shared.name + " ";
  }
  return silent;
}

}  // namespace garam::experiment
