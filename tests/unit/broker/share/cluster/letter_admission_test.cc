#include "broker/share/cluster/letter_admission.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"
#include "common/testing/status_matchers.h"

namespace garam {
namespace {

class LetterAdmissionTest : public ::testing::Test {
 protected:
  static constexpr size_t kOne = LetterAdmission::kInitialBytes;

  // One attempt per character, which is the name of its topic.
  void Admit(const std::string& topics) {
    for (const char topic : topics) {
      admission_.Admit({topic}, [this, topic](const absl::Status& status) {
        (status.ok() ? admitted_ : throttled_) += topic;
      });
    }
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  LetterAdmission admission_{executor_, clock_, 8 * kOne};
  std::string admitted_;
  std::string throttled_;
};

TEST_F(LetterAdmissionTest, ASlowTopicDoesNotBlockOthers) {
  Admit("aaaaaaaaaab");
  EXPECT_EQ(admitted_, "aab");
}

TEST_F(LetterAdmissionTest, TopicsTakeTurnsWhenTheMemoryIsUsed) {
  Admit("aabbccddaaee");
  EXPECT_EQ(admitted_, "aabbccdd");
  admitted_.clear();
  for (const char* const topic : {"a", "a", "e", "e"}) admission_.Recharge(topic, kOne, 0);
  EXPECT_EQ(admitted_, "eaea");
}

TEST_F(LetterAdmissionTest, AnAttemptCountsWithTheSizeOfItsBatch) {
  Admit("aaa");
  admission_.Recharge("a", kOne, 100);
  EXPECT_EQ(admitted_, "aaa");
  admission_.Recharge("a", kOne, 20 * kOne);
  Admit("b");
  EXPECT_EQ(admitted_, "aaa");
  admission_.Recharge("a", 20 * kOne, 0);
  EXPECT_EQ(admitted_, "aaab");
}

TEST_F(LetterAdmissionTest, EachWaitIsLimited) {
  Admit("aaa");
  executor_.RunFor(LetterAdmission::kWaitMax / 2);
  Admit("a");
  executor_.RunFor(LetterAdmission::kWaitMax / 2);
  EXPECT_EQ(throttled_, "a");
  executor_.RunFor(LetterAdmission::kWaitMax / 2);
  EXPECT_EQ(throttled_, "aa");
  EXPECT_EQ(admitted_, "aa");
}

}  // namespace
}  // namespace garam
