// garam experiment.
#include <fmt/format.h>

#include <atomic>
#include <boost/json/serialize.hpp>
#include <csignal>
#include <fstream>
#include <random>

#include "cli/experiment/failover.h"
#include "cli/garam/commands.h"
#include "cli/garam/experiment/experiment_majority.h"
#include "cli/garam/experiment/experiment_report.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "cli/shared/broker_program.h"
#include "cli/shared/json.h"
#include "cli/shared/stop_signal.h"
#include "cli/shared/time_text.h"
#include "client/async/cluster.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using async::Endpoint;
using experiment::ExternalBrokers;
using experiment::Fault;
using experiment::LocalBrokers;
using experiment::Role;
using Type = Option::Type;

constexpr int kLocalBrokerCount = 3;
constexpr int64_t kReadyMs = 60'000;

constexpr std::pair<std::string_view, Role> kRoles[] = {{"leader", Role::kLeader},
                                                        {"random", Role::kRandom},
                                                        {"controller", Role::kController},
                                                        {"coordinator", Role::kCoordinator}};
constexpr std::pair<std::string_view, Fault> kFaults[] = {
    {"signal", Fault::kSignal}, {"disk", Fault::kDisk}, {"network", Fault::kNetwork}};
constexpr std::pair<std::string_view, int> kSignals[] = {
    {"KILL", SIGKILL}, {"TERM", SIGTERM}, {"STOP", SIGSTOP}};
constexpr std::pair<std::string_view, bool> kClients[] = {{"direct", false}, {"librdkafka", true}};
constexpr std::pair<std::string_view, int16_t> kAcks[] = {{"all", -1}, {"1", 1}};

// Returns the value that an option selects. The first choice is the default.
template <class Value, size_t kCount>
absl::StatusOr<Value> Chosen(const Options& options, std::string_view name,
                             const std::pair<std::string_view, Value> (&choices)[kCount]) {
  const std::string given = options.Text(name).value_or(std::string(choices[0].first));
  std::string all;
  for (const auto& [word, value] : choices) {
    if (word == given) return value;
    all += fmt::format("{}{}", all.empty() ? "" : ", ", word);
  }
  return ErrorWithHint(fmt::format("--{} cannot be '{}'", name, given),
                       fmt::format("It must be one of {}.", all));
}

absl::StatusOr<int64_t> NumberWithin(const Options& options, std::string_view name,
                                     int64_t fallback, int64_t max) {
  const int64_t number = options.Number(name).value_or(fallback);
  if (number >= 1 && number <= max) return number;
  return ErrorWithHint(fmt::format("--{} cannot be {}", name, number),
                       fmt::format("It must be a number from 1 to {}.", max));
}

// The options that do not depend on how the cluster is run.
struct ExperimentConfig {
  experiment::FailoverPlan plan;
  experiment::TrafficOptions traffic;
  int64_t partitions = 0;
  bool uses_librdkafka = false;
};

// The cluster under test.
struct TestedCluster {
  std::unique_ptr<experiment::Brokers> brokers;
  std::vector<Endpoint> bootstrap;
  client::Properties security;    // Empty for the experiment's own brokers.
  LocalBrokers* local = nullptr;  // Null for an existing cluster.
};

absl::Status AwaitLocalCluster(const TestedCluster& cluster, const std::atomic<int>& stopped) {
  constexpr int64_t kAttemptMs = 250;
  for (int64_t waited = 0;; waited += kAttemptMs) {
    RETURN_IF_ERROR(cluster.local->Check());
    if (stopped != 0) return absl::CancelledError("stopped");
    const absl::Status status = async::WaitReady(cluster.bootstrap, kLocalBrokerCount, kAttemptMs);
    if (status.ok() || waited > kReadyMs) return status;
  }
}

// The environment overrides a broker's file. In a container it has the settings of another broker.
std::string LocalBrokerCommand() {
  return fmt::format(
      "unset CLUSTER_ID $(env | sed -n 's/^\\(KAFKA_[A-Za-z0-9_]*\\)=.*/\\1/p'); "
      "exec '{}' --config '{{config}}'",
      BrokerProgram());
}

