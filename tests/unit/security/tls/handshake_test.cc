#include "security/tls/session.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

// The parameter is the protocol.
class HandshakeTest : public SessionTestBase, public ::testing::WithParamInterface<std::string> {
 protected:
  HandshakeTest() { client_settings_.enabled_protocols = {GetParam()}; }

  void GiveClient(const KeyMaterial& keys) {
    client_settings_.keystore_key = keys.key_pem;
    client_settings_.keystore_chain = keys.chain_pem;
  }

  // In TLSv1.3, a client learns of its rejection only after its handshake.
  absl::Status ClientError() { return Read(*client_).status(); }
};

INSTANTIATE_TEST_SUITE_P(Protocols, HandshakeTest, ::testing::Values("TLSv1.2", "TLSv1.3"));

TEST_P(HandshakeTest, BothSidesLearnTheOthersCertificateAndShareABinding) {
  server_settings_.client_auth = ClientAuth::kRequired;
  GiveClient(Must(Must(LabCa().CreateIntermediate({"middle"})).Issue({"alice"})));
  ASSERT_TRUE(Handshake("127.0.0.1"));
  EXPECT_EQ(server_->PeerCertificate()->subject, "CN=alice");
  EXPECT_EQ(client_->PeerCertificate()->subject, "CN=broker");
  const std::string binding = server_->ChannelBinding();
  EXPECT_EQ(client_->ChannelBinding(), binding);
  ASSERT_TRUE(Handshake());
  EXPECT_NE(server_->ChannelBinding(), binding);
}

TEST_P(HandshakeTest, AClientCertificateIsOptionalUnlessRequired) {
  server_settings_.client_auth = ClientAuth::kRequested;
  ASSERT_TRUE(Handshake());
  EXPECT_FALSE(server_->PeerCertificate().has_value());
  server_settings_.client_auth = ClientAuth::kRequired;
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("sent no certificate", "ssl.keystore.location"));
  EXPECT_THAT(ClientError(), IsRefused("requires a client certificate"));
}

TEST_P(HandshakeTest, WithoutClientAuthenticationACertificateIsNotRequested) {
  GiveClient(Must(LabCa().Issue({"alice"})));
  ASSERT_TRUE(Handshake());
  EXPECT_FALSE(server_->PeerCertificate().has_value());
}

TEST_P(HandshakeTest, RefusesAClientOfAnUnknownAuthorityEvenIfOnlyRequested) {
  server_settings_.client_auth = ClientAuth::kRequested;
  GiveClient(Must(Must(Authority::Create({"Other CA"})).Issue({"mallory\nINFO"})));
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("'CN=mallory\\nINFO'", "unknown CA 'CN=Other CA'"));
  EXPECT_FALSE(server_->PeerCertificate().has_value());
  server_.reset();
  Close(server_socket_);
  EXPECT_THAT(Write(*client_, "request"), IsRefused("does not trust the client's certificate"));
}

TEST_P(HandshakeTest, RefusesAnAuthorityThatOnlyHasATrustedName) {
  server_settings_.client_auth = ClientAuth::kRequired;
  GiveClient(Must(Must(Authority::Create({"Lab CA"})).Issue({"mallory"})));
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("'CN=mallory'", "'CN=Lab CA'"));
}

TEST_P(HandshakeTest, EveryCertificateInTheTrustStoreIsAnAnchor) {
  server_settings_.client_auth = ClientAuth::kRequired;
  const Authority middle = Must(LabCa().CreateIntermediate({"middle"}));
  const KeyMaterial direct = Must(LabCa().Issue({"direct"}));
  server_settings_.truststore_certificates = middle.certificate_pem() + direct.chain_pem;
  GiveClient(Must(middle.Issue({"alice"})));
  EXPECT_TRUE(Handshake());
  GiveClient(direct);
  EXPECT_TRUE(Handshake());
  GiveClient(Must(LabCa().Issue({"direct"})));
  EXPECT_FALSE(Handshake());
}

TEST_P(HandshakeTest, RefusesAnExpiredCertificate) {
  server_settings_.client_auth = ClientAuth::kRequired;
  GiveClient(Must(LabCa().Issue({.common_name = "late", .valid_until = -std::chrono::minutes(1)})));
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("'CN=late' expired on 2", "renew"));
  EXPECT_THAT(ClientError(), IsRefused("has expired"));
}

