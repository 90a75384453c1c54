#include "client/rdkafka/consumer.h"

#include <fmt/format.h>

#include <limits>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "client/core/errors.h"
#include "client/core/record_clients.h"
#include "client/rdkafka/handle.h"
#include "client/rdkafka/start_offsets.h"
#include "client/rdkafka/subscription.h"
#include "common/clock.h"
#include "common/status.h"
#include "common/text/topic_name.h"

namespace garam::rdkafka {
namespace {

using std::chrono::milliseconds;

// A request to the leaders delays the other partitions while one of them has no leader.
constexpr milliseconds kLookupTimeout{2000};
constexpr milliseconds kCommittedTimeout{10'000};
constexpr milliseconds kCloseTimeout{5000};
// In a cooperative group, a new member gets its partitions in a second rebalance, of which it
// learns with its next heartbeat.
constexpr milliseconds kSecondRebalanceTimeout{10'000};
constexpr int kClosePollMs = 5;
// A tenth of the limits of librdkafka's queue of fetched records.
constexpr size_t kRecordsPerFetchWakeUp = 10'000;
constexpr size_t kBytesPerFetchWakeUp = 6 << 20;

static_assert(kFromBeginning == RD_KAFKA_OFFSET_BEGINNING && kFromBeginning == client::kEarliest);
static_assert(kFromEnd == RD_KAFKA_OFFSET_END && kFromEnd == client::kLatest);

std::span<rd_kafka_topic_partition_t> ElementsOf(const rd_kafka_topic_partition_list_t& list) {
  return {list.elems, static_cast<size_t>(list.cnt)};
}

PartitionList ListOf(const std::vector<Position>& positions) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(positions.size())));
  for (const auto& [topic, partition, offset] : positions) {
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition)->offset = offset;
  }
  return list;
}

// librdkafka would wait for an invalid topic, take `^…` for a pattern, and crash on a long name.
absl::Status CheckName(const std::string& topic) {
  return IsTopicName(topic) ? absl::OkStatus() : client::InvalidTopicError(topic);
}

struct DestroyMessage {
  void operator()(rd_kafka_message_t* message) const { rd_kafka_message_destroy(message); }
};

std::optional<std::string_view> View(const void* bytes, size_t size) {
  if (bytes == nullptr) return std::nullopt;
  return std::string_view(static_cast<const char*>(bytes), size);
}

// True for errors from which the consumer may recover without help.
bool IsTransient(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
    case RD_KAFKA_RESP_ERR__FATAL:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL:
    case RD_KAFKA_RESP_ERR_INVALID_GROUP_ID:
    case RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT:
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
      return false;
    default:
      return true;
  }
}

class NativeConsumer final : public Consumer, private HandleOwner {
 public:
  explicit NativeConsumer(Events events)
      : warn_(std::move(events.warn)),
        rebalanced_(std::move(events.rebalanced)),
        at_end_(std::move(events.at_end)) {}

  ~NativeConsumer() override {
    if (subscription_) {
      is_closing_ = true;
      if (settings_.commits && unacknowledged_.empty()) StorePositionsAfterMarkers();
    }
    message_.reset();
    if (handle_ == nullptr || Close()) return;
    if (settings_.commits) Warn("The coordinator did not confirm the last offset commit in time.");
    // Destroying the handle would wait too. Its callbacks run only in a poll, so none follows.
    static_cast<void>(handle_.release());
  }

  absl::Status Start(const client::Properties& properties, client::Network& network) {
    ASSIGN_OR_RETURN(handle_, MakeHandle(Role::kConsumer, properties, network, *this));
    RETURN_IF_ERROR(StatusOf(rd_kafka_poll_set_consumer(handle_.get())));
    ASSIGN_OR_RETURN(const Translation translation, Translate(properties));
    settings_ = translation.consumer;
    ASSIGN_OR_RETURN(client::ClientSettings lookups, client::SettingsOf(properties, network));
    if (const auto& login = lookups.security.login) {
      username_ = login->username;
      password_ = login->password;
    }
    lookups.request_timeout = lookups.api_timeout = kLookupTimeout;
    lookups.retry_backoff = lookups.retry_backoff_max = milliseconds(100);
    // librdkafka warns about the same connections.
    client_.emplace(std::move(lookups), network, [](std::string_view) {});
    starts_.emplace(settings_, *client_, clock_);
    subscription_.emplace(settings_, *handle_, static_cast<HandleOwner&>(*this), *client_);
    return absl::OkStatus();
  }

