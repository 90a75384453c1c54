// What each broker reports about itself: its events and traffic, its disk and its configuration.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <map>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_split.h"
#include "client/admin/cluster_view.h"
#include "client/requests/configs.h"
#include "client/requests/events.h"
#include "common/text/numbers.h"
#include "console/api/cluster.h"
#include "console/api/errors.h"
#include "proto/kafka/describe_log_dirs.h"

namespace garam::console {
namespace {

// A frozen broker delays a response by at most this, until the others have noticed its silence.
constexpr client::milliseconds kOneBrokerTimeout{400};
// The newest events of each kind that a response has from one broker.
constexpr size_t kResponseEventsPerKindMax = 100;

constexpr std::array kEventKindNames{
    "started",  "stopping",   "broker_down", "broker_up", "controller_elected", "leader_elected",
    "left_isr", "joined_isr", "read_only",   "writable",  "rebalance"};
static_assert(kEventKindNames.size() == static_cast<size_t>(EventKind::kRebalance) + 1);

// One item for each broker that is up: the result of `describe`, or its error. A denial fails the
// whole request, because all brokers have the same ACLs.
absl::StatusOr<boost::json::array> DescribeLiveBrokers(
    const Call& call, absl::FunctionRef<Result(int32_t broker)> describe) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, call.client.Cluster());
  const client::Time end = call.network.Now() + kReadTimeout;
  call.client.SetApiTimeout(kOneBrokerTimeout);
  boost::json::array items;
  for (const auto& broker : cluster.brokers) {
    Result item = call.network.Now() < end
                      ? describe(broker.node_id)
                      : Result(client::KafkaError(kafka::ErrorCode::kRequestTimedOut));
    if (admin::LacksClusterRight(item.status())) return item.status();
    if (!item.ok()) item = boost::json::object{{"error", ErrorJson(item.status())}};
    (*item)["id"] = broker.node_id;
    items.push_back(*std::move(item));
  }
  return items;
}

// A cursor is "BROKER.STARTED.SEQUENCE".
absl::StatusOr<std::map<int32_t, EventCursor>> ParseEventCursors(const Input& input) {
  ASSIGN_OR_RETURN(const std::vector<std::string> texts, input.List<std::string>("after"));
  std::map<int32_t, EventCursor> cursors;
  for (const std::string& text : texts) {
    const std::vector<std::string> parts = absl::StrSplit(text, '.');
    int32_t broker = -1;
    EventCursor cursor;
    if (parts.size() != 3 || !ParseNumber(parts[0], broker) ||
        !ParseNumber(parts[1], cursor.started_ms) || !ParseNumber(parts[2], cursor.sequence)) {
      return input.Invalid("after", "a cursor from an earlier response");
    }
    cursors[broker] = cursor;
  }
  return cursors;
}

boost::json::object ClusterEventJson(const BrokerEvent& event, int32_t reporter,
                                     int64_t started_ms) {
  boost::json::object json{{"key", fmt::format("{}.{}.{}", reporter, started_ms, event.id)},
                           {"reporter", reporter},
                           {"kind", kEventKindNames.at(static_cast<size_t>(event.kind))},
                           {"cause", event.cause},
                           {"time_ms", event.time_ms},
                           {"last_time_ms", event.last_time_ms}};
  if (event.broker >= 0) json["broker"] = event.broker;
  if (event.epoch >= 0) json["epoch"] = Exact(event.epoch);
  if (event.duration_us >= 0) json["duration_ms"] = static_cast<double>(event.duration_us) / 1000;
  if (event.partition_count > 0) {
    json["partition_count"] = event.partition_count;
    json["partitions"] = boost::json::array(event.partitions.begin(), event.partitions.end());
    if (!event.topic.empty()) json["topic"] = event.topic;
  }
  if (event.kind != EventKind::kRebalance) return json;
  json["group"] = event.group;
  json["protocol"] = event.protocol;
  json["member_id"] = event.member_id;
  json["client_id"] = event.client_id;
  json["members"] = event.members;
  if (event.moved >= 0) json["moved"] = event.moved;
  return json;
}

