#include "broker/config/broker_config.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/config/config_cluster.h"
#include "broker/config/config_initial_users.h"
#include "broker/config/config_registry.h"
#include "broker/config/config_security.h"
#include "broker/config/config_sources.h"
#include "broker/config/config_tiering.h"
#include "broker/config/ignored_settings.h"
#include "broker/config/jmx_exporter.h"
#include "broker/config/topic_config_parse.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr char kReplicaSelectors[] = "org.apache.kafka.common.replica.";
constexpr char kUsedAnyway[] = "; the value is used anyway";
constexpr int64_t kMemoryBudgetMax = int64_t{1} << 30;
constexpr int64_t kMemoryBudgetMin = int64_t{64} << 20;
constexpr size_t kCoresPerShard = 4;
// The most of the machine's memory that keys under compaction take, unless it is set.
constexpr int64_t kDedupeShare = 8;

class Loader {
 public:
  explicit Loader(const ConfigSources& sources) : sources_(sources) {}

  absl::StatusOr<LoadedConfig> Load(const std::optional<JmxExporter>& exporter);

 private:
  void CheckGuards();
  void CheckUnusedProtections();
  void CheckListenerLimits();
  absl::Status LoadNode();
  void LoadReplicaSelector();
  absl::Status LoadTopics();
  absl::Status LoadGroups();
  // Returns the errors of times that contradict each other.
  std::vector<absl::Status> LoadGroupTimes(const std::string& kind, ConsumerTimes& times);
  // As LoadGroupTimes, but contradictions are warnings, because a release ignored these keys.
  void LoadFormerlyIgnoredGroupTimes(const std::string& kind, ConsumerTimes& times);
  // Checks the key `kind`.`what` against `kind`.min.`what` and `kind`.max.`what`.
  absl::Status CheckGroupDefault(const std::string& kind, const char* what) const;
  void LoadStreamsGroups();
  void LoadShareGroups();
  absl::Status LoadConsumerGroups();
  void LoadTransactions();
  absl::Status LoadTimings();
  void LoadRequests();
  void LoadMachine();
  // The topic default `key` from a coarser key, unless the exact one is set.
  absl::Status LoadCoarse(const char* topic_key, const char* exact, const char* coarse,
                          int64_t unit_ms);

  void Warn(std::string_view key, std::string_view what) {
    warnings_.push_back(settings_.Message(key, what));
  }
  Duration MillisOf(const char* key) const { return BoundedMillis(*settings_.Int(key)); }

  const ConfigSources& sources_;
  ConfigSettings settings_;
  BrokerConfig config_;
  std::vector<std::string> notes_;
  std::vector<std::string> warnings_;
};

absl::StatusOr<LoadedConfig> Loader::Load(const std::optional<JmxExporter>& exporter) {
  ASSIGN_OR_RETURN(MergedConfig merged, MergeConfig(sources_));
  settings_ = std::move(merged.settings);
  notes_ = std::move(merged.notes);
  warnings_ = std::move(merged.warnings);
  CheckGuards();
  RETURN_IF_ERROR(LoadNode());
  if (exporter) config_.exporter_listener = exporter->address;
  RETURN_IF_ERROR(LoadClusterConfig(settings_, sources_.machine, config_, warnings_));
  if (config_.zookeeper) {
    const auto& tls = config_.zookeeper->tls = ZooKeeperTlsOf(settings_, sources_.environment);
    if (!tls.ok()) warnings_.emplace_back(tls.status().message());
  }
  CheckUnusedProtections();
  RETURN_IF_ERROR(LoadSecurityConfig(sources_, std::move(merged.security_problems), settings_,
                                     config_, warnings_));
  if (exporter && !AdmitJmxExporter(*exporter, sources_, config_, warnings_)) {
    config_.exporter_listener.reset();
  }
  RETURN_IF_ERROR(LoadInitialUsersKey(settings_, config_, warnings_));
  for (std::string& warning :
       WarningsAboutVariables(sources_.environment, settings_, config_.security)) {
    warnings_.push_back(std::move(warning));
  }
  CheckListenerLimits();
  RETURN_IF_ERROR(LoadTopics());
  RETURN_IF_ERROR(LoadGroups());
  LoadTransactions();
  RETURN_IF_ERROR(LoadTimings());
  LoadRequests();
  LoadMachine();
  LoadTieringConfig(settings_, merged.tiering_problems, sources_.environment, config_, warnings_);
  config_.given = settings_.Given();
  return LoadedConfig{
      .config = std::move(config_), .notes = std::move(notes_), .warnings = std::move(warnings_)};
}

