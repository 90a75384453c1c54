// Decides where an S3 store sends its requests, and with which credentials. A setting overrides an
// environment variable, which overrides the profile. Instance metadata is never a source.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig, without a secret.
#pragma once

#include <string>
#include <variant>

#include "absl/status/statusor.h"
#include "security/sasl/url.h"
#include "security/tls/settings.h"
#include "storage/stores/signature.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// The keys are in the shared files, where a tool may replace them.
struct ProfileKeys {};

struct WebIdentity {
  std::string role_arn{};
  std::string token_file{};
  std::string session_name{};
  sasl::Url sts{};
};

struct S3Plan {
  sasl::Url bucket_url{};  // Its target ends with a slash, and a key follows it.
  std::string region{};
  tls::Settings tls{};
  std::variant<AwsKeys, ProfileKeys, WebIdentity> credentials{};
};

absl::StatusOr<S3Plan> PlanS3(const StoreSettings& settings, const StoreTexts& environment,
                              const StoreTexts& profile);

absl::StatusOr<AwsKeys> KeysOfProfile(const StoreTexts& profile);

}  // namespace garam::storage
