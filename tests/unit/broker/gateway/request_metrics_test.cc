#include "broker/gateway/request_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "broker/gateway/response_errors.h"
#include "common/testing/scraped_page.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/produce.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class RequestMetricsTest : public testing::Test {
 protected:
  std::string Scrape(int seconds) {
    return ScrapedPage([&](MetricSink& sink) {
      requests_.Collect({first_.get(), second_.get()}, MonoTime() + std::chrono::seconds(seconds),
                        sink);
    });
  }
  void RecordRequests(Duration time, int count = 1) {
    for (int i = 0; i < count; ++i) {
      first_->CountRequest(0, 9);
      first_->times[0].Observe(time);
    }
  }

  const std::unique_ptr<RequestCounts> first_ = std::make_unique<RequestCounts>();
  const std::unique_ptr<RequestCounts> second_ = std::make_unique<RequestCounts>();
  RequestMetrics requests_{MonoTime()};
};

TEST_F(RequestMetricsTest, ErrorsAreShownByApiAndName) {
  RecordRequests(Millis(1));
  first_->CountError(0, ErrorCode::kNotLeaderOrFollower);
  second_->CountError(0, ErrorCode::kNotLeaderOrFollower);
  second_->CountError(0, ErrorCode::kUnknownServerError);
  const std::string page = Scrape(1);
  EXPECT_THAT(page, HasSubstr("garam_request_errors_total{api=\"Produce\","
                              "error=\"NOT_LEADER_OR_FOLLOWER\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("kafka_network_requestmetrics_errors_total{request=\"Produce\","
                              "error=\"UNKNOWN_SERVER_ERROR\"} 1\n"));
}

TEST_F(RequestMetricsTest, QuantilesCoverOnlyRecentRequests) {
  const auto quantile = [](const char* which, const char* value) {
    return std::string("kafka_network_requestmetrics_totaltimems{request=\"Produce\",quantile=\"") +
           which + "\"} " + value + "\n";
  };
  RecordRequests(Millis(400), 98);
  RecordRequests(Millis(2000), 2);
  std::string page = Scrape(60);
  EXPECT_THAT(page, HasSubstr(quantile("0.98", "500")));
  EXPECT_THAT(page, HasSubstr(quantile("0.99", "1750")));
  Scrape(120);
  RecordRequests(Millis(400));
  page = Scrape(130);
  EXPECT_THAT(page, HasSubstr(quantile("0.50", "375"))) << "between 250 and 500";
  EXPECT_THAT(page, HasSubstr("kafka_network_requestmetrics_totaltimems_count"
                              "{request=\"Produce\"} 101\n"));
  Scrape(200);
  EXPECT_THAT(Scrape(260), Not(HasSubstr("totaltimems{"))) << "no recent requests";
}

TEST_F(RequestMetricsTest, PhasesAreShownByApi) {
  RecordRequests(Millis(400));
  first_->AddTime(0, RequestPhase::kHandle, Duration::zero());
  second_->AddTime(0, RequestPhase::kWait, Millis(400));
  const std::string page = Scrape(60);
  EXPECT_THAT(page, HasSubstr("garam_request_phase_duration_seconds_sum"
                              "{api=\"Produce\",phase=\"wait\"} 0.4\n"));
  EXPECT_THAT(page, HasSubstr("kafka_network_requestmetrics_remotetimems"
                              "{request=\"Produce\",quantile=\"0.50\"} 375\n"));
  EXPECT_THAT(page, HasSubstr("kafka_network_requestmetrics_localtimems"
                              "{request=\"Produce\",quantile=\"0.50\"} 0.05\n"));
  EXPECT_THAT(page, Not(HasSubstr("responsesendtimems{"))) << "acks=0";
}

TEST_F(RequestMetricsTest, RequestsAreShownByVersion) {
  first_->CountRequest(0, 9);
  second_->CountRequest(0, 9);
  second_->CountRequest(0, 3);
  const std::string page = Scrape(1);
  const std::string requests = "kafka_network_requestmetrics_requests_total{request=\"Produce\",";
  EXPECT_THAT(page, HasSubstr(requests + "version=\"3\"} 1\n"));
  EXPECT_THAT(page, HasSubstr(requests + "version=\"9\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("garam_kafka_requests_total{api=\"Produce\"} 3\n"));
}

TEST(ResponseErrorsTest, AreFoundAtEveryNestingLevel) {
  const auto errors_of = [](const auto& response) {
    std::vector<ErrorCode> errors;
    ForEachError(response, [&errors](ErrorCode error) { errors.push_back(error); });
    return errors;
  };
  kafka::ProduceResponse produced;
  produced.responses.resize(2);
  produced.responses[1].partition_responses.resize(2);
  produced.responses[1].partition_responses[1].error_code = ErrorCode::kNotLeaderOrFollower;
  EXPECT_THAT(errors_of(produced), ElementsAre(ErrorCode::kNotLeaderOrFollower));
  kafka::MetadataResponse metadata;
  metadata.topics.resize(1);
  metadata.topics[0].error_code = ErrorCode::kUnknownTopicOrPartition;
  metadata.topics[0].partitions.resize(1);
  metadata.topics[0].partitions[0].error_code = ErrorCode::kLeaderNotAvailable;
  EXPECT_THAT(errors_of(metadata),
              ElementsAre(ErrorCode::kUnknownTopicOrPartition, ErrorCode::kLeaderNotAvailable));
}

}  // namespace
}  // namespace garam
