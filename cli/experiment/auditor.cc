#include "cli/experiment/auditor.h"

#include <algorithm>
#include <utility>

#include "cli/experiment/lanes.h"

namespace garam::experiment {
namespace {

class Auditor final : public RequestSource {
 public:
  Auditor(std::string topic, int32_t partition) : topic_(std::move(topic)), partition_(partition) {}

  bool is_done() const { return log_.high >= 0 && next_ >= log_.high; }
  const Call& log() const { return log_; }

  int64_t due_ns() const override { return is_done() ? kNever : 0; }

  std::string Request(const Leader& leader, int64_t now_ns) override {
    if (leader.broker != log_.broker || leader.epoch != log_.epoch) {
      log_ = {.kind = Call::Kind::kFinal,
              .broker = leader.broker,
              .epoch = leader.epoch,
              .start_ns = now_ns,
              .runs = {}};
      next_ = 0;
    }
    // A new leader tells the end only once it is sure of it.
    if (log_.high < 0) return EndRequest(topic_, partition_, leader.epoch);
    return FetchRequest(topic_, {{partition_, next_, leader.epoch}}, {});
  }

  Verdict OnAnswer(std::string_view body, int64_t now_ns) override {
    const bool is_end = log_.high < 0;
    const auto answer = is_end ? ParseEnd(body) : ParseOneFetch(body);
    if (!answer.ok()) return {};
    if (answer->error != 0) {
      return {.leader = answer->leader_hint, .epoch = answer->leader_hint_epoch};
    }
    if (is_end) log_.high = answer->high_watermark;
    for (const Run& run : TakeRuns(answer->records, next_)) Append(log_.runs, run);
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

std::map<int32_t, Call> ReadWhole(const std::string& topic, const ClusterState& state,
                                  int64_t deadline_ns, int32_t leader) {
  Poller poller;
  std::map<int32_t, Auditor> auditors;
  Lanes lanes(poller, topic, state);
  for (const PartitionState& partition : state.Find(topic)->partitions) {
    if (leader >= 0 && partition.leader != leader) continue;
    const auto made = auditors.try_emplace(partition.index, topic, partition.index).first;
    lanes.Add(partition.index, made->second);
  }
  const auto is_done = [](const auto& each) { return each.second.is_done(); };
  while (NowNs() < deadline_ns && !std::all_of(auditors.begin(), auditors.end(), is_done)) {
    lanes.Turn(deadline_ns);
  }
  std::map<int32_t, Call> logs;
  for (const auto& [partition, auditor] : auditors) {
    if (auditor.is_done()) logs.emplace(partition, auditor.log());
  }
  return logs;
}

}  // namespace garam::experiment
