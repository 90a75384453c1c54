#include "coordinator/metadata/controller/controller_messages.h"

#include "absl/strings/escaping.h"
#include "proto/controller.pb.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

template <class Request>
Request ThroughTheWire(const Request& request) {
  auto decoded = DecodeControllerRequest(EncodeControllerRequest(request));
  EXPECT_TRUE(decoded.ok()) << decoded.status();
  return std::get<Request>(*decoded);
}

template <class Request>
typename Request::Reply ReplyTo(const typename Request::Reply& reply) {
  auto decoded = DecodeControllerReply(
      EncodeControllerReply(ControllerReply{Request::kNumber, LogIndex(5), reply}));
  EXPECT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->request, Request::kNumber);
  EXPECT_EQ(decoded->index, LogIndex(5));
  return std::get<typename Request::Reply>(decoded->result);
}

TEST(ControllerMessagesTest, FenceBrokersSurvivesARoundTrip) {
  const FenceBrokers sent{
      {{NodeId(2), Incarnation(UINT64_MAX)}, {NodeId(3), Incarnation(7)}}, NodeId(1), Term(9)};
  const FenceBrokers received = ThroughTheWire(sent);
  EXPECT_EQ(received.brokers, sent.brokers);
  EXPECT_EQ(received.successor, NodeId(1));
  EXPECT_EQ(received.term, Term(9));
  EXPECT_EQ(ThroughTheWire(FenceBrokers()).successor, kNoNode);
  ReplyTo<FenceBrokers>({});
}

TEST(ControllerMessagesTest, RecoverPartitionsSurvivesARoundTrip) {
  for (const bool flag : {false, true}) {
    const RecoverPartitions sent{{RaftGroupId(4), RaftGroupId(1'000'005)}, flag, !flag};
    const RecoverPartitions received = ThroughTheWire(sent);
    EXPECT_EQ(received.groups, sent.groups);
    EXPECT_EQ(received.ignore_down, flag);
    EXPECT_EQ(received.allow_empty, !flag);
  }
  EXPECT_THAT(
      ReplyTo<RecoverPartitions>({absl::OkStatus(), MakeError(Errc::kNotEnoughReplicas, "none")}),
      testing::ElementsAre(IsOk(), FailsWith(Errc::kNotEnoughReplicas)));
}

// What the first release sends and reads: brokers of both are in a cluster while it is upgraded.
TEST(ControllerMessagesTest, RequestsStayWhatTheyAre) {
  const std::vector<ControllerRequest> requests = {
      CreateTopics{{{.name = "a", .num_partitions = 3, .replication_factor = 2},
                    {.name = "b",
                     .assignments = {{0, {NodeId(1), NodeId(2)}}},
                     .configs = {{"x", "1"}, {"y", std::nullopt}}}},
                   true},
      DeleteTopics{{TopicId{{7}}}},
      RegisterBroker{"c",
                     {.node = NodeId(9),
                      .incarnation = Incarnation(5),
                      .endpoints = {{"L", "h", 92}},
                      .rack = "r",
                      .control_address = "h:1"}},
      MoveReplicas{
          {{"a", 1, {{NodeId(1), NodeId(3)}}}, {"a"}, {.topic = "b", .leadership_only = true}}},
      MembersReached{RaftGroupId(1), LogIndex(6)},
      UnregisterBroker{NodeId(3)},
      AlterConfigs{{{.topic = "a", .edits = {{"x", ConfigOp::kAppend, "1"}}},
                    {.broker = NodeId(1), .replaces = true},
                    {.group = "g"},
                    {.client_metrics = "m"}},
                   true},
      CreatePartitions{{{"a", 5}, {"b", 3, {{{NodeId(1)}}}}}, true},
      AllocateProducerIds{1000},
      ForgetTieredTopic{TopicId::FromRaw("0123456789abcdef")},
      ClaimRemoteStore{NodeId(2)},
      AlterQuotas{{{{{"user", "u"}, {"client-id", std::nullopt}}, {{"k", 1.5}, {"l"}}}}, true},
      UpdateFeatures{{{"f", 1, FeatureUpdateKind::kSafeDowngrade}}, true},
      DescribeQuorum{}};
  std::vector<std::string> hex;
  for (const auto& each : requests)
    hex.push_back(absl::BytesToHexString(EncodeControllerRequest(each)));
  EXPECT_THAT(
      hex,
      testing::ElementsAre(
          "080112390a070a0161100318020a2c0a016210ffffffffffffffffff0118ffffffffffffffffff012204"
          "120201022a060a01781201312a030a01791001",
          "08011a120a1007000000000000000000000000000000",
          "080122260a0163122108091105000000000000001a080a014c120168185c2201722a03683a3138014001",
          "08012a1b0a090a01611001220201030a050a016118010a070a016218012801", "0801320408011006",
          "08013a020803",
          "0801c202420a180a016110ffffffffffffffffff0122080a017810021a01310a04100118010a0e10ffff"
          "ffffffffffffff012a01670a0e10ffffffffffffffffff0132016d1001",
          "0801ca02170a050a016110050a0c0a01621003180122030a01011001", "0801420308e807",
          "0801b204120a1030313233343536373839616263646566", "0801ba04020802",
          "080192032f0a2b0a090a04757365721201750a0b0a09636c69656e742d6964120c0a016b110000000000"
          "00f83f12030a016c1001",
          "08019a030b0a070a0166100118021001", "0801a20300"));
}

