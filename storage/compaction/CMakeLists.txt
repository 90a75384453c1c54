# Log compaction: removes records that a later record with the same key supersedes. No threads.
garam_library(garam_compaction
  SOURCES batch_cleaner.cc cleaning_choice.cc compaction_run.cc key_hash.cc offset_map.cc
          segment_cleaner.cc segment_source.cc
  DEPS garam_common garam_storage absl::str_format)
