#include "broker/gateway/connection.h"

#include <array>
#include <utility>

#include "broker/gateway/dispatch.h"
#include "broker/gateway/request_start.h"
#include "common/logging.h"

namespace garam {
namespace {

// No further request starts while this much of the answers has not been taken by the client.
constexpr size_t kOutputBytesMax = size_t{1} << 20;
constexpr size_t kInFlightMax = 1000;
// Then other connections of the shard have their turn.
constexpr int kReadsPerTurn = 4;
// Sending this much takes 50 to 200 microseconds.
constexpr size_t kSendSliceBytes = 256 << 10;
// Then other connections get the thread of the send pool.
constexpr size_t kPoolSendBytesMax = 5 << 20;
// How long the request that goes beyond the memory for incoming ones may take to become whole:
// Kafka's clients give one up after as long (request.timeout.ms).
constexpr Duration kBeyondMax = std::chrono::seconds(30);
// How long a client may take nothing of its answer while the memory for answers runs short. Who
// comes back gets it again.
constexpr Duration kUnreadMax = std::chrono::seconds(2);

// After this, the client is better off with a new connection, perhaps to a new leader.
constexpr Duration kLoadMax = std::chrono::seconds(5);

// Bytes that are kept, not looked at. Other requests are lists of small things, each of which costs
// something: a million partitions, more or less, are let through.
constexpr size_t kListBytesMax = size_t{16} << 20;
bool BringsData(kafka::ApiKey api) {
  return api == kafka::ApiKey::kProduce || api == kafka::ApiKey::kJoinGroup ||
         api == kafka::ApiKey::kSyncGroup || api == kafka::ApiKey::kOffsetCommit ||
         api == kafka::ApiKey::kRestoreRecords;
}

// A request closes only an older connection, so that a client that can reach no other broker does
// not reconnect constantly.
constexpr Duration kClosableAfter = Millis(1000);
constexpr Duration kPeerCheckInterval = Millis(500);

}  // namespace

Connection::Connection(std::shared_ptr<ShardServices> services, ClientConnection client)
    : services_(std::move(services)),
      stream_(std::move(client.stream)),
      caller_(std::make_shared<const Caller>(std::move(client.caller))),
      login_(std::move(client.login)),
      peer_(fmt::format("{}:{}", client.address, client.port)),
      assembler_(services_->memory->requests, services_->memory->incoming,
                 static_cast<size_t>(services_->broker.config().socket_request_max_bytes)) {}

Connection::~Connection() = default;

void Connection::Start(std::function<void()> closed) {
  closed_ = std::move(closed);
  opened_at_ = last_activity_ = services_->broker.clock().Mono();
  WatchIdle();
  WaitReadable();
}

void Connection::Stop() {
  closed_ = nullptr;
  Release();
}

// ---- Reading ---------------------------------------------------------------------------------

void Connection::WaitReadable() {
  if (!open() || reading_ || waiting_for_memory_) return;
  if (!pending_.empty() || mute_timer_ != kNoTimer) return WatchPeer();
  if (assembler_.wanted_bytes() > 0) return WaitToGrow();
  if (!MayReceive()) return WaitForMemory();
  reading_ = true;
  stream_->WaitToRead(shared_from_this());
}

// What has begun may come to its end.
bool Connection::MayReceive() const {
  return assembler_.under_way() || services_->memory->requests.Fits(1);
}

void Connection::WaitForMemory() {
  waiting_for_memory_ = true;
  services_->memory->requests.WhenFits(1, services_->executor(),
                                       [weak = weak_from_this()](MemoryBudget::Charge charge) {
                                         const std::shared_ptr<Connection> self = weak.lock();
                                         if (self == nullptr || !self->open()) return;
                                         self->waiting_for_memory_ = false;
                                         charge = MemoryBudget::Charge();
                                         self->OnReadable();
                                       });
}

void Connection::WaitToGrow() {
  waiting_for_memory_ = true;
  services_->memory->incoming.WhenGranted(assembler_.wanted_bytes(), services_->executor(),
                                          [weak = weak_from_this()](IncomingMemory::Share share) {
                                            const std::shared_ptr<Connection> self = weak.lock();
                                            if (self == nullptr || !self->open()) return;
                                            self->waiting_for_memory_ = false;
                                            self->assembler_.Grant(std::move(share));
                                            self->WatchBeyond();
                                            self->OnReadable();
                                          });
}

// Others wait for the end of a request that goes beyond the memory there is.
void Connection::WatchBeyond() {
  if (assembler_.beyond() == (beyond_timer_ != kNoTimer)) return;
  if (!assembler_.beyond()) return StopTimer(beyond_timer_);
  const MonoTime end = services_->broker.clock().Mono() + kBeyondMax;
  beyond_timer_ = services_->executor().PostAt(end, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr || !self->open()) return;
    self->beyond_timer_ = kNoTimer;
    const bool held_up = self->mute_timer_ != kNoTimer || !self->pending_.empty();
    if (held_up) return self->WatchBeyond();  // By us.
    self->Close("its request arrives too slowly, and other requests wait for its memory");
  });
}

