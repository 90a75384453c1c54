// Random request sequences for the transaction coordinator. It must not throw, must complete every
// request exactly once, must send markers only for committed decisions, and must agree with a
// coordinator that is loaded from its log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/testing/seeds.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "coordinator/transactions/transaction_records.h"
#include "tests/unit/coordinator/fuzz/fuzz_host.h"

namespace garam {
namespace {

constexpr const char* kTransactionalIds[] = {"t", "u"};

class TransactionRun {
 public:
  explicit TransactionRun(uint64_t seed) : host_(seed) {}

  // The kinds of requests that have succeeded.
  std::set<std::string> Run() {
    constexpr int kSteps = 300;
    if (host_.OneIn(3)) StoreIdNearLastEpoch();
    host_.Start(coordinator_);
    if (host_.OneIn(3)) host_.AllowRefusals();
    for (int step = 1; step <= kSteps && !::testing::Test::HasFailure(); ++step) {
      host_.OneIn(2) ? host_.Step() : SendRequest();
      if (step % 50 == 0) ExpectLogAgrees();
    }
    if (!::testing::Test::HasFailure()) ExpectEverythingExpires();
    return host_.succeeded();
  }

 private:
  struct Producer {
    std::string id{};
    int16_t version = 0;
    ProducerIdentity identity{};
  };
  using Coordinator = TransactionCoordinator;

  // The only place that builds the coordinator's Env. A follower has no side effects.
  Coordinator::Env EnvOfFollower() {
    Coordinator::Env env{};
    env.limits.id_expiration = std::chrono::minutes(1);
    env.limits.partitions_max = 3;
    env.now = [this] { return host_.now(); };
    env.append = [](const std::vector<KeyedRecord>&, Coordinator::StatusDone) {};
    env.send_markers = [](const TransactionMarker&, const auto&, Coordinator::MarkersDone) {};
    env.epoch = [this] { return host_.term(); };
    env.version = [version = version_] { return version; };
    return env;
  }
  Coordinator::Env EnvOfLeader() {
    Coordinator::Env env = EnvOfFollower();
    env.memory = &memory_;
    env.append = [this](const std::vector<KeyedRecord>& records, Coordinator::StatusDone done) {
      host_.Append(records, std::move(done));
    };
    env.drain = [this](Coordinator::StatusDone done) { host_.Drain(std::move(done)); };
    env.new_producer_id = [this](Coordinator::IdDone done) {
      host_.Later([this, done = std::move(done)]() mutable {
        if (host_.OneIn(10)) return std::move(done)(MakeError(Errc::kNoController, ""));
        std::move(done)(next_producer_id_++);
      });
    };
    env.send_markers = [this](const TransactionMarker& marker, const auto& partitions,
                              Coordinator::MarkersDone done) {
      OnMarkers(marker, partitions.size(), std::move(done));
    };
    return env;
  }

  std::optional<TransactionState> StateOf(const Coordinator& coordinator, const char* id) const {
    const auto state = coordinator.Describe(id);
    return state.ok() ? std::optional(**state) : std::nullopt;
  }

  void StoreIdNearLastEpoch() {
    TransactionState state;
    state.producer = {next_producer_id_++, INT16_MAX - 4};
    state.timeout_ms = 1000;
    state.updated_ms = host_.now().wall_ms;
    host_.Append({TransactionRecord("t", state)}, nullptr);
  }

  void OnMarkers(const TransactionMarker& marker, size_t count, Coordinator::MarkersDone done) {
    const auto decided = [&](const char* id) {
      const std::optional<TransactionState> state = StateOf(coordinator_, id);
      return state && state->ending() && state->result() == marker.result &&
             state->producer == ProducerIdentity{marker.producer_id, marker.producer_epoch};
    };
    EXPECT_TRUE(std::ranges::any_of(kTransactionalIds, decided)) << "a marker without a decision";
    const auto first = results_.emplace(
        std::tuple(marker.producer_id, marker.producer_epoch, marker.decision_offset.value()),
        marker.result);
    EXPECT_EQ(first.first->second, marker.result) << "a transaction commits and aborts";
    host_.Later([this, count, done = std::move(done)]() mutable {
      std::vector<absl::Status> statuses(count);
      for (absl::Status& status : statuses) {
        if (!host_.OneIn(5)) continue;
        status = MakeError(host_.Pick({Errc::kTimedOut, Errc::kNotLeader, Errc::kUnknownTopic,
                                       Errc::kInvalidProducerEpoch}),
                           "");
      }
      std::move(done)(std::move(statuses));
    });
  }

  void Disturb(Producer& producer) {
    const Producer& other = producers_[host_.random().Below(producers_.size())];
    if (host_.OneIn(3)) producer.identity = other.identity;
    if (host_.OneIn(3)) producer.version = other.version;
    if (host_.OneIn(3)) {
      producer.identity.epoch = host_.Pick<int16_t>(
          {-1, 0, INT16_MAX, static_cast<int16_t>(std::max(producer.identity.epoch - 1, 0))});
    }
  }

