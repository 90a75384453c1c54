#include "security/sasl/http_client.h"

#include "tests/unit/security/sasl/mock_provider.h"
#include "tests/unit/security/sasl/sasl_fixture.h"

namespace garam::sasl {
namespace {

absl::StatusOr<ProviderResponse> AskMock(std::optional<std::string> response,
                                         Duration timeout = Millis(600'000)) {
  MockProvider provider;
  provider.RespondRaw(std::move(response));
  return AskProvider({.url = ParseUrl(provider.url("/")).value(), .timeout = timeout});
}

TEST(ProviderHttpTest, ReadsEachFramingOfABody) {
  const std::string body(100'000, 'x');
  for (const std::string& rest : {"Content-Length: 100000\r\n\r\n" + body, "\r\n" + body,
                                  "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n1869f\r\n" +
                                      body.substr(1) + "\r\n0\r\n\r\n"}) {
    const auto response = AskMock("HTTP/1.1 200 OK\r\n" + rest);
    ASSERT_THAT(response, IsOk());
    EXPECT_EQ(response->status, 200);
    EXPECT_TRUE(response->body == body);
  }
}

TEST(ProviderHttpTest, RefusesResponsesThatAreTruncatedOrTooLarge) {
  const std::string large(2 * kProviderResponseBytesMax, 'a');
  const std::string chunked = "Transfer-Encoding: chunked\r\n\r\n";
  for (const std::string& rest : std::vector<std::string>{
           "Content-Length: 9\r\n\r\nshort", "Content-Length: 999999999999999\r\n\r\nx",
           "\r\n" + large, "X: " + large, chunked + "1;" + large, chunked + "ffffffffff\r\nx"}) {
    EXPECT_THAT(AskMock("HTTP/1.1 200 OK\r\n" + rest), FailsSaying("invalid HTTP response"))
        << rest.substr(0, 50);
  }
}

TEST(ProviderHttpTest, ASilentProviderTimesOut) {
  EXPECT_THAT(AskMock(std::nullopt, Millis(50)), FailsSaying("timed out"));
}

TEST(ProviderHttpTest, DoesNotFollowARedirect) {
  EXPECT_EQ(AskMock("HTTP/1.1 302 Found\r\nLocation: /other\r\n\r\n").value().status, 302);
}

TEST(ProviderUrlTest, ParsesHostsPortsAndFiles) {
  const auto parts = [](std::string_view text) {
    const Url url = ParseUrl(text).value();
    return fmt::format("{} {} {}", url.host, url.port, url.target);
  };
  EXPECT_EQ(parts("https://idp.invalid"), "idp.invalid 443 /");
  EXPECT_EQ(parts("http://idp.invalid:8080/a?b#c"), "idp.invalid 8080 /a?b");
  EXPECT_EQ(parts("http://[2001:db8::1]?a"), "2001:db8::1 80 /?a");
  EXPECT_EQ(parts("http://[2001:db8::1]:81/"), "2001:db8::1 81 /");
  EXPECT_EQ(parts("file:///etc/keys.json"), " 0 /etc/keys.json");
  for (const char* text : {"", "ftp://a/", "/keys.json", "file:", "http://", "http://a:0/",
                           "http://a:65536/", "http://u:p@a/", "http://a/b\r\nX: y"}) {
    EXPECT_THAT(ParseUrl(text), FailsWith(Errc::kInvalidConfig)) << text;
  }
}

}  // namespace
}  // namespace garam::sasl
