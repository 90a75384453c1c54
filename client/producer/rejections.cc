#include "client/producer/rejections.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "client/core/read_only.h"
#include "client/requests/configs.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::producer {
namespace {

constexpr Millis kRejectionSearchTimeout{1000};
constexpr std::chrono::seconds kRejectionCheckInterval{1};
// A producer that makes progress may still have records for a partition that rejects them.
constexpr int kChecksPerBusySearch = 10;
constexpr int kPersistentRejectionChecks = 3;

absl::StatusOr<int64_t> MinInSyncReplicas(client::Client& client, const std::string& topic) {
  ASSIGN_OR_RETURN(const std::vector<client::Config> configs,
                   client::DescribeConfigs(client, {client::ResourceType::kTopic, topic}));
  int64_t count = 1;
  for (const client::Config& config : configs) {
    if (config.name == "min.insync.replicas" && ParseNumber(config.value.value_or(""), count)) {
      return count;
    }
  }
  return int64_t{1};
}

std::string FirstRejection(const Rejections& rejections) {
  return rejections.errors.empty() ? "" : std::string(rejections.errors.begin()->second.message());
}

}  // namespace

absl::StatusOr<Rejections> FindRejections(client::Client& client, const std::string& topic,
                                          bool checks_in_sync) {
  const std::vector<std::string> names = {topic};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  ASSIGN_OR_RETURN(const client::ReadOnlyState read_only, client::DescribeReadOnly(client, names));
  const auto& partitions = metadata.topics[0].partitions;
  const bool is_short = std::ranges::any_of(partitions, [](const auto& each) {
    return each.isr_nodes.size() < each.replica_nodes.size();
  });
  int64_t required = 1;
  Rejections rejections;
  if (checks_in_sync && is_short) {
    const absl::StatusOr<int64_t> count = MinInSyncReplicas(client, topic);
    rejections.is_config_denied =
        client::CodeOf(count.status()) == kafka::ErrorCode::kTopicAuthorizationFailed;
    if (!count.ok() && !rejections.is_config_denied) return count.status();
    required = count.value_or(required);
  }
  for (const auto& partition : partitions) {
    const client::TopicPartition name{topic, partition.partition_index};
    const int64_t in_sync = std::ssize(partition.isr_nodes);
    std::string cause;
    if (read_only.partitions.contains(name)) {
      cause = "is " + read_only.Text();
    } else if (partition.leader_id < 0) {
      rejections.has_leaderless = true;
    } else if (in_sync < std::min<int64_t>(required, std::ssize(partition.replica_nodes))) {
      cause = fmt::format("has {} of {} replicas in sync, and min.insync.replicas is {}", in_sync,
                          partition.replica_nodes.size(), required);
    }
    if (cause.empty()) continue;
    rejections.errors[name.partition] = client::KafkaError(
        kafka::ErrorCode::kNotEnoughReplicas,
        fmt::format("NOT_ENOUGH_REPLICAS: partition {} {}", name.ToString(), cause));
  }
  return rejections;
}

absl::StatusOr<Rejections> RejectionSearch::Find(std::vector<client::Endpoint> addresses) {
  std::erase_if(addresses, [this](const auto& each) { return skipped_.contains(each); });
  if (addresses.empty()) return client::KafkaError(kafka::ErrorCode::kNetworkException);
  if (!client_ || !std::ranges::is_permutation(addresses, client_->settings().bootstrap)) {
    client::ClientSettings brief = settings_.client;
    brief.bootstrap = std::move(addresses);
    brief.request_timeout = brief.api_timeout = kRejectionSearchTimeout;
    client_.emplace(std::move(brief), network_, [](std::string_view) {});
  }
  absl::StatusOr<Rejections> found = FindRejections(*client_, settings_.topic, checks_in_sync_);
  if (found.ok() && found->is_config_denied) checks_in_sync_ = false;
  if (client::IsAuthenticationError(found.status())) {
    skipped_.insert(client_->settings().bootstrap.front());
  }
  return found;
}

RejectionWatch::RejectionWatch(Options options)
    : options_(std::move(options)), thread_([this] { Run(); }) {}

RejectionWatch::~RejectionWatch() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
  }
  stop_.notify_one();
  thread_.join();
}

absl::Status RejectionWatch::ErrorOf(int32_t partition) const {
  const MutexLock lock(mutex_);
  const auto error = partition < 0 ? found_.errors.begin() : found_.errors.find(partition);
  return error == found_.errors.end() ? absl::OkStatus() : error->second;
}

std::vector<int32_t> RejectionWatch::PersistentPartitions() const {
  const MutexLock lock(mutex_);
  std::vector<int32_t> partitions;
  for (const auto& [partition, checks] : rejected_checks_) {
    if (checks >= kPersistentRejectionChecks && !has_progress_) partitions.push_back(partition);
  }
  return partitions;
}

void RejectionWatch::Run() {
  MutexLock lock(mutex_);
  while (!stop_.wait_for(lock.native(), kRejectionCheckInterval,
                         [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return is_stopped_; })) {
    lock.Unlock();
    Check();
    lock.Lock();
  }
}

void RejectionWatch::Check() {
  waiting_checks_ = options_.has_records() ? waiting_checks_ + 1 : 0;
  MutexLock lock(mutex_);
  const bool is_stalled = !has_progress_.exchange(false) && waiting_checks_ > 0;
  if (!is_stalled) rejected_checks_.clear();
  if (waiting_checks_ == 0) found_ = {};
  if (waiting_checks_ == 0 || (!is_stalled && waiting_checks_ % kChecksPerBusySearch != 0)) return;
  lock.Unlock();
  // The producer itself warns about brokers that do not respond.
  Rejections rejections = options_.find().value_or(Rejections());
  const std::string warning = FirstRejection(rejections);
  lock.Lock();
  std::map<int32_t, int> earlier = std::exchange(rejected_checks_, {});
  if (is_stalled && !rejections.has_leaderless) {
    for (const auto& [partition, error] : rejections.errors) {
      rejected_checks_[partition] = earlier[partition] + 1;
    }
  }
  const bool is_new = !warning.empty() && warning != FirstRejection(found_);
  found_ = std::move(rejections);
  lock.Unlock();
  if (is_new) options_.warn(warning + ". Retrying.");
}

}  // namespace garam::producer
