// The pure parts of the S3 store. Amazon's host names are only compared; no test connects to them.
#include "common/testing/fake_executor.h"
#include "storage/stores/aws_profile.h"
#include "storage/stores/credentials.h"
#include "storage/stores/s3_plan.h"
#include "storage/stores/signature.h"
#include "storage/stores/xml.h"
#include "tests/unit/storage/stores/store_fixture.h"

namespace garam::storage {
namespace {

// The four examples of "Signature Calculations for the Authorization Header: Transferring Payload
// in a Single Chunk", in Amazon's API reference for S3.
TEST(SignatureTest, MatchesAmazonsExamples) {
  const auto sign = [](S3Request request) {
    request.headers["host"] = "examplebucket.s3.amazonaws.com";
    SignS3Request(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
                  "us-east-1", 1'369'353'600'000);
    return request.headers["authorization"];
  };
  EXPECT_EQ(sign({.path = "/test.txt", .headers = {{"range", "bytes=0-9"}}}),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_THAT(
      sign({.method = "PUT",
            .path = UriEncoded("/test$file.text", "/"),
            .headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                        {"x-amz-storage-class", "REDUCED_REDUNDANCY"},
                        {"x-amz-content-sha256",
                         "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072"}}}),
      HasSubstr("=98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"));
  EXPECT_THAT(sign({.query = {{"lifecycle", ""}}}),
              HasSubstr("=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"));
  EXPECT_THAT(sign({.query = {{"prefix", "J"}, {"max-keys", "2"}}}),
              HasSubstr("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

TEST(XmlTest, ReadsPathsAndText) {
  std::vector<std::string> seen;
  EXPECT_TRUE(VisitXml(
      "<?xml version=\"1.0\"?>\n<A x=\"/>\"><!-- <Z> --><B>&lt;&#34;&#xAC00;<![CDATA[&<]]></B >"
      "<C><D/></C></A>\n",
      [&](std::string_view path, const std::string& text) {
        seen.push_back(std::string(path) + "=" + text);
      }));
  EXPECT_THAT(seen, ElementsAre("A/B=<\"\xEA\xB0\x80&<", "A/C/D=", "A/C=", "A="));
}

TEST(XmlTest, RejectsIncompleteAndDeepDocuments) {
  std::string deep;
  for (int i = 0; i < 17; ++i) deep = "<a>" + deep + "</a>";
  for (const std::string& text : std::vector<std::string>{
           "", "text", "<a>", "<a></b>", "</a>", "<a/><a/>", "<a/>x", "<a", "<a x='></a>", "<>",
           "<a>&b;</a>", "<a>&amp</a>", "<a>&#x110000;</a>", "<a><![CDATA[</a>", "<!DOCTYPE a><a/>",
           deep}) {
    EXPECT_FALSE(VisitXml(text, [](std::string_view, const std::string&) {})) << text;
  }
  EXPECT_EQ(XmlText("<Error><Code>NoSuchKey</Code>", "Code"), "");
}

TEST(StoreSettingsTest, NamesWhatIsWrong) {
  const std::pair<StoreTexts, const char*> cases[] = {
      {{{"backend.class", "x.gcs.GcsStorage"}, {"root", "/r"}}, "no other backend"},
      {{{"backend.class", "x.S3Storage"}, {"root", "/r"}}, "s3.bucket.name"},
      {{{"backend.class", "x.FileSystemStorage"}}, "root directory"},
      {{{"root", "/r"}, {"s3.bucket.name", "b"}}, "both"},
      {{{"root", "/r"}, {"key.prefix", "a/../b"}}, "key prefix"},
      {{{"root", "/r"}, {"copy.max.bytes.per.second", "0"}}, "above 0"},
      {{{"s3.bucket.name", "s3://b"}}, "without a URL"},
      {{{"s3.bucket.name", "b"}, {"s3.endpoint.url", "http://u:hunter2@h"}}, "without a user"},
      {{{"s3.bucket.name", "b"}, {"aws.secret.access.key", "hunter2"}}, "together"},
  };
  for (const auto& [settings, text] : cases) {
    EXPECT_THAT(MessageIn(ParseStoreSettings(settings)),
                AllOf(HasSubstr(text), Not(HasSubstr("hunter2"))));
  }
}

TEST(StoreSettingsTest, AUrlNamesABucketOrADirectory) {
  const auto parse = [](std::string_view url) {
    const StoreSettings store = ParseStoreSettings(StoreSettingsOfUrl(url).value()).value();
    return store.bucket + "|" + store.root + "|" + store.prefix;
  };
  EXPECT_EQ(parse("s3://b"), "b||");
  EXPECT_EQ(parse("s3://b/p/q/"), "b||p/q/");
  EXPECT_EQ(parse("file:///d"), "|/d|");
  EXPECT_EQ(parse("d/e"), "|d/e|");
  EXPECT_THAT(StoreSettingsOfUrl("gs://b"), FailsWith(Errc::kInvalidConfig));
  EXPECT_THAT(StoreSettingsOfUrl("s3:///p"), FailsWith(Errc::kInvalidConfig));
}

class S3PlanTest : public StoreFixture {
 protected:
  S3PlanTest() { settings_["s3.bucket.name"] = "b"; }

  absl::StatusOr<S3Plan> Plan() const {
    return PlanS3(ParseStoreSettings(settings_).value(), environment_, profile_);
  }
  std::string Url() const { return Plan().value().bucket_url.Describe(); }

  StoreTexts profile_{{"aws_access_key_id", "id"}, {"aws_secret_access_key", "secret"}};
};

TEST_F(S3PlanTest, AmazonsEndpointNeedsARegion) {
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("set a region"));
  profile_["region"] = "cn-north-1";
  EXPECT_EQ(Url(), "https://b.s3.cn-north-1.amazonaws.com.cn/");
  environment_["AWS_REGION"] = "eu-west-1";
  EXPECT_EQ(Url(), "https://b.s3.eu-west-1.amazonaws.com/");
  settings_ = {{"s3.bucket.name", "b.c"}, {"s3.region", "us-west-2"}};
  EXPECT_EQ(Url(), "https://s3.us-west-2.amazonaws.com/b.c/");
  environment_["AWS_USE_FIPS_ENDPOINT"] = "true";
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("FIPS"));
  settings_["s3.region"] = "other.invalid/";
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("the region must be"));
}

TEST_F(S3PlanTest, ASettingOverridesAVariableWhichOverridesTheProfile) {
  profile_["endpoint_url"] = "http://profile.invalid";
  EXPECT_EQ(Url(), "http://profile.invalid/b/");
  environment_["AWS_ENDPOINT_URL"] = "http://all.invalid/base";
  EXPECT_EQ(Url(), "http://all.invalid/base/b/");
  environment_["AWS_ENDPOINT_URL_S3"] = "http://s3.invalid:9000";
  settings_["s3.path.style.access.enabled"] = "false";
  EXPECT_EQ(Url(), "http://b.s3.invalid:9000/");
  EXPECT_EQ(Plan().value().bucket_url.host, "b.s3.invalid");
  settings_["s3.endpoint.url"] = "http://127.0.0.1:1";
  EXPECT_EQ(Url(), "http://127.0.0.1:1/b/");
  EXPECT_EQ(Plan().value().region, "us-east-1");
}

TEST_F(S3PlanTest, CredentialsComeFromTheFirstSourceThatHasThem) {
  settings_["s3.endpoint.url"] = "http://s3.invalid";
  EXPECT_TRUE(std::holds_alternative<ProfileKeys>(Plan().value().credentials));
  profile_["role_arn"] = "role";
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("role_arn"));
  profile_.clear();
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("no credentials"));
  environment_ = {{"AWS_ROLE_ARN", "role"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}};
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("AWS_ENDPOINT_URL_STS"));
  environment_["AWS_REGION"] = "eu-west-1";
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("AWS_ENDPOINT_URL_STS"));
  settings_.erase("s3.endpoint.url");
  EXPECT_EQ(std::get<WebIdentity>(Plan().value().credentials).sts.Describe(),
            "https://sts.eu-west-1.amazonaws.com/");
  environment_["AWS_ACCESS_KEY_ID"] = "variable\n";
  EXPECT_THAT(MessageIn(Plan()), HasSubstr("together"));
  environment_["AWS_SECRET_ACCESS_KEY"] = "secret";
  EXPECT_EQ(std::get<AwsKeys>(Plan().value().credentials).id, "variable");
  settings_["aws.access.key.id"] = settings_["aws.secret.access.key"] = "setting";
  EXPECT_EQ(std::get<AwsKeys>(Plan().value().credentials).id, "setting");
}

