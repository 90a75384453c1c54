#include "broker/gateway/gateway.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "broker/asio/tls_stream.h"
#include "broker/config/config_listeners.h"
#include "broker/config/config_registry.h"
#include "broker/gateway/dispatch.h"
#include "broker/quota/quota_manager.h"
#include "common/executor.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kConnections{kGauge,
                                {"garam_kafka_connections", "connections",
                                 "Open client connections", "garam_kafka_connections"}};

const MetricFamily kConnectionsOpened{
    kCounter,
    {"garam_kafka_connections_opened_total", "connections", "Client connections accepted",
     "rate(garam_kafka_connections_opened_total[1m])"}};

const MetricFamily kPendingLogins{
    kGauge,
    {"garam_pending_logins", "connections",
     "Client connections that have not completed their TLS handshake or SASL login",
     "garam_pending_logins > 1000"}};

const MetricFamily kOpenFetchSessions{
    kGauge,
    {"kafka_server_fetchsessioncache_numincrementalfetchsessions", "sessions",
     "Incremental fetch sessions", "kafka_server_fetchsessioncache_numincrementalfetchsessions"}};
const MetricFamily kEvictedFetchSessions{
    kCounter,
    {"kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total", "sessions",
     "Fetch sessions that were evicted for new ones",
     "rate(kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total[5m])"}};

const MetricFamily kOpenShareSessions{
    kGauge,
    {"garam_share_sessions", "sessions",
     "Open share sessions. group.share.max.share.sessions limits them on each broker",
     "garam_share_sessions"}};

// While clients have as many connections as they may: files may give descriptors back, too.
constexpr Duration kRoomRetry = Millis(100);
// Without a memory budget in the configuration.
constexpr int64_t kDefaultMemoryBytes = int64_t{512} << 20;
constexpr size_t kShareBytesMin = size_t{16} << 20;

std::shared_ptr<GatewayMemory> MakeMemory(const BrokerConfig& config) {
  const int64_t all =
      config.memory_budget_bytes > 0 ? config.memory_budget_bytes : kDefaultMemoryBytes;
  const auto share = std::max(static_cast<size_t>(all / 4), kShareBytesMin);
  const size_t requests = config.queued_max_request_bytes.has_value()
                              ? static_cast<size_t>(*config.queued_max_request_bytes)
                              : share;
  return std::make_shared<GatewayMemory>(requests, share);
}

// As clients of the older protocol know theirs, also on a socket for both.
std::string NameOf(const boost::asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address.to_string();
  return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6()).to_string();
}

// How many the process may still open, as far as the next one's number tells: it is the lowest
// free one. `open` is any that is.
size_t FreeDescriptors(int open) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const int next = fcntl(open, F_DUPFD_CLOEXEC, 0);
  if (next < 0) return 0;
  close(next);
  constexpr rlim_t kPlenty = 1 << 30;
  return static_cast<size_t>(std::min(limit.rlim_cur, kPlenty)) - static_cast<size_t>(next);
}

std::string GivenOr(const BrokerConfig& config, const std::string& key, std::string otherwise) {
  const auto given = config.given.find(key);
  return given == config.given.end() ? std::move(otherwise) : given->second;
}

// Kafka's limits on connections are unlimited by default.
int64_t ConnectionLimit(const BrokerConfig& config, const std::string& key) {
  return ConfigInt(GivenOr(config, key, "2147483647"));
}

TokenBucket::Shape CreationShape(const BrokerConfig& config, const std::string& key) {
  const auto rate = static_cast<double>(ConnectionLimit(config, key));
  return {.per_second = rate, .most = rate};
}

// Connections that have not logged in must leave room for those that have.
PendingLogins::Limits LoginLimitsOf(const BrokerConfig& config, size_t shards) {
  constexpr size_t kLoginBytesMax = size_t{16} << 20;
  rlimit descriptors{};
  getrlimit(RLIMIT_NOFILE, &descriptors);
  const size_t connections =
      std::min({config.security.pending_logins_max, static_cast<size_t>(config.max_connections) / 2,
                static_cast<size_t>(descriptors.rlim_cur / 4)});
  return {.connections_max = std::max<size_t>(connections / shards, 1),
          .bytes_max = std::max(kLoginBytesMax / shards, config.security.login_frame_bytes_max)};
}

