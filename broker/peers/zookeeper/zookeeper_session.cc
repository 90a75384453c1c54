#include "broker/peers/zookeeper/zookeeper_session.h"

#define THREADED  // Declares the blocking calls.
#include <zookeeper/zookeeper.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/notification.h"

namespace garam {
namespace {

// A server accepts timeouts of 2 to 20 ticks, and a tick is usually 2 or 3 s.
constexpr int kSessionTimeoutMs = 6000;
constexpr absl::Duration kConnectTimeout = absl::Seconds(2);
constexpr int kDataBytesMax = 512;

absl::Status StatusOfCall(int code, const std::string& path) {
  if (code == ZOK) return absl::OkStatus();
  const std::string message = absl::StrCat(path, ": ", zerror(code));
  if (code == ZNONODE) return absl::NotFoundError(message);
  return code == ZNODEEXISTS ? absl::AlreadyExistsError(message) : absl::UnavailableError(message);
}

// Runs on the client's own thread.
void OnSessionEvent(zhandle_t* /*handle*/, int /*type*/, int state, const char* /*path*/,
                    void* context) {
  auto* const connected = static_cast<absl::Notification*>(context);
  if (state == ZOO_CONNECTED_STATE && !connected->HasBeenNotified()) connected->Notify();
}

}  // namespace

struct ZooKeeperSession::Handle {
  absl::Notification connected;
  zhandle_t* client = nullptr;
};

ZooKeeperSession::ZooKeeperSession() : handle_(std::make_unique<Handle>()) {}

ZooKeeperSession::~ZooKeeperSession() {
  if (handle_->client != nullptr) zookeeper_close(handle_->client);
}

absl::StatusOr<std::unique_ptr<ZooKeeperSession>> ZooKeeperSession::Open(
    const std::vector<HostPort>& servers) {
  zoo_set_debug_level(ZooLogLevel{});  // Otherwise it logs every refused connection.
  // The client takes IPv6 addresses without brackets.
  const std::string hosts = absl::StrJoin(servers, ",", [](std::string* out, const HostPort& one) {
    absl::StrAppend(out, one.host, ":", one.port);
  });
  std::unique_ptr<ZooKeeperSession> session(new ZooKeeperSession());
  Handle& handle = *session->handle_;
  handle.client = zookeeper_init(hosts.c_str(), OnSessionEvent, kSessionTimeoutMs, nullptr,
                                 &handle.connected, 0);
  if (handle.client == nullptr) return absl::NotFoundError(absl::StrCat("unknown host in ", hosts));
  if (!handle.connected.WaitForNotificationWithTimeout(kConnectTimeout)) {
    return absl::UnavailableError(absl::StrCat("no connection to ", hosts));
  }
  return session;
}

absl::Status ZooKeeperSession::Create(const std::string& path, const std::string& data,
                                      CreateMode create_mode) {
  const int mode = create_mode == CreateMode::kEphemeral ? ZOO_EPHEMERAL : 0;
  return StatusOfCall(
      zoo_create(handle_->client, path.c_str(), data.data(), static_cast<int>(data.size()),
                 &ZOO_OPEN_ACL_UNSAFE, mode, nullptr, 0),
      path);
}

absl::Status ZooKeeperSession::Set(const std::string& path, const std::string& data) {
  constexpr int kAnyVersion = -1;
  return StatusOfCall(zoo_set(handle_->client, path.c_str(), data.data(),
                              static_cast<int>(data.size()), kAnyVersion),
                      path);
}

absl::StatusOr<ZooKeeperSession::Znode> ZooKeeperSession::Get(const std::string& path) {
  std::string data(kDataBytesMax, '\0');
  int size = kDataBytesMax;
  Stat stat{};
  const int code = zoo_get(handle_->client, path.c_str(), 0, data.data(), &size, &stat);
  if (code != ZOK) return StatusOfCall(code, path);
  data.resize(static_cast<size_t>(std::max(size, 0)));
  return Znode{std::move(data), stat.czxid};
}

absl::StatusOr<std::vector<std::string>> ZooKeeperSession::Children(const std::string& path) {
  String_vector children{};
  const int code = zoo_get_children(handle_->client, path.c_str(), 0, &children);
  if (code != ZOK) return StatusOfCall(code, path);
  std::vector<std::string> names(children.data, children.data + children.count);
  deallocate_String_vector(&children);
  return names;
}

}  // namespace garam
