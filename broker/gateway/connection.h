// One client's connection: frames in, answers out in the order of the requests.
//
// A request starts when the one before it is finished, or, after a Produce, as soon as that one
// has its place in the logs. Answers that are ready together leave in one system call. The send
// pool sends large responses and those with segment ranges. With TLS, the event loop sends a large
// response in slices, as background tasks. The connection stops reading while it has requests that
// it cannot start, while the client does not take its answers, while the budget of requests is
// full, and while it is muted: for as long as the answer said that the client was throttled
// (KIP-219). Where memory runs short, it is closed if it holds on to some without going on
// (docs/design/requests.md#memory).
//
// Threads:   one shard.
// Ownership: kept by the gateway's list until closed; `stream` is of the shard's loop.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/asio/byte_stream.h"
#include "broker/gateway/client_connection.h"
#include "broker/gateway/frame_assembler.h"
#include "broker/gateway/request.h"
#include "broker/gateway/response_queue.h"
#include "broker/gateway/shard_services.h"
#include "broker/records/response_sizer.h"

namespace garam {

class Connection final : public AnswerSink,
                         public ByteStream::Waiter,
                         public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::shared_ptr<ShardServices> services, ClientConnection client);
  ~Connection() override;

  // `closed` runs once, when the connection has closed itself.
  void Start(std::function<void()> closed);
  // Quietly; drops what is under way. Does not call `closed`.
  void Stop();

  void OnFinished(Request& request) override;
  void SetBlocking(Request& request, bool blocks) override;
  void CloseBecause(std::string_view reason) override;
  bool ClientIsGone() const override;
  bool SendsRanges() override;
  ResponseSizer* response_sizer() override { return &sizer_; }
  Login* login() override { return login_.get(); }
  bool SetCloseHandler(const CloseHandler& handler) override;

  void OnReadable() override;
  void OnWritable() override;

 private:
  bool open() const { return stream_ != nullptr; }
  bool MayStart() const;
  // Starts what may be started, sends what is ready, and reads on.
  void Pump();
  void StartPending();
  void StartRequest(Frame frame);
  void SchedulePump();

  void WaitReadable();
  bool MayReceive() const;
  void WaitForMemory();
  void WaitToGrow();
  void WatchBeyond();
  // One read; how many bytes it brought. 0: nothing more now, or the connection is closed.
  size_t ReadOnce(bool& drained);
  void NoteWhole(size_t before);

  void Mute(Duration wait);
  void GatherAnswers();
  void Send();
  void SendOnPool(bool is_large);
  void OnSent(const absl::StatusOr<ResponseQueue::Stop>& stop, uint64_t sent_before);
  void SendLater();
  void LoadRange();
  Task MakeLoadJob(storage::IoMode mode);
  void OnLoaded(absl::StatusOr<Bytes> loaded);
  void WaitWritable();
  void WatchUnread();

  void WatchIdle();
  void WatchPeer();
  void StopTimer(TimerId& timer);
  // `reason` empty: without a line in the log.
  void Close(std::string_view reason);
  void Release();

  const std::shared_ptr<ShardServices> services_;
  std::unique_ptr<ByteStream> stream_;  // Null once closed.
  const std::shared_ptr<const Caller> caller_;
  const std::unique_ptr<Login> login_;  // Null without SASL.
  const std::string peer_;              // Address and port.
  std::function<void()> closed_;
  CloseHandler close_handler_;  // Set by a request.

  FrameAssembler assembler_;
  std::deque<Frame> pending_;          // Framed, not started.
  std::deque<RequestPtr> in_flight_;   // Started, in order, answer not yet in output_.
  const Request* blocking_ = nullptr;  // Must finish before another may start.
  ResponseQueue output_{services_->counts};
  // While set, only the send pool uses output_. If the connection closes meanwhile, its stream
  // waits in closed_stream_.
  bool sends_on_pool_ = false;
  std::unique_ptr<ByteStream> closed_stream_;
  bool reading_ = false;        // A wait for readability is under way.
  bool writing_ = false;        // A wait for writability is.
  bool send_deferred_ = false;  // SendLater will resume sending.
  bool waiting_for_memory_ = false;
  bool pumping_ = false;
  bool pump_scheduled_ = false;
  MonoTime muted_until_;
  TimerId mute_timer_ = kNoTimer;  // While muted.
  TimerId idle_timer_ = kNoTimer;
  TimerId beyond_timer_ = kNoTimer;  // While assembler_.beyond().
  TimerId unread_timer_ = kNoTimer;  // While the client takes its answers slowly.
  TimerId load_timer_ = kNoTimer;    // While a range is being loaded.
  TimerId peer_timer_ = kNoTimer;    // While it does not read, if there is a close handler.
  MonoTime opened_at_;
  bool closing_ = false;  // It closes once the started requests have their responses.
  MonoTime last_activity_;
  ResponseSizer sizer_{[this] { return open() ? stream_->MinRoundTrip() : std::nullopt; }};
};

}  // namespace garam