  absl::Status Subscribe(const std::vector<std::string>& topics) override {
    for (const std::string& topic : topics) RETURN_IF_ERROR(CheckName(topic));
    return subscription_->Subscribe(topics);
  }

  absl::Status SubscribeMatching(TopicMatcher matches) override {
    subscription_->SubscribeMatching(std::move(matches));
    return absl::OkStatus();
  }

  absl::Status Assign(const std::vector<Position>& positions) override {
    StartOffsets::Offsets given;
    for (const auto& [topic, partition, offset] : positions) {
      RETURN_IF_ERROR(CheckName(topic));
      given[{topic, partition}] = offset;
    }
    const PartitionList list = ListOf(positions);
    uses_group_ = settings_.commits;
    SetOffsets(starts_->FindGiven(given), *list);
    subscription_->OnAssignedWithoutGroup();
    return StatusOf(rd_kafka_assign(handle_.get(), list.get()));
  }

  absl::StatusOr<const client::Record*> Poll(milliseconds timeout) override {
    RETURN_IF_ERROR(subscription_->Refresh());
    if (empty_assignment_at_ && clock_.Mono() >= *empty_assignment_at_) {
      empty_assignment_at_.reset();
      rebalanced_(0, /*is_given=*/true);
    }
    if (at_end_ && HasReadFirstEnd()) {
      at_end_(std::string(record_.topic), record_.partition, record_.offset + 1);
      return nullptr;
    }
    message_.reset(rd_kafka_consumer_poll(handle_.get(), static_cast<int>(timeout.count())));
    RETURN_IF_ERROR(failure_);
    if (message_ == nullptr) return nullptr;
    if (message_->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      Read(*message_);
      KeepFetching(message_->len);
      StorePosition(message_->offset + 1);
      return starts_->IsTooOld(record_) ? nullptr : &record_;
    }
    if (message_->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      StorePosition(message_->offset);
      if (at_end_) {
        at_end_(rd_kafka_topic_name(message_->rkt), message_->partition, message_->offset);
      }
      return nullptr;
    }
    // librdkafka looks up the coordinator even if the consumer needs none.
    if (message_->err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED && !uses_group_) {
      return nullptr;
    }
    const char* const reason = rd_kafka_message_errstr(message_.get());
    if (!IsTransient(message_->err)) return FatalStatusOf(*message_);
    if (message_->err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART && message_->rkt != nullptr) {
      const std::string topic = rd_kafka_topic_name(message_->rkt);
      if (subscription_->OnMissing(topic)) starts_->AddNewTopic(topic);
    }
    OnError(message_->err, reason);
    return nullptr;
  }

  void RequireAcknowledgements(std::function<void()> flush) override { flush_ = std::move(flush); }

  void Acknowledge() override {
    if (!unacknowledged_.empty()) StorePositions(*ListOf(std::exchange(unacknowledged_, {})));
  }

 private:
  // librdkafka reports an end only after an empty fetch, which a busy partition never has. This is
  // true once for each partition, after the last record below its first known high watermark.
  bool HasReadFirstEnd() {
    if (message_ == nullptr || message_->err != RD_KAFKA_RESP_ERR_NO_ERROR) return false;
    int64_t& end = first_ends_[{message_->rkt, message_->partition}];
    int64_t start = 0;
    if (end <= 0) {
      rd_kafka_get_watermark_offsets(handle_.get(), rd_kafka_topic_name(message_->rkt),
                                     message_->partition, &start, &end);
    }
    if (end <= 0 || message_->offset + 1 < end) return false;
    end = std::numeric_limits<int64_t>::max();
    return true;
  }

  // A denial gets the text of Kafka's consumer.
  absl::Status FatalStatusOf(const rd_kafka_message_t& message) const {
    if (message.err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED && message.rkt != nullptr) {
      return client::TopicAuthorizationError(rd_kafka_topic_name(message.rkt));
    }
    if (message.err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED) {
      return StatusOf(message.err,
                      fmt::format("Not authorized to access group: {}", settings_.group));
    }
    return StatusOf(message.err, rd_kafka_message_errstr(&message));
  }

