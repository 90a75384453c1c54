garam_library(garam_metadata SOURCES metadata/ DEPS garam_acl garam_common garam_proto absl::function_ref absl::hash)

# A separate library, because the command-line tools use it to validate regular expressions.
garam_library(garam_topic_regex
  SOURCES groups/regex/
  DEPS garam_common absl::flat_hash_map absl::function_ref PkgConfig::RE2)

# The group coordinator: membership, assignments and committed offsets.
garam_library(garam_groups
  SOURCES groups/ groups/streams/task_assignor.cc
  COLD groups/group_coordinator_deletion.cc groups/group_coordinator_streams.cc groups/streams/
  EXCEPT groups/regex/ groups/share/share_states.cc
  DEPS garam_common garam_kafka garam_topic_regex absl::flat_hash_map absl::function_ref absl::hash absl::span)
# The simulator replaces this object file with one that has the file's deliberate bug.
target_sources(garam_groups PRIVATE groups/share/share_states.cc)

# Transactions: the state of transactional ids, and the completion of their transactions.
garam_library(garam_transactions SOURCES transactions/ DEPS garam_common garam_kafka absl::any_invocable)
