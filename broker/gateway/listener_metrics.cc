#include "broker/gateway/listener_metrics.h"

#include <algorithm>
#include <chrono>

namespace garam {
namespace {

const MetricFamily kListenerConnections{
    MetricKind::kGauge,
    {"kafka_server_socket_server_metrics_connection_count", "connections",
     "Open client connections, by listener",
     "sum(kafka_server_socket_server_metrics_connection_count)"}};
const MetricFamily kSoftwareConnections{
    MetricKind::kGauge,
    {"kafka_server_socket_server_metrics_connections", "connections",
     "Open client connections, by listener and by the name and version of the client's software",
     "sum by (client_software_name) (kafka_server_socket_server_metrics_connections)"}};
const MetricFamily kConnectionOpenRate{
    MetricKind::kGauge,
    {"kafka_server_socket_server_metrics_connection_creation_rate", "connections/s",
     "Client connections accepted per second, over the last one to two minutes",
     "sum by (listener) (kafka_server_socket_server_metrics_connection_creation_rate)"}};
const MetricFamily kConnectionCloseRate{
    MetricKind::kGauge,
    {"kafka_server_socket_server_metrics_connection_close_rate", "connections/s",
     "Client connections closed per second, over the last one to two minutes",
     "sum by (listener) (kafka_server_socket_server_metrics_connection_close_rate)"}};
const MetricFamily kAcceptorBlocked{
    MetricKind::kGauge,
    {"kafka_network_acceptor_acceptorblockedpercent", "nanoseconds",
     "Total time for which connection limits have delayed a listener's new connections",
     "rate(kafka_network_acceptor_acceptorblockedpercent[1m]) / 1e9"}};

}  // namespace

Duration ListenerMetrics::BlockedUntil(MonoTime now) const {
  return blocked_ + std::clamp<Duration>(now - offered_at_, Duration::zero(), delay_);
}

void ListenerMetrics::OnOffered(MonoTime now, Duration delay) {
  MutexLock lock(mutex_);
  blocked_ = BlockedUntil(now);
  offered_at_ = now;
  delay_ = delay;
}

void ListenerMetrics::OnOpened() {
  MutexLock lock(mutex_);
  ++totals_.opened;
}

void ListenerMetrics::OnClosed() {
  MutexLock lock(mutex_);
  ++totals_.closed;
}

void ListenerMetrics::Collect(std::string_view listener, SoftwareCounts::Totals software,
                              MonoTime now, MetricSink& sink) {
  MutexLock lock(mutex_);
  const Totals totals = totals_;
  const Recent<Totals>::Point before = recent_.Before({now, totals});
  const std::chrono::nanoseconds blocked = BlockedUntil(now);
  lock.Unlock();

  const double seconds = std::max(std::chrono::duration<double>(now - before.at).count(), 1.0);
  const auto add = [&](const MetricFamily& family, auto value) {
    sink.Add(family, {{"listener", listener}}, value);
  };
  add(kListenerConnections, totals.opened - totals.closed);
  add(kConnectionOpenRate, static_cast<double>(totals.opened - before.total.opened) / seconds);
  add(kConnectionCloseRate, static_cast<double>(totals.closed - before.total.closed) / seconds);
  add(kAcceptorBlocked, blocked.count());

  int64_t unknown = totals.opened - totals.closed;
  for (const auto& [kind, count] : software) unknown -= count;
  if (unknown > 0) software[{"unknown", "unknown"}] += unknown;
  for (const auto& [kind, count] : software) {
    sink.Add(kSoftwareConnections,
             {{"listener", listener},
              {"client_software_name", kind.first},
              {"client_software_version", kind.second}},
             count);
  }
}

}  // namespace garam
