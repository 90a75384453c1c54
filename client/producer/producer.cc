#include "client/producer/producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <condition_variable>
#include <map>
#include <random>
#include <thread>
#include <utility>
#include <vector>

#include "client/core/errors.h"
#include "client/core/record_clients.h"
#include "client/producer/accumulator.h"
#include "client/producer/cluster_requests.h"
#include "client/producer/leader_connection.h"
#include "client/producer/rejections.h"
#include "common/mutex.h"
#include "common/status.h"

namespace garam::producer {
namespace {

constexpr Millis kFlushStep{1000};
constexpr Millis kExpiryIntervalMin{10};
constexpr Millis kExpiryIntervalMax{1000};
// A topic that a broker is creating is missing for less than this.
constexpr Millis kMissingTopicWarningAfter{1000};
constexpr std::chrono::seconds kRepeatWarningAfter{30};
// After this many metadata responses that have not helped, another broker is asked.
constexpr int64_t kLookupsPerBroker = 2;

MonoTime Now() { return MonoTime::clock::now(); }

std::optional<size_t> SizeOf(int64_t bytes) {
  return bytes < 0 ? std::nullopt : std::optional(static_cast<size_t>(bytes));
}

bool HasAcknowledgement(const kafka::ProduceResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code == kafka::ErrorCode::kNone) return true;
    }
  }
  return false;
}

std::string UnreachableWarning(int32_t broker, const client::Endpoint& address) {
  if (!client::TcpConnection::CanResolve(address.host)) {
    return fmt::format(
        "Error connecting to node {} (id: {}): the host name does not resolve on this machine. "
        "Check the broker's advertised.listeners.",
        address.ToString(), broker);
  }
  return fmt::format(
      "Connection to node {} ({}) could not be established. Node may not be available.", broker,
      address.ToString());
}

// The threads hold `mutex_` only to consult the accumulator, never during I/O or a callback.
class ThreadedProducer final : public Producer {
 public:
  ThreadedProducer(Settings settings, Events events, std::unique_ptr<client::Event> closed,
                   bool may_give_up);
  ~ThreadedProducer() override;

  void Send(const client::Record& record) override;
  Totals Flush(Millis timeout) override;
  absl::Status BeginTransaction() override;
  absl::Status CommitTransaction() override;

 private:
  struct Leader {
    std::unique_ptr<client::Event> wake;
    bool is_waiting = false;  // For records; a thread that waits only for a response is not woken.
    std::thread thread;
  };
  // The next action of a leader's thread. With a `request`, it sends that request with `acks`. With
  // an `address`, it connects or logs in again. With neither, it waits for a response, for new
  // records or until `wait_until`.
  struct Step {
    Accumulator::Request request{};
    int16_t acks = 0;
    std::optional<client::Endpoint> address{};
    MonoTime wait_until = MonoTime::max();
  };

  // The thread of a leader.
  void Serve(int32_t broker, const client::Event& wake);
  // Nothing if the producer is closing.
  std::optional<Step> NextStep(int32_t broker, const LeaderConnection& connection);
  absl::Status Run(int32_t broker, const Step& step, LeaderConnection& connection,
                   const client::Event& wake);

