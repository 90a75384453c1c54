// garam experiment.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <atomic>
#include <boost/json/serialize.hpp>
#include <csignal>
#include <fstream>
#include <random>

#include "cli/broker_program.h"
#include "cli/experiment/cluster.h"
#include "cli/experiment/failover.h"
#include "cli/garam/advice.h"
#include "cli/garam/commands.h"
#include "cli/garam/experiment_report.h"
#include "cli/garam/session.h"
#include "cli/json.h"
#include "cli/stop_signal.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using experiment::CommandedBrokers;
using experiment::Endpoint;
using experiment::LocalBrokers;
using experiment::Role;
using Type = Option::Type;

constexpr int kOwnBrokers = 3;
constexpr int64_t kReadyMs = 60'000;

constexpr std::pair<std::string_view, Role> kRoles[] = {{"leader", Role::kLeader},
                                                        {"random", Role::kRandom},
                                                        {"controller", Role::kController},
                                                        {"coordinator", Role::kCoordinator}};
constexpr std::pair<std::string_view, int> kSignals[] = {
    {"KILL", SIGKILL}, {"TERM", SIGTERM}, {"STOP", SIGSTOP}};
constexpr std::pair<std::string_view, bool> kClients[] = {{"direct", false}, {"librdkafka", true}};
constexpr std::pair<std::string_view, int16_t> kAcks[] = {{"all", -1}, {"1", 1}};

// What an option stands for; the first where it is not given.
template <class Value, size_t kCount>
absl::StatusOr<Value> Chosen(const Options& options, std::string_view name,
                             const std::pair<std::string_view, Value> (&choices)[kCount]) {
  const std::string given = options.Text(name).value_or(std::string(choices[0].first));
  std::string all;
  for (const auto& [word, value] : choices) {
    if (word == given) return value;
    all += fmt::format("{}{}", all.empty() ? "" : ", ", word);
  }
  return Refuse(fmt::format("--{} cannot be '{}'", name, given),
                fmt::format("It is one of {}.", all));
}

absl::StatusOr<int64_t> NumberWithin(const Options& options, std::string_view name, int64_t usual,
                                     int64_t most) {
  const int64_t number = options.Number(name).value_or(usual);
  if (number >= 1 && number <= most) return number;
  return Refuse(fmt::format("--{} cannot be {}", name, number),
                fmt::format("It is a number from 1 to {}.", most));
}

// The cluster that is experimented with.
struct Subject {
  std::unique_ptr<experiment::Brokers> brokers;
  std::vector<Endpoint> bootstrap;
  LocalBrokers* own = nullptr;  // Where the command has started it.
};

absl::Status AwaitOwn(const Subject& subject, const std::atomic<int>& stopped) {
  constexpr int64_t kLookMs = 250;
  for (int64_t waited = 0;; waited += kLookMs) {
    RETURN_IF_ERROR(subject.own->Check());
    if (stopped != 0) return absl::CancelledError("stopped");
    const absl::Status status = experiment::WaitReady(subject.bootstrap, kOwnBrokers, kLookMs);
    if (status.ok() || waited > kReadyMs) return status;
  }
}

// The environment overrides a broker's file. In a container it has the settings of another broker.
std::string OwnBrokerCommand() {
  return fmt::format(
      "unset CLUSTER_ID $(env | sed -n 's/^\\(KAFKA_[A-Za-z0-9_]*\\)=.*/\\1/p'); "
      "exec '{}' --config '{{config}}'",
      BrokerProgram());
}

absl::StatusOr<Subject> OwnCluster(Session& session, const std::atomic<int>& stopped) {
  session.ShowProgress("starting three brokers");
  const Options& options = session.options();
  const std::string command = options.Text("broker-command").value_or(OwnBrokerCommand());
  ASSIGN_OR_RETURN(auto own,
                   LocalBrokers::Start(
                       {.command = command, .count = kOwnBrokers, .lines = options.Texts("set")}));
  Subject subject;
  subject.own = own.get();
  subject.brokers = std::move(own);
  ASSIGN_OR_RETURN(subject.bootstrap, experiment::ParseBootstrap(subject.own->bootstrap()));
  const absl::Status status = AwaitOwn(subject, stopped);
  if (status.ok() || absl::IsCancelled(status)) return subject;
  subject.own->KeepFolder();
  return Advise(status, fmt::format("What the brokers say is in {}.", subject.own->folder()));
}

