#include <algorithm>
#include <utility>

#include "security/tls/context.h"
#include "security/tls/credentials.h"

namespace garam::tls {
namespace {

absl::Status CheckDates(const Certificate& certificate, int64_t now_ms, const std::string& store) {
  if (now_ms > certificate.not_after_ms) {
    return ConfigError("the certificate {} in {} expired on {}: renew it",
                       Quoted(certificate.subject), store, FormatDate(certificate.not_after_ms));
  }
  if (now_ms < certificate.not_before_ms) {
    return ConfigError("the certificate {} in {} is not valid until {}: check the clock",
                       Quoted(certificate.subject), store, FormatDate(certificate.not_before_ms));
  }
  return absl::OkStatus();
}

// Kafka's rule: clients check the names, and ACLs and other brokers rely on the subject.
absl::Status CheckSuccessor(const Certificate& current, const Certificate& next,
                            const Settings& settings) {
  if (!settings.allow_dn_changes && next.subject != current.subject) {
    return ConfigError(
        "the certificate in {} changes the subject from {} to {}: restart, or set "
        "ssl.allow.dn.changes=true",
        KeyStoreName(settings), Quoted(current.subject), Quoted(next.subject));
  }
  if (settings.allow_san_changes || !current.has_alternative_names) return absl::OkStatus();
  for (const std::string& name : current.names) {
    if (next.has_alternative_names && std::ranges::contains(next.names, name)) continue;
    return ConfigError(
        "the certificate in {} lacks the current certificate's name {}: restart, or set "
        "ssl.allow.san.changes=true",
        KeyStoreName(settings), Quoted(name));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<ContextSource>> ContextSource::Open(Role role, Settings settings,
                                                                   const Clock* clock) {
  std::shared_ptr<ContextSource> source(new ContextSource(role, clock));
  RETURN_IF_ERROR(source->Replace(std::move(settings)));
  return source;
}

std::shared_ptr<const Context> ContextSource::current() const {
  const MutexLock lock(current_mutex_);
  return current_;
}

absl::StatusOr<bool> ContextSource::Reload() {
  const MutexLock lock(load_mutex_);
  absl::StatusOr<StoreFiles> files = ReadStoreFiles(settings_);
  if (rejected_.has_value() && *rejected_ == files &&
      !(retry_at_ms_ && *retry_at_ms_ <= WallMs())) {
    return false;
  }
  rejected_.reset();
  retry_at_ms_.reset();
  if (files.ok() && *files == loaded_) return false;

  rejected_.emplace(files);  // Until the new context is installed.
  RETURN_IF_ERROR(files.status());
  ASSIGN_OR_RETURN(const auto context, Context::Make(role_, settings_, *files, current().get()));
  if (context->certificate() && context->certificate()->not_before_ms > WallMs()) {
    retry_at_ms_ = context->certificate()->not_before_ms;
  }
  RETURN_IF_ERROR(Install(context, settings_, Successor::kChecked));
  loaded_ = *std::move(files);
  return true;
}

absl::Status ContextSource::Replace(Settings settings, Successor successor) {
  const MutexLock lock(load_mutex_);
  ASSIGN_OR_RETURN(StoreFiles files, ReadStoreFiles(settings));
  ASSIGN_OR_RETURN(const auto context, Context::Make(role_, settings, files, current().get()));
  RETURN_IF_ERROR(Install(context, settings, successor));
  settings_ = std::move(settings);
  loaded_ = std::move(files);
  return absl::OkStatus();
}

int64_t ContextSource::WallMs() const {
  return clock_ != nullptr ? clock_->WallMs() : SystemClock().WallMs();
}

absl::Status ContextSource::Install(std::shared_ptr<const Context> context,
                                    const Settings& settings, Successor successor) {
  const std::optional<Certificate>& next = context->certificate();
  if (next) RETURN_IF_ERROR(CheckDates(*next, WallMs(), KeyStoreName(settings)));
  const auto previous = current();
  if (successor == Successor::kChecked && previous != nullptr && previous->certificate()) {
    RETURN_IF_ERROR(
        CheckSuccessor(*previous->certificate(), next.value_or(Certificate()), settings));
  }
  rejected_.reset();
  retry_at_ms_.reset();
  const MutexLock lock(current_mutex_);
  current_.swap(context);  // The previous context is freed outside the lock.
  return absl::OkStatus();
}

}  // namespace garam::tls