ConnectionLimits::Most LimitsOf(const BrokerConfig& config, boost::asio::io_context& context) {
  ConnectionLimits::Most most{.total = static_cast<size_t>(config.max_connections),
                              .per_address = static_cast<size_t>(config.max_connections_per_ip),
                              .of_addresses = {}};
  const auto overrides =
      ParseAddressCounts(GivenOr(config, "max.connections.per.ip.overrides", ""));
  for (const auto& [host, count] : overrides.value_or(std::map<std::string, int32_t>())) {
    boost::system::error_code error;
    for (const auto& address : ResolveHost(context, host, error)) {
      most.of_addresses[NameOf(address)] = static_cast<size_t>(count);
    }
    if (error) LogWarn("max.connections.per.ip.overrides: {}: {}", host, error.message());
  }
  return most;
}

}  // namespace

// Connections of addresses that open too many a second (KIP-612): unanswered for a while, so that
// whoever would try again at once waits, and then closed. On shard 0's loop.
class Gateway::HeldBack {
 public:
  explicit HeldBack(ShardLoop& loop) : loop_(loop) {}

  // `closed` runs at `until`; not after Close.
  void Hold(TcpSocket socket, MonoTime until, Task closed) {
    const uint64_t number = next_++;
    const TimerId timer = loop_.PostAt(until, [this, number, closed = std::move(closed)]() mutable {
      sockets_.erase(number);
      std::move(closed)();
    });
    sockets_.emplace(number, std::pair(std::move(socket), timer));
  }

  void Close() {
    for (const auto& [number, held] : sockets_) loop_.Cancel(held.second);
    sockets_.clear();
  }

 private:
  ShardLoop& loop_;
  uint64_t next_ = 0;
  absl::flat_hash_map<uint64_t, std::pair<TcpSocket, TimerId>> sockets_;
};

Gateway::Gateway(Broker& broker, Security& security, std::vector<ShardLoop*> loops)
    : broker_(broker),
      security_(security),
      send_pool_("garam-send", loops.size()),
      requests_(broker.clock().Mono()),
      limits_(LimitsOf(broker.config(), loops[0]->context())) {
  const std::shared_ptr<GatewayMemory> memory = MakeMemory(broker.config());
  const auto slots = static_cast<size_t>(std::max(broker.config().fetch_session_slots, 0));
  const auto share_sessions = std::make_shared<ShareSessions>(
      ShareSessions::Limits{.sessions_max = broker.config().groups.shares.sessions_max});
  for (size_t i = 0; i < loops.size(); ++i) {
    auto services = std::make_shared<ShardServices>(broker, i, memory,
                                                    (slots + loops.size() - 1) / loops.size(),
                                                    share_sessions, security.audit());
    services->send_pool = &send_pool_;
    auto pending_logins =
        std::make_unique<PendingLogins>(services, LoginLimitsOf(broker.config(), loops.size()));
    shards_.push_back(std::make_unique<Shard>(
        Shard{loops[i], std::move(services), {}, std::move(pending_logins)}));
  }
  relayed_ = std::make_shared<RelayedRequests>(shards_.back()->services);
  held_back_ = std::make_unique<HeldBack>(*loops[0]);
  constexpr char kRateKey[] = "max.connection.creation.rate";
  const BrokerConfig& config = broker.config();
  rate_.shape = CreationShape(config, kRateKey);
  for (const Listener& listener : config.listeners) {
    ListenerLoad& load = loads_.try_emplace(listener.name, broker.clock().Mono()).first->second;
    load.open_max = ConnectionLimit(config, ListenerKey(listener.name, "max.connections"));
    load.rate.shape = CreationShape(config, ListenerKey(listener.name, kRateKey));
  }
}

Gateway::~Gateway() { Stop(); }

absl::Status CannotListen(const Listener& listener, const absl::Status& why) {
  return MakeError(
      Errc::kInvalidConfig,
      absl::StrCat("cannot listen on ", listener.name, "://", listener.address.ToString(), ": ",
                   why.message(), "; is another process using it?"));
}

absl::Status Gateway::Start() {
  const BrokerConfig& config = broker_.config();
  started_ = true;
  for (const Listener& listener : config.listeners) {
    if (listener.name == config.shared_listener) continue;
    auto door = std::make_unique<TcpListener>(
        *shards_[0]->loop, listener.name,
        [this, name = listener.name](TcpSocket& socket) { return Offer(socket, name); });
    const absl::Status status =
        door->Listen({.host = listener.address.host,
                      .port = listener.address.port,
                      .backlog = config.socket_listen_backlog,
                      .receive_buffer_bytes = config.socket_receive_buffer_bytes});
    if (!status.ok()) return CannotListen(listener, status);
    if (security_.listener(listener.name).settings.protocol != SecurityProtocol::kPlaintext) {
      door->SetDeferral(DeferralOfFloods(listener.name));
    }
    listeners_.push_back(std::move(door));
  }
  for (const auto& listener : listeners_) listener->Start();
  return absl::OkStatus();
}

