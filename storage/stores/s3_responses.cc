#include "storage/stores/s3_responses.h"

#include <fmt/format.h>

#include <utility>

#include "absl/strings/str_replace.h"
#include "common/text/numbers.h"
#include "security/sasl/text.h"
#include "storage/stores/xml.h"

namespace garam::storage {
namespace {

constexpr std::pair<std::string_view, std::string_view> kCausesByCode[] = {
    {"AccessDenied", "access is denied; check the rights of the credentials"},
    {"AuthorizationHeaderMalformed", "the region or the access key ID is wrong"},
    {"BadDigest", "the upload was damaged on its way"},
    {"ExpiredToken", "the credentials have expired"},
    {"ExpiredTokenException", "the web identity token has expired"},
    {"InvalidAccessKeyId", "the access key ID is unknown"},
    {"InvalidIdentityToken", "the web identity token is not valid"},
    {"InvalidObjectState", "the object has been moved to an archive storage class"},
    {"InvalidToken", "the session token is not valid"},
    {"NoSuchBucket", "the bucket does not exist"},
    {"NoSuchKey", "the object does not exist"},
    {"RequestTimeTooSkewed", "the clocks of this machine and the server differ too much"},
    {"SignatureDoesNotMatch", "the secret access key is wrong"},
    {"SlowDown", "the server is throttling requests"},
};

std::string_view CauseOfFailure(unsigned status, std::string_view code) {
  for (const auto& [known, cause] : kCausesByCode) {
    if (code == known) return cause;
  }
  if (status >= 500) return "the server has failed";
  if (status >= 400) return "the server has rejected the request";
  if (status >= 300) return "the server redirects the request, so the region or endpoint is wrong";
  return "the response is not that of an S3 server";
}

std::string ServerExcerpt(std::string text, const AwsKeys& hidden) {
  for (const std::string* secret : {&hidden.session_token, &hidden.secret, &hidden.id}) {
    if (!secret->empty()) absl::StrReplaceAll({{*secret, "[hidden]"}}, &text);
  }
  return sasl::Excerpt(text);
}

}  // namespace

std::string AwsErrorCode(const http_client::Response& response) {
  return response.status < 300 ? "" : XmlText(response.body.view(), "Code");
}

bool IsTransientFailure(const http_client::Response& response) {
  const unsigned status = response.status;
  return status == 429 || status == 500 || (status >= 502 && status <= 504) ||
         AwsErrorCode(response) == "RequestTimeout";
}

absl::Status AwsFailure(const http_client::Response& response, const AwsKeys& hidden) {
  const std::string code = AwsErrorCode(response);
  std::string text =
      fmt::format("{} (HTTP {}", CauseOfFailure(response.status, code), response.status);
  if (!code.empty()) {
    const std::string message = XmlText(response.body.view(), "Message");
    text += ", " + ServerExcerpt(message.empty() ? code : code + ": " + message, hidden);
  }
  std::string region(response.Header("x-amz-bucket-region"));
  if (region.empty() && !code.empty()) region = XmlText(response.body.view(), "Region");
  if (!region.empty()) text += ", the bucket's region is " + ServerExcerpt(region, hidden);
  return StoreError(text + ")");
}

absl::StatusOr<S3Listing> ParseS3Listing(std::string_view body, const std::string& prefix,
                                         const std::string& after) {
  S3Listing listing;
  std::string truncated;
  ObjectInfo object{"", -1};
  std::string_view problem;
  const bool is_xml = VisitXml(body, [&](std::string_view path, const std::string& text) {
    if (!sasl::SkipPrefix(path, "ListBucketResult/")) return;
    if (path == "IsTruncated") truncated = text;
    if (path == "NextContinuationToken") listing.continuation_token = text;
    if (path == "Contents/Key") object.key = text;
    if (path == "Contents/Size" && !ParseNumber(text, object.size)) object.size = -1;
    if (path != "Contents") return;
    ObjectInfo complete = std::exchange(object, {"", -1});
    if (complete.key.ends_with('/')) return;
    if (complete.key.empty() || complete.size < 0) {
      problem = "an object lacks its key or its size";
    } else if (!complete.key.starts_with(prefix)) {
      problem = "a key lacks the requested prefix";
    } else if (complete.key <= (listing.objects.empty() ? after : listing.objects.back().key)) {
      problem = "the keys do not ascend from the requested one";
    } else {
      listing.objects.push_back(std::move(complete));
    }
  });
  if (truncated != "true" && truncated != "false") problem = "it is not a ListBucketResult";
  if (!is_xml) problem = "it is not valid XML";
  if (!problem.empty()) return StoreError(fmt::format("the listing is invalid: {}", problem));
  listing.is_truncated = truncated == "true";
  return listing;
}

}  // namespace garam::storage
