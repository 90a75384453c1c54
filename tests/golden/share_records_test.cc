// Compares the records of share groups with those that Kafka's group coordinator writes, with the
// values of ShareRecords.java, and the record of a share partition with fixed bytes.
#include "coordinator/groups/share/share_records.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "coordinator/groups/group_store.h"
#include "tests/golden/golden_file.h"

namespace garam {
namespace {

TopicId SharedTopic() {
  return Uuid::FromRaw("\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f\x10");
}

ShareMembership GoldenMembership() {
  const ShareGroupMember member{.facts = {"rack", "client", "/127.0.0.1", {"jobs", "tasks"}},
                                .epoch = 11,
                                .previous_epoch = 10,
                                .assigned = {{SharedTopic(), {1}}}};
  return {.epoch = 13,
          .topics_hash = 0x1122334455667788,
          .assignment_epoch = 12,
          .assigned_at_ms = 1'700'000'000'123,
          .members = {{"member", member}},
          .target = {{"member", {{SharedTopic(), {2}}}}}};
}

TEST(ShareRecordsTest, AreThoseThatKafkaWrites) {
  const ShareMembership group = GoldenMembership();
  const ShareGroupMember& member = group.members.at("member");
  std::map<std::string, GroupRecord> ours = {
      {"share_group", ShareEpochRecord("group", group.epoch, group.topics_hash)},
      {"share_member", ShareMemberRecord("group", "member", member.facts)},
      {"share_target", ShareTargetRecord("group", "member", group.target.at("member"))},
      {"share_target_epoch", ShareTargetEpochRecord("group", 12, group.assigned_at_ms)},
      {"share_assignment", ShareAssignmentRecord("group", "member", member)}};
  GroupStore store;
  for (const auto& golden : kafka::ReadGolden(GARAM_GOLDEN_DIR).records) {
    if (!golden.name.starts_with("share_")) continue;
    SCOPED_TRACE(golden.name);
    EXPECT_EQ(ours.at(golden.name).key.view(), golden.key.view());
    EXPECT_EQ(ours.at(golden.name).value->view(), golden.value->view());
    EXPECT_TRUE(store.Apply({golden.key, golden.value}).ok());
    ours.erase(golden.name);
  }
  ASSERT_TRUE(ours.empty());
  EXPECT_EQ(store.Find("group")->share, group);
}

TEST(ShareRecordsTest, TheFormatOfAStateIsFixed) {
  const StoredShareState stored{
      .owner = {Term(3), 4},
      .revoked = false,
      .sequence = 5,
      .initial_partition_count = 8,
      .state = {Offset(16), {{Offset(17), Offset(18), DeliveryState::kArchiving, 2, true}}}};
  const GroupRecord record = ShareStateRecord("g", {SharedTopic(), 7}, stored);
  EXPECT_EQ(absl::BytesToHexString(std::string(record.key.view())),
            "4e200001670102030405060708090a0b0c0d0e0f1000000007");
  EXPECT_EQ(absl::BytesToHexString(std::string(record.value->view())),
            "000000000003000000000000000400000000000000000500000008000000000000001002"
            "00000000000000110000000000000012030002010000");
  EXPECT_EQ(ParseShareState(*record.value).value(), stored);
}

}  // namespace
}  // namespace garam
