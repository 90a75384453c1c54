#include "broker/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "common/status.h"
#include "tests/unit/broker/http/http_client.h"
#include "tests/unit/broker/http/http_test_security.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() {
    loop_.Start();
    server_.Route("/hello", HttpRule::kAnybody,
                  [](const HttpCall&, HttpDone done) { std::move(done)({.body = "hello"}); });
    server_.Route("/later", HttpRule::kAnybody,
                  [this](const HttpCall&, HttpDone done) { later_.set_value(std::move(done)); });
    EXPECT_TRUE(server_.Start().ok());
  }
  ~HttpServerTest() override {
    server_.Stop();
    loop_.Stop();
  }

  std::promise<HttpDone> later_;
  ShardLoop loop_{"http"};
  HttpTestSecurity security_;
  HttpServer server_{loop_, HostPort{"127.0.0.1", 0}, security_.Get()};
};

TEST_F(HttpServerTest, AKnownPathIsAnswered) {
  const HttpAnswer answer = HttpClient(server_.port()).Get("/hello");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(answer.body, "hello");
  EXPECT_EQ(answer.content_type, "text/plain; charset=utf-8");
}

TEST_F(HttpServerTest, AQueryDoesNotChangeThePath) {
  EXPECT_EQ(HttpClient(server_.port()).Get("/hello?x=1").status, 200u);
}

TEST_F(HttpServerTest, AnUnknownPathIsNotFound) {
  EXPECT_EQ(HttpClient(server_.port()).Get("/other").status, 404u);
}

TEST_F(HttpServerTest, AHeadRequestGetsNoBody) {
  const HttpAnswer answer =
      HttpClient(server_.port()).Get("/hello", boost::beast::http::verb::head);
  EXPECT_EQ(answer.status, 200u);
  EXPECT_THAT(answer.body, IsEmpty());
}

TEST_F(HttpServerTest, OtherMethodsAreRefused) {
  EXPECT_EQ(HttpClient(server_.port()).Get("/hello", boost::beast::http::verb::delete_).status,
            405u);
}

TEST_F(HttpServerTest, SeveralRequestsShareAConnection) {
  HttpClient client(server_.port());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client.Get("/hello").body, "hello");
}

TEST_F(HttpServerTest, GarbageIsRefusedAndClosesOnlyItsConnection) {
  EXPECT_THAT(HttpClient(server_.port()).Raw("\x01\x02 garbage\r\n\r\n"),
              testing::StartsWith("HTTP/1.1 400 "));
  EXPECT_EQ(HttpClient(server_.port()).Get("/hello").status, 200u);
}

TEST_F(HttpServerTest, AHeaderWithoutEndIsRefused) {
  EXPECT_THAT(HttpClient(server_.port())
                  .Raw("GET /hello HTTP/1.1\r\nX: " + std::string(100'000, 'x') + "\r\n\r\n"),
              IsEmpty());
}

TEST_F(HttpServerTest, PipelinedRequestsWithBodiesAreAnsweredInOrder) {
  const std::string answers =
      HttpClient(server_.port())
          .Raw(
              "POST /hello HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc"
              "POST /other HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"
              "GET /hello HTTP/1.1\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answers, testing::StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(answers, HasSubstr("not found\nHTTP/1.1 200 "));
}

TEST_F(HttpServerTest, AConnectionWithoutARequestEndsAtTheLoginTimeout) {
  HttpTestSecurity hasty;
  hasty.settings.login_timeout = Millis(1);
  HttpServer server(loop_, HostPort{"127.0.0.1", 0}, hasty.Get());
  ASSERT_TRUE(server.Start().ok());
  EXPECT_THAT(HttpClient(server.port()).Raw("GET /"), IsEmpty());
}

TEST_F(HttpServerTest, SilentConnectionsMakeRoom) {
  std::vector<std::unique_ptr<HttpClient>> silent;
  for (int i = 0; i < 200; ++i) silent.push_back(std::make_unique<HttpClient>(server_.port()));
  EXPECT_EQ(HttpClient(server_.port()).Get("/hello").status, 200u);
  EXPECT_EQ(silent.back()->Get("/hello").status, 200u) << "the oldest went";
  EXPECT_THAT(silent.front()->Raw("GET /hello HTTP/1.1\r\n\r\n"), IsEmpty());
}

TEST_F(HttpServerTest, APageOfAnotherSiteMayNotPost) {
  const std::string answer =
      HttpClient(server_.port())
          .Raw(
              "POST /hello HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.example\r\n"
              "Content-Length: 0\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, testing::StartsWith("HTTP/1.1 403 "));
}

TEST_F(HttpServerTest, StoppingClosesOpenConnections) {
  HttpClient client(server_.port());
  client.Get("/hello");
  server_.Stop();
  EXPECT_THAT(client.Raw("GET /hello HTTP/1.1\r\n\r\n"), IsEmpty());
}

TEST_F(HttpServerTest, AHandlerMayAnswerLaterFromAnyThread) {
  auto answer = std::async(std::launch::async,
                           [this] { return HttpClient(server_.port()).Get("/later").body; });
  HttpDone done = later_.get_future().get();
  EXPECT_EQ(HttpClient(server_.port()).Get("/hello").body, "hello") << "others do not wait";
  std::move(done)({.body = "at last"});
  EXPECT_EQ(answer.get(), "at last");
}

TEST_F(HttpServerTest, AHandlerThatDoesNotAnswerInTimeIsNotWaitedFor) {
  HttpServer impatient(loop_, HostPort{"127.0.0.1", 0}, security_.Get(), Millis(1));
  HttpDone kept;
  impatient.Route("/", HttpRule::kAnybody,
                  [&kept](const HttpCall&, HttpDone done) { kept = std::move(done); });
  ASSERT_TRUE(impatient.Start().ok());
  HttpClient client(impatient.port());
  EXPECT_EQ(client.Get("/").status, 504u);
  std::move(kept)({.body = "too late"});
  EXPECT_EQ(client.Get("/other").status, 404u);
}

TEST_F(HttpServerTest, StoppingEndsAWaitForAnAnswer) {
  auto answer = std::async(std::launch::async, [this] {
    return HttpClient(server_.port()).Raw("GET /later HTTP/1.1\r\n\r\n");
  });
  HttpDone done = later_.get_future().get();
  server_.Stop();
  EXPECT_THAT(answer.get(), IsEmpty());
  std::move(done)({.body = "too late"});
}

TEST_F(HttpServerTest, AnAddressInUseIsSaidInOneLine) {
  HttpServer second(loop_, HostPort{"127.0.0.1", server_.port()}, security_.Get());
  const absl::Status status = second.Start();
  EXPECT_EQ(ErrcOf(status), Errc::kInvalidConfig);
  EXPECT_THAT(std::string(status.message()), HasSubstr("garam.http.listener 127.0.0.1:"));
}

}  // namespace
}  // namespace garam
