// The nemesis' clients and the checker of their history. The Python driver runs this program.
//
//   nemesis_clients check HISTORY [strict]
//   nemesis_clients run HISTORY BROKERS PROPERTIES ACKS SEED TOPIC...
//
// PROPERTIES is a file with the clients' security settings. It may be empty.
//
// `run` continues until standard input is closed. Each input line is a command, and gets one line
// in response:
//
//   fault TEXT            adds the fault to the history
//   silent NS             lists the partitions that acknowledged no write sent after time NS
//   stop                  stops all clients but the share groups
//   share TOPIC GROUP MS  starts the members of a share group whose locks last MS
//   drain                 makes them accept all records
//   leave                 stops them, and notes that the groups have no lag
//   letter NAME OFFSET    adds a dead letter of partition NAME to the history
//   move TOPIC N ID...    reassigns partition N, or cancels that without IDs; prints any error
//   read ID               adds a final read of each partition that the broker leads; lists them
#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <sstream>

#include "cli/experiment/checker.h"
#include "cli/experiment/final_read.h"
#include "cli/experiment/gap_tracker.h"
#include "cli/kafka/cluster/reassignment.h"
#include "client/async/cluster.h"
#include "client/async/poller.h"
#include "client/core/settings.h"
#include "common/text/numbers.h"
#include "proto/kafka/error_code.h"
#include "tests/nemesis/clients.h"
#include "tests/nemesis/share_members.h"

namespace garam::experiment {
namespace {

using Arguments = std::vector<std::string>;

int64_t NumberOf(const std::string& arg) {
  int64_t number = -1;
  ParseNumber(arg, number);
  return number;
}

// --- check --------------------------------------------------------------------------------------

// Several times the duration of the longest round of faults.
constexpr int64_t kStallMaxNs = 30'000 * async::kNsPerMs;

// Counts the calls by kind and result.
void Count(const std::vector<Call>& calls, std::map<std::string, int64_t>& counts) {
  for (const Call& call : calls) {
    std::string what = call.is_write() ? "writes" : "reads";
    if (call.error == kNoResponse) {
      what += " without a response";
    } else if (call.error != 0) {
      const auto error = static_cast<kafka::ErrorCode>(call.error);
      what += fmt::format(" with {}", kafka::ErrorCodeName(error));
    }
    ++counts[what];
  }
}

GapTracker::Window LongestWriteStall(const std::vector<Call>& calls) {
  if (calls.empty()) return {};
  GapTracker gaps(calls.front().start_ns);
  for (const Call& call : calls) {
    if (call.is_acknowledged()) gaps.OnAck(call.end_ns);
  }
  return gaps.Cut(gaps.last_ack_ns());
}

int CheckJournal(const std::string& path, bool is_strict) {
  const auto loaded = LoadJournal(path);
  if (!loaded.ok()) {
    fmt::print(stderr, "{}\n", std::string(loaded.status().message()));
    return 2;
  }
  std::map<std::string, int64_t> counts;
  Arguments violations;
  int64_t staleness_ns = 0;
  for (const auto& [partition, history] : *loaded) {
    const std::vector<Call>& calls = history.calls;
    CheckResult result = Check(calls, is_strict);
    CheckResult of_share_group = CheckShareGroup(history.share_events, calls);
    result.counts.merge(of_share_group.counts);
    result.violations.merge(of_share_group.violations);
    Count(calls, counts);
    for (const auto& [what, count] : result.counts) counts[std::string(what)] += count;
    for (const auto& [kind, violation] : result.violations) {
      violations.push_back(fmt::format("{}: {} x {}", partition, violation.count, kind));
      for (const std::string& example : violation.examples) violations.push_back("  " + example);
    }
    const GapTracker::Window stall = LongestWriteStall(calls);
    if (stall.longest_ns > kStallMaxNs) {
      violations.push_back(fmt::format("{}: write stall of {} ms, starting at {} ns", partition,
                                       stall.longest_ns / async::kNsPerMs, stall.longest_from_ns));
    }
    int64_t& longest = counts["ms, longest write stall of a partition"];
    longest = std::max(longest, stall.longest_ns / async::kNsPerMs);
    staleness_ns = std::max(staleness_ns, result.staleness_ns);
  }
  counts["ms, greatest staleness of a response"] = staleness_ns / async::kNsPerMs;
  for (const auto& [what, count] : counts) fmt::print("{:>9} {}\n", count, what);
  fmt::print("violations: {}\n", violations.empty() ? "none" : "");
  for (const std::string& line : violations) fmt::print("  {}\n", line);
  return violations.empty() ? 0 : 1;
}

// --- run ----------------------------------------------------------------------------------------

class Session {
 public:
  explicit Session(const std::string& path) : journal_(path) {}

  absl::Status Start(const std::string& brokers, const std::string& properties_file,
                     const std::string& acks, const std::string& seed, const Arguments& topics) {
    ASSIGN_OR_RETURN(const client::Properties properties, client::ReadPropertyMap(properties_file));
    ASSIGN_OR_RETURN(bootstrap_, async::ParseBootstrap(brokers, properties));
    seed_ = static_cast<uint32_t>(NumberOf(seed));
    for (const std::string& topic : topics) {
      ClientsPlan plan{.topic = topic,
                       .state = {},
                       .acks = static_cast<int16_t>(NumberOf(acks)),
                       .seed = seed_,
                       .producer = {}};
      ASSIGN_OR_RETURN(plan.state, async::DescribeReady(bootstrap_, topic));
      if (plan.acks == -1) {
        ASSIGN_OR_RETURN(plan.producer, async::NewProducer(bootstrap_));
      }
      partitions_[topic] = static_cast<int32_t>(plan.state.Find(topic)->partitions.size());
      brokers_ = plan.state.brokers;
      clients_.emplace_back(std::move(plan), journal_);
      topics_.push_back(topic);
    }
    return absl::OkStatus();
  }

