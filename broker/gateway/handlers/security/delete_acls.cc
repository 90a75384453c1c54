// DeleteAcls: this broker catches up with the controller and evaluates the filters on the pool. The
// controller then deletes the matching ACLs, and never has to search for them.
#include "proto/kafka/delete_acls.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "broker/metadata_catch_up.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::DeleteAclsRequest;
using kafka::DeleteAclsResponse;

// The number of ACLs that all filters of a request may be compared with.
constexpr size_t kAclComparisonsMax = 10'000'000;

class DeleteAclsOperation : public std::enable_shared_from_this<DeleteAclsOperation> {
 public:
  DeleteAclsOperation(RequestPtr request, DeleteAclsRequest message)
      : request_(std::move(request)), message_(std::move(message)) {}

  void Start() {
    const absl::Status admitted = AdmitAclChange(*request_, message_.filters.size());
    if (!admitted.ok()) return Fail(admitted);
    CatchUpMetadata(request_->broker(), request_->services().shard,
                    [self = shared_from_this()](const absl::Status& status) {
                      if (!status.ok()) return self->Fail(status);
                      self->Search();
                    });
  }

 private:
  struct FilterResult {
    absl::Status status{};
    std::vector<const Acl*> acls{};  // In image_.
  };

  void Search() {
    image_ = request_->broker().image();
    const auto self = shared_from_this();
    OnHeavyPool(
        request_, [this] { return MatchFilters(); },
        [self](const absl::Status& status) {
          if (!status.ok()) return self->Fail(status);
          WithResponseMemory(self->request_, self->bytes_, [self] { self->Delete(); });
        });
  }

  // Runs on the pool. After an error, no filter deletes anything.
  absl::Status MatchFilters() {
    size_t comparisons = 0;
    size_t matches = 0;
    for (const auto& asked : message_.filters) {
      const AclFilter filter = AclFilterIn(asked);
      FilterResult& result = results_.emplace_back();
      result.status = CheckAclFilter(filter);
      if (!result.status.ok()) continue;
      const bool complete = image_->acls().ForEachCandidate(filter, [&](const Acl& acl) {
        if (Matches(filter, acl)) {
          ++matches;
          result.acls.push_back(&acl);
          if (positions_.emplace(&acl, matched_.size()).second) matched_.push_back(&acl);
          // The request to the controller, the response and its encoding each have a copy.
          bytes_ += 3 * (sizeof(DeleteAclsResponse::DeleteAclsMatchingAcl) + TextBytesOf(acl));
        }
        return ++comparisons <= kAclComparisonsMax && matches <= kSecurityItemsMax;
      });
      if (complete) continue;
      if (matches <= kSecurityItemsMax) {
        return InvalidRequest(
            "The filters search too many ACLs. Send fewer filters, or give each a resource name.");
      }
      return InvalidRequest(absl::StrCat("Cannot remove more than ", kSecurityItemsMax,
                                         " acls in a single delete operation."));
    }
    return absl::OkStatus();
  }

  void Delete() {
    if (request_->finished()) return;
    if (matched_.empty()) return Respond({});
    DeleteAcls deletion;
    for (const Acl* acl : matched_) deletion.acls.push_back(*acl);
    Broker& broker = request_->broker();
    broker.AskController(std::move(deletion), broker.clock().Mono() + kTimeLimit,
                         request_->services().shard,
                         [self = shared_from_this()](const std::vector<absl::Status>& outcomes) {
                           self->Respond(outcomes);
                         });
  }

  // `outcomes` has one status for each of matched_.
  void Respond(const std::vector<absl::Status>& outcomes) {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      if (!outcomes[i].ok()) continue;
      AuditChange(*request_, absl::StrCat("deleted the ACL ", AclInWords(*matched_[i])));
    }
    DeleteAclsResponse response;
    for (const FilterResult& result : results_) {
      auto& filter = response.filter_results.emplace_back();
      SetSecurityResult(filter, result.status);
      for (const Acl* acl : result.acls) {
        auto& matching = filter.matching_acls.emplace_back();
        SetSecurityResult(matching, outcomes[positions_[acl]]);
        matching.resource_type = static_cast<int8_t>(acl->resource_type);
        matching.resource_name = acl->resource_name;
        matching.pattern_type = static_cast<int8_t>(acl->pattern_type);
        matching.principal = acl->principal;
        matching.host = acl->host;
        matching.operation = static_cast<int8_t>(acl->operation);
        matching.permission_type = static_cast<int8_t>(acl->permission);
      }
    }
    request_->Answer(response);
  }

  void Fail(const absl::Status& status) {
    DeleteAclsResponse response;
    response.filter_results.resize(message_.filters.size());
    FailSecurityResults(response.filter_results, status);
    request_->Answer(response);
  }

  const RequestPtr request_;
  const DeleteAclsRequest message_;
  std::shared_ptr<const MetadataImage> image_;
  std::vector<FilterResult> results_;       // One for each filter.
  std::vector<const Acl*> matched_;         // Each matching ACL once.
  std::map<const Acl*, size_t> positions_;  // In matched_.
  size_t bytes_ = 0;                        // The memory that deleting and responding take.
};

}  // namespace

void HandleDeleteAcls(RequestPtr request) {
  auto message = request->Decode<DeleteAclsRequest>();
  if (!message.has_value()) return;
  std::make_shared<DeleteAclsOperation>(std::move(request), *std::move(message))->Start();
}

}  // namespace garam
