#include "storage/stores/s3_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text/text_file.h"
#include "security/http/client.h"
#include "security/http/digests.h"
#include "security/sasl/text.h"
#include "storage/stores/aws_profile.h"
#include "storage/stores/basic_store.h"
#include "storage/stores/credentials.h"
#include "storage/stores/s3_plan.h"
#include "storage/stores/s3_responses.h"

namespace garam::storage {
namespace {

constexpr size_t kIdleConnectionsMax = 40;
constexpr Duration kS3ConnectTimeout = std::chrono::seconds(10);
// A request may take twice the timeout, plus the time of its bytes at this rate.
constexpr int64_t kSlowestBytesPerSecond = 64 << 10;
constexpr int kS3RetriesMax = 3;
constexpr Duration kFirstS3Backoff = Millis(100);
constexpr size_t kErrorBytesMax = 64 << 10;
constexpr size_t kListingBytesMax = 4 << 20;
// In a bucket with versions, deleted keys can fill many pages that have no objects.
constexpr int kEmptyPagesMax = 1000;

bool UsesHttps(const sasl::Url& url) { return url.scheme == sasl::Url::Scheme::kHttps; }

class S3Store final : public BasicStore {
 public:
  // `tls` is null if no endpoint uses TLS.
  S3Store(const StoreSettings& settings, StoreTexts environment, S3Plan plan,
          std::shared_ptr<const tls::Context> tls)
      : BasicStore("s3://" + settings.bucket, settings),
        environment_(std::move(environment)),
        plan_(std::move(plan)),
        tls_(std::move(tls)),
        timeout_(settings.timeout),
        client_(OptionsFor(plan_.bucket_url, kIdleConnectionsMax)),
        credentials_([this] { return FetchKeys(); }, clock_) {}

 private:
  absl::Status Write(const std::string& key, Upload& upload) override;
  absl::StatusOr<Bytes> Read(const std::string& key, int64_t position, size_t size) override;
  absl::StatusOr<ObjectPage> ListKeys(const std::string& prefix, const std::string& after,
                                      size_t keys_max) override;
  absl::Status Remove(const std::string& key) override;

  http_client::Options OptionsFor(const sasl::Url& url, size_t idle_connections_max) const;
  absl::StatusOr<KeyLease> FetchKeys() const;
  std::string PathOf(const std::string& key) const {
    return plan_.bucket_url.target + UriEncoded(key, "/");
  }
  // Returns a response with a status below 300. `transfer` has only the body and the size limit.
  // The error is NoSuchObject if the server reports that the key is missing.
  absl::StatusOr<http_client::Response> Call(const S3Request& request,
                                             const http_client::Request& transfer);
  absl::StatusOr<http_client::Response> SendSigned(S3Request request, http_client::Request transfer,
                                                   const AwsKeys& keys);

