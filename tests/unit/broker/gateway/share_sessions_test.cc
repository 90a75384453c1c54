#include "broker/gateway/share_sessions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <initializer_list>
#include <limits>
#include <string>

#include "common/testing/status_matchers.h"

namespace garam {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class ShareSessionsTest : public ::testing::Test {
 protected:
  using Keys = ShareSessions::Keys;
  using Result = absl::StatusOr<ShareSessions::Context>;

  static Keys Of(std::initializer_list<int32_t> partitions) {
    Keys keys;
    for (const int32_t partition : partitions) keys.push_back({TopicId(), partition});
    return keys;
  }
  static Keys First(size_t count) {
    Keys keys(count);
    for (size_t i = 0; i < count; ++i) keys[i].partition = static_cast<int32_t>(i);
    return keys;
  }
  static ShareMember Member(const std::string& id) { return {"group", id}; }
  // Partitions from 100 on are on other brokers.
  static bool IsLocal(const ShareSessions::Key& key) { return key.partition < 100; }

  Result Open(const std::string& id, size_t connection, Keys partitions = {}) {
    return sessions_.Open(Member(id), &connections_.at(connection), std::move(partitions), IsLocal);
  }
  Result Continue(int32_t epoch, const Keys& wanted = {}, const Keys& forgotten = {}) {
    return sessions_.Continue(Member("a"), epoch, wanted, forgotten, IsLocal);
  }
  std::vector<ShareSessions::Ended> Disconnect(size_t connection) {
    return sessions_.CloseAllOf(&connections_.at(connection));
  }

