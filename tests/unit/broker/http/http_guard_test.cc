#include "broker/http/http_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "security/tls/authority.h"
#include "tests/unit/broker/http/http_test_security.h"

namespace garam {
namespace {

constexpr unsigned kAdmitted = 200;

HttpCaller WithPassword(const std::string& user, const std::string& password) {
  return {.host = "10.0.0.1",
          .authorization = "Basic " + absl::Base64Escape(user + ":" + password)};
}

HttpCaller WithToken(const std::string& user, int64_t expires_at_ms) {
  const std::string claims =
      absl::StrCat(R"({"sub":")", user, R"(","exp":)", expires_at_ms / 1000, "}");
  return {.host = "10.0.0.1",
          .authorization = absl::StrCat("Bearer ", absl::WebSafeBase64Escape(R"({"alg":"none"})"),
                                        ".", absl::WebSafeBase64Escape(claims), ".")};
}

class HttpGuardTest : public testing::Test {
 protected:
  HttpGuardTest() {
    security_.settings.authorizer.enabled = true;
    security_.settings.authorizer.super_users = {"admin"};
    security_.Allow("alice", AclOperation::kDescribe);
    guard_->OnAclsLoaded();
  }

  void Begin(const HttpCaller& caller, AclOperation operation = AclOperation::kDescribe) {
    guard_->Admit(caller, operation, "GET /metrics", [this](HttpAdmission admission) {
      statuses_.push_back(admission.refusal ? admission.refusal->status : kAdmitted);
      last_ = std::move(admission);
    });
  }

  unsigned StatusOf(const HttpCaller& caller, AclOperation operation = AclOperation::kDescribe) {
    statuses_.clear();
    Begin(caller, operation);
    checks_ += security_.pool.RunAll();
    loop_.RunReady();
    if (statuses_.empty()) loop_.RunFor(security_.settings.failed_login_delay);
    return statuses_.at(0);
  }

  void UseTls() {
    const tls::Authority authority = tls::Authority::Create({.common_name = "CA"}).value();
    const tls::KeyMaterial own = authority.Issue({.common_name = "broker"}).value();
    security_.listener.tls =
        tls::ContextSource::Open(tls::Role::kServer, tls::InlineSettings(own)).value();
  }

  HttpTestSecurity security_;
  FakeExecutor loop_{security_.clock};
  std::shared_ptr<HttpGuard> guard_ = std::make_shared<HttpGuard>(loop_, security_.Get());
  std::vector<unsigned> statuses_;
  HttpAdmission last_;
  size_t checks_ = 0;  // Jobs that the pool has run.
};

TEST_F(HttpGuardTest, WithoutSaslACallerIsAnonymousWhateverItClaims) {
  EXPECT_EQ(StatusOf(WithPassword("admin", "secret")), 403u);
  EXPECT_EQ(last_.refusal->body, "User:ANONYMOUS lacks the operation DESCRIBE on the cluster\n");
}

TEST_F(HttpGuardTest, APasswordIdentifiesTheUserAndTheAclsDecide) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), kAdmitted);
  EXPECT_EQ(last_.user, "alice");
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret"), AclOperation::kAlter), 403u);
  EXPECT_EQ(StatusOf(WithPassword("alice", "wrong")), 401u);
  EXPECT_EQ(StatusOf({.host = "10.0.0.1"}), 401u);
  EXPECT_THAT(last_.refusal->challenge, testing::StartsWith("Basic "));
}

TEST_F(HttpGuardTest, AListenerWithoutPlainChecksPasswordsWithScram) {
  security_.UseSasl({sasl::Mechanism::kScramSha256, sasl::Mechanism::kScramSha512});
  security_.SetScramPassword("admin", "own");
  EXPECT_EQ(StatusOf(WithPassword("admin", "own")), kAdmitted);
  EXPECT_EQ(StatusOf(WithPassword("admin", "wrong")), 401u);
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), 401u) << "a user of PLAIN only";
}

TEST_F(HttpGuardTest, APasswordIsCheckedOncePerSession) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  for (int i = 0; i < 5; ++i) EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), kAdmitted);
  EXPECT_EQ(checks_, 1u);
  loop_.RunFor(HttpGuard::kSessionTime);
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), kAdmitted);
  EXPECT_EQ(checks_, 2u);
}

