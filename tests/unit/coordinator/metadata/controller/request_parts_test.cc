#include "coordinator/metadata/controller/request_parts.h"

#include "absl/strings/str_cat.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

class RequestPartsTest : public ClusterFixture {
 protected:
  static constexpr size_t kPart = RequestParts::kItemsMax;

  RequestPartsTest() { StartCluster(1); }

  static CreateTopics Topics(size_t count) {
    CreateTopics request;
    for (size_t i = 0; i < count; ++i) request.topics.push_back({.name = absl::StrCat("t", i)});
    return request;
  }

  // Encodes and decodes the request, and returns the controller's reply.
  absl::StatusOr<ControllerResult> Reply(const ControllerRequest& part) {
    ControllerTurn turn{image_,
                        live_,
                        defaults_,
                        random_,
                        [this](const std::string& command) {
                          return command.empty() ? absl::OkStatus() : Apply(command).outcome;
                        },
                        nullptr,
                        nullptr};
    ASSIGN_OR_RETURN(const auto decoded, DecodeControllerRequest(EncodeControllerRequest(part)));
    ASSIGN_OR_RETURN(ControllerReply reply, PlanRequest(decoded, turn));
    return std::move(reply.result);
  }

  CreateTopics::Reply SendAll(CreateTopics request) {
    RequestParts parts(std::move(request));
    while (true) {
      const ControllerRequest part = parts.Next();
      sizes_.push_back(std::get<CreateTopics>(part).size());
      if (auto whole = parts.Add(Reply(part))) return std::get<CreateTopics::Reply>(**whole);
    }
  }

  std::vector<size_t> sizes_;
};

TEST_F(RequestPartsTest, TheRepliesOfAllPartsAreJoinedInOrder) {
  const CreateTopics::Reply reply = SendAll(Topics(2 * kPart + 1));
  EXPECT_THAT(sizes_, ::testing::ElementsAre(kPart, kPart, 1));
  ASSERT_EQ(reply.size(), 2 * kPart + 1);
  for (size_t i = 0; i < reply.size(); ++i) {
    ASSERT_THAT(reply[i], IsOk());
    EXPECT_EQ(reply[i]->name, absl::StrCat("t", i));
  }
}

TEST_F(RequestPartsTest, EveryPartOnlyValidatesWhenTheRequestDoes) {
  CreateTopics request = Topics(2 * kPart);
  request.validate_only = true;
  EXPECT_THAT(SendAll(request), ::testing::Each(IsOk()));
  EXPECT_THAT(sizes_, ::testing::ElementsAre(kPart, kPart));
  EXPECT_EQ(image_->topic_count(), 0);
}

TEST_F(RequestPartsTest, TheLimitOfPartitionsHoldsForTheWholeRequest) {
  defaults_.partitions_per_request_max = kPart + 10;
  const CreateTopics::Reply reply = SendAll(Topics(3 * kPart));
  EXPECT_THAT(reply[kPart + 9], IsOk());
  EXPECT_THAT(reply[kPart + 10], FailsWith(Errc::kInvalidPartitions));
  EXPECT_EQ(image_->topic_count(), kPart + 10);
}

TEST_F(RequestPartsTest, APartThatFailsLeavesEarlierResultsAndFailsAllLaterItems) {
  RequestParts parts(Topics(3 * kPart));
  ASSERT_FALSE(parts.Add(Reply(parts.Next())).has_value());
  parts.Next();
  const auto whole = parts.Add(MakeError(Errc::kTimedOut, "no controller"));
  ASSERT_TRUE(whole.has_value());
  const auto& reply = std::get<CreateTopics::Reply>(**whole);
  ASSERT_EQ(reply.size(), 3 * kPart);
  EXPECT_THAT(reply[kPart - 1], IsOk());
  EXPECT_THAT(reply[kPart], FailsWith(Errc::kTimedOut));
  EXPECT_THAT(reply.back(), FailsWith(Errc::kTimedOut));
}

TEST_F(RequestPartsTest, ARequestWithoutItemsIsOnePart) {
  RequestParts parts(AllocateProducerIds{5});
  const auto whole = parts.Add(Reply(parts.Next()));
  ASSERT_TRUE(whole.has_value());
  EXPECT_EQ(std::get<ProducerIdBlock>(**whole).first, 0);
  EXPECT_EQ(image_->next_producer_id(), 5);
}

}  // namespace
}  // namespace garam
