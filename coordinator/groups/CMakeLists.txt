# A separate library, because the command-line tools use it to validate regular expressions.
garam_library(garam_topic_regex
  SOURCES topic_regex.cc
  DEPS garam_common absl::flat_hash_map absl::function_ref PkgConfig::RE2)

# The command-line tools also use this one, to find a group's partition.
garam_library(garam_group_partition SOURCES group_partition.cc DEPS garam_common absl::function_ref)

# The group coordinator: membership, assignments and committed offsets.
garam_library(garam_groups
  SOURCES assigned_group.cc assignors/even_flow.cc assignors/partition_dealer.cc assignors/range_assignor.cc
          assignors/uniform_assignor.cc classic/classic_group.cc classic/classic_join.cc consumer/consumer_group.cc
          consumer/consumer_group_checks.cc consumer/consumer_group_classic.cc consumer/consumer_records.cc
          consumer/member_reconciler.cc group_coordinator.cc group_coordinator_consumers.cc
          group_coordinator_shares.cc group_records.cc group_store.cc group_topics.cc group_view.cc
          member_timers.cc share/share_group.cc share/share_records.cc share/simple_assignor.cc
          streams/task_assignor.cc
  COLD group_coordinator_deletion.cc group_coordinator_streams.cc streams/streams_group.cc
       streams/streams_group_checks.cc streams/streams_records.cc streams/streams_topology.cc
       streams/task_reconciler.cc
  DEPS garam_common garam_group_partition garam_kafka garam_topic_regex
       absl::flat_hash_map absl::function_ref absl::hash absl::span)
# The simulator replaces this object file with one that has the file's deliberate bug.
target_sources(garam_groups PRIVATE share/share_states.cc)
