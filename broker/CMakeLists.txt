add_subdirectory(asio)

# The registry of configuration keys, and the broker and topic configurations parsed with it.
garam_library(garam_config COLD config/ DEPS garam_common garam_metadata absl::strings garam_sasl garam_stores garam_tls)

# The delivery of records to share groups. It uses no threads and no I/O.
garam_library(garam_share SOURCES share/*.cc DEPS garam_common garam_metrics)

# The broker core. It uses no threads and no I/O.
garam_library(garam_broker
  SOURCES *.cc cluster/ cluster_metrics/ events/ partition/ peers/*.cc quota/ records/ replica/ share/cluster/
          transactions/ upkeep/
  COLD cluster/stop/ partition/tiering/
  DEPS garam_compaction garam_config garam_metadata garam_groups garam_metrics garam_raft
       garam_share garam_proto garam_storage garam_transactions garam_common
       absl::btree absl::flat_hash_map absl::flat_hash_set absl::function_ref)

add_subdirectory(security)
add_subdirectory(peers)
add_subdirectory(gateway)
add_subdirectory(http)
add_subdirectory(console)
add_subdirectory(app)
