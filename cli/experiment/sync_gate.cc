#include "cli/experiment/sync_gate.h"

#include <fmt/format.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <vector>

#include "common/status.h"

namespace garam::experiment {
namespace {

// The child's message to the parent: the filter's listener, or an errno.
struct ListenerMessage {
  ListenerMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof(control);
  }

  int error = ECHILD;
  iovec data{&error, sizeof(error)};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))]{};
  msghdr header{};
};

// Returns the listener, or -1 with errno set.
int InstallSyncFilter() {
  sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sync_file_range, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
  };
  const sock_fprog program{std::size(steps), steps};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0) return -1;
  return static_cast<int>(
      syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program));
}

// Lets a call proceed. Returns 0 or an errno, which is ENOENT if no such call is waiting.
int ContinueCall(int listener, uint64_t id) {
  seccomp_notif_resp response{};
  response.id = id;
  response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  return ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response) == 0 ? 0 : errno;
}

absl::Status SyncGateError(int error) {
  return MakeError(
      Errc::kUnknown,
      fmt::format(
          "cannot simulate a hung disk, which needs the seccomp notifications of Linux 5.5: {}",
          strerror(error)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<SyncGate>> SyncGate::Make() {
  std::unique_ptr<SyncGate> gate(new SyncGate());
  gate->wakeup_ = OwnedFd(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  int ends[2];
  if (!gate->wakeup_.is_open() || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    return SyncGateError(errno);
  }
  gate->parent_end_ = OwnedFd(ends[0]);
  gate->child_end_ = OwnedFd(ends[1]);
  return gate;
}

SyncGate::~SyncGate() {
  if (!thread_.joinable()) return;
  is_stopping_ = true;
  Release();
  thread_.join();
}

void SyncGate::InstallInChild() const {
  ListenerMessage message;
  const int listener = InstallSyncFilter();
  if (listener < 0) {
    message.error = errno;
    message.header.msg_controllen = 0;
  } else {
    cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(listener));
    memcpy(CMSG_DATA(rights), &listener, sizeof(listener));
  }
  sendmsg(child_end_.get(), &message.header, MSG_NOSIGNAL);
}

absl::Status SyncGate::Start() {
  child_end_ = OwnedFd();
  ListenerMessage message;
  if (recvmsg(parent_end_.get(), &message.header, MSG_CMSG_CLOEXEC) < 0)
    return SyncGateError(errno);
  const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  if (rights == nullptr) return SyncGateError(message.error);
  int listener = -1;
  memcpy(&listener, CMSG_DATA(rights), sizeof(listener));
  listener_ = OwnedFd(listener);
  // Linux 5.0 to 5.4 can hold a call, but cannot continue it.
  if (const int error = ContinueCall(listener, 0); error != ENOENT) return SyncGateError(error);
  thread_ = std::thread([this] { Serve(); });
  return absl::OkStatus();
}

void SyncGate::Release() {
  is_holding_ = false;
  eventfd_write(wakeup_.get(), 1);
}

void SyncGate::Serve() {
  std::vector<uint64_t> calls;  // About one for each of the child's threads, at most.
  while (!is_stopping_) {
    pollfd events[] = {{listener_.get(), POLLIN, 0}, {wakeup_.get(), POLLIN, 0}};
    if (poll(events, std::size(events), -1) < 0) continue;
    if ((events[0].revents & POLLHUP) != 0) return;  // The child has exited.
    if (eventfd_t count = 0; events[1].revents != 0) eventfd_read(wakeup_.get(), &count);
    seccomp_notif call{};
    if ((events[0].revents & POLLIN) != 0 &&
        ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
      calls.push_back(call.id);
    }
    if (!is_holding_) {
      for (const uint64_t id : calls) ContinueCall(listener_.get(), id);
      calls.clear();
    }
    held_ = calls.size();
  }
}

}  // namespace garam::experiment
