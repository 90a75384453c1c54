// Walks the dispatch table, and sends the samples of each API in every version. Among the rows are
// the transaction APIs, which Redpanda once left unchecked (CVE-2023-50976).
#include <gmock/gmock.h>

#include "absl/strings/str_replace.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::AnyOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// The parameter is the index of a row.
class DenyByDefaultTest : public AccessFixture, public ::testing::WithParamInterface<size_t> {
 protected:
  const ApiRow& row() const { return HandledApis()[GetParam()]; }

  void ForEachSample(const std::function<void(const ApiSample&, int16_t version)>& visit) {
    std::set<int16_t> versions;
    int number = 0;
    for (const ApiSample& sample : ApiSamples()) {
      if (sample.key != row().key) continue;
      ++number;
      for (int16_t version = sample.min_version; version <= sample.max_version; ++version) {
        SCOPED_TRACE(::testing::Message() << "sample " << number << ", version " << version);
        versions.insert(version);
        visit(sample, version);
      }
    }
    const kafka::ApiInfo& api = *kafka::FindApi(static_cast<int16_t>(row().key));
    EXPECT_EQ(std::ssize(versions), api.max_version - api.min_version + 1)
        << "ApiSamples() needs a sample for each version of " << api.name;
  }

  SampleNames RealNames() const {
    return {kRealTopic, kRealGroup, kRealId, partition_->topic_id()};
  }
  // Topic ids are not secret, so this has the real one too.
  SampleNames MissingNames() const {
    return {"topic-none", "group-none", "id-none", partition_->topic_id()};
  }
  static AclResource AllOfType(AclResourceType type) {
    return type == AclResourceType::kCluster ? AclResource::Cluster() : AclResource{type, "*"};
  }

  // Returns the response.
  std::string ExpectDenied(const ApiSample& sample, const SampleNames& names, int16_t version) {
    SendBytes(sample.encode(names, version));
    // Only the two listings may visit coordinators, before they filter.
    if (sample.key != kafka::ApiKey::kListGroups &&
        sample.key != kafka::ApiKey::kListTransactions) {
      EXPECT_EQ(broker_.heavy_pool().RunAll(), 0U) << "the request has used the thread pool";
      EXPECT_EQ(away_.RunReady(), 0U) << "the request has reached a partition or a coordinator";
    }
    Settle();
    EXPECT_EQ(broker_.controller_calls, 0U);
    EXPECT_THAT(broker_.joins, IsEmpty());
    EXPECT_THAT(broker_.unclean_elections, IsEmpty());
    EXPECT_TRUE(sink_->finished) << sink_->closed.value_or("no response");
    if (!sink_->finished) return "";
    std::set<ErrorCode> expected = {sample.denial};
    expected.erase(kNoDenial);
    EXPECT_EQ(sample.errors_in(sink_->frame, version), expected);
    return sink_->frame;
  }
};

TEST_P(DenyByDefaultTest, AUserWithoutAclsLearnsNothingAndChangesNothing) {
  ForEachSample([this](const ApiSample& sample, int16_t version) {
    const std::string about_real = ExpectDenied(sample, RealNames(), version);
    const std::string about_missing = ExpectDenied(sample, MissingNames(), version);
    EXPECT_THAT(about_missing, Not(HasSubstr("real")));
    EXPECT_EQ(absl::StrReplaceAll(about_real, {{"real", "none"}}), about_missing);
  });
}

TEST_P(DenyByDefaultTest, RightsOutsideTheRuleAreNotEnough) {
  for (const AclResourceType type : {AclResourceType::kTransactionalId, AclResourceType::kGroup,
                                     AclResourceType::kTopic, AclResourceType::kCluster}) {
    Grant(AclOperation::kAll, AllOfType(type));
  }
  for (const AclRight& right : row().rule.rights()) {
    broker_.AddAcl(
        AclOfAlice(right.operation, AllOfType(right.resource_type), AclPermission::kDeny));
  }
  ForEachSample([this](const ApiSample& sample, int16_t version) {
    EXPECT_THAT(ExpectDenied(sample, MissingNames(), version), Not(HasSubstr("real")));
  });
}

TEST_P(DenyByDefaultTest, TheRightsOfTheRuleAreEnough) {
  for (const AclRight& right : row().rule.rights()) {
    Grant(right.operation, AllOfType(right.resource_type));
  }
  ForEachSample([this](const ApiSample& sample, int16_t version) {
    SendBytes(sample.encode(RealNames(), version));
    Settle();
    EXPECT_EQ(sink_->closed, std::nullopt);
    // A denial is immediate, but an allowed request may wait, as for the other members of a group.
    if (!sink_->finished) return;
    EXPECT_THAT(sample.errors_in(sink_->frame, version),
                Not(Contains(AnyOf(kTopicDenied, kGroupDenied, kIdDenied, kClusterDenied))));
  });
}

std::string NameOfRow(const ::testing::TestParamInfo<size_t>& row) {
  return std::string(kafka::FindApi(static_cast<int16_t>(HandledApis()[row.param].key))->name);
}

INSTANTIATE_TEST_SUITE_P(EveryApi, DenyByDefaultTest,
                         ::testing::Range(size_t{0}, HandledApis().size()), NameOfRow);

}  // namespace
}  // namespace garam