void Connection::OnReadable() {
  reading_ = false;
  for (int i = 0; i < kReadsPerTurn && open(); ++i) {
    bool drained = false;
    if (ReadOnce(drained) == 0) break;
    Pump();
    if (drained || !pending_.empty() || assembler_.wanted_bytes() > 0 || !MayReceive()) break;
    if (mute_timer_ != kNoTimer) break;
  }
  WaitReadable();
}

size_t Connection::ReadOnce(bool& drained) {
  const std::span<char> direct = assembler_.direct();
  std::array<iovec, 2> space{};
  size_t count = 0;
  if (!direct.empty()) space[count++] = {direct.data(), direct.size()};
  // Without memory for another request, only to the end of the one under way.
  const bool more =
      assembler_.takes_more() && (!assembler_.under_way() || services_->memory->requests.Fits(1));
  const size_t scratch_bytes = more ? ShardServices::kScratchBytes : 0;
  if (scratch_bytes > 0) space[count++] = {services_->scratch.get(), scratch_bytes};
  const absl::StatusOr<size_t> got = stream_->Read(std::span(space).first(count));
  if (!got.ok()) Close({});
  const size_t bytes = got.value_or(0);
  if (bytes == 0) return 0;
  last_activity_ = services_->broker.clock().Mono();
  drained = bytes < direct.size() + scratch_bytes;
  const size_t direct_bytes = std::min(bytes, direct.size());
  const size_t whole_before = pending_.size();
  const absl::Status status =
      assembler_.Received(direct_bytes, {services_->scratch.get(), bytes - direct_bytes}, pending_);
  NoteWhole(whole_before);
  if (!status.ok()) {
    CloseBecause({status.message().data(), status.message().size()});
    return 0;
  }
  if (pending_.size() > whole_before) StopTimer(beyond_timer_);  // Another may go beyond now.
  WatchBeyond();
  return bytes;
}

// Of pending_, those beyond the first `before` have just come.
void Connection::NoteWhole(size_t before) {
  for (size_t i = before; i < pending_.size(); ++i) pending_[i].whole_at = last_activity_;
  services_->counts.queued.fetch_add(static_cast<int64_t>(pending_.size() - before),
                                     std::memory_order_relaxed);
}

// ---- Requests --------------------------------------------------------------------------------

bool Connection::MayStart() const {
  return open() && !sends_on_pool_ && !closing_ && blocking_ == nullptr &&
         mute_timer_ == kNoTimer && output_.bytes() < kOutputBytesMax &&
         in_flight_.size() < kInFlightMax;
}

void Connection::Pump() {
  if (!open() || pumping_ || sends_on_pool_) return;
  pumping_ = true;
  do {
    GatherAnswers();
    StartPending();
    Send();  // What leaves may make room for the next one.
  } while (!pending_.empty() && MayStart());
  pumping_ = false;
  if (closing_ && in_flight_.empty() && !sends_on_pool_ && output_.empty()) return Close({});
  WaitReadable();
}

