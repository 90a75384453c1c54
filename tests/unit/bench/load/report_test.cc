#include "bench/load/report.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

namespace garam::experiment {
namespace {

TEST(ReportTest, LatencyJsonHasTheFieldsThatTheDriverReads) {
  Histogram latency_us;
  latency_us.Record(7);
  boost::json::object json = LatencyJson(latency_us);
  EXPECT_EQ(json.at("mean").as_double(), 7.0);
  json["mean"] = 7;  // The text of a double depends on the version of Boost.
  EXPECT_EQ(boost::json::serialize(json),
            R"({"count":1,"mean":7,"min":7,"p50":7,"p90":7,"p99":7,"p999":7,"max":7})");
}

}  // namespace
}  // namespace garam::experiment
