#include "tests/sim/isr_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "broker/partition/data_partition.h"

namespace garam::sim {

void IsrCheck::Check(NodeId node, const Replica& replica, Duration lag_max) {
  const raft::Core& core = replica.core();
  const RaftGroupId group = replica.group();
  if (group == kMetadataGroup) return;
  Seen& seen = seen_[{node, group}];
  const Position end(core.terms().TermAt(core.last_index()), core.last_index());
  seen.best = std::max(seen.best, end);
  if (!core.is_leader()) return;
  RaiseRequired(core, lag_max, seen);
  const Leadership& leadership = dynamic_cast<const DataPartition&>(replica.events()).leadership();
  if (leadership.confirmed_term() != core.term()) return;
  for (NodeId member : leadership.isr().Members()) {
    const Position had = seen_[{member, group}].best;
    if (had >= seen.required) continue;
    return world_.Fail(absl::StrCat("group ", group.value(), ": node ", member.value(),
                                    " is in the ISR of node ", node.value(), " with entry ",
                                    had.second.value(), ", and has never had entry ",
                                    seen.required.second.value()));
  }
}

void IsrCheck::RaiseRequired(const raft::Core& core, Duration lag_max, Seen& seen) const {
  const TermRows& terms = core.terms();
  if (std::exchange(seen.led, core.term()) != core.term()) {
    LogIndex inherited = core.last_index();
    while (inherited >= core.first_index() && terms.TermAt(inherited) == core.term()) {
      inherited = inherited - 1;
    }
    seen.required = {terms.TermAt(inherited), inherited};
    seen.commits.clear();
  }
  if (pauses_ || !core.confirmed()) return;
  const Position commit(core.term(), core.commit_index());
  if (commit > (seen.commits.empty() ? seen.required : seen.commits.back().second)) {
    seen.commits.emplace_back(world_.now(), commit);
  }
  while (!seen.commits.empty() && world_.now() - seen.commits.front().first > 2 * lag_max) {
    seen.required = seen.commits.front().second;
    seen.commits.pop_front();
  }
}

}  // namespace garam::sim
