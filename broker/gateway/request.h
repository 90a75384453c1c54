// One request under way: its bytes, and the one way to answer it.
//
// Handlers take it by shared_ptr and finish it exactly once, at once or later, by Answer,
// AnswerNothing or CloseConnection. Finishing after the connection has gone does nothing.
//
// Threads: the shard of its connection.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/gateway/frame_assembler.h"
#include "broker/gateway/response_errors.h"
#include "broker/gateway/response_queue.h"
#include "broker/gateway/shard_services.h"
#include "broker/quota/quota_manager.h"
#include "common/clock.h"
#include "proto/kafka/frame.h"
#include "security/security_protocol.h"

namespace garam {

class ResponseSizer;

// What a client has said about itself in ApiVersions.
struct ClientSoftware {
  bool is_java = false;             // Apache Kafka's own client.
  bool is_librdkafka = false;       // Or one of its bindings.
  std::shared_ptr<void> counted{};  // From SoftwareCounts::Add.
};

// The client of a connection, which shares it with its requests. A login sets the principal.
struct Caller {
  std::string listener;                 // The name of the one that it came in by.
  std::string host;                     // As Kafka writes it: "/127.0.0.1".
  std::string principal = "ANONYMOUS";  // Its name; the type is User.
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::string login_method{};  // A SASL mechanism, "certificate", or empty.
  // Copies share it, because ApiVersions comes before a login.
  std::shared_ptr<ClientSoftware> software = std::make_shared<ClientSoftware>();

  std::string_view address() const { return std::string_view(host).substr(1); }
};

class Login;
class Request;

// Where finished requests go: the connection.
class AnswerSink {
 public:
  virtual ~AnswerSink() = default;
  // `request` is finished; may be called while its handler runs.
  virtual void OnFinished(Request& request) = 0;
  // Whether requests that come after `request` must wait for it although it is not finished.
  virtual void SetBlocking(Request& request, bool blocks) = 0;
  // Closes the connection with one line in the log.
  virtual void CloseBecause(std::string_view reason) = 0;
  // Whether the client has closed its side. Asks the system.
  virtual bool ClientIsGone() const = 0;
  // Whether a response may contain segment ranges.
  virtual bool SendsRanges() { return false; }
  virtual ResponseSizer* response_sizer() { return nullptr; }
  // The connection's SASL state. Null if its listener does not use SASL.
  virtual Login* login() { return nullptr; }
  // Sets the function that runs when the connection closes, after its requests are cancelled.
  // Returns false if the requests have no connection.
  using CloseHandler = std::function<void(const AnswerSink* connection)>;
  virtual bool SetCloseHandler(const CloseHandler& /*handler*/) { return false; }
};

class Request : public std::enable_shared_from_this<Request> {
 public:
  // `reader` stands before the message.
  Request(std::shared_ptr<ShardServices> services, std::weak_ptr<AnswerSink> sink,
          std::shared_ptr<const Caller> caller, MemoryBudget::Charge charge,
          const kafka::RequestHeader& header, kafka::Reader reader)
      : services_(std::move(services)),
        sink_(std::move(sink)),
        caller_(std::move(caller)),
        charge_(std::move(charge)),
        header_(header),
        reader_(std::move(reader)),
        size_bytes_(reader_.remaining()),
        started_(services_->broker.clock().Mono()) {}
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  ShardServices& services() { return *services_; }
  Broker& broker() { return services_->broker; }
  const Caller& caller() const { return *caller_; }
  const std::string& listener() const { return caller_->listener; }
  const std::string& client_host() const { return caller_->host; }
  std::string_view client_id() const { return header_.client_id.value_or(""); }
  int16_t api_key() const { return header_.request_api_key; }
  int16_t version() const { return header_.request_api_version; }

  // The message; on failure the connection is closed, and the request finished.
  template <class Message>
  std::optional<Message> Decode() {
    absl::StatusOr<Message> message = Message::Decode(reader_, version());
    if (message.ok()) return *std::move(message);
    CloseConnection(message.status().message());
    return std::nullopt;
  }

  // Says how long the client is left alone, where it has used more than its quotas.
  template <class Response>
  void Answer(const Response& response) {
    if (services_->quotas.active()) ChargeTime();
    if (throttle_ > Duration::zero()) {
      if constexpr (requires { response.throttle_time_ms; }) {
        Response told = response;
        told.throttle_time_ms =
            static_cast<int32_t>(std::chrono::duration_cast<Millis>(throttle_).count());
        return AnswerAs(told, version());
      }
    }
    AnswerAs(response, version());
  }
  // In the form of another version than the request's: ApiVersions' way out.
  template <class Response>
  void AnswerAs(const Response& response, int16_t version) {
    ForEachError(response, [this](kafka::ErrorCode error) {
      services_->counts.CountError(api_key(), error);
    });
    absl::StatusOr<std::vector<Bytes>> frame =
        kafka::EncodeResponse(response, version, header_.correlation_id);
    if (!frame.ok()) return CloseConnection(frame.status().message());
    Finish(*std::move(frame));
  }
  bool AcceptsRanges() {
    const std::shared_ptr<AnswerSink> sink = sink_.lock();
    return sink != nullptr && sink->SendsRanges();
  }
  // Adds the records for the next placeholder in the response. Only if AcceptsRanges.
  void AddRange(std::shared_ptr<const storage::SegmentRange> range) {
    frame_.ranges.push_back(std::move(range));
  }
  // For acks=0.
  void AnswerNothing() { Finish({}); }
  void CloseConnection(absl::string_view reason);

