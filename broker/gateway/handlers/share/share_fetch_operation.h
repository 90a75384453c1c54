// One ShareFetch within its session. The acknowledgements and the fetch run concurrently, and the
// response is sent when both are complete.
//
// Threads:   the request's shard.
// Ownership: its callbacks keep it alive.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/gateway/handlers/share/share_requests.h"
#include "broker/gateway/request.h"
#include "broker/gateway/share_sessions.h"
#include "broker/share/share_service.h"
#include "proto/kafka/share_fetch.h"

namespace garam {

class ShareFetchOperation : public std::enable_shared_from_this<ShareFetchOperation> {
 public:
  ShareFetchOperation(RequestPtr request, ShareMember member, ShareSessions::Context context);

  // The acknowledgements are on their way to the partitions when it returns.
  void Start(const kafka::ShareFetchRequest& message, ShareAcknowledgeItems acknowledgements);

 private:
  SharedPartitions FindPartitions();
  bool IsOverQuota();
  std::ptrdiff_t FirstPartition() const;
  void StartFetch(const kafka::ShareFetchRequest& message, SharedPartitions partitions);
  void OnAcknowledged(ShareAcknowledgeItems items);
  void OnFetched(ShareService::FetchResults results);
  void FinishPart();
  absl::Status CheckAccessAgain();
  ShareSessions::Keys FailedPartitions() const;
  bool MustReport(size_t position) const;
  kafka::ShareFetchResponse BuildResponse();

  const RequestPtr request_;
  const ShareMember member_;
  const ShareSessions::Context context_;
  const LogIndex checked_acls_;  // The version of the ACLs when the request began.
  // One for each partition of the session.
  std::vector<absl::StatusOr<AcquiredRecords>> results_;
  std::vector<size_t> positions_;  // The index in results_ of each fetched partition.
  std::optional<ShareSessions::Key> last_attempt_;  // See ShareSessions::Finish.
  ShareAcknowledgeItems acknowledged_;
  std::optional<MonoTime> acknowledged_at_;
  std::shared_ptr<PendingShareFetch> fetch_;  // While it is in progress.
  size_t parts_missing_ = 1;                  // Start is one of them.
  size_t record_bytes_ = 0;
  bool has_read_only_ = false;
  bool has_error_ = false;  // The client should learn of it without waiting for records.
};

}  // namespace garam
