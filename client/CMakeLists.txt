# The console links the first four libraries and garam_backup into the broker, so they must not use librdkafka.

# The synchronous Kafka client.
garam_library(garam_client
  SOURCES core/client.cc core/errors.cc core/fetched_batches.cc core/secure_connection.cc core/tcp_connection.cc
          requests/fetch.cc
  COLD core/ requests/
  DEPS garam_acl garam_common garam_kafka garam_sasl garam_tls fmt::fmt)

# Describes a cluster, and plans changes to it.
garam_library(garam_admin SOURCES admin/key_partition.cc COLD admin/ DEPS garam_client)
target_link_libraries(garam_admin PRIVATE ZLIB::ZLIB)

# Reads, searches and writes single records.
garam_library(garam_browse SOURCES browse/ DEPS garam_admin garam_boost_json garam_client)
target_link_libraries(garam_browse PRIVATE PkgConfig::RE2)

add_subdirectory(schemas)

# Finds dead letters and sends them again.
garam_library(garam_dead_letters SOURCES dead_letters/ DEPS garam_browse)

# Backup, restore and migration.
garam_library(garam_backup
  SOURCES backup/
  COLD backup/acl_*.cc backup/copy_check.cc backup/cut.cc backup/deleted_keys.cc backup/log_sample.cc
       backup/bucket_writer.cc backup/location.cc backup/manifest.cc backup/plan.cc backup/share_groups.cc backup/tiered/
  DEPS garam_boost_json garam_browse garam_client garam_remote absl::flat_hash_map)

# The producer of the commands.
garam_library(garam_producer
  SOURCES producer/
  COLD producer/cluster_requests.cc producer/rejections.cc producer/settings.cc
  DEPS garam_admin garam_client)

# The consumer of the commands and the producer of an experiment, built on librdkafka.
garam_library(garam_rdkafka
  SOURCES rdkafka/
  COLD rdkafka/security.cc rdkafka/settings.cc rdkafka/warning_text.cc
  DEPS garam_client)
target_link_libraries(garam_rdkafka PRIVATE PkgConfig::RDKAFKA)

# The clients for special work: share groups, load from one thread, and reporting each request.
garam_library(garam_special_clients
  SOURCES async/ share/ verifiable/
  COLD async/cluster.cc async/host_addresses.cc verifiable/verifiable_assignors.cc verifiable/verifiable_membership.cc
  DEPS garam_admin garam_client)

add_subdirectory(formats)
