#include "client/async/connection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/endian.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/sasl_authenticate.h"
#include "tests/unit/client/core/loopback_listener.h"

namespace garam::async {
namespace {

// The test is the broker, on the poller's thread.
class ConnectionLoginTest : public testing::Test, public Connection::Listener {
 protected:
  ConnectionLoginTest() {
    client::Security security{.protocol = SecurityProtocol::kSaslPlaintext};
    security.login = sasl::ClientSettings{sasl::Mechanism::kPlain, "alice", "secret"};
    const Endpoint endpoint{1, "127.0.0.1", port_.port(),
                            std::make_shared<const client::Security>(security)};
    connection_ = Connection::Open(poller_, endpoint, this).value();
    broker_.emplace(port_.Accept());
  }

  void OnAnswer(Connection&, int64_t cookie, std::string_view) override {
    cookies_.push_back(cookie);
  }
  void OnClosed(Connection&) override { is_closed_ = true; }

  void Turn() { poller_.RunOnce(NowNs() + kNsPerMs); }

  std::string Receive(size_t bytes) {
    std::string data(bytes, '\0');
    for (size_t at = 0; at < bytes; Turn()) {
      at += broker_->Read({data.data() + at, bytes - at}).value();
    }
    return data;
  }

  // Expects that the next request is the one that `response` belongs to.
  template <class Response>
  void Respond(const Response& response) {
    const auto size = LoadBigEndian<int32_t>(Receive(4).data());
    kafka::Reader reader(Bytes::Take(Receive(static_cast<size_t>(size))));
    const kafka::RequestHeader header = kafka::DecodeRequestHeader(reader).value();
    ASSERT_EQ(header.request_api_key, static_cast<int16_t>(Response::kApiKey));
    const std::vector<Bytes> frame =
        kafka::EncodeResponse(response, header.request_api_version, header.correlation_id).value();
    for (const Bytes& bytes : frame) {
      iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
      ASSERT_EQ(broker_->Write({&piece, 1}).value(), bytes.size());
    }
  }

  void RespondToLogin(kafka::ErrorCode code, int64_t session_lifetime_ms) {
    Respond(kafka::SaslHandshakeResponse());
    kafka::SaslAuthenticateResponse response;
    response.error_code = code;
    response.session_lifetime_ms = session_lifetime_ms;
    Respond(response);
  }

  const client::LoopbackListener port_{};
  Poller poller_;
  std::unique_ptr<Connection> connection_;
  std::optional<tls::SocketStream> broker_;
  std::vector<int64_t> cookies_;
  bool is_closed_ = false;
};

TEST_F(ConnectionLoginTest, RequestsWaitForEachLoginAndKeepTheirOrder) {
  connection_->SendOwned(MetadataRequest("a"), 1);
  connection_->SendOwned(MetadataRequest("a"), 2);
  EXPECT_EQ(connection_->in_flight(), 2u);
  // A session of 1 ms is due for renewal at once.
  RespondToLogin(kafka::ErrorCode::kNone, 1);
  Respond(kafka::MetadataResponse());
  connection_->SendOwned(MetadataRequest("a"), 3);
  Respond(kafka::MetadataResponse());
  RespondToLogin(kafka::ErrorCode::kNone, 0);
  Respond(kafka::MetadataResponse());
  while (!is_closed_ && connection_->in_flight() > 0) Turn();
  EXPECT_THAT(cookies_, testing::ElementsAre(1, 2, 3));
  EXPECT_EQ(connection_->unsent_bytes(), 0u);
}

TEST_F(ConnectionLoginTest, AFailedLoginClosesTheConnectionAndSendsNoRequest) {
  connection_->SendOwned(MetadataRequest("a"), 1);
  RespondToLogin(kafka::ErrorCode::kSaslAuthenticationFailed, 0);
  while (!is_closed_) Turn();
  EXPECT_EQ(connection_->unsent_bytes(), MetadataRequest("a").size());
}

}  // namespace
}  // namespace garam::async
