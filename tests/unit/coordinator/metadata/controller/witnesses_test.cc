// Every partition with an even number of replicas gets a witness if a broker is eligible.
#include "coordinator/metadata/controller/witnesses.h"

#include <map>

#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class WitnessesTest : public ClusterFixture {
 protected:
  void Start(int32_t brokers) {
    Form();
    for (int32_t node = 1; node <= brokers; ++node) Register(NewBroker(node));
  }
  void CreateOn(const std::string& name, const std::vector<int>& nodes) {
    TopicSpec spec{.name = name, .assignments = {{.partition = 0}}};
    for (int node : nodes) spec.assignments[0].replicas.push_back(NodeId(node));
    Create(spec);
  }
  void Move(const std::string& topic, const std::vector<int>& nodes) {
    MoveSpec move{.topic = topic, .replicas = std::vector<NodeId>()};
    for (int node : nodes) move.replicas->push_back(NodeId(node));
    Apply(PlanMove(*image_, move, live_));
  }
  // Plans witnesses and applies the command. Returns false if there was none.
  bool AssignWitnesses() {
    const std::string command = watch_.Plan(*image_, live_, dead_);
    if (command.empty()) return false;
    EXPECT_TRUE(Apply(command).outcome.ok());
    return true;
  }
  const PartitionImage& partition(const std::string& topic) const {
    return image_->FindTopic(topic)->partitions[0];
  }
  // Returns 0 if the partition has no witness.
  int WitnessOf(const std::string& topic) const {
    const std::optional<ReplicaImage>& witness = partition(topic).witness;
    return witness ? witness->node.value() : 0;
  }
  std::vector<size_t> Load() const {
    std::map<NodeId, size_t> load;
    for (const auto& [node, broker] : image_->brokers()) load[node] = 0;
    ForEachPartition([&](const PartitionImage& partition) {
      if (partition.witness) ++load[partition.witness->node];
    });
    std::vector<size_t> counts;
    for (const auto& [node, count] : load) counts.push_back(count);
    return counts;
  }

  WitnessWatch watch_;
  std::set<NodeId> dead_;
};

TEST_F(WitnessesTest, AnEvenNumberOfReplicasHasAWitnessOnAnotherBroker) {
  Start(5);
  CreateOn("one", {1});
  CreateOn("two", {1, 2});
  CreateOn("three", {1, 2, 3});
  CreateOn("four", {1, 2, 3, 4});
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_FALSE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("one"), 0);
  EXPECT_EQ(WitnessOf("three"), 0);
  EXPECT_EQ(WitnessOf("four"), 5);
  EXPECT_EQ(WitnessOf("two"), 3);
  EXPECT_EQ(partition("two").witness->incarnation, Incarnation(1003));
  EXPECT_EQ(partition("two").wish, image_->applied_index());
  EXPECT_EQ(partition("two").Find(NodeId(3), Incarnation(1003)), nullptr);
}

TEST_F(WitnessesTest, TwoBrokersHaveNoWitnessUntilAThirdJoins) {
  Start(2);
  CreateOn("t", {1, 2});
  EXPECT_FALSE(AssignWitnesses());
  Register(NewBroker(3));
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 3);
}

TEST_F(WitnessesTest, NoWitnessIsAssignedWhileABrokerIsTooOld) {
  Start(3);
  Register(BrokerOf(4));
  CreateOn("t", {1, 2});
  EXPECT_FALSE(AssignWitnesses());
  EXPECT_EQ(ClusterLevelOf(*image_), 1U);
  Register(NewBroker(4));
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(ClusterLevelOf(*image_), 3U);
}

TEST_F(WitnessesTest, WitnessesAreSpreadEvenly) {
  Start(4);
  Create({.name = "t", .num_partitions = 40, .replication_factor = 2});
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_THAT(Load(), ElementsAre(10, 10, 10, 10));
}