void Connection::StartPending() {
  while (!pending_.empty() && MayStart()) {
    Frame frame = std::move(pending_.front());
    pending_.pop_front();
    services_->counts.queued.fetch_sub(1, std::memory_order_relaxed);
    StartRequest(std::move(frame));
    GatherAnswers();  // What finished at once counts for the next one.
  }
}

void Connection::StartRequest(Frame frame) {
  const size_t request_bytes = frame.bytes.size();
  services_->counts.request_bytes.Add(request_bytes);
  kafka::Reader reader(std::move(frame.bytes));
  const absl::StatusOr<RequestStart> start = ReadRequestStart(reader);
  if (!start.ok()) return CloseBecause(std::string(start.status().message()));
  const auto& [header, row] = *start;
  if (request_bytes > kListBytesMax && !BringsData(row->key)) {
    return CloseBecause(
        fmt::format("a request of {} bytes is too large for API key {}: the limit is {}",
                    request_bytes, header.request_api_key, kListBytesMax));
  }
  if (login_ != nullptr && !login_->Admit(row->key)) return Close({});
  services_->counts.CountRequest(header.request_api_key, header.request_api_version);
  auto request = std::make_shared<Request>(services_, weak_from_this(), caller_,
                                           std::move(frame.charge), header, std::move(reader));
  in_flight_.push_back(request);
  if (!row->overlaps) blocking_ = request.get();
  services_->counts.AddTime(request->api_key(), RequestPhase::kQueue,
                            request->started() - frame.whole_at);
  CallHandler(*row, request);
}

void Connection::OnFinished(Request& request) {
  const MonoTime now = services_->broker.clock().Mono();
  const MonoTime handled_at = request.handled_at().value_or(now);
  request.SetFinished(now);
  RequestCounts& counts = services_->counts;
  counts.times[RequestCounts::SlotOf(request.api_key())].Observe(now - request.started());
  counts.AddTime(request.api_key(), RequestPhase::kHandle, handled_at - request.started());
  counts.AddTime(request.api_key(), RequestPhase::kWait, now - handled_at);
  if (blocking_ == &request) blocking_ = nullptr;
  if (!pumping_) SchedulePump();
}

void Connection::SetBlocking(Request& request, bool blocks) {
  if (blocks) {
    blocking_ = &request;
  } else if (blocking_ == &request) {
    blocking_ = nullptr;
    if (!pumping_) SchedulePump();
  }
}

bool Connection::ClientIsGone() const { return !open() || stream_->PeerHasClosed(); }

void Connection::SchedulePump() {
  if (std::exchange(pump_scheduled_, true)) return;
  // At the end of this turn: what else finishes in it leaves in the same system call.
  services_->executor().Post([self = shared_from_this()] {
    self->pump_scheduled_ = false;
    self->Pump();
  });
}

// ---- Answers ---------------------------------------------------------------------------------

// The answer leaves at once; nothing more is taken from the client until the time is over.
void Connection::Mute(Duration wait) {
  const MonoTime until = services_->broker.clock().Mono() + wait;
  if (mute_timer_ != kNoTimer && until <= muted_until_) return;
  StopTimer(mute_timer_);
  muted_until_ = until;
  mute_timer_ = services_->executor().PostAt(until, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr || !self->open()) return;
    self->mute_timer_ = kNoTimer;
    self->Pump();
  });
}

void Connection::GatherAnswers() {
  while (!in_flight_.empty() && in_flight_.front()->finished()) {
    const RequestPtr request = std::move(in_flight_.front());
    in_flight_.pop_front();
    if (request->closes_connection() && request->finished_at() - opened_at_ >= kClosableAfter) {
      closing_ = true;
    }
    if (login_ != nullptr && login_->failed()) closing_ = true;
    if (const Duration throttle = request->throttle(); throttle > Duration::zero()) {
      services_->counts.throttle_micros.Add(
          static_cast<uint64_t>(std::chrono::duration_cast<Micros>(throttle).count()));
      Mute(throttle);
    }
    ResponseFrame frame = request->TakeFrame();
    const size_t bytes = frame.size();
    if (bytes == 0) continue;
    services_->counts.answer_bytes.Add(bytes);
    output_.Push(std::move(frame),
                 services_->memory->answers.ChargeAnyway(bytes, request->TakeAnswerCharge()),
                 request->api_key(), request->finished_at());
  }
}

