// Fetch: from a client's wishes, whole or incremental (KIP-227), to one Fetch over the partitions,
// and back.
//
// Brokers do not replicate by Fetch here: whatever replica a request says it is of, a client sent
// it, and it reads as one. As in Kafka, such a request needs ClusterAction instead of Read.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_hints.h"
#include "broker/records/fetch.h"
#include "broker/records/fetch_sessions.h"
#include "broker/records/response_sizer.h"
#include "proto/kafka/fetch.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;

constexpr int16_t kFirstFetchWithTopicIds = 13;
constexpr int16_t kFirstFetchWithHints = 16;

std::optional<Term> EpochOf(int32_t epoch) {
  if (epoch < 0) return std::nullopt;
  return Term(epoch);
}

FetchSessionRequest ToSessionRequest(const FetchRequest& message, int16_t version,
                                     const Caller& caller) {
  FetchSessionRequest request;
  request.user = caller.principal;
  request.session_id = message.session_id;
  request.session_epoch = message.session_epoch;
  request.by_topic_id = version >= kFirstFetchWithTopicIds;
  for (const auto& topic : message.topics) {
    const auto name = std::make_shared<const std::string>(topic.topic);
    for (const auto& partition : topic.partitions) {
      FetchWish& wish = request.wishes.emplace_back();
      wish.key = {name, topic.topic_id, partition.partition};
      wish.fetch_offset = partition.fetch_offset;
      wish.current_leader_epoch = partition.current_leader_epoch;
      wish.last_fetched_epoch = partition.last_fetched_epoch;
      wish.bytes_max = std::max(partition.partition_max_bytes, 0);
    }
  }
  for (const auto& topic : message.forgotten_topics_data) {
    const auto name = std::make_shared<const std::string>(topic.topic);
    for (const int32_t partition : topic.partitions)
      request.forgotten.push_back({name, topic.topic_id, partition});
  }
  return request;
}

// Decides whether the caller of a fetch may read its partitions.
class FetchChecks {
 public:
  FetchChecks(Request& request, bool as_replica)
      : topics_(request, AclOperation::kRead),
        by_id_(request.version() >= kFirstFetchWithTopicIds),
        as_replica_(as_replica) {
    if (as_replica && !Allowed(request, AclOperation::kClusterAction, AclResource::Cluster())) {
      replica_access_ = AccessDenied(AclResourceType::kTopic);
    }
  }

  absl::Status Check(const FetchKey& key) {
    if (as_replica_) return replica_access_;
    return by_id_ ? topics_.Check(key.topic_id) : topics_.Check(*key.topic);
  }

 private:
  TopicChecks topics_;
  const bool by_id_;
  const bool as_replica_;
  absl::Status replica_access_;
};

class FetchOperation : public std::enable_shared_from_this<FetchOperation> {
 public:
  FetchOperation(RequestPtr request, FetchSessions::Context context, Isolation isolation)
      : request_(std::move(request)),
        context_(std::move(context)),
        isolation_(isolation),
        accepts_ranges_(request_->AcceptsRanges()),
        hints_(request_->broker(), request_->listener()) {}

  void Start(const FetchRequest& message) {
    Broker& broker = request_->broker();
    FetchPlan plan;
    plan.bytes_min = static_cast<size_t>(std::max(message.min_bytes, 0));
    plan.bytes_max =
        std::min({static_cast<size_t>(std::max(message.max_bytes, 0)),
                  static_cast<size_t>(broker.config().fetch_max_bytes), request_->FetchBytesMax()});
    if (const std::shared_ptr<ResponseSizer> sizer = request_->response_sizer()) {
      const size_t limit = sizer->LimitFor(context_.wishes.size(), request_->started());
      plan.bytes_max = std::min(plan.bytes_max, std::max(plan.bytes_min, limit));
    }
    // Many that read at once share what there is.
    plan.reserve = [request = request_](size_t wanted) {
      MemoryBudget::Charge charge = request->services().memory->answers.ChargePart(wanted);
      const size_t bytes = charge.bytes();
      request->HoldForAnswer(std::move(charge));
      return bytes;
    };
    // A session that is closed asks for nothing, and a consumer that closes waits for the answer.
    const int32_t wait_ms = context_.wishes.empty() ? 0 : std::max(message.max_wait_ms, 0);
    const MonoTime now = broker.clock().Mono();
    plan.deadline = now + Millis(wait_ms);
    plan.download_deadline = now + broker.config().tiering.fetch_wait;
    plan.items.reserve(context_.wishes.size());
    const std::shared_ptr<const std::set<NodeId>> nearby = BrokersIn(message.rack_id);
    as_replica_ = message.replica_id >= 0 || message.replica_state.replica_id >= 0;
    if (HasAuthorizer(*request_)) checked_acls_ = broker.image()->acls_index();
    // The wishes include all partitions of the session, so each fetch sees the current ACLs.
    FetchChecks checks(*request_, as_replica_);
    for (const FetchWish& wish : context_.wishes) {
      absl::Status access = checks.Check(wish.key);
      plan.items.push_back(access.ok() ? ItemFor(wish, nearby) : FetchItem{std::move(access), {}});
    }
    reads_without_leader_ = std::ranges::any_of(plan.items, [](const FetchItem& item) {
      return item.partition.ok() && (*item.partition)->read_only();
    });
    // Cancelled with the connection; the closure also keeps the fetch until it is done.
    const std::shared_ptr<FetchOperation> self = shared_from_this();
    fetch_ = Fetch::Start([&broker](size_t shard) -> Executor& { return broker.executor(shard); },
                          request_->services().shard, broker.clock(), std::move(plan),
                          [self](Fetch::Results results) { self->Done(std::move(results)); });
    if (over_) {
      fetch_ = nullptr;
      return;
    }
    request_->OnCancel([self] {
      if (self->fetch_ != nullptr) std::exchange(self->fetch_, nullptr)->Cancel();
    });
  }

