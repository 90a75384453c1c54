#include "tests/nemesis/clients.h"

#include <algorithm>
#include <memory>
#include <random>
#include <utility>

#include "cli/experiment/batch.h"
#include "cli/experiment/lanes.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;
using Kind = Call::Kind;

enum class Role { kWriter, kIdempotentWriter, kPipeline, kFollower, kProber };
// One client each.
constexpr Role kRoles[] = {Role::kWriter,   Role::kWriter,   Role::kIdempotentWriter,
                           Role::kPipeline, Role::kFollower, Role::kFollower,
                           Role::kProber,   Role::kProber};

constexpr int64_t kNumbersOfClient = 1'000'000'000;
constexpr int64_t kNsPerS = 1'000 * kNsPerMs;
// Between two calls to one partition, or two bursts.
constexpr int64_t kWriteEveryNs = 200 * kNsPerMs;
constexpr int64_t kBurstEveryNs = kNsPerS;
constexpr int64_t kReadEveryNs = 250 * kNsPerMs;
// The impatient learn of new leaders first.
constexpr int64_t kPatienceNs[] = {500 * kNsPerMs, kNsPerS, 3 * kNsPerS};
constexpr size_t kValueBytes[] = {0, 20, 100, 400, 3000};
constexpr int kBatchMost = 5;
constexpr int kPipelineMost = 5;
constexpr int64_t kBackMost = 30;

void Raise(std::atomic<int64_t>& highest, int64_t value) {
  int64_t before = highest;
  while (before < value && !highest.compare_exchange_weak(before, value)) {
  }
}

// What all the calls of a client to one partition have in common.
struct Post {
  const ClientsPlan& plan;
  Journal& journal;
  Board& board;
  Role role;
  int32_t client;
  int32_t partition;
  int64_t patience_ns;
};

class Caller : public RequestSource {
 public:
  int64_t due_ns() const final { return due_ns_; }

  Verdict OnAnswer(std::string_view body, int64_t now_ns) final {
    Call call = Take(now_ns);
    call.error = kNoAnswer;
    Verdict verdict = Read(body, call);
    End(call);
    return verdict;
  }

  void OnGivenUp(int64_t now_ns) final {
    while (!under_way_.empty()) {
      Call call = Take(now_ns);
      call.error = kNoAnswer;
      End(call);
    }
  }

 protected:
  Caller(const Post& post, int64_t every_ns)
      : post_(post),
        every_ns_(every_ns),
        random_(post.plan.seed + static_cast<uint32_t>(post.client * 1000 + post.partition)),
        due_ns_(NowNs() + Any(every_ns)) {}

  // Puts into `call` what the answer says.
  virtual Verdict Read(std::string_view body, Call& call) = 0;
  virtual void OnEnd(const Call& /*call*/) {}

  // From 0 on, below `limit`.
  int64_t Any(int64_t limit) {
    return std::uniform_int_distribution<int64_t>(0, limit - 1)(random_);
  }

  void Begin(Call call, const Leader& leader, int64_t now_ns) {
    call.client = post_.client;
    call.broker = leader.broker;
    call.epoch = leader.epoch;
    call.start_ns = now_ns;
    under_way_.push_back(std::move(call));
    due_ns_ = std::max(due_ns_ + every_ns_, now_ns);
  }

  const Post post_;
  const int64_t every_ns_;
  std::mt19937 random_;
  int64_t due_ns_;

 private:
  Call Take(int64_t now_ns) {
    Call call = std::move(under_way_.front());
    under_way_.pop_front();
    call.end_ns = now_ns;
    return call;
  }

  void End(const Call& call) {
    post_.journal.Add(post_.board.name, call);
    OnEnd(call);
  }

  std::deque<Call> under_way_;
};

// Sends small batches. Now and then it sends one of unknown outcome again. An idempotent producer
// does so with each until it is acknowledged; a pipeline never does, but sends several in one go.
class Writer final : public Caller {
 public:
  explicit Writer(const Post& post)
      : Caller(post, post.role == Role::kPipeline ? kBurstEveryNs : kWriteEveryNs),
        is_idempotent_(post.role == Role::kIdempotentWriter && post.plan.producer.id >= 0),
        next_(post.client * kNumbersOfClient) {}

  int window() const override { return post_.role == Role::kPipeline ? kPipelineMost : 1; }

  std::string Request(const Leader& leader, int64_t now_ns) override {
    const Run run = Choose();
    ProducerStamp producer;
    if (is_idempotent_) {
      producer = post_.plan.producer;
      producer.sequence = static_cast<int32_t>(run.first % kNumbersOfClient);
    }
    const std::string value(kValueBytes[Any(std::size(kValueBytes))], '.');
    const std::string batch = NumberedBatch(run.first, run.count, value, producer);
    Begin({.kind = is_idempotent_ ? Kind::kWriteOnce : Kind::kWrite, .runs = {run}}, leader,
          now_ns);
    if (post_.role == Role::kPipeline && --burst_ > 0) due_ns_ = now_ns;
    if (burst_ <= 0) burst_ = 2 + Any(kPipelineMost - 1);
    // The broker's patience ends before the client's.
    const auto timeout_ms = static_cast<int32_t>(post_.patience_ns / kNsPerMs * 7 / 10);
    return ProduceRequest(post_.plan.topic, post_.plan.acks, timeout_ms,
                          {{post_.partition, batch}});
  }

