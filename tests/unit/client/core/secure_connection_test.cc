#include "client/core/secure_connection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/core/client.h"
#include "client/core/settings.h"
#include "common/testing/status_matchers.h"
#include "security/sasl/token_sources.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

using testing::HasSubstr;
using testing::Not;

class SecureConnectionTest : public testing::Test {
 protected:
  void Configure(const std::string& protocol, const std::string& password = "secret") {
    const Properties properties = {
        {"bootstrap.servers", "b1:9092,b2:9092"},
        {"security.protocol", protocol},
        {"sasl.mechanism", "PLAIN"},
        {"sasl.jaas.config",
         "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" "
         "password=\"" +
             password + "\";"}};
    client_ = std::make_unique<Client>(SettingsOf(properties, network_).value(), network_,
                                       [](std::string_view) {});
  }

  absl::Status Ask() { return client_->Metadata(nullptr).status(); }

  // Expects that the client fails without a retry, and returns its message.
  std::string Refusal() {
    const Time before = network_.now;
    const absl::Status status = Ask();
    EXPECT_TRUE(IsAuthenticationError(status)) << status;
    EXPECT_TRUE(network_.now == before);
    return std::string(status.message());
  }

  FakeNetwork network_{2};
  std::unique_ptr<Client> client_;
};

TEST_F(SecureConnectionTest, LogsInOnceForASessionThatDoesNotExpire) {
  network_.has_tls = true;
  network_.mechanisms = {"PLAIN"};
  Configure("SASL_SSL");
  EXPECT_THAT(Ask(), IsOk());
  network_.now += std::chrono::hours(1000);
  EXPECT_THAT(Ask(), IsOk());
  EXPECT_EQ(network_.logins, 1);
}

TEST_F(SecureConnectionTest, LogsInAgainOnTheSameConnectionBeforeTheSessionEnds) {
  network_.mechanisms = {"PLAIN"};
  network_.session_lifetime_ms = 1000;
  Configure("SASL_PLAINTEXT");
  for (const int pause_ms : {0, 500, 400, 5000}) {
    network_.now += milliseconds(pause_ms);
    EXPECT_THAT(Ask(), IsOk());
  }
  EXPECT_EQ(network_.logins, 3);
  EXPECT_EQ(network_.connected.size(), 1u);
}

TEST_F(SecureConnectionTest, ReconnectsInsteadOfReauthenticatingTwiceInASecond) {
  network_.has_tls = true;
  network_.mechanisms = {"PLAIN"};
  network_.session_lifetime_ms = 500;
  Configure("SASL_SSL");
  for (int call = 0; call < 5; ++call, network_.now += milliseconds(450)) {
    EXPECT_THAT(Ask(), IsOk());
  }
  EXPECT_EQ(network_.logins, 5);
  EXPECT_EQ(network_.connected.size(), 3u);
}

TEST_F(SecureConnectionTest, AnOutageOfTheTokenSourceIsRetriedAndNamed) {
  struct UnavailableTokens final : sasl::TokenSource {
    absl::StatusOr<sasl::BearerToken> Obtain(int64_t /*now_ms*/) override {
      ++requests;
      return sasl::AsTokenOutage(absl::UnavailableError("HTTP status 503"));
    }
    int requests = 0;
  };
  const auto tokens = std::make_shared<UnavailableTokens>();
  ClientSettings settings{.bootstrap = {{"b1", 9092}}};
  settings.security.login =
      sasl::ClientSettings{.mechanism = sasl::Mechanism::kOAuthBearer, .tokens = tokens};
  client_ = std::make_unique<Client>(settings, network_, [](std::string_view) {});
  const absl::Status status = Ask();
  EXPECT_EQ(CodeOf(status), kafka::ErrorCode::kNetworkException);
  EXPECT_EQ(status.message(), "HTTP status 503");
  EXPECT_GT(tokens->requests, 1);
}

TEST_F(SecureConnectionTest, AWrongPasswordIsTriedOnceAndNotShown) {
  network_.mechanisms = {"PLAIN"};
  Configure("SASL_PLAINTEXT", "hunter2");
  const std::string message = Refusal();
  EXPECT_THAT(message, HasSubstr("Invalid username or password. Check the username and password"));
  EXPECT_THAT(message, Not(HasSubstr("hunter2")));
  EXPECT_EQ(network_.logins, 1);
}

TEST_F(SecureConnectionTest, ARejectedLoginIsReportedAlthoughAnotherBrokerIsDown) {
  network_.mechanisms = {"PLAIN"};
  network_.down = {"b1"};
  Configure("SASL_PLAINTEXT", "wrong");
  EXPECT_THAT(Refusal(), HasSubstr("b2:9092"));
}

TEST_F(SecureConnectionTest, AMissingLoginNamesTheMechanisms) {
  network_.has_tls = true;
  network_.mechanisms = {"PLAIN", "SCRAM-SHA-512"};
  Configure("SSL");
  EXPECT_THAT(Refusal(),
              HasSubstr("security.protocol=SASL_SSL, sasl.mechanism=PLAIN or SCRAM-SHA-512"));
}

TEST_F(SecureConnectionTest, AnotherMechanismNamesTheEnabledOnes) {
  network_.mechanisms = {"SCRAM-SHA-256"};
  Configure("SASL_PLAINTEXT");
  EXPECT_THAT(Refusal(), HasSubstr("enabled mechanisms are [SCRAM-SHA-256]"));
}

TEST_F(SecureConnectionTest, AListenerWithoutSaslGetsNoPassword) {
  Configure("SASL_PLAINTEXT");
  EXPECT_THAT(Refusal(), HasSubstr("does not use SASL. Set security.protocol=PLAINTEXT"));
  EXPECT_EQ(network_.logins, 0);
}

TEST_F(SecureConnectionTest, APlaintextClientRecognizesATlsListener) {
  network_.has_tls = true;
  Configure("PLAINTEXT");
  EXPECT_THAT(Refusal(), HasSubstr("b1:9092 speaks TLS"));
}

TEST_F(SecureConnectionTest, ATlsClientRecognizesAPlaintextListenerAndSendsNoPassword) {
  network_.mechanisms = {"PLAIN"};
  Configure("SASL_SSL");
  EXPECT_THAT(Refusal(), HasSubstr("set security.protocol=SASL_PLAINTEXT"));
  EXPECT_EQ(network_.logins, 0);
  EXPECT_THAT(ExceptionName(Ask()), HasSubstr("SslAuthenticationException"));
}

}  // namespace
}  // namespace garam::client
