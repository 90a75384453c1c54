#include "broker/gateway/handlers/share/share_fetch_operation.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/gateway/access.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::ShareFetchResponse;

// Clients repeat a failed fetch at once, so they are delayed if the error may last.
constexpr Duration kShareErrorThrottle = Millis(100);
// Nothing wakes a fetch when a read-only partition has a leader again.
constexpr int32_t kReadOnlyShareWaitMsMax = 500;

// The Java client fails its application for most error codes. It retries after
// OFFSET_NOT_AVAILABLE, so transient errors get that code. It also retries after
// UNKNOWN_SERVER_ERROR, which Kafka returns until a heartbeat has created the group.
kafka::ErrorCode ShareFetchErrorCode(const absl::Status& error) {
  const Errc errc = ErrcOf(error);
  if (errc == Errc::kGroupNotFound) return kafka::ErrorCode::kUnknownServerError;
  const bool transient = errc == Errc::kLeaderNotReady || errc == Errc::kThrottled ||
                         errc == Errc::kTimedOut || errc == Errc::kCoordinatorNotAvailable;
  return transient ? kafka::ErrorCode::kOffsetNotAvailable : ToErrorCode(error);
}

void SetShareFetchResult(absl::StatusOr<AcquiredRecords>& result,
                         ShareFetchResponse::PartitionData& partition) {
  if (!result.ok()) {
    partition.error_code = ShareFetchErrorCode(result.status());
    partition.error_message = std::string(result.status().message());
    return;
  }
  partition.acquired_records.reserve(result->ranges.size());
  for (const AcquiredRange& range : result->ranges) {
    partition.acquired_records.push_back(
        {range.first.value(), range.last.value(), range.delivery_count});
  }
  for (Bytes& batch : result->batches) partition.records.Add(std::move(batch));
}

}  // namespace

ShareFetchOperation::ShareFetchOperation(RequestPtr request, ShareMember member,
                                         ShareSessions::Context context)
    : request_(std::move(request)),
      member_(std::move(member)),
      context_(std::move(context)),
      checked_acls_(HasAuthorizer(*request_) ? request_->broker().image()->acls_index()
                                             : LogIndex()),
      results_(context_.partitions->size(), AcquiredRecords()) {}

void ShareFetchOperation::Start(const kafka::ShareFetchRequest& message,
                                ShareAcknowledgeItems acknowledgements) {
  if (!acknowledgements.empty()) {
    ++parts_missing_;
    acknowledged_at_ = request_->broker().clock().Mono();
    AcknowledgeShareItems(*request_, member_, std::move(acknowledgements), message.is_renew_ack,
                          [self = shared_from_this()](ShareAcknowledgeItems items) {
                            self->OnAcknowledged(std::move(items));
                          });
  }
  SharedPartitions partitions = FindPartitions();
  // A renewal has limits of 0.
  if ((!partitions.empty() || has_read_only_) && message.max_records > 0 &&
      message.max_bytes != 0 && !IsOverQuota()) {
    StartFetch(message, std::move(partitions));
  }
  FinishPart();
}

// Every fetch checks all partitions of the session, so that it sees the current ACLs and metadata.
SharedPartitions ShareFetchOperation::FindPartitions() {
  Broker& broker = request_->broker();
  TopicChecks topics(*request_, AclOperation::kRead);
  SharedPartitions found;
  SharedPartitions added;
  found.reserve(results_.size());
  positions_.reserve(results_.size());
  for (size_t i = 0; i < results_.size(); ++i) {
    const ShareSessions::Key& key = (*context_.partitions)[i];
    const absl::Status access = topics.Check(key.topic_id);
    absl::StatusOr<std::shared_ptr<Partition>> partition =
        access.ok() ? broker.Find(key.topic_id, key.partition) : access;
    if (!partition.ok()) {
      results_[i] = partition.status();
      has_error_ = true;
      continue;
    }
    // Metadata names this broker as the leader, so the client would repeat a failed fetch at once.
    if ((*partition)->read_only()) {
      has_read_only_ = true;
      // Other brokers may have a leader. The fetch still waits, and the client then looks for it.
      if (broker.may_be_cut_off()) {
        results_[i] = MakeError(Errc::kNotLeader, "the partition is read-only on this broker");
      }
      continue;
    }
    if (std::ranges::binary_search(context_.added, key)) added.push_back(*partition);
    found.push_back(*std::move(partition));
    positions_.push_back(i);
  }
  if (!added.empty()) broker.shares().Attach(member_.group, added);
  return found;
}