  std::array<int, 2> connections_{};
  ShareSessions sessions_{{.sessions_max = 3, .bytes_max = 3'000'000}};
};

TEST_F(ShareSessionsTest, LastAttemptsAlternateWithTheRotation) {
  const Keys keys = First(8);
  Result context = Open("a", 0, keys);
  std::string order;
  int last_attempts = 3;  // Partition 1 has them, and all other partitions have new records.
  for (int32_t epoch = 1; epoch <= 10; ++epoch) {
    const ShareSessions::Key first = context.value().first.value_or(keys.at(context->turn));
    order += std::to_string(first.partition);
    const bool is_last = first == keys[1] && last_attempts > 0;
    if (is_last) --last_attempts;
    sessions_.Finish(Member("a"), *context, {}, is_last ? std::optional(first) : std::nullopt);
    context = Continue(epoch);
  }
  EXPECT_EQ(order, "0121314156");
}

TEST_F(ShareSessionsTest, FetchesAndAcknowledgementsShareTheEpoch) {
  EXPECT_THAT(Continue(1).status(), FailsWith(Errc::kShareSessionNotFound));
  ASSERT_THAT(Open("a", 0).status(), IsOk());
  EXPECT_THAT(sessions_.Advance(Member("a"), 1), IsOk());
  EXPECT_THAT(Continue(1).status(), FailsWith(Errc::kInvalidShareSessionEpoch));
  EXPECT_THAT(sessions_.Advance(Member("a"), 3), FailsWith(Errc::kInvalidShareSessionEpoch));
  EXPECT_THAT(Continue(2).status(), IsOk());
}

TEST_F(ShareSessionsTest, TheEpochWrapsToOne) {
  EXPECT_EQ(ShareSessions::NextEpoch(std::numeric_limits<int32_t>::max()), 1);
}

TEST_F(ShareSessionsTest, OnlyFetchesCountAsTurns) {
  EXPECT_EQ(Open("a", 0)->turn, 0U);
  ASSERT_THAT(sessions_.Advance(Member("a"), 1), IsOk());
  EXPECT_EQ(Continue(2)->turn, 1U);
}

TEST_F(ShareSessionsTest, AFetchAddsAndForgetsPartitions) {
  EXPECT_EQ(Open("a", 0, Of({1, 3}))->added, Of({1, 3}));
  const Result second = Continue(1, Of({2, 3, 4}), Of({1, 4}));
  EXPECT_EQ(*second->partitions, Of({2, 3}));
  EXPECT_EQ(second->added, Of({2}));
}

TEST_F(ShareSessionsTest, AnUnchangedListIsNotCopied) {
  const Result first = Open("a", 0, Of({1, 2}));
  EXPECT_EQ(Continue(1, Of({2}))->partitions, first->partitions);
}

TEST_F(ShareSessionsTest, OnlyTheNextFetchLearnsOfAFailure) {
  const Result first = Open("a", 0, Of({1, 2}));
  EXPECT_TRUE(sessions_.Finish(Member("a"), *first, Of({2})));
  EXPECT_EQ(Continue(1)->failed_before, Of({2}));
  EXPECT_THAT(Continue(2)->failed_before, IsEmpty());
  Disconnect(0);
  EXPECT_FALSE(sessions_.Finish(Member("a"), *first, {}));
}

TEST_F(ShareSessionsTest, TheEndNamesForgottenPartitionsThatAreLocal) {
  ASSERT_THAT(Open("a", 0, Of({1, 2, 100})).status(), IsOk());
  ASSERT_THAT(Continue(1, Of({3}), Of({1, 7, 100})).status(), IsOk());
  EXPECT_EQ(sessions_.Close(Member("a"))->partitions, Of({1, 2, 3}));
  EXPECT_THAT(sessions_.Close(Member("a")).status(), FailsWith(Errc::kShareSessionNotFound));
  EXPECT_THAT(Disconnect(0), IsEmpty());
  EXPECT_EQ(sessions_.bytes(), 0U);
}

TEST_F(ShareSessionsTest, AConnectionEndsAllItsSessionsAndNoOthers) {
  for (const char* id : {"b", "c"}) ASSERT_THAT(Open(id, 0).status(), IsOk());
  ASSERT_THAT(Open("a", 1).status(), IsOk());
  EXPECT_THAT(Disconnect(0), SizeIs(2));
  EXPECT_EQ(sessions_.size(), 1U);
  EXPECT_THAT(Continue(1).status(), IsOk());
}

TEST_F(ShareSessionsTest, AReplacedSessionMovesToTheNewConnectionWithItsPartitions) {
  ASSERT_THAT(Open("a", 0, Of({1})).status(), IsOk());
  EXPECT_EQ(*Open("a", 1, Of({2}))->partitions, Of({2}));
  EXPECT_THAT(Disconnect(0), IsEmpty());
  EXPECT_EQ(Disconnect(1).at(0).partitions, Of({1, 2}));
  EXPECT_EQ(sessions_.bytes(), 0U);
}

TEST_F(ShareSessionsTest, AtTheLimitASessionCanOnlyBeReplaced) {
  for (const char* id : {"a", "b", "c"}) ASSERT_THAT(Open(id, 0).status(), IsOk());
  EXPECT_THAT(Open("d", 1).status(), FailsWith(Errc::kShareSessionLimitReached));
  EXPECT_THAT(Disconnect(1), IsEmpty());
  EXPECT_THAT(Open("a", 1).status(), IsOk());
  EXPECT_EQ(sessions_.size(), 3U);
}

TEST_F(ShareSessionsTest, ASessionThatWouldHaveTooManyPartitionsStaysUnchanged) {
  ASSERT_THAT(Open("a", 0, First(ShareSessions::kPartitionsMax)).status(), IsOk());
  EXPECT_THAT(Continue(1, Of({-1})).status(), FailsWith(Errc::kShareSessionLimitReached));
  EXPECT_THAT(*Continue(1)->partitions, SizeIs(ShareSessions::kPartitionsMax));
}

TEST_F(ShareSessionsTest, TheMemoryOfAllSessionsIsLimited) {
  const Keys many = First(ShareSessions::kPartitionsMax);
  ASSERT_THAT(Open("a", 0, many).status(), IsOk());
  EXPECT_THAT(Open("b", 1, many).status(), FailsWith(Errc::kShareSessionLimitReached));
  ASSERT_THAT(Continue(1, {}, many).status(), IsOk());
  EXPECT_THAT(Open("b", 1, many).status(), IsOk());
}

}  // namespace
}  // namespace garam
