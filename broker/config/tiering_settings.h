// A broker's settings for tiered storage (docs/tiered-storage.md).
//
// Threads: any; a value type.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "common/clock.h"

namespace garam {

struct TieringSettings {
  // Whether topics may enable tiering, and this broker has an object store.
  bool enabled = false;
  // Why `enabled` is false although remote.log.storage.system.enable is true; otherwise empty.
  std::string problem{};
  // The store's settings, without their prefix, and the variables that it reads.
  std::map<std::string, std::string> store{};
  std::map<std::string, std::string> environment{};

  Duration fetch_wait = Millis(500);  // For a download, if a fetch would otherwise have no records.
  Duration search_timeout = Millis(30'000);
  Duration retry_backoff = Millis(500);
  Duration retry_backoff_max = Millis(30'000);
  // An active segment with records is rolled at this age, which limits what a restore lacks.
  Duration roll_after = std::chrono::hours(1);
  // A request that has failed may still take effect for this long.
  Duration late_write_max = std::chrono::minutes(15);
  size_t block_bytes = size_t{4} << 20;
  size_t page_keys = 1000;  // The keys in one page of a listing.
  size_t cache_bytes = 0;   // 0: a share of the memory budget.
};

}  // namespace garam
