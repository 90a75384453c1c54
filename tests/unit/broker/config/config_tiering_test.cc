#include "broker/config/config_registry.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

class ConfigTieringTest : public ConfigFixture {
 protected:
  using Texts = std::map<std::string, std::string>;

  TieringSettings Tiering(const std::string& lines) {
    return Config("remote.log.storage.system.enable=true\n" + lines).tiering;
  }

  const std::string bucket_ = "rsm.config.storage.s3.bucket.name=b\n";
};

TEST_F(ConfigTieringTest, TieringIsOffByDefault) {
  const TieringSettings tiering = Config(bucket_).tiering;
  EXPECT_FALSE(tiering.enabled);
  EXPECT_EQ(tiering.problem, "");
  EXPECT_THAT(Load()->warnings, ::testing::IsEmpty());
}

TEST_F(ConfigTieringTest, TheStoreGetsItsSettingsAndOnlyItsVariables) {
  sources_.environment = {{"KAFKA_RSM_CONFIG_STORAGE_S3_REGION", "r"},
                          {"KAFKA_OPTS", "-Djavax.net.ssl.trustStore=/ca.jks"},
                          {"AWS_PROFILE", "p"}};
  const TieringSettings tiering = Tiering(
      bucket_ +
      "rsm.config.key.prefix=k/\nremote.log.manager.copy.max.bytes.per.second=9\n"
      "rsm.config.chunk.size=4\nrsm.config.encryption.enabled=false\nremote.fetch.max.wait.ms=1\n"
      "remote.list.offsets.request.timeout.ms=2\nremote.log.manager.task.retry.backoff.ms=3\n"
      "remote.log.manager.task.retry.backoff.max.ms=4\ngaram.remote.roll.ms=5\n"
      "garam.remote.late.write.ms=6\ngaram.remote.block.bytes=700\ngaram.remote.cache.bytes=8");
  EXPECT_TRUE(tiering.enabled);
  EXPECT_EQ(tiering.store, (Texts{{"s3.bucket.name", "b"},
                                  {"s3.region", "r"},
                                  {"key.prefix", "k/"},
                                  {"copy.max.bytes.per.second", "9"},
                                  {"ssl.truststore.location", "/ca.jks"}}));
  EXPECT_EQ(tiering.environment, (Texts{{"AWS_PROFILE", "p"}}));
  EXPECT_EQ(
      (std::vector{tiering.fetch_wait, tiering.search_timeout, tiering.retry_backoff,
                   tiering.retry_backoff_max, tiering.roll_after, tiering.late_write_max}),
      (std::vector<Duration>{Millis(1), Millis(2), Millis(3), Millis(4), Millis(5), Millis(6)}));
  EXPECT_EQ(tiering.block_bytes, 700U);
  EXPECT_EQ(tiering.cache_bytes, 8U);
}

TEST_F(ConfigTieringTest, ABrokerStartsWithoutTieringThatCannotWork) {
  const std::pair<std::string, const char*> cases[] = {
      {"", "no object store"},
      {"rsm.config.storage.backend.class=x.GcsStorage", "no other backend"},
      {bucket_ + "rsm.config.encryption.enabled=true", "does not encrypt"},
      {bucket_ + "rsm.config.encryption.enabled=yes", "rsm.config.encryption.enabled"},
      {bucket_ + "rsm.config.storage.s3.sse.kms.key.id=k", "does not encrypt"},
      {bucket_ + "remote.log.storage.manager.impl.prefix=other.", "only with the prefix"},
      {bucket_ + "rsm.config.storage.s3.endpoint.url=caf\xE9", "s3.endpoint.url"},
      {bucket_ + "garam.remote.block.bytes=0", "garam.remote.block.bytes"},
      {bucket_ + "rsm.config.storage.aws.secret.access.key=${env:MISSING}\nconfig.providers=env\n"
                 "config.providers.env.class=org.apache.kafka.common.config.provider."
                 "EnvVarConfigProvider",
       "secret.access.key"},
  };
  for (const auto& [lines, problem] : cases) {
    const TieringSettings tiering = Tiering(lines);
    EXPECT_FALSE(tiering.enabled) << lines;
    EXPECT_THAT(tiering.problem, ::testing::HasSubstr(problem));
    EXPECT_THAT(Load()->warnings,
                ::testing::Contains(::testing::HasSubstr("stays disabled: " + tiering.problem)));
  }
}

TEST_F(ConfigTieringTest, ADedicatedControllerNeedsNoStore) {
  EXPECT_TRUE(
      Tiering("process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://:9093\n"
              "controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@machine:9093")
          .enabled);
}

TEST_F(ConfigTieringTest, SecretsAreNotShown) {
  for (const char* key :
       {"rsm.config.storage.aws.access.key.id", "rsm.config.storage.aws.secret.access.key"}) {
    EXPECT_EQ(FindBrokerOption(key)->type, ConfigType::kPassword);
  }
  const std::string key = "rsm.config.storage.s3.endpoint.url";
  EXPECT_FALSE(Config(key + "=http://user:hunter2@host.invalid").given.contains(key));
  EXPECT_TRUE(Config(key + "=http://host.invalid").given.contains(key));
}

}  // namespace
}  // namespace garam
