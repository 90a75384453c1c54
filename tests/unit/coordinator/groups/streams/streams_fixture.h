// One streams group, its topics, and simulated Kafka Streams threads.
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

// A word count topology. Subtopology 0 reads `lines` and writes to a repartition topic. Subtopology
// 1 reads that topic and keeps its counts in a changelog.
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
  // A thread. It applies each assignment immediately, unless the test delays it.
  struct Client {
    StreamsHeartbeat joined{};
    TaskSet owned_tasks{};
    std::optional<TaskSet> pending{};  // An assignment that it has not applied yet.
    int32_t epoch = 0;
    std::vector<StreamsStatus> statuses{};
  };

  StreamsGroupTest() {
    limits_.streams.assignment_interval = Duration(0);
    limits_.streams.initial_rebalance_delay = Duration(0);
    topics_.Set("lines", 4);
    Open();
  }

  // Loads the group from the log, as a new coordinator does.
  void Open() {
    GroupStore store;
    for (const GroupRecord& record : log_) EXPECT_TRUE(store.Apply(record).ok());
    const GroupStore::Group* const stored = store.Find("g");
    const StreamsGroup::Env env{"g", limits_, [this] { return topics_.Now(); }};
    group_ = stored != nullptr && stored->streams
                 ? std::make_unique<StreamsGroup>(env, *stored->streams, now_)
                 : std::make_unique<StreamsGroup>(env);
  }

  absl::StatusOr<StreamsHeartbeatResult> Beat(const StreamsHeartbeat& request) {
    EXPECT_TRUE(CheckHeartbeat("g", request).ok()) << CheckHeartbeat("g", request);
    AssignedGroup::Records records;
    auto result = group_->Heartbeat(request, now_, records);
    EXPECT_TRUE(result.ok() || records.empty());
    AppendToLog(std::move(records));
    if (result.ok()) CreateTopics(result->missing_topics);
    return result;
  }
  void Pass(Duration time) {
    now_.mono += time;
    now_.wall_ms += std::chrono::duration_cast<Millis>(time).count();
    while (group_->NextDeadline() && *group_->NextDeadline() <= now_.mono) {
      AssignedGroup::Records records;
      group_->Tick(now_, records);
      AppendToLog(std::move(records));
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
    const auto result = Beat(request);
    EXPECT_TRUE(result.ok()) << result.status();
    if (result.ok()) Receive(client, *result);
    ApplyAssignment(client);
    return client;
  }
  Client& Add(const std::string& id, const std::string& process) {
    return Add(JoinOf(id, process));
  }
  static StreamsHeartbeat NextOf(const Client& client) {
    StreamsHeartbeat request = At(client.joined.member_id, client.epoch);
    request.instance_id = client.joined.instance_id;
    request.owned = client.owned_tasks;
    return request;
  }
  std::optional<Errc> Beat(Client& client) {
    const auto result = Beat(NextOf(client));
    if (!result.ok()) return ErrcOf(result.status());
    Receive(client, *result);
    ApplyAssignment(client);
    return std::nullopt;
  }
  static void Receive(Client& client, const StreamsHeartbeatResult& result) {
    client.epoch = result.epoch;
    client.statuses = result.statuses;
    if (result.tasks) client.pending = result.tasks;
  }
  static void ApplyAssignment(Client& client) {
    if (client.pending) client.owned_tasks = *std::exchange(client.pending, std::nullopt);
  }
  // Sends heartbeats for all clients until the group is stable.
  void Settle() {
    for (int round = 0; round < 20 && group_->StateName() != "Stable"; ++round) {
      for (auto& [id, client] : clients_) EXPECT_EQ(Beat(client), std::nullopt) << id;
    }
    EXPECT_EQ(group_->StateName(), "Stable");
    for (auto& [id, client] : clients_) EXPECT_EQ(Beat(client), std::nullopt) << id;
  }

  // No active task has two owners, and no process has two copies of a task. Fenced clients do not
  // count: their next heartbeat makes them drop their tasks.
  void ExpectSingleOwners() const {
    std::map<TaskId, std::string> owners;
    std::map<std::pair<std::string, TaskId>, std::string> copies;
    for (const auto& [id, client] : clients_) {
      if (!group_->state().members.contains(id)) continue;
      for (const TaskId& task : client.owned_tasks.active) {
        EXPECT_TRUE(owners.emplace(task, id).second)
            << task.subtopology << "_" << task.partition << ": " << id << ", " << owners[task];
      }
      for (const auto* const tasks : {&client.owned_tasks.active, &client.owned_tasks.standby}) {
        for (const TaskId& task : *tasks) {
          EXPECT_TRUE(copies.emplace(std::pair(*client.joined.process_id, task), id).second)
              << *client.joined.process_id << " has " << task.subtopology << "_" << task.partition
              << " twice";
        }
      }
    }
  }
  // Totals over all clients.
  size_t CountActive() const {
    size_t count = 0;
    for (const auto& [id, client] : clients_) count += client.owned_tasks.active.size();
    return count;
  }
  size_t CountStandby() const {
    size_t count = 0;
    for (const auto& [id, client] : clients_) count += client.owned_tasks.standby.size();
    return count;
  }
  // The log, compacted or not, reproduces the group's state.
  void ExpectStored() const {
    ExpectStoredIn(log_);
    ExpectStoredIn(Compacted(log_));
  }
  void ExpectStoredIn(const std::vector<GroupRecord>& log) const {
    GroupStore store;
    for (const GroupRecord& record : log) EXPECT_TRUE(store.Apply(record).ok());
    const GroupStore::Group* const stored = store.Find("g");
    ASSERT_TRUE(stored != nullptr && stored->streams);
    const StreamsGroupState& loaded = *stored->streams;
    const StreamsGroupState& live = group_->state();
    EXPECT_EQ(loaded.epoch, live.epoch);
    EXPECT_EQ(loaded.topics_hash, live.topics_hash);
    EXPECT_EQ(loaded.validated_topology_epoch, live.validated_topology_epoch);
    EXPECT_EQ(loaded.settings, live.settings);
    EXPECT_EQ(loaded.assignment_epoch, live.assignment_epoch);
    EXPECT_EQ(loaded.assigned_at_ms, live.assigned_at_ms);
    EXPECT_EQ(loaded.members, live.members);
    EXPECT_EQ(loaded.target, live.target);
    ASSERT_EQ(loaded.topology.has_value(), live.topology.has_value());
    EXPECT_EQ(StreamsTopologyRecord("g", *loaded.topology).value->view(),
              StreamsTopologyRecord("g", *live.topology).value->view());
  }
  void AppendToLog(AssignedGroup::Records records) {
    for (GroupRecord& record : records) log_.push_back(std::move(record));
  }
  // Creates the missing internal topics, as the gateway does.
  void CreateTopics(const std::vector<InternalTopic>& missing) {
    if (!creates_topics_) return;
    for (const InternalTopic& topic : missing) topics_.Set(topic.name, topic.partitions);
  }

  GroupLimits limits_;
  FakeTopics topics_;
  bool creates_topics_ = true;
  Moment now_{MonoTime(std::chrono::hours(1)), 1'700'000'000'000};
  std::vector<GroupRecord> log_;
  std::unique_ptr<StreamsGroup> group_;
  std::map<std::string, Client> clients_;
};

}  // namespace garam
