// SASL logins, and the limits on connections that have not logged in.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "common/testing/scraped_page.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"
#include "tests/unit/broker/gateway/gateway_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::HasSubstr;

std::string PlainToken(const std::string& user, const std::string& password) {
  return '\0' + user + '\0' + password;
}

std::string FrameLength(size_t length) {
  std::string bytes(4, '\0');
  StoreBigEndian<int32_t>(bytes.data(), static_cast<int32_t>(length));
  return bytes;
}

std::string HandshakeBytes(std::string_view mechanism = "PLAIN", int16_t version = 1) {
  return Encoded(kafka::SaslHandshakeRequest{mechanism}, version, 1);
}

std::string AuthenticateBytes(const std::string& user, const std::string& password) {
  return Encoded(kafka::SaslAuthenticateRequest{Bytes::Copy(PlainToken(user, password))}, 1, 2);
}

template <class Response>
Response ReadResponse(Client& client) {
  const std::string frame = client.ReadFrame();
  kafka::Reader reader(
      Bytes::Copy(std::string_view(frame).substr(std::min<size_t>(4, frame.size()))));
  absl::StatusOr<Response> response = Response::Decode(reader, 1);
  EXPECT_TRUE(response.ok()) << response.status();
  return response.value_or(Response());
}

ErrorCode Handshake(Client& client, std::string_view mechanism = "PLAIN", int16_t version = 1) {
  client.Write(HandshakeBytes(mechanism, version));
  return ReadResponse<kafka::SaslHandshakeResponse>(client).error_code;
}

kafka::SaslAuthenticateResponse LogIn(Client& client, const std::string& user = "alice",
                                      const std::string& password = "alice-secret") {
  EXPECT_EQ(Handshake(client), ErrorCode::kNone);
  client.Write(AuthenticateBytes(user, password));
  return ReadResponse<kafka::SaslAuthenticateResponse>(client);
}

bool IsServed(Client& client) {
  return client.Write(LatestBytes(9)) && client.ReadCorrelation() == 9;
}