 private:
  Run Choose() {
    if (!again_.empty() && (is_idempotent_ || Any(2) == 0)) {
      const Run run = again_.front();
      again_.pop_front();
      return run;
    }
    const Run run{.first = next_, .count = Any(4) == 0 ? 2 + Any(kBatchMost - 1) : 1};
    next_ += run.count;
    return run;
  }

  Verdict Read(std::string_view body, Call& call) override {
    absl::StatusOr<ProduceAnswer> answer = ParseProduce(body);
    if (!answer.ok()) return {};
    call.error = answer->error;
    call.runs.front().offset = answer->base_offset;
    const bool is_leader =
        call.error == 0 || call.error == static_cast<int16_t>(ErrorCode::kNotEnoughReplicas);
    return {is_leader, answer->leader_hint, answer->leader_hint_epoch,
            std::move(answer->endpoints)};
  }

  void OnEnd(const Call& call) override {
    const Run& run = call.runs.front();
    const bool is_refused = call.error == static_cast<int16_t>(ErrorCode::kNotEnoughReplicas);
    if (call.error == 0) {
      Raise(post_.board.newest_offset, run.offset + run.count - 1);
      Raise(post_.board.newest_start_ns, call.start_ns);
    } else if (is_idempotent_ || (post_.role != Role::kPipeline && !is_refused)) {
      again_.push_back({.first = run.first, .count = run.count});
    }
  }

  const bool is_idempotent_;
  int64_t next_;
  int64_t burst_ = 0;      // So many are still to leave at once.
  std::deque<Run> again_;  // What was not acknowledged.
};

// A follower reads on from where it left off. A prober asks for the newest acknowledged record, or
// a little before it, and for the end of the log.
class Reader final : public Caller {
 public:
  explicit Reader(const Post& post) : Caller(post, kReadEveryNs) {}

  std::string Request(const Leader& leader, int64_t now_ns) override {
    const bool is_prober = post_.role == Role::kProber;
    if (is_prober) {
      position_ = std::max<int64_t>(0, post_.board.newest_offset - Any(kBackMost + 1));
    }
    const bool asks_end = is_prober && Any(10) < 4;
    Begin({.kind = asks_end ? Kind::kEnd : Kind::kRead, .offset = position_, .runs = {}}, leader,
          now_ns);
    if (asks_end) return EndRequest(post_.plan.topic, post_.partition, leader.epoch);
    return FetchRequest(post_.plan.topic, {{post_.partition, position_, leader.epoch}},
                        {.wait_ms = is_prober ? 0 : 100, .partition_bytes_max = 64 << 10});
  }

 private:
  Verdict Read(std::string_view body, Call& call) override {
    const auto answer = call.kind == Kind::kEnd ? ParseEnd(body) : ParseOneFetch(body);
    if (!answer.ok()) return {};
    call.error = answer->error;
    call.high = answer->high_watermark;
    call.runs = TakeRuns(answer->records, position_);
    const bool is_leader =
        call.error == 0 || call.error == static_cast<int16_t>(ErrorCode::kOffsetOutOfRange);
    return {.is_accepted = is_leader,
            .leader = answer->leader_hint,
            .epoch = answer->leader_hint_epoch};
  }

  int64_t position_ = 0;
};

std::unique_ptr<RequestSource> CargoOf(const Post& post) {
  if (post.role == Role::kFollower || post.role == Role::kProber) {
    return std::make_unique<Reader>(post);
  }
  return std::make_unique<Writer>(post);
}

}  // namespace

Clients::Clients(ClientsPlan plan, Journal& journal) : plan_(std::move(plan)), journal_(journal) {
  for (const PartitionState& partition : plan_.state.Find(plan_.topic)->partitions) {
    boards_.emplace_back().name = plan_.topic + "-" + std::to_string(partition.index);
  }
  for (int32_t client = 0; client < static_cast<int32_t>(std::size(kRoles)); ++client) {
    threads_.emplace_back(
        [this, client](const std::stop_token& stopping) { RunOne(client, stopping); });
  }
}

void Clients::RunOne(int32_t client, const std::stop_token& stopping) {
  constexpr int64_t kLookNs = 50 * kNsPerMs;
  const auto turn = plan_.seed + static_cast<uint32_t>(client);
  const int64_t patience_ns = kPatienceNs[turn % std::size(kPatienceNs)];
  Poller poller;
  std::vector<std::unique_ptr<RequestSource>> cargos;
  Lanes lanes(poller, plan_.topic, plan_.state, patience_ns);
  for (int32_t partition = 0; partition < static_cast<int32_t>(boards_.size()); ++partition) {
    cargos.push_back(CargoOf({plan_, journal_, boards_[static_cast<size_t>(partition)],
                              kRoles[client], client, partition, patience_ns}));
    lanes.Add(partition, *cargos.back());
  }
  while (!stopping.stop_requested()) lanes.Turn(NowNs() + kLookNs);
}

std::string Clients::SilentSince(int64_t time_ns) const {
  std::string silent;
  for (const Board& board : boards_) {
    if (board.newest_start_ns <= time_ns) silent += board.name + " ";
  }
  return silent;
}

}  // namespace garam::experiment