TEST(ControllerMessagesTest, RepliesStayWhatTheyAre) {
  const absl::Status no = MakeError(Errc::kStorage, "no");
  const std::vector<absl::Status> both = {absl::OkStatus(), no};
  const CreatedTopic created{
      "n", TopicId{{7}}, 3, 2, {{"x", "1", ConfigSource::kTopic, true, true}, {"y"}}};
  const LogIndex at(300);
  const std::vector<absl::StatusOr<ControllerReply>> replies = {
      ControllerReply{CreateTopics::kNumber, at, CreateTopics::Reply{created, no}},
      ControllerReply{DeleteTopics::kNumber, at, both},
      ControllerReply{RegisterBroker::kNumber, at},
      ControllerReply{MoveReplicas::kNumber, at, both},
      ControllerReply{MembersReached::kNumber, at},
      ControllerReply{UnregisterBroker::kNumber, at},
      ControllerReply{AlterConfigs::kNumber, at, both},
      ControllerReply{CreatePartitions::kNumber, at, both},
      ControllerReply{AllocateProducerIds::kNumber, at, ProducerIdBlock{4000}},
      ControllerReply{AlterQuotas::kNumber, at, both},
      ControllerReply{UpdateFeatures::kNumber, at},
      ControllerReply{
          DescribeQuorum::kNumber, at,
          QuorumState{NodeId(1),
                      Term(2),
                      LogIndex(3),
                      {{NodeId(1), Incarnation(5), true, LogIndex(4), 5, 6}, {NodeId(2)}}}},
      no};
  std::vector<std::string> hex;
  for (const auto& each : replies)
    hex.push_back(absl::BytesToHexString(EncodeControllerReply(each)));
  EXPECT_THAT(
      hex,
      testing::ElementsAre(
          "080110ac0222430a300a2e0a016e121007000000000000000000000000000000180320022a0c0a017812"
          "01311801200128012a050a017918050a0f120d0a0753746f7261676512026e6f",
          "080110ac022a130a000a0f0a0d0a0753746f7261676512026e6f", "080110ac023200",
          "080110ac023a130a000a0f0a0d0a0753746f7261676512026e6f", "080110ac024200",
          "080110ac024a00", "080110ac02c202130a000a0f0a0d0a0753746f7261676512026e6f",
          "080110ac02ca02130a000a0f0a0d0a0753746f7261676512026e6f", "080110ac02520308a01f",
          "080110ac029203130a000a0f0a0d0a0753746f7261676512026e6f", "080110ac029a0300",
          "080110ac02a2031f08011002180322130801110500000000000000180120042805300622020802",
          "08011a0d0a0753746f7261676512026e6f"));
}

TEST(ControllerMessagesTest, CreateTopicsArrivesAsItWasSent) {
  const CreateTopics sent{
      .topics = {{.name = "a", .num_partitions = 3, .replication_factor = 2},
                 {.name = "b",
                  .assignments = {{.partition = 0, .replicas = {NodeId(1), NodeId(2)}}},
                  .configs = {{"x", "1"}, {"y", std::nullopt}, {"z", ""}}}},
      .validate_only = true};
  const CreateTopics received = ThroughTheWire(sent);
  EXPECT_EQ(received.topics, sent.topics);
  EXPECT_TRUE(received.validate_only);
}

