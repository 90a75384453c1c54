#include "client/core/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

using testing::ElementsAre;

absl::StatusOr<ClientSettings> Read(const std::string& servers, Properties properties = {}) {
  FakeNetwork network(1);
  properties["bootstrap.servers"] = servers;
  return SettingsOf(properties, network);
}

TEST(ClientSettings, ParseBootstrapServers) {
  const auto settings = Read(" a:1, PLAINTEXT://b:2,[::1]:3,nowhere:4 ");
  ASSERT_TRUE(settings.ok()) << settings.status();
  EXPECT_THAT(settings->bootstrap,
              ElementsAre(Endpoint{"a", 1}, Endpoint{"b", 2}, Endpoint{"::1", 3}));
}

TEST(ClientSettings, RequireAValidAddress) {
  EXPECT_EQ(Read("").status().message(),
            "You must set either bootstrap.servers or bootstrap.controllers");
  for (const std::string text : {"a", "a:", ":1", "a:x", "a:70000"}) {
    EXPECT_EQ(Read(text).status().message(), "Invalid url in bootstrap.servers: " + text);
  }
  EXPECT_THAT(std::string(Read("nowhere:1").status().message()),
              testing::StartsWith("No resolvable bootstrap urls given in bootstrap.servers"));
}

TEST(ClientSettings, ReadTimes) {
  const auto settings = Read("a:1", {{"request.timeout.ms", " 7 "}, {"sasl.jaas.config", "x"}});
  ASSERT_TRUE(settings.ok()) << settings.status();
  EXPECT_EQ(settings->request_timeout, milliseconds(7));
  EXPECT_FALSE(Read("a:1", {{"retry.backoff.ms", "soon"}}).ok());
  EXPECT_TRUE(Read("a:1", {{"retry.backoff.max.ms", "9223372036854775807"}}).ok());
  EXPECT_FALSE(Read("a:1", {{"request.timeout.ms", "2147483648"}}).ok());
}

TEST(ClientSettings, RejectUnknownAndIncompleteSecurityProtocols) {
  EXPECT_TRUE(Read("a:1", {{"security.protocol", "PLAINTEXT"}}).ok());
  EXPECT_TRUE(Read("a:1", {{"security.protocol", "plaintext"}}).ok());
  EXPECT_TRUE(Read("a:1", {{"security.protocol", " ssl "}}).ok());
  EXPECT_FALSE(Read("a:1", {{"security.protocol", "TLS"}}).ok());
  EXPECT_FALSE(Read("a:1", {{"security.protocol", "SASL_SSL"}}).ok());
}

}  // namespace
}  // namespace garam::client