TEST_P(HandshakeTest, AClientChecksTheServersName) {
  EXPECT_FALSE(Handshake("kafka"));
  EXPECT_THAT(client_result_, IsRefused("for 'localhost, 127.0.0.1', not for 'kafka'"));
  EXPECT_THAT(server_result_, IsRefused("has rejected the server's certificate", "name"));
  EXPECT_FALSE(Handshake(""));
  client_settings_.verify_host_name = false;
  EXPECT_TRUE(Handshake("kafka"));
}

TEST_P(HandshakeTest, AClientChecksTheChainEvenWithoutTheNameCheck) {
  client_settings_.verify_host_name = false;
  client_settings_.truststore_certificates = Must(Authority::Create({"other"})).certificate_pem();
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(client_result_, IsRefused("unknown CA 'CN=Lab CA'", "ssl.truststore.location"));
  EXPECT_THAT(server_result_, IsRefused("the client does not trust the server's certificate"));
}

TEST_P(HandshakeTest, ExplainsDifferentProtocols) {
  server_settings_.enabled_protocols = {GetParam() == "TLSv1.2" ? "TLSv1.3" : "TLSv1.2"};
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("ssl.enabled.protocols"));
  EXPECT_THAT(client_result_, IsRefused("ssl.enabled.protocols"));
}

TEST_P(HandshakeTest, UsesOnlyTheListedCipherSuites) {
  server_settings_.cipher_suites = {"TLS_AES_128_GCM_SHA256",
                                    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"};
  EXPECT_TRUE(Handshake());
  client_settings_.cipher_suites = {"TLS_AES_256_GCM_SHA384",
                                    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"};
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(server_result_, IsRefused("ssl.cipher.suites"));
  EXPECT_THAT(client_result_, IsRefused("ssl.cipher.suites"));
}

TEST_P(HandshakeTest, TheFirstMessageMayArriveByteByByte) {
  Connect();
  ASSERT_EQ(Must(client_->Handshake()), Session::Wait::kReadable);
  for (const char byte : ReadRaw(server_socket_)) {
    WriteRaw(client_socket_, {&byte, 1});
    ASSERT_EQ(Must(server_->Handshake()), Session::Wait::kReadable);
  }
  ASSERT_THAT(client_->Handshake(), IsOk());
  EXPECT_EQ(Must(server_->Handshake()), Session::Wait::kNone);
}

using WrongPortTest = SessionTestBase;

TEST_F(WrongPortTest, APlaintextClientGetsNoAlert) {
  const std::pair<std::string, std::string> cases[] = {
      {std::string("\0\0\0\x0a\0\x12\0\0", 8), "set security.protocol to SSL"},
      {"GET /metrics HTTP/1.1\r\n", "https://"},
      {"SSH-2.0", "did not begin with a TLS handshake"}};
  for (const auto& [bytes, remedy] : cases) {
    Connect();
    WriteRaw(client_socket_, bytes);
    EXPECT_THAT(server_->Handshake(), IsRefused(remedy));
    server_.reset();
    EXPECT_EQ(ReadRaw(client_socket_), "");
  }
}

TEST_F(WrongPortTest, ExplainsAPlaintextServer) {
  Connect();
  ASSERT_THAT(client_->Handshake(), IsOk());
  WriteRaw(server_socket_, "HTTP/1.1 400 Bad Request\r\n");
  EXPECT_THAT(client_->Handshake(), IsRefused("did not respond with TLS", "PLAINTEXT"));
  Connect();
  ASSERT_THAT(client_->Handshake(), IsOk());
  Close(server_socket_);
  EXPECT_THAT(client_->Handshake(), HasError(absl::StatusCode::kUnavailable, "PLAINTEXT"));
}

TEST_F(WrongPortTest, AHealthCheckIsNotAFailureButAnAbandonedHandshakeIs) {
  Connect();
  EXPECT_EQ(Must(server_->Handshake()), Session::Wait::kReadable);
  Close(client_socket_);
  EXPECT_THAT(server_->Handshake(), HasError(absl::StatusCode::kUnavailable, "closed"));
  Connect();
  ASSERT_THAT(client_->Handshake(), IsOk());
  Close(client_socket_);
  EXPECT_THAT(server_->Handshake(), IsRefused("closed the connection during the TLS handshake"));
}

// CVE-2022-34917: the length in a client's first message cannot claim more than 128 KiB.
TEST_F(WrongPortTest, RefusesAHugeFirstMessage) {
  Connect();
  WriteRaw(client_socket_, std::string("\x16\x03\x01\x00\x04\x01\xff\xff\xff", 9));
  EXPECT_THAT(server_->Handshake(), IsRefused("excessive message size"));
}

}  // namespace
}  // namespace garam::tls
