garam_library(garam_storage
  SOURCES append_journal.cc descriptor_cache.cc disk_probe.cc
          file_reaper.cc file_system.cc frame.cc frame_scanner.cc hard_state_store.cc journal_check.cc
          log.cc log_compaction.cc log_identity.cc log_install.cc log_jobs.cc log_reader.cc log_reads.cc
          log_recovery.cc log_rows.cc manifest.cc posix_file_system.cc rocks_kv_store.cc segment.cc
          segment_check.cc segment_index.cc segment_info.cc segment_install.cc write_job.cc
  DEPS garam_common garam_metrics absl::btree absl::flat_hash_map absl::str_format)
target_link_libraries(garam_storage PRIVATE RocksDB::rocksdb-shared)

add_subdirectory(compaction)

# Fakes of FileSystem and KvStore, for tests and the simulator.
garam_library(garam_storage_fakes
  SOURCES fake_file_system.cc fake_kv_store.cc
  DEPS garam_storage)
