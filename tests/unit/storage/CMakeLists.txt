garam_test(storage_test THREADS
  SOURCES append_journal_test.cc fake_file_system_test.cc file_reaper_test.cc frame_test.cc journal_check_test.cc
          kv_store_test.cc log_crash_test.cc log_configuration_test.cc log_damage_test.cc log_install_test.cc
          log_read_test.cc log_recovery_test.cc log_roll_test.cc log_write_test.cc posix_disk_test.cc posix_test.cc
          segment_index_test.cc segment_info_test.cc descriptor_cache_test.cc compaction/batch_cleaner_test.cc
          compaction/cleaning_choice_test.cc compaction/log_compaction_test.cc compaction/offset_map_test.cc
  DEPS garam_compaction garam_storage garam_storage_fakes garam_testing)
