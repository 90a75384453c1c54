// Keeps one request at a time under way to whoever leads each partition, and sends it again
// wherever the partition has gone.
//
// Each lane has a connection of its own, so that none waits behind another. A refusal with a hint
// (KIP-951) moves a lane at once. A broken connection sends it to the next replica, whose refusal
// hints, while the cluster's metadata is asked for as well.
//
// Threads:   the poller's.
// Ownership: cargos are borrowed.
// Errors:    none: a cluster that is away is what is measured.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/experiment/connection.h"
#include "cli/experiment/poller.h"
#include "cli/experiment/requests.h"

namespace garam::experiment {

// Who leads a partition, as far as is known.
struct Leader {
  int32_t broker = -1;
  int32_t epoch = -1;
};

// What an answer says of who gave it.
struct Verdict {
  bool is_accepted = false;
  // Who leads instead, where the broker knows.
  int32_t leader = -1;
  int32_t epoch = -1;
  std::vector<Endpoint> endpoints{};
};

// The requests of one lane.
class RequestSource {
 public:
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  virtual ~RequestSource() = default;
  // When the next request is to leave.
  virtual int64_t due_ns() const = 0;
  // So many may be under way at once.
  virtual int window() const { return 1; }
  // A whole frame, for `leader`; asked for again where the last one was not accepted.
  virtual std::string Request(const Leader& leader, int64_t now_ns) = 0;
  virtual Verdict OnAnswer(std::string_view body, int64_t now_ns) = 0;
  // What is under way will not be answered.
  virtual void OnGivenUp(int64_t /*now_ns*/) {}
};

class Lanes final : public Connection::Listener {
 public:
  // In place of a partition: the lane goes from broker to broker until one accepts.
  static constexpr int32_t kAnyBroker = -1;

  using Seen = std::function<void(const ClusterState& state, int64_t now_ns)>;

  // `state` holds the topic. With patience, a lane waits so long for an answer, whoever leads by
  // then; without, it waits as long as nobody else leads.
  Lanes(Poller& poller, std::string topic, const ClusterState& state, int64_t patience_ns = 0);
  ~Lanes() override;

  // Returns the lane's number.
  size_t Add(int32_t partition, RequestSource& cargo);
  // Where it goes.
  const Leader& leader(size_t lane) const { return lanes_[lane]->leader; }

  // Asks for metadata all the time, not only when a lane has lost its leader.
  void Watch(int64_t every_ns, Seen seen);
  // Asks others than this broker for it; -1: anyone.
  void LookElsewhereThan(int32_t broker);

  // Sends what is due, and handles what has come; waits for that at most until `until_ns`.
  void Turn(int64_t until_ns);

  void OnAnswer(Connection& connection, int64_t cookie, std::string_view body) override;
  void OnClosed(Connection& connection) override;

 private:
  struct Lane {
    RequestSource* cargo = nullptr;
    int32_t partition = kAnyBroker;
    Leader leader;
    std::vector<int32_t> replicas;
    std::unique_ptr<Connection> connection;
    int waiting = 0;            // So many requests are under way.
    bool was_answered = false;  // By this connection.
    bool was_refused = false;   // Without a hint.
    int hops = 0;               // Hints since the last request that was accepted.
    int64_t waiting_since_ns = 0;
    int64_t not_before_ns = 0;
  };

  // Returns when the lane is to be looked at next.
  int64_t SendDue(size_t number, int64_t now_ns);
  int64_t OnStuck(Lane& lane, int64_t now_ns);
  bool Connect(Lane& lane);
  void MoveTo(Lane& lane, int32_t broker, int32_t epoch, int64_t not_before_ns);
  void MoveToNextReplica(Lane& lane, int64_t not_before_ns);
  void OnRefused(Lane& lane, const Verdict& verdict, int64_t now_ns);
  void Drop(Lane& lane);

  // When metadata is to be asked for next.
  int64_t look_ns() const;
  void Look(int64_t now_ns);
  void OnMetadata(const ClusterState& state, int64_t now_ns);
  void DropMetadata();

  Poller& poller_;
  const std::string topic_;
  const int64_t patience_ns_;
  std::map<int32_t, Endpoint> brokers_;
  std::vector<PartitionState> partitions_;  // As they were at first.
  std::vector<std::unique_ptr<Lane>> lanes_;

  std::unique_ptr<Connection> metadata_;
  bool is_metadata_wanted_ = false;
  bool is_metadata_waiting_ = false;
  int64_t metadata_asked_ns_ = 0;
  int64_t metadata_timeout_ns_;
  size_t metadata_turn_ = 0;
  int64_t watch_every_ns_ = RequestSource::kNever;
  Seen seen_;
  int32_t avoided_ = -1;
};

}  // namespace garam::experiment
