// One streams group, its topics, and threads that do what real ones do.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/status.h"
#include "coordinator/groups/group_store.h"
#include "coordinator/groups/streams/streams_group.h"
#include "coordinator/groups/streams/streams_records.h"
#include "tests/unit/coordinator/groups/compacted_log.h"
#include "tests/unit/coordinator/groups/fake_topics.h"

namespace garam {

// A topology that counts words: subtopology 0 reads `lines` and writes to a repartition topic,
// which subtopology 1 reads; what that has counted is in a changelog.
inline StreamsTopology WordCount() {
  StreamsTopology topology;
  auto& split = topology.subtopologies.emplace_back();
  split.subtopology_id = "0";
  split.source_topics = {"lines"};
  split.repartition_sink_topics = {"app-words-repartition"};
  auto& count = topology.subtopologies.emplace_back();
  count.subtopology_id = "1";
  count.repartition_source_topics.push_back({"app-words-repartition", 0, 0, {}});
  count.state_changelog_topics.push_back(
      {"app-counts-changelog", 0, 0, {{"cleanup.policy", "compact"}}});
  return topology;
}

class StreamsGroupTest : public ::testing::Test {
 protected:
  // A thread: it works on what it was told last, unless the test says that it is slow.
  struct Client {
    StreamsHeartbeat joined{};
    TaskSet works_on{};
    std::optional<TaskSet> told{};  // What it has not come to yet.
    int32_t epoch = 0;
    std::vector<StreamsStatus> statuses{};
  };

  StreamsGroupTest() {
    limits_.streams.assignment_interval = Duration(0);
    limits_.streams.initial_rebalance_delay = Duration(0);
    topics_.Set("lines", 4);
    Open();
  }

  // Another coordinator: it knows what was stored.
  void Open() {
    GroupStore store;
    for (const GroupRecord& record : log_) EXPECT_TRUE(store.Apply(record).ok());
    const GroupStore::Group* const stored = store.Find("g");
    const StreamsGroup::Env env{"g", limits_, [this] { return topics_.Now(); }};
    group_ = stored != nullptr && stored->streams
                 ? std::make_unique<StreamsGroup>(env, *stored->streams, now_)
                 : std::make_unique<StreamsGroup>(env);
  }

  absl::StatusOr<StreamsAnswer> Beat(const StreamsHeartbeat& request) {
    EXPECT_TRUE(CheckHeartbeat("g", request).ok()) << CheckHeartbeat("g", request);
    AssignedGroup::Records records;
    auto answer = group_->Heartbeat(request, now_, records);
    EXPECT_TRUE(answer.ok() || records.empty());
    Keep(std::move(records));
    if (answer.ok()) MakeTopics(answer->missing_topics);
    return answer;
  }
  void Pass(Duration time) {
    now_.mono += time;
    now_.wall_ms += std::chrono::duration_cast<Millis>(time).count();
    while (group_->NextDeadline() && *group_->NextDeadline() <= now_.mono) {
      AssignedGroup::Records records;
      group_->Tick(now_, records);
      Keep(std::move(records));
    }
  }

  static StreamsHeartbeat JoinOf(const std::string& id, const std::string& process,
                                 StreamsTopology topology = WordCount()) {
    StreamsHeartbeat request;
    request.member_id = id;
    request.process_id = process;
    request.rebalance_timeout_ms = 60'000;
    request.topology = std::move(topology);
    request.owned.emplace();
    return request;
  }
  static StreamsHeartbeat At(const std::string& id, int32_t epoch) {
    StreamsHeartbeat request;
    request.member_id = id;
    request.epoch = epoch;
    return request;
  }

