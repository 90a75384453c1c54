// The HTTP server with an HttpApplication.
#include "broker/http/http_application.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "absl/strings/str_cat.h"
#include "broker/http/http_server.h"
#include "tests/unit/broker/http/http_client.h"
#include "tests/unit/broker/http/http_test_security.h"

namespace garam {
namespace {

using testing::EndsWith;
using testing::StartsWith;

constexpr size_t kHeldRequests = 8;

// Describes each request. It never responds to /app/hold.
class EchoApplication final : public HttpApplication {
 public:
  bool Serves(std::string_view path) const override { return path.starts_with("/app/"); }
  std::optional<HttpResponse> RespondWithoutLogin(const HttpMessage& message) const override {
    if (message.path != "/app/open") return std::nullopt;
    return HttpResponse{.headers = {{"Cache-Control", "no-cache"}}};
  }
  void Handle(HttpMessage message, HttpAdmission admission, HttpDone done) override {
    if (message.path == "/app/hold") {
      if (++held_ == kHeldRequests) all_held.set_value();
      return;
    }
    std::move(done)(
        {.body = absl::StrCat(admission.user, " ", admission.address, " ", message.method, " ",
                              message.query, " ", message.body.size())});
  }

  std::promise<void> all_held;

 private:
  size_t held_ = 0;
};

class HttpApplicationTest : public testing::Test {
 protected:
  HttpApplicationTest() {
    loop_.Start();
    server_.Mount(application_);
    EXPECT_TRUE(server_.Start().ok());
  }
  ~HttpApplicationTest() override {
    server_.Stop();
    loop_.Stop();
  }

  std::string Send(const std::string& start, size_t length, bool with_body = true) {
    return HttpClient(server_.port())
        .Raw(absl::StrCat(start, " HTTP/1.1\r\nConnection: close\r\nContent-Length: ", length,
                          "\r\n\r\n", std::string(with_body ? length : 0, 'x')));
  }

  EchoApplication application_;
  ShardLoop loop_{"http"};
  HttpTestSecurity security_;
  HttpServer server_{loop_, HostPort{"127.0.0.1", 0}, security_.Get()};
};

TEST_F(HttpApplicationTest, ReceivesTheCallerTheQueryAndTheBody) {
  EXPECT_THAT(Send("PATCH /app/x?a=1&b", HttpApplication::kBodyBytesMax),
              EndsWith("ANONYMOUS 127.0.0.1 PATCH a=1&b 4194304"));
}

TEST_F(HttpApplicationTest, MayReplaceCacheControl) {
  const std::string response = Send("GET /app/open", 0);
  EXPECT_THAT(response, testing::HasSubstr("Cache-Control: no-cache"));
  EXPECT_THAT(response, testing::Not(testing::HasSubstr("no-store")));
}

TEST_F(HttpApplicationTest, ALargeBodyIsRejectedBeforeItArrives) {
  EXPECT_THAT(Send("POST /app/x", HttpApplication::kBodyBytesMax + 1, false),
              StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(Send("POST /other", HttpConnection::kSmallBodyBytesMax + 1, false),
              StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpApplicationTest, AChunkedBodyHasTheSameLimit) {
  EXPECT_THAT(HttpClient(server_.port())
                  .Raw("POST /other HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1001\r\n" +
                       std::string(0x1001, 'x') + "\r\n0\r\n\r\n"),
              testing::IsEmpty());
}

TEST_F(HttpApplicationTest, OnlyAFewLargeBodiesAreInMemory) {
  constexpr size_t kLarge = HttpConnection::kSmallBodyBytesMax + 1;
  for (size_t i = 0; i <= kHeldRequests; ++i) {
    EXPECT_THAT(Send("POST /app/x", kLarge), StartsWith("HTTP/1.1 200 "));
  }
  std::vector<std::future<std::string>> held;
  held.reserve(kHeldRequests);
  for (size_t i = 0; i < kHeldRequests; ++i) {
    held.push_back(std::async(std::launch::async, [&] { return Send("POST /app/hold", kLarge); }));
  }
  application_.all_held.get_future().wait();
  EXPECT_THAT(Send("POST /app/x", kLarge, false), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(Send("POST /app/x", 10), StartsWith("HTTP/1.1 200 "));
  server_.Stop();
}

}  // namespace
}  // namespace garam
