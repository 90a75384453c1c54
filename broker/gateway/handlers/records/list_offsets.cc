// ListOffsets: an offset for a time, or for one of the special times below zero.
//
// Brokers do not ask this way, so whatever replica id a request has, a client sent it, and it gets
// a client's answer: an error would leave it with the offset beside it, -1, which careless ones
// use.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/each_partition.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/list_offsets.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;

constexpr int16_t kFirstVersionWithLeaderEpoch = 4;
constexpr int16_t kFirstVersionWithOffsetNotAvailable = 5;

constexpr Duration kPatience = Millis(500);
constexpr Duration kLookAgain = Millis(5);
constexpr size_t kLookupsPerTurn = 100;

struct SpecialTime {
  int64_t timestamp;
  int16_t first_version;
  SpecialOffset meaning;
};
constexpr SpecialTime kSpecialTimes[] = {
    {-1, 1, SpecialOffset::kLatest},       {-2, 1, SpecialOffset::kEarliest},
    {-3, 7, SpecialOffset::kMaxTimestamp}, {-4, 8, SpecialOffset::kEarliestLocal},
    {-5, 9, SpecialOffset::kLatestTiered}, {-6, 11, SpecialOffset::kEarliestPendingUpload},
};

std::optional<SpecialOffset> SpecialFor(int64_t timestamp, int16_t version) {
  for (const SpecialTime& special : kSpecialTimes) {
    if (special.timestamp == timestamp && version >= special.first_version) return special.meaning;
  }
  return std::nullopt;
}

struct Lookup {
  RequestPtr request;
  MonoTime deadline;
  Isolation isolation;
  std::string_view topic;  // In the request's frame.
  ListOffsetsRequest::ListOffsetsPartition asked;
};

void Look(Lookup lookup, DoneWith<FoundOffset> done) {
  Request& request = *lookup.request;
  const int64_t time = lookup.asked.timestamp;
  const std::optional<SpecialOffset> special = SpecialFor(time, request.version());
  if (time < 0 && !special.has_value()) {
    return std::move(done)(MakeError(Errc::kUnsupportedVersion,
                                     "this request version does not support the timestamp"));
  }
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      request.broker().Find(lookup.topic, lookup.asked.partition_index);
  if (!partition.ok()) return std::move(done)(partition.status());
  std::optional<Term> epoch;
  if (lookup.asked.current_leader_epoch >= 0) epoch = Term(lookup.asked.current_leader_epoch);
  CallPartition<absl::StatusOr<FoundOffset>>(
      request.services(), *std::move(partition),
      [special, epoch, time, isolation = lookup.isolation](Partition& to,
                                                           DoneWith<FoundOffset> answer) {
        if (special.has_value())
          to.FindSpecial(*special, isolation, epoch, std::move(answer));
        else
          to.FindByTimestamp(time, isolation, epoch, std::move(answer));
      },
      [lookup = std::move(lookup),
       done = std::move(done)](absl::StatusOr<FoundOffset> found) mutable {
        const MonoTime now = lookup.request->broker().clock().Mono();
        if (ErrcOf(found.status()) != Errc::kLeaderNotReady || now >= lookup.deadline) {
          return std::move(done)(std::move(found));
        }
        // A leader is new for some milliseconds. Clients wait longer before they ask again, or take
        // the -1 beside an error for an offset.
        Executor& executor = lookup.request->services().executor();
        executor.PostAt(now + kLookAgain,
                        [lookup = std::move(lookup), done = std::move(done)]() mutable {
                          if (!lookup.request->finished()) Look(std::move(lookup), std::move(done));
                        });
      });
}

void Fill(const absl::StatusOr<FoundOffset>& found, int16_t version,
          ListOffsetsResponse::ListOffsetsPartitionResponse& answer) {
  if (!found.ok()) {
    // A fresh leader does not know the end of its log until an entry of its own term has committed.
    const bool fresh = ErrcOf(found.status()) == Errc::kLeaderNotReady &&
                       version >= kFirstVersionWithOffsetNotAvailable;
    answer.error_code = fresh ? ErrorCode::kOffsetNotAvailable : ToErrorCode(found.status());
    return;
  }
  answer.offset = found->offset.value();
  answer.timestamp = found->timestamp_ms;
  if (version >= kFirstVersionWithLeaderEpoch) answer.leader_epoch = found->leader_epoch.value();
}

class ListOffsetsOperation : public std::enable_shared_from_this<ListOffsetsOperation> {
 public:
  ListOffsetsOperation(RequestPtr request, ListOffsetsRequest message)
      : request_(std::move(request)), message_(std::move(message)) {}

  // Returns whether partitions are left.
  bool LookUpSome() {
    TopicChecks topics(*request_, AclOperation::kDescribe);
    for (const size_t end = std::min(named_.size(), next_ + kLookupsPerTurn); next_ < end;
         ++next_) {
      const auto& each = named_[next_];
      DoneWith<FoundOffset> done = parts_.Expect([self = shared_from_this(), answer = each.answer](
                                                     const absl::StatusOr<FoundOffset>& found) {
        Fill(found, self->request_->version(), *answer);
      });
      if (const absl::Status access = topics.Check(each.topic); !access.ok()) {
        std::move(done)(access);
      } else if (each.repeated) {
        std::move(done)(MakeError(Errc::kInvalidRequest, "duplicate partition in the request"));
      } else {
        Look({request_, deadline_, IsolationOf(message_.isolation_level), each.topic, *each.asked},
             std::move(done));
      }
    }
    if (next_ < named_.size()) return true;
    parts_.AllRequested();
    return false;
  }

 private:
  const RequestPtr request_;
  const ListOffsetsRequest message_;
  const MonoTime deadline_ = request_->broker().clock().Mono() + kPatience;
  ListOffsetsResponse response_;
  const std::vector<NamedPartition<ListOffsetsRequest::ListOffsetsPartition,
                                   ListOffsetsResponse::ListOffsetsPartitionResponse>>
      named_ = LayOutAnswers(message_, response_);
  size_t next_ = 0;
  PartialResponses parts_{[this] { request_->Answer(response_); }};
};

}  // namespace

void HandleListOffsets(RequestPtr request) {
  std::optional<ListOffsetsRequest> message = request->Decode<ListOffsetsRequest>();
  if (!message.has_value()) return;
  auto operation = std::make_shared<ListOffsetsOperation>(request, *std::move(message));
  RunInChunks(std::move(request),
              [operation = std::move(operation)] { return operation->LookUpSome(); });
}

}  // namespace garam