  size_t Begin(const char* kind, const Producer& producer) {
    return host_.Begin(kind,
                       absl::StrCat(producer.id, " producer ", producer.identity.id, " epoch ",
                                    producer.identity.epoch, " version ", producer.version));
  }

  // The producer continues with the identity in the response, or may restart after an error.
  Coordinator::ProducerDone Continuing(const char* kind, Producer& producer) {
    return [this, &producer, id = Begin(kind, producer)](absl::StatusOr<ProducerIdentity> next) {
      host_.Complete(id, next.status());
      if (next.ok()) {
        producer.identity = *next;
      } else if (!absl::IsUnavailable(next.status()) && host_.OneIn(2)) {
        producer.identity = {};
      }
    };
  }

  void SendRequest() {
    Producer& producer = producers_[host_.random().Below(producers_.size())];
    if (host_.OneIn(12)) Disturb(producer);
    if (producer.identity.id == -1 || host_.OneIn(12)) {
      std::optional<ProducerIdentity> expected;
      if (producer.identity.id != -1 && host_.OneIn(2)) expected = producer.identity;
      return coordinator_.InitProducer(producer.id, host_.Pick({0, 1, 2000, 60'000, 60'000}),
                                       expected, Continuing("InitProducerId", producer));
    }
    if (host_.OneIn(3)) {
      return coordinator_.End(producer.id, producer.identity,
                              host_.Pick({TransactionResult::kAbort, TransactionResult::kCommit}),
                              producer.version, Continuing("EndTxn", producer));
    }
    TransactionJoin join;
    join.transactional_id = producer.id;
    join.producer = producer.identity;
    join.verify_only = host_.OneIn(4);
    for (int i = host_.Pick({0, 1, 1, 2}); i > 0; --i) {
      join.partitions.emplace_back(host_.Pick({"a", "b"}), host_.Pick({0, 1}));
    }
    auto done = [this, count = join.partitions.size(),
                 id = Begin(join.verify_only ? "Verify" : "AddPartitionsToTxn", producer)](
                    const absl::StatusOr<std::vector<absl::Status>>& statuses) {
      host_.Complete(id, statuses.status());
      EXPECT_EQ(statuses.ok() ? statuses->size() : count, count);
    };
    coordinator_.Join(std::move(join), producer.version, std::move(done));
  }

  void ExpectLogAgrees() {
    host_.Settle();
    Coordinator loaded(EnvOfFollower());
    host_.Load(loaded);
    for (const char* const id : kTransactionalIds) {
      const std::optional<TransactionState> kept = StateOf(coordinator_, id);
      std::optional<TransactionState> read = StateOf(loaded, id);
      // This offset is not stored. After a compaction, a coordinator must assume a later abort.
      if (kept && read) read->no_abort_after = kept->no_abort_after;
      EXPECT_EQ(kept, read) << id;
    }
    EXPECT_EQ(coordinator_.CountUnfinished().count, loaded.CountUnfinished().count);
  }

  // Without further requests every waiting request completes, open transactions are aborted, and
  // transactional ids expire.
  void ExpectEverythingExpires() {
    constexpr int kRoundsMax = 40;
    host_.Settle();
    for (int round = 0; round < kRoundsMax; ++round) {
      host_.Pass(std::chrono::seconds(30));
      host_.Settle();
      coordinator_.Expire();
      host_.Settle();
    }
    host_.ExpectAllComplete();
    for (const char* const id : kTransactionalIds) EXPECT_FALSE(StateOf(coordinator_, id)) << id;
    EXPECT_EQ(memory_.used(), 0U);
  }

  FuzzHost host_;
  const int16_t version_ = host_.Pick<int16_t>({0, 2, 2});
  std::vector<Producer> producers_{{"t", version_}, {"t", 0}, {"u", version_}};
  int64_t next_producer_id_ = 1000;
  // By producer id, epoch and the offset of the decision.
  std::map<std::tuple<int64_t, int16_t, int64_t>, TransactionResult> results_;
  MemoryBudget memory_{host_.OneIn(8) ? size_t{500} : size_t{1} << 30};
  Coordinator coordinator_{EnvOfLeader()};
};

using TransactionsFuzzTest = ::testing::TestWithParam<uint64_t>;

TEST_P(TransactionsFuzzTest, EveryRequestCompletesOnceAndTheLogAgrees) {
  TransactionRun(GetParam()).Run();
}

INSTANTIATE_TEST_SUITE_P(Seed, TransactionsFuzzTest,
                         ::testing::Range<uint64_t>(0, SeedsToRun(200)));

TEST(TransactionsFuzzCoverageTest, EveryKindOfRequestSucceedsInSomeRun) {
  std::set<std::string> succeeded;
  for (uint64_t seed = 0; seed < 5; ++seed) succeeded.merge(TransactionRun(seed).Run());
  EXPECT_THAT(succeeded,
              ::testing::ElementsAre("AddPartitionsToTxn", "EndTxn", "InitProducerId", "Verify"));
}

}  // namespace
}  // namespace garam
