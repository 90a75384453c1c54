// Random request sequences for the group coordinator. It must not throw, must complete every
// request exactly once, and must agree with a coordinator that is loaded from its log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/testing/seeds.h"
#include "common/testing/status_matchers.h"
#include "coordinator/groups/consumer/consumer_records.h"
#include "coordinator/groups/share/share_records.h"
#include "coordinator/groups/streams/streams_records.h"
#include "tests/unit/coordinator/fuzz/group_clients.h"

namespace garam {
namespace {

// Descriptions as text, so that a difference is readable. Records encode every field.
std::string TextOf(const GroupRecord& record) {
  return absl::CEscape(std::string(record.value->view())) + "\n";
}

std::string TextOf(const GroupDescription& group) {
  std::string text = absl::StrCat(group.state, " ", group.protocol_type, " ", group.protocol, "\n");
  for (const GroupDescription::Member& member : group.members) {
    absl::StrAppend(&text, member.id, " ", member.instance_id.value_or("-"), " ",
                    absl::CEscape(std::string(member.metadata.view())), " ",
                    absl::CEscape(std::string(member.assignment.view())), "\n");
  }
  return text;
}

std::string TextOf(const ConsumerGroupDescription& group) {
  std::string text = absl::StrCat(group.state, " ", group.epoch, " ", group.assignment_epoch, "\n");
  for (const ConsumerGroupDescription::Member& member : group.members) {
    absl::StrAppend(&text, member.id, " ", member.epoch, " ",
                    TextOf(ConsumerFactsRecord("", "", member.facts)));
    for (const auto* const topics : {&member.assigned, &member.target}) {
      TopicPartitions partitions;
      for (const auto& topic : *topics) partitions[topic.id] = topic.partitions;
      text += TextOf(ConsumerTargetRecord("", "", partitions));
    }
  }
  return text;
}

std::string TextOf(const StreamsGroupDescription& group) {
  std::string text = absl::StrCat(group.state, " ", group.epoch, " ", group.assignment_epoch, "\n",
                                  TextOf(StreamsTopologyRecord("", group.topology.value())));
  for (const StreamsGroupDescription::Member& member : group.members) {
    absl::StrAppend(&text, member.id, " ", member.epoch, " ",
                    TextOf(StreamsMemberMetadataRecord("", "", member.facts)),
                    TextOf(StreamsTargetRecord("", "", member.assigned)),
                    TextOf(StreamsTargetRecord("", "", member.target)));
  }
  return text;
}

std::string TextOf(const DescribedShareGroup& group) {
  std::string text = absl::StrCat(group.state, " ", group.epoch, " ", group.assignment_epoch, "\n");
  for (const DescribedShareGroup::Member& member : group.members) {
    TopicPartitions partitions;
    for (const auto& topic : member.assigned) partitions[topic.id] = topic.partitions;
    absl::StrAppend(&text, member.id, " ", member.epoch, " ",
                    TextOf(ShareMemberRecord("", "", member.facts)),
                    TextOf(ShareTargetRecord("", "", partitions)));
  }
  return text;
}

template <class Description>
std::string TextOf(const absl::StatusOr<Description>& description) {
  return description.ok() ? TextOf(*description) : "no such group";
}

class GroupRun {
 public:
  explicit GroupRun(uint64_t seed) : host_(seed), has_refusals_(seed % 4 == 0) {}

  // The kinds of requests that have succeeded.
  std::set<std::string> Run() {
    constexpr int kSteps = 300;
    host_.Start(coordinator_);
    if (has_refusals_) host_.AllowRefusals();
    for (int step = 1; step <= kSteps && !::testing::Test::HasFailure(); ++step) {
      host_.OneIn(3) ? host_.Step() : clients_.Step();
      if (step % 50 == 0) ExpectLogAgrees();
    }
    if (!::testing::Test::HasFailure()) ExpectEverythingExpires();
    return host_.succeeded();
  }

 private:
  GroupLimits AnyLimits() {
    GroupLimits limits;
    limits.initial_rebalance_delay = Millis(host_.Pick({0, 0, 500}));
    limits.offsets_retention = std::chrono::minutes(1);
    limits.group_size_max = limits.consumers.group_size_max = limits.streams.group_size_max =
        host_.Pick<size_t>({2, 100, 100});
    limits.shares.group_size_max = limits.group_size_max;
    limits.consumers.upgrades = !host_.OneIn(8);
    limits.consumers.downgrades = !host_.OneIn(4);
    limits.consumers.assignment_interval = limits.streams.assignment_interval =
        Millis(host_.Pick({0, 0, 500}));
    limits.shares.assignment_interval = limits.consumers.assignment_interval;
    limits.streams.initial_rebalance_delay = limits.initial_rebalance_delay;
    limits.streams.standby_replicas = host_.Pick({0, 1});
    if (host_.OneIn(2)) limits.streams.rack_tags = {"zone"};
    return limits;
  }

  GroupCoordinator::Env EnvWith(MemoryBudget* memory) {
    using Done = GroupCoordinator::StatusDone;
    return {
        .limits = limits_,
        .random = host_.random(),
        .now = [this] { return host_.now(); },
        .append = [this](auto records,
                         Done done) { host_.Append(std::move(records), std::move(done)); },
        .topics = [this] { return topics_.Now(); },
        .drain = [this](Done done) { host_.Drain(std::move(done)); },
        .memory = memory,
        .append_pending =
            [this](auto records, const ProducerIdentity& producer, const TransactionPermit&,
                   Done done) { host_.Append(std::move(records), std::move(done), producer.id); }};
  }

