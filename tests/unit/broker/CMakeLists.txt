# Unit tests of broker.
add_subdirectory(asio)
add_subdirectory(peers)

garam_test(broker_parts_test
  SOURCES batch_cache_test.cc change_log_test.cc controller_answers_test.cc counted_pool_test.cc data_folder_test.cc
          controller_client_test.cc coordinator_host_test.cc hard_state_writer_test.cc
          joining_producers_test.cc leader_balancer_test.cc witnesses_test.cc
          leader_history_test.cc leader_table_test.cc leadership_test.cc limited_pool_test.cc log_offsets_test.cc
          lost_rows_test.cc metadata_snapshot_test.cc node_manager_test.cc partition_writer_test.cc
          peer_addresses_test.cc replication_memory_test.cc
          produce_waiters_test.cc producer_state_model_test.cc producer_state_test.cc
          replication_throttle_test.cc retention_test.cc scrub_schedule_test.cc topic_traffic_test.cc
          transaction_calls_test.cc transaction_index_test.cc chunked_queue_test.cc
  DEPS garam_broker garam_storage_fakes garam_testing)

garam_test(broker_config_test
  SOURCES command_line_test.cc config_cluster_keys_test.cc config_listeners_test.cc config_load_test.cc config_registry_test.cc
          config_sources_test.cc config_topic_test.cc config_view_test.cc released_settings_test.cc
          ${CMAKE_SOURCE_DIR}/broker/app/command_line.cc
  DEPS garam_config)
target_compile_definitions(broker_config_test PRIVATE
  GARAM_RELEASED_SETTINGS_DIR="${CMAKE_SOURCE_DIR}/tests/released_settings")

add_subdirectory(http)

garam_test(fetch_test
  SOURCES batch_validation_test.cc fetch_sessions_test.cc fetch_test.cc quota_manager_test.cc
          record_reader_test.cc
  DEPS garam_fetch garam_metadata garam_testing)

garam_test(cluster_test SLOW
  SOURCES admin_cluster_test.cc cluster_test.cc compaction_cluster_test.cc config_cluster_test.cc
          controllers_cluster_test.cc copy_cluster_test.cc disk_test.cc leaders_cluster_test.cc nearby_reads_test.cc
          memory_cluster_test.cc
          producers_cluster_test.cc retention_cluster_test.cc survey_cluster_test.cc
          test_cluster.cc transaction_calls_cluster_test.cc transactional_ids_cluster_test.cc
          transactions_cluster_test.cc witness_cluster_test.cc ${CMAKE_SOURCE_DIR}/tests/sim/planes.cc
          producer_keeper_cluster_test.cc
          waiting_producers_test.cc
  DEPS garam_broker garam_storage_fakes garam_testing)

# A program of its own, because it replaces operator new.
garam_test(topic_cost_test
  SOURCES test_cluster.cc topic_cost_test.cc ${CMAKE_SOURCE_DIR}/tests/sim/planes.cc
  DEPS garam_broker garam_storage_fakes garam_testing)
