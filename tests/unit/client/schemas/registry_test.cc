#include "client/schemas/registry.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json/array.hpp>
#include <thread>

#include "client/formats/limits.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/client/schemas/registry_fixture.h"

namespace garam::schemas {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

std::string FixedType(const std::string& name) {
  return fmt::format(R"({{"type":"fixed","name":"{}","size":1}})", name);
}

boost::json::object ReferenceTo(const std::string& name, const std::string& subject) {
  boost::json::array references;
  references.push_back(boost::json::object{{"name", name}, {"subject", subject}, {"version", 1}});
  boost::json::object fields;
  fields["references"] = std::move(references);
  return fields;
}

class SchemaRegistryTest : public RegistryFixture {
 protected:
  // The schema's name, or the error.
  std::string NameOf(int32_t id, Allowance allowance = {.is_unlimited = true}) {
    const absl::StatusOr<Found> found = registry_->Find(Query::OfId(id), allowance);
    return found.ok() ? found->schema->name() : std::string(found.status().message());
  }
};

TEST_F(SchemaRegistryTest, FetchesASchemaOnce) {
  Serve("/schemas/ids/7", FixedType("A"));
  EXPECT_EQ(NameOf(7), "A");
  EXPECT_EQ(NameOf(7), "A");
  EXPECT_THAT(transport_->requests(), ElementsAre("/schemas/ids/7"));
}

TEST_F(SchemaRegistryTest, RemembersAnUnknownIdForAWhile) {
  EXPECT_EQ(NameOf(7), "the schema registry does not have schema ID 7");
  Serve("/schemas/ids/7", FixedType("A"));
  EXPECT_THAT(NameOf(7), HasSubstr("does not have"));
  clock_.Advance(Registry::kErrorLifetime);
  EXPECT_EQ(NameOf(7), "A");
}

TEST_F(SchemaRegistryTest, SendsNoRequestsForAWhileAfterAnOutage) {
  Serve("/schemas/ids/2", FixedType("B"));
  transport_->SetDown(true);
  EXPECT_EQ(NameOf(1), "connection refused");
  transport_->SetDown(false);
  EXPECT_EQ(NameOf(2), "connection refused");
  EXPECT_THAT(transport_->requests(), SizeIs(1));
  clock_.Advance(Registry::kErrorLifetime);
  EXPECT_EQ(NameOf(2), "B");
}

TEST_F(SchemaRegistryTest, AnErrorForOneSchemaIsNoOutage) {
  transport_->Set("/schemas/ids/1", "secret", 403);
  transport_->Set("/schemas/ids/2", "<html>");
  Serve("/schemas/ids/3", "{");
  Serve("/schemas/ids/4", FixedType("D"));
  EXPECT_THAT(NameOf(1),
              testing::AllOf(HasSubstr("status 403"), testing::Not(HasSubstr("secret"))));
  EXPECT_THAT(NameOf(2), HasSubstr("it is not JSON"));
  EXPECT_THAT(NameOf(3), HasSubstr("schema ID 3 cannot be used"));
  EXPECT_EQ(NameOf(4), "D");
}

TEST_F(SchemaRegistryTest, KeepsAnExpiredSchemaDuringAnOutageAndReplacesItLater) {
  Serve("/schemas/ids/7", FixedType("A"));
  EXPECT_EQ(NameOf(7), "A");
  clock_.Advance(Registry::kSchemaLifetime);
  transport_->SetDown(true);
  EXPECT_EQ(NameOf(7), "A");
  EXPECT_EQ(NameOf(8), "connection refused");
  EXPECT_EQ(NameOf(7), "A");
  Serve("/schemas/ids/7", FixedType("B"));
  transport_->SetDown(false);
  while (NameOf(7) == "A") {
    clock_.Advance(std::chrono::milliseconds(1));
    std::this_thread::yield();
  }
  EXPECT_EQ(NameOf(7), "B");
}

TEST_F(SchemaRegistryTest, ACallerThatCannotWaitFindsTheSchemaLater) {
  Serve("/schemas/ids/7", FixedType("A"));
  transport_->SetHanging(true);
  EXPECT_THAT(NameOf(7, {.wait = std::chrono::milliseconds(1)}), HasSubstr("not yet responded"));
  transport_->AwaitRequests(1);
  // Once a look-up is old, no further caller waits for it, whatever its allowance.
  clock_.Advance(std::chrono::seconds(2));
  EXPECT_THAT(NameOf(7, {.wait = kForever}), HasSubstr("not yet responded"));
  transport_->SetHanging(false);
  EXPECT_EQ(NameOf(7), "A");
  EXPECT_THAT(transport_->requests(), SizeIs(1));
}

TEST_F(SchemaRegistryTest, BoundsTheLookupsOfAScanAndOfAllScans) {
  transport_->SetHanging(true);
  Allowance allowance{.lookups = 1, .wait = {}};
  EXPECT_THAT(registry_->Find(Query::OfId(1), allowance).status().ToString(), HasSubstr("not yet"));
  EXPECT_THAT(registry_->Find(Query::OfId(2), allowance).status().ToString(),
              HasSubstr("too many"));
  for (int32_t id = 2; id <= int32_t{Registry::kPendingMax}; ++id) {
    EXPECT_THAT(NameOf(id, {.wait = {}}), HasSubstr("not yet"));
  }
  EXPECT_THAT(NameOf(1000, {.wait = {}}), HasSubstr("too many"));
}

TEST_F(SchemaRegistryTest, EvictsTheLeastRecentlyUsedResult) {
  Restart(1200);  // Two errors fit.
  for (const int32_t id : {1, 2, 1, 3, 1, 2}) NameOf(id);
  EXPECT_THAT(transport_->requests(),
              ElementsAre("/schemas/ids/1", "/schemas/ids/2", "/schemas/ids/3", "/schemas/ids/2"));
}

TEST_F(SchemaRegistryTest, FetchesReferencesOnlyBySubjectAndEndsACycle) {
  Serve("/schemas/ids/1", R"({"type":"record","name":"A","fields":[{"name":"b","type":"B"}]})",
        ReferenceTo("B", "http://a/b c"));
  const std::string path = "/subjects/http%3A%2F%2Fa%2Fb%20c/versions/1";
  Serve(path, FixedType("B"), ReferenceTo("B", "http://a/b c"));
  EXPECT_EQ(NameOf(1), "A");
  EXPECT_THAT(transport_->requests(), ElementsAre("/schemas/ids/1", path));
}

TEST_F(SchemaRegistryTest, BoundsAChainOfReferences) {
  Serve("/schemas/ids/1", FixedType("A"), ReferenceTo("s0", "s0"));
  for (size_t i = 0; i < 2 * formats::kReferencesMax; ++i) {
    const std::string next = fmt::format("s{}", i + 1);
    Serve(fmt::format("/subjects/s{}/versions/1", i), FixedType("B"), ReferenceTo(next, next));
  }
  EXPECT_THAT(NameOf(1), HasSubstr("exceed 100 schemas"));
  EXPECT_THAT(transport_->requests(), SizeIs(1 + formats::kReferencesMax));
}

TEST(RegistrySettings, ReadsUrlsAndLogins) {
  const auto basic = RegistrySettingsOf({{kUrlKey, "http://a:1/, https://b/sr/"},
                                         {"basic.auth.credentials.source", "USER_INFO"},
                                         {"schema.registry.basic.auth.user.info", "u:p"}});
  ASSERT_THAT(basic, IsOk());
  ASSERT_THAT(basic->urls, SizeIs(2));
  EXPECT_EQ(basic->urls[0].target, "");
  EXPECT_EQ(basic->urls[1].target, "/sr");
  EXPECT_EQ(basic->authorization, "Basic dTpw");
  const auto bearer = RegistrySettingsOf({{kUrlKey, "https://a"},
                                          {"bearer.auth.token", "t"},
                                          {"schema.registry.ssl.truststore.location", "ca.pem"}});
  ASSERT_THAT(bearer, IsOk());
  EXPECT_EQ(bearer->authorization, "Bearer t");
  EXPECT_EQ(bearer->tls.truststore_location, "ca.pem");
}

TEST(RegistrySettings, RejectsWhatItWouldOtherwiseIgnoreAndQuotesNoSecret) {
  const std::pair<Properties, std::string> cases[] = {
      {{{kUrlKey, ""}}, "must have 1 to 8 URLs"},
      {{{kUrlKey, "file:/secret"}}, "must begin with http"},
      {{{kUrlKey, "http://u:secret@a"}}, "must not contain a user name"},
      {{{kUrlKey, "http://a?secret"}}, "must not have a query"},
      {{{"basic.auth.user.info", "secret"}}, "must be USER:PASSWORD"},
      {{{"basic.auth.credentials.source", "SASL_INHERIT"}}, "must be USER_INFO"},
      {{{"basic.auth.credentials.source", "USER_INFO"}}, "also needs basic.auth.user.info"},
      {{{"bearer.auth.token", "secret\r\nHost: b"}}, "must be ASCII"},
      {{{"bearer.auth.token", "secret"}, {"basic.auth.user.info", "u:secret"}}, "both set"},
      {{{"bearer.auth.client.secret", "secret"}}, "bearer.auth.client.secret is not supported"},
      {{{"schema.registry.ssl.ca.location", "secret"}}, "is not supported"},
      {{{"schema.registry.ssl.truststore.location", "secret"}}, "must begin with https://"},
  };
  for (auto [properties, reason] : cases) {
    properties.emplace(kUrlKey, "http://a");
    const absl::Status status = RegistrySettingsOf(properties).status();
    EXPECT_THAT(status, FailsWith(Errc::kInvalidConfig)) << reason;
    EXPECT_THAT(std::string(status.message()), HasSubstr(reason));
    if (reason.contains("client.secret")) continue;
    EXPECT_THAT(std::string(status.message()), testing::Not(HasSubstr("secret")));
  }
}

}  // namespace
}  // namespace garam::schemas