absl::StatusOr<TestedCluster> StartLocalCluster(Session& session, Fault fault,
                                                const std::atomic<int>& stopped) {
  session.ShowProgress("starting three brokers");
  const Options& options = session.options();
  const std::string command = options.Text("broker-command").value_or(LocalBrokerCommand());
  ASSIGN_OR_RETURN(auto local, LocalBrokers::Start({.command = command,
                                                    .count = kLocalBrokerCount,
                                                    .lines = options.Texts("set"),
                                                    .fault = fault}));
  TestedCluster cluster;
  cluster.local = local.get();
  cluster.brokers = std::move(local);
  ASSIGN_OR_RETURN(cluster.bootstrap, async::ParseBootstrap(cluster.local->bootstrap()));
  const absl::Status status = AwaitLocalCluster(cluster, stopped);
  if (status.ok() || absl::IsCancelled(status)) return cluster;
  cluster.local->KeepDirectory();
  return WithHint(status, fmt::format("The brokers' logs are in {}.", cluster.local->directory()));
}

absl::StatusOr<TestedCluster> SetUpCluster(Session& session, Fault fault,
                                           const std::atomic<int>& stopped) {
  const Options& options = session.options();
  const std::string brokers =
      options.Text("bootstrap").value_or(options.Text("brokers").value_or(""));
  const std::optional<std::string> kill = options.Text("kill-command");
  if (brokers.empty() && !kill) return StartLocalCluster(session, fault, stopped);
  if (brokers.empty() || !kill) {
    return ErrorWithHint(brokers.empty() ? "--kill-command needs --bootstrap"
                                         : "an existing cluster needs --kill-command",
                         "Give both, for example --bootstrap localhost:9092 "
                         "--kill-command 'docker kill --signal {signal} kafka{node}'.");
  }
  TestedCluster cluster;
  ASSIGN_OR_RETURN(const client::Properties properties, session.ClientProperties());
  cluster.security = client::SecurityProperties(properties);
  cluster.brokers =
      std::make_unique<ExternalBrokers>(*kill, options.Text("start-command").value_or(""));
  ASSIGN_OR_RETURN(cluster.bootstrap, async::ParseBootstrap(brokers, cluster.security));
  return cluster;
}

std::string AddressesOf(const std::vector<Endpoint>& brokers) {
  std::string all;
  for (const Endpoint& broker : brokers) {
    all += fmt::format("{}{}:{}", all.empty() ? "" : ",", broker.host, broker.port);
  }
  return all;
}

std::string NewTopicName() {
  return fmt::format("garam-experiment-{:08x}", std::random_device()());
}

// Creates the topic, waits for the group's coordinator, and gets a producer id.
absl::StatusOr<std::unique_ptr<experiment::Traffic>> MakeTraffic(const TestedCluster& cluster,
                                                                 const ExperimentConfig& config) {
  experiment::TrafficOptions options = config.traffic;
  const auto before = async::Describe(cluster.bootstrap, options.topic);
  if (client::IsAuthenticationError(before.status())) return before.status();
  if (!before.ok()) {
    return ErrorWithHint("no broker responds",
                         "Start the cluster, or check the address in --bootstrap HOST:PORT.");
  }
  if (before->brokers.size() < 2) {
    return ErrorWithHint("the cluster has only one broker, so it cannot fail over",
                         "Without --bootstrap, the experiment starts its own three brokers.");
  }
  if (config.plan.brokers_down == 2 && before->brokers.size() != 3) {
    return ErrorWithHint(
        fmt::format("--brokers-down 2 needs a cluster of three brokers, but this one has {}",
                    before->brokers.size()),
        "Two brokers must be a majority of every partition's replicas, and one must remain. "
        "Without --bootstrap, the experiment starts its own three brokers.");
  }
  async::CreateTopicSpec spec{
      .name = options.topic, .partitions = static_cast<int32_t>(config.partitions), .configs = {}};
  spec.replication_factor = static_cast<int16_t>(std::min<size_t>(3, before->brokers.size()));
  if (spec.replication_factor == 3) spec.configs = {{"min.insync.replicas", "2"}};
  RETURN_IF_ERROR(async::CreateTopic(cluster.bootstrap, spec, kReadyMs));
  RETURN_IF_ERROR(async::AwaitCoordinator(cluster.bootstrap, options.group, kReadyMs));
  if (options.acks == -1) {
    ASSIGN_OR_RETURN(options.producer, async::NewProducer(cluster.bootstrap));
  }
  ASSIGN_OR_RETURN(const auto state, async::DescribeReady(cluster.bootstrap, options.topic));
  return std::make_unique<experiment::Traffic>(options, state);
}

