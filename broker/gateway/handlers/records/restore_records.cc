// RestoreRecords, a Garam-only API: appends batches at their own offsets to a topic that is being
// restored (docs/design/backup.md).
//
// The pool validates one partition of a request at a time, so a connection occupies at most one of
// its threads. A partition's batches are appended while the next partition is being validated.
#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/each_partition.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/records/marker_placeholder.h"
#include "common/records/restore.h"
#include "common/records/transaction_marker.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/restore_records.h"

namespace garam {
namespace {

using kafka::RestoreRecordsRequest;
using kafka::RestoreRecordsResponse;
using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

// A marker without a producer ends no transaction, but retention counts its time as in the source.
Bytes MarkerFor(const RecordBatchView& placeholder) {
  std::string marker(
      EncodeMarker({.result = TransactionResult::kCommit}, placeholder.max_timestamp_ms()).view());
  PatchRecordBatch(marker.data(), placeholder.base_offset(), placeholder.leader_epoch());
  return Bytes::Take(std::move(marker));
}

// Appends `batches` and then advances the log start offset. Runs on the partition's shard. The
// result is the error of the earliest batch that failed, because that error causes the later ones.
void AppendRestored(const std::shared_ptr<Partition>& partition, std::vector<Bytes> batches,
                    Offset log_start, MonoTime deadline, StatusDone done) {
  auto results = std::make_shared<std::vector<absl::Status>>(batches.size());
  PartialResponses appends([partition, results, log_start, deadline,
                            done = std::move(done)]() mutable {
    for (const absl::Status& result : *results) {
      if (!result.ok()) return std::move(done)(result);
    }
    if (log_start <= Offset(0)) return std::move(done)(absl::OkStatus());
    partition->DeleteRecords(log_start, deadline,
                             [done = std::move(done)](const absl::StatusOr<Offset>& start) mutable {
                               std::move(done)(start.status());
                             });
  });
  for (size_t i = 0; i < batches.size(); ++i) {
    partition->Restore(std::move(batches[i]), deadline,
                       appends.Expect([results, i](const absl::StatusOr<ProduceResult>& result) {
                         (*results)[i] = result.status();
                       }));
  }
  appends.AllRequested();
}

// One request in progress. The callbacks that it waits for keep it alive.
class RestoreOperation : public std::enable_shared_from_this<RestoreOperation> {
 public:
  RestoreOperation(RequestPtr request, RestoreRecordsRequest message)
      : request_(std::move(request)),
        message_(std::move(message)),
        deadline_(request_->broker().clock().Mono() + Millis(std::max(message_.timeout_ms, 0))),
        entries_(LayOutAnswers(message_, response_)) {}

  void Start() {
    const absl::Status access =
        CheckAccess(*request_, AclOperation::kAlter, AclResource::Cluster());
    if (!access.ok()) {
      for (const Entry& entry : entries_) SetResult(entry, access);
      return parts_.AllRequested();
    }
    request_->OnCancel([self = weak_from_this()] {
      if (const auto operation = self.lock()) operation->is_cancelled_ = true;
    });
    ValidateNext();
  }

 private:
  using Entry = NamedPartition<RestoreRecordsRequest::RestoreRecordsPartition,
                               RestoreRecordsResponse::RestoreRecordsPartitionResult>;

  absl::StatusOr<std::shared_ptr<Partition>> FindRestoring(const Entry& entry) const {
    if (entry.repeated) return InvalidRequest("the request names the partition more than once");
    if (IsInternalTopic(entry.topic)) {
      return MakeError(Errc::kInvalidTopicName, "internal topics cannot be restored");
    }
    ASSIGN_OR_RETURN(std::shared_ptr<Partition> partition,
                     request_->broker().Find(entry.topic, entry.asked->partition_index));
    if (entry.asked->restore_id.empty() ||
        partition->config()->restore_id != entry.asked->restore_id) {
      return MakeError(Errc::kPolicyViolation,
                       absl::StrCat("topic ", partition->topic(), " does not have this request's ",
                                    kRestoreIdConfig));
    }
    return partition;
  }

