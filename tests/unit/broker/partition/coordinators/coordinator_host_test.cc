#include "broker/partition/coordinators/coordinator_host.h"

#include "tests/unit/broker/partition/partition_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

// Records the calls from its host.
class FakeCoordinator final : public HostedCoordinator {
 public:
  absl::Status Apply(const KeyedRecord& record) override {
    events.emplace_back(record.key.view());
    return absl::OkStatus();
  }
  void Clear() override { events.emplace_back("clear"); }
  void Lead() override { events.emplace_back("lead"); }
  void Resign() override { events.emplace_back("resign"); }
  void Tick() override {
    events.emplace_back("tick");
    deadline.reset();
  }
  std::optional<MonoTime> NextDeadline() const override { return deadline; }
  void Expire() override { events.emplace_back("expire"); }

  std::vector<std::string> events;
  std::optional<MonoTime> deadline;
};

class CoordinatorHostTest : public PartitionFixture {
 protected:
  void OnProgress() override {
    PartitionFixture::OnProgress();
    if (leadership_.leading()) writer_.OnProgress();
    reader_.Wake(0);
  }

  void Append(const std::string& key) {
    host_.Append({{Bytes::Copy(key), Bytes::Copy("value")}}, [this, key](absl::Status status) {
      coordinator_.events.push_back(key + (status.ok() ? " committed" : " failed"));
      last_status_ = std::move(status);
    });
  }

  void Await(const std::string& request) {
    host_.Await([this, request](absl::Status status) {
      coordinator_.events.push_back(request + (status.ok() ? " served" : " refused"));
      last_status_ = std::move(status);
    });
  }

  // The replica leads, but the first entry of its term is not committed yet.
  void StartBeforeTheFirstCommit() {
    Campaign();
    host_.Start();
    while (!leadership_.leading()) ASSERT_TRUE(home_.RunOne() || pool_.RunOne());
    ASSERT_FALSE(leadership_.confirmed());
  }

  ProducerKeeper producers_{shard_, context_.replica, {[] {}, [](LogIndex) {}, [] {}}};
  PartitionWriter writer_{context_, leadership_, producers_};
  PartitionReader reader_{context_, leadership_, producers_};
  FakeCoordinator coordinator_;
  CoordinatorHost host_{
      {context_, leadership_, reader_, writer_}, coordinator_, {Millis(5000), Millis(60'000)}};
  absl::Status last_status_;
};

TEST_F(CoordinatorHostTest, AppliesRecordsBeforeCompletingTheirAppends) {
  Lead();
  host_.Start();
  Append("a");
  Append("b");
  EXPECT_THAT(coordinator_.events, ElementsAre("lead"));
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events, ElementsAre("lead", "a", "b", "a committed", "b committed"));
}

TEST_F(CoordinatorHostTest, RequestsWaitInOrderForTheCoordinatorOfANewLeader) {
  StartBeforeTheFirstCommit();
  Await("first");
  Await("second");
  EXPECT_THAT(coordinator_.events, ElementsAre());
  Settle(home_, pool_);
  Await("third");
  EXPECT_THAT(coordinator_.events,
              ElementsAre("lead", "first served", "second served", "third served"));
}

TEST_F(CoordinatorHostTest, RequestsFailIfTheTakeoverTakesTooLong) {
  StartBeforeTheFirstCommit();
  Await("first");
  home_.RunFor(Millis(500));  // The disk writes nothing until Settle.
  EXPECT_THAT(coordinator_.events, ElementsAre("first refused"));
  EXPECT_EQ(ErrcOf(last_status_), Errc::kCoordinatorLoading);
  Await("second");
  host_.Stop();
  EXPECT_THAT(coordinator_.events, ElementsAre("first refused", "resign", "second refused"));
  EXPECT_EQ(ErrcOf(last_status_), Errc::kNotCoordinator);
  Settle(home_, pool_);
}

TEST_F(CoordinatorHostTest, ADrainWaitsForQueuedAppends) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  host_.Start();
  Append("a");
  Append("b");
  host_.Drain([this](const absl::Status&) { coordinator_.events.emplace_back("drained"); });
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events,
              ElementsAre("lead", "a", "a committed", "b", "b committed", "drained"));
}

