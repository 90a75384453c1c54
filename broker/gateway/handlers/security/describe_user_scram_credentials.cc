// DescribeUserScramCredentials: the mechanisms and iterations of SCRAM users, never their keys.
#include "proto/kafka/describe_user_scram_credentials.h"

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::DescribeUserScramCredentialsRequest;
using kafka::DescribeUserScramCredentialsResponse;
using DescribedScramUser = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

DescribedScramUser DescribeScramUser(const MetadataImage& image, std::string_view name,
                                     bool repeated) {
  DescribedScramUser result;
  result.user = name;
  const auto* const user = image.scram_users().Find(name);
  if (repeated) {
    result.error_code = kafka::ErrorCode::kDuplicateResource;
    result.error_message = absl::StrCat(
        "Cannot describe SCRAM credentials for the same user twice in a single request: ",
        result.user);
  } else if (user == nullptr || (*user)->credentials.empty()) {
    result.error_code = kafka::ErrorCode::kResourceNotFound;
    result.error_message =
        absl::StrCat("Attempt to describe a user credential that does not exist: ", result.user);
  } else {
    for (const auto& [mechanism, credential] : (*user)->credentials) {
      auto& info = result.credential_infos.emplace_back();
      info.mechanism = static_cast<int8_t>(mechanism);
      info.iterations = credential.iterations;
    }
  }
  return result;
}

// A request that names no user describes all of them.
DescribeUserScramCredentialsResponse DescribeScramUsers(
    const MetadataImage& image, const DescribeUserScramCredentialsRequest& message) {
  std::map<std::string_view, size_t> mentions;
  if (message.users && !message.users->empty()) {
    for (const auto& user : *message.users) ++mentions[user.name];
  } else {
    image.scram_users().ForEach(
        [&mentions](const std::string& name, const std::shared_ptr<const ScramUserImage>& user) {
          if (!user->credentials.empty()) mentions[name] = 1;
        });
  }
  DescribeUserScramCredentialsResponse response;
  for (const auto& [name, count] : mentions) {
    response.results.push_back(DescribeScramUser(image, name, /*repeated=*/count > 1));
  }
  return response;
}

void RefuseDescribeScramUsers(Request& request, const DescribeUserScramCredentialsRequest& message,
                              const absl::Status& status) {
  DescribeUserScramCredentialsResponse response;
  SetSecurityResult(response, status);
  if (message.users && message.users->size() <= kSecurityItemsMax) {
    for (const auto& user : *message.users) response.results.emplace_back().user = user.name;
  }
  FailSecurityResults(response.results, status);
  request.Answer(response);
}

}  // namespace

void HandleDescribeUserScramCredentials(RequestPtr request) {
  auto decoded = request->Decode<DescribeUserScramCredentialsRequest>();
  if (!decoded.has_value()) return;
  const size_t named = decoded->users ? decoded->users->size() : 0;
  const absl::Status admitted = AdmitSecurityRequest(*request, AclOperation::kDescribe, named);
  if (!admitted.ok()) return RefuseDescribeScramUsers(*request, *decoded, admitted);
  const std::shared_ptr<const MetadataImage> image = request->broker().image();
  const size_t users = named > 0 ? named : image->scram_users().size();
  // An error repeats the name, and the encoding has a copy of both.
  const size_t bytes =
      users * (sizeof(DescribedScramUser) + 2 * kScramNameBytesMax) + 4 * request->size_bytes();
  WithResponseMemory(request, bytes, [request, image, message = *std::move(decoded)] {
    OnHeavyPool(
        request, [image, message] { return DescribeScramUsers(*image, message); },
        [request](const DescribeUserScramCredentialsResponse& response) {
          request->Answer(response);
        });
  });
}

}  // namespace garam
