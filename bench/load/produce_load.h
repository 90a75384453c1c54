// Produces one topic as fast as its windows allow (closed loop) or at a fixed rate (open loop).
//
// Every producer holds one connection to each leader and deals its batches out to that leader's
// partitions in turn, one batch a request or one for each of several partitions. A request is
// encoded once and sent again and again.
//
// Threads: Run() uses the caller's alone.
// Errors:  Run() fails when a connection breaks or too many requests are refused.
#pragma once

#include <csignal>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/load/arrival_matcher.h"
#include "bench/load/histogram.h"
#include "bench/load/schedule.h"
#include "bench/load/tail_reader.h"
#include "client/async/connection.h"
#include "client/async/poller.h"
#include "client/async/requests.h"
#include "common/status.h"

namespace garam::experiment {

struct ProduceOptions {
  std::vector<async::Endpoint> bootstrap;
  std::string topic;
  int16_t acks = -1;
  size_t record_bytes = 1024;
  size_t records_per_batch = 1;
  size_t in_flight = 5;  // Requests a connection.
  int producers = 1;
  size_t partitions_per_request = 1;  // Fewer where a leader has no more.
  int consumers = 0;  // Each reads every partition's end, for the time from producer to consumer.
  double requests_per_s = 0;  // Of all producers together; 0: closed loop.
  double warmup_s = 2;
  double measure_s = 10;
  double megabytes_max = 0;  // The measurement ends early after this much; 0: no limit.
  const volatile std::sig_atomic_t* is_interrupted = nullptr;  // It also ends when this is set.
};

struct ProduceResult {
  Histogram latency_us;     // Of acknowledged requests; empty for acks=0.
  Histogram end_to_end_us;  // With consumers: until one had the batch.
  int64_t requests = 0;
  int64_t batches = 0;
  int64_t records = 0;
  int64_t record_bytes = 0;  // Of values.
  int64_t errors = 0;
  int16_t first_error = 0;
  double seconds = 0;
  double client_cpu_seconds = 0;
  std::vector<double> megabytes_by_second;
};

class ProduceLoad final : public async::Connection::Listener {
 public:
  explicit ProduceLoad(ProduceOptions options);
  ~ProduceLoad() override;

  absl::StatusOr<ProduceResult> Run();
  // Instead of Run(): sends one batch to every partition, and fails unless all are acknowledged.
  absl::Status WriteOnce();

  void OnAnswer(async::Connection& connection, int64_t cookie, std::string_view body) override;
  void OnClosed(async::Connection& connection) override;

 private:
  // Partitions that share their requests.
  struct Group {
    std::vector<int32_t> partitions;
    std::string frame;
    std::string barrier_frame;  // The same, acknowledged.
  };

  // One connection of one producer, to one leader.
  struct Lane {
    int producer = 0;
    std::unique_ptr<async::Connection> connection;
    std::vector<const Group*> groups;
    size_t turn = 0;
    std::deque<int64_t> backlog;  // Intended times of an open loop that found the window full.
  };

  // One consumer's reading of one partition.
  struct Tail {
    ArrivalMatcher arrivals;
    std::unique_ptr<TailReader> reader;
  };

  absl::Status Connect();
  absl::Status ConnectConsumers(const async::ClusterState& state);
  bool EndsEarly() const;
  // The groups of each leader.
  std::map<int32_t, std::vector<const Group*>> EncodeGroups(const async::TopicState& topic);
  bool HasRoom(const Lane& lane) const;
  void SendNext(Lane& lane, int64_t intended_ns);
  void FillClosed(Lane& lane);
  void DealDue(int64_t now_ns);
  void Turn(int64_t now_ns, int64_t until_ns);
  void Count(int64_t now_ns, int64_t intended_ns, int64_t batches);
  void OnRefused(async::Connection& connection, const async::ProduceAnswer& answer);
  // Waits for what is in flight; with acks=0 for one acknowledged request behind all the others.
  absl::Status Drain();
  // The consumer gets what was acknowledged last.
  absl::Status DrainTail(const Tail& tail);
  Lane& LaneOf(const async::Connection& connection);

  const ProduceOptions options_;
  async::Poller poller_;
  std::deque<Group> groups_;  // Never moved: frames are borrowed while they are sent.
  std::vector<Lane> lanes_;
  std::multimap<int32_t, Tail> tails_;  // By partition.
  size_t next_lane_ = 0;
  std::optional<Schedule> schedule_;
  bool sending_ = true;
  int64_t counted_from_ns_ = 0;  // Answers between these two times count.
  int64_t counted_to_ns_ = 0;
  absl::Status broken_;
  ProduceResult result_;
};

}  // namespace garam::experiment
