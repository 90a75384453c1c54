// The security of an HTTP listener under test. It is open until the test changes it.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "broker/http/http_security.h"
#include "common/testing/fake_executor.h"
#include "coordinator/metadata/controller/acl_changes.h"
#include "coordinator/metadata/controller/scram_users.h"
#include "security/sasl/scram_users.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {

class HttpTestSecurity {
 public:
  HttpTestSecurity() {
    listener.name = kHttpListenerName;
    const BrokerImage broker = NewBroker(1);
    FormationProposal proposal{.cluster_id = "cluster-a", .voters = {}};
    proposal.voters.push_back({.node = broker.node,
                               .incarnation = broker.incarnation,
                               .control_address = broker.control_address});
    Apply(FormClusterCommand(proposal));
    Apply(PlanRegisterBroker(*image(), {}, "cluster-a", broker));
  }

  HttpSecurity Get() {
    return {settings, listener, pool, audit, clock, [this] { return image(); }};
  }

  void Allow(const std::string& user, AclOperation operation) {
    Apply(CreateAclsCommand({Acl{.resource_type = AclResourceType::kCluster,
                                 .resource_name = std::string(kAclClusterName),
                                 .principal = "User:" + user,
                                 .operation = operation}}));
  }

  void SetScramPassword(const std::string& user, const std::string& password) {
    constexpr sasl::Mechanism kMechanism = sasl::Mechanism::kScramSha256;
    ScramChange change{.user = user};
    change.upsertions[kMechanism] = sasl::MakeScramUser(user, kMechanism, password).credential;
    Apply(PlanScramChange(*image(), change));
  }

  // PLAIN has the user alice with the password "secret". OAUTHBEARER accepts unsigned tokens.
  void UseSasl(std::vector<sasl::Mechanism> mechanisms) {
    sasl::ServerSettings server{.listener = kHttpListenerName, .mechanisms = std::move(mechanisms)};
    server.plain_users["alice"] = "secret";
    server.oauth.unsecured_validator_named = true;
    const auto find = [this](sasl::Mechanism mechanism, std::string_view user) {
      return image()->FindScramCredential(mechanism, user);
    };
    std::vector<std::string> warnings;
    listener.sasl = sasl::Authenticator::Open(std::move(server), find, warnings).value();
  }

  SecuritySettings settings;
  ListenerSecurity listener;
  FakeClock clock;
  FakeBlockingPool pool;
  AuditLog audit{clock};

 private:
  std::shared_ptr<const MetadataImage> image() const {
    const std::lock_guard lock(mutex_);
    return image_;
  }

  void Apply(const absl::StatusOr<std::string>& command) {
    const std::lock_guard lock(mutex_);
    const auto applied = image_->ApplyBytes(image_->applied_index() + 1, command.value());
    EXPECT_TRUE(applied.value().outcome.ok()) << applied->outcome;
    image_ = applied->image;
  }

  mutable std::mutex mutex_;
  std::shared_ptr<const MetadataImage> image_ = MetadataImage::Empty();
};

}  // namespace garam
