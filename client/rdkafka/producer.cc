#include "client/rdkafka/producer.h"

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <mutex>
#include <thread>
#include <utility>

#include "client/admin/key_partition.h"
#include "client/core/errors.h"
#include "client/rdkafka/handle.h"
#include "client/rdkafka/partitioner.h"
#include "client/rdkafka/rejections.h"
#include "client/requests/configs.h"
#include "common/mutex.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::rdkafka {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kDescribeConfigsTimeout{1000};
constexpr milliseconds kRejectionSearchTimeout{1000};
constexpr int kFlushStepMs = 1000;
constexpr int64_t kBatchOverheadBytes = 100;

struct DestroyTopic {
  void operator()(rd_kafka_topic_t* topic) const { rd_kafka_topic_destroy(topic); }
};

void* Pointer(std::string_view text) {
  // librdkafka treats a null pointer as an absent value, so an empty one needs another pointer.
  return const_cast<char*>(text.data() == nullptr ? "" : text.data());
}

// Kafka's producer splits a batch that exceeds the topic's max.message.bytes, but librdkafka fails
// it. So this lowers batch.size to that limit.
client::Properties WithBatchesThatFit(client::Properties properties, const std::string& topic,
                                      client::Network& network) {
  absl::StatusOr<client::ClientSettings> settings = client::SettingsOf(properties, network);
  if (!settings.ok()) return properties;
  settings->api_timeout = kDescribeConfigsTimeout;
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(client::ResourceType::kTopic);
  resource.resource_name = topic;
  resource.configuration_keys->push_back("max.message.bytes");
  client::Client client(*std::move(settings), network, [](std::string_view) {});
  const auto response = client.Send<kafka::DescribeConfigsResponse>(client::Target::Any(), request);
  int64_t limit = 0;
  if (!response.ok() || response->results.size() != 1 || response->results[0].configs.size() != 1 ||
      !ParseNumber(response->results[0].configs[0].value.value_or(""), limit)) {
    return properties;  // Most likely the topic does not exist yet.
  }
  limit = std::max<int64_t>(1, limit - kBatchOverheadBytes);
  int64_t wanted = kBatchBytes;
  const auto given = properties.find("batch.size");
  if (given != properties.end() && !ParseNumber(given->second, wanted)) return properties;
  properties["batch.size"] = std::to_string(std::min(wanted, limit));
  return properties;
}

std::optional<size_t> SizeOf(const void* bytes, size_t size) {
  return bytes == nullptr ? std::nullopt : std::optional(size);
}

class NativeProducer final : public Producer, private HandleOwner {
 public:
  NativeProducer(Events events, Partitioner::Settings partitioning)
      : warn_(std::move(events.warn)),
        delivered_(std::move(events.delivered)),
        partitioner_(partitioning, std::random_device()()) {}

  ~NativeProducer() override {
    is_closing_ = true;
    if (queue_ != nullptr) rd_kafka_queue_yield(queue_.get());
    if (poller_.joinable()) poller_.join();
  }

  absl::Status Start(const client::Properties& properties, const std::string& topic,
                     client::Network& network) {
    ASSIGN_OR_RETURN(handle_, MakeHandle(Role::kProducer, properties, network, *this));
    rd_kafka_topic_conf_t* const conf = rd_kafka_default_topic_conf_dup(handle_.get());
    rd_kafka_topic_conf_set_opaque(conf, this);
    rd_kafka_topic_conf_set_partitioner_cb(
        conf, [](const rd_kafka_topic_t* to, const void* key, size_t key_bytes, int32_t count,
                 void* self, void* bytes) {
          return static_cast<NativeProducer*>(self)->PartitionOf(to, key, key_bytes, count,
                                                                 reinterpret_cast<size_t>(bytes));
        });
    topic_.reset(rd_kafka_topic_new(handle_.get(), topic.c_str(), conf));
    if (topic_ == nullptr) return StatusOf(rd_kafka_last_error());
    RETURN_IF_ERROR(WatchRejections(properties, topic, network));
    queue_.reset(rd_kafka_queue_get_main(handle_.get()));
    poller_ = std::thread([this] {
      while (!is_closing_) {
        const bool had_records = rd_kafka_outq_len(handle_.get()) > 0;
        if (rd_kafka_poll(handle_.get(), 1000) == 0 && had_records && !is_closing_)
          WarnIfTopicIsMissing();
      }
    });
    return absl::OkStatus();
  }

