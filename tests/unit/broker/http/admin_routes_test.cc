#include "broker/http/admin_routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "broker/broker_status.h"
#include "broker/quota/quota_manager.h"
#include "common/testing/fake_executor.h"
#include "common/thread_pool.h"
#include "tests/unit/broker/http/http_client.h"
#include "tests/unit/broker/http/http_test_security.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::Not;

// A broker that says what the test tells it to.
class FakeBroker final : public Broker {
 public:
  const BrokerConfig& config() const override { return config_; }
  const Clock& clock() const override { return clock_; }
  size_t shard_count() const override { return 1; }
  Executor& executor(size_t) override { return executor_; }
  BlockingPool& heavy_pool(size_t) override { return pool_; }
  BlockingPool& disk_pool() override { return pool_; }
  std::shared_ptr<const MetadataImage> image() const override { return image_; }
  std::set<NodeId> live_brokers() const override { return live_; }
  std::string cluster_problem() const override { return ""; }
  std::set<NodeId> listed_brokers() const override { return live_; }
  NodeId controller() const override { return controller_; }
  PartitionState StateOf(const TopicImage&, int32_t partition) const override {
    return states_[partition];
  }
  absl::StatusOr<std::shared_ptr<Partition>> Find(std::string_view, int32_t) const override {
    return MakeError(Errc::kUnknownTopic, "none");
  }
  absl::StatusOr<std::shared_ptr<Partition>> Find(const TopicId&, int32_t) const override {
    return MakeError(Errc::kUnknownTopicId, "none");
  }
  void DescribeFolder(size_t,
                      absl::AnyInvocable<void(absl::StatusOr<LogFolder>) &&> done) override {
    std::move(done)(LogFolder{});
  }
  QuotaManager& quotas() override { return quotas_; }
  ShareService& shares() override { std::abort(); }  // No admin route uses it.
  void NewProducerId(size_t, absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&> done) override {
    std::move(done)(0);
  }
  bool may_be_cut_off() const override { return false; }
  ReplicaView replica_view() const override { return {}; }
  void RequestUncleanElections(std::vector<RaftGroupId>) override {}
  void JoinTransaction(TransactionJoin, MonoTime, size_t, EachDone) override {}
  std::string catch_up_problem() const override { return catch_up_problem_; }
  void CheckStop(NodeId, size_t, StopDone done) override { std::move(done)(verdict_); }
  // Drains ask for nothing else.
  void CallController(ControllerRequest request, MonoTime, size_t, ControllerDone done) override {
    const std::vector<MoveSpec>& moves = std::get<MoveReplicas>(request).moves;
    moved_.insert(moved_.end(), moves.begin(), moves.end());
    std::move(done)(std::vector<absl::Status>(moves.size(), taken_));
  }

  BrokerConfig config_;
  QuotaManager quotas_{{}};
  FakeClock clock_;
  FakeExecutor executor_{clock_};
  ThreadPool pool_{"test", 1};
  std::shared_ptr<const MetadataImage> image_ = MetadataImage::Empty();
  std::set<NodeId> live_;
  NodeId controller_ = kNoNode;
  std::vector<PartitionState> states_;
  std::vector<MoveSpec> moved_;
  absl::Status taken_;  // What the controller says of each move.
  std::string catch_up_problem_;
  absl::StatusOr<StopVerdict> verdict_ = StopVerdict();
};

class AdminRoutesTest : public ClusterFixture {
 protected:
  AdminRoutesTest() {
    loop_.Start();
    AddAdminRoutes(server_, broker_, metrics_, cluster_metrics_);
    metrics_.AddSource([this](MetricSink& sink) { CollectBrokerMetrics(broker_, sink); });
    EXPECT_TRUE(server_.Start().ok());
  }
  ~AdminRoutesTest() override {
    server_.Stop();
    loop_.Stop();
  }

  HttpAnswer Get(const std::string& path) { return HttpClient(server_.port()).Get(path); }
  HttpAnswer Post(const std::string& path) {
    return HttpClient(server_.port()).Get(path, boost::beast::http::verb::post);
  }