// A guard that cannot work is never ignored silently. Release 729dd57 started with these keys, so
// they are warnings.
void Loader::CheckGuards() {
  constexpr std::pair<const char*, const char*> kGuards[] = {
      {"create.topic.policy.class.name",
       "Garam does not run Java classes, so no policy checks new topics"},
      {"alter.config.policy.class.name",
       "Garam does not run Java classes, so no policy checks configuration changes"},
      {"client.quota.callback.class",
       "Garam does not run Java classes, so only quotas set with kafka-configs apply"},
      {"cordoned.log.dirs", "new replicas are still placed in the data directory"},
  };
  for (const auto& [key, why] : kGuards) {
    if (!settings_.Text(key).empty()) Warn(key, absl::StrCat(kNotEnforced, why));
  }
}

// These keys have no effect in Kafka either, unless another key turns the protection on.
void Loader::CheckUnusedProtections() {
  constexpr char kCertificates[] = "ssl.client.auth";
  constexpr char kOpenResources[] = "allow.everyone.if.no.acl.found";
  const bool applies = std::ranges::any_of(config_.security.listeners, [&](const auto& each) {
    return each.second.protocol == SecurityProtocol::kSsl ||
           settings_.Lookup(ListenerKey(each.first, kCertificates)).has_value();
  });
  if (settings_.Text(kCertificates) == "required" && !applies) {
    Warn(kCertificates, absl::StrCat(kNotEnforced,
                                     "no listener uses SSL, and a SASL_SSL listener needs "
                                     "listener.name.NAME.ssl.client.auth"));
  }
  if (settings_.Lookup(kOpenResources) && !settings_.Bool(kOpenResources) &&
      !settings_.Lookup("authorizer.class.name")) {
    Warn(kOpenResources, absl::StrCat(kNotEnforced, "set authorizer.class.name"));
  }
}

// The gateway enforces the limits of client listeners.
void Loader::CheckListenerLimits() {
  for (const auto& setting : settings_.Given()) {
    const std::string& key = setting.first;
    const ConfigOption* const limit = FindListenerLimit(key);
    const auto is_limited = [&](const Listener& listener) {
      return ListenerKey(listener.name, limit->name) == key;
    };
    if (limit != nullptr && std::ranges::none_of(config_.listeners, is_limited)) {
      Warn(key, "this limit is not enforced: no client listener has that name");
    }
  }
}

absl::Status Loader::LoadNode() {
  const std::optional<int64_t> node = settings_.Int("node.id");
  const std::optional<int64_t> broker = settings_.Int("broker.id");
  if (node.has_value() && broker.has_value() && *node != *broker) {
    return settings_.Error("broker.id", "must be the same as node.id, or not be set");
  }
  if (broker.value_or(0) < 0) {
    return settings_.Error("broker.id", "broker IDs are not generated automatically: set node.id");
  }
  const bool listed = !settings_.List("controller.quorum.voters").empty();
  if (!node.has_value() && !broker.has_value() && listed) {
    return MakeError(Errc::kInvalidConfig,
                     "node.id: must be set when controller.quorum.voters is set");
  }
  config_.node_id = NodeId(static_cast<int32_t>(node.value_or(broker.value_or(1))));

  const std::vector<std::string> roles = settings_.List("process.roles");
  config_.controller_only = !roles.empty() && std::ranges::count(roles, "broker") == 0;
  std::vector<std::string> folders = settings_.List("log.dirs");
  if (folders.empty()) folders.push_back(settings_.Text("log.dir"));
  if (folders.size() > 1) {
    notes_.push_back(absl::StrCat("log.dirs: only one directory, ", folders[0], ", is used"));
  }
  config_.data_dir = folders[0];
  const std::string rack = settings_.Text("broker.rack");
  if (!rack.empty()) config_.rack = rack;
  LoadReplicaSelector();
  return absl::OkStatus();
}

// Kafka's classes by name; there is no place for others.
void Loader::LoadReplicaSelector() {
  const std::string selector = settings_.Text("replica.selector.class");
  config_.rack_aware_reads =
      selector == absl::StrCat(kReplicaSelectors, "RackAwareReplicaSelector");
  if (selector.empty() || config_.rack_aware_reads ||
      selector == absl::StrCat(kReplicaSelectors, "LeaderSelector")) {
    return;
  }
  notes_.push_back(absl::StrCat("replica.selector.class: ", selector,
                                " is not available: consumers read from leaders"));
}