 private:
  // Over its quota a client gets an empty answer, and asks again when it may; nothing counts as
  // sent, neither against the quota nor in its session. True: that was the answer. A batch that is
  // larger than a window's worth would never go: it does when the client is not over its quota
  // already, and the client waits afterwards.
  bool Throttled(size_t bytes) {
    QuotaManager& quotas = request_->services().quotas;
    if (!quotas.active(QuotaKind::kFetch)) return false;
    const bool over_before = request_->Charge(QuotaKind::kFetch, 0) > Duration::zero();
    const Duration wait = request_->Charge(QuotaKind::kFetch, bytes);
    request_->Throttle(wait);
    if (wait == Duration::zero()) return false;
    if (!over_before && bytes > request_->FetchBytesMax()) return false;
    quotas.TakeBack(QuotaKind::kFetch, request_->quota_client(), static_cast<double>(bytes),
                    request_->broker().clock().Mono());
    FetchResponse response;
    if (context_.incremental) {
      response.session_id = FetchSessions::IdOf(context_);
    } else {
      request_->services().sessions.Drop(context_);
    }
    request_->Answer(response);
    return true;
  }

  // Null when the client does not say where it is.
  std::shared_ptr<const std::set<NodeId>> BrokersIn(std::string_view rack) const {
    if (rack.empty()) return nullptr;
    const Broker& broker = request_->broker();
    const std::shared_ptr<const MetadataImage> image = broker.image();
    auto found = std::make_shared<std::set<NodeId>>();
    for (const auto& [node, row] : image->brokers()) {
      // One that sends nobody elsewhere still serves those whom others have sent.
      const bool counts = broker.config().rack_aware_reads || node == broker.config().node_id;
      if (counts && row->rack == rack) found->insert(node);
    }
    return found;
  }

  FetchItem ItemFor(const FetchWish& wish, const std::shared_ptr<const std::set<NodeId>>& nearby) {
    Broker& broker = request_->broker();
    ReadSpec spec;
    spec.from = Offset(wish.fetch_offset);
    spec.isolation = isolation_;
    spec.current_leader_epoch = EpochOf(wish.current_leader_epoch);
    spec.last_fetched_epoch = EpochOf(wish.last_fetched_epoch);
    spec.bytes_max = static_cast<size_t>(wish.bytes_max);
    spec.nearby = nearby;
    spec.accepts_range = accepts_ranges_;
    absl::StatusOr<std::shared_ptr<Partition>> partition =
        request_->version() >= kFirstFetchWithTopicIds
            ? broker.Find(wish.key.topic_id, wish.key.partition)
            : broker.Find(*wish.key.topic, wish.key.partition);
    return FetchItem{std::move(partition), spec};
  }

  static FetchSessions::Outcome OutcomeOf(const absl::StatusOr<ReadResult>& result) {
    FetchSessions::Outcome outcome;
    if (!result.ok()) {
      outcome.error = true;
      return outcome;
    }
    outcome.has_records = result->bytes > 0;
    outcome.must_tell = result->diverging.has_value() || result->read_from != kNoNode;
    outcome.high_watermark = result->high_watermark.value();
    outcome.log_start_offset = result->log_start_offset.value();
    return outcome;
  }

  // The client chooses how long a fetch waits, so the caller may have lost its rights meanwhile.
  void CheckAgain(Fetch::Results& results) {
    if (request_->broker().image()->acls_index() == checked_acls_) return;
    FetchChecks checks(*request_, as_replica_);
    for (size_t i = 0; i < results.size(); ++i) {
      absl::Status access = checks.Check(context_.wishes[i].key);
      if (!access.ok()) results[i] = std::move(access);
    }
  }

