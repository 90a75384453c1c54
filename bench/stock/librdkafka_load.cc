// librdkafka-bench: the headline workloads of bench/run through librdkafka.
//
// Usage: librdkafka-bench KEY=VALUE...
//
// The arguments are client properties. Each input line is a command, `rtt|produce|fetch TOPIC
// SECONDS`, and gets one line of JSON. JavaLoad.java has the same interface. A client error ends
// the process.
#include <librdkafka/rdkafkacpp.h>

#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/report.h"
#include "client/async/poller.h"

namespace garam::experiment {
namespace {

using Properties = std::map<std::string, std::string>;

constexpr int kTimeoutMs = 60'000;

[[noreturn]] void Fail(const std::string& reason) {
  std::cerr << "librdkafka-bench: " << reason << "\n";
  std::_Exit(1);
}

void Check(RdKafka::ErrorCode code) {
  if (code != RdKafka::ERR_NO_ERROR) Fail(RdKafka::err2str(code));
}

double SecondsSince(int64_t began_ns) {
  return static_cast<double>(async::NowNs() - began_ns) / 1e9;
}

// A producer or consumer of one topic that is connected to the topic's leaders.
template <class Handle>
struct StockClient {
  StockClient(Properties properties, const Properties& defaults, const std::string& name,
              RdKafka::DeliveryReportCb* reports = nullptr) {
    std::string error;
    properties.insert(defaults.begin(), defaults.end());
    const std::unique_ptr<RdKafka::Conf> conf(RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL));
    for (const auto& [key, value] : properties) {
      if (conf->set(key, value, error) != RdKafka::Conf::CONF_OK) Fail(error);
    }
    if (reports != nullptr) conf->set("dr_cb", reports, error);
    handle.reset(Handle::create(conf.get(), error));
    if (handle == nullptr) Fail(error);
    topic.reset(RdKafka::Topic::create(handle.get(), name, nullptr, error));
    if (topic == nullptr) Fail(error);
    RdKafka::Metadata* metadata = nullptr;
    Check(handle->metadata(false, topic.get(), &metadata, kTimeoutMs));
    const std::unique_ptr<RdKafka::Metadata> owned(metadata);
    Check(metadata->topics()->at(0)->err());
    partitions = static_cast<int32_t>(metadata->topics()->at(0)->partitions()->size());
    for (int32_t partition = 0; partition < partitions; ++partition) {
      int64_t first = 0;
      int64_t end = 0;
      Check(handle->query_watermark_offsets(name, partition, &first, &end, kTimeoutMs));
      records += end - first;
    }
  }

  std::unique_ptr<Handle> handle;
  std::unique_ptr<RdKafka::Topic> topic;
  int32_t partitions = 0;
  int64_t records = 0;  // In the topic, when the client was created.
};

class StockProducer final : public RdKafka::DeliveryReportCb {
 public:
  StockProducer(const Properties& properties, const Properties& defaults, const std::string& topic,
                size_t record_bytes)
      : client_(properties, defaults, topic, this), value_(record_bytes, 'x') {}

  // Sends a record to the next partition. Blocks while the client's buffer is full.
  void Send() {
    const auto partition = static_cast<int32_t>(sent_++ % client_.partitions);
    while (true) {
      const RdKafka::ErrorCode code =
          client_.handle->produce(client_.topic.get(), partition, RdKafka::Producer::RK_MSG_COPY,
                                  value_.data(), value_.size(), nullptr, nullptr);
      if (code != RdKafka::ERR__QUEUE_FULL) return Check(code);
      client_.handle->poll(kTimeoutMs);
    }
  }
  void AwaitDeliveries() {
    while (delivered_ < sent_) client_.handle->poll(kTimeoutMs);
  }
  double megabytes() const {
    return static_cast<double>(delivered_) * static_cast<double>(value_.size()) / 1e6;
  }

  void dr_cb(RdKafka::Message& message) override {
    Check(message.err());
    ++delivered_;
  }