void Connection::Send() {
  if (!open() || writing_ || send_deferred_ || load_timer_ != kNoTimer || output_.empty()) return;
  const bool is_large = output_.bytes() > 2 * kSendSliceBytes;
  if (output_.has_ranges() || (is_large && SendsRanges())) return SendOnPool(is_large);
  const uint64_t sent_before = output_.sent_bytes();
  OnSent(output_.Send(*stream_, kSendSliceBytes, services_->broker.clock()), sent_before);
}

bool Connection::SendsRanges() {
  return services_->send_pool != nullptr && open() && stream_->plain_socket().has_value();
}

// The kernel's work for large responses would use up the event loop's share of the CPU. The loop
// would then wait for a core whenever a producer's request wakes it.
void Connection::SendOnPool(bool is_large) {
  sends_on_pool_ = true;
  Task job = [self = shared_from_this(), stream = stream_.get()]() mutable {
    const uint64_t sent_before = self->output_.sent_bytes();
    auto stop = self->output_.Send(*stream, kPoolSendBytesMax, self->services_->broker.clock());
    Executor& home = self->services_->executor();
    home.Post([self = std::move(self), stop = std::move(stop), sent_before] {
      self->sends_on_pool_ = false;
      if (!self->open()) {
        self->output_.Clear();
        return self->closed_stream_.reset();
      }
      self->OnSent(stop, sent_before);
      self->Pump();
    });
  };
  // Consumers near the end of their logs get smaller responses, which must not wait behind replays.
  if (!is_large) return services_->send_pool->Submit(std::move(job));
  services_->send_pool->SubmitBulk(std::move(job));
}

void Connection::OnSent(const absl::StatusOr<ResponseQueue::Stop>& stop, uint64_t sent_before) {
  if (!stop.ok()) return Close({});
  if (output_.sent_bytes() > sent_before) last_activity_ = services_->broker.clock().Mono();
  switch (*stop) {
    case ResponseQueue::Stop::kEmpty:
      return;
    case ResponseQueue::Stop::kSocketFull:
      return WaitWritable();
    case ResponseQueue::Stop::kLimit:
      return SendLater();
    case ResponseQueue::Stop::kMustLoad:
      return LoadRange();
  }
}

void Connection::SendLater() {
  if (std::exchange(send_deferred_, true)) return;
  services_->executor().PostBackground([weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr) return;
    self->send_deferred_ = false;
    self->Pump();
  });
}

// A part of the response is already sent, so an error can only close the connection. The client
// discards that part, and its next fetch gets the error.
void Connection::LoadRange() {
  if (load_timer_ != kNoTimer) return;
  Executor& home = services_->executor();
  load_timer_ = home.PostAt(services_->broker.clock().Mono() + kLoadMax, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self != nullptr) self->Close("the disk has not returned the records of its response");
  });
  // Cached bytes must not wait behind other clients' disk reads.
  services_->broker.disk_pool().SubmitCompute(MakeLoadJob(storage::IoMode::kNoWait));
}

Task Connection::MakeLoadJob(storage::IoMode mode) {
  return [weak = weak_from_this(), &home = services_->executor(), range = output_.first_range(),
          mode] {
    home.Post([weak, loaded = range->Load(mode)]() mutable {
      const std::shared_ptr<Connection> self = weak.lock();
      if (self != nullptr && self->open()) self->OnLoaded(std::move(loaded));
    });
  };
}

void Connection::OnLoaded(absl::StatusOr<Bytes> loaded) {
  if (storage::IsWouldBlock(loaded.status())) {
    return services_->broker.disk_pool().SubmitBulk(MakeLoadJob(storage::IoMode::kWait));
  }
  StopTimer(load_timer_);
  if (!loaded.ok()) return Close(std::string(loaded.status().message()));
  output_.ReplaceFirstRange(*std::move(loaded));
  if (!writing_) return SendLater();
  if (output_.has_ranges()) LoadRange();
}

