// Clients of all four group protocols that share a few group, member and instance ids. A client
// usually continues from its last response, and sometimes sends another client's id or a wrong
// epoch. Every request passes the checks that the gateway makes.
//
// Threads:   the test's thread.
// Ownership: the constructor's arguments outlive it; it outlives the completions of its requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/groups/group_coordinator.h"
#include "tests/unit/coordinator/fuzz/fuzz_host.h"
#include "tests/unit/coordinator/fuzz/share_leaders.h"
#include "tests/unit/coordinator/groups/fake_topics.h"

namespace garam {

class GroupClients {
 public:
  static constexpr int64_t kProducers = 2;  // Their ids are 0 and 1.

  GroupClients(FuzzHost& host, GroupCoordinator& coordinator, const GroupLimits& limits,
               FakeTopics& topics);

  // One request of one client, or a change of the cluster's topics.
  void Step();

 private:
  enum class Protocol { kClassic, kConsumer, kStreams, kShare };
  struct Client {
    std::string group{};
    Protocol protocol = Protocol::kClassic;
    MemberName name{};
    int32_t epoch = 0;  // Or generation. 0: the client joins next.
    bool must_sync = false;
    std::vector<std::string> peers{};  // Known to the leader of a classic group.
    TopicPartitions partitions{};
    TaskSet tasks{};
  };

  Protocol AnyProtocol();
  std::optional<std::string> AnyInstance();
  std::string AnyTopic() { return host_.Pick({"a", "a", "b", "internal"}); }
  int32_t AnyRebalanceTimeoutMs();
  StreamsTopology AnyTopology();
  void Disturb(Client& client);
  size_t Begin(const char* kind, const Client& client, int32_t epoch);

  void Join(Client& client);
  void Sync(Client& client);
  void ClassicHeartbeat(Client& client);
  void Leave(Client& client);
  int32_t NextEpoch(Client& client);
  void HeartbeatAsConsumer(Client& client);
  void HeartbeatAsStreams(Client& client);
  void HeartbeatAsShare(Client& client);
  void UseShareStates(const Client& client);
  void CommitOffsets(const Client& client);
  void Administer(const Client& client);
  void ChangeTopics();

  FuzzHost& host_;
  GroupCoordinator& coordinator_;
  const GroupLimits& limits_;
  FakeTopics& topics_;
  ShareLeaders share_leaders_{host_, coordinator_};
  std::vector<Protocol> protocols_;  // In use in this run.
  std::vector<Client> clients_;
  int64_t next_offset_ = 0;
};

}  // namespace garam
