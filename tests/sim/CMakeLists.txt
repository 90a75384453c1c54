# Whole clusters in virtual time; ./dev sim runs them.
garam_library(garam_sim
  SOURCES options.cc profiles.cc simulation.cc checks/ faults/ groups/ records/ shares/ tiers/ transactions/ world/
  DEPS garam_broker garam_storage_fakes)
# The simulator spends a tenth of its time in malloc. Sanitizers have their own allocators.
if(NOT (GARAM_ASAN OR GARAM_TSAN OR GARAM_FUZZ))
  set(allocator PkgConfig::TCMALLOC)
endif()
garam_program(sim SOURCES main.cc shrink.cc DEPS garam_sim ${allocator})

# The simulator with libraries whose deliberate bugs can be enabled, to check that it detects each.
garam_mutated(garam_raft DEPS garam_common)
garam_mutated(garam_remote DEPS garam_common garam_storage_format)
garam_mutated(garam_storage DEPS garam_common garam_remote_mutated garam_storage_format absl::flat_hash_map absl::str_format)
target_link_libraries(garam_storage_mutated PRIVATE RocksDB::rocksdb-shared)
garam_mutated(garam_compaction DEPS garam_storage_mutated garam_common absl::str_format)
garam_mutated(garam_transactions DEPS garam_common garam_kafka absl::any_invocable)
garam_mutated(garam_metadata DEPS garam_acl garam_common garam_proto absl::function_ref absl::hash)
garam_mutated(garam_share DEPS garam_common garam_metrics)
# The mutated metadata library comes first, because other libraries depend on the ordinary one.
garam_mutated(garam_broker
  DEPS garam_metadata_mutated garam_compaction_mutated garam_config garam_groups garam_raft_mutated
       garam_share_mutated garam_storage_mutated garam_transactions_mutated garam_common
       absl::btree absl::flat_hash_map absl::function_ref)
# Only one source of garam_groups has a deliberate bug, so the others are not compiled again.
add_executable(sim_mutations EXCLUDE_FROM_ALL
  mutations_main.cc ${CMAKE_SOURCE_DIR}/coordinator/groups/share/share_states.cc
  $<TARGET_OBJECTS:garam_sim> $<TARGET_OBJECTS:garam_storage_fakes>)
target_link_libraries(sim_mutations PRIVATE garam_broker_mutated ${allocator})
garam_use_precompiled(sim_mutations)

garam_test(sim_test SLOW SOURCES sim_test.cc DEPS garam_sim ${allocator})
# A seed takes 50 times as long without optimization, so CI runs these only in the release build.
garam_test(fixed_seeds_test TOOLS SLOW SOURCES fixed_seeds_test.cc DEPS garam_sim ${allocator})