  void Send(const Record& record) override {
    std::array<rd_kafka_vu_t, 7> values{};
    size_t count = 0;
    const auto add = [&](rd_kafka_vtype_t type) -> auto& {
      values[count].vtype = type;
      return values[count++].u;
    };
    const size_t bytes = record.key.value_or("").size() + record.value.value_or("").size();
    add(RD_KAFKA_VTYPE_RKT).rkt = topic_.get();
    add(RD_KAFKA_VTYPE_PARTITION).i32 = record.partition;
    add(RD_KAFKA_VTYPE_MSGFLAGS).i = RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK;
    add(RD_KAFKA_VTYPE_OPAQUE).ptr = reinterpret_cast<void*>(bytes);
    if (record.key) {
      add(RD_KAFKA_VTYPE_KEY).mem = {Pointer(*record.key), record.key->size()};
    }
    if (record.value) {
      add(RD_KAFKA_VTYPE_VALUE).mem = {Pointer(*record.value), record.value->size()};
    }
    rd_kafka_headers_t* const headers = HeadersOf(record);
    if (headers != nullptr) add(RD_KAFKA_VTYPE_HEADERS).headers = headers;
    Delivery delivery;
    if (has_failed_login_) {
      delivery.status = login_failure_;
    } else {
      rd_kafka_error_t* const error = rd_kafka_produceva(handle_.get(), values.data(), count);
      if (error == nullptr) return;
      delivery.status = SecurityErrorOf(rd_kafka_error_code(error));
      delivery.status.Update(TakeError(error));
    }
    if (record.key) delivery.key_bytes = record.key->size();
    if (record.value) delivery.value_bytes = record.value->size();
    if (headers != nullptr) rd_kafka_headers_destroy(headers);
    const MutexLock lock(events_mutex_);
    delivered_(delivery);
  }

  size_t Flush(milliseconds timeout) override {
    if (timeout != milliseconds::max()) {
      rd_kafka_flush(handle_.get(), static_cast<int>(timeout.count()));
    } else {
      while (rd_kafka_flush(handle_.get(), kFlushStepMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
        if (may_give_up_ && rejections_->is_persistent()) {
          rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE);
        }
      }
    }
    return static_cast<size_t>(rd_kafka_outq_len(handle_.get()));
  }

  absl::Status BeginTransaction() override {
    if (!std::exchange(has_transactions_, true)) {
      RETURN_IF_ERROR(TakeError(rd_kafka_init_transactions(handle_.get(), -1)));
    }
    return TakeError(rd_kafka_begin_transaction(handle_.get()));
  }

  absl::Status CommitTransaction() override {
    return TakeError(rd_kafka_commit_transaction(handle_.get(), -1));
  }

 private:
  absl::Status WatchRejections(const client::Properties& properties, const std::string& topic,
                               client::Network& network) {
    may_give_up_ = !properties.contains("retries") && !properties.contains("delivery.timeout.ms");
    ASSIGN_OR_RETURN(client::ClientSettings settings, client::SettingsOf(properties, network));
    settings.request_timeout = settings.api_timeout = kRejectionSearchTimeout;
    client_.emplace(std::move(settings), network, [](std::string_view) {});
    const std::string acks = client::TextProperty(properties, "acks");
    const bool needs_all_acks = acks != "0" && acks != "1";
    RejectionWatch::Options options;
    options.has_records = [this] { return rd_kafka_outq_len(handle_.get()) > 0; };
    options.find = [this, topic, needs_all_acks] {
      return FindRejections(*client_, topic, needs_all_acks);
    };
    options.warn = [this](std::string_view line) { Warn(line); };
    rejections_.emplace(std::move(options));
    return absl::OkStatus();
  }

  // The error of Kafka's producer, if `error` is the result of a denial or a failed login.
  absl::Status SecurityErrorOf(rd_kafka_resp_err_t error) {
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
    if (has_failed_login_) return login_failure_;
    if (error == RD_KAFKA_RESP_ERR__FATAL || error == RD_KAFKA_RESP_ERR__PURGE_QUEUE) {
      char reason[512];
      error = rd_kafka_fatal_error(handle_.get(), reason, sizeof(reason));
    }
    if (error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
      return client::TopicAuthorizationError(rd_kafka_topic_name(topic_.get()));
    }
    const bool is_denied = error == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED ||
                           error == RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    return is_denied ? StatusOf(error) : absl::OkStatus();
  }

