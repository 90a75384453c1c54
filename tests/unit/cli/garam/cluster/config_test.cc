#include <fmt/format.h>
#include <gmock/gmock.h>

#include "proto/kafka/describe_configs.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using testing::HasSubstr;

class GaramConfigTest : public GaramTest {
 protected:
  GaramConfigTest() {
    network_.handler = [this](const Request& request) {
      contacted_ = request.to.host;
      if (request.api == kafka::ApiKey::kIncrementalAlterConfigs) {
        const auto sent = request.As<kafka::IncrementalAlterConfigsRequest>();
        for (const auto& config : sent.resources.at(0).configs) {
          changes_ += fmt::format("{} {} {}\n", config.config_operation, config.name,
                                  config.value.value_or("-"));
        }
        kafka::IncrementalAlterConfigsResponse done;
        done.responses.emplace_back();
        return FakeNetwork::Reply(request, done);
      }
      kafka::DescribeConfigsResponse response;
      auto& result = response.results.emplace_back();
      const auto add = [&](const std::string& name, int8_t source) {
        auto& config = result.configs.emplace_back();
        config.name = name;
        config.value = "1";
        config.config_source = source;
      };
      add("segment.bytes", 5);
      add("retention.ms", 1);
      add("message.max.bytes", 3);
      return FakeNetwork::Reply(request, response);
    };
  }

  std::string contacted_;
  std::string changes_;  // One line per change: operation, key and value.
};

TEST_F(GaramConfigTest, ListsOverriddenSettings) {
  EXPECT_EQ(Run("config list --topic orders"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "KEY                VALUE  FROM\n"
            "message.max.bytes  1      all brokers\n"
            "retention.ms       1      topic\n");
  EXPECT_EQ(Run("config list --topic orders --all"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("segment.bytes      1      default\n"));
  EXPECT_EQ(Run("config list --topic orders segment.bytes --json"), 0);
  EXPECT_EQ(out_.str(), R"([{"key":"segment.bytes","value":"1","from":"default"}])"
                        "\n");
}

TEST_F(GaramConfigTest, RequestsBrokerSettingsFromThatBroker) {
  EXPECT_EQ(Run("config list --broker 2"), 0) << err_.str();
  EXPECT_EQ(contacted_, "b2");
}

TEST_F(GaramConfigTest, SetsAndUnsets) {
  EXPECT_EQ(Run("config set --topic orders a=1 b=x=y c="), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Changed 3 settings.\n");
  EXPECT_EQ(Run("config unset a"), 0) << err_.str();
  EXPECT_EQ(changes_, "0 a 1\n0 b x=y\n0 c \n1 a -\n");
}

TEST_F(GaramConfigTest, RejectsInvalidArguments) {
  EXPECT_EQ(Run("config set retention.ms"), 1);
  EXPECT_EQ(err_.str(),
            "error: invalid setting 'retention.ms'\n"
            "hint: Use KEY=VALUE, for example retention.ms=3600000.\n");
  EXPECT_EQ(Run("config list --topic a --broker 1"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: Use one of --topic, --broker and --group"));
}

}  // namespace
}  // namespace garam::cli
