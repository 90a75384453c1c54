// ListTransactions: lists the transactional ids that this broker coordinates.
#include "proto/kafka/list_transactions.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/coordinator_listing.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "coordinator/groups/regex/topic_regex.h"

namespace garam {
namespace {

using TransactionListings = std::vector<kafka::ListTransactionsResponse::TransactionState>;

// In units of TopicRegex::CostOf, which take about 10 ns each in the worst case. A job yields the
// pool to other requests after kMatchJobCost. A single match cannot be interrupted, so one that
// costs more than kMatchCostMax is rejected.
constexpr size_t kMatchJobCost = 1'000'000;
constexpr size_t kMatchCostMax = 50'000'000;

// The request's filters, except the pattern. An empty set matches everything.
struct TransactionFilter {
  std::set<std::string> states{};
  std::set<int64_t> producers{};
  int64_t started_before_ms = INT64_MAX;

  bool Matches(const TransactionState& state) const {
    return (states.empty() || states.contains(std::string(NameOf(state.status)))) &&
           (producers.empty() || producers.contains(state.producer.id)) &&
           state.started_ms < started_before_ms;
  }
};

TransactionFilter FilterOf(const kafka::ListTransactionsRequest& message, int64_t now_ms) {
  TransactionFilter filter;
  filter.states.insert(message.state_filters.begin(), message.state_filters.end());
  filter.producers.insert(message.producer_id_filters.begin(), message.producer_id_filters.end());
  if (message.duration_filter >= 0) filter.started_before_ms = now_ms - message.duration_filter;
  return filter;
}

absl::StatusOr<TransactionListings> ListMatching(const TransactionCoordinator& coordinator,
                                                 const TransactionFilter& filter) {
  ASSIGN_OR_RETURN(const TransactionCoordinator::States* const states, coordinator.List());
  TransactionListings listed;
  for (const auto& [id, state] : *states) {
    if (filter.Matches(state)) {
      listed.push_back({id, state.producer.id, std::string(NameOf(state.status))});
    }
  }
  return listed;
}

// The client's pattern can be expensive, so it is compiled and matched on the thread pool. One step
// runs at a time, on the request's shard or on the pool.
class ListTransactionsOperation : public std::enable_shared_from_this<ListTransactionsOperation> {
 public:
  ListTransactionsOperation(RequestPtr request, const kafka::ListTransactionsRequest& message)
      : request_(std::move(request)),
        filter_(FilterOf(message, request_->broker().clock().WallMs())),
        pattern_(message.transactional_id_pattern.value_or("")) {
    for (const std::string_view state : message.state_filters) {
      if (!TransactionStatusNamed(state)) response_.unknown_state_filters.emplace_back(state);
    }
  }

  void Start() {
    if (pattern_.empty()) return List();
    OnPool(&ListTransactionsOperation::Compile,
           [this](const absl::Status& compiled) { compiled.ok() ? List() : Respond(compiled); });
  }

 private:
  void List() {
    ListCoordinators(
        request_, kTransactionsTopic,
        [this](std::shared_ptr<Partition> partition, ListingDone done) {
          Collect(std::move(partition), std::move(done));
        },
        [self = shared_from_this()](const absl::Status& status) { self->Respond(status); });
  }

  // `done` keeps this operation alive.
  void Collect(std::shared_ptr<Partition> partition, ListingDone done) {
    CallCoordinatorOf<TransactionListings>(
        *request_, std::move(partition),
        [this](const TransactionCoordinator& coordinator, DoneWith<TransactionListings> respond) {
          std::move(respond)(ListMatching(coordinator, filter_));
        },
        [this, done = std::move(done)](absl::StatusOr<TransactionListings> found) mutable {
          if (!found.ok()) return std::move(done)(found.status());
          candidates_ = *std::move(found);
          std::erase_if(candidates_, [this](const auto& candidate) {
            return !AllowedQuietly(*request_, AclOperation::kDescribe,
                                   AclResource::TransactionalId(candidate.transactional_id));
          });
          next_ = 0;
          MatchCandidates(std::move(done));
        });
  }

  void MatchCandidates(ListingDone done) {
    if (!regex_ || next_ == candidates_.size()) return std::move(done)(MatchChunk());
    OnPool(&ListTransactionsOperation::MatchChunk,
           [this, done = std::move(done)](const absl::Status& status) mutable {
             status.ok() ? MatchCandidates(std::move(done)) : std::move(done)(status);
           });
  }

  absl::Status Compile() {
    ASSIGN_OR_RETURN(regex_, TopicRegex::Compile(pattern_));
    return absl::OkStatus();
  }

  // Moves matching candidates to the response, up to the cost of one job. Without a pattern, moves
  // all of them.
  absl::Status MatchChunk() {
    for (size_t spent = 0; next_ < candidates_.size() && spent < kMatchJobCost; ++next_) {
      const std::string& id = candidates_[next_].transactional_id;
      const size_t cost = regex_ ? regex_->CostOf(id) : 0;
      if (cost > kMatchCostMax) {
        return MakeError(Errc::kInvalidRegex, "the pattern is too complex for an id this long");
      }
      spent += cost;
      if (regex_ && !regex_->Matches(id)) continue;
      response_.transaction_states.push_back(std::move(candidates_[next_]));
    }
    return absl::OkStatus();
  }

  // Runs `step` on the pool, and `then` on the request's shard unless the client has disconnected.
  void OnPool(absl::Status (ListTransactionsOperation::*step)(), ListingDone then) {
    ShardServices& services = request_->services();
    services.broker.heavy_pool(services.shard)
        .Submit([self = shared_from_this(), &home = services.executor(), step,
                 then = std::move(then)]() mutable {
          absl::Status status = ((*self).*step)();
          home.Post([self = std::move(self), status = std::move(status),
                     then = std::move(then)]() mutable {
            if (!self->request_->finished()) std::move(then)(std::move(status));
          });
        });
  }

  void Respond(const absl::Status& status) {
    response_.error_code = ToErrorCode(status);
    if (!status.ok()) response_.transaction_states.clear();
    request_->Answer(response_);
  }

  const RequestPtr request_;
  const TransactionFilter filter_;
  const std::string pattern_;
  std::optional<TopicRegex> regex_;
  TransactionListings candidates_;  // The transactions of one partition.
  size_t next_ = 0;                 // The next candidate to match.
  kafka::ListTransactionsResponse response_;
};

}  // namespace

void HandleListTransactions(RequestPtr request) {
  const auto message = request->Decode<kafka::ListTransactionsRequest>();
  if (!message.has_value()) return;
  std::make_shared<ListTransactionsOperation>(std::move(request), *message)->Start();
}

}  // namespace garam