  void Done(Fetch::Results results) {
    over_ = true;
    if (HasAuthorizer(*request_)) CheckAgain(results);
    size_t bytes = 0;
    for (const auto& result : results) bytes += result.ok() ? result->bytes : 0;
    if (Throttled(bytes)) {
      fetch_ = nullptr;
      return;
    }
    if (const std::shared_ptr<ResponseSizer> sizer = request_->response_sizer()) {
      sizer->OnResponse(request_->started(), bytes);
    }
    if (reads_without_leader_ && bytes == 0) request_->SuggestAnotherBroker();
    std::vector<FetchSessions::Outcome> outcomes;
    outcomes.reserve(results.size());
    for (const auto& result : results) outcomes.push_back(OutcomeOf(result));
    const std::vector<bool> selected = request_->services().sessions.Select(context_, outcomes);
    FetchResponse response;
    response.session_id = FetchSessions::IdOf(context_);
    for (size_t i = 0; i < results.size(); ++i) {
      if (selected[i]) Append(response, context_.wishes[i].key, std::move(results[i]));
    }
    response.node_endpoints = hints_.Endpoints<FetchResponse::NodeEndpoint>();
    request_->Answer(response);
    if (fetch_ != nullptr) fetch_ = nullptr;
  }

  void Append(FetchResponse& response, const FetchKey& key, absl::StatusOr<ReadResult> result) {
    if (response.responses.empty() || response.responses.back().topic != *key.topic ||
        response.responses.back().topic_id != key.topic_id) {
      auto& topic = response.responses.emplace_back();
      topic.topic = *key.topic;
      topic.topic_id = key.topic_id;
    }
    auto& answer = response.responses.back().partitions.emplace_back();
    answer.partition_index = key.partition;
    answer.records.emplace();
    if (!result.ok()) return AppendError(answer, key, result.status());
    if (isolation_ == Isolation::kReadUncommitted) answer.aborted_transactions = std::nullopt;
    for (const AbortedTransaction& aborted : result->aborted) {
      auto& transaction = answer.aborted_transactions->emplace_back();
      transaction.producer_id = aborted.producer_id;
      transaction.first_offset = aborted.first_offset.value();
    }
    answer.high_watermark = result->high_watermark.value();
    answer.last_stable_offset = result->last_stable_offset.value();
    answer.log_start_offset = result->log_start_offset.value();
    answer.preferred_read_replica = result->read_from.value();
    if (result->diverging.has_value()) {
      answer.diverging_epoch.epoch = result->diverging->epoch.value();
      answer.diverging_epoch.end_offset = result->diverging->end_offset.value();
    }
    for (Bytes& batch : result->batches) answer.records->Add(std::move(batch));
    if (result->range == nullptr) return;
    answer.records->AddPlaceholder(result->bytes);
    request_->AddRange(std::move(result->range));
  }

  void AppendError(FetchResponse::PartitionData& answer, const FetchKey& key,
                   const absl::Status& status) {
    const Errc errc = ErrcOf(status);
    // Of a follower that does not have the offset yet.
    const bool behind = errc == Errc::kLeaderNotReady;
    answer.error_code = behind ? ErrorCode::kOffsetNotAvailable : ToErrorCode(status);
    answer.high_watermark = -1;
    // As in Kafka: empty for an unknown or denied partition, and null if a read has failed.
    const bool exists = errc != Errc::kUnknownTopic && errc != Errc::kUnknownTopicId &&
                        errc != Errc::kTopicAuthorizationFailed;
    if (exists) answer.aborted_transactions = std::nullopt;
    if (request_->version() < kFirstFetchWithHints || !LeaderHints::Wanted(status)) return;
    if (const auto hint = hints_.Find(key.topic_id, *key.topic, key.partition)) {
      answer.current_leader.leader_id = hint->leader.value();
      answer.current_leader.leader_epoch = hint->epoch.value();
    }
  }

  const RequestPtr request_;
  const FetchSessions::Context context_;
  const Isolation isolation_;
  const bool accepts_ranges_;
  LeaderHints hints_;
  std::shared_ptr<Fetch> fetch_;
  bool reads_without_leader_ = false;  // Some partition is read-only.
  bool over_ = false;
  bool as_replica_ = false;
  LogIndex checked_acls_;  // The version of the ACLs when the fetch began.
};

}  // namespace

void HandleFetch(RequestPtr request) {
  const std::optional<FetchRequest> message = request->Decode<FetchRequest>();
  if (!message.has_value()) return;
  absl::StatusOr<FetchSessions::Context> context = request->services().sessions.Begin(
      ToSessionRequest(*message, request->version(), request->caller()),
      request->broker().clock().Mono());
  if (!context.ok()) {
    const bool mixed = ErrcOf(context.status()) == Errc::kInconsistentTopicId;
    FetchResponse refused;
    refused.error_code =
        mixed ? ErrorCode::kFetchSessionTopicIdError : ToErrorCode(context.status());
    return request->Answer(refused);
  }
  auto operation = std::make_shared<FetchOperation>(std::move(request), *std::move(context),
                                                    IsolationOf(message->isolation_level));
  operation->Start(*message);
}

}  // namespace garam
