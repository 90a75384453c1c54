// The controller's requests for ACLs and SCRAM users, their commands, and the snapshot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/controller/acl_changes.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/request_parts.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace garam {
namespace {

class SecurityChangesTest : public ClusterFixture {
 protected:
  static constexpr sasl::Mechanism kSha256 = sasl::Mechanism::kScramSha256;
  static constexpr sasl::Mechanism kSha512 = sasl::Mechanism::kScramSha512;

  SecurityChangesTest() { StartNewCluster(1); }

  // Sends the request in parts, and each part and its reply through their encodings.
  std::vector<absl::Status> Send(ControllerRequest request) {
    RequestParts parts(std::move(request));
    const auto propose = [this](const std::string& command) {
      return command.empty() ? absl::OkStatus() : Apply(command).outcome;
    };
    while (true) {
      ControllerTurn turn{image_, live_, defaults_, random_, propose, nullptr, nullptr};
      const auto part = DecodeControllerRequest(EncodeControllerRequest(parts.Next()));
      auto reply = DecodeControllerReply(EncodeControllerReply(PlanRequest(part.value(), turn)));
      if (auto whole = parts.Add(std::move(reply.value().result))) {
        return std::get<std::vector<absl::Status>>(whole->value());
      }
    }
  }
  absl::Status CreateOne(const Acl& acl) { return Send(CreateAcls{{acl}}).front(); }
  absl::Status Alter(const ScramChange& change) { return Send(AlterScramUsers{{change}}).front(); }
  static ScramChange Upsertion(const std::string& user, const std::string& salt = "salt") {
    return {.user = user, .upsertions = {{kSha256, SampleCredential(salt)}}};
  }
  absl::Status OfferInitial(const std::string& user) {
    return Send(AlterScramUsers{.changes = {Upsertion(user, "initial")}, .initial = true}).front();
  }
  void ReloadFromSnapshot() {
    image_ = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot()).value();
  }
};

TEST_F(SecurityChangesTest, OnlyARealChangeMovesTheAclsIndex) {
  ASSERT_THAT(CreateOne(SampleAcl("t")), IsOk());
  const LogIndex created = image_->applied_index();
  EXPECT_EQ(image_->acls_index(), created);
  EXPECT_THAT(CreateOne(SampleAcl("t")), IsOk());
  EXPECT_THAT(Send(DeleteAcls{{SampleAcl("other"), Acl()}}), testing::ElementsAre(IsOk(), IsOk()));
  EXPECT_EQ(image_->applied_index(), created);
  Register(NewBroker(2));
  ReloadFromSnapshot();
  EXPECT_EQ(image_->acls_index(), created);
  EXPECT_THAT(Send(DeleteAcls{{SampleAcl("t")}}), testing::ElementsAre(IsOk()));
  EXPECT_GT(image_->acls_index(), created);
  EXPECT_EQ(image_->acls().size(), 0U);
  EXPECT_EQ(image_->acls().text_bytes(), 0U);
}

TEST_F(SecurityChangesTest, AnInvalidAclFailsAlone) {
  std::vector<Acl> acls(11, SampleAcl("t"));
  acls[1].resource_name = "";
  acls[2].resource_type = AclResourceType::kCluster;
  acls[3].resource_type = AclResourceType::kAny;
  acls[4].pattern_type = AclPatternType::kMatch;
  acls[5].operation = static_cast<AclOperation>(-1);
  acls[6].permission = AclPermission::kAny;
  acls[7].principal = "alice";
  acls[8].resource_name = "t\xFF";
  acls[9].principal = "\xC3";
  acls[10].host = std::string(kAclTextBytesMax + 1, 'h');
  const std::vector<absl::Status> results = Send(CreateAcls{acls});
  ASSERT_EQ(results.size(), acls.size());
  EXPECT_THAT(results[0], IsOk());
  for (size_t i = 1; i < results.size(); ++i) {
    EXPECT_THAT(results[i], FailsWith(Errc::kInvalidRequest)) << i;
  }
  EXPECT_EQ(results[4].message(), "Invalid patternType MATCH");
  EXPECT_EQ(image_->acls().size(), 1U);
}

TEST_F(SecurityChangesTest, EachPartOfALargeRequestIsOneCommand) {
  CreateAcls request;
  for (size_t i = 0; i <= 2 * RequestParts::kAclsPerPartMax; ++i) {
    request.acls.push_back(SampleAcl(absl::StrCat("t", i)));
  }
  const LogIndex before = image_->applied_index();
  EXPECT_THAT(Send(request),
              testing::AllOf(testing::SizeIs(request.size()), testing::Each(IsOk())));
  EXPECT_EQ(image_->applied_index(), before + 3);
  EXPECT_EQ(image_->acls().size(), request.size());
}