  // Three brokers, this one being the first, and a topic of three partitions.
  void JoinCluster() {
    StartCluster(3);
    Create({.name = "t", .num_partitions = 3});
    broker_.image_ = image_;
    broker_.live_ = live_;
    broker_.controller_ = NodeId(2);
    const std::vector<NodeId> all{NodeId(1), NodeId(2), NodeId(3)};
    broker_.states_ = {State(NodeId(1), all), State(NodeId(1), {NodeId(1)}),
                       State(NodeId(2), {NodeId(2)})};
  }

  static PartitionState State(NodeId leader, std::vector<NodeId> isr) {
    PartitionState state;
    state.leader = leader;
    state.replicas = {NodeId(1), NodeId(2), NodeId(3)};
    state.isr = std::move(isr);
    return state;
  }

  FakeBroker broker_;
  Metrics metrics_;
  Metrics cluster_metrics_;
  ShardLoop loop_{"http"};
  HttpTestSecurity security_;
  HttpServer server_{loop_, HostPort{"127.0.0.1", 0}, security_.Get()};
};

TEST_F(AdminRoutesTest, ABrokerIsHealthyBeforeItIsReady) {
  EXPECT_EQ(Get("/health").status, 200u);
  const HttpAnswer ready = Get("/ready");
  EXPECT_EQ(ready.status, 503u);
  EXPECT_EQ(ready.body, "not in a cluster yet\n");
}

TEST_F(AdminRoutesTest, ARegisteredBrokerWithAControllerIsReady) {
  JoinCluster();
  EXPECT_EQ(Get("/ready").status, 200u);
}

TEST_F(AdminRoutesTest, WithoutAControllerABrokerIsNotReady) {
  JoinCluster();
  broker_.controller_ = kNoNode;
  EXPECT_EQ(Get("/ready").status, 503u);
}

TEST_F(AdminRoutesTest, ServingNeedsNoControllerButReplicasThatHaveCaughtUp) {
  EXPECT_EQ(Get("/serving").status, 503u);
  JoinCluster();
  broker_.catch_up_problem_ = "behind";
  EXPECT_EQ(Get("/ready").status, 200u);
  EXPECT_EQ(Get("/serving").status, 503u);
  EXPECT_EQ(Get("/serving").body, "behind\n");
  broker_.catch_up_problem_.clear();
  broker_.controller_ = kNoNode;
  EXPECT_EQ(Get("/serving").status, 200u);
}

TEST_F(AdminRoutesTest, TheStatusOfCanStopIsYesNoOrUnknown) {
  const std::string path = "/admin/brokers/2/can-stop";
  const std::string allowing = path + "?allow_unprotected=true";
  EXPECT_EQ(Get(path).status, 200u);
  broker_.verdict_->unprotected = {4, {{"t", 3, "it has only one replica"}}};
  broker_.verdict_->waiting = {NodeId(1)};
  EXPECT_EQ(Get(path).status, 409u);
  EXPECT_EQ(Get(path).body,
            R"({"broker":2,"can_stop":false,"unknown":null,"blocking":{"count":0,"examples":[]},)"
            R"("unprotected":{"count":4,"examples":["t-3: it has only one replica"]},)"
            R"("waiting_brokers":[1]})"
            "\n");
  EXPECT_EQ(Get(allowing).status, 200u);
  broker_.verdict_->unknown = "no controller responds";
  EXPECT_EQ(Get(allowing).status, 503u);
  broker_.verdict_->blocking = {1, {{"t", 0, "broker 3 is down"}}};
  EXPECT_EQ(Get(allowing).status, 409u);
}

TEST_F(AdminRoutesTest, CanStopRejectsOtherParametersMethodsAndBrokers) {
  EXPECT_EQ(Get("/admin/brokers/2/can-stop?wait=5").status, 400u);
  EXPECT_EQ(Post("/admin/brokers/2/can-stop").status, 405u);
  EXPECT_EQ(Post("/admin/brokers/2/can-stop/drain").status, 404u);
  broker_.verdict_ = MakeError(Errc::kBrokerIdNotRegistered, "not registered");
  EXPECT_EQ(Get("/admin/brokers/9/can-stop").status, 404u);
}

