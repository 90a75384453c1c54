package garam.golden;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupMember;

/** The records of share groups; tests/golden/share_records_test.cc has the same values. */
final class ShareRecords {
  private ShareRecords() {}

  static void write(GroupRecords records, Uuid topic, long timeMs) {
    var member = new ShareGroupMember.Builder("member")
        .setMemberEpoch(11)
        .setPreviousMemberEpoch(10)
        .setRackId("rack")
        .setClientId("client")
        .setClientHost("/127.0.0.1")
        .setSubscribedTopicNames(List.of("jobs", "tasks"))
        .setAssignedPartitions(Map.of(topic, Set.of(1)))
        .build();
    records.write("share_group",
        GroupCoordinatorRecordHelpers.newShareGroupEpochRecord("group", 13, 0x1122334455667788L));
    records.write("share_member",
        GroupCoordinatorRecordHelpers.newShareGroupMemberSubscriptionRecord("group", member));
    records.write("share_target", GroupCoordinatorRecordHelpers.newShareGroupTargetAssignmentRecord(
        "group", "member", Map.of(topic, Set.of(2))));
    records.write("share_target_epoch",
        GroupCoordinatorRecordHelpers.newShareGroupTargetAssignmentMetadataRecord("group", 12, timeMs));
    records.write("share_assignment",
        GroupCoordinatorRecordHelpers.newShareGroupCurrentAssignmentRecord("group", member));
  }
}