  const SystemClock clock_{};
  const StoreTexts environment_;
  const S3Plan plan_;
  const std::shared_ptr<const tls::Context> tls_;
  const Duration timeout_;
  http_client::Client client_;
  CredentialCache credentials_;
};

http_client::Options S3Store::OptionsFor(const sasl::Url& url, size_t idle_connections_max) const {
  return {.host = url.host,
          .port = url.port,
          .authority = url.authority,
          .tls = UsesHttps(url) ? tls_ : nullptr,
          .connect_timeout = std::min(timeout_, kS3ConnectTimeout),
          .inactivity_timeout = timeout_,
          .cancellation = &cancellation(),
          .idle_connections_max = idle_connections_max};
}

absl::StatusOr<KeyLease> S3Store::FetchKeys() const {
  if (const auto* keys = std::get_if<AwsKeys>(&plan_.credentials)) return KeyLease{*keys};
  if (const auto* identity = std::get_if<WebIdentity>(&plan_.credentials)) {
    return AssumeWebIdentity(*identity, OptionsFor(identity->sts, 0));
  }
  ASSIGN_OR_RETURN(const StoreTexts profile, ReadAwsProfile(environment_));
  ASSIGN_OR_RETURN(AwsKeys keys, KeysOfProfile(profile));
  return KeyLease{std::move(keys)};
}

absl::StatusOr<http_client::Response> S3Store::SendSigned(S3Request request,
                                                          http_client::Request transfer,
                                                          const AwsKeys& keys) {
  request.headers["host"] = plan_.bucket_url.authority;
  SignS3Request(request, keys, plan_.region, clock_.WallMs());
  request.headers.erase("host");  // The client adds it.
  transfer.method = request.method;
  transfer.target = request.Target();
  transfer.headers.assign(request.headers.begin(), request.headers.end());
  const int64_t bytes =
      std::max(transfer.body_bytes, static_cast<int64_t>(transfer.response_bytes_max));
  transfer.timeout = 2 * timeout_ + BoundedMillis(bytes / kSlowestBytesPerSecond * 1000);
  absl::StatusOr<http_client::Response> response = client_.Send(transfer);
  if (response.ok()) return response;
  return StoreError(fmt::format("the request to {} failed: {}", plan_.bucket_url.authority,
                                std::string(response.status().message())));
}

absl::StatusOr<http_client::Response> S3Store::Call(const S3Request& request,
                                                    const http_client::Request& transfer) {
  for (int retries = 0;; ++retries) {
    ASSIGN_OR_RETURN(const AwsKeys keys, credentials_.Get());
    ASSIGN_OR_RETURN(http_client::Response response, SendSigned(request, transfer, keys));
    if (response.status >= 200 && response.status < 300) return response;
    if (response.status == 416) return ObjectEndsEarly();
    const std::string code = AwsErrorCode(response);
    const bool is_about_object = request.method != "PUT" && request.query.empty();
    if (is_about_object && response.status == 404 && code == "NoSuchKey") {
      return NoSuchObject("the object does not exist");
    }
    if (response.status == 403 || code == "ExpiredToken") credentials_.Distrust();
    if (retries == kS3RetriesMax || !IsTransientFailure(response))
      return AwsFailure(response, keys);
    RETURN_IF_ERROR(cancellation().SleepUntil(clock_.Mono() + kFirstS3Backoff * (1 << retries)));
  }
}

// The signature covers the MD5 digest, and the server checks the body against that.
absl::Status S3Store::Write(const std::string& key, Upload& upload) {
  ASSIGN_OR_RETURN(http_client::Md5 md5, http_client::Md5::Begin());
  RETURN_IF_ERROR(upload.Scan([&md5](std::string_view bytes) {
    md5.Add(bytes);
    return absl::OkStatus();
  }));
  const S3Request request{.method = "PUT",
                          .path = PathOf(key),
                          .headers = {{"content-md5", sasl::EncodeBase64(md5.Finish())},
                                      {"content-type", "application/octet-stream"},
                                      {"x-amz-content-sha256", "UNSIGNED-PAYLOAD"}}};
  const auto write_body = [&upload](const http_client::BodySink& sink) {
    return upload.Send(sink);
  };
  return Call(request, {.write_body = write_body,
                        .body_bytes = upload.size(),
                        .response_bytes_max = kErrorBytesMax})
      .status();
}

absl::StatusOr<Bytes> S3Store::Read(const std::string& key, int64_t position, size_t size) {
  const std::string range =
      fmt::format("{}-{}", position, position + static_cast<int64_t>(size) - 1);
  const S3Request request{.path = PathOf(key), .headers = {{"range", "bytes=" + range}}};
  ASSIGN_OR_RETURN(http_client::Response response,
                   Call(request, {.response_bytes_max = std::max(size, kErrorBytesMax)}));
  const std::string_view returned = response.Header("content-range");
  if (response.status == 206 && returned.starts_with(fmt::format("bytes {}-", position))) {
    if (response.body.size() < size) return ObjectEndsEarly();
    if (response.body.size() == size && returned.starts_with(fmt::format("bytes {}/", range))) {
      return std::move(response.body);
    }
  }
  return StoreError(
      fmt::format("the server has not returned the requested range (HTTP {})", response.status));
}

absl::StatusOr<ObjectPage> S3Store::ListKeys(const std::string& prefix, const std::string& after,
                                             size_t keys_max) {
  S3Request request{
      .path = plan_.bucket_url.target,
      .query = {{"list-type", "2"}, {"max-keys", std::to_string(keys_max)}, {"prefix", prefix}}};
  if (request.path.size() > 1) request.path.pop_back();
  if (!after.empty()) request.query["start-after"] = after;
  for (int pages = 0; pages < kEmptyPagesMax; ++pages) {
    ASSIGN_OR_RETURN(const http_client::Response response,
                     Call(request, {.response_bytes_max = kListingBytesMax}));
    ASSIGN_OR_RETURN(S3Listing listing, ParseS3Listing(response.body.view(), prefix, after));
    if (!listing.objects.empty() || !listing.is_truncated) {
      const bool has_more = listing.is_truncated || listing.objects.size() > keys_max;
      listing.objects.resize(std::min(listing.objects.size(), keys_max));
      return ObjectPage{std::move(listing.objects), has_more};
    }
    std::string& token = request.query["continuation-token"];
    if (listing.continuation_token.empty() || listing.continuation_token == token) break;
    token = std::move(listing.continuation_token);
  }
  return StoreError("the listing is truncated, and makes no progress");
}

absl::Status S3Store::Remove(const std::string& key) {
  const S3Request request{.method = "DELETE", .path = PathOf(key)};
  const absl::Status status = Call(request, {.response_bytes_max = kErrorBytesMax}).status();
  return absl::IsNotFound(status) && ErrcOf(status) == Errc::kStorage ? absl::OkStatus() : status;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenS3Store(const StoreSettings& settings,
                                                         const StoreTexts& environment) {
  ASSIGN_OR_RETURN(const StoreTexts profile, ReadAwsProfile(environment));
  ASSIGN_OR_RETURN(S3Plan plan, PlanS3(settings, environment, profile));
  const auto* const identity = std::get_if<WebIdentity>(&plan.credentials);
  std::shared_ptr<const tls::Context> context;
  if (UsesHttps(plan.bucket_url) || (identity != nullptr && UsesHttps(identity->sts))) {
    const auto source = tls::ContextSource::Open(tls::Role::kClient, plan.tls);
    if (!source.ok()) return ErrorAt("the trust store for S3: ", source.status());
    context = (*source)->current();
  }
  return std::make_unique<S3Store>(settings, environment, std::move(plan), std::move(context));
}

}  // namespace garam::storage
