#include "broker/partition/topic_traffic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/scraped_page.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string Scrape(TopicTrafficRegistry& registry) {
  return ScrapedPage([&registry](MetricSink& sink) { registry.CollectMetrics(sink); });
}

TEST(TopicTrafficTest, CountersDoNotDecreaseWhenAPartitionOrTopicIsRemoved) {
  const std::string name = "kafka_server_brokertopicmetrics_messagesin_total";
  TopicTrafficRegistry registry;
  std::shared_ptr<TopicTraffic> first = registry.Of("t");
  std::shared_ptr<TopicTraffic> second = registry.Of("t");
  first->records_in.Add(3);
  second->records_in.Add(4);
  first.reset();
  EXPECT_THAT(Scrape(registry), HasSubstr(name + "{topic=\"t\"} 7\n" + name + " 7\n"));
  second.reset();
  EXPECT_THAT(Scrape(registry), Not(HasSubstr("topic=\"t\"")));
  registry.Of("u")->records_in.Add(1);
  EXPECT_THAT(Scrape(registry), HasSubstr("\n" + name + " 8\n"));
}

}  // namespace
}  // namespace garam