// Acquired records are always sent: otherwise they would stay locked, and their delivery would
// count. So the quota is checked before the fetch.
bool ShareFetchOperation::IsOverQuota() {
  return request_->services().quotas.active(QuotaKind::kFetch) &&
         request_->Charge(QuotaKind::kFetch, 0) > Duration::zero();
}

// Returns the index in positions_ of the partition that the fetch tries first.
std::ptrdiff_t ShareFetchOperation::FirstPartition() const {
  const auto found = std::ranges::find_if(
      positions_, [this](size_t i) { return context_.first == (*context_.partitions)[i]; });
  if (found != positions_.end()) return found - positions_.begin();
  return static_cast<std::ptrdiff_t>(context_.turn % std::max<size_t>(positions_.size(), 1));
}

void ShareFetchOperation::StartFetch(const kafka::ShareFetchRequest& message,
                                     SharedPartitions partitions) {
  Broker& broker = request_->broker();
  const std::ptrdiff_t first = FirstPartition();
  std::ranges::rotate(partitions, partitions.begin() + first);
  std::ranges::rotate(positions_, positions_.begin() + first);
  const auto wanted =
      std::min({static_cast<size_t>(std::max(message.max_bytes, 0)),
                static_cast<size_t>(broker.config().fetch_max_bytes), request_->FetchBytesMax()});
  // A waiting fetch holds no memory. The records are charged once they are read.
  const size_t bytes_max =
      std::max<size_t>(request_->services().memory->answers.ChargePart(wanted).bytes(), 1);
  int32_t wait_ms = has_error_ ? 0 : std::max(message.max_wait_ms, 0);
  if (has_read_only_) wait_ms = std::min(wait_ms, kReadOnlyShareWaitMsMax);
  ShareFetchPlan plan{
      .member = member_,
      .partitions = std::move(partitions),
      .limits = {.mode = static_cast<AcquireMode>(message.share_acquire_mode),
                 .records_max = message.max_records,
                 .range_records = std::max(message.batch_size, 1),
                 .bytes_min = std::min<size_t>(std::max(message.min_bytes, 1), bytes_max),
                 .bytes_max = bytes_max},
      .deadline = broker.clock().Mono() + Millis(wait_ms),
      .acknowledged_at = acknowledged_at_};
  // `done` keeps this operation alive for as long as the fetch can call it.
  plan.on_acquired = [this](size_t bytes) {
    request_->HoldForAnswer(request_->services().memory->answers.ChargeAnyway(bytes));
  };
  ++parts_missing_;
  const std::shared_ptr<ShareFetchOperation> self = shared_from_this();
  fetch_ = broker.shares().Fetch(
      std::move(plan), request_->services().shard,
      [self](ShareService::FetchResults results) { self->OnFetched(std::move(results)); });
  request_->OnCancel([self] {
    if (self->fetch_ != nullptr) std::exchange(self->fetch_, nullptr)->Cancel();
  });
}

void ShareFetchOperation::OnAcknowledged(ShareAcknowledgeItems items) {
  acknowledged_ = std::move(items);
  const auto failed = [](const ShareAcknowledgeItem& item) { return !item.status.ok(); };
  if (std::ranges::any_of(acknowledged_, failed)) {
    has_error_ = true;
    // The copy outlives a call of OnFetched.
    if (const std::shared_ptr<PendingShareFetch> fetch = fetch_) fetch->StopWaiting();
  }
  FinishPart();
}

void ShareFetchOperation::OnFetched(ShareService::FetchResults results) {
  fetch_ = nullptr;
  bool error_lasts = false;
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) {
      record_bytes_ += results[i]->bytes();
      if (results[i]->is_last_attempt) last_attempt_ = (*context_.partitions)[positions_[i]];
    } else {
      const Errc errc = ErrcOf(results[i].status());
      error_lasts = error_lasts || errc == Errc::kStorage || errc == Errc::kThrottled ||
                    errc == Errc::kGroupNotFound;
    }
    results_[positions_[i]] = std::move(results[i]);
  }
  if (error_lasts && record_bytes_ == 0) request_->Throttle(kShareErrorThrottle);
  // Closing the connection would release the member's records in the writable partitions.
  if (has_read_only_ && positions_.empty()) request_->SuggestAnotherBroker();
  FinishPart();
}