absl::Status Loader::LoadTopics() {
  config_.num_partitions = static_cast<int32_t>(*settings_.Int("num.partitions"));
  if (const auto factor = settings_.Int("default.replication.factor"); factor.has_value()) {
    config_.default_replication_factor = static_cast<int32_t>(*factor);
  }
  config_.auto_create_topics = settings_.Bool("auto.create.topics.enable");
  config_.delete_topic_enable = settings_.Bool("delete.topic.enable");
  config_.auto_leader_rebalance = settings_.Bool("auto.leader.rebalance.enable");
  config_.read_only_enable = settings_.Bool("garam.read.only.enable");
  config_.leader_settle = MillisOf("garam.leader.settle.ms");
  config_.voter_dead_max = MillisOf("garam.voter.dead.max.ms");
  config_.replica_lag_time_max = MillisOf("replica.lag.time.max.ms");
  config_.retention_check_every = MillisOf("log.retention.check.interval.ms");
  config_.producer_expiration = MillisOf("producer.id.expiration.ms");
  config_.background_bytes_per_second_min = *settings_.Int("garam.background.min.bytes.per.second");
  config_.copy_bytes_per_second = *settings_.Int("garam.copy.bytes.per.second");
  config_.journal_logs_min = static_cast<size_t>(*settings_.Int("garam.journal.min.logs"));
  config_.metadata_segment_bytes = *settings_.Int("garam.metadata.segment.bytes");
  for (const TopicOption& topic : TopicOptions()) {
    const ConfigSetting* setting = settings_.Find(topic.broker_key);
    if (setting == nullptr || ConfigTrim(setting->value).empty()) continue;
    config_.topic_defaults[std::string(topic.option.name)] = ConfigTrim(setting->value);
  }
  constexpr int64_t kMinuteMs = 60'000;
  constexpr int64_t kHourMs = 60 * kMinuteMs;
  RETURN_IF_ERROR(
      LoadCoarse("retention.ms", "log.retention.ms", "log.retention.minutes", kMinuteMs));
  RETURN_IF_ERROR(LoadCoarse("retention.ms", "log.retention.ms", "log.retention.hours", kHourMs));
  RETURN_IF_ERROR(LoadCoarse("segment.ms", "log.roll.ms", "log.roll.hours", kHourMs));
  RETURN_IF_ERROR(
      LoadCoarse("segment.jitter.ms", "log.roll.jitter.ms", "log.roll.jitter.hours", kHourMs));
  return ParseTopicConfig(config_.topic_defaults, {}).status();
}

