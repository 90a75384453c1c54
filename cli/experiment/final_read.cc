#include "cli/experiment/final_read.h"

#include <algorithm>
#include <utility>

#include "client/async/leader_router.h"

namespace garam::experiment {
namespace {

class FinalReader final : public async::RequestSource {
 public:
  FinalReader(std::string topic, int32_t partition)
      : topic_(std::move(topic)), partition_(partition) {}

  bool is_done() const { return log_.high >= 0 && next_ >= log_.high; }
  const Call& log() const { return log_; }

  int64_t due_ns() const override { return is_done() ? kNever : 0; }

  std::string Request(const async::Leader& leader, int64_t now_ns) override {
    if (leader.broker != log_.broker || leader.epoch != log_.epoch) {
      log_ = {.kind = Call::Kind::kFinal,
              .broker = leader.broker,
              .epoch = leader.epoch,
              .start_ns = now_ns,
              .runs = {}};
      next_ = 0;
    }
    // A new leader responds to ListOffsets only once its high watermark is up to date.
    if (log_.high < 0) return async::EndRequest(topic_, partition_, leader.epoch);
    return async::FetchRequest(topic_, {{partition_, next_, leader.epoch}}, {});
  }

  async::ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) override {
    const bool is_end = log_.high < 0;
    const auto response = is_end ? async::ParseEnd(body) : async::ParseOneFetch(body);
    if (!response.ok()) return {};
    if (response->error != 0) {
      return {.leader = response->leader_hint, .epoch = response->leader_hint_epoch};
    }
    if (is_end) log_.high = response->high_watermark;
    for (const Run& run : TakeRuns(response->records, next_)) Append(log_.runs, run);
    log_.end_ns = now_ns;
    return {.is_accepted = true};
  }

 private:
  const std::string topic_;
  const int32_t partition_;
  Call log_;
  int64_t next_ = 0;
};

}  // namespace

std::map<int32_t, Call> ReadFinalLogs(const std::string& topic, const async::ClusterState& state,
                                      int64_t deadline_ns, int32_t leader) {
  async::Poller poller;
  std::map<int32_t, FinalReader> readers;
  async::LeaderRouter router(poller, topic, state);
  for (const async::PartitionState& partition : state.Find(topic)->partitions) {
    if (leader >= 0 && partition.leader != leader) continue;
    const auto added = readers.try_emplace(partition.index, topic, partition.index).first;
    router.Add(partition.index, added->second);
  }
  const auto is_done = [](const auto& each) { return each.second.is_done(); };
  while (async::NowNs() < deadline_ns && !std::all_of(readers.begin(), readers.end(), is_done)) {
    router.RunOnce(deadline_ns);
  }
  std::map<int32_t, Call> logs;
  for (const auto& [partition, reader] : readers) {
    if (reader.is_done()) logs.emplace(partition, reader.log());
  }
  return logs;
}

}  // namespace garam::experiment