  std::string Execute(const std::string& line) {
    std::istringstream stream(line);
    const Arguments args(std::istream_iterator<std::string>(stream), {});
    const std::string& command = args.at(0);
    if (command == "fault") journal_.AddFault(line.substr(command.size() + 1));
    if (command == "move") return Move(args);
    if (command == "read") return Read(static_cast<int32_t>(NumberOf(args.at(1))));
    if (command == "share") StartShareGroup(args.at(1), args.at(2), NumberOf(args.at(3)));
    if (command == "leave") StopShareGroups();
    if (command == "letter") {
      const int64_t offset = NumberOf(args.at(2));
      journal_.Add(args.at(1),
                   ShareEvent{.kind = ShareEvent::Kind::kLetter, .first = offset, .last = offset});
    }
    for (ShareMembers& members : share_groups_) {
      if (command == "drain") members.Drain();
    }
    std::string silent;
    for (Clients& clients : clients_) {
      if (command == "stop") clients.Stop();
      if (command == "silent") silent += clients.SilentSince(NumberOf(args.at(1)));
    }
    return silent;
  }

 private:
  void StartShareGroup(const std::string& topic, const std::string& group, int64_t lock_ms) {
    SharePlan plan{
        .topic = topic,
        .partitions = partitions_.at(topic),
        .settings = {.client = async::ClientOf(bootstrap_, 0).settings(), .group = group},
        .lock_ns = lock_ms * async::kNsPerMs,
        .seed = seed_};
    plan.settings.client.retry_backoff = client::milliseconds(250);
    plan.settings.creates_topics = false;
    share_groups_.emplace_back(std::move(plan), journal_);
  }

  void StopShareGroups() {
    for (ShareMembers& members : share_groups_) members.Leave();
    share_groups_.clear();
    for (const auto& [topic, count] : partitions_) {
      for (int32_t partition = 0; partition < count; ++partition) {
        journal_.Add(fmt::format("{}-{}", topic, partition),
                     ShareEvent{.kind = ShareEvent::Kind::kDrained});
      }
    }
  }

  std::string Read(int32_t broker) {
    constexpr int64_t kReadTimeoutNs = 30'000 * async::kNsPerMs;
    std::string read;
    for (const std::string& topic : topics_) {
      const auto state = async::Describe({brokers_.at(broker)}, topic);
      if (!state.ok() || state->Find(topic) == nullptr) continue;
      for (const auto& [partition, log] :
           ReadFinalLogs(topic, *state, async::NowNs() + kReadTimeoutNs, broker)) {
        const std::string name = fmt::format("{}-{}", topic, partition);
        journal_.Add(name, log);
        if (log.broker == broker) read += name + " ";
      }
    }
    return read;
  }

  std::string Move(const Arguments& args) {
    constexpr client::milliseconds kTimeout{1000};
    cli::Assignment wanted;
    cli::Nodes& nodes = wanted[{args.at(1), static_cast<int32_t>(NumberOf(args.at(2)))}];
    for (size_t i = 3; i < args.size(); ++i) {
      nodes.push_back(static_cast<int32_t>(NumberOf(args[i])));
    }
    std::string error;
    for (const async::Endpoint& broker : bootstrap_) {  // Some brokers may be down.
      client::ClientSettings settings;
      settings.bootstrap = {{broker.host, broker.port}};
      settings.security = *broker.security;
      settings.request_timeout = settings.connection_timeout = settings.api_timeout = kTimeout;
      client::Client client(settings, client::TcpNetwork(), [](std::string_view) {});
      const auto errors = cli::AlterMoves(client, wanted, /*may_change_count=*/true);
      if (errors.ok()) return errors->empty() ? "" : errors->begin()->second;
      error = std::string(errors.status().message());
    }
    return error;
  }

  Journal journal_;
  std::vector<async::Endpoint> bootstrap_;
  std::map<int32_t, async::Endpoint> brokers_;
  std::deque<Clients> clients_;  // By topic.
  std::deque<ShareMembers> share_groups_;
  Arguments topics_;
  std::map<std::string, int32_t> partitions_;  // By topic.
  uint32_t seed_ = 0;
};

int Main(const Arguments& args) {
  if (args.size() >= 2 && args[0] == "check") return CheckJournal(args[1], args.size() > 2);
  if (args.size() < 7 || args[0] != "run") {
    fmt::print(stderr,
               "usage: nemesis_clients check HISTORY [strict]\n"
               "       nemesis_clients run HISTORY BROKERS PROPERTIES ACKS SEED TOPIC...\n");
    return 2;
  }
  Session session(args[1]);
  const absl::Status status =
      session.Start(args[2], args[3], args[4], args[5], {args.begin() + 6, args.end()});
  if (!status.ok()) {
    fmt::print(stderr, "{}\n", std::string(status.message()));
    return 1;
  }
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << session.Execute(line) << std::endl;
  }
  return 0;
}

}  // namespace
}  // namespace garam::experiment

int main(int argc, char** argv) { return garam::experiment::Main({argv + 1, argv + argc}); }
