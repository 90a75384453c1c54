garam_library(garam_raft_testing SOURCES cluster.cc oracle.cc DEPS garam_raft)

garam_test(raft_core_test
  SOURCES copy_test.cc doubt_test.cc election_test.cc membership_plan_test.cc membership_test.cc replication_test.cc
          omitted_noop_test.cc recovery_test.cc succession_test.cc witness_test.cc configuration_test.cc
          group_table_test.cc isr_test.cc liveness_test.cc adaptive_timeout_test.cc raft_log_test.cc degraded_test.cc
  DEPS garam_raft_testing)
garam_test(raft_random_runs_test SLOW SOURCES random_runs_test.cc DEPS garam_raft_testing)
