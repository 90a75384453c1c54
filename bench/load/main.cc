// garam-bench: loads a cluster over the Kafka protocol. See README.md beside this file.
#include <boost/json/serialize.hpp>
#include <csignal>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/load/acl_load.h"
#include "bench/load/batch_encoder.h"
#include "bench/load/fetch_load.h"
#include "bench/load/produce_load.h"
#include "bench/load/report.h"
#include "bench/load/stall_watch.h"
#include "bench/load/topic_wait.h"
#include "client/async/cluster.h"
#include "client/core/settings.h"
#include "client/requests/acls.h"
#include "common/status.h"
#include "common/text/arguments.h"

namespace garam::experiment {
namespace {

// What the command line says, over all subcommands.
struct Arguments {
  std::string bootstrap = "127.0.0.1:9092";
  std::string topic = "bench";
  bool json = false;
  std::string command_config;
  std::string acks = "all";
  size_t record_bytes = 1024;
  size_t batch_bytes = 0;  // 0: one record a batch.
  size_t in_flight = 5;
  int producers = 1;
  size_t partitions_per_request = 1;
  double rate = 0;
  double warmup_s = 2;
  double measure_s = 10;
  async::CreateTopicSpec create;
  std::vector<std::string> configs;
  bool consume = false;
  int consumers = 0;
  double megabytes_max = 0;
  std::string goal = "leaders";
  TopicWait wait;
  async::FetchLimits fetch;
  bool again_from_start = false;
  size_t acl_count = 100'000;
  absl::Status (*run)(const Arguments& arguments) = nullptr;  // The selected subcommand.
};

volatile std::sig_atomic_t is_interrupted = 0;

void Print(const Arguments& arguments, const std::string& line, const boost::json::object& json) {
  std::printf("%s\n", (arguments.json ? boost::json::serialize(json) : line).c_str());
}

absl::StatusOr<std::vector<async::Endpoint>> BootstrapOf(const Arguments& arguments) {
  client::Properties properties;
  if (!arguments.command_config.empty()) {
    ASSIGN_OR_RETURN(properties, client::ReadPropertyMap(arguments.command_config));
  }
  return async::ParseBootstrap(arguments.bootstrap, properties);
}

absl::StatusOr<int16_t> AcksOf(const std::string& text) {
  if (text == "all" || text == "-1") return int16_t{-1};
  if (text == "1") return int16_t{1};
  if (text == "0") return int16_t{0};
  return MakeError(Errc::kInvalidAcks, absl::StrCat("--acks must be 0, 1 or all, not ", text));
}

absl::Status RunProduce(const Arguments& arguments) {
  ProduceOptions options;
  ASSIGN_OR_RETURN(options.bootstrap, BootstrapOf(arguments));
  ASSIGN_OR_RETURN(options.acks, AcksOf(arguments.acks));
  options.topic = arguments.topic;
  options.record_bytes = arguments.record_bytes;
  options.records_per_batch = RecordsPerBatch(arguments.record_bytes, arguments.batch_bytes);
  options.in_flight = arguments.in_flight;
  options.producers = arguments.producers;
  options.consumers = arguments.consume ? 1 : arguments.consumers;
  options.megabytes_max = arguments.megabytes_max;
  // The first SIGINT ends the measurement with a result, and the second ends the process.
  options.is_interrupted = &is_interrupted;
  std::signal(SIGINT, [](int) {
    is_interrupted = 1;
    std::signal(SIGINT, SIG_DFL);
  });
  options.partitions_per_request = arguments.partitions_per_request;
  options.requests_per_s = arguments.rate;
  options.warmup_s = arguments.warmup_s;
  options.measure_s = arguments.measure_s;
  ASSIGN_OR_RETURN(const ProduceResult result, ProduceLoad(options).Run());
  const double megabytes_per_s = static_cast<double>(result.record_bytes) / 1e6 / result.seconds;
  const double requests_per_s = static_cast<double>(result.requests) / result.seconds;
  const double records_per_s = static_cast<double>(result.records) / result.seconds;
  boost::json::object json;
  json["acks"] = arguments.acks;
  json["record_bytes"] = static_cast<int64_t>(options.record_bytes);
  json["records_per_batch"] = static_cast<int64_t>(options.records_per_batch);
  json["seconds"] = result.seconds;
  json["megabytes"] = static_cast<double>(result.record_bytes) / 1e6;
  json["megabytes_per_s"] = megabytes_per_s;
  json["requests_per_s"] = requests_per_s;
  json["records_per_s"] = records_per_s;
  json["errors"] = result.errors;
  json["first_error"] = int64_t{result.first_error};
  json["client_cpu_s"] = result.client_cpu_seconds;
  json["latency_us"] = LatencyJson(result.latency_us);
  if (options.consumers > 0) json["end_to_end_us"] = LatencyJson(result.end_to_end_us);
  json["megabytes_by_second"] =
      boost::json::array(result.megabytes_by_second.begin(), result.megabytes_by_second.end());
  Print(arguments,
        absl::StrFormat(
            "%.1f MB/s  %.0f requests/s  %.0f records/s  %s  errors %d  client %.2f CPU-s",
            megabytes_per_s, requests_per_s, records_per_s, LatencyLine(result.latency_us),
            result.errors, result.client_cpu_seconds),
        json);
  return absl::OkStatus();
}

absl::Status RunFetch(const Arguments& arguments) {
  FetchOptions options;
  ASSIGN_OR_RETURN(options.bootstrap, BootstrapOf(arguments));
  options.topic = arguments.topic;
  options.limits = arguments.fetch;
  options.measure_s = arguments.measure_s;
  options.again_from_start = arguments.again_from_start;
  ASSIGN_OR_RETURN(const FetchResult result, FetchLoad(options).Run());
  const double megabytes = static_cast<double>(result.batch_bytes) / 1e6;
  boost::json::object json;
  json["seconds"] = result.seconds;
  json["megabytes"] = megabytes;
  json["megabytes_per_s"] = megabytes / result.seconds;
  json["records"] = result.records;
  json["requests"] = result.requests;
  json["client_cpu_s"] = result.client_cpu_seconds;
  Print(arguments,
        absl::StrFormat("%.1f MB/s  %d records in %.2f s  %d requests  client %.2f CPU-s",
                        megabytes / result.seconds, result.records, result.seconds, result.requests,
                        result.client_cpu_seconds),
        json);
  return absl::OkStatus();
}

absl::Status RunCreate(const Arguments& arguments) {
  ASSIGN_OR_RETURN(const std::vector<async::Endpoint> bootstrap, BootstrapOf(arguments));
  async::CreateTopicSpec spec = arguments.create;
  spec.name = arguments.topic;
  for (const std::string& config : arguments.configs) {
    const size_t equals = config.find('=');
    if (equals == std::string::npos) {
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("--config must be KEY=VALUE, not ", config));
    }
    spec.configs.emplace_back(config.substr(0, equals), config.substr(equals + 1));
  }
  return async::CreateTopic(bootstrap, spec, static_cast<int64_t>(arguments.measure_s * 1000));
}

absl::Status RunDelete(const Arguments& arguments) {
  ASSIGN_OR_RETURN(const std::vector<async::Endpoint> bootstrap, BootstrapOf(arguments));
  return async::DeleteTopic(bootstrap, arguments.topic,
                            static_cast<int64_t>(arguments.measure_s * 1000));
}

absl::Status RunReady(const Arguments& arguments) {
  ASSIGN_OR_RETURN(const std::vector<async::Endpoint> bootstrap, BootstrapOf(arguments));
  return async::WaitReady(bootstrap, bootstrap.size(),
                          static_cast<int64_t>(arguments.measure_s * 1000));
}

absl::Status RunAwait(const Arguments& arguments) {
  TopicWait wait = arguments.wait;
  ASSIGN_OR_RETURN(wait.brokers, BootstrapOf(arguments));
  const std::optional<TopicGoal> goal = TopicGoalOf(arguments.goal);
  if (!goal) {
    return MakeError(Errc::kInvalidRequest, "--until must be leaders, shrunk, in-sync or writable");
  }
  wait.goal = *goal;
  wait.topic = arguments.topic;
  wait.timeout_ms = static_cast<int64_t>(arguments.measure_s * 1000);
  ASSIGN_OR_RETURN(const async::TopicState topic, AwaitTopic(wait));
  boost::json::array leaders;
  for (const async::PartitionState& partition : topic.partitions)
    leaders.emplace_back(partition.leader);
  Print(arguments, absl::StrCat(leaders.size(), " partitions: ", arguments.goal),
        {{"leaders", leaders}});
  return absl::OkStatus();
}

absl::Status RunStalls(const Arguments& arguments) {
  ASSIGN_OR_RETURN(const std::vector<async::Endpoint> bootstrap, BootstrapOf(arguments));
  return WatchStalls(bootstrap, arguments.topic);
}

absl::Status RunAcls(const Arguments& arguments) {
  ASSIGN_OR_RETURN(const std::vector<async::Endpoint> bootstrap, BootstrapOf(arguments));
  client::Client admin =
      async::ClientOf(bootstrap, static_cast<int64_t>(arguments.measure_s * 1000));
  return client::CreateAcls(admin, BenchmarkAcls(arguments.topic, arguments.acl_count));
}

void AddLoadOptions(ArgumentParser& parser, Arguments& arguments) {
  arguments.run = RunProduce;
  parser.Bind({"acks", "0|1|all", "The acks setting of the produce requests."}, arguments.acks);
  parser.Bind({"record-bytes", "BYTES", "Size of a record's value."}, arguments.record_bytes);
  parser.Bind({"rate", "RATE", "Requests per second (open loop); 0 for a closed loop."},
              arguments.rate);
  parser.Bind({"warmup", "SECONDS", "Time before the measurement starts."}, arguments.warmup_s);
  parser.Bind({"seconds", "SECONDS", "Duration of the measurement."}, arguments.measure_s);
  parser.Bind({"in-flight", "COUNT", "Requests in flight per connection."}, arguments.in_flight);
}

void AddLoadCommands(ArgumentParser& parser, Arguments& arguments) {
  parser.AddSubcommand("rtt", "Measure latency, with one record per request.", [&] {
    arguments.in_flight = 1;
    arguments.record_bytes = 100;
    AddLoadOptions(parser, arguments);
    parser.Bind({"consume", "", "Also measure the end-to-end latency to a consumer."},
                arguments.consume);
  });
  parser.AddSubcommand("produce", "Measure throughput, with batches to all partitions.", [&] {
    arguments.batch_bytes = 128 << 10;
    AddLoadOptions(parser, arguments);
    parser.Bind({"batch-bytes", "BYTES", "Size of a batch; 0 for one record per batch."},
                arguments.batch_bytes);
    parser.Bind({"producers", "COUNT", "Number of producers, each with its own connections."},
                arguments.producers);
    parser.Bind({"partitions-per-request", "COUNT", "Number of partitions in each request."},
                arguments.partitions_per_request);
    parser.Bind({"consumers", "COUNT", "Also measure the end-to-end latency to these consumers."},
                arguments.consumers);
    parser.Bind({"megabytes", "MB", "End the measurement after this much data."},
                arguments.megabytes_max);
  });
  parser.AddSubcommand("stalls", "Keep writing, and print the longest stall for each input line.",
                       [&] { arguments.run = RunStalls; });
  parser.AddSubcommand("fetch", "Read the topic and discard the records.", [&] {
    arguments.run = RunFetch;
    parser.Bind({"seconds", "SECONDS", "Maximum duration."}, arguments.measure_s);
    parser.Bind({"max-bytes", "BYTES", "Maximum size of a response."}, arguments.fetch.bytes_max);
    parser.Bind({"partition-max-bytes", "BYTES", "Maximum size per partition in a response."},
                arguments.fetch.partition_bytes_max);
    parser.Bind({"again", "", "Start over at the end of the topic."}, arguments.again_from_start);
  });
}

void AddClusterCommands(ArgumentParser& parser, Arguments& arguments) {
  static constexpr OptionSpec kTimeout{"seconds", "SECONDS", "Maximum time to wait."};
  parser.AddSubcommand("create", "Create the topic and wait until it is ready.", [&] {
    arguments.run = RunCreate;
    arguments.measure_s = 60;
    parser.Bind({"partitions", "COUNT", "Number of partitions."}, arguments.create.partitions);
    parser.Bind({"replication-factor", "COUNT", "Number of replicas per partition."},
                arguments.create.replication_factor);
    parser.Bind({"config", "KEY=VALUE...", "Topic configuration; repeatable."}, arguments.configs);
    parser.Bind(kTimeout, arguments.measure_s);
  });
  parser.AddSubcommand("delete", "Delete the topic.", [&] {
    arguments.run = RunDelete;
    parser.Bind(kTimeout, arguments.measure_s);
  });
  parser.AddSubcommand("await", "Wait until every partition has reached a state.", [&] {
    arguments.run = RunAwait;
    arguments.measure_s = 60;
    parser.Bind({"until", "leaders|shrunk|in-sync|writable", "The state."}, arguments.goal);
    parser.Bind({"without", "NODE", "A broker that must not lead or, for shrunk, be in an ISR."},
                arguments.wait.absent);
    parser.Bind({"interval-ms", "MS", "Time between two checks."}, arguments.wait.interval_ms);
    parser.Bind(kTimeout, arguments.measure_s);
  });
  parser.AddSubcommand("acls", "Create ACLs on and around the topic.", [&] {
    arguments.run = RunAcls;
    arguments.measure_s = 60;
    parser.Bind({"count", "COUNT", "Number of ACLs."}, arguments.acl_count);
    parser.Bind(kTimeout, arguments.measure_s);
  });
  parser.AddSubcommand("ready", "Wait until every broker lists as many brokers as --bootstrap.",
                       [&] {
                         arguments.run = RunReady;
                         arguments.measure_s = 60;
                         parser.Bind(kTimeout, arguments.measure_s);
                       });
}

}  // namespace
}  // namespace garam::experiment

int main(int argc, char** argv) {
  garam::experiment::Arguments arguments;
  garam::ArgumentParser parser("garam-bench", "A load generator for Kafka-compatible brokers.");
  parser.Bind({"bootstrap", "HOST:PORT,...", "Bootstrap brokers."}, arguments.bootstrap);
  parser.Bind({"topic", "TOPIC", "The topic to use."}, arguments.topic);
  parser.Bind({"command-config", "FILE", "Client properties with the TLS and SASL settings."},
              arguments.command_config);
  parser.Bind({"json", "", "Print the result as a JSON object."}, arguments.json);
  garam::experiment::AddLoadCommands(parser, arguments);
  garam::experiment::AddClusterCommands(parser, arguments);
  if (const auto exit_code = parser.ParseMain(argc, argv)) return *exit_code;
  const absl::Status status = arguments.run(arguments);
  if (status.ok()) return 0;
  std::fprintf(stderr, "garam-bench: %s\n", std::string(status.message()).c_str());
  return 1;
}
