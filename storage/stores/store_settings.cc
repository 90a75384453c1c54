#include "storage/stores/store_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "common/status.h"
#include "common/text/numbers.h"
#include "security/sasl/text.h"

namespace garam::storage {
namespace {

using sasl::InvalidSetting;

// Leaves `number` unchanged if the setting is unset.
absl::Status ReadPositive(const StoreTexts& settings, const char* name, int64_t& number) {
  const std::string text = StoreText(settings, name);
  if (text.empty() || (ParseNumber(text, number) && number > 0)) return absl::OkStatus();
  return InvalidSetting(fmt::format("{} must be a number above 0", name));
}

absl::StatusOr<std::string> ParseKeyPrefix(std::string_view text) {
  while (text.starts_with('/')) text.remove_prefix(1);
  while (text.ends_with('/')) text.remove_suffix(1);
  if (text.empty()) return std::string();
  if (IsValidObjectKey(text)) return fmt::format("{}/", text);
  return InvalidSetting(
      "the key prefix must have only letters, digits, -_.= and single slashes, and no part of it "
      "may begin with a dot");
}

// The class names are those of Aiven's plug-in.
absl::StatusOr<bool> SelectsS3(const StoreTexts& settings) {
  const std::string backend = StoreText(settings, store_key::kBackend);
  if (backend.ends_with(".S3Storage")) return true;
  if (backend.ends_with(".FileSystemStorage")) return false;
  if (!backend.empty()) {
    return InvalidSetting(
        "backend.class must name S3Storage or FileSystemStorage; Garam has no other backend");
  }
  const bool has_bucket = !StoreText(settings, store_key::kBucket).empty();
  const bool has_directory = !StoreText(settings, store_key::kRoot).empty() ||
                             !StoreText(settings, store_key::kCreatedRoot).empty();
  if (has_bucket && has_directory) {
    return InvalidSetting("both a bucket and a directory are set; select one with backend.class");
  }
  return has_bucket;
}

absl::Status ReadS3Settings(const StoreTexts& settings, StoreSettings& store) {
  store.bucket = StoreText(settings, store_key::kBucket);
  if (!IsPlainName(store.bucket)) {
    return InvalidSetting("s3.bucket.name must be the name of a bucket, without a URL or a path");
  }
  store.region = StoreText(settings, store_key::kRegion);
  if (const std::string url = StoreText(settings, store_key::kEndpoint); !url.empty()) {
    ASSIGN_OR_RETURN(store.endpoint, ParseStoreEndpoint(url, store_key::kEndpoint));
  }
  const std::string style = sasl::LowerCase(StoreText(settings, store_key::kPathStyle));
  if (!style.empty() && style != "true" && style != "false") {
    return InvalidSetting("s3.path.style.access.enabled must be true or false");
  }
  if (!style.empty()) store.path_style = style == "true";
  store.access_key_id = StoreText(settings, store_key::kAccessKeyId);
  store.secret_key = StoreText(settings, store_key::kSecretKey);
  if (store.access_key_id.empty() != store.secret_key.empty()) {
    return InvalidSetting("aws.access.key.id and aws.secret.access.key must be set together");
  }
  store.truststore_location = StoreText(settings, store_key::kTrustStore);
  const std::string password = StoreText(settings, store_key::kTrustStorePassword);
  if (!password.empty()) store.truststore_password = password;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StoreSettings> ParseStoreSettings(const StoreTexts& settings) {
  StoreSettings store;
  ASSIGN_OR_RETURN(store.prefix, ParseKeyPrefix(StoreText(settings, store_key::kPrefix)));
  RETURN_IF_ERROR(ReadPositive(settings, store_key::kPutRate, store.put_bytes_per_second));
  RETURN_IF_ERROR(ReadPositive(settings, store_key::kGetRate, store.get_bytes_per_second));
  int64_t timeout_ms = 0;
  RETURN_IF_ERROR(ReadPositive(settings, store_key::kTimeoutMs, timeout_ms));
  if (timeout_ms > 0) store.timeout = Millis(std::min<int64_t>(timeout_ms, INT32_MAX));
  ASSIGN_OR_RETURN(const bool is_s3, SelectsS3(settings));
  if (is_s3) {
    RETURN_IF_ERROR(ReadS3Settings(settings, store));
    return store;
  }
  store.root = StoreText(settings, store_key::kRoot);
  store.creates_root = store.root.empty();
  if (store.creates_root) store.root = StoreText(settings, store_key::kCreatedRoot);
  if (store.root.empty()) return InvalidSetting("the store's root directory is not set");
  return store;
}

bool NamesStore(const StoreTexts& settings) {
  using namespace store_key;
  return std::ranges::any_of(std::array{kBackend, kBucket, kRoot, kCreatedRoot},
                             [&](const char* name) { return !StoreText(settings, name).empty(); });
}

absl::StatusOr<StoreTexts> StoreSettingsOfUrl(std::string_view url) {
  if (sasl::SkipPrefix(url, "s3://")) {
    const std::string_view bucket = url.substr(0, url.find('/'));
    if (!IsPlainName(bucket)) return InvalidSetting("the URL must be s3://BUCKET/PREFIX");
    return StoreTexts{{store_key::kBucket, std::string(bucket)},
                      {store_key::kPrefix, std::string(url.substr(bucket.size()))}};
  }
  if (!sasl::SkipPrefix(url, "file://") && url.contains("://")) {
    return InvalidSetting("an object store must be s3://BUCKET/PREFIX or a directory");
  }
  return StoreTexts{{store_key::kRoot, std::string(url)}};
}

bool IsStoreVariable(std::string_view name) { return name.starts_with("AWS_") || name == "HOME"; }

std::string StoreText(const StoreTexts& texts, const std::string& name) {
  const auto found = texts.find(name);
  return found == texts.end() ? "" : found->second;
}

absl::StatusOr<sasl::Url> ParseStoreEndpoint(std::string_view text, std::string_view source) {
  absl::StatusOr<sasl::Url> url = sasl::ParseUrl(text);
  if (url.ok() && url->scheme != sasl::Url::Scheme::kFile && !url->target.contains('?')) {
    return url;
  }
  return InvalidSetting(
      fmt::format("{} must be a URL such as https://HOST:PORT, without a user or a query", source));
}

bool IsPlainName(std::string_view name) {
  return !name.empty() && name.front() != '.' && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.' ||
           c == '=';
  });
}

bool IsValidObjectKey(std::string_view key) {
  return !key.empty() && std::ranges::all_of(sasl::SplitAt(key, '/'), IsPlainName);
}

}  // namespace garam::storage