// A client in another code page: what it names is refused or kept, but does arrive.
TEST(ControllerMessagesTest, StringsThatAreNotUtf8ArriveAsKafkaReadsThem) {
  const CreateTopics sent{.topics = {{.name = "\xC1\xD6", .configs = {{"x", "a\xB9"}}}}};
  const std::vector<TopicSpec> received = ThroughTheWire(sent).topics;
  EXPECT_EQ(received[0].name, "\uFFFD\uFFFD");
  EXPECT_EQ(received[0].configs[0].value, "a\uFFFD");
}

TEST(ControllerMessagesTest, DeleteTopicsArrivesAsItWasSent) {
  SeededRandom random(1);
  const DeleteTopics sent{.topics = {TopicId::Generate(random), TopicId::Generate(random)}};
  EXPECT_EQ(ThroughTheWire(sent).topics, sent.topics);
}

TEST(ControllerMessagesTest, RegisterBrokerArrivesAsItWasSent) {
  const RegisterBroker sent{.cluster_id = "c", .broker = BrokerOf(3, "rack")};
  const RegisterBroker received = ThroughTheWire(sent);
  EXPECT_EQ(received.cluster_id, "c");
  EXPECT_EQ(received.broker, sent.broker);
}

TEST(ControllerMessagesTest, UnregisterBrokerArrivesAsItWasSent) {
  EXPECT_EQ(ThroughTheWire(UnregisterBroker{.node = NodeId(7)}).node, NodeId(7));
}

TEST(ControllerMessagesTest, ChangesOfQuotasArriveAsTheyWereSent) {
  const AlterQuotas sent{
      .changes = {{.entity = {{"user", "u"}, {"client-id", std::nullopt}, {"user", ""}},
                   .ops = {{"producer_byte_rate", 1000.5}, {"request_percentage"}}},
                  {}},
      .validate_only = true};
  const AlterQuotas received = ThroughTheWire(sent);
  EXPECT_EQ(received.changes, sent.changes);
  EXPECT_TRUE(received.validate_only);
}

TEST(ControllerMessagesTest, UpdatesOfFeaturesArriveAsTheyWereSent) {
  const UpdateFeatures sent{.updates = {{"a", 3}, {"b", -1, FeatureUpdateKind::kUnsafeDowngrade}},
                            .validate_only = true};
  const UpdateFeatures received = ThroughTheWire(sent);
  EXPECT_EQ(received.updates, sent.updates);
  EXPECT_TRUE(received.validate_only);
}

TEST(ControllerMessagesTest, TheQuorumArrivesAsItWasSent) {
  const QuorumState sent{.leader = NodeId(1),
                         .term = Term(7),
                         .commit = LogIndex(9),
                         .members = {{.node = NodeId(1),
                                      .incarnation = Incarnation(3),
                                      .votes = true,
                                      .last_index = LogIndex(10),
                                      .fetched_ms = 11,
                                      .caught_up_ms = 0},
                                     {.node = NodeId(2)}}};
  EXPECT_EQ(ReplyTo<DescribeQuorum>(sent), sent);
}

TEST(ControllerMessagesTest, ChangesOfConfigsArriveAsTheyWereSent) {
  const AlterConfigs sent{.changes = {{.topic = "t",
                                       .edits = {{"a", ConfigOp::kSet, "1"},
                                                 {"b", ConfigOp::kDelete, ""},
                                                 {"c", ConfigOp::kAppend, "x"},
                                                 {"d", ConfigOp::kSubtract, "y"}}},
                                      {.broker = NodeId(3), .replaces = true},
                                      {.broker = kNoNode},
                                      {.group = "g"},
                                      {.client_metrics = "m"}},
                          .validate_only = true};
  const AlterConfigs received = ThroughTheWire(sent);
  EXPECT_EQ(received.changes, sent.changes);
  EXPECT_TRUE(received.validate_only);
}

TEST(ControllerMessagesTest, AnUnknownKindOfChangeIsRefused) {
  controller::Request request;
  request.set_format(1);
  request.mutable_alter_configs()->add_changes()->add_edits()->set_op(4);
  EXPECT_THAT(DecodeControllerRequest(request.SerializeAsString()).status(),
              HasErrc(Errc::kInvalidRequest));
}