  // The thread for the requests about the cluster.
  void Control();
  void LookUpMetadata(ClusterLookups& lookups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LookUpProducerId(ClusterLookups& lookups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AddToTransaction(const std::vector<int32_t>& partitions)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // The thread for the delivery timeout. The others may be blocked for longer than that.
  void ExpireRecords();

  // Starts the leader's thread if necessary.
  void Wake(int32_t broker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeLeaders() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeReporter() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // The thread for the callbacks, which may block on a full pipe while the others keep sending. It
  // takes all finished records at once.
  void Report();
  void ReportBatch(const QueuedBatch& batch, MonoTime now, bool has_more);
  // The same warning is shown at most once in 30 s.
  void Warn(std::string_view line) ABSL_LOCKS_EXCLUDED(mutex_);
  RejectionWatch::Options WatchOptions();

  const Settings settings_;
  const Events events_;
  const bool may_give_up_;
  const std::unique_ptr<client::Event> closed_;
  client::SystemNetwork network_;

  Mutex coordinator_mutex_;
  TransactionCoordinator coordinator_ ABSL_GUARDED_BY(coordinator_mutex_);

  Mutex mutex_;
  std::condition_variable released_;    // Records have been reported.
  std::condition_variable control_;     // A request about the cluster may be due.
  std::condition_variable reportable_;  // There are finished records or warnings.
  Accumulator accumulator_ ABSL_GUARDED_BY(mutex_);
  std::map<int32_t, Leader> leaders_ ABSL_GUARDED_BY(mutex_);
  std::vector<client::Endpoint> addresses_ ABSL_GUARDED_BY(mutex_) = settings_.client.bootstrap;
  // The calls that wait for released_. Meanwhile batches do not linger.
  size_t blocked_sends_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t flushes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<std::string> warnings_ ABSL_GUARDED_BY(mutex_);  // Not reported yet, and distinct.
  std::map<std::string, MonoTime, std::less<>> warned_ ABSL_GUARDED_BY(mutex_);
  bool is_closing_ ABSL_GUARDED_BY(mutex_) = false;
  size_t sent_ ABSL_GUARDED_BY(mutex_) = 0;

  RejectionSearch search_{settings_, network_};  // Used only by the thread of rejections_.
  RejectionWatch rejections_;
  std::thread control_thread_;
  std::thread expiry_thread_;
  std::thread report_thread_;
};

ThreadedProducer::ThreadedProducer(Settings settings, Events events,
                                   std::unique_ptr<client::Event> closed, bool may_give_up)
    : settings_(std::move(settings)),
      events_(std::move(events)),
      may_give_up_(may_give_up),
      closed_(std::move(closed)),
      network_(closed_.get()),
      coordinator_(settings_, network_),
      accumulator_(settings_, std::random_device()()),
      rejections_(WatchOptions()),
      control_thread_([this] { Control(); }),
      expiry_thread_([this] { ExpireRecords(); }),
      report_thread_([this] { Report(); }) {}

ThreadedProducer::~ThreadedProducer() {
  std::vector<std::thread> threads;
  {
    const MutexLock lock(mutex_);
    is_closing_ = true;
    for (auto& [broker, leader] : leaders_) {
      leader.wake->Set();
      threads.push_back(std::move(leader.thread));
    }
  }
  closed_->Set();
  control_.notify_one();
  reportable_.notify_one();
  for (std::thread& thread : threads) thread.join();
  control_thread_.join();
  expiry_thread_.join();
  report_thread_.join();
}

RejectionWatch::Options ThreadedProducer::WatchOptions() {
  return {.has_records =
              [this] {
                const MutexLock lock(mutex_);
                return accumulator_.pending() > 0;
              },
          .find =
              [this] {
                MutexLock lock(mutex_);
                std::vector<client::Endpoint> addresses = addresses_;
                lock.Unlock();
                return search_.Find(std::move(addresses));
              },
          .warn = [this](std::string_view line) { Warn(line); }};
}

void ThreadedProducer::Send(const client::Record& record) {
  thread_local std::string scratch;
  MonoTime now = Now();
  const EncodedRecord encoded = EncodedRecord::Of(record, {now, SystemClock().WallMs()}, scratch);
  MutexLock lock(mutex_);
  ++sent_;
  if (!accumulator_.HasRoomFor(encoded)) {
    ++blocked_sends_;
    WakeLeaders();
    while (!accumulator_.HasRoomFor(encoded)) released_.wait(lock.native());
    --blocked_sends_;
    now = Now();
  }
  if (const std::optional<int32_t> leader = accumulator_.Append(encoded, record.partition, now)) {
    Wake(*leader);
    if (settings_.is_transactional()) control_.notify_one();
  }
  WakeReporter();
}

Totals ThreadedProducer::Flush(Millis timeout) {
  const bool has_timeout = timeout != Millis::max();
  MonoTime deadline = Now() + (has_timeout ? timeout : kFlushStep);
  MutexLock lock(mutex_);
  ++flushes_;
  WakeAll();
  while (accumulator_.pending() + blocked_sends_ > 0) {
    if (released_.wait_until(lock.native(), deadline) != std::cv_status::timeout) continue;
    if (has_timeout) break;
    deadline = Now() + kFlushStep;
    if (!may_give_up_) continue;
    for (const int32_t partition : rejections_.PersistentPartitions()) {
      accumulator_.ExpirePartition(partition);
    }
    WakeReporter();
  }
  --flushes_;
  return {.sent = sent_, .acknowledged = accumulator_.acknowledged()};
}

absl::Status ThreadedProducer::BeginTransaction() {
  if (!settings_.is_transactional()) {
    return absl::InvalidArgumentError("A transaction needs a transactional.id that is not empty.");
  }
  MutexLock coordinator(coordinator_mutex_);
  ASSIGN_OR_RETURN(const ProducerStamp producer, coordinator_.Initialize());
  coordinator.Unlock();
  const MutexLock lock(mutex_);
  accumulator_.OnProducerId(producer);
  accumulator_.BeginTransaction();
  return accumulator_.failure();
}

absl::Status ThreadedProducer::CommitTransaction() {
  Flush(Millis::max());
  MutexLock lock(mutex_);
  absl::Status status = accumulator_.failure();
  if (!accumulator_.EndTransaction()) return status;
  lock.Unlock();
  const MutexLock coordinator(coordinator_mutex_);
  status.Update(coordinator_.End(/*commits=*/status.ok()));
  return status;
}

void ThreadedProducer::Serve(int32_t broker, const client::Event& wake) {
  LeaderConnection connection(settings_, *closed_);
  while (const std::optional<Step> step = NextStep(broker, connection)) {
    const absl::Status status = Run(broker, *step, connection, wake);
    if (status.ok()) continue;
    const bool was_open = connection.is_open();
    connection.Close();
    MutexLock lock(mutex_);
    if (is_closing_) return;
    accumulator_.OnDisconnected(broker, status, Now());
    WakeAll();
    WakeReporter();
    lock.Unlock();
    if (!step->address || client::IsAuthenticationError(status)) continue;
    Warn(was_open ? fmt::format("Connection to node {} ({}) failed: {}", broker,
                                step->address->ToString(), std::string(status.message()))
                  : UnreachableWarning(broker, *step->address));
  }
}

std::optional<ThreadedProducer::Step> ThreadedProducer::NextStep(
    int32_t broker, const LeaderConnection& connection) {
  const MutexLock lock(mutex_);
  if (is_closing_) return std::nullopt;
  const MonoTime now = Now();
  const MonoTime ready_at = accumulator_.ReadyAt(broker, flushes_ + blocked_sends_ == 0);
  leaders_.at(broker).is_waiting = ready_at > now && accumulator_.HasRoomInFlight(broker);
  if (ready_at > now) return Step{.wait_until = ready_at};
  if (connection.CanSend(now)) {
    Accumulator::Request request = accumulator_.TakeRequest(broker, now);
    return Step{.request = std::move(request), .acks = accumulator_.AcksOfNewestRequest(broker)};
  }
  if (connection.has_requests_in_flight()) return Step{};  // A login must wait for the responses.
  return Step{.address = accumulator_.AddressOf(broker)};
}

absl::Status ThreadedProducer::Run(int32_t broker, const Step& step, LeaderConnection& connection,
                                   const client::Event& wake) {
  if (step.address) return connection.Prepare(*step.address);
  std::optional<kafka::ProduceResponse> response;
  if (step.request.empty()) {
    ASSIGN_OR_RETURN(response, connection.Receive(step.wait_until, wake));
    if (!response) return absl::OkStatus();
  } else {
    RETURN_IF_ERROR(connection.Send(step.request, step.acks));
    if (step.acks != 0) return absl::OkStatus();
  }
  if (!response || HasAcknowledgement(*response)) rejections_.OnAcknowledged();
  MutexLock lock(mutex_);
  leaders_.at(broker).is_waiting = false;
  const MonoTime now = Now();
  if (response ? accumulator_.OnResponse(broker, *response, now)
               : accumulator_.OnWritten(broker, now)) {
    WakeAll();
  }
  lock.Unlock();  // Or the reporter would wake only to wait for the lock.
  reportable_.notify_one();
  return absl::OkStatus();
}

void ThreadedProducer::Control() {
  ClusterLookups lookups(settings_, network_, [this](std::string_view line) { Warn(line); });
  const bool looks_up_id = settings_.is_idempotent && !settings_.is_transactional();
  MutexLock lock(mutex_);
  while (!is_closing_) {
    const MonoTime metadata_due = accumulator_.metadata_schedule().due();
    const MonoTime id_due = looks_up_id && accumulator_.knows_topic()
                                ? accumulator_.producer_id_schedule().due()
                                : MonoTime::max();
    const MonoTime due = std::min(metadata_due, id_due);
    if (!accumulator_.failure().ok()) {
      control_.wait(lock.native());
      continue;
    }
    if (const auto partitions = accumulator_.PartitionsToAdd(); !partitions.empty()) {
      AddToTransaction(partitions);
    } else if (Now() < due) {
      control_.wait_until(lock.native(), due);
      continue;
    } else if (due == metadata_due) {
      LookUpMetadata(lookups);
    } else {
      LookUpProducerId(lookups);
    }
    WakeLeaders();
    WakeReporter();
  }
}

void ThreadedProducer::LookUpMetadata(ClusterLookups& lookups) {
  RequestSchedule& schedule = accumulator_.metadata_schedule();
  schedule.OnSent(Now());
  const bool may_be_stale = schedule.repeats() > 0 && schedule.repeats() % kLookupsPerBroker == 0;
  const std::optional<MonoTime> missing_since = accumulator_.topic_missing_since();
  const bool warns = missing_since && Now() - *missing_since >= kMissingTopicWarningAfter &&
                     accumulator_.pending() > 0;
  mutex_.Unlock();
  if (may_be_stale) lookups.SwitchBroker();
  const absl::StatusOr<kafka::MetadataResponse> metadata = lookups.Metadata();
  if (warns && !metadata.ok()) {
    Warn(fmt::format("Topic {} is not available: {}", settings_.topic,
                     std::string(metadata.status().message())));
  }
  mutex_.Lock();
  addresses_ = lookups.addresses();
  if (const auto bytes = lookups.topic_limit_bytes()) accumulator_.SetTopicLimit(*bytes);
  accumulator_.OnMetadata(metadata, Now());
}

void ThreadedProducer::LookUpProducerId(ClusterLookups& lookups) {
  accumulator_.producer_id_schedule().OnSent(Now());
  mutex_.Unlock();
  const absl::StatusOr<ProducerStamp> producer = lookups.NewProducerId();
  mutex_.Lock();
  accumulator_.OnProducerId(producer);
}

void ThreadedProducer::AddToTransaction(const std::vector<int32_t>& partitions) {
  mutex_.Unlock();
  MutexLock coordinator(coordinator_mutex_);
  const absl::Status status = coordinator_.AddPartitions(partitions);
  coordinator.Unlock();
  mutex_.Lock();
  if (!status.ok()) return accumulator_.Fail(status);
  accumulator_.OnAdded(partitions);
}

void ThreadedProducer::ExpireRecords() {
  const Duration interval =
      std::clamp<Duration>(settings_.delivery_timeout / 10, kExpiryIntervalMin, kExpiryIntervalMax);
  while (!closed_->Wait(Now() + interval)) {
    const MutexLock lock(mutex_);
    accumulator_.Expire(Now());
    WakeReporter();
  }
}

void ThreadedProducer::Wake(int32_t broker) {
  if (const auto found = leaders_.find(broker); found != leaders_.end()) {
    if (std::exchange(found->second.is_waiting, false)) found->second.wake->Set();
    return;
  }
  if (is_closing_) return;
  absl::StatusOr<std::unique_ptr<client::Event>> wake = client::Event::Make();
  if (!wake.ok()) return accumulator_.Fail(wake.status());
  Leader& leader = leaders_[broker];
  leader.wake = *std::move(wake);
  leader.thread = std::thread([this, broker, &event = *leader.wake] { Serve(broker, event); });
}

void ThreadedProducer::WakeLeaders() {
  for (const int32_t broker : accumulator_.LeadersWithRecords()) Wake(broker);
}

void ThreadedProducer::WakeAll() {
  WakeLeaders();
  control_.notify_one();
}

void ThreadedProducer::WakeReporter() {
  if (accumulator_.has_finished()) reportable_.notify_one();
}

void ThreadedProducer::Report() {
  MutexLock lock(mutex_);
  while (!is_closing_ || !warnings_.empty()) {
    if (warnings_.empty() && !accumulator_.has_finished()) {
      reportable_.wait(lock.native());
      continue;
    }
    const std::vector<std::string> warnings = std::exchange(warnings_, {});
    std::list<QueuedBatch> finished;
    if (!is_closing_) finished = accumulator_.TakeFinished();
    lock.Unlock();
    for (const std::string& line : warnings) events_.warn(line);
    const MonoTime now = Now();
    for (const QueuedBatch& batch : finished) ReportBatch(batch, now, &batch != &finished.back());
    lock.Lock();
    accumulator_.Release(finished);
    lock.Unlock();
    released_.notify_all();
    finished.clear();
    lock.Lock();
  }
}

void ThreadedProducer::ReportBatch(const QueuedBatch& batch, MonoTime now, bool has_more) {
  Delivery delivery;
  delivery.partition = batch.partition;
  delivery.reported = now;
  const kafka::ErrorCode code = client::CodeOf(batch.status);
  if (code == kafka::ErrorCode::kRequestTimedOut || code == kafka::ErrorCode::kNotEnoughReplicas) {
    delivery.status = rejections_.ErrorOf(batch.partition);
  }
  delivery.status.Update(batch.status);
  for (size_t i = 0; i < batch.records.count(); ++i) {
    const RecordInfo& info = batch.records.info(i);
    delivery.key_bytes = SizeOf(info.key_bytes);
    delivery.value_bytes = SizeOf(info.value_bytes);
    if (batch.base_offset >= 0) delivery.offset = batch.base_offset + static_cast<int64_t>(i);
    delivery.sent = info.sent.mono;
    delivery.has_more = has_more || i + 1 < batch.records.count();
    events_.delivered(delivery);
  }
}

void ThreadedProducer::Warn(std::string_view line) {
  const MutexLock lock(mutex_);
  if (is_closing_ || std::ranges::contains(warnings_, line)) return;
  const MonoTime now = Now();
  std::erase_if(warned_,
                [&](const auto& each) { return now - each.second >= kRepeatWarningAfter; });
  if (!warned_.emplace(line, now).second) return;
  warnings_.emplace_back(line);
  reportable_.notify_one();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Producer>> Producer::Make(const client::Properties& properties,
                                                         const std::string& topic,
                                                         client::Network& network, Events events) {
  absl::StatusOr<Settings> settings = ReadSettings(properties, topic, network);
  if (!settings.ok()) {
    return absl::InvalidArgumentError(fmt::format("Failed to construct kafka producer\n{}",
                                                  std::string(settings.status().message())));
  }
  RETURN_IF_ERROR(client::CheckAuthentication(settings->client, network));
  for (const std::string& warning : settings->warnings) events.warn(warning);
  ASSIGN_OR_RETURN(std::unique_ptr<client::Event> closed, client::Event::Make());
  const bool may_give_up =
      !properties.contains("retries") && !properties.contains("delivery.timeout.ms");
  return std::make_unique<ThreadedProducer>(*std::move(settings), std::move(events),
                                            std::move(closed), may_give_up);
}

}  // namespace garam::producer
