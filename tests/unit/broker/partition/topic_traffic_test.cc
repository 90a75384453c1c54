#include "broker/partition/topic_traffic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/scraped_page.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string Scrape(TrafficBook& book) {
  return ScrapedPage([&book](MetricSink& sink) { book.CollectMetrics(sink); });
}

TEST(TopicTrafficTest, NoSumFallsWhenAPartitionOrATopicGoes) {
  const std::string name = "kafka_server_brokertopicmetrics_messagesin_total";
  TrafficBook book;
  std::shared_ptr<TopicTraffic> first = book.Of("t");
  std::shared_ptr<TopicTraffic> second = book.Of("t");
  first->records_in.Add(3);
  second->records_in.Add(4);
  first.reset();
  EXPECT_THAT(Scrape(book), HasSubstr(name + "{topic=\"t\"} 7\n" + name + " 7\n"));
  second.reset();
  EXPECT_THAT(Scrape(book), Not(HasSubstr("topic=\"t\"")));
  book.Of("u")->records_in.Add(1);
  EXPECT_THAT(Scrape(book), HasSubstr("\n" + name + " 8\n"));
}

}  // namespace
}  // namespace garam