  static std::set<std::string> Listed(const GroupCoordinator& coordinator) {
    std::set<std::string> names;
    const absl::StatusOr<std::vector<GroupListing>> listings = coordinator.List();
    for (const GroupListing& listing : listings.value()) names.insert(listing.group);
    return names;
  }

  static GroupStore::Offsets OffsetsIn(const GroupCoordinator& coordinator,
                                       const std::string& group) {
    const GroupStore::Offsets* const offsets = coordinator.OffsetsOf(group).value();
    return offsets == nullptr ? GroupStore::Offsets() : *offsets;
  }

  void ExpectLogAgrees() {
    host_.Settle();
    GroupCoordinator loaded(EnvWith(nullptr));
    host_.Load(loaded);
    for (const std::string group : {"g", "h"}) {
      SCOPED_TRACE(group);
      EXPECT_EQ(OffsetsIn(coordinator_, group), OffsetsIn(loaded, group));
      // After a refusal the log has records that build on missing ones.
      if (!has_refusals_) ExpectSameGroup(group, loaded);
    }
  }

  void ExpectSameGroup(const std::string& group, const GroupCoordinator& loaded) const {
    if (Listed(loaded).contains(group)) {
      EXPECT_THAT(Listed(coordinator_), ::testing::Contains(group));
    }
    EXPECT_EQ(TextOf(coordinator_.DescribeConsumers(group)),
              TextOf(loaded.DescribeConsumers(group)));
    EXPECT_EQ(TextOf(coordinator_.DescribeStreams(group)), TextOf(loaded.DescribeStreams(group)));
    EXPECT_EQ(TextOf(coordinator_.shares().Describe(group)),
              TextOf(loaded.shares().Describe(group)));
    // A classic group is stored only when it becomes stable or empty, and is not loaded again when
    // that fails.
    const GroupDescription classic = coordinator_.Describe(group).value();
    if (classic.state == "Stable" && !host_.append_failed()) {
      EXPECT_EQ(TextOf(classic), TextOf(loaded.Describe(group)));
    }
  }

  // Without further requests every waiting request completes, and then members, offsets and groups
  // expire. Share groups have to be deleted.
  void ExpectEverythingExpires() {
    constexpr int kRoundsMax = 30;
    host_.Settle();
    for (int64_t producer = 0; producer < GroupClients::kProducers; ++producer) {
      host_.AppendMarker(producer, TransactionResult::kCommit);
    }
    for (int round = 0; round < kRoundsMax; ++round) {
      host_.Settle();
      if (Listed(coordinator_).empty() && coordinator_.store().groups().empty()) break;
      host_.Pass(std::chrono::minutes(2));
      host_.Settle();
      coordinator_.Expire();
      for (const std::string& group : Listed(coordinator_)) {
        if (!coordinator_.shares().Describe(group).ok()) continue;
        coordinator_.DeleteGroup(group, [](const absl::Status&) {});
      }
    }
    host_.Settle();
    host_.ExpectAllComplete();
    EXPECT_THAT(Listed(coordinator_), ::testing::IsEmpty());
    if (has_refusals_) return;
    EXPECT_EQ(memory_.used(), 0U);
    ExpectLogAgrees();
  }

  FuzzHost host_;
  const bool has_refusals_;
  const GroupLimits limits_ = AnyLimits();
  MemoryBudget memory_{host_.OneIn(8) ? size_t{8000} : size_t{1} << 30};
  FakeTopics topics_;
  GroupCoordinator coordinator_{EnvWith(&memory_)};
  GroupClients clients_{host_, coordinator_, limits_, topics_};
};

using GroupsFuzzTest = ::testing::TestWithParam<uint64_t>;

TEST_P(GroupsFuzzTest, EveryRequestCompletesOnceAndTheLogAgrees) { GroupRun(GetParam()).Run(); }

INSTANTIATE_TEST_SUITE_P(Seed, GroupsFuzzTest, ::testing::Range<uint64_t>(0, SeedsToRun(200)));

TEST(GroupsFuzzCoverageTest, EveryKindOfRequestSucceedsInSomeRun) {
  const std::set<std::string> all = {"AlterShareGroupOffsets",
                                     "ConsumerGroupDescribe",
                                     "ConsumerGroupHeartbeat",
                                     "DeleteGroups",
                                     "DeleteShareGroupOffsets",
                                     "DescribeGroups",
                                     "Heartbeat",
                                     "JoinGroup",
                                     "LeaveGroup",
                                     "LoadShareState",
                                     "OffsetCommit",
                                     "OffsetDelete",
                                     "OffsetFetch",
                                     "ShareGroupDescribe",
                                     "ShareGroupHeartbeat",
                                     "StoreShareState",
                                     "StreamsGroupDescribe",
                                     "StreamsGroupHeartbeat",
                                     "SyncGroup",
                                     "TxnOffsetCommit"};
  std::set<std::string> succeeded;
  for (uint64_t seed = 0; seed < 100 && succeeded != all; ++seed) {
    succeeded.merge(GroupRun(seed).Run());
  }
  EXPECT_EQ(succeeded, all);
}

}  // namespace
}  // namespace garam
