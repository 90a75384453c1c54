# The Kafka protocol server.
file(GLOB handlers RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS handlers/*.cc)
# The handlers of the requests that producers and consumers send all the time.
set(frequent_handlers
  add_offsets_to_txn.cc add_partitions_to_txn.cc cluster_view.cc end_txn.cc fetch.cc group_calls.cc
  join_transaction.cc leader_hints.cc leader_wait.cc list_offsets.cc metadata.cc offset_commit.cc produce.cc
  restore_records.cc share_acknowledge.cc share_fetch.cc share_fetch_operation.cc share_requests.cc
  txn_offset_commit.cc)
list(TRANSFORM frequent_handlers PREPEND handlers/)
garam_library(garam_gateway
  SOURCES access.cc
          connection.cc connection_limits.cc dispatch.cc error_map.cc frame_assembler.cc gateway.cc incoming_memory.cc
          login.cc login_connection.cc pending_logins.cc relayed_requests.cc request.cc request_metrics.cc
          request_start.cc share_sessions.cc ${frequent_handlers}
  COLD listener_metrics.cc software_counts.cc ${handlers}
  DEPS garam_asio garam_common garam_config garam_metadata garam_fetch garam_groups garam_kafka garam_security
       garam_share garam_transactions
       absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::node_hash_map absl::strings)
