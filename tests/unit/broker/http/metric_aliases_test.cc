#include "broker/http/metric_aliases.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(MetricAliasesTest, RepeatsOnlyKafkasMetricsAndKeepsTheirLabels) {
  EXPECT_EQ(MetricAliasesOf("# TYPE garam_a_total counter\ngaram_a_total 1\n"
                            "# TYPE kafka_b_total counter\n"
                            "kafka_b_total{topic=\"kafka_b_total\"} 2\nkafka_b_total 3\n"
                            "# HELP kafka_c Text\n# TYPE kafka_c gauge\nkafka_c 4\n"),
            "# HELP kafka_bpersec Alias of kafka_b_total\n# TYPE kafka_bpersec untyped\n"
            "kafka_bpersec{topic=\"kafka_b_total\"} 2\nkafka_bpersec 3\n");
}

TEST(MetricAliasesTest, CountsAFetchAlsoAsAConsumersFetch) {
  const std::string name = "kafka_network_requestmetrics_requests_total";
  EXPECT_THAT(MetricAliasesOf("# TYPE " + name + " counter\n" + name + "{request=\"Fetch\"} 5\n"),
              testing::AllOf(testing::HasSubstr("persec{request=\"Fetch\"} 5\n"),
                             testing::HasSubstr("persec{request=\"FetchConsumer\"} 5\n")));
}

}  // namespace
}  // namespace garam
