// The S3 store and the HTTP client, against a scripted server.
#include <future>

#include "security/http/client.h"
#include "security/tls/authority.h"
#include "tests/unit/storage/stores/scripted_server.h"
#include "tests/unit/storage/stores/store_fixture.h"

namespace garam::storage {
namespace {

ScriptedReply ErrorReply(int status, std::string_view code, std::string_view message = "m") {
  return HttpReply(
      status, fmt::format("<Error><Code>{}</Code><Message>{}</Message></Error>", code, message));
}

ScriptedReply RangeReply(std::string_view range, std::string_view body) {
  return HttpReply(206, body, fmt::format("Content-Range: bytes {}\r\n", range));
}

ScriptedReply ListReply(const std::vector<std::string>& keys, bool is_truncated = false,
                        std::string_view token = "") {
  std::string contents;
  for (const std::string& key : keys) {
    contents += fmt::format("<Contents><Key>{}</Key><Size>7</Size></Contents>", key);
  }
  return HttpReply(
      200, fmt::format("<ListBucketResult><IsTruncated>{}</IsTruncated>{}"
                       "<NextContinuationToken>{}</NextContinuationToken></ListBucketResult>",
                       is_truncated, contents, token));
}

class S3StoreTest : public StoreFixture {
 protected:
  S3StoreTest() {
    settings_ = {{"s3.bucket.name", "b"},
                 {"key.prefix", "p"},
                 {"s3.endpoint.url", server_.url()},
                 {"request.timeout.ms", "600000"}};
    environment_ = {{"AWS_ACCESS_KEY_ID", "the-id"}, {"AWS_SECRET_ACCESS_KEY", "the-secret"}};
    Open();
  }

  absl::StatusOr<Bytes> GetWith(ScriptedReply reply) {
    server_.Add({std::move(reply)});
    return store_->Get("k", 2, 3);
  }

  ScriptedServer server_;
};

TEST_F(S3StoreTest, AllRequestsShareOneConnection) {
  EXPECT_EQ(server_.connections(), 0);
  server_.Add({HttpReply(200),
               RangeReply("2-4/9", "234"),
               ListReply({"p/a/", "p/a/2"}, true),
               {"HTTP/1.1 204 X\r\n\r\n"},
               ErrorReply(404, "NoSuchKey")});
  PiecesBody body({"a", "bc"});
  EXPECT_THAT(store_->Put("a/k", body), IsOk());
  EXPECT_EQ(store_->Get("a/k", 2, 3).value().view(), "234");
  EXPECT_THAT(Keys("a/", "a/1", 5), ElementsAre("a/2", "..."));
  EXPECT_THAT(store_->Delete("a/k"), IsOk());
  EXPECT_THAT(store_->Delete("a/k"), IsOk());
  EXPECT_THAT(
      server_.Requests(),
      ElementsAre(
          AllOf(StartsWith("PUT /b/p/a/k "), HasSubstr("content-md5: kAFQmDzST7DWlj99KOF/cg=="),
                HasSubstr("SignedHeaders=content-md5;"), ::testing::EndsWith("\r\n\r\nabc")),
          AllOf(StartsWith("GET /b/p/a/k "), HasSubstr("range: bytes=2-4\r\n")),
          StartsWith("GET /b?list-type=2&max-keys=5&prefix=p%2Fa%2F&start-after=p%2Fa%2F1 "),
          StartsWith("DELETE /b/p/a/k "), StartsWith("DELETE")));
  EXPECT_EQ(server_.connections(), 1);
}

TEST_F(S3StoreTest, OnlyNoSuchKeyIsAMissingObject) {
  EXPECT_THAT(GetWith(ErrorReply(404, "NoSuchKey")), IsMissingObject());
  const std::pair<ScriptedReply, const char*> cases[] = {
      {HttpReply(404, "<html>Not Found</html>"), "rejected the request (HTTP 404)"},
      {ErrorReply(404, "NoSuchBucket"), "cannot read s3://b/p/k: the bucket does not exist"},
      {ErrorReply(403, "SignatureDoesNotMatch"), "secret access key is wrong"},
      {ErrorReply(403, "InvalidAccessKeyId"), "ID is unknown"},
      {ErrorReply(403, "RequestTimeTooSkewed"), "clocks"},
      {ErrorReply(403, "AccessDenied"), "denied"},
      {HttpReply(301, "", "x-amz-bucket-region: eu-west-1\r\n"), "region is 'eu-west-1'"},
      {ErrorReply(416, "InvalidRange"), "shorter"},
      {RangeReply("2-3/4", "23"), "shorter"},
      {RangeReply("0-2/9", "012"), "requested range"},
      {RangeReply("2-4/9", "2345"), "requested range"},
      {HttpReply(200, "012"), "requested range"},
      {{"HTTP/1.1 206 X\r\nContent-Length: 3\r\n\r\n2", true}, "partial message"},
      {{"HTTP/1.1 200 X\r\nContent-Length: 999999999\r\n\r\n"}, "body limit"},
      {{"SSH-2.0\r\n\r\n"}, "invalid HTTP"},
  };
  for (const auto& [reply, cause] : cases) EXPECT_THAT(GetWith(reply), IsUnavailableBecause(cause));
  server_.Add({ErrorReply(404, "NoSuchBucket")});
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("bucket does not exist"));
}

TEST_F(S3StoreTest, AServersTextIsShortEscapedAndWithoutSecrets) {
  environment_["AWS_SESSION_TOKEN"] = "the-token";
  Open();
  const std::string message =
      MessageIn(GetWith(ErrorReply(400, "X", "the-token the-secret\n" + std::string(9999, 'x'))));
  EXPECT_THAT(message, HasSubstr("X: [hidden] [hidden]\\nxxx"));
  EXPECT_LT(message.size(), 300U);
  EXPECT_THAT(server_.Requests()[0], HasSubstr("x-amz-security-token: the-token\r\n"));
  environment_["AWS_SESSION_TOKEN"] = "the-token\r\nX: y";
  Open();
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("line break"));
}

