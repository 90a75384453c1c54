#include "security/tls/context.h"

#include "common/testing/fake_executor.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

class ContextSourceTest : public ::testing::Test {
 protected:
  ContextSourceTest() {
    clock_.SetWallMs(SystemClock().WallMs());
    settings_.keystore_location = WriteKeys(request_);
    source_ = Must(ContextSource::Open(Role::kServer, settings_, &clock_));
    first_ = source_->current();
  }

  std::string WriteKeys(const CertificateRequest& request, const std::string& name = "keys.pem") {
    const KeyMaterial keys = Must(LabCa().Issue(request));
    return files_.Write(name, keys.key_pem + keys.chain_pem);
  }

  const TestFiles files_;
  FakeClock clock_;
  CertificateRequest request_{.common_name = "broker", .names = {"a", "b"}};
  Settings settings_;
  std::shared_ptr<ContextSource> source_;
  std::shared_ptr<const Context> first_;
};

TEST_F(ContextSourceTest, OnlyAServerNeedsAKey) {
  EXPECT_THAT(ContextSource::Open(Role::kServer, {}), IsInvalid("set ssl.keystore.location"));
  const auto client = Must(ContextSource::Open(Role::kClient, {}))->current();
  EXPECT_FALSE(client->certificate().has_value());
  EXPECT_TRUE(client->trusted().empty());
}

TEST_F(ContextSourceTest, DoesNotOpenWithAnExpiredCertificate) {
  clock_.SetWallMs(first_->certificate()->not_after_ms + 1);
  EXPECT_THAT(ContextSource::Open(Role::kServer, settings_, &clock_),
              IsInvalid("'CN=broker'", "keys.pem", "expired on 2"));
}

TEST_F(ContextSourceTest, ReloadsOnlyChangedContent) {
  files_.Write("keys.pem", first_->material().key_pem + first_->material().chain_pem);
  EXPECT_FALSE(Must(source_->Reload()));
  request_.names.push_back("c");
  WriteKeys(request_);
  EXPECT_TRUE(Must(source_->Reload()));
  EXPECT_THAT(source_->current()->certificate()->names, ElementsAre("a", "b", "c"));
  EXPECT_FALSE(Must(source_->Reload()));
}

TEST_F(ContextSourceTest, ReloadsTheTrustStore) {
  settings_.truststore_location = files_.Write("ca.pem", LabCa().certificate_pem());
  ASSERT_THAT(source_->Replace(settings_), IsOk());
  files_.Write("ca.pem", Must(Authority::Create({"next"})).certificate_pem());
  EXPECT_TRUE(Must(source_->Reload()));
  EXPECT_EQ(source_->current()->trusted().at(0).subject, "CN=next");
}

TEST_F(ContextSourceTest, ReportsEachInvalidStateOnceAndKeepsTheContext) {
  for (const char* content : {"half a file", "", "another half"}) {
    files_.Write("keys.pem", content);
    EXPECT_THAT(source_->Reload(), IsInvalid("keys.pem"));
    EXPECT_FALSE(Must(source_->Reload()));
  }
  ASSERT_EQ(::unlink(settings_.keystore_location.c_str()), 0);
  EXPECT_THAT(source_->Reload(), IsInvalid("No such file"));
  EXPECT_FALSE(Must(source_->Reload()));
  EXPECT_EQ(source_->current(), first_);
  WriteKeys(request_);
  EXPECT_TRUE(Must(source_->Reload()));
}

TEST_F(ContextSourceTest, LoadsAFutureCertificateOnceItIsValid) {
  request_.valid_from = std::chrono::hours(1);
  WriteKeys(request_);
  EXPECT_THAT(source_->Reload(), IsInvalid("not valid until"));
  EXPECT_FALSE(Must(source_->Reload()));
  clock_.Advance(std::chrono::hours(2));
  EXPECT_TRUE(Must(source_->Reload()));
}

TEST_F(ContextSourceTest, ANewSubjectNeedsPermission) {
  request_.common_name = "other";
  WriteKeys(request_);
  const auto refusal = IsInvalid("from 'CN=broker' to 'CN=other'", "ssl.allow.dn.changes");
  EXPECT_THAT(source_->Reload(), refusal);
  EXPECT_THAT(source_->Replace(settings_), refusal);
  EXPECT_EQ(source_->current(), first_);
  settings_.allow_dn_changes = true;
  EXPECT_THAT(source_->Replace(settings_), IsOk());
  EXPECT_EQ(source_->current()->certificate()->subject, "CN=other");
}

TEST_F(ContextSourceTest, DroppingANameNeedsPermission) {
  request_.names = {"a"};
  WriteKeys(request_);
  EXPECT_THAT(source_->Reload(), IsInvalid("'b'", "ssl.allow.san.changes"));
  settings_.allow_san_changes = true;
  EXPECT_THAT(source_->Replace(settings_), IsOk());
}

TEST_F(ContextSourceTest, WatchesTheFilesOfTheLastSuccessfulReplace) {
  EXPECT_THAT(source_->Replace({.keystore_location = files_.Write("bad", "x")}), IsInvalid("bad"));
  WriteKeys(request_);
  EXPECT_TRUE(Must(source_->Reload()));
  EXPECT_THAT(source_->Replace({.keystore_location = WriteKeys(request_, "next.pem")}), IsOk());
  WriteKeys(request_);
  EXPECT_FALSE(Must(source_->Reload()));
  WriteKeys(request_, "next.pem");
  EXPECT_TRUE(Must(source_->Reload()));
}

}  // namespace
}  // namespace garam::tls
