#include "coordinator/groups/streams/streams_group.h"

#include "common/testing/seeds.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/coordinator/groups/streams/streams_fixture.h"

namespace garam {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::SizeIs;

auto HasStatus(StreamsStatusCode code) { return Contains(Field(&StreamsStatus::code, code)); }

TEST_F(StreamsGroupTest, TheFirstMemberSetsTheTopologyAndInternalTopicsAreCreated) {
  Client& first = Add("a", "p");
  EXPECT_THAT(first.statuses, HasStatus(StreamsStatusCode::kMissingInternalTopics));
  EXPECT_EQ(group_->StateName(), "NotReady");
  EXPECT_EQ(topics_.all().at("app-counts-changelog").partition_count, 4);
  EXPECT_EQ(Beat(first), std::nullopt);
  EXPECT_THAT(first.statuses, IsEmpty());
  EXPECT_THAT(first.owned_tasks.active, SizeIs(8));
  EXPECT_EQ(group_->StateName(), "Stable");
  ExpectStored();
}

TEST_F(StreamsGroupTest, MembersShareTheTasksAndNoTaskHasTwoOwners) {
  Add("a", "p");
  Settle();
  Client& second = Add("b", "q");
  EXPECT_THAT(second.owned_tasks.active, IsEmpty()) << "the first member still owns them";
  Settle();
  EXPECT_THAT(second.owned_tasks.active, SizeIs(4));
  EXPECT_EQ(CountActive(), 8u);
  ExpectSingleOwners();
  ExpectStored();
}

TEST_F(StreamsGroupTest, AStandbyTaskBecomesActiveWithoutBeingRevoked) {
  limits_.streams.standby_replicas = 1;
  Add("a", "p");
  Client& second = Add("b", "q");
  Settle();
  EXPECT_EQ(CountStandby(), 4u) << "one for each stateful task";
  const std::set<TaskId> copies = second.owned_tasks.standby;
  ASSERT_THAT(copies, SizeIs(2));
  EXPECT_TRUE(Beat(At("a", kLeaveEpoch)).ok());
  clients_.erase("a");
  EXPECT_EQ(Beat(second), std::nullopt);
  EXPECT_THAT(second.owned_tasks.active, SizeIs(8)) << "with the next heartbeat";
  EXPECT_THAT(second.owned_tasks.standby, IsEmpty());
  EXPECT_EQ(group_->StateName(), "Stable");
}

TEST_F(StreamsGroupTest, AnEmptyGroupWaitsForMoreMembers) {
  limits_.streams.initial_rebalance_delay = Millis(3000);
  const auto joined = Beat(JoinOf("a", "p"));
  ASSERT_TRUE(joined.ok());
  EXPECT_THAT(joined->statuses, HasStatus(StreamsStatusCode::kAssignmentDelayed));
  EXPECT_THAT(joined->tasks->active, IsEmpty());
  EXPECT_EQ(joined->epoch, 1) << "a member in epoch 0 has not joined";
  EXPECT_EQ(joined->heartbeat_interval_ms, 3000) << "the next heartbeat is due when the delay ends";
  Pass(Millis(1000));
  const auto other = Beat(JoinOf("b", "q"));
  ASSERT_TRUE(other.ok());
  EXPECT_EQ(other->heartbeat_interval_ms, 2000);
  Pass(Millis(2000));
  const auto next = Beat(At("a", joined->epoch));
  ASSERT_TRUE(next.ok());
  EXPECT_THAT(next->tasks->active, SizeIs(4));
  EXPECT_EQ(next->heartbeat_interval_ms, 5000);
}

TEST_F(StreamsGroupTest, AMissingSourceTopicIsReportedAsAStatus) {
  topics_.Delete("lines");
  Client& first = Add("a", "p");
  EXPECT_THAT(first.statuses, HasStatus(StreamsStatusCode::kMissingSourceTopics));
  topics_.Set("lines", 4);
  Settle();
  EXPECT_EQ(CountActive(), 8u);
  topics_.Delete("lines");
  EXPECT_EQ(Beat(first), std::nullopt);
  EXPECT_THAT(first.statuses, HasStatus(StreamsStatusCode::kMissingSourceTopics));
  EXPECT_THAT(first.owned_tasks.active, IsEmpty());
}

TEST_F(StreamsGroupTest, ANewTopologyIsAcceptedOnlyByAnEmptyGroup) {
  Client& first = Add("a", "p");
  StreamsTopology changed = WordCount();
  changed.subtopologies[0].source_topics.emplace_back("pages");
  EXPECT_EQ(ErrcOf(Beat(JoinOf("b", "q", changed)).status()), Errc::kInvalidRequest);
  changed.epoch = -1;
  const auto older = Beat(JoinOf("b", "q", changed));
  ASSERT_TRUE(older.ok());
  EXPECT_THAT(older->statuses, HasStatus(StreamsStatusCode::kStaleTopology));
  EXPECT_TRUE(Beat(At("b", kLeaveEpoch)).ok());
  EXPECT_TRUE(Beat(At(first.joined.member_id, kLeaveEpoch)).ok());
  clients_.clear();
  changed.epoch = 0;
  topics_.Set("pages", 2);
  Add(JoinOf("b", "q", changed));
  Settle();
  EXPECT_EQ(group_->state().topology->subtopologies[0].source_topics.size(), 2u);
  ExpectStored();
}

TEST_F(StreamsGroupTest, AShutdownRequestReachesAllMembers) {
  Add("a", "p");
  Client& second = Add("b", "q");
  StreamsHeartbeat last = NextOf(second);
  last.shutdown_application = true;
  EXPECT_TRUE(Beat(last).ok());
  for (auto& [id, client] : clients_) {
    EXPECT_EQ(Beat(client), std::nullopt);
    EXPECT_THAT(client.statuses, HasStatus(StreamsStatusCode::kShutdownApplication));
  }
  for (const char* const id : {"a", "b"}) EXPECT_TRUE(Beat(At(id, kLeaveEpoch)).ok());
  EXPECT_EQ(group_->StateName(), "Empty");
  EXPECT_THAT(Add("c", "p").statuses,
              testing::Not(HasStatus(StreamsStatusCode::kShutdownApplication)));
}

TEST_F(StreamsGroupTest, AMemberThatMovedKeepsItsTasksInACompactedLog) {
  Client& client = Add("a", "p");
  Settle();
  limits_.streams.assignment_interval = Millis(1000);
  Open();
  StreamsHeartbeat moved = NextOf(client);
  moved.client_host = "/127.0.0.2";
  EXPECT_TRUE(Beat(moved).ok());
  ExpectStored();
}

TEST_F(StreamsGroupTest, ProcessAndSubtopologyIdsAreLimitedInLength) {
  const std::string id(kStreamsIdBytesMax + 1, 'x');
  EXPECT_EQ(ErrcOf(CheckHeartbeat("g", JoinOf("a", id))), Errc::kInvalidRequest);
  StreamsHeartbeat join = JoinOf("a", "p");
  join.topology->subtopologies[0].subtopology_id = id;
  EXPECT_EQ(ErrcOf(CheckHeartbeat("g", join)), Errc::kStreamsInvalidTopology);
}

TEST_F(StreamsGroupTest, MembersReceiveInteractiveQueryEndpoints) {
  StreamsHeartbeat with_endpoint = JoinOf("a", "p");
  with_endpoint.endpoint = {"one", 8080};
  Add(with_endpoint);
  Settle();
  Add("b", "q");
  Settle();
  const auto result = Beat(At("b", clients_["b"].epoch));
  ASSERT_TRUE(result.ok() && result->endpoints);
  ASSERT_THAT(*result->endpoints, SizeIs(1));
  EXPECT_EQ(result->endpoints->front().endpoint, *with_endpoint.endpoint);
  EXPECT_THAT(result->endpoints->front().active.at("lines"), SizeIs(2));
  StreamsHeartbeat up_to_date = At("b", clients_["b"].epoch);
  up_to_date.endpoints_epoch = result->endpoints_epoch;
  EXPECT_FALSE(Beat(up_to_date)->endpoints.has_value()) << "nothing has changed";
  Open();
  EXPECT_TRUE(Beat(up_to_date)->endpoints.has_value())
      << "a new coordinator uses a new endpoints epoch";
}

TEST_F(StreamsGroupTest, AMemberIsFencedAfterItsSessionOrRebalanceTimeout) {
  Add("a", "p");
  Settle();
  Client& second = Add("b", "q");
  StreamsHeartbeat slow = NextOf(clients_["a"]);
  EXPECT_TRUE(Beat(slow).ok());  // It must revoke four tasks, but keeps reporting all eight.
  for (int i = 0; i < 7; ++i) {
    Pass(Millis(10'000));
    EXPECT_EQ(Beat(second), std::nullopt);
    const auto still = Beat(slow);
    EXPECT_EQ(still.ok(), i < 5) << i;
  }
  EXPECT_THAT(second.owned_tasks.active, SizeIs(8));
  Pass(limits_.streams.session_timeout);
  EXPECT_EQ(group_->StateName(), "Empty");
}

TEST_F(StreamsGroupTest, AReturningStaticMemberKeepsItsTasks) {
  StreamsHeartbeat request = JoinOf("a", "p");
  request.instance_id = "one";
  Add(request);
  Add("b", "q");
  Settle();
  const TaskSet previous = clients_["a"].owned_tasks;
  const int32_t epoch = group_->epoch();
  request.member_id = "a2";
  EXPECT_EQ(ErrcOf(Beat(request).status()), Errc::kUnreleasedInstanceId);
  StreamsHeartbeat pause = At("a", kPauseEpoch);
  pause.instance_id = "one";
  EXPECT_TRUE(Beat(pause).ok());
  clients_.erase("a");
  EXPECT_EQ(Add(request).owned_tasks, previous);
  EXPECT_EQ(group_->epoch(), epoch) << "the group does not rebalance";
  StreamsHeartbeat old = At("a", epoch);
  old.instance_id = "one";
  EXPECT_EQ(ErrcOf(Beat(old).status()), Errc::kFencedInstanceId);
  ExpectStored();
}

TEST_F(StreamsGroupTest, EpochsAreChecked) {
  Client& first = Add("a", "p");
  Settle();
  EXPECT_EQ(ErrcOf(Beat(At("a", first.epoch + 1)).status()), Errc::kFencedMemberEpoch);
  EXPECT_EQ(ErrcOf(Beat(At("b", first.epoch)).status()), Errc::kUnknownMemberId);
  StreamsHeartbeat wrong = NextOf(first);
  wrong.owned->active.insert({"1", 99});
  EXPECT_EQ(ErrcOf(Beat(wrong).status()), Errc::kInvalidRequest);
  limits_.streams.group_size_max = 1;
  EXPECT_EQ(ErrcOf(Beat(JoinOf("b", "q")).status()), Errc::kGroupFull);
}

TEST_F(StreamsGroupTest, AnOlderEpochCommitsOnlyForTasksOwnedSinceThen) {
  Client& first = Add("a", "p");
  Settle();
  const int32_t since = first.epoch;
  Add("b", "q");
  Settle();
  const auto commit = [&](const std::string& member, int32_t epoch, int32_t partition) {
    const std::vector<std::pair<TopicPartition, CommittedOffset>> offsets{
        {{"lines", partition}, CommittedOffset()}};
    const absl::Status status = group_->CheckCommit(member, epoch, offsets);
    return ErrorIn(status);
  };
  const int32_t kept = first.owned_tasks.active.begin()->partition;
  const int32_t lost = clients_["b"].owned_tasks.active.begin()->partition;
  ASSERT_EQ(first.owned_tasks.active.begin()->subtopology, "0");
  EXPECT_EQ(commit("a", since, kept), std::nullopt) << "it has had the task all the time";
  EXPECT_EQ(commit("a", since, lost), Errc::kStaleMemberEpoch);
  EXPECT_EQ(commit("a", first.epoch, kept), std::nullopt);
  EXPECT_EQ(commit("a", first.epoch + 1, kept), Errc::kStaleMemberEpoch);
  EXPECT_EQ(commit("c", 1, kept), Errc::kUnknownMemberId);
  EXPECT_EQ(ErrcOf(group_->CheckFetch("a", since)), Errc::kStaleMemberEpoch);
}

TEST_F(StreamsGroupTest, TasksGoWhereTheirStateIs) {
  limits_.streams.initial_rebalance_delay = Millis(3000);
  StreamsHeartbeat request = JoinOf("a", "p");
  request.tasks_on_disk = {{"1", 3}, {"1", 2}};
  Add(request);
  Add("b", "q");
  Pass(Millis(3000));
  Settle();
  EXPECT_THAT(clients_["a"].owned_tasks.active, testing::IsSupersetOf(*request.tasks_on_disk));
}

TEST_F(StreamsGroupTest, TheAssignmentIsResentAfterALostResponse) {
  Client& first = Add("a", "p");
  const StreamsHeartbeat request = NextOf(first);
  const auto lost = Beat(request);
  ASSERT_TRUE(lost.ok() && lost->tasks);
  EXPECT_EQ(Beat(request)->tasks, lost->tasks);
}

TEST_F(StreamsGroupTest, TombstonesDeleteAllStoredState) {
  Add("a", "p");
  Settle();
  AssignedGroup::Records records;
  group_->AddTombstones(records);
  AppendToLog(std::move(records));
  GroupStore store;
  for (const GroupRecord& record : log_) EXPECT_TRUE(store.Apply(record).ok());
  EXPECT_EQ(store.Find("g"), nullptr);
  EXPECT_EQ(store.bytes(), 0u);
}

// Random joins, leaves, slow threads, topic changes and coordinator changes.
class StreamsGroupRandomTest : public StreamsGroupTest {
 protected:
  void Join() {
    const std::string id = "m" + std::to_string(++joined_);
    StreamsHeartbeat request = JoinOf(id, "p" + std::to_string(random_.Below(4)));
    if (random_.Below(3) == 0) request.endpoint = {*request.process_id, 80};
    Add(request);
  }
  void Heartbeat(Client& client) {
    const auto result = Beat(NextOf(client));
    if (!result.ok()) {
      // The member was fenced. It drops its tasks, and a later Join replaces it.
      EXPECT_TRUE(ErrcOf(result.status()) == Errc::kUnknownMemberId ||
                  ErrcOf(result.status()) == Errc::kFencedMemberEpoch)
          << result.status();
      clients_.erase(client.joined.member_id);
      return;
    }
    if (random_.Below(8) == 0) return client.pending.reset();  // The response is lost.
    Receive(client, *result);
    if (random_.Below(3) != 0) ApplyAssignment(client);
  }
  void Step() {
    const uint64_t action = random_.Below(20);
    if (action < 2 && clients_.size() < 10) return Join();
    if (action == 2) return topics_.Set("lines", topics_.all().at("lines").partition_count);
    if (action == 3) return Pass(Millis(static_cast<int64_t>(random_.Below(4000))));
    if (action == 4) return Open();
    if (action == 5) {
      limits_.streams.standby_replicas = static_cast<int32_t>(random_.Below(3));
      return;
    }
    if (clients_.empty()) return;
    Client& client = std::next(clients_.begin(), random_.Below(clients_.size()))->second;
    if (action > 6) return Heartbeat(client);
    const std::string id = client.joined.member_id;
    clients_.erase(id);
    static_cast<void>(Beat(At(id, kLeaveEpoch)));
  }
  void RunUntilQuiet() {
    for (int round = 0; round < 40; ++round) {
      std::vector<std::string> ids;
      for (const auto& [id, client] : clients_) ids.push_back(id);
      for (const std::string& id : ids) {
        ApplyAssignment(clients_.at(id));
        if (Beat(clients_.at(id)).has_value()) clients_.erase(id);
      }
      ExpectSingleOwners();
      Pass(Millis(2000));
    }
  }

  SeededRandom random_{1};
  int joined_ = 0;
};

TEST_F(StreamsGroupRandomTest, NoTaskHasTwoOwnersAndAllAreEventuallyAssigned) {
  const uint64_t seeds = SeedsToRun(100);
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    random_ = SeededRandom(seed);
    limits_.streams.assignment_interval = Millis(static_cast<int64_t>(random_.Below(3)) * 500);
    limits_.streams.initial_rebalance_delay = Millis(static_cast<int64_t>(random_.Below(2)) * 3000);
    log_.clear();
    clients_.clear();
    Open();
    for (int step = 0; step < 300 && !HasFailure(); ++step) {
      Step();
      ExpectSingleOwners();
    }
    RunUntilQuiet();
    if (clients_.empty()) continue;
    EXPECT_EQ(group_->StateName(), "Stable");
    EXPECT_EQ(CountActive(), 8u);
    ExpectStored();
  }
}

TEST_F(StreamsGroupTest, AMemberThatChangesItsInstanceIdReleasesTheOldOne) {
  const auto join = [&](const std::string& member, const std::string& instance) {
    StreamsHeartbeat request = JoinOf(member, "p");
    request.instance_id = instance;
    return Beat(request);
  };
  ASSERT_THAT(join("a", "one"), IsOk());
  ASSERT_THAT(join("a", "two"), IsOk());
  EXPECT_THAT(join("b", "two"), FailsWith(Errc::kUnreleasedInstanceId));
  EXPECT_THAT(join("b", "one"), IsOk());
  ASSERT_THAT(join("b", "three"), IsOk());
  ASSERT_THAT(Beat(At("b", kLeaveEpoch)), IsOk());
  EXPECT_THAT(join("c", "one"), IsOk());
  ExpectStored();
}

TEST_F(StreamsGroupTest, ADelayedHeartbeatDoesNotResumeAStaticMemberThatHasLeft) {
  StreamsHeartbeat join = JoinOf("a", "p");
  join.instance_id = "one";
  Client& client = Add(join);
  Settle();
  StreamsHeartbeat delayed = NextOf(client);
  delayed.epoch = group_->state().members.at("a").previous_epoch;
  ASSERT_GT(delayed.epoch, kJoinEpoch);
  StreamsHeartbeat pause = NextOf(client);
  pause.epoch = kPauseEpoch;
  ASSERT_THAT(Beat(pause), IsOk());
  EXPECT_THAT(Beat(delayed), FailsWith(Errc::kFencedMemberEpoch));
  join.member_id = "b";
  EXPECT_THAT(Beat(join), IsOk());
}

}  // namespace
}  // namespace garam
