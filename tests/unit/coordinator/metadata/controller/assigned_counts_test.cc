// Compares the totals that a MetadataImage maintains with a count over all its partitions.
#include "absl/strings/str_cat.h"
#include "common/testing/status_matchers.h"
#include "coordinator/metadata/controller/witnesses.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

class AssignedCountsTest : public ClusterFixture {
 protected:
  static constexpr int32_t kNodes = 5;

  int32_t Between(int32_t low, int32_t high) {
    return low + static_cast<int32_t>(random_.Below(static_cast<uint64_t>(high - low) + 1));
  }

  void ChangeSomething() {
    const std::string name = absl::StrCat("t", Between(1, 4));
    const std::shared_ptr<const TopicImage> topic = image_->FindTopic(name);
    if (topic == nullptr) {
      Create({.name = name, .num_partitions = Between(1, 4), .replication_factor = Between(1, 4)});
      return;
    }
    const int32_t choice = Between(0, 9);
    if (choice == 0) {
      Apply(PlanDeleteTopics(*image_, defaults_, {topic->id}).front());
    } else if (choice == 1) {
      BrokerImage wiped = NewBroker(Between(1, kNodes));
      wiped.incarnation = Incarnation(random_.Next() | 1);
      Apply(PlanRegisterBroker(*image_, {}, image_->cluster_id(), wiped));
    } else if (choice <= 3) {
      Arrive(2);
    } else if (choice <= 5) {
      const std::string command = PlanWitnesses(*image_, live_, {});
      if (!command.empty()) Apply(command);
    } else {
      std::vector<NodeId> replicas;
      for (int32_t i = Between(1, 4), first = Between(0, kNodes); i > 0; --i) {
        replicas.emplace_back(1 + (first + i) % kNodes);
      }
      const absl::StatusOr<std::string> command = PlanMove(*image_, {name, 0, replicas}, live_);
      if (command.ok() && !command->empty()) Apply(command);
    }
  }

  void ExpectTotalsOf(const MetadataImage& image) {
    std::map<NodeId, AssignedCounts> counts;
    size_t without_witness = 0;
    ForEachPartition([&](const PartitionImage& partition) {
      const bool lacks = partition.destination().size() % 2 == 0 && !partition.witness;
      without_witness += lacks;
      EXPECT_EQ(image.without_witness().Find(partition.group) != nullptr, lacks);
      EXPECT_EQ(image.FindGroup(partition.group)->image(), partition);
      ++counts[partition.destination().front().node].preferred_leaders;
      if (partition.witness) ++counts[partition.witness->node].witnesses;
      for (const ReplicaImage& replica : partition.destination()) {
        ++counts[replica.node].replicas;
        counts[replica.node].replicas_without_witness += lacks;
      }
    });
    EXPECT_EQ(image.without_witness().size(), without_witness);
    for (int32_t node = 1; node <= kNodes; ++node) {
      EXPECT_EQ(image.AssignedTo(NodeId(node)), counts[NodeId(node)]) << "broker " << node;
    }
  }
};

TEST_F(AssignedCountsTest, TotalsFollowEveryCommandAndSurviveASnapshot) {
  StartNewCluster(kNodes);
  for (int i = 0; i < 500 && !HasFailure(); ++i) {
    ChangeSomething();
    ExpectTotalsOf(*image_);
    const auto decoded = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
    ASSERT_THAT(decoded, IsOk());
    ExpectTotalsOf(**decoded);
  }
}

TEST_F(AssignedCountsTest, OnlyAGroupThatTheImageOnceHadIsDeleted) {
  StartNewCluster(1);
  const std::shared_ptr<const TopicImage> topic = Create({.name = "t"});
  const RaftGroupId group = topic->partitions.front().group;
  EXPECT_FALSE(image_->IsDeleted(group));
  Apply(PlanDeleteTopics(*image_, defaults_, {topic->id}).front());
  EXPECT_TRUE(image_->IsDeleted(group));
  EXPECT_FALSE(image_->IsDeleted(group + 1));
  EXPECT_FALSE(image_->IsDeleted(kMetadataGroup));
}

}  // namespace
}  // namespace garam