TEST_F(AdminRoutesTest, ADrainMovesWhatTheBrokerHasAndItsProgressShows) {
  JoinCluster();
  Register(BrokerOf(4));
  broker_.image_ = image_;
  broker_.live_ = live_;
  EXPECT_EQ(Get("/admin/brokers/2").body,
            "{\"broker\":2,\"registered\":true,\"alive\":true,\"partitions\":3,"
            "\"leaving\":0,\"leading\":1}\n");
  const HttpAnswer answer = Post("/admin/brokers/2/drain");
  EXPECT_EQ(answer.status, 202u);
  EXPECT_EQ(answer.body, "3 partitions will be moved\n");
  ASSERT_EQ(broker_.moved_.size(), 3u);
  for (const MoveSpec& move : broker_.moved_) {
    EXPECT_THAT(*move.replicas, testing::UnorderedElementsAre(NodeId(1), NodeId(3), NodeId(4)));
    Apply(PlanMove(*image_, move, live_));
  }
  broker_.image_ = image_;
  EXPECT_THAT(Get("/admin/brokers/2").body, HasSubstr("\"partitions\":3,\"leaving\":3,"));
}

TEST_F(AdminRoutesTest, ADrainThatCannotBeSaysWhy) {
  JoinCluster();
  const HttpAnswer answer = Post("/admin/brokers/2/drain");
  EXPECT_EQ(answer.status, 409u);
  EXPECT_THAT(answer.body, HasSubstr("broker 2 cannot be drained: partition t-0 has 3 replicas"));
  EXPECT_TRUE(broker_.moved_.empty());
}

TEST_F(AdminRoutesTest, ADrainThatTheControllerDoesNotTakeSaysSo) {
  JoinCluster();
  Register(BrokerOf(4));
  broker_.image_ = image_;
  broker_.live_ = live_;
  broker_.taken_ = MakeError(Errc::kNoController, "nobody is the controller");
  const HttpAnswer answer = Post("/admin/brokers/2/drain");
  EXPECT_EQ(answer.status, 503u);
  EXPECT_EQ(
      answer.body,
      "3 of 3 partitions could not be reassigned: nobody is the controller; repeat the request\n");
}

TEST_F(AdminRoutesTest, ADrainDuringARestorationOfReplicasIsToBeRepeated) {
  JoinCluster();
  Register(BrokerOf(4));
  const PartitionImage partition = image_->FindTopic("t")->partitions[0];
  Apply(Redirect(partition, {partition.replicas[0]}, /*replicas_wanted=*/3));
  broker_.image_ = image_;
  broker_.live_ = live_;
  const HttpAnswer answer = Post("/admin/brokers/4/drain");
  EXPECT_EQ(answer.status, 503u);
  EXPECT_THAT(answer.body, HasSubstr("broker 4 cannot be drained yet"));
}

TEST_F(AdminRoutesTest, OtherWordsAboutBrokersAreRefused) {
  JoinCluster();
  EXPECT_EQ(Post("/admin/brokers/9/drain").status, 404u);
  EXPECT_EQ(Get("/admin/brokers/9").status, 404u);
  EXPECT_EQ(Get("/admin/brokers/x").status, 404u);
  EXPECT_EQ(Get("/admin/brokers/-1").status, 404u);
  EXPECT_EQ(Get("/admin/brokers/2/drain").status, 405u);
  EXPECT_EQ(Post("/admin/brokers/2").status, 405u);
  EXPECT_EQ(Post("/ready").status, 405u);
  EXPECT_TRUE(broker_.moved_.empty());
}