class LoginTest : public GatewayFixture {
 protected:
  void SetUp() override {
    GatewayFixture::SetUp();
    listener().protocol = SecurityProtocol::kSaslPlaintext;
    listener().sasl.mechanisms = {sasl::Mechanism::kPlain, sasl::Mechanism::kScramSha256};
    listener().sasl.plain_users = {{"alice", "alice-secret"}, {"bob", "bob-secret"}};
    settings().failed_login_delay = Millis(1);
    settings().login_timeout = Millis(600'000);
  }
  SecuritySettings& settings() { return broker_->config_.security; }
  ListenerSecuritySettings& listener() { return settings().listeners["PLAINTEXT"]; }
  // Returns a client that the gateway has begun to serve.
  std::unique_ptr<Client> ConnectPending(const char* from = "127.0.0.1") {
    auto client = std::make_unique<Client>(gateway_->port(0), from);
    EXPECT_TRUE(client->Write(VersionsBytes(1)) && client->ReadCorrelation() == 1);
    return client;
  }
  // Client::ClosedByPeer is also true after its timeout, so this asks the gateway.
  void ExpectClosed(Client& client, size_t connections_left = 0) {
    EXPECT_TRUE(client.ClosedByPeer());
    const MonoTime deadline = clock_.Mono() + Millis(10'000);
    while (gateway_->connections() > connections_left && clock_.Mono() < deadline) {
      std::this_thread::yield();
    }
    EXPECT_EQ(gateway_->connections(), connections_left);
  }
};

INSTANTIATE_TEST_SUITE_P(Shards, LoginTest, ::testing::Values(1, 2));

TEST_P(LoginTest, ServesAClientAfterItsLogin) {
  Open();
  auto client = ConnectPending();
  const kafka::SaslAuthenticateResponse response = LogIn(*client);
  EXPECT_EQ(response.error_code, ErrorCode::kNone);
  EXPECT_EQ(response.session_lifetime_ms, 0);
  EXPECT_TRUE(IsServed(*client));
  EXPECT_THAT(ScrapedPage([this](MetricSink& sink) { security_->CollectMetrics(sink); }),
              HasSubstr(R"(garam_logins_total{listener="PLAINTEXT",result="success"} 1)"));
}

TEST_P(LoginTest, ClosesAConnectionThatSkipsTheLogin) {
  Open();
  auto client = Connect();
  client->Write(ProduceBytes(1, 1));
  ExpectClosed(*client);
  EXPECT_EQ(Appended(), 0U);
}

TEST_P(LoginTest, ARequestBehindASuccessfulLoginIsServed) {
  Open();
  auto client = Connect();
  client->Write(HandshakeBytes() + AuthenticateBytes("alice", "alice-secret") + ProduceBytes(3, 1));
  for (int32_t correlation = 1; correlation <= 3; ++correlation) {
    EXPECT_EQ(client->ReadCorrelation(), correlation);
  }
}

TEST_P(LoginTest, ARequestBehindAFailedLoginIsNotServed) {
  Open();
  auto client = Connect();
  client->Write(HandshakeBytes() + AuthenticateBytes("alice", "wrong") + ProduceBytes(3, 1));
  while (!client->ReadFrame().empty()) continue;
  ExpectClosed(*client);
  EXPECT_EQ(Appended(), 0U);
}

TEST_P(LoginTest, RespondsToAWrongPasswordAndCloses) {
  Open();
  auto client = Connect();
  const kafka::SaslAuthenticateResponse response = LogIn(*client, "alice", "wrong");
  EXPECT_EQ(response.error_code, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(response.error_message, "Authentication failed: Invalid username or password");
  ExpectClosed(*client);
}

TEST_P(LoginTest, ListsItsMechanismsForAnUnsupportedOne) {
  Open();
  auto client = Connect();
  client->Write(HandshakeBytes("GSSAPI"));
  const auto response = ReadResponse<kafka::SaslHandshakeResponse>(*client);
  EXPECT_EQ(response.error_code, ErrorCode::kUnsupportedSaslMechanism);
  EXPECT_THAT(response.mechanisms, ::testing::ElementsAre("PLAIN", "SCRAM-SHA-256"));
  ExpectClosed(*client);
}

TEST_P(LoginTest, TokensAreBareFramesAfterVersion0) {
  Open();
  auto client = Connect();
  ASSERT_EQ(Handshake(*client, "PLAIN", 0), ErrorCode::kNone);
  const std::string token = PlainToken("alice", "alice-secret");
  client->Write(FrameLength(token.size()) + token);
  EXPECT_EQ(client->Read(4), FrameLength(0));
  EXPECT_TRUE(IsServed(*client));
}

TEST_P(LoginTest, AHandshakeAfterTheLoginIsAnErrorIfTheSessionDoesNotExpire) {
  Open();
  auto client = Connect();
  LogIn(*client);
  EXPECT_EQ(Handshake(*client), ErrorCode::kIllegalSaslState);
  EXPECT_TRUE(IsServed(*client));
}

TEST_P(LoginTest, AnExpiredSessionMustBeRenewed) {
  listener().session_max[sasl::Mechanism::kPlain] = Millis(60'000);
  Open();
  auto client = Connect();
  EXPECT_EQ(LogIn(*client).session_lifetime_ms, 60'000);
  clock_.Skip(Millis(60'000));
  EXPECT_EQ(LogIn(*client).error_code, ErrorCode::kNone);
  EXPECT_TRUE(IsServed(*client));
  clock_.Skip(Millis(60'000));
  client->Write(ProduceBytes(1, 1));
  ExpectClosed(*client);
  EXPECT_EQ(Appended(), 0U);
}

TEST_P(LoginTest, ReauthenticationCannotChangeTheUser) {
  listener().session_max[sasl::Mechanism::kPlain] = Millis(60'000);
  Open();
  auto client = Connect();
  LogIn(*client);
  EXPECT_EQ(LogIn(*client, "bob", "bob-secret").error_code, ErrorCode::kSaslAuthenticationFailed);
  ExpectClosed(*client);
}

TEST_P(LoginTest, NoOtherRequestIsServedDuringReauthentication) {
  listener().session_max[sasl::Mechanism::kPlain] = Millis(60'000);
  Open();
  auto client = Connect();
  LogIn(*client);
  ASSERT_EQ(Handshake(*client), ErrorCode::kNone);
  client->Write(ProduceBytes(1, 1));
  ExpectClosed(*client);
  EXPECT_EQ(Appended(), 0U);
}

// CVE-2022-34917
TEST_P(LoginTest, RejectsALargeFrameBeforeTheLogin) {
  Open();
  auto client = Connect();
  client->Write(FrameLength(settings().login_frame_bytes_max + 1));
  ExpectClosed(*client);
}

TEST_P(LoginTest, ClosesAConnectionThatDoesNotLogInInTime) {
  settings().login_timeout = Millis(20);
  Open();
  auto client = Connect();
  ExpectClosed(*client);
}

TEST_P(LoginTest, ANewConnectionDisplacesTheOldestOneThatHasNotLoggedIn) {
  settings().pending_logins_max = GetParam();
  Open();
  auto logged_in = Connect();
  LogIn(*logged_in);
  ASSERT_TRUE(IsServed(*logged_in));
  std::vector<std::unique_ptr<Client>> pending;
  for (size_t i = 0; i <= GetParam(); ++i) pending.push_back(ConnectPending());
  ExpectClosed(*pending.front(), 1 + GetParam());
  EXPECT_EQ(LogIn(*pending.back()).error_code, ErrorCode::kNone);
  EXPECT_TRUE(IsServed(*logged_in));
}

TEST_P(LoginTest, ConnectionsFromOneAddressDoNotDisplaceThoseFromAnother) {
  settings().pending_logins_max = 4 * GetParam();
  Open();
  auto other = ConnectPending("127.0.0.2");
  std::vector<std::unique_ptr<Client>> flood;
  for (size_t i = 0; i < 8 * GetParam(); ++i) flood.push_back(ConnectPending());
  EXPECT_EQ(LogIn(*other).error_code, ErrorCode::kNone);
}

TEST_P(LoginTest, ConnectionsOfAFloodThatWouldBeDisplacedAreNeverSetUp) {
  constexpr size_t kLimit = 32;
  settings().pending_logins_max = kLimit;
  Open();
  std::vector<std::unique_ptr<Client>> flood;
  for (size_t i = 0; i < kLimit; ++i) flood.push_back(ConnectPending());
  std::unique_ptr<Client> other;
  loops_[0]->RunAndWait([&] {  // The listener accepts nothing until this returns.
    for (size_t i = 0; i < 3 * kLimit; ++i) flood.push_back(Connect());
    other = std::make_unique<Client>(gateway_->port(0), "127.0.0.2");
  });
  ASSERT_TRUE(flood.back()->Write(VersionsBytes(1)) && flood.back()->ReadCorrelation() == 1);
  EXPECT_THAT(ScrapedPage([this](MetricSink& sink) { gateway_->CollectMetrics(sink); }),
              HasSubstr(fmt::format("garam_kafka_connections_opened_total {}\n", 2 * kLimit + 1)));
  EXPECT_TRUE(flood[kLimit]->HasAnswer() && flood[kLimit]->ClosedByPeer());
  EXPECT_EQ(LogIn(*flood.back()).error_code, ErrorCode::kNone);
  EXPECT_EQ(LogIn(*other).error_code, ErrorCode::kNone);
}

// CVE-2022-34917
TEST_P(LoginTest, UnfinishedFramesDoNotKeepOtherClientsFromLoggingIn) {
  constexpr size_t kClients = 100;
  Open();
  const size_t bytes = settings().login_frame_bytes_max;
  std::vector<std::unique_ptr<Client>> large;
  for (size_t i = 0; i < kClients; ++i) {
    large.push_back(ConnectPending());
    large.back()->Write(FrameLength(bytes) + std::string(bytes - 1, 'x'));
  }
  auto client = Connect();
  EXPECT_EQ(LogIn(*client).error_code, ErrorCode::kNone);
  EXPECT_LT(gateway_->connections(), kClients / 2);
}

TEST_P(LoginTest, AListenerWithoutSaslRejectsTheHandshakeAndStaysOpen) {
  listener().protocol = SecurityProtocol::kPlaintext;
  Open();
  auto client = Connect();
  EXPECT_EQ(Handshake(*client), ErrorCode::kIllegalSaslState);
  EXPECT_TRUE(IsServed(*client));
}

}  // namespace
}  // namespace garam
