#include "broker/share/cluster/share_call_codec.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "proto/share.pb.h"

namespace garam {
namespace {

constexpr int kNumbersPerRange = 3;
constexpr uint64_t kDeliveryStateBits = 0x7;
constexpr uint64_t kRejectedBit = 0x8;
constexpr int kDeliveryCountShift = 4;

absl::Status MalformedShareMessage(const char* part) {
  return InvalidRequest(absl::StrCat("a broker sent an invalid ", part, " for a share group"));
}

void WriteShareState(const ShareState& state, share_calls::State& to) {
  to.set_start(state.start.value());
  auto next = static_cast<uint64_t>(state.start.value());
  for (const DeliveryRange& range : state.ranges) {
    to.add_ranges(static_cast<uint64_t>(range.first.value()) - next);
    to.add_ranges(static_cast<uint64_t>(range.size()));
    to.add_ranges(static_cast<uint64_t>(range.delivery_count) << kDeliveryCountShift |
                  (range.rejected ? kRejectedBit : 0) | static_cast<uint64_t>(range.state));
    next = static_cast<uint64_t>(range.last.value()) + 1;
  }
  for (const auto& [epoch, first] : state.epochs) {
    to.add_epochs(epoch.value());
    to.add_epochs(first.value());
  }
}

absl::StatusOr<std::vector<EpochStart>> ReadShareEpochs(const share_calls::State& from) {
  if (from.epochs_size() % 2 != 0 || std::cmp_greater(from.epochs_size() / 2, kShareEpochsMax)) {
    return MalformedShareMessage("list of epochs");
  }
  std::vector<EpochStart> epochs;
  for (int i = 0; i < from.epochs_size(); i += 2) {
    const int64_t epoch = from.epochs(i);
    const int64_t first = from.epochs(i + 1);
    if (epoch < 0 || !std::in_range<int32_t>(epoch) || first < 0)
      return MalformedShareMessage("epoch");
    epochs.push_back({Term(static_cast<int32_t>(epoch)), Offset(first)});
  }
  return epochs;
}

absl::StatusOr<ShareState> ReadShareState(const share_calls::State& from) {
  const auto count = static_cast<size_t>(from.ranges_size() / kNumbersPerRange);
  if (from.ranges_size() % kNumbersPerRange != 0 || count > kShareRangesMax ||
      from.start() < (count == 0 ? -1 : 0)) {
    return MalformedShareMessage("state");
  }
  ShareState state{.start = Offset(from.start())};
  ASSIGN_OR_RETURN(state.epochs, ReadShareEpochs(from));
  state.ranges.reserve(count);
  Offset next = state.start;
  for (int i = 0; i < from.ranges_size(); i += kNumbersPerRange) {
    const uint64_t distance = from.ranges(i);
    const uint64_t size = from.ranges(i + 1);
    const uint64_t flags = from.ranges(i + 2);
    const auto offsets_left =
        static_cast<uint64_t>(std::numeric_limits<int64_t>::max() - next.value());
    const auto delivery = static_cast<DeliveryState>(flags & kDeliveryStateBits);
    const uint64_t deliveries = flags >> kDeliveryCountShift;
    if (distance > offsets_left || size == 0 || size > offsets_left - distance ||
        delivery == DeliveryState::kAcquired || delivery > DeliveryState::kArchived ||
        deliveries > std::numeric_limits<int16_t>::max()) {
      return MalformedShareMessage("range of offsets");
    }
    const Offset first = next + static_cast<int64_t>(distance);
    next = first + static_cast<int64_t>(size);
    state.ranges.push_back(
        {first, next - 1, delivery, static_cast<int16_t>(deliveries), (flags & kRejectedBit) != 0});
  }
  return state;
}

// For Load and Store.
template <class Call, class Proto>
void WriteKeyAndOwner(const Call& call, Proto& to) {
  to.mutable_key()->set_group(call.key.group);
  to.mutable_key()->set_topic_id(std::string(call.key.topic_id.raw()));
  to.mutable_key()->set_partition(call.key.partition);
  to.mutable_owner()->set_leader_epoch(call.owner.leader_epoch.value());
  to.mutable_owner()->set_attempt(call.owner.attempt);
}

template <class Call, class Proto>
absl::StatusOr<Call> ReadKeyAndOwner(const Proto& from) {
  const share_calls::Key& key = from.key();
  if (key.topic_id().size() != sizeof(TopicId::bytes) || key.partition() < 0) {
    return MalformedShareMessage("partition");
  }
  return Call{{key.group(), TopicId::FromRaw(key.topic_id()), key.partition()},
              {Term(from.owner().leader_epoch()), from.owner().attempt()}};
}

struct ShareCallWriter {
  share_calls::Call& to;

