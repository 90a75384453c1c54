#include "storage/log/log_installer.h"

#include "common/status.h"
#include "storage/log/log_identity.h"

namespace garam::storage {

void LogInstaller::Install(std::unique_ptr<SegmentInstall> install, Done done) {
  if (pipeline_.closing()) return std::move(done)(absl::AbortedError("the log is being closed"));
  if (pipeline_.failed()) return std::move(done)(pipeline_.status());
  pipeline_.Pause([this, install = std::move(install), done = std::move(done)]() mutable {
    Start(std::move(install), std::move(done));
  });
}

void LogInstaller::Start(std::unique_ptr<SegmentInstall> install, Done done) {
  pending_.Submit(
      [this, install = std::move(install), interval = context_.options.index_interval_bytes] {
        if (absl::Status status = install->Prepare(); !status.ok()) {
          return Outcome{.may_be_committed = false, .log = std::move(status)};
        }
        if (absl::Status status = install->Commit(); !status.ok()) {
          return Outcome{.may_be_committed = true, .log = std::move(status)};
        }
        return Outcome{.may_be_committed = true, .log = ReplaceAndRecover(interval)};
      },
      [this, done = std::move(done)](Outcome outcome) mutable {
        Finish(std::move(outcome), std::move(done));
      });
}

absl::StatusOr<RecoveredLog> LogInstaller::ReplaceAndRecover(int32_t index_interval_bytes) const {
  const LogEnv& env = context_.env;
  const RaftGroupId group = context_.identity.group;
  RETURN_IF_ERROR(ClaimFolder(env.fs, context_.dir, context_.identity));
  RETURN_IF_ERROR(CarryOutInstall(env.fs, env.kv, group, context_.dir));
  return LogRecovery(env.fs, env.kv, group, context_.dir, index_interval_bytes).Run();
}

void LogInstaller::Finish(Outcome outcome, Done done) {
  const absl::Status status = outcome.log.status();
  if (status.ok()) {
    pipeline_.DiscardWrites();
    adopt_(*std::move(outcome.log));
  } else if (outcome.may_be_committed) {
    pipeline_.Fail(status);
  }
  pipeline_.Unpause();
  std::move(done)(status);
  pipeline_.MaybeStartJob();
}

}  // namespace garam::storage
