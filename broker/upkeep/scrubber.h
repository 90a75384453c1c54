// Reads all logs of this broker slowly, so that a replica whose disk has rotted is found while
// others still have what it lost. A damaged replica reports and replaces itself
// (storage::LogObserver::OnDamaged).
//
// Threads, ownership: as Sweep.
#pragma once

#include "absl/status/statusor.h"
#include "broker/upkeep/scrub_schedule.h"
#include "broker/upkeep/sweep.h"
#include "storage/log/log.h"

namespace garam {

class Scrubber {
 public:
  Scrubber(const Sweep::Env& env, const ScrubSchedule::Options& schedule);

 private:
  void Step();
  void OnChecked(const absl::StatusOr<storage::LogCheck>& check);

  Sweep sweep_;
  ScrubSchedule schedule_;
};

}  // namespace garam
