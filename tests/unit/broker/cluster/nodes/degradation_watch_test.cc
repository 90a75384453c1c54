#include "broker/cluster/nodes/degradation_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "common/testing/fake_executor.h"
#include "storage/testing/fake_file_system.h"

namespace garam {
namespace {

// A shard that hears of the hang asks DiskHangs, possibly before Beat has returned.
TEST(DegradationWatchTest, DiskHangsIsTrueWhenTheShardsHearOfTheHang) {
  constexpr NodeId kPeer{2};
  BrokerConfig config;
  config.node_id = NodeId(1);
  FakeClock clock;
  storage::FakeFileSystem files;
  FakeBlockingPool pool;  // It never runs the probe.
  storage::DiskProbe probe(files, pool, clock, "data");
  std::vector<bool> hangs_at_changes;
  DegradationWatch watch({
      .config = config,
      .clock = clock,
      .directory = "data",
      .probe = &probe,
      .event_log = nullptr,
      .on_change = [&](NodeId,
                       raft::Degradation) { hangs_at_changes.push_back(watch.DiskHangs()); },
      .lacks_space = [] { return false; },
  });
  for (Duration passed{}; passed < 2 * config.degraded_after; passed += config.heartbeat) {
    clock.Advance(config.heartbeat);
    watch.OnHeartbeat(kPeer, {.condition = NodeCondition()});
    watch.Beat({kPeer});
  }
  EXPECT_THAT(hangs_at_changes, testing::ElementsAre(true));
}

}  // namespace
}  // namespace garam