  // Whose quotas count.
  QuotaClient quota_client() const { return {caller_->principal, client_id()}; }
  size_t size_bytes() const { return size_bytes_; }  // Of the message.
  // Counts bytes that the client wrote or reads with this; once. How long it is to be left alone.
  Duration Charge(QuotaKind kind, size_t bytes);
  // The most bytes of records for one response. More would throttle the client for longer than its
  // fetch quota is measured over.
  size_t FetchBytesMax();
  // The connection's, or null.
  std::shared_ptr<ResponseSizer> response_sizer() const {
    const std::shared_ptr<AnswerSink> sink = sink_.lock();
    return {sink, sink == nullptr ? nullptr : sink->response_sizer()};
  }
  // Memory that was charged for the answer before it was made, as with large ones.
  void HoldForAnswer(MemoryBudget::Charge charge) { answer_charge_ = std::move(charge); }
  // Leave it alone for so long at least, once it has its answer.
  void Throttle(Duration wait) { throttle_ = std::max(throttle_, wait); }
  // The shard's time that this takes counts from here on, or no longer: what waits for others costs
  // nothing.
  void StartClock();
  void StopClock();

  // While it is set, the connection's next request does not start: this one has no place yet in the
  // order of what they do.
  void BlockNext(bool blocks) {
    if (const std::shared_ptr<AnswerSink> sink = sink_.lock()) sink->SetBlocking(*this, blocks);
  }

  // Whether nobody waits for the answer any more: what a request does for its sender alone can be
  // left out. Costs a system call.
  bool ClientIsGone() const {
    const std::shared_ptr<AnswerSink> sink = sink_.lock();
    return sink == nullptr || sink->ClientIsGone();
  }

  // See AnswerSink::login. Do not keep the pointer after the handler has returned.
  Login* login() {
    const std::shared_ptr<AnswerSink> sink = sink_.lock();
    return sink == nullptr ? nullptr : sink->login();
  }

  // Call it if a read-only partition serves the request, and the client gets no records. If other
  // brokers may have a leader, the connection is closed after the response. The client then
  // refreshes its metadata, normally from another broker.
  void SuggestAnotherBroker() { closes_connection_ = broker().may_be_cut_off(); }

  // `cancel` runs if the connection closes before the request is finished.
  void OnCancel(std::function<void()> cancel) { cancel_ = std::move(cancel); }

  // See AnswerSink::SetCloseHandler. Returns the connection's identity, or null if there is none.
  const AnswerSink* OnConnectionClose(const AnswerSink::CloseHandler& handler) {
    const std::shared_ptr<AnswerSink> sink = sink_.lock();
    return sink != nullptr && sink->SetCloseHandler(handler) ? sink.get() : nullptr;
  }

  // For the connection.
  bool finished() const { return finished_; }
  bool closes_connection() const { return closes_connection_; }
  MonoTime started() const { return started_; }
  // When it began to wait for others; unset: not yet.
  std::optional<MonoTime> handled_at() const { return handled_at_; }
  void SetHandled(MonoTime at) { handled_at_ = at; }
  MonoTime finished_at() const { return finished_at_; }
  void SetFinished(MonoTime at) { finished_at_ = at; }
  Duration throttle() const { return throttle_; }
  ResponseFrame TakeFrame() { return std::move(frame_); }
  MemoryBudget::Charge TakeAnswerCharge() { return std::move(answer_charge_); }
  void Cancel();

 private:
  void ChargeTime();
  void Finish(std::vector<Bytes> frame);

  const std::shared_ptr<ShardServices> services_;
  const std::weak_ptr<AnswerSink> sink_;
  const std::shared_ptr<const Caller> caller_;
  MemoryBudget::Charge charge_;  // Before services_ goes.
  MemoryBudget::Charge answer_charge_;
  const kafka::RequestHeader header_;
  kafka::Reader reader_;
  const size_t size_bytes_;
  const MonoTime started_;
  std::optional<MonoTime> handled_at_;
  MonoTime finished_at_;
  std::optional<MonoTime> clock_started_;
  Duration time_used_{};
  Duration throttle_{};
  std::function<void()> cancel_;
  bool finished_ = false;
  bool closes_connection_ = false;
  ResponseFrame frame_;
};

using RequestPtr = std::shared_ptr<Request>;

}  // namespace garam