  absl::Status DeliveryStatusOf(const rd_kafka_message_t& message) {
    if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) rejections_->OnAcknowledged();
    RETURN_IF_ERROR(SecurityErrorOf(message.err));
    if (message.err == RD_KAFKA_RESP_ERR__PURGE_QUEUE ||
        message.err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ||
        message.err == RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS) {
      RETURN_IF_ERROR(rejections_->ErrorOf(message.partition));
    }
    return StatusOf(message.err);
  }

  // Converts `error` to a Status and destroys it.
  static absl::Status TakeError(rd_kafka_error_t* error) {
    if (error == nullptr) return absl::OkStatus();
    const absl::Status status = StatusOf(rd_kafka_error_code(error), rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    return status;
  }

  static rd_kafka_headers_t* HeadersOf(const Record& record) {
    if (record.headers.empty()) return nullptr;
    rd_kafka_headers_t* const headers = rd_kafka_headers_new(record.headers.size());
    for (const Header& header : record.headers) {
      const void* const value = header.value ? Pointer(*header.value) : nullptr;
      rd_kafka_header_add(headers, header.key.data(), static_cast<ssize_t>(header.key.size()),
                          value, static_cast<ssize_t>(header.value.value_or("").size()));
    }
    return headers;
  }

  // Warns about a missing topic, which librdkafka would report only after max.block.ms.
  void WarnIfTopicIsMissing() {
    const rd_kafka_metadata_t* metadata = nullptr;
    if (topic_exists_ || rd_kafka_metadata(handle_.get(), 0, topic_.get(), &metadata, 1000) !=
                             RD_KAFKA_RESP_ERR_NO_ERROR) {
      return;
    }
    const rd_kafka_resp_err_t error =
        metadata->topic_cnt == 1 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR_NO_ERROR;
    rd_kafka_metadata_destroy(metadata);
    topic_exists_ = error == RD_KAFKA_RESP_ERR_NO_ERROR;
    if (!topic_exists_) {
      OnError(error, fmt::format("Topic {} is not available: {}", rd_kafka_topic_name(topic_.get()),
                                 std::string(StatusOf(error).message())));
    }
  }

  int32_t PartitionOf(const rd_kafka_topic_t* topic, const void* key, size_t key_bytes,
                      int32_t count, size_t bytes) {
    if (partitioner_.NeedsKeyOf(key != nullptr)) {
      return admin::JavaPartitionOfKey({static_cast<const char*>(key), key_bytes}, count);
    }
    return partitioner_.Choose(bytes, count, [&](int32_t partition) {
      return rd_kafka_topic_partition_available(topic, partition) != 0;
    });
  }

  void OnDelivery(const rd_kafka_message_t& message) override {
    Delivery delivery;
    delivery.status = DeliveryStatusOf(message);
    delivery.key_bytes = SizeOf(message.key, message.key_len);
    delivery.value_bytes = SizeOf(message.payload, message.len);
    delivery.partition = message.partition;
    delivery.offset = message.offset;
    delivery.latency = std::chrono::microseconds(rd_kafka_message_latency(&message));
    const MutexLock lock(events_mutex_);
    delivered_(delivery);
  }

  void Warn(std::string_view line) override {
    const MutexLock lock(events_mutex_);
    warn_(line);
  }

  // Both the poller and Flush may run this callback.
  void OnAuthenticationFailed(const absl::Status& failure) override {
    std::call_once(login_failure_once_, [&] {
      login_failure_ = failure;
      has_failed_login_ = true;
    });
    // librdkafka keeps reconnecting, so this also removes a record that was sent meanwhile.
    rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
  }

  const std::function<void(std::string_view)> warn_;
  const std::function<void(const Delivery&)> delivered_;
  Mutex events_mutex_;
  Partitioner partitioner_;
  std::once_flag login_failure_once_;
  absl::Status login_failure_;  // Constant once has_failed_login_ is set.
  std::atomic<bool> has_failed_login_ = false;
  Handle handle_;
  std::unique_ptr<rd_kafka_topic_t, DestroyTopic> topic_;
  Queue queue_;
  std::optional<client::Client> client_;  // Used only by rejections_.
  std::optional<RejectionWatch> rejections_;
  bool may_give_up_ = false;
  bool has_transactions_ = false;
  bool topic_exists_ = false;  // Used only by poller_.
  std::atomic<bool> is_closing_ = false;
  std::thread poller_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Producer>> Producer::Make(const client::Properties& properties,
                                                         const std::string& topic,
                                                         client::Network& network, Events events) {
  ASSIGN_OR_RETURN(const Partitioner::Settings partitioning, Partitioner::Read(properties));
  RETURN_IF_ERROR(CheckAuthentication(properties, network));
  auto producer = std::make_unique<NativeProducer>(std::move(events), partitioning);
  RETURN_IF_ERROR(producer->Start(WithBatchesThatFit(properties, topic, network), topic, network));
  return producer;
}

}  // namespace garam::rdkafka
