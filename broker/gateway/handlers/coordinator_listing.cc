#include "broker/gateway/handlers/coordinator_listing.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace garam {
namespace {

// Covers a leadership transfer, after which not every client would retry.
constexpr Duration kLoadingWaitMax = Millis(500);
constexpr Duration kLoadingPoll = Millis(5);

class CoordinatorListing : public std::enable_shared_from_this<CoordinatorListing> {
 public:
  CoordinatorListing(RequestPtr request, std::string_view topic, ListPartition list,
                     ListingDone done)
      : request_(std::move(request)),
        topic_(request_->broker().image()->FindTopic(topic)),
        list_(std::move(list)),
        done_(std::move(done)) {}

  void ListNext() {
    if (request_->finished()) return;
    if (topic_ == nullptr || topic_->Find(next_) == nullptr) {
      return std::move(done_)(absl::OkStatus());
    }
    absl::StatusOr<std::shared_ptr<Partition>> partition =
        request_->broker().Find(topic_->id, next_);
    if (!partition.ok()) return OnNotLeading();
    list_(*std::move(partition), [self = shared_from_this()](absl::Status status) {
      if (status.ok()) return self->Advance();
      if (ErrcOf(status) == Errc::kNotCoordinator) return self->OnNotLeading();
      std::move(self->done_)(std::move(status));
    });
  }

 private:
  void Advance() {
    ++next_;
    request_->services().executor().Post([self = shared_from_this()] { self->ListNext(); });
  }

  void OnNotLeading() {
    if (IsListedElsewhere()) return Advance();
    const MonoTime now = request_->broker().clock().Mono();
    if (waited_ >= kLoadingWaitMax) {
      return std::move(done_)(
          MakeError(Errc::kCoordinatorLoading, "a coordinator is still loading: try again"));
    }
    waited_ += kLoadingPoll;
    request_->services().executor().PostAt(now + kLoadingPoll,
                                           [self = shared_from_this()] { self->ListNext(); });
  }

  // A partition's leader lists it. While it has no leader, each of its replicas reports an error.
  bool IsListedElsewhere() const {
    const NodeId self = request_->broker().config().node_id;
    const PartitionState state = request_->broker().StateOf(*topic_, next_);
    const NodeId lister = topic_->name == kOffsetsTopic ? state.serving() : state.leader;
    if (lister != kNoNode) return lister != self;
    return !std::ranges::contains(state.replicas, self);
  }

  const RequestPtr request_;
  const std::shared_ptr<const TopicImage> topic_;  // Null if the topic does not exist yet.
  const ListPartition list_;
  ListingDone done_;
  int32_t next_ = 0;
  Duration waited_{};
};

}  // namespace

void ListCoordinators(RequestPtr request, std::string_view topic, ListPartition list,
                      ListingDone done) {
  std::make_shared<CoordinatorListing>(std::move(request), topic, std::move(list), std::move(done))
      ->ListNext();
}

}  // namespace garam