  void operator()(const LoadStateCall& call) const { WriteKeyAndOwner(call, *to.mutable_load()); }
  void operator()(const StoreStateCall& call) const {
    WriteKeyAndOwner(call, *to.mutable_store());
    to.mutable_store()->set_sequence(call.sequence);
    WriteShareState(call.state, *to.mutable_store()->mutable_state());
  }
  void operator()(const AppendLettersCall& call) const {
    to.mutable_append_letters()->set_batch(call.batch.data(), call.batch.size());
  }
  void operator()(const ResumeLettersCall& call) const {
    to.mutable_resume_letters()->set_group(call.group);
  }
  void operator()(const FindEndCall& /*call*/) const { to.mutable_find_end(); }
  void operator()(const CheckOwnerCall& call) const {
    to.mutable_find_end()->set_check_group(call.group);
  }
};

absl::StatusOr<ShareCall> ReadShareCall(share_calls::Call& from) {
  const RaftGroupId destination(from.destination());
  switch (from.body_case()) {
    case share_calls::Call::kLoad: {
      ASSIGN_OR_RETURN(LoadStateCall load, ReadKeyAndOwner<LoadStateCall>(from.load()));
      return ShareCall{destination, std::move(load)};
    }
    case share_calls::Call::kStore: {
      ASSIGN_OR_RETURN(StoreStateCall store, ReadKeyAndOwner<StoreStateCall>(from.store()));
      ASSIGN_OR_RETURN(store.state, ReadShareState(from.store().state()));
      store.sequence = from.store().sequence();
      return ShareCall{destination, std::move(store)};
    }
    case share_calls::Call::kAppendLetters:
      return ShareCall{destination, AppendLettersCall{Bytes::Take(std::move(
                                        *from.mutable_append_letters()->mutable_batch()))}};
    case share_calls::Call::kResumeLetters:
      return ShareCall{destination, ResumeLettersCall{from.resume_letters().group()}};
    case share_calls::Call::kFindEnd:
      if (from.find_end().check_group().empty()) return ShareCall{destination, FindEndCall{}};
      return ShareCall{destination, CheckOwnerCall{from.find_end().check_group()}};
    case share_calls::Call::BODY_NOT_SET:
      break;
  }
  return MalformedShareMessage("call");
}

template <class Message>
bool ParseShareMessage(std::string_view bytes, Message& message) {
  return bytes.size() <= std::numeric_limits<int>::max() &&
         message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace

std::string EncodeShareCalls(const std::vector<ShareCall>& calls) {
  share_calls::Request request;
  for (const ShareCall& call : calls) {
    share_calls::Call& to = *request.add_calls();
    to.set_destination(call.destination.value());
    std::visit(ShareCallWriter{to}, call.body);
  }
  return request.SerializeAsString();
}

absl::StatusOr<std::vector<ShareCall>> DecodeShareCalls(std::string_view bytes) {
  share_calls::Request request;
  if (!ParseShareMessage(bytes, request) ||
      static_cast<size_t>(request.calls_size()) > kShareCallsPerMessageMax) {
    return MalformedShareMessage("request");
  }
  std::vector<ShareCall> calls;
  for (share_calls::Call& from : *request.mutable_calls()) {
    ASSIGN_OR_RETURN(ShareCall call, ReadShareCall(from));
    calls.push_back(std::move(call));
  }
  return calls;
}

std::string EncodeShareResults(const std::vector<ShareCallResult>& results) {
  share_calls::Response response;
  for (const ShareCallResult& result : results) {
    share_calls::Result& to = *response.add_results();
    if (result.ok()) {
      WriteShareState(result->state, *to.mutable_state());
      to.set_end(result->end.value());
    } else {
      to.set_error(std::string(ErrcName(ErrcOf(result.status()))));
      to.set_message(std::string(result.status().message()));
    }
  }
  return response.SerializeAsString();
}

absl::StatusOr<std::vector<ShareCallResult>> DecodeShareResults(std::string_view bytes) {
  share_calls::Response response;
  if (!ParseShareMessage(bytes, response)) return MalformedShareMessage("response");
  std::vector<ShareCallResult> results;
  for (const share_calls::Result& from : response.results()) {
    if (!from.error().empty()) {
      results.emplace_back(MakeError(ErrcNamed(from.error()), from.message()));
      continue;
    }
    // An absent state would read as a start offset of 0.
    if (!from.has_state() || from.end() < -1) return MalformedShareMessage("result");
    ASSIGN_OR_RETURN(ShareState state, ReadShareState(from.state()));
    results.emplace_back(ShareCallValue{std::move(state), Offset(from.end())});
  }
  return results;
}

}  // namespace garam