TEST_F(S3StoreTest, TransientFailuresAreRetriedThreeTimes) {
  server_.Add({HttpReply(500), ErrorReply(503, "SlowDown"), ErrorReply(400, "RequestTimeout"),
               HttpReply(200)});
  EXPECT_THAT(Put("k", "abc"), IsOk());
  EXPECT_THAT(server_.Requests(), AllOf(::testing::SizeIs(4), Each(::testing::EndsWith("abc"))));
  server_.Add(std::vector(4, HttpReply(503)));
  EXPECT_THAT(Put("k", "abc"), IsUnavailableBecause("HTTP 503"));
}

TEST_F(S3StoreTest, OnlyAKeptConnectionIsReplacedWhenItCloses) {
  server_.Add(
      {HttpReply(200), {.closes = true}, HttpReply(200), {.closes = true}, {.closes = true}});
  EXPECT_THAT(Put("k", "1"), IsOk());
  EXPECT_THAT(Put("k", "2"), IsOk());
  EXPECT_THAT(Put("k", "3"), IsUnavailableBecause("the connection was closed"));
  EXPECT_EQ(server_.connections(), 3);
}

TEST_F(S3StoreTest, AnUnrequestedResponseIsNotTakenForTheNextOne) {
  server_.Add({{HttpReply(200).bytes + HttpReply(200).bytes}, ErrorReply(403, "AccessDenied")});
  EXPECT_THAT(Put("k", "1"), IsOk());
  EXPECT_THAT(Put("k", "2"), IsUnavailableBecause("denied"));
}

TEST_F(S3StoreTest, AResponseDuringAnUploadEndsIt) {
  for (const auto& [reply, cause] :
       {std::pair(ErrorReply(403, "AccessDenied"), "denied"),
        std::pair(HttpReply(200), "before the request was complete")}) {
    ScriptedServer server;
    server.Add({{.bytes = reply.bytes, .skips_body = true}});
    settings_["s3.endpoint.url"] = server.url();
    Open();
    EXPECT_THAT(Put("k", std::string(48 << 20, 'x')), IsUnavailableBecause(cause));
  }
}