TEST(ControllerMessagesTest, CreatePartitionsArrivesAsItWasSent) {
  const CreatePartitions sent{
      .topics = {{.topic = "a", .count = 5},
                 {.topic = "b", .count = 2, .assignments = {{{NodeId(1), NodeId(2)}, {}}}},
                 {.topic = "c", .count = 2, .assignments = {std::vector<std::vector<NodeId>>()}}}};
  EXPECT_EQ(ThroughTheWire(sent).topics, sent.topics);
  EXPECT_FALSE(ThroughTheWire(sent).validate_only);
}

TEST(ControllerMessagesTest, EachTopicHasItsOwnResult) {
  SeededRandom random(1);
  const CreatedTopic created{.name = "a",
                             .id = TopicId::Generate(random),
                             .num_partitions = 3,
                             .replication_factor = 1,
                             .configs = {{.name = "x",
                                          .value = "1",
                                          .source = ConfigSource::kTopic,
                                          .read_only = true,
                                          .sensitive = true},
                                         {.name = "y"}}};
  const CreateTopics::Reply sent = {created, MakeError(Errc::kTopicExists, "taken")};
  EXPECT_EQ(ReplyTo<CreateTopics>(sent), sent);
}

TEST(ControllerMessagesTest, EachItemHasItsOwnStatus) {
  const std::vector<absl::Status> sent = {absl::OkStatus(), MakeError(Errc::kUnknownTopicId, "no")};
  EXPECT_EQ(ReplyTo<DeleteTopics>(sent), sent);
  EXPECT_EQ(ReplyTo<AlterConfigs>(sent), sent);
}

TEST(ControllerMessagesTest, WhereTheWholeRequestFailedSoDidEachItem) {
  const absl::Status no = MakeError(Errc::kTimedOut, "no");
  EXPECT_EQ(AnswerFrom<DeleteTopics>(no, 2), (std::vector<absl::Status>{no, no}));
  EXPECT_EQ(AnswerFrom<CreateTopics>(no, 1), (CreateTopics::Reply{no}));
  EXPECT_EQ(AnswerFrom<RegisterBroker>(no, 0), no);
  EXPECT_EQ(AnswerFrom<DescribeQuorum>(no, 0).status(), no);
}

TEST(ControllerMessagesTest, AFailureOfNoKindOfOursStaysOne) {
  const auto reply = DecodeControllerReply(EncodeControllerReply(absl::InternalError("odd")));
  EXPECT_EQ(ErrcOf(reply.status()), Errc::kUnknown);
  EXPECT_EQ(std::string(reply.status().message()), "odd");
}

TEST(ControllerMessagesTest, AFailureOfTheWholeRequestKeepsItsReason) {
  const auto reply =
      DecodeControllerReply(EncodeControllerReply(MakeError(Errc::kNoController, "not here")));
  EXPECT_EQ(reply.status(), MakeError(Errc::kNoController, "not here"));
}

TEST(ControllerMessagesTest, EveryErrorSurvivesTheWire) {
  for (int code = 1; ErrcName(static_cast<Errc>(code)) != "Unknown"; ++code) {
    const auto errc = static_cast<Errc>(code);
    const auto reply = DecodeControllerReply(EncodeControllerReply(MakeError(errc, "m")));
    EXPECT_EQ(ErrcOf(reply.status()), errc) << ErrcName(errc);
  }
}

TEST(ControllerMessagesTest, GarbageAndNewerFormatsAreRefused) {
  EXPECT_THAT(DecodeControllerRequest("\xff\xff").status(), HasErrc(Errc::kInvalidRequest));
  EXPECT_THAT(DecodeControllerRequest("").status(), HasErrc(Errc::kInvalidRequest));
  EXPECT_THAT(DecodeControllerReply("\xff\xff").status(), HasErrc(Errc::kInvalidRequest));
  controller::Request newer;
  newer.set_format(2);
  newer.mutable_create_topics();
  EXPECT_THAT(DecodeControllerRequest(newer.SerializeAsString()).status(),
              HasErrc(Errc::kUnsupportedVersion));
}

}  // namespace
}  // namespace garam
