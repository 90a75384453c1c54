// The ACLs and SCRAM users of an in-memory cluster, as a handler for FakeNetwork.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_access.h"
#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_client_quotas.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "security/acl.h"
#include "security/sasl/scram_keys.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::cli {

class FakeSecurity {
 public:
  using FakeNetwork = client::FakeNetwork;

  explicit FakeSecurity(FakeNetwork& network) {
    network.handler = [this](const FakeNetwork::Request& request) { return Respond(request); };
  }

  bool HasPassword(const std::string& user, sasl::Mechanism mechanism,
                   std::string_view password) const {
    if (!users.contains(user) || !users.at(user).contains(mechanism)) return false;
    const Credential& stored = users.at(user).at(mechanism);
    return stored.salted == sasl::SaltPassword(mechanism, password, stored.salt, stored.iterations);
  }

  struct Credential {
    int32_t iterations = 0;
    std::string salt{};
    std::string salted{};
  };
  std::set<Acl> acls;
  std::map<std::string, std::map<sasl::Mechanism, Credential>> users;
  // The error of DescribeAcls, CreateAcls and AlterUserScramCredentials.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  // Without it, the cluster rejects DescribeAccess as unsupported.
  std::optional<kafka::DescribeAccessResponse> access;

 private:
  FakeNetwork::Result Respond(const FakeNetwork::Request& request) {
    using kafka::ApiKey;
    if (request.api == ApiKey::kCreateAcls) return CreateAcls(request);
    if (request.api == ApiKey::kDescribeAcls) return DescribeAcls(request);
    if (request.api == ApiKey::kDeleteAcls) return DeleteAcls(request);
    if (request.api == ApiKey::kAlterUserScramCredentials) return AlterUsers(request);
    if (request.api == ApiKey::kDescribeUserScramCredentials) return DescribeUsers(request);
    if (request.api == ApiKey::kDescribeClientQuotas) {
      return FakeNetwork::Reply(request, kafka::DescribeClientQuotasResponse());
    }
    if (request.api == ApiKey::kDescribeAccess && access) {
      return FakeNetwork::Reply(request, *access);
    }
    return client::KafkaError(kafka::ErrorCode::kUnsupportedVersion);
  }

  template <class Fields>
  static AclFilter FilterIn(const Fields& fields) {
    const auto owned = [](const auto& text) {
      return text ? std::optional<std::string>(std::string(*text)) : std::nullopt;
    };
    return {static_cast<AclResourceType>(fields.resource_type_filter),
            static_cast<AclPatternType>(fields.pattern_type_filter),
            owned(fields.resource_name_filter),
            owned(fields.principal_filter),
            owned(fields.host_filter),
            static_cast<AclOperation>(fields.operation),
            static_cast<AclPermission>(fields.permission_type)};
  }

  template <class Resource, class Entry>
  static void Describe(const Acl& acl, Resource& resource, Entry& entry) {
    resource.resource_type = static_cast<int8_t>(acl.resource_type);
    resource.resource_name = acl.resource_name;
    resource.pattern_type = static_cast<int8_t>(acl.pattern_type);
    entry.principal = acl.principal;
    entry.host = acl.host;
    entry.operation = static_cast<int8_t>(acl.operation);
    entry.permission_type = static_cast<int8_t>(acl.permission);
  }

  FakeNetwork::Result CreateAcls(const FakeNetwork::Request& request) {
    const auto sent = request.As<kafka::CreateAclsRequest>();
    kafka::CreateAclsResponse response;
    for (const auto& each : sent.creations) {
      response.results.emplace_back().error_code = error;
      if (error != kafka::ErrorCode::kNone) continue;
      acls.insert(Acl{static_cast<AclResourceType>(each.resource_type),
                      static_cast<AclPatternType>(each.resource_pattern_type),
                      std::string(each.resource_name), std::string(each.principal),
                      std::string(each.host), static_cast<AclOperation>(each.operation),
                      static_cast<AclPermission>(each.permission_type)});
    }
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result DescribeAcls(const FakeNetwork::Request& request) const {
    const AclFilter filter = FilterIn(request.As<kafka::DescribeAclsRequest>());
    kafka::DescribeAclsResponse response;
    response.error_code = error;
    for (const Acl& acl : acls) {
      if (!garam::Matches(filter, acl)) continue;
      auto& resource = response.resources.emplace_back();
      Describe(acl, resource, resource.acls.emplace_back());
    }
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result DeleteAcls(const FakeNetwork::Request& request) {
    const auto sent = request.As<kafka::DeleteAclsRequest>();
    kafka::DeleteAclsResponse response;
    for (const auto& each : sent.filters) {
      auto& result = response.filter_results.emplace_back();
      std::erase_if(acls, [&](const Acl& acl) {
        if (!garam::Matches(FilterIn(each), acl)) return false;
        auto& match = result.matching_acls.emplace_back();
        Describe(acl, match, match);
        return true;
      });
    }
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result AlterUsers(const FakeNetwork::Request& request) {
    const auto sent = request.As<kafka::AlterUserScramCredentialsRequest>();
    kafka::AlterUserScramCredentialsResponse response;
    response.results.emplace_back().error_code = error;
    if (error != kafka::ErrorCode::kNone) return FakeNetwork::Reply(request, response);
    for (const auto& each : sent.upsertions) {
      users[std::string(each.name)][static_cast<sasl::Mechanism>(each.mechanism)] = {
          each.iterations, std::string(each.salt.view()), std::string(each.salted_password.view())};
    }
    for (const auto& each : sent.deletions) {
      const std::string name(each.name);
      if (users[name].erase(static_cast<sasl::Mechanism>(each.mechanism)) == 0) {
        response.results[0].error_code = kafka::ErrorCode::kResourceNotFound;
      }
      if (users[name].empty()) users.erase(name);
    }
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result DescribeUsers(const FakeNetwork::Request& request) const {
    const auto sent = request.As<kafka::DescribeUserScramCredentialsRequest>();
    const bool names_one = sent.users && !sent.users->empty();
    kafka::DescribeUserScramCredentialsResponse response;
    for (const auto& [name, credentials] : users) {
      if (names_one && sent.users->front().name != name) continue;
      auto& result = response.results.emplace_back();
      result.user = name;
      for (const auto& [mechanism, credential] : credentials) {
        result.credential_infos.push_back({static_cast<int8_t>(mechanism), credential.iterations});
      }
    }
    if (names_one && response.results.empty()) {
      response.results.emplace_back().error_code = kafka::ErrorCode::kResourceNotFound;
    }
    return FakeNetwork::Reply(request, response);
  }
};

}  // namespace garam::cli
