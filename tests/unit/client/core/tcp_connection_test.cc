#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "client/core/errors.h"
#include "client/core/secure_connection.h"
#include "client/core/tcp_connection.h"
#include "common/endian.h"
#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "security/tls/authority.h"
#include "security/tls/socket_stream.h"
#include "tests/unit/client/core/loopback_listener.h"

namespace garam::client {
namespace {

using testing::HasSubstr;

// Reads `bytes` bytes and sends them back.
absl::Status EchoOverTls(tls::SocketStream& stream, size_t bytes, Time deadline) {
  RETURN_IF_ERROR(stream.FinishHandshake(deadline));
  std::string data(bytes, '\0');
  for (std::span<char> rest(data); !rest.empty();) {
    ASSIGN_OR_RETURN(const size_t count, stream.ReadSome(rest, deadline));
    rest = rest.subspan(count);
  }
  return stream.WriteAll(data, deadline);
}

class TlsClientTest : public testing::Test {
 protected:
  // Sends a frame with `body` to an echo server whose certificate has `name`.
  absl::StatusOr<Bytes> Echo(const std::string& name, Properties properties,
                             const std::string& body = "body") {
    tls::Settings settings =
        tls::InlineSettings(authority_.Issue({.common_name = "broker", .names = {name}}).value());
    settings.client_auth = client_auth_;
    const auto context = tls::ContextSource::Open(tls::Role::kServer, settings).value()->current();
    properties.emplace("security.protocol", "SSL");
    properties.emplace("ssl.truststore.type", "PEM");
    properties.emplace("ssl.truststore.certificates", authority_.certificate_pem());
    ASSIGN_OR_RETURN(const Security security, SecurityOf(properties, ""));
    std::string frame = "size" + body;
    StoreBigEndian<int32_t>(frame.data(), static_cast<int32_t>(body.size()));
    const Time deadline = TcpNetwork().Now() + std::chrono::minutes(1);
    const std::jthread server([&] {
      tls::SocketStream stream(listener_.Accept());
      stream.StartTls(context, "");
      // Some tests make the handshake fail, and check the client's error.
      EchoOverTls(stream, frame.size(), deadline).IgnoreError();
    });
    const Endpoint peer{"127.0.0.1", listener_.port()};
    ASSIGN_OR_RETURN(const auto connection,
                     ConnectSecurely(TcpNetwork(), peer, security, deadline));
    return connection->Call({Bytes::Copy(frame)}, deadline);
  }

  const tls::Authority authority_ = tls::Authority::Create({.common_name = "CA"}).value();
  const LoopbackListener listener_{};
  tls::ClientAuth client_auth_ = tls::ClientAuth::kNone;
};

TEST_F(TlsClientTest, CarriesAFrameThatIsLargerThanTheSocketBuffers) {
  std::string body(8 << 20, '\0');
  for (size_t i = 0; i < body.size(); ++i) body[i] = static_cast<char>(i % 251);
  const absl::StatusOr<Bytes> response = Echo("127.0.0.1", {}, body);
  ASSERT_THAT(response.status(), IsOk());
  EXPECT_TRUE(response->view() == body);
}

TEST_F(TlsClientTest, RejectsACertificateThatLacksTheHost) {
  const absl::Status status = Echo("elsewhere", {}).status();
  EXPECT_TRUE(IsAuthenticationError(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("SSL handshake failed with 127.0.0.1:"));
}

TEST_F(TlsClientTest, AnEmptyIdentificationAlgorithmTurnsOffOnlyTheCheckOfTheName) {
  Properties properties = {{"ssl.endpoint.identification.algorithm", ""}};
  EXPECT_THAT(Echo("elsewhere", properties).status(), IsOk());
  properties["ssl.truststore.certificates"] =
      tls::Authority::Create({.common_name = "Other CA"}).value().certificate_pem();
  EXPECT_TRUE(IsAuthenticationError(Echo("elsewhere", properties).status()));
}

TEST_F(TlsClientTest, TakesTheAuthorityFromLibrdkafkasKeys) {
  const auto trusted =
      SecurityOf({{"security.protocol", "SSL"}, {"ssl.ca.pem", authority_.certificate_pem()}}, "");
  ASSERT_TRUE(trusted.ok()) << trusted.status();
  EXPECT_EQ(trusted->tls_context->material().trusted_pem, authority_.certificate_pem());
  const auto missing =
      SecurityOf({{"security.protocol", "SSL"}, {"ssl.ca.location", "/missing.pem"}}, "");
  EXPECT_THAT(std::string(missing.status().message()), HasSubstr("/missing.pem"));
}

TEST_F(TlsClientTest, ReportsThatTheBrokerRequiresACertificate) {
  client_auth_ = tls::ClientAuth::kRequired;
  const absl::Status status = Echo("127.0.0.1", {}).status();
  EXPECT_TRUE(IsAuthenticationError(status)) << status;
}

TEST(TcpConnectionTest, EventsEndItsWaitsAndKeepAPartialResponse) {
  const LoopbackListener listener;
  const auto cancel = Event::Make().value();
  const auto wake = Event::Make().value();
  const Time deadline = TcpNetwork().Now() + std::chrono::minutes(1);
  const auto connection =
      TcpConnection::Open({"127.0.0.1", listener.port()}, deadline, cancel.get()).value();
  tls::SocketStream server(listener.Accept());
  ASSERT_THAT(server.WriteAll({"\0\0\0\4bo", 6}, deadline), IsOk());
  wake->Set();
  EXPECT_FALSE(connection->Receive(Time::max(), wake.get()).value().has_value());
  ASSERT_THAT(server.WriteAll("dy", deadline), IsOk());
  EXPECT_EQ(connection->Receive(deadline, wake.get()).value().value_or(Bytes()).view(), "body");
  cancel->Set();
  EXPECT_TRUE(absl::IsCancelled(connection->Receive(deadline).status()));
}

}  // namespace
}  // namespace garam::client
