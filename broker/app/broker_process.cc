#include "broker/app/broker_process.h"

#include <sys/resource.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/app/heap_trim.h"
#include "broker/app/machine_facts.h"
#include "broker/app/process_events.h"
#include "broker/cluster/directory/lost_rows.h"
#include "broker/http/admin_routes.h"
#include "broker/peers/wire/stream_codec.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/status.h"
#include "storage/kv/rocks_kv_store.h"
#include "storage/log/append_journal.h"

namespace garam {
namespace {

const MetricFamily kBuildInfo{
    MetricKind::kGauge,
    {"garam_build_info", "", "Always 1. The labels give the broker's version and node.id",
     "count by (version) (garam_build_info)"}};

const MetricFamily kMemoryLimit{
    MetricKind::kGauge,
    {"garam_memory_limit_bytes", "bytes",
     "Memory available to the process: the container's limit, or the machine's memory",
     "process_resident_memory_bytes / garam_memory_limit_bytes > 0.9"}};

// How many syncs run side by side; threads are started when first needed.
constexpr size_t kPoolThreads = 32;
constexpr size_t kPoolThreadsPerShard = 2;

// Where it cannot be read, every start counts as another run of the machine: that costs a handshake
// and risks nothing.
std::string BootId(Random& random) {
  std::string id;
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  if (std::getline(file, id) && !id.empty()) return id;
  return absl::StrCat("unknown-", random.Next());
}

// For clients of a shared listener that connect before the broker is ready.
constexpr Duration kNotReadyRetry = Millis(50);

// The names of the connections between nodes in the audit log and in metrics.
constexpr char kPeersName[] = "GARAM_PEERS";
constexpr char kOutgoingPeersName[] = "GARAM_PEERS_OUTGOING";

// Where the other nodes connect; nothing in a cluster of one.
std::optional<Listener> PeerListenerOf(const BrokerConfig& config) {
  if (config.control_listener) return Listener{"CONTROLLER", *config.control_listener};
  const auto shared = std::ranges::find(config.listeners, config.shared_listener, &Listener::name);
  if (shared == config.listeners.end()) return std::nullopt;
  return *shared;
}

// `docker stop` kills after ten seconds: with the default of garam.shutdown.max.ms, four seconds,
// the logs are closed within eight.
constexpr Duration kHandOverGrace = Millis(300);
constexpr Duration kDoorsMax = Millis(1000);
constexpr Duration kCloseMax = Millis(3500);
constexpr Duration kThreadsMax = Millis(500);

// Begins `step`, which calls its completion on whatever thread; whether it has by `deadline`.
bool EndsBy(MonoTime deadline, std::string_view what, const std::function<void(Task)>& step) {
  auto ended = std::make_shared<std::promise<void>>();
  step([ended] { ended->set_value(); });
  if (ended->get_future().wait_until(deadline) == std::future_status::ready) return true;
  LogWarn("timed out while {}; continuing the shutdown", what);
  return false;
}

// A step that blocks.
std::function<void(Task)> OnItsOwnThread(const std::function<void()>& step) {
  return [step](Task done) {
    std::thread([step, done = std::move(done)]() mutable {
      step();
      std::move(done)();
    }).detach();
  };
}

}  // namespace

BrokerProcess::BrokerProcess(BrokerConfig config, ProcessEvents& events)
    : tiered_store_(TieredStore::Open(config)),
      config_(std::move(config)),
      events_(events),
      pool_("garam-io", kPoolThreads + config_.shards * kPoolThreadsPerShard, kCleanerThreadsMax,
            ThreadPriority::kPrompt),
      compute_pool_("garam-cpu", config_.shards * Shard::kHeavyJobsMax),
      metrics_(config_.metrics_series_max),
      cluster_metrics_(config_.metrics_series_max) {}

BrokerProcess::~BrokerProcess() = default;

absl::Status BrokerProcess::Start() {
  RETURN_IF_ERROR(OpenSecurity());
  ASSIGN_OR_RETURN(folder_, DataFolder::Open(files_, config_.data_dir, config_.node_id, random_));
  ASSIGN_OR_RETURN(kv_, OpenRows(files_, *folder_, storage::OpenRocksKvStore));
  storage::EmptyJournals(files_, *kv_, folder_->path());
  RETURN_IF_ERROR(CheckForLostRows(files_, *kv_, *folder_, random_));
  std::vector<Executor*> executors;
  for (size_t i = 0; i < config_.shards; ++i) {
    loops_.push_back(std::make_unique<ShardLoop>(absl::StrCat("garam-shard-", i)));
    executors.push_back(loops_.back().get());
  }
  TrimHeapPeriodically(*loops_[0], pool_);
  BrokerCore::Env env{std::move(executors),
                      pool_,
                      clock_,
                      random_,
                      files_,
                      *kv_,
                      *folder_,
                      BootId(random_),
                      [this] { events_.Ready(); },
                      [this](absl::Status reason) { events_.Fatal(reason); },
                      [this] { return LogDescriptorsMax(); }};
  disk_probe_ = std::make_unique<storage::DiskProbe>(files_, probe_pool_, clock_, folder_->path());
  env.disk_probe = disk_probe_.get();
  env.compute_pool = &compute_pool_;
  if (tiered_store_ != nullptr) tiered_store_->AddTo(env);
  env.do_snapshots_fail = [this] { return snapshots_ != nullptr && snapshots_->is_failing(); };
  if (config_.zookeeper) {
    zookeeper_ = std::make_unique<ZooKeeperDiscovery>(*config_.zookeeper, *loops_[0]);
    env.discovery_service = zookeeper_.get();
  }
  storage::ObjectStore* const store = env.object_store;
  core_ = std::make_unique<BrokerCore>(config_, std::move(env));
  if (store != nullptr) {
    snapshots_ = std::make_unique<console::SnapshotWriter>(
        *core_, std::bind_front(&BrokerProcess::Relay, this), *store);
    metrics_.AddSource([this](MetricSink& sink) { snapshots_->CollectMetrics(sink); });
  }
  for (const auto& loop : loops_) loop->Start();
  MakeAuthenticator();
  MakePlanes();
  RETURN_IF_ERROR(ListenToPeers());
  core_->Start(*control_, *streams_);
  // Only now can the core handle messages from other nodes.
  if (peer_port_ != nullptr) {
    streams_->Start();
    peer_port_->Start();
  }
  security_->Start();
  return ListenToMonitors();
}

absl::Status BrokerProcess::OpenSecurity() {
  ASSIGN_OR_RETURN(security_, Security::Open(config_, clock_, [this] { return core_->image(); }));
  ASSIGN_OR_RETURN(peer_credentials_, PeerCredentials::Open(config_.security.peers));
  const PeerPolicy& policy = peer_credentials_->policy();
  if (!policy.warning.empty()) LogWarn("{}", policy.warning);
  if (!policy.offered.any()) return absl::OkStatus();
  security_->audit().AddListener(kPeersName);
  if (policy.offered.tls) {
    security_->Watch(kPeersName, peer_credentials_->server_tls());
    security_->Watch(kOutgoingPeersName, peer_credentials_->client_tls());
  }
  return absl::OkStatus();
}

std::vector<ShardLoop*> BrokerProcess::Shards() const {
  std::vector<ShardLoop*> shards;
  for (const auto& loop : loops_) shards.push_back(loop.get());
  return shards;
}

// An open node has an authenticator too, because a secured one may ask it for its protections.
void BrokerProcess::MakeAuthenticator() {
  const PeerPolicy& policy = peer_credentials_->policy();
  if (policy.offered.any() || policy.initiates) {
    tunnel_loop_ = std::make_unique<ShardLoop>("garam-tunnels");
    tunnel_loop_->Start();
  }
  ShardLoop& control_loop = tunnel_loop_ != nullptr ? *tunnel_loop_ : *loops_[0];
  PeerAuthenticator::Options options;
  options.shards = Shards();
  options.control_loop = &control_loop;
  options.on_accepted = [this](PeerRoute route, std::unique_ptr<ByteStream> stream) {
    OnAuthenticated(route, std::move(stream));
  };
  options.on_refused = [this](const std::string& host, const std::string& cause) {
    security_->audit().LoginFailed({.listener = kPeersName, .host = host}, cause);
  };
  // A broker learns the addresses of the other brokers from the metadata.
  options.may_be_controller = [this](NodeId node) {
    return core_->image()->FindBroker(node) == nullptr;
  };
  authenticator_ = std::make_unique<PeerAuthenticator>(peer_credentials_, std::move(options));
  tunnels_ = std::make_unique<ControlTunnels>(control_loop, *authenticator_);
}

void BrokerProcess::OnAuthenticated(PeerRoute route, std::unique_ptr<ByteStream> stream) {
  if (route.plane == PeerPlane::kReplication) {
    return streams_->AdoptAuthenticated(route.shard, std::move(stream));
  }
  const absl::StatusOr<Tunnel> tunnel = tunnels_->Open(std::move(stream));
  if (tunnel.ok()) return control_->Adopt(tunnel->descriptor);
  LogWarn("cannot accept a control connection: {}", std::string(tunnel.status().message()));
}

// Half of what clients leave. The rest is for further clients, peers, monitors, directories and the
// key-value store.
size_t BrokerProcess::LogDescriptorsMax() const {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  const auto all = static_cast<size_t>(limit.rlim_cur);
  Gateway* const gateway = serving_;
  return (all - std::min(all, gateway == nullptr ? 0 : gateway->connections())) / 2;
}

absl::Status BrokerProcess::ListenToMonitors() {
  if (config_.http_listener || config_.exporter_listener) AddMetricSources();
  if (config_.exporter_listener) ListenOnExporterPort();
  if (!config_.http_listener) return absl::OkStatus();
  http_ = std::make_unique<HttpServer>(*loops_[0], *config_.http_listener,
                                       HttpSecurityOf(*security_, *core_));
  AddAdminRoutes(*http_, *core_, metrics_, cluster_metrics_);
  RETURN_IF_ERROR(MountConsole());
  return http_->Start();
}

// Brokers on one host often share their JVM options, so a port in use does not end the start.
void BrokerProcess::ListenOnExporterPort() {
  if (const absl::Status& status = security_->http_status(); !status.ok()) {
    WarnAlways("-javaagent: the exporter's port stays closed: {}", std::string(status.message()));
    return;
  }
  auto server = std::make_unique<HttpServer>(*loops_[0], *config_.exporter_listener,
                                             HttpSecurityOf(*security_, *core_));
  AddExporterRoutes(*server, *core_, metrics_, cluster_metrics_);
  if (const absl::Status status = server->Start("the -javaagent address"); !status.ok()) {
    LogWarn("{}; starting without metrics on that port", std::string(status.message()));
    return;
  }
  LogInfo("serving metrics on the -javaagent address {}; the JMX exporter's rules do not apply",
          config_.exporter_listener->ToString());
  exporter_ = std::move(server);
}

void BrokerProcess::AddMetricSources() {
  metrics_.AddSource(CollectProcessMetrics);
  metrics_.AddSource(storage::CollectDiskMetrics);
  idle_ = std::make_unique<IdleMetrics>(loops_, pool_);
  metrics_.AddSource([this](MetricSink& sink) { idle_->Collect(sink); });
  metrics_.AddSource([this](MetricSink& sink) {
    sink.Add(kBuildInfo,
             {{"version", GARAM_VERSION}, {"node_id", absl::StrCat(config_.node_id.value())}}, 1);
    sink.Add(kMemoryLimit, DetectMachineFacts().memory_bytes);
    if (!config_.controller_only) CollectBrokerState(state_, sink);
  });
  metrics_.AddSource([this](MetricSink& sink) { security_->CollectMetrics(sink); });
  core_->AddMetrics(metrics_, cluster_metrics_);
}

absl::Status BrokerProcess::MountConsole() {
  if (config_.console.mode == ConsoleMode::kOff) {
    AddConsoleHint(*http_, config_);
    return absl::OkStatus();
  }
  console::RelayTo relay = std::bind_front(&BrokerProcess::Relay, this);
  ASSIGN_OR_RETURN(console_, console::Console::Open(*core_, std::move(relay), GARAM_VERSION));
  http_->Mount(*console_);
  return absl::OkStatus();
}

void BrokerProcess::Relay(NodeId node, RelayedRequest request, Duration timeout, RelayDone done) {
  if (node == config_.node_id) return HandleRelayed(std::move(request), std::move(done));
  control_->Relay(node, std::move(request), timeout, std::move(done));
}

void BrokerProcess::HandleRelayed(RelayedRequest request, RelayDone done) {
  Gateway* const gateway = serving_;
  if (gateway == nullptr) return std::move(done)(absl::UnavailableError("the broker is starting"));
  if (absl::Status status = console::SnapshotWriter::SetOwnUser(config_, request.caller);
      !status.ok()) {
    return std::move(done)(std::move(status));
  }
  gateway->Relay(std::move(request), std::move(done));
}

void BrokerProcess::MakePlanes() {
  ReplicationOptions stream_options;
  if (const std::optional<Listener> listener = PeerListenerOf(config_)) {
    stream_options.listen_host = listener->address.host;
  }
  stream_options.listen_port = config_.stream_port;
  stream_options.self = [this] { return core_->identity(); };
  stream_options.authenticator = authenticator_.get();
  streams_ =
      std::make_unique<ReplicationPlane>(std::move(stream_options), Shards(), core_->events());

  ControlOptions control_options;
  control_options.self = [this] { return core_->identity(); };
  control_options.stream_port = [this] {
    return config_.stream_port == 0 ? config_.control_address.port : config_.stream_port;
  };
  control_options.on_relayed = std::bind_front(&BrokerProcess::HandleRelayed, this);
  if (authenticator_->initiates()) control_options.tunnels = tunnels_.get();
  control_ =
      std::make_unique<ControlPlane>(std::move(control_options), *loops_[0], core_->events());
}

absl::Status BrokerProcess::ListenToPeers() {
  const std::optional<Listener> listener = PeerListenerOf(config_);
  if (!listener) return absl::OkStatus();
  peer_port_ = std::make_unique<SharedPort>(
      *loops_[0], listener->name, [this](std::string_view first_bytes, TcpSocket& socket) {
        return Route(first_bytes, socket);
      });
  const absl::Status status =
      peer_port_->Listen({.host = listener->address.host, .port = listener->address.port});
  if (!status.ok()) return CannotListen(*listener, status);
  if (config_.stream_port != 0 && config_.stream_port != peer_port_->port()) {
    RETURN_IF_ERROR(streams_->Listen());
  }
  // Either port may yield an authenticated connection for either plane.
  control_->Start();
  return absl::OkStatus();
}

// A Kafka request begins with its size, which would exceed a gigabyte if it began as a peer does.
TcpListener::Delay BrokerProcess::Route(std::string_view first_bytes, TcpSocket& socket) {
  boost::system::error_code error;
  const bool is_for_nodes = config_.shared_listener.empty() || BeginsFrame(first_bytes) ||
                            ControlPlane::IsPreface(first_bytes) || RouteOfPreamble(first_bytes);
  if (is_for_nodes && !authenticator_->Screen(first_bytes, socket)) return {};
  if (BeginsFrame(first_bytes)) {
    streams_->Adopt(std::move(socket));
  } else if (is_for_nodes) {
    const int descriptor = socket.release(error);
    if (!error) control_->Adopt(descriptor);
  } else if (Gateway* const gateway = serving_) {
    if (config_.socket_receive_buffer_bytes >= 0) {
      socket.set_option(TcpSocket::receive_buffer_size(config_.socket_receive_buffer_bytes), error);
    }
    return gateway->Offer(socket, config_.shared_listener);
  } else {
    return {kNotReadyRetry};
  }
  return {};
}

absl::Status BrokerProcess::Serve() {
  security_->LoadDynamicStores();
  if (http_ != nullptr) http_->OnAclsLoaded();
  if (exporter_ != nullptr) exporter_->OnAclsLoaded();
  if (!config_.controller_only) {
    gateway_ = std::make_unique<Gateway>(*core_, *security_, Shards());
    serving_ = gateway_.get();
    RETURN_IF_ERROR(gateway_->Start());
    metrics_.AddSource([this](MetricSink& sink) { gateway_->CollectMetrics(sink); });
  }
  if (http_ != nullptr) core_->WatchCatchUp();
  if (snapshots_ != nullptr) snapshots_->Start();
  state_ = BrokerRunState::kRunning;
  LogReady();
  return absl::OkStatus();
}

void BrokerProcess::LogReady() const {
  std::vector<std::string> addresses;
  for (const Listener& listener : config_.advertised_listeners) {
    addresses.push_back(listener.address.ToString());
  }
  if (config_.controller_only) addresses.push_back(config_.control_address.ToString());
  LogInfo("garamd ready: {} {} of cluster {} at {}",
          config_.controller_only ? "controller" : "broker", config_.node_id.value(),
          core_->identity().cluster_id, absl::StrJoin(addresses, ", "));
  if (console_ != nullptr) {
    const std::vector<std::string>& urls = config_.console.urls;
    LogInfo("the console is at {}/console/",
            urls.empty() ? config_.http_listener->ToString() : urls.front());
  }
  LogInfo(
      "for tools that wait for Kafka's log: [KafkaServer id={}] started "
      "(kafka.server.KafkaServer); "
      "Transitioning from RECOVERY to RUNNING; Kafka Server started; Kafka startTimeMs: {}",
      config_.node_id.value(), clock_.WallMs());
}

std::unique_ptr<ShutdownWait> BrokerProcess::AwaitSafeStop() {
  LogInfo("told to stop; checking that no partition becomes unwritable");
  core_->AwaitSafeStop([this] { events_.CanStop(); });
  const std::vector<ShardLoop*> shards = Shards();
  return std::make_unique<ShutdownWait>(
      clock_, std::vector<Executor*>(shards.begin(), shards.end()), config_.shutdown_wait);
}

void BrokerProcess::CloseDoors() {
  if (console_ != nullptr) console_->Stop();
  if (peer_port_ != nullptr) peer_port_->Close();
  if (gateway_ != nullptr) gateway_->Stop();
  streams_->Stop();
  authenticator_->Stop();
  control_->Stop();
  tunnels_->Stop();
  if (http_ != nullptr) http_->Stop();
  if (exporter_ != nullptr) exporter_->Stop();
  if (zookeeper_ != nullptr) zookeeper_->Stop();
  security_->Stop();
}

void BrokerProcess::EndThreads() {
  if (snapshots_ != nullptr) snapshots_->Stop();
  if (tunnel_loop_ != nullptr) tunnel_loop_->Stop();
  for (auto loop = loops_.rbegin(); loop != loops_.rend(); ++loop) (*loop)->Stop();
  if (tiered_store_ != nullptr) tiered_store_->Stop();
  pool_.Stop();
  compute_pool_.Stop();
  probe_pool_.Stop();
}

BrokerProcess::Stopped BrokerProcess::Stop() {
  state_ = BrokerRunState::kTransferringLeaderships;
  if (snapshots_ != nullptr) snapshots_->Cancel();
  const MonoTime handed_over = clock_.Mono() + config_.shutdown_max;
  const MonoTime closed = handed_over + kCloseMax;
  EndsBy(handed_over + kHandOverGrace, "transferring leaderships",
         [&](Task done) { core_->HandOver(handed_over, std::move(done)); });
  // Whoever does not go must not keep the logs from being closed.
  bool whole = EndsBy(clock_.Mono() + kDoorsMax, "closing connections",
                      OnItsOwnThread([this] { CloseDoors(); }));
  if (!EndsBy(closed, "closing the logs", [this](Task done) { core_->Stop(std::move(done)); })) {
    return Stopped::kNotClosed;
  }
  whole = whole && EndsBy(clock_.Mono() + kThreadsMax, "stopping threads",
                          OnItsOwnThread([this] { EndThreads(); }));
  return whole ? Stopped::kWhole : Stopped::kLeftBehind;
}

}  // namespace garam