// Checks the report files first, so that the results of a long run are not lost.
absl::Status CheckWritable(const Options& options) {
  for (const std::string_view name : {"json", "html"}) {
    const std::optional<std::string> path = options.Text(name);
    if (path && !std::ofstream(*path, std::ios::app)) {
      return ErrorWithHint(fmt::format("cannot write {}", *path),
                           "Choose a file in a writable directory.");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<boost::json::array> EarlierReports(const Options& options) {
  boost::json::array reports;
  for (const std::string& path : options.Texts("beside")) {
    ASSIGN_OR_RETURN(boost::json::value report, ReadJsonFile(path));
    const auto* const object = report.if_object();
    if (object == nullptr || !object->contains("experiment")) {
      return ErrorWithHint(fmt::format("{} is not an experiment report", path),
                           "--beside takes a file written by --json.");
    }
    reports.push_back(std::move(report));
  }
  return reports;
}

absl::Status WriteFile(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::trunc);
  file << text;
  file.close();
  return file ? absl::OkStatus()
              : ErrorWithHint(fmt::format("cannot write {}", path), "Is the disk full?");
}

absl::Status WriteReports(const Options& options, boost::json::object report,
                          boost::json::array reports) {
  if (const auto path = options.Text("json")) {
    RETURN_IF_ERROR(WriteFile(*path, boost::json::serialize(report) + "\n"));
  }
  if (const auto path = options.Text("html")) {
    reports.insert(reports.begin(), std::move(report));
    RETURN_IF_ERROR(WriteFile(*path, ExperimentPage(reports)));
  }
  return absl::OkStatus();
}

void PrintFailoverResult(Session& session, const experiment::FailoverResult& result) {
  session.EndProgress();
  std::ostream& out = session.invocation().out;
  if (!result.rounds.empty()) {
    out << RoundsTable(result).Text(session.terminal())
        << "\nLED: partitions that the broker led. ELECTED: time until the leader elections "
           "ended.\n"
           "WRITES, READS, COMMITS: the longest write, read and offset commit stall.\n"
           "IN-SYNC: time from the "
        << (result.fault == Fault::kSignal ? "restart" : "end of the fault")
        << " until all replicas were in sync.\n\n";
    if (result.brokers_down == 1) out << WriteStallsText(result) << "\n";
  }
  if (result.brokers_down > 1) {
    if (!result.rounds.empty()) {
      out << "That table covers the first kill of each round. All events, from the start of the "
             "run:\n\n"
          << MajorityEventsTable(result).Text(session.terminal()) << "\n";
    }
    for (const MajorityFinding& finding : MajorityFindings(result)) {
      out << session.terminal().Paint(finding.text, finding.colour) << "\n";
    }
  }
  if (!result.is_verified) {
    out << session.terminal().Paint("The records could not be verified.", Colour::kBad) << "\n";
    return;
  }
  out << session.terminal().Paint(RecordCountsText(result.counts),
                                  result.counts.lost == 0 ? Colour::kGood : Colour::kBad)
      << "\n";
}

absl::StatusOr<Fault> ReadFault(const Options& options) {
  ASSIGN_OR_RETURN(const Fault fault, Chosen(options, "fault", kFaults));
  if (fault == Fault::kSignal) return fault;
  const auto conflict = [&](std::string_view other) {
    return ErrorWithHint(
        fmt::format("--fault {} cannot be used with --{}", *options.Text("fault"), other),
        "This fault sends no signal, and affects one of the brokers that the experiment starts "
        "itself.");
  };
  for (const std::string_view other :
       {"bootstrap", "brokers", "kill-command", "start-command", "signal"}) {
    if (options.Has(other)) return conflict(other);
  }
  if (options.Number("brokers-down") == 2) return conflict("brokers-down 2");
  return fault;
}

absl::StatusOr<ExperimentConfig> ReadExperiment(const Options& options) {
  ExperimentConfig config;
  ASSIGN_OR_RETURN(config.plan.role, Chosen(options, "kill", kRoles));
  ASSIGN_OR_RETURN(config.plan.fault, ReadFault(options));
  ASSIGN_OR_RETURN(config.plan.signal, Chosen(options, "signal", kSignals));
  ASSIGN_OR_RETURN(config.traffic.acks, Chosen(options, "acks", kAcks));
  ASSIGN_OR_RETURN(config.uses_librdkafka, Chosen(options, "client", kClients));
  ASSIGN_OR_RETURN(const int64_t rounds, NumberWithin(options, "rounds", 5, 10'000));
  ASSIGN_OR_RETURN(const int64_t rate, NumberWithin(options, "rate", 1'000, 100'000));
  ASSIGN_OR_RETURN(config.partitions, NumberWithin(options, "partitions", 6, 100));
  ASSIGN_OR_RETURN(const int64_t brokers_down, NumberWithin(options, "brokers-down", 1, 2));
  config.plan.rounds = static_cast<int>(rounds);
  config.plan.brokers_down = static_cast<int>(brokers_down);
  if (brokers_down == 2 && options.Has("kill-command") &&
      options.Text("start-command").value_or("").empty()) {
    return ErrorWithHint("--brokers-down 2 needs --start-command",
                         "The brokers must stay down until the experiment starts them, so they "
                         "must not restart automatically.");
  }
  if (options.Has("pause")) {
    ASSIGN_OR_RETURN(const int64_t seconds, NumberWithin(options, "pause", 1, 86'400));
    config.plan.quiet_ns = seconds * 1'000 * async::kNsPerMs;
  }
  config.traffic.records_per_s = static_cast<double>(rate);
  config.traffic.topic = config.traffic.group = NewTopicName();
  return config;
}

// With milliseconds, so that events can be matched with logs and dashboards.
std::string UtcNow() { return UtcTimeText("%FT%T.%fZ", SystemClock().WallMs()); }

ExperimentSetup SetupOf(const Options& options, const ExperimentConfig& config,
                        const experiment::Traffic& traffic) {
  std::string name = options.Has("broker-command") ? "brokers started by --broker-command"
                                                   : "Garam " GARAM_VERSION;
  for (const std::string_view other : {"brokers", "bootstrap"}) {
    name = options.Text(other).value_or(name);
  }
  return {.cluster = options.Text("name").value_or(name),
          .date = UtcNow(),
          .topic = config.traffic.topic,
          .fault = options.Text("fault").value_or("signal"),
          .signal = "SIG" + options.Text("signal").value_or("KILL"),
          .acks = options.Text("acks").value_or("all"),
          .client = options.Text("client").value_or("direct"),
          .records_per_s = static_cast<int64_t>(config.traffic.records_per_s),
          .replicas = static_cast<int64_t>(
              traffic.cluster().Find(config.traffic.topic)->partitions[0].replicas.size())};
}

absl::StatusOr<int> Failover(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(const ExperimentConfig config, ReadExperiment(options));
  ASSIGN_OR_RETURN(boost::json::array earlier, EarlierReports(options));
  RETURN_IF_ERROR(CheckWritable(options));
  std::atomic<int> stopped = 0;
  const StopSignal signal([&](int code) { stopped = code; });
  ASSIGN_OR_RETURN(const TestedCluster cluster, SetUpCluster(session, config.plan.fault, stopped));
  if (stopped != 0) return stopped.load();
  ASSIGN_OR_RETURN(const auto traffic, MakeTraffic(cluster, config));
  if (config.uses_librdkafka) {
    client::Properties properties = cluster.security;
    properties["bootstrap.servers"] = AddressesOf(cluster.bootstrap);
    properties["acks"] = options.Text("acks").value_or("all");
    RETURN_IF_ERROR(traffic->UseLibrdkafka(properties));
  }
  const ExperimentSetup setup = SetupOf(options, config, *traffic);
  const experiment::FailoverResult result = experiment::RunFailover(
      config.plan, *cluster.brokers, *traffic,
      {.show_progress = [&](std::string_view text) { session.ShowProgress(text); },
       .is_cancelled = [&] { return stopped != 0; },
       .controller = [&] { return async::ControllerOf(cluster.bootstrap); }});
  PrintFailoverResult(session, result);
  if (cluster.local == nullptr) {
    // The results are valid even if the topic cannot be deleted.
    async::DeleteTopic(cluster.bootstrap, config.traffic.topic, kReadyMs).IgnoreError();
  } else if (result.HasLostRecords()) {
    cluster.local->KeepDirectory();
    session.invocation().out << fmt::format("The brokers' data and logs are in {}.\n",
                                            cluster.local->directory());
  }
  RETURN_IF_ERROR(WriteReports(options, ReportOf(result, setup), std::move(earlier)));
  if (stopped != 0) return stopped.load();
  RETURN_IF_ERROR(result.status);
  return result.HasLostRecords() ? 1 : 0;
}

constexpr Option kFailoverOptions[] = {
    {.name = "kill",
     .help = "The broker to kill: the leader of the most partitions (default), a random broker, "
             "the controller, or the coordinator of the consumer's group.",
     .type = Type::kText,
     .value = "leader|random|controller|coordinator",
     .letter = 'k'},
    {.name = "fault",
     .help = "What happens to the broker: it gets a signal (default), its disk hangs, or the "
             "network between it and the other brokers is cut.",
     .type = Type::kText,
     .value = "signal|disk|network"},
    {.name = "signal",
     .help = "KILL simulates a crash (default), TERM a controlled shutdown, and STOP a hang.",
     .type = Type::kText,
     .value = "KILL|TERM|STOP",
     .letter = 's'},
    {.name = "brokers-down",
     .help = "1 shows a failover (default). 2 then kills a second of three brokers, so that the "
             "partitions become read-only, and reads them from the surviving broker.",
     .type = Type::kInteger,
     .value = "COUNT"},
    {.name = "rounds",
     .help = "The number of rounds, each of which kills and restarts brokers; default 5.",
     .type = Type::kInteger,
     .value = "ROUNDS",
     .letter = 'n'},
    {.name = "pause",
     .help = "Seconds of normal traffic before each kill; default 0.5.",
     .type = Type::kInteger,
     .value = "SECONDS"},
    {.name = "rate",
     .help = "Records per second, over all partitions; default 1000.",
     .type = Type::kInteger,
     .value = "RECORDS",
     .letter = 'r'},
    {.name = "acks",
     .help = "The producer's acks: all waits for replication (default), 1 only for the leader.",
     .type = Type::kText,
     .value = "all|1"},
    {.name = "client",
     .help = "The producer: direct is built in and finds the new leader without backoff (default); "
             "librdkafka shows the stalls that an application with that client sees.",
     .type = Type::kText,
     .value = "direct|librdkafka"},
    {.name = "partitions",
     .help = "The number of partitions of the experiment's topic; default 6.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'p'},
    {.name = "html",
     .help = "Write the report as a self-contained HTML page with charts.",
     .type = Type::kText,
     .value = "FILE"},
    {.name = "json",
     .help = "Write all measurements as JSON.",
     .type = Type::kText,
     .value = "FILE"},
    {.name = "beside",
     .help = "Add an earlier run, saved with --json, to the HTML page; repeatable.",
     .type = Type::kText,
     .value = "FILE",
     .is_repeatable = true},
    {.name = "name",
     .help = "The name of the cluster in the report.",
     .type = Type::kText,
     .value = "NAME"},
    {.name = "bootstrap",
     .help = "Test this existing cluster instead of starting three brokers.",
     .type = Type::kText,
     .value = "HOST:PORT,..."},
    {.name = "kill-command",
     .help = "The shell command that kills a broker of the existing cluster. {node} is replaced "
             "by the broker ID, and {signal} by KILL, TERM or STOP.",
     .type = Type::kText,
     .value = "COMMAND"},
    {.name = "start-command",
     .help = "The shell command that restarts the broker, unless it restarts automatically.",
     .type = Type::kText,
     .value = "COMMAND"},
    {.name = "set",
     .help = "A configuration entry for the brokers that the experiment starts; repeatable.",
     .type = Type::kText,
     .value = "KEY=VALUE",
     .is_repeatable = true},
    {.name = "broker-command",
     .help = "The shell command that starts a broker in place of garamd, for example Apache "
             "Kafka. {config} is replaced by the path of its server.properties.",
     .type = Type::kText,
     .value = "COMMAND"},
};

}  // namespace

std::span<const Action> ExperimentActions() {
  static constexpr Action kActions[] = {
      {.name = "failover",
       .summary = "Kill brokers under load, measure client stalls and check for lost records.",
       .examples =
           "garam experiment failover\n"
           "garam experiment failover --rounds 20 --html failover.html\n"
           "garam experiment failover --kill controller --signal STOP\n"
           "garam experiment failover --fault disk --html disk.html\n"
           "garam experiment failover --brokers-down 2 --rounds 1\n"
           "garam experiment failover --bootstrap localhost:9092 --kill-command 'docker kill "
           "kafka{node}' --start-command 'docker start kafka{node}'",
       .options = kFailoverOptions,
       .run = Failover,
       .details = "Without --bootstrap, it starts three brokers on this machine in a temporary "
                  "directory.\nThe exit code is 1 if an acknowledged record was lost. With "
                  "--brokers-down 2, it is also 1\nif a record disappeared after it was read, or "
                  "the surviving broker's log lacked a committed record."},
  };
  return kActions;
}

}  // namespace garam::cli
