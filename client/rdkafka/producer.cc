#include "client/rdkafka/producer.h"

#include <array>
#include <atomic>
#include <thread>
#include <utility>

#include "client/core/record_clients.h"
#include "client/rdkafka/handle.h"
#include "common/status.h"

namespace garam::rdkafka {
namespace {

struct DestroyTopic {
  void operator()(rd_kafka_topic_t* topic) const { rd_kafka_topic_destroy(topic); }
};

class NativeProducer final : public Producer, private HandleOwner {
 public:
  explicit NativeProducer(Delivered delivered) : delivered_(std::move(delivered)) {}

  ~NativeProducer() override {
    is_closing_ = true;
    if (queue_ != nullptr) rd_kafka_queue_yield(queue_.get());
    if (poller_.joinable()) poller_.join();
  }

  absl::Status Start(const client::Properties& properties, const std::string& topic,
                     client::Network& network) {
    ASSIGN_OR_RETURN(handle_, MakeHandle(Role::kProducer, properties, network, *this));
    topic_.reset(rd_kafka_topic_new(handle_.get(), topic.c_str(), nullptr));
    if (topic_ == nullptr) return StatusOf(rd_kafka_last_error());
    queue_.reset(rd_kafka_queue_get_main(handle_.get()));
    poller_ = std::thread([this] {
      while (!is_closing_) rd_kafka_poll(handle_.get(), 1000);
    });
    return absl::OkStatus();
  }

  void Send(int32_t partition, std::string_view key, std::string_view value) override {
    if (rd_kafka_produce(topic_.get(), partition, RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK,
                         const_cast<char*>(value.data()), value.size(), key.data(), key.size(),
                         nullptr) != 0) {
      delivered_(partition, key, -1, false);
    }
  }

  absl::Status FatalError() const override {
    std::array<char, 1024> reason{};
    if (rd_kafka_fatal_error(handle_.get(), reason.data(), reason.size()) ==
        RD_KAFKA_RESP_ERR_NO_ERROR) {
      return absl::OkStatus();
    }
    return absl::UnavailableError(std::string("librdkafka's producer has failed: ") +
                                  reason.data());
  }

 private:
  void OnDelivery(const rd_kafka_message_t& message) override {
    delivered_(message.partition, {static_cast<const char*>(message.key), message.key_len},
               message.offset, message.err == RD_KAFKA_RESP_ERR_NO_ERROR);
  }

  // An experiment breaks connections on purpose.
  void Warn(std::string_view /*line*/) override {}

  // Fails the waiting records, for which librdkafka would keep reconnecting.
  void OnAuthenticationFailed(const absl::Status& /*failure*/) override {
    rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
  }

  const Delivered delivered_;
  Handle handle_;
  std::unique_ptr<rd_kafka_topic_t, DestroyTopic> topic_;
  Queue queue_;
  std::atomic<bool> is_closing_ = false;
  std::thread poller_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Producer>> Producer::Make(const client::Properties& properties,
                                                         const std::string& topic,
                                                         client::Network& network,
                                                         Delivered delivered) {
  RETURN_IF_ERROR(client::CheckAuthentication(properties, network));
  auto producer = std::make_unique<NativeProducer>(std::move(delivered));
  RETURN_IF_ERROR(producer->Start(properties, topic, network));
  return producer;
}

}  // namespace garam::rdkafka
