#include "client/rdkafka/security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/core/errors.h"
#include "client/producer/producer.h"
#include "client/rdkafka/consumer.h"
#include "client/rdkafka/producer.h"
#include "security/tls/authority.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::rdkafka {
namespace {

TEST(RecordsSecurity, LibrdkafkaGetsPemTextAndTheLogin) {
  const tls::KeyMaterial material =
      tls::Authority::Create({.common_name = "CA"}).value().Issue({.common_name = "a"}).value();
  client::Security security{.protocol = SecurityProtocol::kSaslSsl,
                            .tls_settings = tls::InlineSettings(material)};
  security.login = sasl::ClientSettings{sasl::Mechanism::kScramSha512, "alice", "secret"};
  NativeSecurity native = TranslateSecurity(security).value();
  EXPECT_EQ(native.settings["security.protocol"], "SASL_SSL");
  EXPECT_EQ(native.settings["ssl.ca.pem"], material.trusted_pem);
  EXPECT_THAT(native.settings["ssl.key.pem"], testing::HasSubstr("PRIVATE KEY"));
  EXPECT_EQ(native.chain_pem, material.chain_pem);
  EXPECT_EQ(native.settings["ssl.endpoint.identification.algorithm"], "https");
  EXPECT_EQ(native.settings["sasl.mechanisms"], "SCRAM-SHA-512");
  EXPECT_EQ(native.settings["sasl.password"], "secret");
}

// librdkafka's error codes: -169 is AUTHENTICATION, and -181 SSL.
TEST(RecordsSecurity, ABrokenConnectionIsNotARejection) {
  const auto is_rejected = [](int error, std::string_view reason) {
    return client::IsAuthenticationError(RejectedAuthentication(error, reason));
  };
  EXPECT_TRUE(is_rejected(-169, "SASL authentication error: Authentication failed: Invalid user"));
  EXPECT_TRUE(is_rejected(-181, "SSL handshake failed: certificate verify failed"));
  EXPECT_FALSE(
      is_rejected(-169, "SASL PLAIN mechanism handshake failed: Broker transport failure"));
  EXPECT_FALSE(is_rejected(-181, "SSL handshake failed: Disconnected"));
}

TEST(RecordsSecurity, ProducersAndConsumersFailAtOnceWithoutALogin) {
  client::FakeNetwork network(1);
  network.mechanisms = {"PLAIN"};
  const client::Properties properties = {{"bootstrap.servers", "b1:9092"}};
  EXPECT_TRUE(client::IsAuthenticationError(Producer::Make(properties, "a", network, {}).status()));
  EXPECT_TRUE(client::IsAuthenticationError(
      producer::Producer::Make(properties, "a", network, {}).status()));
  EXPECT_TRUE(client::IsAuthenticationError(Consumer::Make(properties, network, {}).status()));
}

}  // namespace
}  // namespace garam::rdkafka
