// Scrapes one source of metrics and returns the page.
//
// Threads: the test's.
#pragma once

#include <string>
#include <utility>

#include "common/metrics/metrics.h"
#include "common/testing/fake_executor.h"

namespace garam {

inline std::string ScrapedPage(Metrics::Source source) {
  Metrics metrics;
  metrics.AddSource(std::move(source));
  FakeBlockingPool pool;
  std::string page;
  metrics.Scrape(pool, [&page](std::string text) { page = std::move(text); });
  pool.RunAll();
  return page;
}

}  // namespace garam
