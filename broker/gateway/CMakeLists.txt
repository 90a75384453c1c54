# The Kafka protocol server. The handlers in SOURCES serve the requests that producers and consumers send all the time.
garam_library(garam_gateway
  SOURCES *.cc handlers/cluster_view.cc handlers/group_calls.cc handlers/leader_hints.cc handlers/leader_wait.cc
          handlers/cluster/metadata.cc handlers/groups/offset_commit.cc
          handlers/records/fetch.cc handlers/records/list_offsets.cc handlers/records/produce.cc
          handlers/records/restore_records.cc
          handlers/share/share_acknowledge.cc handlers/share/share_fetch.cc handlers/share/share_fetch_operation.cc
          handlers/share/share_requests.cc
          handlers/transactions/add_offsets_to_txn.cc handlers/transactions/add_partitions_to_txn.cc
          handlers/transactions/end_txn.cc handlers/transactions/join_transaction.cc
          handlers/transactions/txn_offset_commit.cc
  COLD listener_metrics.cc software_counts.cc handlers/
  DEPS garam_asio garam_broker garam_kafka garam_security
       absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::node_hash_map absl::strings)
