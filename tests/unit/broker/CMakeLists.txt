# Unit tests of broker.
add_subdirectory(asio)
add_subdirectory(gateway)
add_subdirectory(peers)

garam_test(broker_parts_test
  SOURCES replica/batch_cache_test.cc cluster/change_log_test.cc cluster/controller_answers_test.cc replica/counted_pool_test.cc cluster/data_folder_test.cc
          cluster/controller_client_test.cc partition/coordinator_host_test.cc replica/hard_state_writer_test.cc
          replica/early_messages_test.cc
          partition/joining_producers_test.cc partition/lost_markers_test.cc upkeep/leader_balancer_test.cc replica/witnesses_test.cc
          cluster/leader_history_test.cc cluster/leader_table_test.cc partition/leadership_test.cc replica/limited_pool_test.cc partition/log_offsets_test.cc
          cluster/contact_gaps_test.cc cluster/degradation_detector_test.cc partition/disk_waiters_test.cc cluster/peer_pings_test.cc
          cluster/lost_rows_test.cc cluster/metadata_snapshot_test.cc cluster/node_manager_test.cc partition/partition_writer_test.cc
          peers/peer_addresses_test.cc replica/replication_memory_test.cc
          partition/produce_waiters_test.cc partition/producer_state_model_test.cc partition/producer_state_test.cc
          replica/replication_throttle_test.cc partition/retention_test.cc upkeep/scrub_schedule_test.cc partition/topic_traffic_test.cc
          transactions/transaction_calls_test.cc partition/transaction_index_test.cc partition/bounded_starts_test.cc partition/chunked_queue_test.cc
          cluster/fenced_files_test.cc cluster/initial_users_test.cc cluster/leaderless_table_test.cc partition/commit_checkpoint_test.cc
          partition/partition_members_test.cc replica/commit_points_test.cc replica/replica_test.cc
  DEPS garam_broker garam_storage_fakes garam_testing)

garam_test(broker_config_test
  SOURCES app/command_line_test.cc config/config_cluster_keys_test.cc config/config_listeners_test.cc config/config_load_test.cc config/config_registry_test.cc
          config/config_image_security_test.cc config/config_references_test.cc config/config_security_test.cc config/config_variables_test.cc
          config/config_sources_test.cc config/config_topic_test.cc config/config_view_test.cc config/peer_security_test.cc config/released_settings_test.cc
          ${CMAKE_SOURCE_DIR}/broker/app/command_line.cc config/share_config_test.cc config/jmx_exporter_test.cc
  DEPS garam_config)
target_compile_definitions(broker_config_test PRIVATE GARAM_RELEASED_SETTINGS_DIR="tests/released_settings")

add_subdirectory(http)

garam_test(fetch_test
  SOURCES gateway/batch_validation_test.cc gateway/fetch_sessions_test.cc gateway/fetch_test.cc quota/quota_manager_test.cc
          partition/record_reader_test.cc
  DEPS garam_fetch garam_metadata garam_testing)

garam_test(cluster_test SLOW
  SOURCES admin_cluster_test.cc cluster_test.cc compaction_cluster_test.cc config_cluster_test.cc
          controllers_cluster_test.cc copy_cluster_test.cc disk_test.cc leaders_cluster_test.cc nearby_reads_test.cc
          memory_cluster_test.cc producers_cluster_test.cc retention_cluster_test.cc cluster_metrics_test.cc
          test_cluster.cc transaction_calls_cluster_test.cc transactional_ids_cluster_test.cc
          transactions_cluster_test.cc witness_cluster_test.cc ${CMAKE_SOURCE_DIR}/tests/sim/planes.cc
          producer_keeper_cluster_test.cc recovery_cluster_test.cc security_cluster_test.cc waiting_producers_test.cc
          events/event_log_test.cc events/events_cluster_test.cc share/cluster/dead_letter_batch_test.cc
          share/cluster/letter_admission_test.cc share/cluster/share_backend_cluster_test.cc
          share/cluster/share_call_codec_test.cc share/cluster/share_caller_test.cc
  DEPS garam_broker garam_storage_fakes garam_testing)

# A program of its own, because it replaces operator new.
garam_test(topic_cost_test
  SOURCES test_cluster.cc topic_cost_test.cc ${CMAKE_SOURCE_DIR}/tests/sim/planes.cc
  DEPS garam_broker garam_storage_fakes garam_testing)

garam_test(share_test
  SOURCES share/delivery_window_model_test.cc share/delivery_window_test.cc share/share_service_test.cc
  DEPS garam_share garam_fetch garam_groups garam_metadata garam_testing garam_transactions)