TEST_F(SecurityChangesTest, TheTextOfAllAclsIsBounded) {
  const auto large = [](size_t i) {
    Acl acl = SampleAcl(absl::StrCat(10'000 + i, std::string(995, 't')), std::string(995, 'u'));
    acl.host = std::string(1000, 'h');
    return acl;
  };
  const size_t fitting = kAclSetTextBytesMax / TextBytesOf(large(0));
  CreateAcls request;
  for (size_t i = 0; i <= fitting; ++i) request.acls.push_back(large(i));
  EXPECT_THAT(Send(request).back(), FailsWith(Errc::kPolicyViolation));
  EXPECT_EQ(image_->acls().size(), fitting);
  EXPECT_THAT(CreateOne(large(0)), IsOk()) << "it exists";
  Send(DeleteAcls{{large(0)}});
  EXPECT_THAT(CreateOne(large(fitting)), IsOk());
}

TEST_F(SecurityChangesTest, AnOlderBrokerPreventsAclsAndUsers) {
  BrokerImage older = BrokerOf(2);
  older.format_max = kSecurityLevel - 1;
  Register(older);
  EXPECT_THAT(CreateOne(SampleAcl("t")), FailsWith(Errc::kUnsupportedVersion));
  EXPECT_THAT(Alter(Upsertion("alice")), FailsWith(Errc::kUnsupportedVersion));
  EXPECT_THAT(OfferInitial("alice"), FailsWith(Errc::kUnsupportedVersion));
  Send(DeleteAcls{{SampleAcl("t")}});
  EXPECT_EQ(ClusterLevelOf(*image_), 1U);
  Register(NewBroker(2));
  EXPECT_THAT(CreateOne(SampleAcl("t")), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), kSecurityLevel);
}

TEST_F(SecurityChangesTest, ABrokerStopsAtAnAclThatItCannotEnforce) {
  Acl unknown = SampleAcl("t", "alice", AclOperation::kRead, AclPermission::kDeny);
  unknown.pattern_type = static_cast<AclPatternType>(9);
  EXPECT_THAT(image_->ApplyBytes(image_->applied_index() + 1, CreateAclsCommand({unknown})),
              FailsWith(Errc::kCorruptRecord));
}

TEST_F(SecurityChangesTest, EachMechanismOfAUserHasItsOwnCredential) {
  const sasl::ScramCredential second = SampleCredential("\xFF\x01", kSha512);
  ASSERT_THAT(Alter(Upsertion("alice")), IsOk());
  ASSERT_THAT(Alter({.user = "alice", .upsertions = {{kSha512, second}}}), IsOk());
  ReloadFromSnapshot();
  EXPECT_EQ(image_->FindScramCredential(kSha256, "alice"), SampleCredential("salt"));
  EXPECT_THAT(Alter({.user = "alice", .deletions = {kSha256}}), IsOk());
  EXPECT_THAT(Alter({.user = "alice", .deletions = {kSha256}}), FailsWith(Errc::kResourceNotFound));
  EXPECT_EQ(image_->FindScramCredential(kSha256, "alice"), std::nullopt);
  EXPECT_EQ(image_->FindScramCredential(kSha512, "alice"), second);
  EXPECT_THAT(Alter({.user = "alice", .deletions = {kSha512}}), IsOk());
  EXPECT_TRUE(image_->scram_users().empty());
}

TEST_F(SecurityChangesTest, TheControllerRejectsAnUnusableCredential) {
  std::vector<ScramChange> changes(6, Upsertion("alice"));
  changes[0].user = "";
  changes[1].user = "\xFF";
  changes[2].user = std::string(kScramNameBytesMax + 1, 'a');
  changes[3].upsertions[kSha256].iterations = sasl::kScramIterationsMax + 1;
  changes[4].upsertions[kSha256].salt = std::string(kScramSaltBytesMax + 1, 's');
  changes[5].upsertions[kSha256].stored_key = "short";
  EXPECT_THAT(Send(AlterScramUsers{changes}),
              testing::Each(FailsWith(Errc::kUnacceptableCredential)));
  EXPECT_TRUE(image_->scram_users().empty());
}

TEST_F(SecurityChangesTest, TheNumberOfUsersIsBounded) {
  AlterScramUsers request;
  for (size_t i = 0; i <= kScramUsersMax; ++i)
    request.changes.push_back(Upsertion(absl::StrCat(i)));
  EXPECT_THAT(Send(request).back(), FailsWith(Errc::kPolicyViolation));
  EXPECT_EQ(image_->scram_users().size(), kScramUsersMax);
  EXPECT_THAT(Alter(Upsertion("0", "new salt")), IsOk());
}

TEST_F(SecurityChangesTest, AnInitialUserIsCreatedOnce) {
  const std::vector<sasl::ScramUser> listed = {{"alice", kSha256, SampleCredential("a")},
                                               {"alice", kSha512, SampleCredential("a", kSha512)}};
  const std::vector<ScramChange> offered = NewInitialUsers(*image_, listed);
  ASSERT_EQ(offered.size(), 1U);
  EXPECT_EQ(offered[0].upsertions.size(), 2U);
  ASSERT_THAT(OfferInitial("alice"), IsOk());
  ASSERT_THAT(Alter({.user = "alice", .deletions = {kSha256}}), IsOk());
  ReloadFromSnapshot();
  EXPECT_TRUE(NewInitialUsers(*image_, listed).empty());
  EXPECT_THAT(OfferInitial("alice"), IsOk());
  EXPECT_EQ(image_->FindScramCredential(kSha256, "alice"), std::nullopt);
}

TEST_F(SecurityChangesTest, AnInitialUserDoesNotReplaceAnExistingOne) {
  ASSERT_THAT(Alter(Upsertion("alice", "own")), IsOk());
  EXPECT_THAT(OfferInitial("alice"), IsOk());
  EXPECT_EQ(image_->FindScramCredential(kSha256, "alice"), SampleCredential("own"));
  ASSERT_THAT(Alter({.user = "alice", .deletions = {kSha256}}), IsOk());
  EXPECT_THAT(OfferInitial("alice"), IsOk());
  EXPECT_EQ(image_->FindScramCredential(kSha256, "alice"), std::nullopt);
}

}  // namespace
}  // namespace garam