  Client& Add(const StreamsHeartbeat& request) {
    Client& client = clients_[request.member_id];
    client = Client{request};
    const auto answer = Beat(request);
    EXPECT_TRUE(answer.ok()) << answer.status();
    if (answer.ok()) Hear(client, *answer);
    Obey(client);
    return client;
  }
  Client& Add(const std::string& id, const std::string& process) {
    return Add(JoinOf(id, process));
  }
  static StreamsHeartbeat NextOf(const Client& client) {
    StreamsHeartbeat request = At(client.joined.member_id, client.epoch);
    request.instance_id = client.joined.instance_id;
    request.owned = client.works_on;
    return request;
  }
  std::optional<Errc> Beat(Client& client) {
    const auto answer = Beat(NextOf(client));
    if (!answer.ok()) return ErrcOf(answer.status());
    Hear(client, *answer);
    Obey(client);
    return std::nullopt;
  }
  static void Hear(Client& client, const StreamsAnswer& answer) {
    client.epoch = answer.epoch;
    client.statuses = answer.statuses;
    if (answer.tasks) client.told = answer.tasks;
  }
  static void Obey(Client& client) {
    if (client.told) client.works_on = *std::exchange(client.told, std::nullopt);
  }
  // Heartbeats of all until nothing changes.
  void Settle() {
    for (int round = 0; round < 20 && group_->StateName() != "Stable"; ++round) {
      for (auto& [id, client] : clients_) EXPECT_EQ(Beat(client), std::nullopt) << id;
    }
    EXPECT_EQ(group_->StateName(), "Stable");
    for (auto& [id, client] : clients_) EXPECT_EQ(Beat(client), std::nullopt) << id;
  }

  // No active task has two members, and no process two copies of a task. Whom the group has given
  // up as gone does not count: it will hear of it.
  void ExpectOneWorkerEach() const {
    std::map<TaskId, std::string> workers;
    std::map<std::pair<std::string, TaskId>, std::string> copies;
    for (const auto& [id, client] : clients_) {
      if (!group_->state().members.contains(id)) continue;
      for (const TaskId& task : client.works_on.active) {
        EXPECT_TRUE(workers.emplace(task, id).second)
            << task.subtopology << "_" << task.partition << ": " << id << ", " << workers[task];
      }
      for (const auto* const tasks : {&client.works_on.active, &client.works_on.standby}) {
        for (const TaskId& task : *tasks) {
          EXPECT_TRUE(copies.emplace(std::pair(*client.joined.process_id, task), id).second)
              << *client.joined.process_id << " has " << task.subtopology << "_" << task.partition
              << " twice";
        }
      }
    }
  }
  // Of all clients together.
  size_t CountActive() const {
    size_t count = 0;
    for (const auto& [id, client] : clients_) count += client.works_on.active.size();
    return count;
  }
  size_t CountStandby() const {
    size_t count = 0;
    for (const auto& [id, client] : clients_) count += client.works_on.standby.size();
    return count;
  }
  // What is stored is what is at work.
  void ExpectStored() const {
    ExpectStoredIn(log_);
    ExpectStoredIn(Compacted(log_));
  }
  void ExpectStoredIn(const std::vector<GroupRecord>& log) const {
    GroupStore store;
    for (const GroupRecord& record : log) EXPECT_TRUE(store.Apply(record).ok());
    const GroupStore::Group* const stored = store.Find("g");
    ASSERT_TRUE(stored != nullptr && stored->streams);
    const StreamsGroupState& there = *stored->streams;
    const StreamsGroupState& here = group_->state();
    EXPECT_EQ(there.epoch, here.epoch);
    EXPECT_EQ(there.topics_hash, here.topics_hash);
    EXPECT_EQ(there.validated_topology_epoch, here.validated_topology_epoch);
    EXPECT_EQ(there.settings, here.settings);
    EXPECT_EQ(there.assignment_epoch, here.assignment_epoch);
    EXPECT_EQ(there.assigned_at_ms, here.assigned_at_ms);
    EXPECT_EQ(there.members, here.members);
    EXPECT_EQ(there.target, here.target);
    ASSERT_EQ(there.topology.has_value(), here.topology.has_value());
    EXPECT_EQ(StreamsTopologyRecord("g", *there.topology).value->view(),
              StreamsTopologyRecord("g", *here.topology).value->view());
  }
  void Keep(AssignedGroup::Records records) {
    for (GroupRecord& record : records) log_.push_back(std::move(record));
  }
  // As the door does.
  void MakeTopics(const std::vector<InternalTopic>& missing) {
    if (!makes_topics_) return;
    for (const InternalTopic& topic : missing) topics_.Set(topic.name, topic.partitions);
  }

  GroupLimits limits_;
  FakeTopics topics_;
  bool makes_topics_ = true;
  Moment now_{MonoTime(std::chrono::hours(1)), 1'700'000'000'000};
  std::vector<GroupRecord> log_;
  std::unique_ptr<StreamsGroup> group_;
  std::map<std::string, Client> clients_;
};

}  // namespace garam
