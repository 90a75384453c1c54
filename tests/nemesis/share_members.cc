#include "tests/nemesis/share_members.h"

#include <fmt/format.h>

#include <memory>
#include <mutex>
#include <utility>

#include "client/share/share_consumer.h"
#include "common/check.h"
#include "common/random.h"

namespace garam::experiment {
namespace {

using client::AcknowledgeType;
using client::milliseconds;

constexpr uint64_t kDropOneCallIn = 150;
constexpr uint64_t kLeaveAfterOneDeliveryIn = 300;
constexpr uint64_t kWorkMsMax = 150;
constexpr int64_t kPoisonEvery = 97;  // These offsets are released until they reach the limit.
constexpr milliseconds kShareTimeouts[] = {milliseconds(1000), milliseconds(3000)};

// Closes a connection now and then, before it sends a request or instead of returning the response.
class DroppingNetwork final : public client::Network {
 public:
  DroppingNetwork(uint64_t seed, const std::atomic<bool>& is_off)
      : random_(seed), is_off_(is_off) {}

  bool CanResolve(const std::string& host) override { return real_.CanResolve(host); }
  client::Time Now() override { return real_.Now(); }
  void Pause(milliseconds duration) override { real_.Pause(duration); }

  absl::StatusOr<std::unique_ptr<client::Connection>> Connect(const client::Endpoint& to,
                                                              client::Time deadline) override {
    ASSIGN_OR_RETURN(std::unique_ptr<client::Connection> real, real_.Connect(to, deadline));
    return std::make_unique<Dropping>(std::move(real), *this);
  }

 private:
  class Dropping final : public client::Connection {
   public:
    Dropping(std::unique_ptr<client::Connection> real, DroppingNetwork& network)
        : real_(std::move(real)), network_(network) {}

    absl::Status StartTls(std::shared_ptr<const tls::Context> context,
                          client::Time deadline) override {
      return real_->StartTls(std::move(context), deadline);
    }

    absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, client::Time deadline) override {
      if (!network_.Drops()) {
        absl::StatusOr<Bytes> response = real_->Call(frame, deadline);
        if (!network_.Drops()) return response;
      }
      // The client closes a connection that has failed.
      return client::KafkaError(kafka::ErrorCode::kRequestTimedOut);
    }

   private:
    const std::unique_ptr<client::Connection> real_;
    DroppingNetwork& network_;
  };

  bool Drops() {
    const std::lock_guard lock(mutex_);
    return !is_off_ && random_.Below(2 * kDropOneCallIn) == 0;
  }

  client::Network& real_ = client::TcpNetwork();
  std::mutex mutex_;
  SeededRandom random_;
  const std::atomic<bool>& is_off_;
};

int64_t NsOf(client::Time time) {
  return std::chrono::nanoseconds(time.time_since_epoch()).count();
}

// Nothing: the member lets the lock expire.
std::optional<AcknowledgeType> ChooseOutcome(int64_t offset, Random& random) {
  const uint64_t percent = random.Below(100);
  if (offset % kPoisonEvery == 0 || percent < 8) return AcknowledgeType::kRelease;
  if (percent < 10) return AcknowledgeType::kReject;
  if (percent < 12) return std::nullopt;
  return AcknowledgeType::kAccept;
}

ShareEvent EventOf(int32_t member, const client::ShareCall& call) {
  return {.member = member,
          .broker = call.broker,
          .session = call.session,
          .start_ns = NsOf(call.sent),
          .end_ns = NsOf(call.ended)};
}

void AddAcknowledgements(int32_t member, const client::AcknowledgeResult& result,
                         Journal& journal) {
  ShareEvent event = EventOf(member, result.call);
  event.error = static_cast<int16_t>(client::CodeOf(result.status));
  for (const client::AcknowledgedRange& range : result.ranges) {
    // The logs have no gaps. If a broker leaves out a record, the checker finds it unfinished.
    if (range.type == AcknowledgeType::kGap) continue;
    event.kind = ShareEvent::Kind::kAccept;
    if (range.type == AcknowledgeType::kRelease) event.kind = ShareEvent::Kind::kRelease;
    if (range.type == AcknowledgeType::kReject) event.kind = ShareEvent::Kind::kReject;
    event.first = range.first;
    event.last = range.last;
    journal.Add(result.partition.ToString(), event);
  }
}

void AddDelivery(int32_t member, const client::ShareDelivery& delivery, int64_t lock_ns,
                 Journal& journal) {
  ShareEvent event = EventOf(member, delivery.call);
  event.lock_ns = lock_ns;
  for (const auto& range : delivery.acquired) {
    event.first = range.first_offset;
    event.last = range.last_offset;
    journal.Add(fmt::format("{}-{}", delivery.topic, delivery.id.partition), event);
  }
}

}  // namespace

ShareMembers::ShareMembers(SharePlan plan, Journal& journal)
    : plan_(std::move(plan)), journal_(journal) {
  for (int32_t slot = 0; slot < plan_.partitions + 2; ++slot) {
    threads_.emplace_back(
        [this, slot](const std::stop_token& stopping) { RunOneAfterAnother(slot, stopping); });
  }
}

void ShareMembers::Leave() {
  for (std::jthread& thread : threads_) thread.request_stop();
}

void ShareMembers::RunOneAfterAnother(int32_t slot, const std::stop_token& stopping) {
  SeededRandom random(uint64_t{plan_.seed} * 100 + static_cast<uint64_t>(slot));
  DroppingNetwork network(random.Next(), is_draining_);
  while (!stopping.stop_requested()) {
    const int32_t member = next_member_++;
    client::ShareConsumerSettings settings = plan_.settings;
    settings.is_record_limit = random.Below(2) == 0;
    settings.records_max = random.Below(2) == 0 ? 20 : 500;
    settings.client.request_timeout = kShareTimeouts[random.Below(std::size(kShareTimeouts))];
    client::ShareConsumer consumer(
        std::move(settings), {plan_.topic}, network,
        {.warn = [](std::string_view) {},
         .acknowledged =
             [&](const auto& result) { AddAcknowledgements(member, result, journal_); }});
    const std::stop_callback wake(stopping, [&consumer] { consumer.Wake(); });
    while (!stopping.stop_requested()) {
      const absl::StatusOr<client::ShareDelivery*> polled = consumer.Poll(milliseconds(60'000));
      if (!polled.ok()) {
        // The next member takes its place.
        journal_.AddFault(fmt::format("share member {} of {} failed: {}", member, plan_.topic,
                                      std::string(polled.status().message())));
        network.Pause(milliseconds(500));
        break;
      }
      client::ShareDelivery* const delivery = *polled;
      if (delivery == nullptr) continue;
      AddDelivery(member, *delivery, plan_.lock_ns, journal_);
      const absl::Status decoded = delivery->ForEach([&](const client::ShareRecord& record) {
        const auto outcome =
            is_draining_ ? AcknowledgeType::kAccept : ChooseOutcome(record.offset, random);
        if (outcome) delivery->Acknowledge(record, *outcome);
        return true;
      });
      GARAM_CHECK(decoded.ok());
      if (is_draining_) continue;
      network.Pause(milliseconds(random.Below(kWorkMsMax)));
      if (random.Below(kLeaveAfterOneDeliveryIn) == 0) break;
    }
    // The history needs the result of every acknowledgement.
    const bool has_closed = consumer.Close(milliseconds(60'000));
    GARAM_CHECK(has_closed);
  }
}

}  // namespace garam::experiment
