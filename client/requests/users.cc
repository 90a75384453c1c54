#include "client/requests/users.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "security/sasl/scram_keys.h"

namespace garam::client {
namespace {

absl::StatusOr<std::vector<User>> SendUserQuery(
    Client& client, const kafka::DescribeUserScramCredentialsRequest& request) {
  using Response = kafka::DescribeUserScramCredentialsResponse;
  const auto check = [&request](const Response& response) -> absl::Status {
    RETURN_IF_ERROR(ErrorOf(response));
    return FirstError(response.results, request.users ? request.users->size() : 0);
  };
  ASSIGN_OR_RETURN(const Response described, client.Send<Response>(Target::Any(), request, check));
  std::vector<User> users;
  for (const auto& result : described.results) {
    User user{result.user};
    for (const auto& credential : result.credential_infos) {
      const auto mechanism = static_cast<sasl::Mechanism>(credential.mechanism);
      if (sasl::IsScram(mechanism)) user.iterations[mechanism] = credential.iterations;
    }
    users.push_back(std::move(user));
  }
  std::ranges::sort(users, {}, &User::name);
  return users;
}

absl::Status SendUserChange(Client& client,
                            const kafka::AlterUserScramCredentialsRequest& request) {
  return client
      .Send<kafka::AlterUserScramCredentialsResponse>(
          Target::Any(), request, [](const auto& response) { return FirstError(response.results); })
      .status();
}

// Brokers check the same, but salting with a huge count would first take minutes.
absl::Status CheckPassword(const Password& password) {
  if (!sasl::IsScram(password.mechanism)) {
    return KafkaError(kafka::ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism");
  }
  if (password.text.empty()) {
    return KafkaError(kafka::ErrorCode::kUnacceptableCredential, "Password must not be empty");
  }
  if (password.iterations < sasl::kScramIterationsMin ||
      password.iterations > sasl::kScramIterationsMax) {
    return KafkaError(kafka::ErrorCode::kUnacceptableCredential,
                      fmt::format("Too {} iterations: use {} to {}",
                                  password.iterations < sasl::kScramIterationsMin ? "few" : "many",
                                  sasl::kScramIterationsMin, sasl::kScramIterationsMax));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<User>> DescribeUsers(Client& client) {
  // The list is empty and not null, because Kafka sends no response when it denies a null list.
  return SendUserQuery(client, {});
}

absl::StatusOr<User> DescribeUser(Client& client, const std::string& name) {
  kafka::DescribeUserScramCredentialsRequest request;
  request.users->push_back({name});
  ASSIGN_OR_RETURN(std::vector<User> users, SendUserQuery(client, request));
  return std::move(users.front());
}

absl::Status SetPasswords(Client& client, const std::string& name,
                          const std::vector<Password>& passwords) {
  for (const Password& password : passwords) RETURN_IF_ERROR(CheckPassword(password));
  for (const Password& password : passwords) {
    const std::string salt = sasl::NewScramSalt();
    kafka::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back(
        {.name = name,
         .mechanism = static_cast<int8_t>(password.mechanism),
         .iterations = password.iterations,
         .salt = Bytes::Copy(salt),
         .salted_password = Bytes::Take(
             sasl::SaltPassword(password.mechanism, password.text, salt, password.iterations))});
    RETURN_IF_ERROR(SendUserChange(client, request));
  }
  return absl::OkStatus();
}

absl::Status DeletePasswords(Client& client, const std::string& name,
                             const std::vector<sasl::Mechanism>& mechanisms) {
  for (const sasl::Mechanism mechanism : mechanisms) {
    kafka::AlterUserScramCredentialsRequest request;
    request.deletions.push_back({.name = name, .mechanism = static_cast<int8_t>(mechanism)});
    RETURN_IF_ERROR(SendUserChange(client, request));
  }
  return absl::OkStatus();
}

}  // namespace garam::client