TEST_F(S3PlanTest, AProfileCombinesBothFiles) {
  environment_ = {
      {"AWS_PROFILE", "p"},
      {"AWS_CONFIG_FILE", WriteFile("config",
                                    "[default]\nd=1\n[profile p]\r\nRegion = r # note\r\n"
                                    "#x=1\nk=old\nservices=s\n[p]\ny=1\n"
                                    "[services s]\ns3 =\n  endpoint_url = e\n")},
      {"AWS_SHARED_CREDENTIALS_FILE", WriteFile("credentials", "[p]\nk = a=b\n[q]\nz=1\n")}};
  EXPECT_EQ(
      ReadAwsProfile(environment_).value(),
      (StoreTexts{
          {"region", "r"}, {"k", "a=b"}, {"services", "s"}, {"s3", ""}, {"s3.endpoint_url", "e"}}));
  EXPECT_THAT(ReadAwsProfile({{"HOME", folder_.path()}}).value(), IsEmpty());
}

class CredentialCacheTest : public ::testing::Test {
 protected:
  // The number of the renewal that gave the keys, or the error.
  std::string IdAfter(Duration wait) {
    clock_.Advance(wait);
    const absl::StatusOr<AwsKeys> keys = cache_.Get();
    return keys.ok() ? keys->id : MessageIn(keys);
  }

  absl::StatusOr<KeyLease> Renew() {
    ++renewals_;
    if (is_down_) return StoreError("down");
    return KeyLease{{.id = std::to_string(renewals_)}, clock_.WallMs() + 3'600'000};
  }

  FakeClock clock_;
  int renewals_ = 0;
  bool is_down_ = false;
  CredentialCache cache_{[this] { return Renew(); }, clock_};
};

TEST_F(CredentialCacheTest, RenewsAtHalfTimeAndKeepsValidKeysDuringAnOutage) {
  using std::chrono::minutes;
  EXPECT_EQ(IdAfter(minutes(0)), "1");
  EXPECT_EQ(IdAfter(minutes(29)), "1");
  EXPECT_EQ(IdAfter(minutes(1)), "2");
  is_down_ = true;
  EXPECT_EQ(IdAfter(minutes(59)), "2");
  EXPECT_EQ(IdAfter(minutes(1)), "down");
  is_down_ = false;
  EXPECT_EQ(IdAfter(Millis(999)), "down");
  EXPECT_EQ(IdAfter(Millis(1)), "5");
}

TEST_F(CredentialCacheTest, RejectedKeysAreRenewedAtMostOnceASecond) {
  EXPECT_EQ(IdAfter(Millis(0)), "1");
  cache_.Distrust();
  EXPECT_EQ(IdAfter(Millis(999)), "1");
  EXPECT_EQ(IdAfter(Millis(1)), "2");
}

}  // namespace
}  // namespace garam::storage
