#include "storage/stores/s3_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "common/status.h"
#include "security/sasl/text.h"

namespace garam::storage {
namespace {

bool IsHostLabel(std::string_view text) {
  constexpr size_t kLabelBytesMax = 63;
  return !text.empty() && text.size() <= kLabelBytesMax &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

bool IsAddressLiteral(std::string_view host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == std::string_view::npos;
}

class S3Planner {
 public:
  S3Planner(const StoreSettings& settings, const StoreTexts& environment, const StoreTexts& profile)
      : settings_(settings),
        environment_(environment),
        profile_(profile),
        region_(settings.region.empty() ? First({"AWS_REGION", "AWS_DEFAULT_REGION", "region"})
                                        : settings.region) {}

  absl::StatusOr<S3Plan> Plan() const {
    if (!region_.empty() && !IsPlainName(region_)) {
      return sasl::InvalidSetting("the region must be a name such as us-east-1");
    }
    // Servers without regions expect this one.
    S3Plan plan{.region = region_.empty() ? "us-east-1" : region_};
    ASSIGN_OR_RETURN(plan.bucket_url, BucketUrl());
    plan.tls.truststore_location = settings_.truststore_location.empty()
                                       ? First({"AWS_CA_BUNDLE", "ca_bundle"})
                                       : settings_.truststore_location;
    plan.tls.truststore_password = settings_.truststore_password;
    ASSIGN_OR_RETURN(plan.credentials, Credentials());
    return plan;
  }

 private:
  // A name in upper case is that of a variable; any other is an entry of the profile.
  std::string Value(const std::string& name) const {
    return StoreText(name.starts_with("AWS_") ? environment_ : profile_, name);
  }

  std::string First(std::initializer_list<std::string> names) const {
    for (const std::string& name : names) {
      if (std::string value = Value(name); !value.empty()) return value;
    }
    return "";
  }

  // `service` is "s3" or "sts". Nothing if no endpoint is configured.
  absl::StatusOr<std::optional<sasl::Url>> OwnEndpoint(const std::string& service) const {
    for (const std::string& name :
         {"AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service), std::string("AWS_ENDPOINT_URL"),
          service + ".endpoint_url", std::string("endpoint_url")}) {
      if (Value(name).empty()) continue;
      ASSIGN_OR_RETURN(sasl::Url url, ParseStoreEndpoint(Value(name), name));
      return std::optional(std::move(url));
    }
    return std::optional<sasl::Url>();
  }

  absl::StatusOr<sasl::Url> AmazonEndpoint(const std::string& service) const {
    const std::string variable = "AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service);
    if (!IsHostLabel(region_)) {
      return sasl::InvalidSetting(
          fmt::format("set a region of AWS (s3.region or AWS_REGION) or an endpoint ({}{})",
                      service == "s3" ? "s3.endpoint.url or " : "", variable));
    }
    if (sasl::LowerCase(First({"AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"})) == "true") {
      return sasl::InvalidSetting("a FIPS endpoint is requested: set its URL in " + variable);
    }
    return sasl::ParseUrl(fmt::format("https://{}.{}.amazonaws.com{}", service, region_,
                                      region_.starts_with("cn-") ? ".cn" : ""));
  }

  absl::StatusOr<sasl::Url> BucketUrl() const {
    std::optional<sasl::Url> url = settings_.endpoint;
    if (!url) {
      ASSIGN_OR_RETURN(url, OwnEndpoint("s3"));
    }
    // Amazon's certificates do not cover a bucket with dots, and other servers often lack the
    // names.
    const bool path_style =
        settings_.path_style.value_or(url.has_value() || !IsHostLabel(settings_.bucket));
    if (!url) {
      ASSIGN_OR_RETURN(url, AmazonEndpoint("s3"));
    }
    if (!url->target.ends_with('/')) url->target += '/';
    if (path_style || IsAddressLiteral(url->host)) {
      url->target += UriEncoded(settings_.bucket) + '/';
    } else {
      url->host.insert(0, settings_.bucket + '.');
      url->authority.insert(0, settings_.bucket + '.');
    }
    return *std::move(url);
  }

  absl::StatusOr<decltype(S3Plan::credentials)> Credentials() const {
    if (!settings_.access_key_id.empty()) {
      return AwsKeys{settings_.access_key_id, settings_.secret_key};
    }
    // A variable that is made from a file often ends with a line break.
    const auto trimmed = [this](const char* name) {
      return std::string(sasl::Trimmed(Value(name)));
    };
    AwsKeys keys{trimmed("AWS_ACCESS_KEY_ID"), trimmed("AWS_SECRET_ACCESS_KEY"),
                 trimmed("AWS_SESSION_TOKEN")};
    if (keys.id.empty() != keys.secret.empty()) {
      return sasl::InvalidSetting(
          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
    }
    if (!keys.id.empty()) return keys;
    if (!Value("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
      return Identity("AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_SESSION_NAME");
    }
    if (!Value("web_identity_token_file").empty()) {
      return Identity("role_arn", "web_identity_token_file", "role_session_name");
    }
    RETURN_IF_ERROR(KeysOfProfile(profile_).status());
    return ProfileKeys{};
  }

  // A token that is meant for another server must not be sent to Amazon.
  absl::Status CheckAmazonStore() const {
    ASSIGN_OR_RETURN(const sasl::Url bucket, BucketUrl());
    if (bucket.host.ends_with(".amazonaws.com") || bucket.host.ends_with(".amazonaws.com.cn")) {
      return absl::OkStatus();
    }
    return sasl::InvalidSetting(
        "a web identity for another server than Amazon S3 needs AWS_ENDPOINT_URL_STS");
  }

  absl::StatusOr<WebIdentity> Identity(const char* role, const char* file,
                                       const char* session) const {
    if (Value(role).empty()) return sasl::InvalidSetting(fmt::format("{} needs {}", file, role));
    ASSIGN_OR_RETURN(std::optional<sasl::Url> sts, OwnEndpoint("sts"));
    if (!sts) {
      RETURN_IF_ERROR(CheckAmazonStore());
      ASSIGN_OR_RETURN(sts, AmazonEndpoint("sts"));
    }
    return WebIdentity{Value(role), Value(file), Value(session).empty() ? "garam" : Value(session),
                       *std::move(sts)};
  }

  const StoreSettings& settings_;
  const StoreTexts& environment_;
  const StoreTexts& profile_;
  const std::string region_;  // May be empty.
};

}  // namespace

absl::StatusOr<S3Plan> PlanS3(const StoreSettings& settings, const StoreTexts& environment,
                              const StoreTexts& profile) {
  return S3Planner(settings, environment, profile).Plan();
}

absl::StatusOr<AwsKeys> KeysOfProfile(const StoreTexts& profile) {
  // The keys beside a role may have more rights than the role.
  if (!StoreText(profile, "role_arn").empty()) {
    return sasl::InvalidSetting(
        "the AWS profile has a role_arn, and Garam assumes a role only with a web identity token");
  }
  AwsKeys keys{StoreText(profile, "aws_access_key_id"), StoreText(profile, "aws_secret_access_key"),
               StoreText(profile, "aws_session_token")};
  if (!keys.id.empty() && !keys.secret.empty()) return keys;
  return sasl::InvalidSetting(
      "no credentials for S3 were found: set an access key (aws.access.key.id or "
      "AWS_ACCESS_KEY_ID), a web identity token or a profile with keys; Garam does not use the "
      "roles of instances or containers");
}

}  // namespace garam::storage