absl::Status Loader::LoadGroups() {
  GroupSettings& groups = config_.groups;
  groups.limits.session_timeout_min = MillisOf("group.min.session.timeout.ms");
  groups.limits.session_timeout_max = MillisOf("group.max.session.timeout.ms");
  groups.limits.initial_rebalance_delay = MillisOf("group.initial.rebalance.delay.ms");
  groups.limits.group_size_max = static_cast<size_t>(*settings_.Int("group.max.size"));
  groups.limits.groups_max = static_cast<size_t>(*settings_.Int("garam.groups.max"));
  groups.limits.offset_metadata_length_max =
      static_cast<size_t>(*settings_.Int("offset.metadata.max.bytes"));
  groups.limits.offsets_retention =
      BoundedMillis(*settings_.Int("offsets.retention.minutes") * 60'000);
  groups.expiry_check_every = MillisOf("offsets.retention.check.interval.ms");
  groups.commit_timeout = MillisOf("offsets.commit.timeout.ms");
  groups.topic.partitions = static_cast<int32_t>(*settings_.Int("offsets.topic.num.partitions"));
  groups.topic.replication_factor = settings_.Int("offsets.topic.replication.factor");
  if (groups.limits.session_timeout_min > groups.limits.session_timeout_max) {
    return settings_.Error("group.min.session.timeout.ms",
                           "must not be above group.max.session.timeout.ms");
  }
  LoadStreamsGroups();
  LoadShareGroups();
  return LoadConsumerGroups();
}

absl::Status Loader::CheckGroupDefault(const std::string& kind, const char* what) const {
  const std::string key = absl::StrCat(kind, ".", what);
  const std::string least = absl::StrCat(kind, ".min.", what);
  const std::string most = absl::StrCat(kind, ".max.", what);
  const int64_t value = *settings_.Int(key);
  if (*settings_.Int(least) <= value && value <= *settings_.Int(most)) return absl::OkStatus();
  return settings_.Error(key, absl::StrCat("must be between ", least, " and ", most));
}

// `kind`: group.consumer, group.share or group.streams.
std::vector<absl::Status> Loader::LoadGroupTimes(const std::string& kind, ConsumerTimes& times) {
  std::vector<absl::Status> errors;
  for (const auto& [what, place] : {std::pair("assignment.interval.ms", &times.assignment_interval),
                                    std::pair("heartbeat.interval.ms", &times.heartbeat_interval),
                                    std::pair("session.timeout.ms", &times.session_timeout)}) {
    *place = MillisOf(absl::StrCat(kind, ".", what).c_str());
    if (absl::Status status = CheckGroupDefault(kind, what); !status.ok()) {
      errors.push_back(std::move(status));
    }
  }
  if (times.heartbeat_interval >= times.session_timeout) {
    errors.push_back(settings_.Error(absl::StrCat(kind, ".heartbeat.interval.ms"),
                                     absl::StrCat("must be below ", kind, ".session.timeout.ms")));
  }
  return errors;
}

void Loader::LoadFormerlyIgnoredGroupTimes(const std::string& kind, ConsumerTimes& times) {
  const std::string heartbeat = absl::StrCat(kind, ".heartbeat.interval.ms");
  const std::string session = absl::StrCat(kind, ".session.timeout.ms");
  if (MillisOf(heartbeat.c_str()) >= MillisOf(session.c_str())) {
    Warn(heartbeat, absl::StrCat("must be below ", session, "; the defaults of both are used"));
    settings_.Unset(heartbeat);
    settings_.Unset(session);
  }
  for (const absl::Status& error : LoadGroupTimes(kind, times)) {
    warnings_.push_back(absl::StrCat(error.message(), kUsedAnyway));
  }
}

// Both releases ignored these keys, so their contradictions are warnings.
void Loader::LoadShareGroups() {
  ShareGroupLimits& limits = config_.groups.limits.shares;
  LoadFormerlyIgnoredGroupTimes("group.share", limits);
  limits.group_size_max = static_cast<size_t>(*settings_.Int("group.share.max.size"));
  for (const char* const what :
       {"delivery.count.limit", "partition.max.record.locks", "record.lock.duration.ms"}) {
    if (const absl::Status status = CheckGroupDefault("group.share", what); !status.ok()) {
      warnings_.push_back(absl::StrCat(status.message(), kUsedAnyway));
    }
  }
  ShareBrokerSettings& shares = config_.groups.shares;
  shares.defaults.delivery_count_limit =
      static_cast<int16_t>(*settings_.Int("group.share.delivery.count.limit"));
  shares.defaults.record_locks_max =
      static_cast<int32_t>(*settings_.Int("group.share.partition.max.record.locks"));
  shares.defaults.lock_duration = MillisOf("group.share.record.lock.duration.ms");
  shares.sessions_max = static_cast<size_t>(*settings_.Int("group.share.max.share.sessions"));
  shares.write_timeout = MillisOf("share.coordinator.write.timeout.ms");
}

// Release 729dd57 ignored these keys, so their contradictions are warnings.
void Loader::LoadStreamsGroups() {
  StreamsGroupLimits& limits = config_.groups.limits.streams;
  LoadFormerlyIgnoredGroupTimes("group.streams", limits);
  limits.initial_rebalance_delay = MillisOf("group.streams.initial.rebalance.delay.ms");
  limits.standby_replicas =
      static_cast<int32_t>(*settings_.Int("group.streams.num.standby.replicas"));
  limits.rack_tags = settings_.List("group.streams.rack.aware.assignment.tags");
  limits.group_size_max = static_cast<size_t>(*settings_.Int("group.streams.max.size"));
  if (limits.standby_replicas > *settings_.Int("group.streams.max.standby.replicas")) {
    Warn("group.streams.num.standby.replicas",
         absl::StrCat("must not be above group.streams.max.standby.replicas", kUsedAnyway));
  }
}

absl::Status Loader::LoadConsumerGroups() {
  ConsumerGroupLimits& limits = config_.groups.limits.consumers;
  const std::vector<absl::Status> errors = LoadGroupTimes("group.consumer", limits);
  if (!errors.empty()) return errors.front();
  limits.group_size_max = static_cast<size_t>(*settings_.Int("group.consumer.max.size"));
  const std::string policy =
      absl::AsciiStrToLower(settings_.Text("group.consumer.migration.policy"));
  limits.upgrades = policy == "upgrade" || policy == "bidirectional";
  limits.downgrades = policy == "downgrade" || policy == "bidirectional";
  if (!limits.upgrades && !limits.downgrades && policy != "disabled") {
    return settings_.Error("group.consumer.migration.policy",
                           "must be disabled, upgrade, downgrade or bidirectional");
  }
  limits.assignors = settings_.List("group.consumer.assignors");
  if (!limits.assignors.empty()) return absl::OkStatus();
  return settings_.Error("group.consumer.assignors", "must name at least one assignor");
}

void Loader::LoadTransactions() {
  TransactionSettings& transactions = config_.transactions;
  TransactionalIdLimits& limits = transactions.limits;
  limits.timeout_max = MillisOf("transaction.max.timeout.ms");
  limits.id_expiration = MillisOf("transactional.id.expiration.ms");
  limits.abort_retry_interval =
      MillisOf("transaction.abort.timed.out.transaction.cleanup.interval.ms");
  limits.wait_max = MillisOf("add.partitions.to.txn.retry.backoff.max.ms");
  limits.ids_max = static_cast<size_t>(*settings_.Int("garam.transactional.ids.max"));
  limits.partitions_max = static_cast<size_t>(*settings_.Int("garam.transaction.partitions.max"));
  transactions.of_partition = {
      .open_max = static_cast<size_t>(*settings_.Int("garam.partition.transactions.open.max")),
      .aborted_max =
          static_cast<size_t>(*settings_.Int("garam.partition.transactions.aborted.max"))};
  transactions.expiry_check_every =
      MillisOf("transaction.remove.expired.transaction.cleanup.interval.ms");
  InternalTopicSettings& topic = transactions.topic;
  topic.partitions = static_cast<int32_t>(*settings_.Int("transaction.state.log.num.partitions"));
  topic.replication_factor = settings_.Int("transaction.state.log.replication.factor");
  topic.min_insync_replicas = settings_.Int("transaction.state.log.min.isr");
  topic.segment_bytes = static_cast<int32_t>(*settings_.Int("transaction.state.log.segment.bytes"));
}

absl::Status Loader::LoadCoarse(const char* topic_key, const char* exact, const char* coarse,
                                int64_t unit_ms) {
  const std::optional<int64_t> value = settings_.Int(coarse);
  if (!value.has_value()) return absl::OkStatus();
  // Time without an end is -1; no time at all makes sense for a jitter only.
  const bool jitter = std::string_view(topic_key) == "segment.jitter.ms";
  if (*value < -1 || (*value == 0 && !jitter)) {
    return settings_.Error(coarse, "must be above 0, or -1");
  }
  if (settings_.Find(exact) != nullptr) return absl::OkStatus();
  // Minutes, asked first, win over hours.
  config_.topic_defaults.emplace(topic_key, absl::StrCat(*value < 0 ? -1 : *value * unit_ms));
  return absl::OkStatus();
}

absl::Status Loader::LoadTimings() {
  config_.scrub_bytes_per_second = *settings_.Int("garam.scrub.mb.per.second") << 20;
  CleanerSettings& cleaner = config_.cleaner;
  cleaner.enable = settings_.Bool("log.cleaner.enable");
  cleaner.threads = static_cast<size_t>(*settings_.Int("log.cleaner.threads"));
  cleaner.dedupe_bytes = *settings_.Int("log.cleaner.dedupe.buffer.size");
  cleaner.backoff = MillisOf("log.cleaner.backoff.ms");
  cleaner.bytes_per_second = CleanerRate(settings_.Text("log.cleaner.io.max.bytes.per.second"));
  config_.heartbeat = MillisOf("garam.heartbeat.ms");
  config_.suspect = MillisOf("garam.suspect.ms");
  config_.election = MillisOf("garam.election.ms");
  config_.degraded_after = MillisOf("garam.degraded.ms");
  config_.shutdown_max = MillisOf("garam.shutdown.max.ms");
  const Duration wait = MillisOf("garam.shutdown.wait.ms");
  config_.shutdown_wait = wait < Duration::zero() ? kForever : wait;
  if (config_.suspect < 2 * config_.heartbeat) {
    return settings_.Error("garam.suspect.ms", "must be at least twice garam.heartbeat.ms");
  }
  if (config_.election < 2 * config_.heartbeat) {
    return settings_.Error("garam.election.ms", "must be at least twice garam.heartbeat.ms");
  }
  return absl::OkStatus();
}

void Loader::LoadRequests() {
  const auto small = [&](const char* key) { return static_cast<int32_t>(*settings_.Int(key)); };
  config_.socket_request_max_bytes = *settings_.Int("socket.request.max.bytes");
  config_.fetch_max_bytes = *settings_.Int("fetch.max.bytes");
  config_.fetch_session_slots = small("max.incremental.fetch.session.cache.slots");
  config_.metrics_series_max = static_cast<size_t>(*settings_.Int("garam.metrics.series.max"));
  config_.request_partitions_max = small("max.request.partition.size.limit");
  config_.connections_max_idle = MillisOf("connections.max.idle.ms");
  config_.quota_samples = static_cast<int32_t>(*settings_.Int("quota.window.num"));
  config_.quota_sample = std::chrono::seconds(*settings_.Int("quota.window.size.seconds"));
  if (config_.connections_max_idle < Duration::zero()) config_.connections_max_idle = kForever;
  config_.max_connections = small("max.connections");
  config_.max_connections_per_ip = small("max.connections.per.ip");
  config_.socket_listen_backlog = small("socket.listen.backlog.size");
  config_.socket_send_buffer_bytes = small("socket.send.buffer.bytes");
  config_.socket_receive_buffer_bytes = small("socket.receive.buffer.bytes");
  const int64_t queued = *settings_.Int("queued.max.request.bytes");
  if (queued > 0) config_.queued_max_request_bytes = queued;
}

void Loader::LoadMachine() {
  config_.memory_budget_bytes = *settings_.Int("garam.memory.budget.bytes");
  if (config_.memory_budget_bytes == 0) {
    config_.memory_budget_bytes =
        std::clamp(sources_.machine.memory_bytes / 4, kMemoryBudgetMin, kMemoryBudgetMax);
  }
  if (settings_.Find("log.cleaner.dedupe.buffer.size") == nullptr &&
      sources_.machine.memory_bytes > 0) {
    config_.cleaner.dedupe_bytes =
        std::min(config_.cleaner.dedupe_bytes, sources_.machine.memory_bytes / kDedupeShare);
  }
  const size_t cores = std::max<size_t>(sources_.machine.cores, 1);
  config_.shards = static_cast<size_t>(
      settings_.Int("garam.shards")
          .value_or(static_cast<int64_t>((cores + kCoresPerShard - 1) / kCoresPerShard)));
  const std::string level = settings_.Text("garam.log.level");
  config_.log_level = level == "debug"   ? LogLevel::kDebug
                      : level == "warn"  ? LogLevel::kWarn
                      : level == "error" ? LogLevel::kError
                                         : LogLevel::kInfo;
}

void AppendHelp(const ConfigOption& option, std::string_view name, std::string& help) {
  absl::StrAppend(&help, "  ", std::string(name), "  (", std::string(ConfigTypeName(option.type)));
  if (option.fallback != nullptr && *option.fallback != '\0') {
    absl::StrAppend(&help, ", default ", option.fallback);
  }
  absl::StrAppend(&help, ")\n      ", std::string(option.doc), "\n");
}

}  // namespace