TEST_F(AdminRoutesTest, WithoutAnAclEveryRouteButTheHealthChecksIsDenied) {
  JoinCluster();
  security_.settings.authorizer.enabled = true;
  server_.OnAclsLoaded();
  std::vector<std::string> open;
  for (const HttpRoute& route : server_.routes()) {
    const std::string path = route.is_prefix ? route.path + "2" : route.path;
    if (Get(path).status != 403) open.push_back(path);
    EXPECT_EQ(Post(path).status, route.is_prefix ? 403u : 405u) << path;
  }
  EXPECT_THAT(open, testing::UnorderedElementsAre("/health", "/ready", "/serving"));
}

TEST_F(AdminRoutesTest, DescribeOpensEveryRouteButADrainNeedsAlter) {
  JoinCluster();
  Register(BrokerOf(4));
  broker_.image_ = image_;
  broker_.live_ = live_;
  security_.settings.authorizer.enabled = true;
  security_.Allow("ANONYMOUS", AclOperation::kDescribe);
  server_.OnAclsLoaded();
  for (const HttpRoute& route : server_.routes()) {
    EXPECT_EQ(Get(route.is_prefix ? route.path + "2" : route.path).status, 200u) << route.path;
  }
  EXPECT_EQ(Post("/admin/brokers/2/drain").status, 403u);
  EXPECT_TRUE(broker_.moved_.empty());
  security_.Allow("ANONYMOUS", AclOperation::kAlter);
  EXPECT_EQ(Post("/admin/brokers/2/drain").status, 202u);
}

TEST_F(AdminRoutesTest, AnUnregisteredBrokerIsNotReady) {
  JoinCluster();
  broker_.config_.node_id = NodeId(9);
  EXPECT_EQ(Get("/ready").body, "not registered yet\n");
}

TEST_F(AdminRoutesTest, APartitionWithoutLeaderIsCountedByItsFirstReplicaThatIsAlive) {
  JoinCluster();
  broker_.states_ = {State(kNoNode, {}), State(kNoNode, {}), State(kNoNode, {})};
  broker_.live_ = {NodeId(1)};
  EXPECT_THAT(Get("/metrics").body, HasSubstr("garam_leaderless_partitions 3\n"));
  broker_.live_ = {NodeId(2), NodeId(3)};
  EXPECT_THAT(Get("/metrics").body, HasSubstr("garam_leaderless_partitions 0\n"));
}

TEST_F(AdminRoutesTest, MetricsTellOfTheClusterAndOfWhatThisBrokerLeads) {
  JoinCluster();
  const HttpAnswer answer = Get("/metrics");
  EXPECT_EQ(answer.content_type, Metrics::kContentType);
  for (const char* line :
       {"garam_broker_ready 1\n", "garam_broker_controller 0\n", "garam_cluster_brokers 3\n",
        "garam_cluster_live_brokers 3\n", "garam_cluster_topics 1\n",
        "garam_cluster_partitions 3\n", "garam_replicas 3\n", "garam_raft_leaders 2\n",
        "garam_under_replicated_partitions 1\n", "garam_leaderless_partitions 0\n",
        "kafka_controller_kafkacontroller_activecontrollercount 0\n"}) {
    EXPECT_THAT(answer.body, HasSubstr(line));
  }
  EXPECT_THAT(answer.body, Not(HasSubstr("globalpartitioncount")));
}

TEST_F(AdminRoutesTest, OnlyTheControllerTellsOfTheWholeCluster) {
  JoinCluster();
  broker_.controller_ = NodeId(1);
  broker_.states_[2].leader = kNoNode;
  broker_.live_ = {NodeId(1), NodeId(2)};
  const HttpAnswer answer = Get("/metrics");
  for (const char* line : {"kafka_controller_kafkacontroller_activecontrollercount 1\n",
                           "kafka_controller_kafkacontroller_globalpartitioncount 3\n",
                           "kafka_controller_kafkacontroller_offlinepartitionscount 1\n",
                           "kafka_controller_kafkacontroller_activebrokercount 2\n",
                           "kafka_controller_kafkacontroller_fencedbrokercount 1\n"}) {
    EXPECT_THAT(answer.body, HasSubstr(line));
  }
}

}  // namespace
}  // namespace garam