  // Returns false after kCloseTimeout. rd_kafka_consumer_close would wait session.timeout.ms for a
  // coordinator that accepts the last commit.
  bool Close() {
    const Queue queue(rd_kafka_queue_new(handle_.get()));
    if (rd_kafka_error_t* const error = rd_kafka_consumer_close_queue(handle_.get(), queue.get())) {
      rd_kafka_error_destroy(error);  // The consumer has no group, or has failed.
      return true;
    }
    const MonoTime deadline = clock_.Mono() + kCloseTimeout;
    while (rd_kafka_consumer_closed(handle_.get()) == 0) {
      if (clock_.Mono() >= deadline) return false;
      rd_kafka_message_t* const unread = rd_kafka_consume_queue(queue.get(), kClosePollMs);
      if (unread != nullptr) rd_kafka_message_destroy(unread);
    }
    return true;
  }

  void Read(const rd_kafka_message_t& message) {
    rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
    record_.topic = rd_kafka_topic_name(message.rkt);
    record_.partition = message.partition;
    record_.offset = message.offset;
    record_.timestamp_ms = rd_kafka_message_timestamp(&message, &type);
    record_.timestamp_type =
        type == RD_KAFKA_TIMESTAMP_CREATE_TIME       ? client::Record::TimestampType::kCreateTime
        : type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME ? client::Record::TimestampType::kLogAppendTime
                                                     : client::Record::TimestampType::kNone;
    record_.key = View(message.key, message.key_len);
    record_.value = View(message.payload, message.len);
    record_.headers.clear();
    rd_kafka_headers_t* headers = nullptr;
    if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
    const char* name = nullptr;
    const void* value = nullptr;
    size_t size = 0;
    for (size_t i = 0;
         rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
         ++i) {
      record_.headers.push_back({name, View(value, size)});
    }
  }

  // When its queue is full, librdkafka 2.0 stops fetching, and its threads check the queue again
  // only after a second. Setting the credentials is its only call that wakes them all without a
  // request, so this sets the same ones while the queue drains.
  void KeepFetching(size_t record_bytes) {
    bytes_since_wake_up_ += record_bytes;
    if (++records_since_wake_up_ < kRecordsPerFetchWakeUp &&
        bytes_since_wake_up_ < kBytesPerFetchWakeUp) {
      return;
    }
    records_since_wake_up_ = bytes_since_wake_up_ = 0;
    // It fails only for a null pointer.
    rd_kafka_sasl_set_credentials(handle_.get(), username_.c_str(), password_.c_str());
  }

  // Stores the position in the partition of message_, or keeps it for Acknowledge. librdkafka
  // commits what is stored: periodically, before a rebalance and when it closes. It refuses only if
  // the partition is no longer assigned.
  void StorePosition(int64_t position) {
    if (!settings_.commits) return;
    if (!flush_) {
      rd_kafka_offset_store(message_->rkt, message_->partition, position - 1);  // It adds 1.
      return;
    }
    const std::string_view topic = rd_kafka_topic_name(message_->rkt);
    if (unacknowledged_.empty() || unacknowledged_.back().partition != message_->partition ||
        unacknowledged_.back().topic != topic) {
      unacknowledged_.push_back({std::string(topic), message_->partition});
    }
    unacknowledged_.back().offset = position;
  }

  // Transaction markers after the last record count as read. A poll passes over them.
  void StorePositionsAfterMarkers() {
    rd_kafka_topic_partition_list_t* assigned = nullptr;
    message_.reset(rd_kafka_consumer_poll(handle_.get(), 0));
    if (rd_kafka_assignment(handle_.get(), &assigned) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
    const PartitionList positions(assigned);
    rd_kafka_position(handle_.get(), positions.get());
    if (message_ != nullptr && message_->rkt != nullptr &&
        message_->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      // The caller has not received this record, so it must not be committed.
      rd_kafka_topic_partition_list_del(positions.get(), rd_kafka_topic_name(message_->rkt),
                                        message_->partition);
    }
    StorePositions(*positions);
  }

  // Stores the positions that are known.
  void StorePositions(const rd_kafka_topic_partition_list_t& positions) {
    const PartitionList known(rd_kafka_topic_partition_list_new(positions.cnt));
    for (const auto& each : ElementsOf(positions)) {
      if (each.offset < 0) continue;
      rd_kafka_topic_partition_list_add(known.get(), each.topic, each.partition)->offset =
          each.offset;
    }
    rd_kafka_offsets_store(handle_.get(), known.get());
  }

  static void SetOffsets(const StartOffsets::Offsets& offsets,
                         rd_kafka_topic_partition_list_t& partitions) {
    for (auto& each : ElementsOf(partitions)) {
      const auto found = offsets.find({each.topic, each.partition});
      if (found != offsets.end()) each.offset = found->second;
    }
  }

  // Sets the offsets of the newly assigned partitions that have no committed offset.
  void ResetOffsets(rd_kafka_topic_partition_list_t& partitions) {
    const PartitionList fetched(rd_kafka_topic_partition_list_copy(&partitions));
    rd_kafka_resp_err_t error =
        rd_kafka_committed(handle_.get(), fetched.get(), kCommittedTimeout.count());
    StartOffsets::Offsets committed;
    for (const auto& each : ElementsOf(*fetched)) {
      if (each.err != RD_KAFKA_RESP_ERR_NO_ERROR) error = each.err;
      committed[{each.topic, each.partition}] = each.offset;
    }
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR)
      return SetOffsets(starts_->Find(committed), partitions);
    // librdkafka tries again and applies the other strategies itself.
    if (settings_.reset == ConsumerSettings::Reset::kByDuration) failure_ = StatusOf(error);
  }

