#include "tests/sim/checks/isr_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "broker/partition/lifecycle/data_partition.h"

namespace garam::sim {

void IsrCheck::Check(NodeId node, const Replica& replica, Duration lag_max) {
  const raft::Core& core = replica.core();
  const RaftGroupId group = replica.group();
  if (group == kMetadataGroup) return;
  ReplicaState& state = replicas_[{node, group}];
  const Position end(core.terms().TermAt(core.last_index()), core.last_index());
  state.best = std::max(state.best, end);
  if (!core.is_leader()) return;
  RaiseRequired(core, lag_max, state);
  const Leadership& leadership = dynamic_cast<const DataPartition&>(replica.events()).leadership();
  if (leadership.confirmed_term() != core.term()) return;
  for (NodeId member : leadership.isr().Members()) {
    const Position had = replicas_[{member, group}].best;
    if (had >= state.required) continue;
    return world_.Fail(absl::StrCat("group ", group.value(), ": node ", member.value(),
                                    " is in the ISR of node ", node.value(), " with entry ",
                                    had.second.value(), ", but has never had entry ",
                                    state.required.second.value()));
  }
}

void IsrCheck::RaiseRequired(const raft::Core& core, Duration lag_max, ReplicaState& state) const {
  const TermRows& terms = core.terms();
  if (std::exchange(state.leader_term, core.term()) != core.term()) {
    LogIndex inherited = core.last_index();
    while (inherited >= core.first_index() && terms.TermAt(inherited) == core.term()) {
      inherited = inherited - 1;
    }
    state.required = {terms.TermAt(inherited), inherited};
    state.commits.clear();
  }
  if (pauses_ || !core.confirmed()) return;
  const Position commit(terms.TermAt(core.commit_index()), core.commit_index());
  if (commit > (state.commits.empty() ? state.required : state.commits.back().second)) {
    state.commits.emplace_back(world_.now(), commit);
  }
  while (!state.commits.empty() && world_.now() - state.commits.front().first > 2 * lag_max) {
    state.required = state.commits.front().second;
    state.commits.pop_front();
  }
}

}  // namespace garam::sim
