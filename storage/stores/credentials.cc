#include "storage/stores/credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "absl/time/time.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"
#include "storage/stores/s3_responses.h"
#include "storage/stores/xml.h"

namespace garam::storage {
namespace {

constexpr Duration kRenewalIntervalMin = std::chrono::seconds(1);
constexpr Duration kRereadInterval = std::chrono::minutes(1);
// After a failed renewal, while the previous keys are valid.
constexpr Duration kRenewalRetry = std::chrono::seconds(30);

absl::StatusOr<KeyLease> ParseLease(std::string_view body) {
  KeyLease lease{{XmlText(body, "AccessKeyId"), XmlText(body, "SecretAccessKey"),
                  XmlText(body, "SessionToken")}};
  absl::Time expiration;
  if (lease.keys.id.empty() || lease.keys.secret.empty() ||
      !absl::ParseTime(absl::RFC3339_full, XmlText(body, "Expiration"), &expiration, nullptr)) {
    return StoreError("the response has no credentials");
  }
  lease.expires_at_ms = absl::ToUnixMillis(expiration);
  return lease;
}

absl::StatusOr<KeyLease> ExchangeToken(const WebIdentity& identity,
                                       const http_client::Options& sts) {
  // Kubernetes replaces the token in the file before it expires.
  ASSIGN_OR_RETURN(const std::string file, ReadFileBytes(identity.token_file));
  const std::string token(sasl::Trimmed(file));
  const std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}"
      "&WebIdentityToken={}",
      UriEncoded(identity.role_arn), UriEncoded(identity.session_name), UriEncoded(token));
  const http_client::Request request{
      .method = "POST",
      .target = identity.sts.target,
      .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
      .write_body = [&form](const http_client::BodySink& sink) { return sink(form); },
      .body_bytes = static_cast<int64_t>(form.size()),
      .timeout = sts.inactivity_timeout};
  ASSIGN_OR_RETURN(const http_client::Response response, http_client::Client(sts).Send(request));
  if (response.status != 200) return AwsFailure(response, {.session_token = token});
  return ParseLease(response.body.view());
}

}  // namespace

absl::StatusOr<AwsKeys> CredentialCache::Get() {
  MutexLock lock(mutex_);
  while (is_renewing_ && !HasValidKeys()) renewed_.wait(lock.native());
  const MonoTime due_at = HasValidKeys() ? renew_at_ : asked_at_ + kRenewalIntervalMin;
  if (!is_renewing_ && clock_.Mono() >= due_at) {
    is_renewing_ = true;
    lock.Unlock();
    absl::StatusOr<KeyLease> result = source_();
    lock.Lock();
    Take(std::move(result));
    is_renewing_ = false;
    renewed_.notify_all();
  }
  if (HasValidKeys()) return lease_.keys;
  if (!error_.ok()) return error_;
  return StoreError("the new credentials have already expired; check this machine's clock");
}

void CredentialCache::Distrust() {
  const MutexLock lock(mutex_);
  renew_at_ = std::min(renew_at_, asked_at_ + kRenewalIntervalMin);
}

bool CredentialCache::HasValidKeys() const { return clock_.WallMs() < lease_.expires_at_ms; }

void CredentialCache::Take(absl::StatusOr<KeyLease> result) {
  asked_at_ = clock_.Mono();
  error_ = result.status();
  Duration wait = kRenewalRetry;
  if (result.ok()) {
    lease_ = *std::move(result);
    const int64_t now_ms = clock_.WallMs();
    wait = lease_.expires_at_ms == INT64_MAX
               ? kRereadInterval
               : BoundedMillis((std::max(lease_.expires_at_ms, now_ms) - now_ms) / 2);
  }
  renew_at_ = asked_at_ + std::max(wait, kRenewalIntervalMin);
}

absl::StatusOr<KeyLease> AssumeWebIdentity(const WebIdentity& identity,
                                           const http_client::Options& sts) {
  absl::StatusOr<KeyLease> lease = ExchangeToken(identity, sts);
  if (lease.ok()) return lease;
  return StoreError(fmt::format("cannot assume the role {} at {}: {}", identity.role_arn,
                                identity.sts.Describe(), std::string(lease.status().message())));
}

}  // namespace garam::storage
