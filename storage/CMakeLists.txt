# A separate library, because kafka-dump-log reads segments and must not link RocksDB.
garam_library(garam_storage_format SOURCES format/ DEPS garam_common)

garam_library(garam_storage
  SOURCES files/ kv/ log/
  DEPS garam_common garam_metrics garam_remote garam_storage_format absl::btree absl::flat_hash_map absl::str_format)
target_link_libraries(garam_storage PRIVATE RocksDB::rocksdb-shared)

# Log compaction: removes records that a later record with the same key supersedes. No threads.
garam_library(garam_compaction SOURCES compaction/ DEPS garam_common garam_storage absl::str_format)

# The objects of tiered partitions. The commands read them too, so this library does not link RocksDB.
garam_library(garam_remote SOURCES remote/ DEPS garam_common garam_storage_format)

# The object stores: S3 and a directory.
garam_library(garam_stores
  SOURCES stores/directory_files.cc stores/xml.cc
  COLD stores/
  DEPS garam_common garam_http_client garam_sasl garam_tls absl::strings absl::time)

# Fakes of FileSystem and KvStore, for tests and the simulator.
garam_library(garam_storage_fakes SOURCES testing/ DEPS garam_storage)
