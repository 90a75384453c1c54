# Unit tests of coordinator/groups.
garam_test(groups_test
  SOURCES group_coordinator_test.cc in_memory_test.cc pending_offsets_test.cc topic_regex_test.cc
          assignors/assignor_property_test.cc assignors/even_flow_test.cc assignors/range_assignor_test.cc
          assignors/uniform_assignor_test.cc classic/classic_group_test.cc consumer/consumer_coordinator_test.cc
          consumer/consumer_group_random_test.cc consumer/consumer_group_test.cc streams/streams_coordinator_test.cc
          streams/streams_group_test.cc streams/streams_topology_test.cc streams/task_assignor_test.cc
          share/share_coordinator_test.cc share/share_states_test.cc share/simple_assignor_test.cc
  DEPS garam_groups)
