// One connection between two brokers, either end of it: frames in, frames out.
//
// What a turn of the loop queues leaves in one gathered write at the turn's end. Messages are
// delivered in the turn that read them, all frames of one read together, without a hop. The hello
// frame that opens a connection goes through `on_hello`.
//
// Threads:   one loop.
// Ownership: shared with its pending socket operations; the handlers are dropped by Close, so what
//            they refer to must live until then.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"
#include "broker/peers/peers.h"
#include "broker/peers/streams/send_queue.h"
#include "broker/peers/wire/frame_buffer.h"
#include "broker/peers/wire/stream_codec.h"

namespace garam {

class StreamConnection final : public ByteStream::Waiter,
                               public std::enable_shared_from_this<StreamConnection> {
 public:
  struct Limits {
    size_t frame_bytes_max;  // A larger frame closes the connection.
    size_t queue_bytes_max;  // With so much waiting to be sent, nothing more is taken.
  };

  // `on_messages` gets what one read brought. `on_closed` runs once, when the connection ends other
  // than by Close. None is called from inside a call into this object.
  struct Handlers {
    absl::AnyInvocable<void(const StreamHello&)> on_hello;
    absl::AnyInvocable<void(std::vector<GroupMessage>)> on_messages;
    absl::AnyInvocable<void(ShareMessage)> on_share;  // If it is null, the message is dropped.
    absl::AnyInvocable<void(const absl::Status&)> on_closed;
  };

  // `stream` is established and belongs to `loop`.
  StreamConnection(ShardLoop& loop, std::unique_ptr<ByteStream> stream, Limits limits,
                   Handlers handlers);
  ~StreamConnection();

  // Begins to read.
  void Start();
  // Only before Start, or from `on_hello`.
  void SetHandlers(Handlers handlers) { handlers_ = std::move(handlers); }
  void QueueHello(const StreamHello& hello);
  // What the peer has said that it speaks; until then the first version is spoken.
  void Agree(ProtocolRange theirs) { protocol_ = AgreedProtocol(theirs); }
  // False, queueing nothing of it, while the queue is full. What makes it full may be of any size.
  bool Queue(const GroupMessage& message);
  // Also false if the peer would reject the frame for its size.
  bool Queue(const ShareMessage& message);
  // Closes the socket; forgets what is queued and the handlers.
  void Close();

  size_t queued_bytes() const { return queue_.bytes(); }

 private:
  void OnReadable() override;
  void OnWritable() override;
  absl::Status Deliver();
  absl::Status TakeFrame(std::string_view frame, std::vector<GroupMessage>& messages);
  void FlushSoon();
  void Flush();
  void Fail(const absl::Status& why);

  ShardLoop& loop_;
  std::unique_ptr<ByteStream> stream_;  // Null once closed.
  const Limits limits_;
  Handlers handlers_;
  FrameBuffer received_;
  SendQueue queue_;
  uint16_t protocol_ = ProtocolRange().min;
  std::string head_;  // Scratch of Queue.
  bool flush_posted_ = false;
  bool waiting_for_room_ = false;  // The kernel's send buffer is full.
  bool closed_ = false;
};

}  // namespace garam
