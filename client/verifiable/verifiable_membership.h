// The membership of kafka-verifiable-consumer in its group, with the classic protocol or the
// consumer protocol (KIP-848). The command has to print each assignment and each commit, so it
// takes part in the group itself.
//
// Threads: one. Errors: those of the client. Poll may be called again after a retriable error.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/requests/groups.h"

namespace garam::client {

class GroupMembership {
 public:
  using Partitions = std::set<int32_t>;

  struct Settings {
    std::string group{};
    std::string topic{};
    std::optional<std::string> instance_id{};
    bool may_create_topic = true;
    int32_t rebalance_timeout_ms = 0;
    bool uses_consumer_protocol = false;
    std::optional<std::string> remote_assignor{};  // Only the consumer protocol uses it.
    // Only the classic protocol uses these settings.
    std::vector<std::string_view> assignors{};
    int32_t session_timeout_ms = 0;
    int32_t heartbeat_interval_ms = 0;
  };
  // Called from Poll and Leave. During `revoked`, identity() is still valid for a commit, unless
  // the coordinator has removed the member.
  struct Events {
    std::function<void(const Partitions&)> assigned;
    std::function<void(const Partitions&)> revoked;
  };

  // `network` provides the clock, and must outlive the membership.
  static std::unique_ptr<GroupMembership> Make(Settings settings, Network& network, Events events);
  virtual ~GroupMembership() = default;

  // Sends a heartbeat if one is due, and takes part in a rebalance.
  virtual absl::Status Poll(Client& client) = 0;
  // A static member keeps its partitions in the group until its session expires.
  virtual absl::Status Leave(Client& client) = 0;
  virtual const MemberIdentity& identity() const = 0;
};

}  // namespace garam::client
