#include "broker/peers/zookeeper/zookeeper_roster.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/status.h"

namespace garam {
namespace {

using CreateMode = ZooKeeperSession::CreateMode;
using Znodes = std::map<std::string, ZooKeeperSession::Znode>;

constexpr char kBrokersPath[] = "/garam/brokers";
constexpr char kRunningPath[] = "/garam/running";
constexpr char kKafkaBrokersPath[] = "/brokers/ids";

// Returns the children by name. A missing parent has no children.
absl::StatusOr<Znodes> ReadChildren(ZooKeeperSession& session, const std::string& parent) {
  const absl::StatusOr<std::vector<std::string>> names = session.Children(parent);
  if (absl::IsNotFound(names.status())) return Znodes();
  RETURN_IF_ERROR(names.status());
  Znodes children;
  for (const std::string& name : *names) {
    absl::StatusOr<ZooKeeperSession::Znode> child = session.Get(absl::StrCat(parent, "/", name));
    if (absl::IsNotFound(child.status())) continue;
    ASSIGN_OR_RETURN(children[name], std::move(child));
  }
  return children;
}

// Znodes whose names are not in Garam's format are ignored.
absl::StatusOr<Roster> ReadRoster(ZooKeeperSession& session, const std::string& chroot) {
  Roster roster;
  ASSIGN_OR_RETURN(const Znodes brokers, ReadChildren(session, chroot + kBrokersPath));
  std::map<int64_t, ListedNode> by_age;
  for (const auto& [name, znode] : brokers) {
    int32_t node = 0;
    if (absl::SimpleAtoi(name, &node) && node >= 0)
      by_age[znode.created] = {NodeId(node), znode.data};
  }
  for (const auto& [created, listed] : by_age) roster.registered.push_back(listed);
  ASSIGN_OR_RETURN(const Znodes running, ReadChildren(session, chroot + kRunningPath));
  for (const auto& [name, znode] : running) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(name, '-');
    int32_t node = 0;
    uint64_t incarnation = 0;
    if (!absl::SimpleAtoi(parts.first, &node) || !absl::SimpleAtoi(parts.second, &incarnation))
      continue;
    roster.running.push_back({.node = NodeId(node),
                              .incarnation = Incarnation(incarnation),
                              .cluster_id = IsClusterId(znode.data) ? znode.data : ""});
  }
  // Errors are ignored here: an ACL on Kafka's znodes does not affect Garam's brokers.
  roster.kafka_brokers =
      session.Children(chroot + kKafkaBrokersPath).value_or(std::vector<std::string>()).size();
  return roster;
}

absl::Status Put(ZooKeeperSession& session, const std::string& path, const std::string& data,
                 CreateMode create_mode) {
  for (size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
    const std::string parent = path.substr(0, end);
    if (session.Get(parent).ok()) continue;
    const absl::Status created = session.Create(parent, "", CreateMode::kPersistent);
    if (!absl::IsAlreadyExists(created)) RETURN_IF_ERROR(created);
  }
  const absl::Status created = session.Create(path, data, create_mode);
  return absl::IsAlreadyExists(created) ? session.Set(path, data) : created;
}

}  // namespace

absl::StatusOr<Roster> RegisterAndRead(ZooKeeperSession& session, const std::string& chroot,
                                       const NodeIdentity& self) {
  ASSIGN_OR_RETURN(Roster roster, ReadRoster(session, chroot));
  // A second broker with the same id must not overwrite the address of the running one.
  const bool is_registered =
      std::ranges::contains(roster.registered, ListedNode{self.node, self.control_address}) ||
      roster.HasOtherProcessOf(self);
  const bool is_running = std::ranges::any_of(roster.running, [&](const NodeIdentity& running) {
    return running.incarnation == self.incarnation && running.cluster_id == self.cluster_id;
  });
  if (is_registered && is_running) return roster;
  if (!is_running) {
    const std::string path =
        absl::StrCat(chroot, kRunningPath, "/", self.node.value(), "-", self.incarnation.value());
    RETURN_IF_ERROR(Put(session, path, self.cluster_id, CreateMode::kEphemeral));
  }
  if (!is_registered) {
    RETURN_IF_ERROR(Put(session, absl::StrCat(chroot, kBrokersPath, "/", self.node.value()),
                        self.control_address, CreateMode::kPersistent));
  }
  return ReadRoster(session, chroot);
}

}  // namespace garam