TEST_F(S3StoreTest, PutReturnsTheErrorOfItsBodyFromEitherPass) {
  for (const int failing_read : {1, 3}) {
    PiecesBody body({"a", "b"}, failing_read);
    EXPECT_EQ(store_->Put("k", body), PiecesBody::Failure());
  }
  EXPECT_THAT(server_.Requests(), IsEmpty());
}

TEST_F(S3StoreTest, AListingContinuesAfterEmptyPages) {
  server_.Add({ListReply({}, true, "t+1"), ListReply({"p/a", "p/b", "p/c"})});
  EXPECT_THAT(Keys("", "", 2), ElementsAre("a", "b", "..."));
  EXPECT_THAT(server_.Requests()[1], HasSubstr("?continuation-token=t%2B1&"));
  server_.Add({ListReply({}, true, "same"), ListReply({}, true, "same")});
  EXPECT_THAT(store_->List("", "", 2), IsUnavailableBecause("no progress"));
}

TEST_F(S3StoreTest, AListingAfterAllKeysOfItsPrefixNeedsNoRequest) {
  server_.Add({ListReply({"p/c"})});
  EXPECT_THAT(Keys("a", "b"), IsEmpty());
  EXPECT_THAT(server_.Requests(), IsEmpty());
}

TEST_F(S3StoreTest, AnInvalidListingIsNoEmptyOne) {
  const std::pair<ScriptedReply, const char*> cases[] = {
      {HttpReply(200), "not valid XML"},
      {HttpReply(200, "<ListBucketResult><IsTruncated>false</IsTruncated>"), "not valid XML"},
      {HttpReply(200, "<ListAllMyBucketsResult/>"), "not a ListBucketResult"},
      {HttpReply(200,
                 "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>p/a3</Key>"
                 "</Contents></ListBucketResult>"),
       "lacks its key or its size"},
      {ListReply({"p/a3", "p/a2"}), "do not ascend"},
      {ListReply({"p/a1"}), "do not ascend"},
      {ListReply({"p/b"}), "lacks the requested prefix"},
      {ListReply({}, true), "no progress"},
      {ErrorReply(404, "NoSuchKey"), "HTTP 404"},
  };
  for (const auto& [reply, cause] : cases) {
    server_.Add({reply});
    EXPECT_THAT(store_->List("a", "a1", 9), IsUnavailableBecause(cause));
  }
}

TEST_F(S3StoreTest, ASilentServerTimesOut) {
  settings_["request.timeout.ms"] = "50";
  Open();
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("timed out"));
}

TEST_F(S3StoreTest, ATricklingServerTimesOut) {
  server_.Add({{.bytes = "HTTP/1.1 200 X\r\nContent-Length: 999999\r\n\r\n", .trickles = true}});
  http_client::Client client(
      {.host = ScriptedServer::kHost, .port = server_.port(), .authority = "h"});
  EXPECT_TRUE(absl::IsDeadlineExceeded(client.Send({.timeout = Millis(200)}).status()));
}

TEST_F(S3StoreTest, CancelEndsRunningAndLaterCalls) {
  server_.Add({{.skips_body = true}});
  auto put = std::async(std::launch::async, [&] { return Put("k", std::string(48 << 20, 'x')); });
  server_.Requests(1);
  // The server accepts no more, so these wait for a response or, beyond its backlog, to connect.
  std::vector<std::future<absl::Status>> deletions;
  for (int i = 0; i < 16; ++i) {
    deletions.push_back(std::async(std::launch::async, [&] { return store_->Delete("k"); }));
  }
  EXPECT_EQ(put.wait_for(Millis(100)), std::future_status::timeout);
  store_->Cancel();
  EXPECT_THAT(put.get(), IsUnavailableBecause("cancelled"));
  for (auto& deletion : deletions) EXPECT_THAT(deletion.get(), IsUnavailableBecause("cancelled"));
  EXPECT_THAT(store_->List("", "", 1), IsUnavailableBecause("cancelled"));
}