TEST_F(WitnessesTest, ARackWithoutReplicasIsPreferred) {
  Form();
  for (const auto& [node, rack] :
       std::map<int, std::string>{{1, "a"}, {2, "b"}, {3, "a"}, {4, "c"}}) {
    BrokerImage broker = NewBroker(node);
    broker.rack = rack;
    Register(broker);
  }
  CreateOn("t", {1, 2});
  AssignWitnesses();
  EXPECT_EQ(WitnessOf("t"), 4);
}

TEST_F(WitnessesTest, AnUnreachableWitnessIsReplacedOnlyOnceItIsDead) {
  Start(4);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  live_.erase(NodeId(3));
  EXPECT_FALSE(AssignWitnesses());
  dead_.insert(NodeId(3));
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 4);
}

TEST_F(WitnessesTest, ADrainedBrokerIsAWitnessOnlyAsALastResort) {
  Start(4);
  CreateOn("a", {1, 2});
  CreateOn("b", {3});
  CreateOn("c", {4});
  AssignWitnesses();
  EXPECT_EQ(WitnessOf("a"), 3);
  Move("b", {1});  // Nothing is left on 3.
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("a"), 4);
  Move("c", {1});
  EXPECT_FALSE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("a"), 4);
}

TEST_F(WitnessesTest, ADeadWitnessStaysIfNoBrokerCanReplaceIt) {
  Start(3);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  live_.erase(NodeId(3));
  dead_.insert(NodeId(3));
  EXPECT_FALSE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 3);
}

TEST_F(WitnessesTest, AnUnregisteredWitnessIsReplaced) {
  Start(4);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  Apply(PlanUnregisterBroker(*image_, live_, NodeId(3)));
  live_.erase(NodeId(3));
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 4);
}

TEST_F(WitnessesTest, AWitnessThatLostItsDiskStaysWithANewIncarnation) {
  Start(3);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  BrokerImage wiped = NewBroker(3);
  wiped.incarnation = Incarnation(7);
  live_.erase(NodeId(3));
  Register(wiped);
  EXPECT_FALSE(AssignWitnesses());
  EXPECT_EQ(partition("t").witness, (ReplicaImage{NodeId(3), Incarnation(7)}));
  EXPECT_EQ(partition("t").wish, image_->applied_index());
  EXPECT_THAT(partition("t").target, IsEmpty());
}

TEST_F(WitnessesTest, AReassignmentToItsBrokerRemovesTheWitness) {
  Start(3);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  Move("t", {1, 3});
  EXPECT_EQ(WitnessOf("t"), 0);
  EXPECT_FALSE(AssignWitnesses());  // Broker 2 is still a replica.
  Arrive();
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 2);
}

TEST_F(WitnessesTest, ThreeReplicasNeedNoWitness) {
  Start(4);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  Move("t", {1, 2, 4});
  EXPECT_EQ(WitnessOf("t"), 0);
  Arrive();
  EXPECT_FALSE(AssignWitnesses());
  Move("t", {1, 2});
  EXPECT_TRUE(AssignWitnesses());
  EXPECT_EQ(WitnessOf("t"), 3);
  EXPECT_THAT(partition("t").target, testing::SizeIs(2));
  Arrive();
  EXPECT_THAT(partition("t").target, IsEmpty());
  EXPECT_EQ(WitnessOf("t"), 3);
}

TEST_F(WitnessesTest, ManyWitnessesAreAssignedInSeveralCommands) {
  Start(3);
  Create({.name = "t", .num_partitions = 2500, .replication_factor = 2});
  size_t commands = 0;
  while (AssignWitnesses()) ++commands;
  EXPECT_EQ(commands, 3U);
  ForEachPartition([](const PartitionImage& partition) { EXPECT_TRUE(partition.witness); });
}

TEST_F(WitnessesTest, SnapshotsIncludeWitnesses) {
  Start(3);
  CreateOn("t", {1, 2});
  AssignWitnesses();
  const auto copy = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ((*copy)->FindTopic("t")->partitions[0], partition("t"));
}

}  // namespace
}  // namespace garam
