#include "broker/gateway/share_sessions.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {
namespace {

// The entries of a session in both hash tables.
constexpr size_t kShareSessionBytes = 464;

ShareSessions::Keys UnionOfKeys(const ShareSessions::Keys& a, const ShareSessions::Keys& b) {
  ShareSessions::Keys result;
  std::ranges::set_union(a, b, std::back_inserter(result));
  return result;
}

ShareSessions::Keys KeysWithout(const ShareSessions::Keys& keys,
                                const ShareSessions::Keys& removed) {
  ShareSessions::Keys result;
  std::ranges::set_difference(keys, removed, std::back_inserter(result));
  return result;
}

absl::Status NoShareSession() {
  return MakeError(Errc::kShareSessionNotFound, "the member has no share session on this broker");
}

}  // namespace

size_t ShareSessions::MemberHash::operator()(const ShareMember& member) const {
  return absl::HashOf(member.group, member.id);
}

int32_t ShareSessions::NextEpoch(int32_t epoch) {
  return epoch == std::numeric_limits<int32_t>::max() ? 1 : epoch + 1;
}

absl::StatusOr<ShareSessions::Context> ShareSessions::Open(const ShareMember& member,
                                                           ConnectionId connection, Keys partitions,
                                                           IsLocal is_local) {
  const MutexLock lock(mutex_);
  const auto [entry, is_new] = sessions_.try_emplace(member);
  Session& session = entry->second;
  const absl::Status status =
      sessions_.size() > limits_.sessions_max
          ? MakeError(Errc::kShareSessionLimitReached,
                      "the broker has reached group.share.max.share.sessions")
          : SetPartitions(member, session, std::move(partitions), is_local);
  if (!status.ok()) {
    if (is_new) sessions_.erase(entry);
    return status;
  }
  if (!is_new) Unlink(*entry);
  by_connection_[connection].insert(&entry->first);
  session.connection = connection;
  session.epoch = NextEpoch(kOpenShareSessionEpoch);
  session.failed = Keys();
  return Context{
      .partitions = session.partitions, .added = *session.partitions, .turn = session.turn++};
}

absl::StatusOr<ShareSessions::Context> ShareSessions::Continue(const ShareMember& member,
                                                               int32_t epoch, const Keys& wanted,
                                                               const Keys& forgotten,
                                                               IsLocal is_local) {
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(Session * session, FindAt(member, epoch));
  Keys added = KeysWithout(KeysWithout(wanted, *session->partitions), forgotten);
  if (!added.empty() || !forgotten.empty()) {
    Keys partitions = UnionOfKeys(KeysWithout(*session->partitions, forgotten), added);
    RETURN_IF_ERROR(SetPartitions(member, *session, std::move(partitions), is_local));
  }
  session->epoch = NextEpoch(epoch);
  const std::optional<Key> first = std::exchange(session->next_first, std::nullopt);
  return Context{.partitions = session->partitions,
                 .added = std::move(added),
                 .failed_before = std::exchange(session->failed, {}),
                 .turn = first ? session->turn : session->turn++,
                 .first = first};
}

bool ShareSessions::Finish(const ShareMember& member, const Context& context, Keys failed,
                           std::optional<Key> last_attempt) {
  const MutexLock lock(mutex_);
  const auto entry = sessions_.find(member);
  if (entry == sessions_.end()) return false;
  Session& session = entry->second;
  if (session.partitions == context.partitions) session.failed = std::move(failed);
  if (last_attempt || context.first) {
    session.draining = last_attempt;
  } else {
    session.next_first = session.draining;
  }
  return true;
}

absl::Status ShareSessions::Advance(const ShareMember& member, int32_t epoch) {
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(Session * session, FindAt(member, epoch));
  session->epoch = NextEpoch(epoch);
  return absl::OkStatus();
}

absl::StatusOr<ShareSessions::Ended> ShareSessions::Close(const ShareMember& member) {
  const MutexLock lock(mutex_);
  const auto entry = sessions_.find(member);
  if (entry == sessions_.end()) return NoShareSession();
  Unlink(*entry);
  return Remove(entry);
}

std::vector<ShareSessions::Ended> ShareSessions::CloseAllOf(ConnectionId connection) {
  const MutexLock lock(mutex_);
  std::vector<Ended> ended;
  const auto members = by_connection_.extract(connection);
  if (members.empty()) return ended;
  for (const ShareMember* member : members.mapped()) {
    ended.push_back(Remove(sessions_.find(*member)));
  }
  return ended;
}

size_t ShareSessions::size() const {
  const MutexLock lock(mutex_);
  return sessions_.size();
}

size_t ShareSessions::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

absl::StatusOr<ShareSessions::Session*> ShareSessions::FindAt(const ShareMember& member,
                                                              int32_t epoch) {
  const auto entry = sessions_.find(member);
  if (entry == sessions_.end()) return NoShareSession();
  if (entry->second.epoch != epoch) {
    return MakeError(Errc::kInvalidShareSessionEpoch,
                     absl::StrCat("the share session expects epoch ", entry->second.epoch));
  }
  return &entry->second;
}

absl::Status ShareSessions::SetPartitions(const ShareMember& member, Session& session,
                                          Keys partitions, IsLocal is_local) {
  if (partitions.size() > kPartitionsMax) {
    return MakeError(Errc::kShareSessionLimitReached,
                     absl::StrCat("a share session has at most ", kPartitionsMax, " partitions"));
  }
  Keys forgotten;
  if (session.partitions != nullptr) {
    forgotten = KeysWithout(UnionOfKeys(*session.partitions, session.forgotten), partitions);
    std::erase_if(forgotten, [is_local](const Key& key) { return !is_local(key); });
  }
  // Each partition can also be in `failed`.
  const size_t bytes = kShareSessionBytes + member.group.size() + member.id.size() +
                       sizeof(Key) * (2 * partitions.size() + forgotten.size());
  if (bytes_ - session.bytes + bytes > limits_.bytes_max) {
    return MakeError(Errc::kShareSessionLimitReached, "the memory for share sessions is full");
  }
  bytes_ = bytes_ - session.bytes + bytes;
  session.bytes = bytes;
  partitions.shrink_to_fit();
  forgotten.shrink_to_fit();
  session.partitions = std::make_shared<const Keys>(std::move(partitions));
  session.forgotten = std::move(forgotten);
  return absl::OkStatus();
}

void ShareSessions::Unlink(const Table::value_type& entry) {
  const auto members = by_connection_.find(entry.second.connection);
  members->second.erase(&entry.first);
  if (members->second.empty()) by_connection_.erase(members);
}

ShareSessions::Ended ShareSessions::Remove(Table::iterator entry) {
  const Session& session = entry->second;
  Ended ended{entry->first, UnionOfKeys(*session.partitions, session.forgotten)};
  bytes_ -= session.bytes;
  sessions_.erase(entry);
  return ended;
}

}  // namespace garam
