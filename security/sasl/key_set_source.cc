#include "security/sasl/key_set_source.h"

#include <fmt/format.h>

#include <utility>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::sasl {

KeySetSource::KeySetSource(Url url, tls::Settings tls, const OAuthServerSettings& settings)
    : request_{.url = std::move(url), .tls = std::move(tls), .timeout = Millis(4000)},
      schedule_(settings) {}

absl::StatusOr<bool> KeySetSource::Load() {
  absl::StatusOr<bool> changed = Replace();
  schedule_.OnResponse(changed.ok());
  return changed;
}

bool KeySetSource::TakeDue(int64_t now_ms) {
  if (key_unknown_.exchange(false)) schedule_.OnUnknownKey();
  return request_.url.scheme == Url::Scheme::kFile || schedule_.TakeDue(now_ms);
}

absl::Status KeySetSource::Verify(const Jwt& token) {
  std::shared_ptr<const KeySet> keys;
  {
    const MutexLock lock(mutex_);
    keys = keys_;
  }
  absl::Status status =
      keys != nullptr ? keys->Verify(token)
                      : absl::NotFoundError("the broker has not yet received the key set from " +
                                            request_.url.Describe());
  if (absl::IsNotFound(status)) key_unknown_ = true;
  return status;
}

absl::StatusOr<std::string> KeySetSource::ReadText() const {
  if (request_.url.scheme == Url::Scheme::kFile) return ReadTextFile(request_.url.target);
  ASSIGN_OR_RETURN(ProviderResponse response, AskProvider(request_));
  if (response.status != 200) return Unusable(fmt::format("HTTP status {}", response.status));
  return std::move(response.body);
}

absl::StatusOr<bool> KeySetSource::Replace() {
  ASSIGN_OR_RETURN(std::string text, ReadText());
  MutexLock lock(mutex_);
  const bool changed = keys_ == nullptr || text != text_;
  if (changed) {
    lock.Unlock();  // Logins do not wait for the parser.
    absl::StatusOr<KeySet> keys = KeySet::Parse(text);
    if (!keys.ok()) return Unusable(std::string(keys.status().message()));
    text_ = std::move(text);
    lock.Lock();
    keys_ = std::make_shared<const KeySet>(*std::move(keys));
  }
  // An empty set is in force too, because the provider may have revoked its keys.
  if (keys_->size() == 0) {
    return Unusable("no signing key is RSA of at least 2048 bits or EC, so all tokens are refused");
  }
  return changed;
}

absl::Status KeySetSource::Unusable(std::string_view reason) const {
  const std::string message = fmt::format("the key set {}: {}", request_.url.Describe(), reason);
  return request_.url.scheme == Url::Scheme::kFile ? InvalidSetting(message)
                                                   : absl::UnavailableError(message);
}

}  // namespace garam::sasl
