#include "cli/experiment/peer_proxy.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "cli/experiment/socket_owner.h"
#include "common/status.h"

namespace garam::experiment {
namespace {

// Each takes two descriptors, of which a process usually has 1,024.
constexpr size_t kProxyLinksMax = 384;
constexpr size_t kProxyBufferBytes = 64 << 10;

// Accepted connections inherit the options.
OwnedFd ProxySocket() {
  OwnedFd made(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  setsockopt(made.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  setsockopt(made.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return made;
}

absl::Status ProxyError(std::string_view reason) {
  return MakeError(Errc::kUnknown, fmt::format("cannot simulate a network cut: {}", reason));
}

}  // namespace

sockaddr_in SocketAddress(const char* host, int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = inet_addr(host);
  return address;
}

absl::StatusOr<std::unique_ptr<PeerProxy>> PeerProxy::Start(const std::map<int, int32_t>& brokers) {
  std::unique_ptr<PeerProxy> proxy(new PeerProxy());
  proxy->wakeup_ = OwnedFd(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!proxy->wakeup_.is_open()) return ProxyError(strerror(errno));
  for (const auto& [port, broker] : brokers) {
    OwnedFd listener = ProxySocket();
    const sockaddr_in address = SocketAddress(kFrontHost, port);
    if (bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
        listen(listener.get(), SOMAXCONN) != 0) {
      return ProxyError(fmt::format("port {}: {}", port, strerror(errno)));
    }
    if (!SocketsOfGroup(getpgrp()).contains(SocketInode(address, {}))) {
      return ProxyError("this system does not report the owners of sockets (sock_diag and /proc)");
    }
    proxy->ports_.push_back({port, broker, std::move(listener)});
  }
  proxy->thread_ = std::thread(&PeerProxy::Serve, proxy.get());
  return proxy;
}

PeerProxy::~PeerProxy() {
  if (!thread_.joinable()) return;
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  eventfd_write(wakeup_.get(), 1);
  thread_.join();
}

void PeerProxy::Cut(int32_t broker, pid_t group) {
  const MutexLock lock(mutex_);
  cut_broker_ = broker;
  cut_group_ = group;
  MarkCutLinks(0);
}

void PeerProxy::Restore() {
  const MutexLock lock(mutex_);
  cut_broker_ = -1;
  for (Link& link : links_) link.is_cut = false;
  eventfd_write(wakeup_.get(), 1);
}

void PeerProxy::MarkCutLinks(size_t first) {
  const std::set<uint64_t> sockets = SocketsOfGroup(cut_group_);
  for (size_t i = first; i < links_.size(); ++i) {
    Link& link = links_[i];
    // A socket that is already closed may have been the broker's.
    const uint64_t inode = SocketInode(link.caller, SocketAddress(kFrontHost, link.port->number));
    link.is_cut = link.port->broker == cut_broker_ || inode == 0 || sockets.contains(inode);
  }
}

void PeerProxy::Serve() {
  MutexLock lock(mutex_);
  while (!is_stopping_) {
    std::vector<pollfd> events = WantedEvents();
    lock.Unlock();
    poll(events.data(), events.size(), -1);
    lock.Lock();
    auto event = events.begin();
    for (Link& link : links_) {
      link.is_closed = !Advance(link, event[0].revents, event[1].revents);
      event += 2;
    }
    std::erase_if(links_, [](const Link& link) { return link.is_closed; });
    for (const Port& port : ports_) {
      if ((event++)->revents != 0) Accept(port);
    }
    if (eventfd_t count = 0; event->revents != 0) eventfd_read(wakeup_.get(), &count);
  }
}

// Both ends of each link, then the ports, and then the wakeup.
std::vector<pollfd> PeerProxy::WantedEvents() const {
  std::vector<pollfd> events;
  const auto want = [&events](const OwnedFd& fd, int mask) {
    events.push_back({mask == 0 ? -1 : fd.get(), static_cast<int16_t>(mask), 0});
  };
  const auto mask_of = [](const End& end, const End& other) {
    return (other.unsent.empty() ? POLLIN : 0) | (end.unsent.empty() ? 0 : POLLOUT);
  };
  for (const Link& link : links_) {
    const int while_cut = link.back.socket.is_open() ? 0 : POLLRDHUP;
    want(link.front.socket, link.is_cut ? while_cut : mask_of(link.front, link.back));
    want(link.back.socket, link.is_cut ? 0 : mask_of(link.back, link.front));
  }
  for (const Port& port : ports_) want(port.listener, links_.size() < kProxyLinksMax ? POLLIN : 0);
  want(wakeup_, POLLIN);
  return events;
}

void PeerProxy::Accept(const Port& port) {
  Link link;
  link.port = &port;
  socklen_t size = sizeof(link.caller);
  link.front.socket =
      OwnedFd(accept4(port.listener.get(), reinterpret_cast<sockaddr*>(&link.caller), &size,
                      SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!link.front.socket.is_open()) return;
  links_.push_back(std::move(link));
  if (cut_broker_ >= 0) MarkCutLinks(links_.size() - 1);
  if (!Advance(links_.back(), 0, 0)) links_.pop_back();
}

bool PeerProxy::Advance(Link& link, int front_events, int back_events) {
  if (link.back.socket.is_open()) {
    return link.is_cut || (Forward(link.front, front_events, link.back) &&
                           Forward(link.back, back_events, link.front));
  }
  // The broker never learns of a connection that was opened and closed during the cut.
  if (link.is_cut) return (front_events & POLLRDHUP) == 0;
  link.back.socket = ProxySocket();
  const sockaddr_in address = SocketAddress(kBackHost, link.port->number);
  return connect(link.back.socket.get(), reinterpret_cast<const sockaddr*>(&address),
                 sizeof(address)) == 0 ||
         errno == EINPROGRESS;
}

bool PeerProxy::Forward(End& from, int events, End& to) {
  if (to.unsent.empty()) {
    if (events == 0) return true;
    char buffer[kProxyBufferBytes];
    const ssize_t received = recv(from.socket.get(), buffer, sizeof(buffer), 0);
    if (received <= 0) return received < 0 && errno == EAGAIN;
    to.unsent.assign(buffer, static_cast<size_t>(received));
  }
  const ssize_t sent = send(to.socket.get(), to.unsent.data(), to.unsent.size(), MSG_NOSIGNAL);
  if (sent < 0) return errno == EAGAIN;
  to.unsent.erase(0, static_cast<size_t>(sent));
  return true;
}

}  // namespace garam::experiment
