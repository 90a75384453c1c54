#include "storage/log/hard_state_store.h"

#include "absl/strings/str_cat.h"
#include "common/endian.h"
#include "common/status.h"
#include "storage/log/log_rows.h"

namespace garam::storage {
namespace {

constexpr char kStateFormat = 1;
constexpr char kStatePrefix = 's';
constexpr char kUnflushedPrefix = 'u';
constexpr char kSincePrefix = 'r';
constexpr char kWitnessPrefix = 'w';
constexpr char kOwnerKey[] = "owner";
// The owner row has this format while an append journal exists. Releases before 0.2.0 refuse it.
constexpr char kJournalOwnerFormat = 2;
constexpr size_t kOwnerBytes = 1 + 8 + 1;
constexpr size_t kStateBytes = 1 + 4 + 4 + 8;
constexpr size_t kWitnessBytes = kStateBytes + 4 + 8;  // And 4 for each excluded voter.

absl::Status UnknownReplicaFormat(const char* what, RaftGroupId group) {
  return MakeError(Errc::kStorage, absl::StrCat("RocksDB holds ", what, " (Raft ID ", group.value(),
                                                ") in an unknown format"));
}

std::string KeyOf(char prefix, RaftGroupId group) { return GroupKey(prefix, group); }

std::string EncodeState(const HardState& state) {
  std::string value(kStateBytes, '\0');
  value[0] = kStateFormat;
  StoreBigEndian<int32_t>(&value[1], state.term.value());
  StoreBigEndian<int32_t>(&value[5], state.voted_for.value());
  StoreBigEndian<uint64_t>(&value[9], state.voted_incarnation.value());
  return value;
}

absl::StatusOr<HardState> DecodeState(RaftGroupId group, const std::string& value) {
  if (value.size() != kStateBytes || value[0] != kStateFormat) {
    return UnknownReplicaFormat("the term and vote", group);
  }
  return HardState{Term(LoadBigEndian<int32_t>(&value[1])),
                   NodeId(LoadBigEndian<int32_t>(&value[5])),
                   Incarnation(LoadBigEndian<uint64_t>(&value[9]))};
}

std::string EncodeWitness(const WitnessState& state) {
  std::string value = EncodeState(state.hard_state);
  value.resize(kWitnessBytes + 4 * state.excluded.size());
  char* at = &value[kStateBytes];
  StoreBigEndian<int32_t>(at, state.told_term.value());
  StoreBigEndian<int64_t>(at + 4, state.told_index.value());
  at += 12;
  for (NodeId node : state.excluded) {
    StoreBigEndian<int32_t>(at, node.value());
    at += 4;
  }
  return value;
}

absl::StatusOr<WitnessState> DecodeWitness(RaftGroupId group, const std::string& value) {
  if (value.size() < kWitnessBytes || (value.size() - kWitnessBytes) % 4 != 0) {
    return UnknownReplicaFormat("the witness state", group);
  }
  WitnessState state;
  ASSIGN_OR_RETURN(state.hard_state, DecodeState(group, value.substr(0, kStateBytes)));
  state.told_term = Term(LoadBigEndian<int32_t>(&value[kStateBytes]));
  state.told_index = LogIndex(LoadBigEndian<int64_t>(&value[kStateBytes + 4]));
  for (size_t at = kWitnessBytes; at < value.size(); at += 4) {
    state.excluded.push_back(NodeId(LoadBigEndian<int32_t>(&value[at])));
  }
  return state;
}

}  // namespace

absl::Status HardStateStore::Save(
    const std::vector<std::pair<RaftGroupId, HardState>>& states,
    const std::vector<std::pair<RaftGroupId, WitnessState>>& witnesses) {
  KvBatch batch;
  for (const auto& [group, state] : witnesses) {
    batch.Put(KvFamily::kHardState, KeyOf(kWitnessPrefix, group), EncodeWitness(state));
  }
  for (const auto& [group, state] : states) {
    batch.Put(KvFamily::kHardState, KeyOf(kStatePrefix, group), EncodeState(state));
  }
  return kv_.Write(batch, /*sync=*/true);
}

absl::StatusOr<std::optional<HardState>> HardStateStore::Load(RaftGroupId group) {
  ASSIGN_OR_RETURN(std::optional<std::string> value,
                   kv_.Get(KvFamily::kHardState, KeyOf(kStatePrefix, group)));
  if (!value) return std::optional<HardState>();
  ASSIGN_OR_RETURN(HardState state, DecodeState(group, *value));
  return std::optional<HardState>(state);
}

absl::StatusOr<std::optional<WitnessState>> HardStateStore::LoadWitness(RaftGroupId group) {
  ASSIGN_OR_RETURN(std::optional<std::string> value,
                   kv_.Get(KvFamily::kHardState, KeyOf(kWitnessPrefix, group)));
  if (!value) return std::optional<WitnessState>();
  ASSIGN_OR_RETURN(WitnessState state, DecodeWitness(group, *value));
  return std::optional<WitnessState>(std::move(state));
}

absl::Status HardStateStore::RemoveWitnesses(const std::vector<RaftGroupId>& groups) {
  KvBatch batch;
  for (RaftGroupId group : groups) {
    batch.Delete(KvFamily::kHardState, KeyOf(kWitnessPrefix, group));
  }
  return kv_.Write(batch, /*sync=*/false);
}

absl::Status HardStateStore::SaveUnflushed(const std::vector<RaftGroupId>& groups,
                                           const std::string& boot_id) {
  KvBatch batch;
  for (RaftGroupId group : groups) {
    batch.Put(KvFamily::kHardState, KeyOf(kUnflushedPrefix, group),
              std::string(1, kStateFormat) + boot_id);
  }
  return kv_.Write(batch, /*sync=*/true);
}

absl::Status HardStateStore::ClearUnflushed(const std::vector<RaftGroupId>& groups, bool sync) {
  KvBatch batch;
  for (RaftGroupId group : groups)
    batch.Delete(KvFamily::kHardState, KeyOf(kUnflushedPrefix, group));
  return kv_.Write(batch, sync);
}

absl::StatusOr<std::optional<std::string>> HardStateStore::LoadUnflushed(RaftGroupId group) {
  ASSIGN_OR_RETURN(std::optional<std::string> value,
                   kv_.Get(KvFamily::kHardState, KeyOf(kUnflushedPrefix, group)));
  if (!value) return std::optional<std::string>();
  if (value->empty() || (*value)[0] != kStateFormat) {
    return UnknownReplicaFormat("the log's unflushed flag", group);
  }
  return std::optional<std::string>(value->substr(1));
}

absl::Status HardStateStore::SaveSince(RaftGroupId group, LogIndex since) {
  std::string value(1 + 8, kStateFormat);
  StoreBigEndian<int64_t>(&value[1], since.value());
  KvBatch batch;
  batch.Put(KvFamily::kHardState, KeyOf(kSincePrefix, group), std::move(value));
  return kv_.Write(batch, /*sync=*/true);
}

absl::StatusOr<std::optional<LogIndex>> HardStateStore::LoadSince(RaftGroupId group) {
  ASSIGN_OR_RETURN(std::optional<std::string> value,
                   kv_.Get(KvFamily::kHardState, KeyOf(kSincePrefix, group)));
  if (!value) return std::optional<LogIndex>();
  if (value->size() != 9 || (*value)[0] != kStateFormat) {
    return UnknownReplicaFormat("the replica's assignment index", group);
  }
  return LogIndex(LoadBigEndian<int64_t>(value->data() + 1));
}

absl::Status HardStateStore::SaveOwner(const RowsOwner& owner) {
  std::string value(kOwnerBytes, kStateFormat);
  StoreBigEndian<uint64_t>(&value[1], owner.incarnation.value());
  value.back() = owner.rebuilt ? 1 : 0;
  KvBatch batch;
  batch.Put(KvFamily::kHardState, kOwnerKey, std::move(value));
  return kv_.Write(batch, /*sync=*/true);
}

absl::StatusOr<std::optional<RowsOwner>> HardStateStore::LoadOwner() {
  ASSIGN_OR_RETURN(std::optional<std::string> value, kv_.Get(KvFamily::kHardState, kOwnerKey));
  if (!value) return std::optional<RowsOwner>();
  if (value->size() != kOwnerBytes ||
      (value->front() != kStateFormat && value->front() != kJournalOwnerFormat)) {
    return MakeError(Errc::kStorage, "RocksDB holds its owner's incarnation in an unknown format");
  }
  return std::optional<RowsOwner>(
      {Incarnation(LoadBigEndian<uint64_t>(value->data() + 1)), value->back() != 0});
}

absl::Status HardStateStore::SetUsesJournal(bool uses) {
  ASSIGN_OR_RETURN(std::optional<std::string> value, kv_.Get(KvFamily::kHardState, kOwnerKey));
  if (!value || !value->starts_with(uses ? kStateFormat : kJournalOwnerFormat)) {
    return absl::OkStatus();
  }
  value->front() = uses ? kJournalOwnerFormat : kStateFormat;
  KvBatch batch;
  batch.Put(KvFamily::kHardState, kOwnerKey, *std::move(value));
  return kv_.Write(batch, /*sync=*/true);
}

absl::Status HardStateStore::Remove(RaftGroupId group) {
  KvBatch batch;
  batch.Delete(KvFamily::kHardState, KeyOf(kStatePrefix, group));
  batch.Delete(KvFamily::kHardState, KeyOf(kUnflushedPrefix, group));
  batch.Delete(KvFamily::kHardState, KeyOf(kSincePrefix, group));
  return kv_.Write(batch, /*sync=*/true);
}

}  // namespace garam::storage
