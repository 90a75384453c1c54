#include "broker/gateway/listener_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "common/testing/scraped_page.h"

namespace garam {
namespace {

using testing::HasSubstr;

class ListenerMetricsTest : public testing::Test {
 protected:
  std::string ScrapeAfterTwoSeconds() {
    SoftwareCounts::Totals totals;
    software_.AddTo(totals, "A");
    return ScrapedPage(
        [&](MetricSink& sink) { metrics_.Collect("A", totals, MonoTime() + Millis(2000), sink); });
  }

  ListenerMetrics metrics_{MonoTime()};
  SoftwareCounts software_;
};

TEST_F(ListenerMetricsTest, ReportsRatesAndTheSoftwareOfOpenConnections) {
  for (int i = 0; i < 8; ++i) metrics_.OnOpened();
  for (int i = 0; i < 2; ++i) metrics_.OnClosed();
  const std::vector open = {software_.Add("A", "kcat", "1"), software_.Add("A", "kcat", "1"),
                            software_.Add("B", "kcat", "1")};
  software_.Add("A", "closed", "1");
  const std::string page = ScrapeAfterTwoSeconds();
  EXPECT_THAT(page, HasSubstr("creation_rate{listener=\"A\"} 4\n"));
  EXPECT_THAT(page, HasSubstr("close_rate{listener=\"A\"} 1\n"));
  EXPECT_THAT(page, HasSubstr("\"kcat\",client_software_version=\"1\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("client_software_version=\"unknown\"} 4\n"));
}

TEST_F(ListenerMetricsTest, ADelayCountsUntilItEndsOrTheNextConnectionIsOffered) {
  metrics_.OnOffered(MonoTime(), Micros(100));
  metrics_.OnOffered(MonoTime() + Micros(1), Micros(2));
  EXPECT_THAT(ScrapeAfterTwoSeconds(), HasSubstr("blockedpercent{listener=\"A\"} 3000\n"));
}

TEST_F(ListenerMetricsTest, BoundsTheKindsOfSoftware) {
  std::vector<std::shared_ptr<void>> open;
  for (size_t i = 0; i < SoftwareCounts::kKindsMax; ++i) {
    open.push_back(software_.Add("A", std::string(1000, 'x'), std::to_string(i)));
  }
  EXPECT_THAT(ScrapeAfterTwoSeconds(),
              HasSubstr('"' + std::string(SoftwareCounts::kTextBytesMax, 'x') + '"'));
  EXPECT_EQ(software_.Add("A", "another", "1"), nullptr);
  open.pop_back();
  EXPECT_NE(software_.Add("A", "another", "1"), nullptr);
}

}  // namespace
}  // namespace garam