TEST_F(S3StoreTest, TlsChecksTheAuthorityAndTheHost) {
  const tls::Authority authority = tls::Authority::Create({.common_name = "CA"}).value();
  const auto context_for = [&](const char* name) {
    const tls::KeyMaterial keys = authority.Issue({.common_name = "s3", .names = {name}}).value();
    return tls::ContextSource::Open(tls::Role::kServer, tls::InlineSettings(keys))
        .value()
        ->current();
  };
  ScriptedServer server(context_for(ScriptedServer::kHost));
  ScriptedServer other(context_for("other.invalid"));
  settings_["s3.endpoint.url"] = server.url();
  Open();
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("certificate"));
  environment_["AWS_CA_BUNDLE"] = folder_.path() + "/ca.pem";
  EXPECT_THAT(OpenObjectStore(settings_, environment_), FailsWith(Errc::kInvalidConfig));
  WriteFile("ca.pem", authority.certificate_pem());
  Open();
  std::string large;
  for (int i = 0; large.size() < (8 << 20); ++i) large += fmt::format("{:4096}", i);
  server.Add({HttpReply(200), RangeReply(fmt::format("0-{}/*", large.size() - 1), large)});
  ASSERT_THAT(Put("k", large), IsOk());
  EXPECT_TRUE(server.Requests().at(0).ends_with(large));
  EXPECT_TRUE(store_->Get("k", 0, large.size()).value().view() == large);
  EXPECT_EQ(server.connections(), 2);
  settings_["s3.endpoint.url"] = other.url();
  Open();
  EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause("other.invalid"));
  EXPECT_THAT(other.Requests(), IsEmpty());
}

TEST_F(S3StoreTest, AWebIdentityTokenIsExchangedOnce) {
  ScriptedServer sts;
  environment_ = {{"AWS_ROLE_ARN", "arn:role/r"},
                  {"AWS_WEB_IDENTITY_TOKEN_FILE", WriteFile("token", "the-jwt\n")},
                  {"AWS_ENDPOINT_URL_STS", sts.url()}};
  sts.Add({ErrorReply(400, "InvalidIdentityToken", "the-jwt"), HttpReply(200, "<R/>"),
           HttpReply(
               200,
               "<R><Credentials><AccessKeyId>lent</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
               "<SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00.5Z</Expiration>"
               "</Credentials></R>")});
  for (const char* cause :
       {"token is not valid (HTTP 400, 'InvalidIdentityToken: [hidden]')", "no credentials"}) {
    Open();
    EXPECT_THAT(store_->Delete("k"), IsUnavailableBecause(cause));
  }
  Open();
  server_.Add({HttpReply(200), HttpReply(200)});
  EXPECT_THAT(store_->Delete("k"), IsOk());
  EXPECT_THAT(store_->Delete("k"), IsOk());
  ASSERT_EQ(sts.Requests().size(), 3U);
  EXPECT_THAT(sts.Requests()[2],
              ::testing::EndsWith(
                  "&RoleArn=arn%3Arole%2Fr&RoleSessionName=garam&WebIdentityToken=the-jwt"));
  EXPECT_THAT(server_.Requests()[1],
              AllOf(HasSubstr("Credential=lent/"), HasSubstr("token: t\r\n")));
}

TEST_F(S3StoreTest, AUrlTakesEverythingElseFromTheProfile) {
  const std::string profile =
      "[default]\naws_access_key_id=filed\naws_secret_access_key=s\nregion=r\nendpoint_url=";
  store_ = OpenObjectStoreAt("s3://b2/x",
                             {{"AWS_CONFIG_FILE", WriteFile("config", profile + server_.url())}})
               .value();
  server_.Add({HttpReply(200)});
  EXPECT_THAT(store_->Delete("k"), IsOk());
  EXPECT_THAT(server_.Requests()[0],
              AllOf(StartsWith("DELETE /b2/x/k "), HasSubstr("=filed/"), HasSubstr("/r/s3/")));
}

}  // namespace
}  // namespace garam::storage