TEST_F(CoordinatorHostTest, AnAppendThatTimesOutFailsTheQueuedAppendsBehindIt) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  host_.Start();
  Append("a");
  Append("b");
  home_.RunFor(Millis(1000));  // The disk writes nothing until Settle.
  Append("c");
  home_.RunFor(Millis(4500));
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events,
              UnorderedElementsAre("lead", "a failed", "b failed", "c failed", "a"));
}

TEST_F(CoordinatorHostTest, AppendsAreRefusedUntilTheCoordinatorHasLearnedOfAFailure) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  host_.Start();
  Append("a");
  Append("b");
  writer_.FailQueued(MakeError(Errc::kNotEnoughReplicas, "a follower is down"));
  Append("c");
  Settle(home_, pool_);
  Append("d");
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events,
              ElementsAre("lead", "b failed", "c failed", "a", "a committed", "d", "d committed"));
}

TEST_F(CoordinatorHostTest, TicksAtTheDeadlineSetDuringRun) {
  Lead();
  host_.Start();
  host_.Run([this] { coordinator_.deadline = clock_.Mono() + Millis(10); });
  home_.RunFor(Millis(9));
  EXPECT_THAT(coordinator_.events, ElementsAre("lead"));
  home_.RunFor(Millis(60'000));
  EXPECT_THAT(coordinator_.events, ElementsAre("lead", "tick", "expire"));
}

TEST_F(CoordinatorHostTest, StopFailsUnappliedAppends) {
  Lead();
  host_.Start();
  Append("a");
  host_.Stop();
  writer_.Fail(NotLeader());
  home_.RunReady();
  EXPECT_THAT(coordinator_.events, ElementsAre("lead", "resign", "a failed"));
  EXPECT_EQ(ErrcOf(last_status_), Errc::kNotCoordinator);
}

TEST_F(CoordinatorHostTest, ReappliesTheLogIfUnappliedRecordsWereReplaced) {
  Lead();
  host_.Start();
  Append("a");
  Settle(home_, pool_);
  host_.OnReplaced(Offset(1));
  Append("b");
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events, ElementsAre("lead", "a", "a committed", "b", "b committed"));
  host_.OnReplaced(Offset(3));
  Append("c");
  coordinator_.events.clear();
  Settle(home_, pool_);
  EXPECT_THAT(coordinator_.events,
              ElementsAre("resign", "clear", "a", "b", "lead", "c", "c committed"));
}

TEST_F(CoordinatorHostTest, RejectsAnOversizedAppend) {
  Lead();
  host_.Start();
  Append(std::string(17 << 20, 'a'));
  home_.RunReady();
  EXPECT_EQ(ErrcOf(last_status_), Errc::kRecordTooLarge);
  EXPECT_EQ(context_.offsets.next(), Offset(0));
}

TEST_F(CoordinatorHostTest, ExpiresNothingWhileItsPreconditionFails) {
  absl::Status caught_up = MakeError(Errc::kTimedOut, "no controller");
  CoordinatorHost host({context_, leadership_, reader_, writer_}, coordinator_,
                       {Millis(5000), Millis(1000),
                        [&](CoordinatorHost::StatusDone done) { std::move(done)(caught_up); }});
  Lead();
  host.Start();
  home_.RunFor(Millis(1500));
  EXPECT_THAT(coordinator_.events, ElementsAre("lead"));
  caught_up = absl::OkStatus();
  home_.RunFor(Millis(1000));
  EXPECT_THAT(coordinator_.events, ElementsAre("lead", "expire"));
  host.Stop();
}

}  // namespace
}  // namespace garam
