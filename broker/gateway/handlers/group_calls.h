// Calls to the coordinator of a group or of a transactional id, where it is on this broker, with
// the answer back on the request's shard. The first parameter of `call` says whose it is.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/gateway/access.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "broker/gateway/request.h"
#include "common/status.h"
#include "common/types/group_partition.h"
#include "common/types/partial_responses.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {

// What comes back from a call that is done, or not.
using Nothing = std::monostate;

// `status` as the answer of such a call.
inline absl::StatusOr<Nothing> ToNothing(const absl::Status& status) {
  return status.ok() ? absl::StatusOr<Nothing>(Nothing()) : absl::StatusOr<Nothing>(status);
}

// Who a request says that it comes from.
inline MemberName ToMember(std::string_view id, std::optional<std::string_view> instance_id) {
  MemberName member{std::string(id), std::nullopt};
  if (instance_id) member.instance_id = std::string(*instance_id);
  return member;
}

// The names without repetitions: a request gets one answer for each, however often it has it.
std::vector<std::string> EachOnce(const std::vector<std::string_view>& names);

// A heartbeat or a description of a broker-assigned group needs Describe on all of its topics.
absl::Status CheckTopicsOfGroup(Request& request, const std::vector<std::string_view>& topics);

// The partition of the internal topic that coordinates `key`. kCoordinatorNotAvailable before there
// are any, kNotCoordinator when it is not here.
absl::StatusOr<std::shared_ptr<Partition>> FindCoordinatorHere(Broker& broker,
                                                               std::string_view topic,
                                                               std::string_view key);

template <class T, class Call>
inline constexpr bool kCallsGroups = std::is_invocable_v<Call&, GroupCoordinator&, DoneWith<T>>;

// Runs `call(coordinator, answer)` with the coordinator on `partition`, on that partition's shard.
template <class T, class Call>
void CallHosted(Partition& partition, Call& call, DoneWith<T> answer) {
  bool here = false;
  const auto with = [&](auto& coordinator) { call(coordinator, std::move(answer)); };
  if constexpr (kCallsGroups<T, Call>) {
    here = partition.WithGroups(with);
  } else {
    here = partition.WithTransactions(with);
  }
  if (!here) {
    std::move(answer)(MakeError(Errc::kNotCoordinator, "this broker is not the coordinator"));
  }
}

// Runs `call(coordinator, done)` on the shard of `partition`, one of the internal topic; `done`
// runs on the request's, with an absl::StatusOr<T>.
template <class T, class Call, class Done>
void CallCoordinatorOf(Request& request, std::shared_ptr<Partition> partition, Call call,
                       Done done) {
  if (partition->read_only()) request.SuggestAnotherBroker();
  CallPartition<absl::StatusOr<T>>(
      request.services(), std::move(partition),
      [call = std::move(call)](Partition& at, DoneWith<T> answer) mutable {
        at.AwaitCoordinator([&at, call = std::move(call),
                             answer = std::move(answer)](const absl::Status& ready) mutable {
          if (!ready.ok()) return std::move(answer)(ready);
          CallHosted<T>(at, call, std::move(answer));
        });
      },
      std::move(done));
}

// The same for the coordinator of `key`; kNotCoordinator when it is another broker.
template <class T, class Call, class Done>
void CallCoordinator(Request& request, std::string_view key, Call call, Done done) {
  absl::StatusOr<std::shared_ptr<Partition>> partition = FindCoordinatorHere(
      request.broker(), kCallsGroups<T, Call> ? kOffsetsTopic : kTransactionsTopic, key);
  if (!partition.ok()) return std::move(done)(absl::StatusOr<T>(partition.status()));
  CallCoordinatorOf<T>(request, *std::move(partition), std::move(call), std::move(done));
}

// As CallCoordinator, if the request's caller may do `operation` on the group or transactional id.
template <class T, class Call, class Done>
void CallCoordinatorIfAllowed(Request& request, AclOperation operation, std::string_view key,
                              Call call, Done done) {
  const absl::Status access = CheckAccess(
      request, operation,
      kCallsGroups<T, Call> ? AclResource::Group(key) : AclResource::TransactionalId(key));
  if (!access.ok()) return std::move(done)(absl::StatusOr<T>(access));
  CallCoordinator<T>(request, key, std::move(call), std::move(done));
}

// Answers a request that names groups, with one of `answers` for each: runs
// `call(coordinator, group, done)` for it if `operation` is allowed, then `fill(answer, result)`.
template <class T, class Response, class Answer, class Call, class Fill>
void AnswerEachGroup(const RequestPtr& request, AclOperation operation,
                     const std::vector<std::string_view>& names,
                     std::vector<Answer> Response::* answers, Call call, Fill fill) {
  const std::vector<std::string> groups = EachOnce(names);
  auto response = std::make_shared<Response>();
  ((*response).*answers).resize(groups.size());
  PartialResponses parts([request, response] { request->Answer(*response); });
  for (size_t i = 0; i < groups.size(); ++i) {
    Answer& answer = ((*response).*answers)[i];
    answer.group_id = groups[i];
    CallCoordinatorIfAllowed<T>(
        *request, operation, groups[i],
        [group = groups[i], call](GroupCoordinator& coordinator, DoneWith<T> done) {
          call(coordinator, group, std::move(done));
        },
        parts.Expect(
            [&answer, fill](absl::StatusOr<T> result) { fill(answer, std::move(result)); }));
  }
  parts.AllRequested();
}

}  // namespace garam
