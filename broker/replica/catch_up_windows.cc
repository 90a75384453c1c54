#include "broker/replica/catch_up_windows.h"

namespace garam {
namespace {

bool IsInFlight(const std::map<NodeId, raft::Progress>& progress, NodeId follower, LogIndex index) {
  const auto found = progress.find(follower);
  if (found == progress.end()) return false;
  const auto& inflight = found->second.inflight;
  return !inflight.empty() && inflight.front().last <= index && index <= inflight.back().last;
}

}  // namespace

void CatchUpWindows::Enqueue(const Read& read, Priority priority) {
  Window& window = windows_[read.request.peer];
  (priority == Priority::kUrgent ? window.urgent : window.normal).push_back(read);
}

std::optional<CatchUpWindows::Read> CatchUpWindows::BeginRead() {
  for (auto& [follower, window] : windows_) {
    std::deque<Read>& waiting = window.urgent.empty() ? window.normal : window.urgent;
    if (waiting.empty() || (window.bytes > 0 && window.bytes >= bytes_max_)) continue;
    const Read read = waiting.front();
    waiting.pop_front();
    window.bytes += read.request.bytes_max;
    return read;
  }
  return std::nullopt;
}

void CatchUpWindows::EndRead(const Read& read) {
  windows_[read.request.peer].bytes -= read.request.bytes_max;
}

void CatchUpWindows::OnSent(const Read& read, LogIndex last, size_t bytes, MonoTime now) {
  windows_[read.request.peer].bytes += bytes;
  sent_[read.group].push_back({read.request.peer, last, bytes, now + kOccupiesMax});
}

void CatchUpWindows::Release(RaftGroupId group, const std::map<NodeId, raft::Progress>& progress,
                             MonoTime now) {
  const auto found = sent_.find(group);
  if (found == sent_.end()) return;
  std::erase_if(found->second, [&](const Sent& sent) {
    if (now < sent.until && IsInFlight(progress, sent.follower, sent.last)) return false;
    windows_[sent.follower].bytes -= sent.bytes;
    return true;
  });
  if (found->second.empty()) sent_.erase(found);
}

}  // namespace garam