void ShareFetchOperation::FinishPart() {
  if (--parts_missing_ > 0 || request_->finished()) return;
  absl::Status status = CheckAccessAgain();
  const bool has_session = request_->services().share_sessions->Finish(
      member_, context_, FailedPartitions(), last_attempt_);
  if (!has_session && record_bytes_ > 0) {
    status.Update(MakeError(Errc::kShareSessionNotFound, "the share session has been closed"));
  }
  if (!status.ok()) {
    ReleaseShareSession(request_->broker(), {member_, *context_.partitions});
    return RefuseShareRequest<ShareFetchResponse>(*request_, status);
  }
  if (request_->services().quotas.active(QuotaKind::kFetch)) {
    request_->Throttle(request_->Charge(QuotaKind::kFetch, record_bytes_));
  }
  request_->Answer(BuildResponse());
}

// The client chooses how long a fetch waits, so the caller may have lost its rights meanwhile.
// Returns the error of the whole request.
absl::Status ShareFetchOperation::CheckAccessAgain() {
  if (!HasAuthorizer(*request_) || request_->broker().image()->acls_index() == checked_acls_) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckAccess(*request_, AclOperation::kRead, AclResource::Group(member_.group)));
  TopicChecks topics(*request_, AclOperation::kRead);
  ShareSessions::Keys denied;
  for (size_t i = 0; i < results_.size(); ++i) {
    absl::Status access = topics.Check((*context_.partitions)[i].topic_id);
    if (access.ok()) continue;
    results_[i] = std::move(access);
    denied.push_back((*context_.partitions)[i]);
  }
  ReleaseShareSession(request_->broker(), {member_, std::move(denied)});
  return absl::OkStatus();
}

ShareSessions::Keys ShareFetchOperation::FailedPartitions() const {
  ShareSessions::Keys failed;
  for (size_t i = 0; i < results_.size(); ++i) {
    if (!results_[i].ok()) failed.push_back((*context_.partitions)[i]);
  }
  return failed;
}

// A response omits the partitions of the session about which the client would learn nothing.
bool ShareFetchOperation::MustReport(size_t position) const {
  const ShareSessions::Key& key = (*context_.partitions)[position];
  return !results_[position].ok() || !results_[position]->ranges.empty() ||
         std::ranges::binary_search(context_.added, key) ||
         std::ranges::binary_search(context_.failed_before, key);
}

// Merges the partitions of the session with the acknowledged ones. Both are in ascending order.
ShareFetchResponse ShareFetchOperation::BuildResponse() {
  ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = ShareLockTimeoutMs(*request_, member_);
  LeaderHints hints(request_->broker(), request_->listener());
  const ShareSessions::Keys& keys = *context_.partitions;
  auto item = acknowledged_.begin();
  for (size_t i = 0; i < keys.size() || item != acknowledged_.end();) {
    const bool fetched = i < keys.size() && (item == acknowledged_.end() || keys[i] <= item->key);
    const ShareSessions::Key& key = fetched ? keys[i] : item->key;
    const bool acknowledged = item != acknowledged_.end() && item->key == key;
    if (acknowledged || MustReport(i)) {
      auto& partition = AppendSharePartition(response, key);
      if (fetched) {
        SetShareFetchResult(results_[i], partition);
        AddShareLeaderHint(hints, key, results_[i].status(), partition);
      }
      if (acknowledged && !item->status.ok()) {
        partition.acknowledge_error_code = ToErrorCode(item->status);
        partition.acknowledge_error_message = std::string(item->status.message());
        AddShareLeaderHint(hints, key, item->status, partition);
      }
    }
    if (fetched) ++i;
    if (acknowledged) ++item;
  }
  response.node_endpoints = hints.Endpoints<ShareFetchResponse::NodeEndpoint>();
  return response;
}

}  // namespace garam