void Connection::WaitWritable() {
  writing_ = true;
  stream_->WaitToWrite(shared_from_this());
  WatchUnread();
}

void Connection::OnWritable() {
  writing_ = false;
  SendLater();
}

// Answers that nobody takes keep others from theirs.
void Connection::WatchUnread() {
  if (unread_timer_ != kNoTimer || !writing_) return;
  const MonoTime when = services_->broker.clock().Mono() + kUnreadMax;
  unread_timer_ =
      services_->executor().PostAt(when, [weak = weak_from_this(), sent = output_.sent_bytes()] {
        const std::shared_ptr<Connection> self = weak.lock();
        if (self == nullptr || !self->open()) return;
        self->unread_timer_ = kNoTimer;
        const MemoryBudget& answers = self->services_->memory->answers;
        const bool stuck = self->writing_ && self->output_.sent_bytes() == sent;
        if (stuck && answers.free_bytes() < answers.bytes_max() / 2)
          return self->Close("the client does not read its response, and response memory is low");
        // Its ranges would keep deleted segments on the disk.
        if (self->writing_ && self->output_.has_ranges()) self->LoadRange();
        self->WatchUnread();
      });
}

// ---- Its end ---------------------------------------------------------------------------------

void Connection::WatchIdle() {
  const MonoTime when = last_activity_ + services_->broker.config().connections_max_idle;
  idle_timer_ = services_->executor().PostAt(when, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr || !self->open()) return;
    self->idle_timer_ = kNoTimer;
    const MonoTime now = self->services_->broker.clock().Mono();
    const Duration idle_max = self->services_->broker.config().connections_max_idle;
    if (!self->in_flight_.empty()) self->last_activity_ = now;  // The client waits for us.
    if (now - self->last_activity_ >= idle_max) return self->Close({});
    self->WatchIdle();
  });
}

bool Connection::SetCloseHandler(const CloseHandler& handler) {
  if (open()) close_handler_ = handler;
  return open();
}

// A connection that does not read cannot notice that its client has gone. That matters if other
// clients wait for what the close handler releases.
void Connection::WatchPeer() {
  if (close_handler_ == nullptr || peer_timer_ != kNoTimer) return;
  const MonoTime when = services_->broker.clock().Mono() + kPeerCheckInterval;
  peer_timer_ = services_->executor().PostAt(when, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr || !self->open()) return;
    self->peer_timer_ = kNoTimer;
    if (self->reading_) return;
    if (self->ClientIsGone()) return self->Close({});
    self->WatchPeer();
  });
}

void Connection::StopTimer(TimerId& timer) {
  if (timer != kNoTimer) services_->executor().Cancel(std::exchange(timer, kNoTimer));
}

void Connection::CloseBecause(std::string_view reason) { Close(reason); }

void Connection::Close(std::string_view reason) {
  if (!open()) return;
  if (!reason.empty()) LogWarn("closing the connection from {}: {}", peer_, reason);
  const std::shared_ptr<Connection> self = shared_from_this();
  Release();
  if (std::function<void()> closed = std::exchange(closed_, nullptr)) closed();
}

void Connection::Release() {
  if (!open()) return;
  if (sends_on_pool_) {
    closed_stream_ = std::move(stream_);
  } else {
    stream_.reset();
    output_.Clear();
  }
  for (TimerId* timer :
       {&idle_timer_, &mute_timer_, &beyond_timer_, &unread_timer_, &load_timer_, &peer_timer_}) {
    StopTimer(*timer);
  }
  services_->counts.queued.fetch_sub(static_cast<int64_t>(pending_.size()),
                                     std::memory_order_relaxed);
  pending_.clear();
  blocking_ = nullptr;
  const std::deque<RequestPtr> in_flight = std::exchange(in_flight_, {});
  for (const RequestPtr& request : in_flight) request->Cancel();
  if (const CloseHandler handler = std::exchange(close_handler_, nullptr)) handler(this);
}

}  // namespace garam
