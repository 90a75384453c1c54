#include "broker/cluster/formation/initial_users.h"

#include "common/escape.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr Duration kInitialUsersTimeout = Millis(10'000);

bool MayCreateUserLater(const absl::Status& status) {
  const Errc errc = ErrcOf(status);
  return errc == Errc::kTimedOut || errc == Errc::kUnsupportedVersion;
}

}  // namespace

void InitialUsers::Offer() {
  if (calling_ || finished_) return;
  AlterScramUsers request{.changes = NewInitialUsers(*options_.image(), options_.users),
                          .initial = true};
  if (request.changes.empty()) {
    offered_ = finished_ = true;
    return;
  }
  std::vector<std::string> names;
  for (const ScramChange& change : request.changes) names.push_back(change.user);
  calling_ = true;
  options_.call(std::move(request), options_.clock.Mono() + kInitialUsersTimeout,
                [this, names = std::move(names)](absl::StatusOr<ControllerResult> result) {
                  OnReply(names, AnswerFrom<AlterScramUsers>(std::move(result), names.size()));
                });
}

void InitialUsers::OnReply(const std::vector<std::string>& names,
                           const std::vector<absl::Status>& results) {
  calling_ = false;
  finished_ = true;
  for (size_t i = 0; i < results.size() && i < names.size(); ++i) {
    if (results[i].ok() || ErrcOf(results[i]) == Errc::kShuttingDown) continue;
    const std::string reason(results[i].message());
    if (!MayCreateUserLater(results[i])) {
      LogError("cannot create the initial user {}: {}", EscapeControls(names[i]), reason);
    } else if (std::exchange(finished_, false) && !offered_) {
      LogWarn("cannot create the initial users yet, will retry: {}", reason);
    }
  }
  offered_ = true;
  options_.on_reply();
}

}  // namespace garam
