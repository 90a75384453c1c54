garam_library(garam_raft
  SOURCES configuration.cc core.cc degraded.cc election.cc following.cc group_table.cc isr.cc leading.cc
          liveness.cc log_tail.cc membership_plan.cc adaptive_timeout.cc raft_log.cc replication_set.cc
          witness.cc
  DEPS garam_common absl::btree)