boost::json::object BrokerEventsJson(const client::BrokerEvents& read, int32_t broker) {
  boost::json::array events;
  std::array<size_t, kEventKindNames.size()> counts{};
  for (auto event = read.events.rbegin(); event != read.events.rend(); ++event) {
    const auto kind = static_cast<size_t>(event->kind);
    if (kind >= counts.size() || ++counts.at(kind) > kResponseEventsPerKindMax) continue;
    events.push_back(ClusterEventJson(*event, broker, read.next.started_ms));
  }
  std::reverse(events.begin(), events.end());
  return {{"report",
           boost::json::object{{"cursor", fmt::format("{}.{}.{}", broker, read.next.started_ms,
                                                      read.next.sequence)},
                               {"started_ms", read.next.started_ms},
                               {"now_ms", read.now_ms},
                               {"controller", read.controller},
                               {"records_in", Exact(read.traffic.records_in)},
                               {"bytes_in", Exact(read.traffic.bytes_in)},
                               {"bytes_out", Exact(read.traffic.bytes_out)},
                               {"events", std::move(events)}}}};
}

Result DescribeBrokerDisk(client::Client& client, int32_t broker) {
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::DescribeLogDirsResponse>(
                                            client::Target::Node(broker), request));
  RETURN_IF_ERROR(client::FirstError(response.results));
  const auto& directory = response.results.front();
  int64_t log_bytes = 0;
  for (const auto& topic : directory.topics) {
    for (const auto& partition : topic.partitions) log_bytes += partition.partition_size;
  }
  return boost::json::object{
      {"disk", boost::json::object{{"log_bytes", Exact(log_bytes)},
                                   {"total_bytes", Exact(directory.total_bytes)},
                                   {"usable_bytes", Exact(directory.usable_bytes)}}}};
}

const char* BrokerConfigSource(int8_t source) {
  switch (source) {
    case 2:
      return "dynamic_broker";
    case 3:
      return "dynamic_cluster";
    case 4:
      return "static";
    default:
      return "default";
  }
}

}  // namespace

Result GetClusterEvents(const Call& call) {
  ASSIGN_OR_RETURN(auto cursors, ParseEventCursors(call.input));
  const auto describe = [&](int32_t broker) -> Result {
    ASSIGN_OR_RETURN(const client::BrokerEvents read,
                     client::DescribeEvents(call.client, broker, cursors[broker]));
    return BrokerEventsJson(read, broker);
  };
  ASSIGN_OR_RETURN(boost::json::array brokers, DescribeLiveBrokers(call, describe));
  return boost::json::object{{"brokers", std::move(brokers)}};
}

Result GetClusterDisks(const Call& call) {
  const auto describe = [&](int32_t broker) { return DescribeBrokerDisk(call.client, broker); };
  ASSIGN_OR_RETURN(boost::json::array brokers, DescribeLiveBrokers(call, describe));
  return boost::json::object{{"brokers", std::move(brokers)}};
}

Result GetBrokerConfigs(const Call& call) {
  ASSIGN_OR_RETURN(const int32_t broker, call.input.Required<int32_t>("broker"));
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, call.client.Cluster());
  if (!std::ranges::contains(cluster.brokers, broker, &client::Client::Broker::node_id)) {
    return absl::NotFoundError(fmt::format("broker {} is down or does not exist", broker));
  }
  ASSIGN_OR_RETURN(std::vector<client::Config> configs,
                   client::DescribeConfigs(
                       call.client, {client::ResourceType::kBroker, std::to_string(broker)}));
  std::ranges::sort(configs, {}, &client::Config::name);
  boost::json::array list;
  for (const client::Config& config : configs) {
    boost::json::object json{{"name", config.name},
                             {"source", BrokerConfigSource(config.config_source)},
                             {"is_sensitive", config.is_sensitive},
                             {"is_read_only", config.read_only}};
    if (config.value && !config.is_sensitive) json["value"] = *config.value;
    list.push_back(std::move(json));
  }
  return boost::json::object{{"configs", std::move(list)}};
}

}  // namespace garam::console