  // Runs on the pool.
  absl::StatusOr<std::vector<Bytes>> SplitAndValidate(const Bytes& records) {
    std::vector<Bytes> batches;
    for (size_t at = 0; at < records.size() && !is_cancelled_;) {
      if (++batch_count_ > kRestoreBatchesMax) {
        return InvalidRequest(
            absl::StrCat("the request has more than ", kRestoreBatchesMax, " batches"));
      }
      ASSIGN_OR_RETURN(const RecordBatchView batch, FirstBatchOf(records.view().substr(at)));
      RETURN_IF_ERROR(CheckRestoredBatch(batch));
      if (!batches.empty() &&
          RecordBatchView(batches.back().data()).next_offset() != batch.base_offset()) {
        return MakeError(Errc::kInvalidRecord, "the offsets of the batches are not consecutive");
      }
      batches.push_back(IsMarkerPlaceholder(batch) ? MarkerFor(batch)
                                                   : records.Slice(at, batch.size_bytes()));
      at += batch.size_bytes();
    }
    return batches;
  }

  void ValidateNext() {
    while (next_ < entries_.size()) {
      const Entry& entry = entries_[next_++];
      absl::StatusOr<std::shared_ptr<Partition>> partition = FindRestoring(entry);
      if (partition.ok()) return ValidateOnPool(entry, *std::move(partition));
      SetResult(entry, partition.status());
    }
    parts_.AllRequested();
  }

  void ValidateOnPool(const Entry& entry, std::shared_ptr<Partition> partition) {
    request_->broker()
        .heavy_pool(request_->services().shard)
        .Submit([self = shared_from_this(), &entry, partition = std::move(partition)]() mutable {
          auto batches = self->SplitAndValidate(entry.asked->records.value_or(Bytes()));
          Executor& home = self->request_->services().executor();
          home.Post([self = std::move(self), &entry, partition = std::move(partition),
                     batches = std::move(batches)]() mutable {
            if (self->is_cancelled_) return;
            self->Append(entry, partition, std::move(batches));
            self->ValidateNext();
          });
        });
  }

  void Append(const Entry& entry, const std::shared_ptr<Partition>& partition,
              absl::StatusOr<std::vector<Bytes>> batches) {
    if (!batches.ok()) return SetResult(entry, batches.status());
    CallPartition<absl::Status>(
        request_->services(), partition,
        [partition, batches = *std::move(batches), deadline = deadline_,
         log_start = Offset(entry.asked->log_start_offset)](Partition&, StatusDone done) mutable {
          AppendRestored(partition, std::move(batches), log_start, deadline, std::move(done));
        },
        parts_.Expect([self = shared_from_this(), &entry,
                       id = partition->topic_id()](const absl::Status& status) {
          SetResult(entry, status);
          if (status.ok()) self->AuditOnce(entry.topic, id);
        }));
  }

  // A restore takes many requests, and only a user's first one for a topic is recorded.
  void AuditOnce(std::string_view topic, const TopicId& id) {
    constexpr size_t kRememberedMax = 10'000;
    auto& audited = request_->services().audited_restores;
    if (audited.size() >= kRememberedMax) audited.clear();
    if (!audited.emplace(id, request_->caller().principal).second) return;
    AuditChange(*request_, "began to restore records of topic " + std::string(topic));
  }

  static void SetResult(const Entry& entry, const absl::Status& status) {
    if (status.ok()) return;
    entry.answer->error_code = ToErrorCode(status);
    entry.answer->error_message = std::string(status.message());
  }

  const RequestPtr request_;
  const RestoreRecordsRequest message_;
  const MonoTime deadline_;
  RestoreRecordsResponse response_;
  const std::vector<Entry> entries_;  // They point into message_ and response_.
  size_t next_ = 0;
  size_t batch_count_ = 0;
  std::atomic<bool> is_cancelled_{false};  // The client has disconnected.
  PartialResponses parts_{[this] { request_->Answer(response_); }};
};

}  // namespace

void HandleRestoreRecords(RequestPtr request) {
  std::optional<RestoreRecordsRequest> message = request->Decode<RestoreRecordsRequest>();
  if (!message.has_value()) return;
  std::make_shared<RestoreOperation>(std::move(request), *std::move(message))->Start();
}

}  // namespace garam