 private:
  StockClient<RdKafka::Producer> client_;
  std::string value_;
  int64_t sent_ = 0;
  int64_t delivered_ = 0;
};

boost::json::object RoundTrips(const Properties& properties, const std::string& topic,
                               double seconds) {
  StockProducer producer(properties, {{"linger.ms", "0"}}, topic, 100);
  Histogram latency_us;
  for (const int64_t began_ns = async::NowNs(); SecondsSince(began_ns) < seconds;) {
    const int64_t sent_ns = async::NowNs();
    producer.Send();
    producer.AwaitDeliveries();
    latency_us.Record((async::NowNs() - sent_ns) / 1000);
  }
  return {{"latency_us", LatencyJson(latency_us)}};
}

boost::json::object ProduceBatches(const Properties& properties, const std::string& topic,
                                   double seconds) {
  // The buffer has the size of the Java client's.
  const Properties defaults{{"batch.size", "131072"}, {"queue.buffering.max.kbytes", "32768"}};
  StockProducer producer(properties, defaults, topic, 1024);
  const int64_t began_ns = async::NowNs();
  while (SecondsSince(began_ns) < seconds) {
    for (int i = 0; i < 100; ++i) producer.Send();
  }
  producer.AwaitDeliveries();
  return {{"megabytes", producer.megabytes()}, {"seconds", SecondsSince(began_ns)}};
}

// Reads the whole topic with a new consumer, and adds to the totals.
void ReadOnce(const Properties& properties, const std::string& topic, double& megabytes,
              double& seconds) {
  // With the default limits, librdkafka stops fetching for up to a second when its queue is full.
  const Properties defaults{{"queued.min.messages", "10000000"},
                            {"queued.max.messages.kbytes", "2000000"}};
  const StockClient<RdKafka::Consumer> client(properties, defaults, topic);
  const std::unique_ptr<RdKafka::Queue> queue(RdKafka::Queue::create(client.handle.get()));
  const int64_t began_ns = async::NowNs();
  for (int32_t partition = 0; partition < client.partitions; ++partition) {
    Check(client.handle->start(client.topic.get(), partition, 0, queue.get()));
  }
  for (int64_t read = 0; read < client.records; ++read) {
    const std::unique_ptr<RdKafka::Message> message(queue->consume(kTimeoutMs));
    Check(message->err());
    megabytes += static_cast<double>(message->len()) / 1e6;
  }
  seconds += SecondsSince(began_ns);
  for (int32_t partition = 0; partition < client.partitions; ++partition) {
    Check(client.handle->stop(client.topic.get(), partition));
  }
}

boost::json::object ReadRepeatedly(const Properties& properties, const std::string& topic,
                                   double seconds) {
  double megabytes = 0;
  double reading_s = 0;
  for (const int64_t began_ns = async::NowNs(); SecondsSince(began_ns) < seconds;) {
    ReadOnce(properties, topic, megabytes, reading_s);
  }
  return {{"megabytes", megabytes}, {"seconds", reading_s}};
}

void ServeCommands(const std::vector<std::string>& arguments) {
  const std::map<std::string, decltype(&RoundTrips)> workloads{
      {"rtt", RoundTrips}, {"produce", ProduceBatches}, {"fetch", ReadRepeatedly}};
  Properties properties;
  for (const std::string& argument : arguments) {
    const size_t equals = argument.find('=');
    if (equals == std::string::npos) Fail("expected KEY=VALUE, not " + argument);
    properties[argument.substr(0, equals)] = argument.substr(equals + 1);
  }
  std::cout << R"({"version":"librdkafka )" << RdKafka::version_str() << R"("})" << std::endl;
  std::string command;
  std::string topic;
  for (double seconds = 0; std::cin >> command >> topic >> seconds;) {
    if (!workloads.contains(command)) Fail("unknown command " + command);
    const double cpu_before = UsageNow().cpu_seconds;
    boost::json::object result = workloads.at(command)(properties, topic, seconds);
    result["client_cpu_s"] = UsageNow().cpu_seconds - cpu_before;
    std::cout << boost::json::serialize(result) << std::endl;
  }
}

}  // namespace
}  // namespace garam::experiment

int main(int argc, char** argv) { garam::experiment::ServeCommands({argv + 1, argv + argc}); }