TEST_F(HttpGuardTest, AChangedScramPasswordEndsItsSessionAtOnce) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  security_.SetScramPassword("admin", "old");
  EXPECT_EQ(StatusOf(WithPassword("admin", "old")), kAdmitted);
  security_.SetScramPassword("admin", "new");
  EXPECT_EQ(StatusOf(WithPassword("admin", "old")), 401u);
  EXPECT_EQ(StatusOf(WithPassword("admin", "new")), kAdmitted);
}

TEST_F(HttpGuardTest, ASessionEndsWithItsToken) {
  security_.UseSasl({sasl::Mechanism::kOAuthBearer});
  const HttpCaller caller = WithToken("alice", security_.clock.WallMs() + 10'000);
  EXPECT_EQ(StatusOf(caller), kAdmitted);
  loop_.RunFor(Millis(11'000));
  EXPECT_EQ(StatusOf(caller), 401u);
  EXPECT_THAT(last_.refusal->challenge, testing::StartsWith("Bearer "));
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), 401u);
}

// CVE-2026-33557: an unsigned token must not pass where nobody has enabled such tokens.
TEST_F(HttpGuardTest, ATokenNeedsOAuthBearer) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  EXPECT_EQ(StatusOf(WithToken("admin", security_.clock.WallMs() + 10'000)), 401u);
}

TEST_F(HttpGuardTest, FailedLoginsAreDelayedAndBoundedButDoNotBlockASession) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), kAdmitted);
  statuses_.clear();
  for (size_t i = 0; i < HttpGuard::kPendingLoginsMax; ++i) Begin(WithPassword("alice", "wrong"));
  Settle(loop_, security_.pool);
  EXPECT_THAT(statuses_, testing::IsEmpty());
  EXPECT_EQ(StatusOf(WithPassword("alice", "another")), 503u);
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), kAdmitted);
  statuses_.clear();
  loop_.RunFor(security_.settings.failed_login_delay);
  EXPECT_EQ(statuses_, std::vector<unsigned>(HttpGuard::kPendingLoginsMax, 401));
  EXPECT_EQ(StatusOf(WithPassword("alice", "another")), 401u);
}

TEST_F(HttpGuardTest, UntilTheAclsAreLoadedOnlySuperUsersAreAdmitted) {
  guard_ = std::make_shared<HttpGuard>(loop_, security_.Get());
  security_.UseSasl({sasl::Mechanism::kPlain});
  security_.SetScramPassword("admin", "own");
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), 503u);
  EXPECT_EQ(StatusOf(WithPassword("admin", "own")), kAdmitted);
}

TEST_F(HttpGuardTest, OnATlsListenerAPasswordWithoutTlsIsNotChecked) {
  UseTls();
  security_.UseSasl({sasl::Mechanism::kPlain});
  EXPECT_EQ(StatusOf(WithPassword("alice", "secret")), 400u);
  EXPECT_EQ(checks_, 0u);
}

TEST_F(HttpGuardTest, ACertificateIsMappedToItsUser) {
  UseTls();
  security_.settings.http_needs_certificate = true;
  security_.listener.settings.principals =
      tls::PrincipalMapping::Parse("RULE:^CN=(.*)$/$1/").value();
  security_.Allow("ANONYMOUS", AclOperation::kDescribe);
  EXPECT_EQ(StatusOf({.encrypted = true, .subject = "CN=alice"}), kAdmitted);
  EXPECT_EQ(last_.user, "alice");
  EXPECT_EQ(StatusOf({.encrypted = true, .subject = "O=alice"}), 403u);
  EXPECT_EQ(StatusOf({.encrypted = true}), 403u);
}

TEST_F(HttpGuardTest, AStoppedGuardDropsItsCompletions) {
  security_.UseSasl({sasl::Mechanism::kPlain});
  Begin(WithPassword("alice", "secret"));
  guard_->Stop();
  guard_.reset();
  Settle(loop_, security_.pool);
  EXPECT_THAT(statuses_, testing::IsEmpty());
}

}  // namespace
}  // namespace garam
