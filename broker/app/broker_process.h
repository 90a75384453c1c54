// The whole of garamd: construction in order, stop in reverse.
//
// Threads: the process's main one. Errors: one line each, for the person who started it.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/app/broker_state.h"
#include "broker/app/idle_metrics.h"
#include "broker/app/shutdown_wait.h"
#include "broker/app/tiered_store.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/shared_port.h"
#include "broker/broker_core.h"
#include "broker/cluster/directory/data_folder.h"
#include "broker/config/broker_config.h"
#include "broker/console/console.h"
#include "broker/console/snapshot_writer.h"
#include "broker/gateway/gateway.h"
#include "broker/http/http_server.h"
#include "broker/peers/auth/control_tunnels.h"
#include "broker/peers/auth/peer_authenticator.h"
#include "broker/peers/grpc/control_plane.h"
#include "broker/peers/streams/replication_plane.h"
#include "broker/peers/zookeeper/zookeeper_discovery.h"
#include "broker/security/security.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/random.h"
#include "common/thread_pool.h"
#include "storage/files/posix_file_system.h"
#include "storage/kv/kv_store.h"

namespace garam {

class ProcessEvents;

class BrokerProcess {
 public:
  BrokerProcess(BrokerConfig config, ProcessEvents& events);
  ~BrokerProcess();

  // Takes folder and ports and begins to join the cluster.
  absl::Status Start();
  // Opens the Kafka listeners: the broker is in the cluster.
  absl::Status Serve();
  // Keeps serving, and calls ProcessEvents::CanStop when the broker can stop. Call it at most once.
  std::unique_ptr<ShutdownWait> AwaitSafeStop();
  enum class Stopped {
    kWhole,       // Everything has ended.
    kLeftBehind,  // The logs are closed. Something else hangs, and may still use this object.
    kNotClosed,   // Not even that: the next start recovers them.
  };
  // Hands over leaderships, then closes everything; whatever hangs, within garam.shutdown.max.ms
  // and a few seconds.
  Stopped Stop();

 private:
  absl::Status OpenSecurity();
  void MakeAuthenticator();
  void OnAuthenticated(PeerRoute route, std::unique_ptr<ByteStream> stream);
  std::vector<ShardLoop*> Shards() const;
  void MakePlanes();
  absl::Status ListenToPeers();
  TcpListener::Delay Route(std::string_view first_bytes, TcpSocket& socket);
  absl::Status ListenToMonitors();
  void ListenOnExporterPort();
  void AddMetricSources();
  absl::Status MountConsole();
  void Relay(NodeId node, RelayedRequest request, Duration timeout, RelayDone done);
  void HandleRelayed(RelayedRequest request, RelayDone done);
  size_t LogDescriptorsMax() const;
  void CloseDoors();
  void EndThreads();
  void LogReady() const;

  // May be null. It is opened first, because a failure changes the configuration.
  const std::unique_ptr<TieredStore> tiered_store_;
  const BrokerConfig config_;
  ProcessEvents& events_;
  SystemClock clock_;
  SystemRandom random_;
  storage::PosixFileSystem files_;
  std::unique_ptr<DataFolder> folder_;
  std::unique_ptr<storage::KvStore> kv_;
  std::unique_ptr<storage::DiskProbe> disk_probe_;
  ThreadPool pool_;
  ThreadPool compute_pool_;
  ThreadPool probe_pool_{"garam-probe", 1};
  std::unique_ptr<Security> security_;
  std::shared_ptr<PeerCredentials> peer_credentials_;
  std::vector<std::unique_ptr<ShardLoop>> loops_;
  std::unique_ptr<ShardLoop> tunnel_loop_;  // Null if the connections between nodes are open.
  std::unique_ptr<ZooKeeperDiscovery> zookeeper_;  // May be null.
  std::unique_ptr<BrokerCore> core_;
  std::unique_ptr<PeerAuthenticator> authenticator_;
  std::unique_ptr<ControlTunnels> tunnels_;
  std::unique_ptr<ControlPlane> control_;
  std::unique_ptr<ReplicationPlane> streams_;
  std::unique_ptr<Gateway> gateway_;
  std::atomic<Gateway*> serving_{nullptr};  // The same, for other threads.
  std::unique_ptr<SharedPort> peer_port_;   // Null in a cluster of one.
  std::unique_ptr<IdleMetrics> idle_;       // Null if no port serves metrics.
  std::atomic<BrokerRunState> state_ = BrokerRunState::kStarting;
  Metrics metrics_;
  Metrics cluster_metrics_;
  std::unique_ptr<console::Console> console_;           // Null if the console is off.
  std::unique_ptr<console::SnapshotWriter> snapshots_;  // Null without an object store.
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<HttpServer> exporter_;  // Null unless the JMX exporter's port is open.
};

}  // namespace garam
