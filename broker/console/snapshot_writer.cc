#include "broker/console/snapshot_writer.h"

#include <pthread.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <set>
#include <utility>

#include "client/backup/tiered/cluster_state.h"
#include "client/backup/tiered/snapshots.h"
#include "common/escape.h"
#include "common/logging.h"
#include "common/status.h"
#include "common/text/numbers.h"
#include "storage/remote/object_keys.h"
#include "storage/remote/store_identity.h"

namespace garam::console {
namespace {

const MetricFamily kSnapshotAge{
    MetricKind::kGauge,
    {"garam_remote_snapshot_age_seconds", "seconds",
     "The age of the newest snapshot of topics, ACLs and group offsets that this broker has seen "
     "in the object store. If there is none, the time since the broker first looked",
     "min(garam_remote_snapshot_age_seconds) > 600"}};

// No login has this method, so only a node can put it into a request.
constexpr char kSnapshotLoginMethod[] = "snapshot";

constexpr Duration kStoreIdPollInterval = std::chrono::seconds(1);
constexpr Duration kSnapshotRetryInterval = std::chrono::seconds(10);
constexpr Duration kSnapshotWarningInterval = std::chrono::minutes(1);
constexpr client::milliseconds kSnapshotReadTimeout{10'000};

Duration SnapshotIntervalOf(const BrokerConfig& config) {
  int64_t interval_ms = 60'000;
  const auto given = config.given.find("garam.remote.snapshot.interval.ms");
  if (int64_t value = 0; given != config.given.end() && ParseNumber(given->second, value)) {
    interval_ms = value;
  }
  return BoundedMillis(interval_ms);
}

// Kafka's protocol does not show them.
void AddRaftGroups(const MetadataImage& image, RaftGroupId next_group, backup::Manifest& manifest) {
  for (backup::Topic& topic : manifest.topics) {
    topic.next_group_in_keys = storage::GroupInKeys(next_group);
    const std::shared_ptr<const TopicImage> found = image.FindTopic(topic.id);
    if (found == nullptr) continue;
    for (size_t i = 0; i < std::min(topic.partitions.size(), found->partitions.size()); ++i) {
      topic.partitions[i].group_in_keys = storage::GroupInKeys(found->partitions[i].group);
    }
  }
}

}  // namespace

SnapshotWriter::SnapshotWriter(const Broker& broker, RelayTo relay, storage::ObjectStore& store)
    : broker_(broker),
      relay_(std::move(relay)),
      store_(store),
      interval_(SnapshotIntervalOf(broker.config())) {}

absl::Status SnapshotWriter::SetOwnUser(const BrokerConfig& config, RelayedCaller& caller) {
  const AuthorizerSettings& authorizer = config.security.authorizer;
  if (caller.login_method != kSnapshotLoginMethod || !authorizer.enabled) return absl::OkStatus();
  if (authorizer.super_users.empty()) {
    return MakeError(Errc::kInvalidConfig, "with an authorizer, every broker needs super.users");
  }
  caller.user = *authorizer.super_users.begin();
  return absl::OkStatus();
}

void SnapshotWriter::Start() {
  thread_ = std::thread([this] { Run(); });
}

void SnapshotWriter::Cancel() {
  const MutexLock lock(mutex_);
  is_cancelled_ = true;
  cancelled_.notify_all();
}

void SnapshotWriter::Stop() {
  if (!thread_.joinable()) return;
  Cancel();
  store_.Cancel();
  thread_.join();
}

bool SnapshotWriter::Wait(Duration time) {
  MutexLock lock(mutex_);
  return !cancelled_.wait_for(lock.native(), time, [this] { return is_cancelled_.load(); });
}

void SnapshotWriter::Run() {
  pthread_setname_np(pthread_self(), "garam-snapshot");
  for (Duration pause{}; Wait(pause);) {
    const std::shared_ptr<const MetadataImage> image = broker_.image();
    const uint64_t store_id = image->remote_store_id();
    pause = std::min(interval_, kStoreIdPollInterval);
    if (store_id == 0) continue;
    if (newest_ms_ == 0) newest_ms_ = broker_.clock().WallMs();
    if (image->remote_store_claimant() == kNoNode) continue;
    absl::Status status = storage::CheckIdentity(store_, store_id, image->remote_store_claimant());
    if (status.ok()) status = WriteIfDue(store_id);
    if (!is_cancelled_) Report(status);
    pause = status.ok() ? interval_ : std::min(interval_, kSnapshotRetryInterval);
  }
}

// The live broker with the lowest ID writes. It may lack the store, so the others follow in turn.
bool SnapshotWriter::IsDue(int64_t age_ms) const {
  const std::set<NodeId> live = broker_.live_brokers();
  const int64_t rank = std::distance(live.begin(), live.lower_bound(broker_.config().node_id));
  // The clock of the last writer may be ahead.
  return rank == 0 ||
         Millis(std::abs(age_ms) / (rank + 1)) >= std::chrono::floor<Millis>(interval_);
}

absl::Status SnapshotWriter::WriteIfDue(uint64_t store_id) {
  const backup::Snapshots snapshots(store_, storage::ClusterPrefix(store_id));
  ASSIGN_OR_RETURN(const backup::SnapshotListing listing, snapshots.List());
  if (!listing.snapshots.empty()) newest_ms_ = listing.snapshots.back().current_ms;
  const int64_t now_ms = broker_.clock().WallMs();
  if (!IsDue(now_ms - newest_ms_)) return absl::OkStatus();
  RelayedCaller caller{.user = std::string(kAnonymousUser),
                       .address = "127.0.0.1",
                       .login_method = kSnapshotLoginMethod};
  // The client would report this broker's own refusal as a timeout.
  RETURN_IF_ERROR(SetOwnUser(broker_.config(), caller));
  const RelayTo relay = [this](NodeId node, RelayedRequest request, Duration timeout,
                               RelayDone done) {
    const MutexLock lock(mutex_);
    if (!is_cancelled_) relay_(node, std::move(request), timeout, std::move(done));
  };
  RelayNetwork network(broker_, relay, is_cancelled_, std::move(caller));
  client::Client client({.bootstrap = {RelayNetwork::Self()},
                         .client_id = "garam-snapshot",
                         .request_timeout = kSnapshotReadTimeout,
                         .api_timeout = kSnapshotReadTimeout},
                        network, [](std::string_view /*warning*/) {});
  const RaftGroupId next_group = broker_.image()->next_group();
  ASSIGN_OR_RETURN(backup::Manifest manifest, backup::ReadClusterState(client, network));
  AddRaftGroups(*broker_.image(), next_group, manifest);
  if (is_cancelled_) return absl::CancelledError();
  RETURN_IF_ERROR(snapshots.Add(listing, manifest, now_ms));
  newest_ms_ = now_ms;
  return snapshots.DeleteOutdated(listing);
}

void SnapshotWriter::Report(const absl::Status& status) {
  failures_ = status.ok() ? 0 : failures_ + 1;
  const MonoTime now = broker_.clock().Mono();
  if (status.ok() || now < quiet_until_) return;
  quiet_until_ = now + kSnapshotWarningInterval;
  LogWarn("cannot update the cluster's snapshots in {}, and will retry: {}", store_.name(),
          EscapeControls(std::string(status.message())));
}

void SnapshotWriter::CollectMetrics(MetricSink& sink) const {
  const int64_t newest_ms = newest_ms_;
  if (newest_ms == 0) return;
  const int64_t age_ms = std::max<int64_t>(broker_.clock().WallMs() - newest_ms, 0);
  sink.Add(kSnapshotAge, static_cast<double>(age_ms) / 1000);
}

}  // namespace garam::console
