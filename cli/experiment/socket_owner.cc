#include "cli/experiment/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <filesystem>
#include <vector>

#include "cli/experiment/owned_fd.h"
#include "common/text/numbers.h"

namespace garam::experiment {
namespace {

// A process may exit while its directory is read, so an error only ends the list.
std::vector<std::filesystem::path> ProcEntries(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    entries.push_back(at->path());
  }
  return entries;
}

}  // namespace

uint64_t SocketInode(const sockaddr_in& local, const sockaddr_in& remote) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;  // This also finds IPv6 sockets with mapped addresses.
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.id = {.idiag_sport = local.sin_port,
                     .idiag_dport = remote.sin_port,
                     .idiag_src = {local.sin_addr.s_addr},
                     .idiag_dst = {remote.sin_addr.s_addr},
                     .idiag_if = 0,
                     .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } response{};
  const OwnedFd kernel(socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (send(kernel.get(), &request, sizeof(request), 0) < 0 ||
      recv(kernel.get(), &response, sizeof(response), MSG_DONTWAIT) < 0) {
    return 0;
  }
  return response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY ? response.body.idiag_inode : 0;
}

std::set<uint64_t> SocketsOfGroup(pid_t group) {
  std::set<uint64_t> inodes;
  for (const std::filesystem::path& process : ProcEntries("/proc")) {
    pid_t pid = 0;
    if (!ParseNumber(process.filename().string(), pid) || getpgid(pid) != group) continue;
    for (const std::filesystem::path& fd : ProcEntries(process / "fd")) {
      struct stat file{};
      if (stat(fd.c_str(), &file) == 0 && S_ISSOCK(file.st_mode)) inodes.insert(file.st_ino);
    }
  }
  return inodes;
}

}  // namespace garam::experiment