absl::StatusOr<Subject> FindSubject(Session& session, const std::atomic<int>& stopped) {
  const Options& options = session.options();
  const std::string brokers =
      options.Text("bootstrap").value_or(options.Text("brokers").value_or(""));
  const std::optional<std::string> kill = options.Text("kill-command");
  if (brokers.empty() && !kill) return OwnCluster(session, stopped);
  if (brokers.empty() || !kill) {
    return Refuse(brokers.empty() ? "--kill-command is for a cluster that is there already"
                                  : "nothing says how to end a broker of that cluster",
                  "Give both, for example --bootstrap localhost:9092 "
                  "--kill-command 'docker kill --signal {signal} kafka{node}'.");
  }
  Subject subject;
  subject.brokers =
      std::make_unique<CommandedBrokers>(*kill, options.Text("start-command").value_or(""));
  ASSIGN_OR_RETURN(subject.bootstrap, experiment::ParseBootstrap(brokers));
  return subject;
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

// Creates the topic, and what the traffic needs besides.
absl::StatusOr<std::unique_ptr<experiment::Traffic>> MakeTraffic(
    const Subject& subject, const experiment::TrafficOptions& wanted, int64_t partitions) {
  experiment::TrafficOptions options = wanted;
  const auto before = experiment::Describe(subject.bootstrap, options.topic);
  if (!before.ok()) {
    return Refuse("no broker answers",
                  "Start the cluster, or say where it is: --bootstrap HOST:PORT.");
  }
  if (before->brokers.size() < 2) {
    return Refuse("the cluster has one broker, and nobody can take over from it",
                  "Without --bootstrap, three brokers are started for the experiment.");
  }
  experiment::CreateTopicSpec spec{
      .name = options.topic, .partitions = static_cast<int32_t>(partitions), .configs = {}};
  spec.replication_factor = static_cast<int16_t>(std::min<size_t>(3, before->brokers.size()));
  if (spec.replication_factor == 3) spec.configs = {{"min.insync.replicas", "2"}};
  RETURN_IF_ERROR(experiment::CreateTopic(subject.bootstrap, spec, kReadyMs));
  RETURN_IF_ERROR(experiment::AwaitCoordinator(subject.bootstrap, options.group, kReadyMs));
  if (options.acks == -1) {
    ASSIGN_OR_RETURN(options.producer, experiment::NewProducer(subject.bootstrap));
  }
  ASSIGN_OR_RETURN(const auto state, experiment::DescribeReady(subject.bootstrap, options.topic));
  return std::make_unique<experiment::Traffic>(options, state);
}

// Before the experiment, lest it be for nothing.
absl::Status CheckWritable(const Options& options) {
  for (const std::string_view name : {"json", "html"}) {
    const std::optional<std::string> path = options.Text(name);
    if (path && !std::ofstream(*path, std::ios::app)) {
      return Refuse(fmt::format("cannot write {}", *path), "Name a file in a folder of yours.");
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
      return Refuse(fmt::format("{} is no report of an experiment", path),
                    "--beside takes what --json has written.");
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
              : Refuse(fmt::format("cannot write {}", path), "Is the disk full?");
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

void PrintFindings(Session& session, const experiment::Findings& findings) {
  session.EndProgress();
  std::ostream& out = session.invocation().out;
  if (!findings.rounds.empty()) {
    out << RoundsTable(findings).Text(session.terminal())
        << "\nWRITES, READS and COMMITS stood still for so long. ELECTED: until there were new "
           "leaders.\nIN-SYNC: from the broker's return until no replica was behind.\n\n";
  }
  out << session.terminal().Paint(AccountText(findings.account),
                                  findings.account.lost == 0 ? Colour::kGood : Colour::kBad)
      << "\n";
}

// Of options that Kafka's and Garam's clusters share.
struct Experiment {
  experiment::FailoverPlan plan;
  experiment::TrafficOptions traffic;
  int64_t partitions = 0;
  bool uses_librdkafka = false;
};

absl::StatusOr<Experiment> ReadExperiment(const Options& options) {
  Experiment made;
  ASSIGN_OR_RETURN(made.plan.role, Chosen(options, "kill", kRoles));
  ASSIGN_OR_RETURN(made.plan.signal, Chosen(options, "signal", kSignals));
  ASSIGN_OR_RETURN(made.traffic.acks, Chosen(options, "acks", kAcks));
  ASSIGN_OR_RETURN(made.uses_librdkafka, Chosen(options, "client", kClients));
  ASSIGN_OR_RETURN(const int64_t rounds, NumberWithin(options, "rounds", 5, 10'000));
  ASSIGN_OR_RETURN(const int64_t rate, NumberWithin(options, "rate", 1'000, 100'000));
  ASSIGN_OR_RETURN(made.partitions, NumberWithin(options, "partitions", 6, 100));
  made.plan.rounds = static_cast<int>(rounds);
  if (options.Has("pause")) {
    ASSIGN_OR_RETURN(const int64_t seconds, NumberWithin(options, "pause", 1, 86'400));
    made.plan.quiet_ns = seconds * 1'000 * experiment::kNsPerMs;
  }
  made.traffic.records_per_s = static_cast<double>(rate);
  made.traffic.topic = made.traffic.group = NewTopicName();
  return made;
}

// To the millisecond, to find the same moments in logs and on boards.
std::string UtcNow() {
  const int64_t ms = SystemClock().WallMs();
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(ms / 1000), ms % 1000);
}

ExperimentSetup SetupOf(const Options& options, const Experiment& made,
                        const experiment::Traffic& traffic) {
  std::string name =
      options.Has("broker-command") ? "brokers of --broker-command" : "Garam " GARAM_VERSION;
  for (const std::string_view other : {"brokers", "bootstrap"}) {
    name = options.Text(other).value_or(name);
  }
  return {.cluster = options.Text("name").value_or(name),
          .date = UtcNow(),
          .topic = made.traffic.topic,
          .signal = "SIG" + options.Text("signal").value_or("KILL"),
          .acks = options.Text("acks").value_or("all"),
          .client = options.Text("client").value_or("direct"),
          .records_per_s = static_cast<int64_t>(made.traffic.records_per_s),
          .replicas = static_cast<int64_t>(
              traffic.cluster().Find(made.traffic.topic)->partitions[0].replicas.size())};
}

absl::StatusOr<int> Failover(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(const Experiment made, ReadExperiment(options));
  ASSIGN_OR_RETURN(boost::json::array earlier, EarlierReports(options));
  RETURN_IF_ERROR(CheckWritable(options));
  std::atomic<int> stopped = 0;
  const StopSignal signal([&](int code) { stopped = code; });
  ASSIGN_OR_RETURN(const Subject subject, FindSubject(session, stopped));
  if (stopped != 0) return stopped.load();
  ASSIGN_OR_RETURN(const auto traffic, MakeTraffic(subject, made.traffic, made.partitions));
  if (made.uses_librdkafka) {
    RETURN_IF_ERROR(
        traffic->WriteByLibrdkafka({{"bootstrap.servers", AddressesOf(subject.bootstrap)},
                                    {"acks", options.Text("acks").value_or("all")}}));
  }
  const ExperimentSetup setup = SetupOf(options, made, *traffic);
  const experiment::Findings findings = experiment::RunFailover(
      made.plan, *subject.brokers, *traffic,
      {.tell = [&](std::string_view text) { session.ShowProgress(text); },
       .is_cancelled = [&] { return stopped != 0; },
       .controller = [&] { return experiment::ControllerOf(subject.bootstrap); }});
  PrintFindings(session, findings);
  if (subject.own == nullptr) {
    // The findings count, also where the topic stays.
    experiment::DeleteTopic(subject.bootstrap, made.traffic.topic, kReadyMs).IgnoreError();
  } else if (findings.account.lost > 0) {
    subject.own->KeepFolder();
    session.invocation().out << fmt::format("The brokers' data and logs are in {}.\n",
                                            subject.own->folder());
  }
  RETURN_IF_ERROR(WriteReports(options, ReportOf(findings, setup), std::move(earlier)));
  if (stopped != 0) return stopped.load();
  RETURN_IF_ERROR(findings.trouble);
  return findings.account.lost == 0 ? 0 : 1;
}

constexpr Option kFailoverOptions[] = {
    {.name = "kill",
     .help = "Which broker goes: the leader of most partitions (leader), any (random), the "
             "controller, or the coordinator of the reader's group.",
     .type = Type::kText,
     .value = "leader|random|controller|coordinator",
     .letter = 'k'},
    {.name = "signal",
     .help = "KILL ends it at once, TERM lets it hand over, STOP makes it hang.",
     .type = Type::kText,
     .value = "KILL|TERM|STOP",
     .letter = 's'},
    {.name = "rounds",
     .help = "How many brokers go, one after the other; default 5.",
     .type = Type::kInteger,
     .value = "ROUNDS",
     .letter = 'n'},
    {.name = "pause",
     .help = "Seconds before each broker goes, while all is well; default half a one.",
     .type = Type::kInteger,
     .value = "SECONDS"},
    {.name = "rate",
     .help = "Records a second, over all partitions; default 1000.",
     .type = Type::kInteger,
     .value = "RECORDS",
     .letter = 'r'},
    {.name = "acks",
     .help = "all waits until a record is safe, 1 only for the leader.",
     .type = Type::kText,
     .value = "all|1"},
    {.name = "client",
     .help =
         "direct asks for the new leader at once; librdkafka shows what an application with that "
         "client notices.",
     .type = Type::kText,
     .value = "direct|librdkafka"},
    {.name = "partitions",
     .help = "Of the topic that is made for it; default 6.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'p'},
    {.name = "html",
     .help = "Write a page with pictures, which needs no network.",
     .type = Type::kText,
     .value = "FILE"},
    {.name = "json", .help = "Write all that was measured.", .type = Type::kText, .value = "FILE"},
    {.name = "beside",
     .help = "Show an earlier run on the same page, by what --json wrote; repeatable.",
     .type = Type::kText,
     .value = "FILE",
     .is_repeatable = true},
    {.name = "name",
     .help = "What the report calls the cluster.",
     .type = Type::kText,
     .value = "NAME"},
    {.name = "bootstrap",
     .help = "Experiment with this cluster instead of one that is started for it.",
     .type = Type::kText,
     .value = "HOST:PORT,..."},
    {.name = "kill-command",
     .help = "What ends a broker of that cluster: a line for the shell, with {node} for the "
             "broker's id and {signal} for KILL, TERM or STOP.",
     .type = Type::kText,
     .value = "COMMAND"},
    {.name = "start-command",
     .help = "What brings it back, where it does not come back by itself.",
     .type = Type::kText,
     .value = "COMMAND"},
    {.name = "set",
     .help = "A setting of the brokers that are started; repeatable.",
     .type = Type::kText,
     .value = "KEY=VALUE",
     .is_repeatable = true},
    {.name = "broker-command",
     .help = "What runs one of them: a line for the shell, with {config} for its "
             "server.properties. Apache Kafka's brokers will do.",
     .type = Type::kText,
     .value = "COMMAND"},
};

}  // namespace

std::span<const Action> ExperimentActions() {
  static constexpr Action kActions[] = {
      {.name = "failover",
       .summary = "End brokers under traffic, and show what clients notice and whether records are "
                  "lost.",
       .examples =
           "garam experiment failover\n"
           "garam experiment failover --rounds 20 --html failover.html\n"
           "garam experiment failover --kill controller --signal STOP\n"
           "garam experiment failover --bootstrap localhost:9092 --kill-command 'docker kill "
           "kafka{node}' --start-command 'docker start kafka{node}'",
       .options = kFailoverOptions,
       .run = Failover,
       .details = "Without --bootstrap it starts three brokers on this machine, in a folder that "
                  "goes when it ends.\nIt ends with 1 when a record is lost that was "
                  "acknowledged."},
  };
  return kActions;
}

}  // namespace garam::cli
