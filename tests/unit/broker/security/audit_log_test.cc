#include "broker/security/audit_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "common/testing/fake_executor.h"
#include "common/testing/scraped_page.h"

namespace garam {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class AuditLogTest : public ::testing::Test {
 protected:
  static constexpr AuditLog::Origin kAlice{"CLIENTS", "10.0.0.1", "alice"};
  static constexpr Access kRead{"alice", "10.0.0.1", AclOperation::kRead, AclResourceType::kTopic,
                                "orders"};

  static std::string LogOf(const std::function<void()>& events) {
    SetLogLevel(LogLevel::kInfo);
    ::testing::internal::CaptureStderr();
    events();
    return ::testing::internal::GetCapturedStderr();
  }

  FakeClock clock_;
  AuditLog audit_{clock_};
};

TEST_F(AuditLogTest, ADenialHasTheCommandThatAllowsIt) {
  EXPECT_THAT(LogOf([this] { audit_.Denied("Fetch", kRead, nullptr); }),
              HasSubstr("--add --allow-principal User:alice --operation Read --topic orders"));
}

TEST_F(AuditLogTest, ADenialByAnAclNamesThatAcl) {
  const Acl acl{AclResourceType::kTopic, AclPatternType::kPrefixed, "ord", "User:*", "*",
                AclOperation::kAll,      AclPermission::kDeny};
  const std::string log = LogOf([&] { audit_.Denied("Fetch", kRead, &acl); });
  EXPECT_THAT(log, HasSubstr(R"(denies ALL to "User:*" on the PREFIXED name "ord")"));
  EXPECT_THAT(log, Not(HasSubstr("--add")));
}

TEST_F(AuditLogTest, ANameCannotForgeALine) {
  const std::string name = "x\" from 1.2.3.4\naudit: \x1b[2J\xff" + std::string(100'000, 'x');
  const std::string log =
      LogOf([&] { audit_.LoginFailed({"CLIENTS", "10.0.0.1", name}, "cause"); });
  EXPECT_THAT(log, HasSubstr(R"(user "x\x22 from 1.2.3.4\naudit: \x1b[2J\xffx)"));
  EXPECT_EQ(std::ranges::count(log, '\n'), 1);
  EXPECT_LT(log.size(), 1000U);
}

TEST_F(AuditLogTest, ManyFailuresAreCountedButHideNoOtherEvent) {
  const std::string flood = LogOf([this] {
    for (int i = 0; i < 1000; ++i) audit_.LoginFailed(kAlice, "wrong password");
    audit_.Changed(kAlice, "deleted topic orders");
  });
  EXPECT_EQ(std::ranges::count(flood, '\n'), 101);
  EXPECT_THAT(flood, HasSubstr("deleted topic orders"));
  clock_.Advance(Millis(1000));
  EXPECT_THAT(LogOf([this] { audit_.LoginFailed(kAlice, "wrong password"); }),
              HasSubstr("900 events like the next one were not logged"));
  EXPECT_THAT(ScrapedPage([this](MetricSink& sink) { audit_.CollectMetrics(sink); }),
              HasSubstr(R"(garam_logins_total{listener="CLIENTS",result="failure"} 1001)"));
}

}  // namespace
}  // namespace garam