absl::StatusOr<LoadedConfig> LoadBrokerConfig(const ConfigSources& sources) {
  const std::optional<JmxExporter> exporter = FindJmxExporter(sources.environment);
  absl::StatusOr<LoadedConfig> loaded = Loader(sources).Load(exporter);
  if (loaded.ok() || !exporter) return loaded;
  // An error in settings that only the exporter's port uses must not end the start.
  ASSIGN_OR_RETURN(LoadedConfig without_port, Loader(sources).Load(std::nullopt));
  without_port.warnings.push_back(
      absl::StrCat("-javaagent: the exporter's port stays closed: ", loaded.status().message()));
  return without_port;
}

std::string BrokerConfigHelp() {
  std::string help =
      "Configuration keys. Set them in server.properties, with --set key=value, or as environment\n"
      "variables (KAFKA_ and the key in upper case, with '.' as '_', '_' as '__', '-' as '___').\n"
      "--set overrides the environment, and the environment overrides the file.\n\n";
  for (const ConfigOption& option : BrokerOptions()) AppendHelp(option, option.name, help);
  absl::StrAppend(&help, "\nTopic defaults:\n\n");
  for (const TopicOption& topic : TopicOptions()) {
    if (!topic.broker_key.empty()) AppendHelp(topic.option, topic.broker_key, help);
  }
  return help;
}

}  // namespace garam