// A deferred connection is closed only when so many have followed that they would displace it in
// any case. The shards get equal parts of the connections, so shard 0's pending logins stand for
// all.
TcpListener::Deferral Gateway::DeferralOfFloods(const std::string& listener) {
  const auto address_of = [](const TcpSocket& socket) {
    boost::system::error_code ignored;  // The address of a connection that has ended is 0.0.0.0.
    return NameOf(socket.remote_endpoint(ignored).address());
  };
  return {.applies =
              [this, address_of](TcpSocket& socket) {
                const PendingLogins& pending = *shards_[0]->pending_logins;
                return pending.full() && pending.HasMany(address_of(socket)) &&
                       limits_.HasRoom(FreeDescriptors(socket.native_handle()));
              },
          .connections_max = LoginLimitsOf(broker_.config(), 1).connections_max,
          .on_close =
              [this, address_of, listener](const TcpSocket& socket) {
                security_.audit().LoginFailed({listener, address_of(socket), {}},
                                              PendingLogins::kDisplaced);
              }};
}

TcpListener::Delay Gateway::Offer(TcpSocket& socket, const std::string& listener) {
  ListenerLoad& load = loads_.at(listener);
  const TcpListener::Delay delay = DelayNext(socket.native_handle(), load);
  load.metrics.OnOffered(broker_.clock().Mono(), delay.time);
  if (delay.time == Duration::zero()) Adopt(std::move(socket), listener);
  return delay;
}

void Gateway::CollectMetrics(MetricSink& sink) {
  std::vector<const RequestCounts*> counts;
  for (const auto& shard : shards_) counts.push_back(&shard->services->counts);
  requests_.Collect(counts, broker_.clock().Mono(), sink);
  sink.Add(kConnections, limits_.total());
  for (auto& [listener, load] : loads_) {
    SoftwareCounts::Totals software;
    for (const auto& shard : shards_) shard->services->software.AddTo(software, listener);
    load.metrics.Collect(listener, std::move(software), broker_.clock().Mono(), sink);
  }
  sink.Add(kConnectionsOpened, opened_.value());
  size_t pending_logins = 0;
  size_t sessions = 0;
  uint64_t evictions = 0;
  for (const auto& shard : shards_) {
    pending_logins += shard->pending_logins->size();
    sessions += shard->services->sessions.size();
    evictions += shard->services->sessions.evictions();
  }
  sink.Add(kOpenFetchSessions, sessions);
  sink.Add(kEvictedFetchSessions, evictions);
  sink.Add(kPendingLogins, pending_logins);
  sink.Add(kOpenShareSessions, shards_[0]->services->share_sessions->size());
}

TcpListener::Delay Gateway::DelayNext(int descriptor, ListenerLoad& listener) {
  if (!limits_.HasRoom(FreeDescriptors(descriptor))) {
    return {kRoomRetry, "the connection limit is reached (max.connections, ulimit -n)"};
  }
  if (listener.open.load(std::memory_order_relaxed) >= listener.open_max) {
    return {kRoomRetry, "the listener is at its limit (listener.name.*.max.connections)"};
  }
  const MonoTime now = broker_.clock().Mono();
  const Duration owed = std::max(rate_.bucket.Owed(rate_.shape, now),
                                 listener.rate.bucket.Owed(listener.rate.shape, now));
  if (owed > Duration::zero()) return {owed};
  for (CreationRate* rate : {&rate_, &listener.rate}) rate->bucket.Take(rate->shape, 1, now);
  return {};
}

void Gateway::Leave(const std::string& address, const std::string& listener) {
  ListenerLoad& load = loads_.at(listener);
  load.metrics.OnClosed();
  const bool was_full = load.open.fetch_sub(1, std::memory_order_relaxed) >= load.open_max;
  if (!limits_.Leave(address) && !was_full) return;
  shards_[0]->loop->Post([this] {
    for (const auto& door : listeners_) door->Retry();
  });
}