  void OnRebalance(rd_kafka_t* handle, rd_kafka_resp_err_t kind,
                   rd_kafka_topic_partition_list_t* partitions) override {
    const bool is_assignment = kind == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    if (!is_assignment && flush_ && !is_closing_) flush_();
    if (is_assignment && partitions->cnt > 0 && !is_closing_ && starts_->AreNeeded()) {
      ResetOffsets(*partitions);
    }
    const bool is_cooperative =
        std::string_view(rd_kafka_rebalance_protocol(handle)) == "COOPERATIVE";
    if (is_cooperative) {
      rd_kafka_error_t* const error = is_assignment
                                          ? rd_kafka_incremental_assign(handle, partitions)
                                          : rd_kafka_incremental_unassign(handle, partitions);
      if (error != nullptr) rd_kafka_error_destroy(error);
    } else {
      rd_kafka_assign(handle, is_assignment ? partitions : nullptr);
    }
    if (is_assignment && settings_.commits) StorePositions(*partitions);
    first_ends_.clear();
    if (rebalanced_) ReportAssignment(handle, is_assignment, is_cooperative);
  }

  void ReportAssignment(rd_kafka_t* handle, bool is_given, bool is_cooperative) {
    rd_kafka_topic_partition_list_t* listed = nullptr;
    if (rd_kafka_assignment(handle, &listed) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
    const PartitionList assigned(listed);
    empty_assignment_at_.reset();
    if (is_given && is_cooperative && assigned->cnt == 0) {
      empty_assignment_at_ = clock_.Mono() + kSecondRebalanceTimeout;
    } else {
      rebalanced_(static_cast<size_t>(assigned->cnt), is_given);
    }
  }

  void Warn(std::string_view line) override { warn_(line); }
  void OnAuthenticationFailed(const absl::Status& failure) override { failure_ = failure; }

  const std::function<void(std::string_view)> warn_;
  const std::function<void(size_t assigned, bool is_given)> rebalanced_;
  const std::function<void(const std::string& topic, int32_t partition, int64_t offset)> at_end_;
  std::function<void()> flush_;
  std::vector<Position> unacknowledged_;  // In the order of the records.
  Handle handle_;
  std::unique_ptr<rd_kafka_message_t, DestroyMessage> message_;
  client::Record record_;
  std::map<std::pair<const rd_kafka_topic_t*, int32_t>, int64_t> first_ends_;
  std::optional<MonoTime> empty_assignment_at_;  // Poll reports it then.
  ConsumerSettings settings_;
  const SystemClock clock_{};
  std::optional<client::Client> client_;  // Sends the requests that librdkafka does not.
  std::optional<StartOffsets> starts_;
  std::optional<Subscription> subscription_;
  absl::Status failure_;  // Poll returns this error from a callback.
  std::string username_;
  std::string password_;
  size_t records_since_wake_up_ = 0;
  size_t bytes_since_wake_up_ = 0;
  bool uses_group_ = true;
  bool is_closing_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Consumer>> Consumer::Make(const client::Properties& properties,
                                                         client::Network& network, Events events) {
  RETURN_IF_ERROR(client::CheckAuthentication(properties, network));
  auto consumer = std::make_unique<NativeConsumer>(std::move(events));
  RETURN_IF_ERROR(consumer->Start(properties, network));
  return consumer;
}

}  // namespace garam::rdkafka
