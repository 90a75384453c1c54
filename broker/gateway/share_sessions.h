// The share sessions of a broker (KIP-932). A session belongs to one member of one group. It has
// the partitions that the member fetches, and an epoch that ShareFetch and ShareAcknowledge share.
// It ends with the connection that opened it.
//
// There is no I/O and no clock. When a session ends, the caller releases the member's records.
//
// Threads: any, because a member can connect to any shard.
// Errors:  kShareSessionNotFound, kInvalidShareSessionEpoch, kShareSessionLimitReached. A call that
//          fails changes nothing.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/node_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "broker/share/share_types.h"
#include "common/mutex.h"
#include "common/uuid.h"

namespace garam {

inline constexpr int32_t kOpenShareSessionEpoch = 0;
inline constexpr int32_t kCloseShareSessionEpoch = -1;

class ShareSessions {
 public:
  struct Key {
    TopicId topic_id{};
    int32_t partition = 0;

    friend auto operator<=>(const Key&, const Key&) = default;
  };
  using Keys = std::vector<Key>;  // Ascending and distinct, also in arguments.
  // Identifies an open connection.
  using ConnectionId = const void*;
  // Whether this broker has a replica of the partition. It must not call the table.
  using IsLocal = absl::FunctionRef<bool(const Key&)>;

  // The limit applies to each session and to each request.
  static constexpr size_t kPartitionsMax = 50'000;

  struct Limits {
    size_t sessions_max = 0;
    size_t bytes_max = size_t{32} << 20;
  };

  // The session, as one ShareFetch sees it.
  struct Context {
    std::shared_ptr<const Keys> partitions = std::make_shared<const Keys>();
    Keys added{};          // By this request.
    Keys failed_before{};  // They had an error in the last response.
    // Counts the fetches, to rotate the partitions. The epoch also counts acknowledgements, so a
    // member that alternates between the two would always begin with the same one of two.
    uint64_t turn = 0;
    // If set, the fetch begins with this partition instead, and `turn` does not count it.
    std::optional<Key> first{};
  };

  struct Ended {
    ShareMember member;
    Keys partitions;  // All in which the member can hold records, including forgotten ones.
  };

  explicit ShareSessions(Limits limits) : limits_(limits) {}

  // Replaces the member's session, if it has one. The member keeps its records.
  absl::StatusOr<Context> Open(const ShareMember& member, ConnectionId connection, Keys partitions,
                               IsLocal is_local);
  // For a ShareFetch with a positive epoch. A partition that is in both lists is forgotten.
  absl::StatusOr<Context> Continue(const ShareMember& member, int32_t epoch, const Keys& wanted,
                                   const Keys& forgotten, IsLocal is_local);
  // Records the partitions that have an error in the response to the fetch of `context`. Returns
  // false if the member no longer has any session.
  //
  // `last_attempt` is the partition whose record the response delivers for the last time. Such a
  // record needs a fetch of its own, so every second fetch begins there until it finds no more.
  bool Finish(const ShareMember& member, const Context& context, Keys failed,
              std::optional<Key> last_attempt = std::nullopt);

  // For a ShareAcknowledge with a positive epoch.
  absl::Status Advance(const ShareMember& member, int32_t epoch);

  absl::StatusOr<Ended> Close(const ShareMember& member);
  // Ends the sessions that the connection has opened, unless they have been replaced.
  std::vector<Ended> CloseAllOf(ConnectionId connection);

  size_t size() const;
  size_t bytes() const;

  static int32_t NextEpoch(int32_t epoch);

 private:
  struct Session {
    ConnectionId connection = nullptr;
    int32_t epoch = 1;  // The next request must have this epoch.
    uint64_t turn = 0;
    std::shared_ptr<const Keys> partitions{};  // Shared with the fetches in progress.
    Keys forgotten{};                          // The member may still hold records in them.
    Keys failed{};
    std::optional<Key> draining{};  // This partition may have more last attempts.
    std::optional<Key> next_first{};
    size_t bytes = 0;
  };
  struct MemberHash {
    size_t operator()(const ShareMember& member) const;
  };
  struct SameMember {
    bool operator()(const ShareMember& a, const ShareMember& b) const {
      return a.id == b.id && a.group == b.group;
    }
  };
  using Table = absl::node_hash_map<ShareMember, Session, MemberHash, SameMember>;

  absl::StatusOr<Session*> FindAt(const ShareMember& member, int32_t epoch)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status SetPartitions(const ShareMember& member, Session& session, Keys partitions,
                             IsLocal is_local) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Unlink(const Table::value_type& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Ended Remove(Table::iterator entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Limits limits_;
  mutable Mutex mutex_;
  Table sessions_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<ConnectionId, absl::flat_hash_set<const ShareMember*>> by_connection_
      ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace garam