void Gateway::Adopt(TcpSocket socket, const std::string& listener) {
  boost::system::error_code error;
  const boost::asio::ip::tcp::endpoint peer = socket.remote_endpoint(error);
  if (error) return;  // It has gone already.
  const std::string address = NameOf(peer.address());
  if (!limits_.Enter(address)) {
    LogInfo("refusing a connection from {}: the address is at its limit (max.connections.per.ip)",
            address);
    return;
  }
  opened_.Add();
  loads_.at(listener).metrics.OnOpened();
  loads_.at(listener).open.fetch_add(1, std::memory_order_relaxed);
  const MonoTime now = broker_.clock().Mono();
  if (const Duration wait = broker_.quotas().Connect(address, now); wait > Duration::zero()) {
    return held_back_->Hold(std::move(socket), now + wait,
                            [this, address, listener] { Leave(address, listener); });
  }
  Shard& to = *shards_[next_shard_++ % shards_.size()];
  const ListenerSecurity& security = security_.listener(listener);
  std::string host = "/" + RemoteAddressOf(socket);
  ClientConnection client{.stream = MakeStream(to, std::move(socket), security, address),
                          .caller = {.listener = listener,
                                     .host = std::move(host),
                                     .protocol = security.settings.protocol},
                          .address = address,
                          .port = peer.port()};
  to.loop->Post([this, &to, &security, client = std::move(client)]() mutable {
    if (client.caller.protocol == SecurityProtocol::kPlaintext) return Serve(to, std::move(client));
    AwaitLogin(to, std::move(client), security);
  });
}

std::unique_ptr<ByteStream> Gateway::MakeStream(Shard& shard, TcpSocket socket,
                                                const ListenerSecurity& listener,
                                                std::string_view address) {
  TcpSocket moved = MoveTo(*shard.loop, std::move(socket));
  const int send_buffer_bytes = broker_.config().socket_send_buffer_bytes;
  if (listener.tls == nullptr) {
    return std::make_unique<TcpStream>(std::move(moved), send_buffer_bytes);
  }
  return std::make_unique<TlsStream>(std::move(moved), listener.tls->current(),
                                     security_.pool(address), *shard.loop, /*server_name=*/"",
                                     send_buffer_bytes);
}

void Gateway::AwaitLogin(Shard& shard, ClientConnection client, const ListenerSecurity& listener) {
  std::string address = client.address;
  if (listener.sasl != nullptr) {
    client.login = std::make_unique<Login>(shard.services, listener, security_.pool(address),
                                           std::string(client.caller.address()));
  }
  shard.pending_logins->Add(std::move(client), listener,
                            [this, &shard, &listener, address = std::move(address)](
                                std::optional<ClientConnection> logged_in) {
                              if (!logged_in) return Leave(address, listener.name);
                              Serve(shard, *std::move(logged_in));
                            });
}

void Gateway::Serve(Shard& shard, ClientConnection client) {
  std::string address = client.address;
  std::string listener = client.caller.listener;
  auto connection = std::make_shared<Connection>(shard.services, std::move(client));
  shard.connections.insert(connection);
  connection->Start([this, &shard, address = std::move(address), listener = std::move(listener),
                     raw = connection.get()] {
    Leave(address, listener);
    shard.connections.erase(raw->shared_from_this());
  });
}

void Gateway::Relay(RelayedRequest request, RelayDone done) {
  shards_.back()->loop->Post(
      [relayed = relayed_, request = std::move(request), done = std::move(done)]() mutable {
        relayed->Handle(std::move(request), std::move(done));
      });
}

void Gateway::Stop() {
  if (std::exchange(stopped_, true) || !started_) return;
  shards_.back()->loop->RunAndWait([this] { relayed_->Stop(); });
  for (const auto& listener : listeners_) listener->Close();
  shards_[0]->loop->RunAndWait([this] { held_back_->Close(); });
  // Every connection that was accepted has been posted to its shard before this.
  for (const auto& shard : shards_) {
    shard->loop->RunAndWait([&shard] {
      shard->pending_logins->Stop();
      for (const auto& connection : shard->connections) connection->Stop();
      shard->connections.clear();
    });
  }
  // A connection that was sending on the pool closes its socket in the task that the job posts.
  send_pool_.Stop();
  for (const auto& shard : shards_) shard->loop->RunAndWait([] {});
  // Connections that closed themselves meanwhile have posted to shard 0: see Leave.
  shards_[0]->loop->RunAndWait([] {});
}

}  // namespace garam
