// Holds the records of streams groups against those that Kafka's group coordinator writes. The
// values are those of tests/golden/java, StreamsRecords.java.
#include "coordinator/groups/streams/streams_records.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/groups/group_store.h"
#include "tests/golden/golden_file.h"

namespace garam {
namespace {

constexpr int64_t kAssignedAtMs = 1'700'000'000'123;

StreamsGroupState StreamsState() {
  StreamsGroupState state;
  state.epoch = state.assignment_epoch = 11;
  state.topics_hash = 0x1122334455667788;
  state.validated_topology_epoch = 3;
  state.settings = {{"num.standby.replicas", "1"}};
  state.assigned_at_ms = kAssignedAtMs;
  StreamsTopology& topology = state.topology.emplace();
  topology.epoch = 3;
  auto& subtopology = topology.subtopologies.emplace_back();
  subtopology.subtopology_id = "0";
  subtopology.source_topics = {"lines"};
  subtopology.state_changelog_topics = {{"counts", 0, 0, {{"cleanup.policy", "compact"}}}};
  state.target["member"] = {{{"0", 2}}, {{"1", 0}}};
  StreamsMember& member = state.members["member"];
  member.facts.client_id = "client";
  member.facts.client_host = "/127.0.0.1";
  member.facts.rebalance_timeout_ms = 60'000;
  member.facts.topology_epoch = 3;
  member.facts.process_id = "process";
  member.facts.endpoint = {"one", 8080};
  member.facts.tags = {{"zone", "a"}};
  member.epoch = 11;
  member.previous_epoch = 10;
  member.state = MemberState::kUnrevokedPartitions;
  member.assigned = {{{{"0", 2}, 9}}, {{"1", 0}}};
  member.revoking.active = {{{"0", 1}, 8}};
  return state;
}

// In the order in which a coordinator may write them.
std::vector<std::pair<std::string, GroupRecord>> StreamsRecords() {
  const StreamsGroupState state = StreamsState();
  const StreamsMember& member = state.members.at("member");
  return {
      {"streams_group", StreamsGroupRecord("group", state)},
      {"streams_topology", StreamsTopologyRecord("group", *state.topology)},
      {"streams_member", StreamsMemberMetadataRecord("group", "member", member.facts)},
      {"streams_target", StreamsTargetRecord("group", "member", state.target.at("member"))},
      {"streams_target_epoch", StreamsTargetEpochRecord("group", 11, kAssignedAtMs)},
      {"streams_assignment", StreamsAssignmentRecord("group", "member", member)},
  };
}

TEST(StreamsRecordsTest, AreThoseThatKafkaWrites) {
  std::map<std::string, kafka::GoldenRecord> golden;
  for (auto& record : kafka::ReadGolden(GARAM_GOLDEN_DIR).records) golden[record.name] = record;
  for (const auto& [name, ours] : StreamsRecords()) {
    SCOPED_TRACE(name);
    ASSERT_TRUE(golden.contains(name));
    EXPECT_EQ(ours.key.view(), golden.at(name).key.view());
    EXPECT_EQ(ours.value->view(), golden.at(name).value->view());
  }
  std::vector<GroupRecord> tombstones;
  AddStreamsTombstones("group", {}, tombstones);
  EXPECT_EQ(tombstones.back().key.view(), golden.at("streams_group_tombstone").key.view());
}

TEST(StreamsRecordsTest, AreReadBackAsTheyWere) {
  GroupStore store;
  for (const auto& [name, record] : StreamsRecords()) EXPECT_TRUE(store.Apply(record).ok()) << name;
  const GroupStore::Group* const group = store.Find("group");
  ASSERT_TRUE(group != nullptr && group->streams);
  const StreamsGroupState expected = StreamsState();
  EXPECT_EQ(group->streams->epoch, expected.epoch);
  EXPECT_EQ(group->streams->topics_hash, expected.topics_hash);
  EXPECT_EQ(group->streams->validated_topology_epoch, expected.validated_topology_epoch);
  EXPECT_EQ(group->streams->settings, expected.settings);
  EXPECT_EQ(group->streams->assigned_at_ms, expected.assigned_at_ms);
  EXPECT_EQ(group->streams->target, expected.target);
  EXPECT_EQ(group->streams->members, expected.members);
  EXPECT_EQ(group->streams->topology->subtopologies.size(), 1u);
}

}  // namespace
}  // namespace garam
