#include "broker/replica/witnesses.h"

#include <string>

#include "common/check.h"
#include "common/logging.h"

namespace garam {
namespace {

// The most messages that are queued while a witness's state is loading. Senders retry, so a few are
// enough.
constexpr size_t kWaitingMax = 16;

// The term never decreases, and a witness votes once per term.
void CheckVoteIsKept(const HardState& before, const HardState& after) {
  GARAM_CHECK(after.term > before.term || after == before ||
                  (after.term == before.term && before.voted_for == kNoNode),
              "term {} with a vote for {} became term {} with a vote for {}", before.term.value(),
              before.voted_for.value(), after.term.value(), after.voted_for.value());
}

}  // namespace

void Witnesses::Stop() {
  lifetime_.End();
  entries_.clear();
}

void Witnesses::Deliver(NodeId from, GroupMessage message) {
  // The witness state of a deleted group has been removed, so this broker must not vote in it
  // again.
  if (lifetime_.ended() || !env_.exists(message.group)) return;
  const auto [found, added] = entries_.try_emplace(message.group);
  Entry& entry = found->second;
  if (entry.witness) return Step(message.group, entry, from, message.message);
  if (entry.waiting.size() < kWaitingMax) {
    entry.waiting.emplace_back(from, std::move(message.message));
  }
  if (added) Load(message.group);
}

void Witnesses::Load(RaftGroupId group) {
  env_.pool.Submit([this, group, owner = lifetime_.token()] {
    auto loaded = std::make_shared<LoadResult>(env_.store.LoadWitness(group));
    env_.executor.Post([this, group, owner, loaded] {
      if (!owner.ended()) OnLoaded(group, std::move(*loaded));
    });
  });
}

void Witnesses::OnLoaded(RaftGroupId group, LoadResult loaded) {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return;  // Deleted meanwhile.
  if (!loaded.ok()) {
    LogError("{}: cannot read the witness's state: {}", env_.partition_name(group),
             loaded.status().ToString());
    entries_.erase(found);
    return;
  }
  Entry& entry = found->second;
  entry.witness.emplace(env_.self, loaded->value_or(WitnessState()));
  for (const auto& [from, message] : std::exchange(entry.waiting, {})) {
    Step(group, entry, from, message);
  }
}

// Sends a response only after the witness's current state, including earlier changes, is durable.
void Witnesses::Step(RaftGroupId group, Entry& entry, NodeId from, const raft::Message& message) {
  const WitnessState before = entry.witness->state();
  std::optional<raft::Message> response = entry.witness->Step(from, message);
  CheckVoteIsKept(before.hard_state, entry.witness->state().hard_state);
  if (!response) return;
  raft::Outgoing outgoing{from, *std::move(response)};
  if (entry.saving == 0 && entry.witness->state() == before) {
    return env_.send(group, std::move(outgoing));
  }
  ++entry.saving;
  env_.writer.SaveWitness(group, entry.witness->state(),
                          [this, group, outgoing = std::move(outgoing)]() mutable {
                            const auto found = entries_.find(group);
                            if (found == entries_.end()) return;  // Deleted meanwhile.
                            --found->second.saving;
                            env_.send(group, std::move(outgoing));
                          });
}

void Witnesses::Forget(std::vector<RaftGroupId> deleted) {
  for (RaftGroupId group : deleted) entries_.erase(group);
  env_.pool.Submit([this, deleted = std::move(deleted)] {
    const absl::Status removed = env_.store.RemoveWitnesses(deleted);
    if (!removed.ok())
      LogWarn("cannot delete the witness state of deleted partitions: {}", removed.ToString());
  });
}

}  // namespace garam
