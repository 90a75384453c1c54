// The settings of an object store, as text and parsed.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig. A message contains no value, because it may be secret.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "security/sasl/url.h"

namespace garam::storage {

// Settings or environment variables, by name. An empty value counts as unset.
using StoreTexts = std::map<std::string, std::string>;

// The names of the settings.
namespace store_key {
inline constexpr char kBackend[] = "backend.class";
inline constexpr char kRoot[] = "root";        // A directory that must exist.
inline constexpr char kCreatedRoot[] = "dir";  // A directory that is created if it is missing.
inline constexpr char kBucket[] = "s3.bucket.name";
inline constexpr char kRegion[] = "s3.region";
inline constexpr char kEndpoint[] = "s3.endpoint.url";
inline constexpr char kPathStyle[] = "s3.path.style.access.enabled";
inline constexpr char kAccessKeyId[] = "aws.access.key.id";
inline constexpr char kSecretKey[] = "aws.secret.access.key";
inline constexpr char kPrefix[] = "key.prefix";
inline constexpr char kTrustStore[] = "ssl.truststore.location";
inline constexpr char kTrustStorePassword[] = "ssl.truststore.password";
inline constexpr char kTimeoutMs[] = "request.timeout.ms";
inline constexpr char kPutRate[] = "copy.max.bytes.per.second";
inline constexpr char kGetRate[] = "fetch.max.bytes.per.second";
}  // namespace store_key

struct StoreSettings {
  std::string prefix{};  // Empty, or it ends with a slash.
  int64_t put_bytes_per_second = INT64_MAX;
  int64_t get_bytes_per_second = INT64_MAX;

  // Exactly one of `root` and `bucket` is set.
  std::string root{};
  bool creates_root = false;

  std::string bucket{};
  std::string region{};
  std::optional<sasl::Url> endpoint{};
  std::optional<bool> path_style{};
  std::string access_key_id{};
  std::string secret_key{};
  std::string truststore_location{};
  std::optional<std::string> truststore_password{};
  Duration timeout = std::chrono::seconds(30);  // For each wait for the server.
};

absl::StatusOr<StoreSettings> ParseStoreSettings(const StoreTexts& settings);

// Whether the settings select a kind of store, be it valid or not.
bool NamesStore(const StoreTexts& settings);

// The settings for `s3://BUCKET/PREFIX`, `file://PATH` or the path of an existing directory.
absl::StatusOr<StoreTexts> StoreSettingsOfUrl(std::string_view url);

// Whether a store reads this environment variable.
bool IsStoreVariable(std::string_view name);

// The value, or an empty string.
std::string StoreText(const StoreTexts& texts, const std::string& name);

// `source` names the setting or variable in a message.
absl::StatusOr<sasl::Url> ParseStoreEndpoint(std::string_view text, std::string_view source);

// Whether `name` has only ASCII letters, digits and `-_.=`, and does not begin with a dot.
bool IsPlainName(std::string_view name);
// Whether `key` consists of plain names with single slashes between them.
bool IsValidObjectKey(std::string_view key);

}  // namespace garam::storage
