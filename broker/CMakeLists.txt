add_subdirectory(asio)

# The registry of configuration keys, and the broker and topic configurations parsed with it.
garam_library(garam_config
  COLD config/broker_config.cc config/config_broker_options.cc config/config_cluster.cc config/config_console.cc
       config/config_foreign_keys.cc config/config_group_options.cc config/config_image_security.cc
       config/config_listener_keys.cc config/config_listeners.cc config/config_option.cc config/config_registry.cc
       config/config_running_options.cc config/config_security.cc config/config_security_options.cc
       config/config_share_options.cc config/config_sources.cc config/config_topic_options.cc config/config_view.cc
       config/dynamic_config.cc config/dynamic_tls.cc config/group_bounds.cc config/peer_security.cc
       config/share_config.cc config/throttled_replicas.cc config/topic_config_parse.cc config/jmx_exporter.cc
       config/config_initial_users.cc config/config_references.cc config/ignored_settings.cc config/variable_escapes.cc
  DEPS garam_common garam_metadata absl::strings garam_sasl garam_tls)

# The parts that the gateway and the HTTP server share with the core. They use no threads and no I/O.
garam_library(garam_fetch
  SOURCES
    broker_status.cc
    events/event_log.cc
    gateway/batch_validation.cc gateway/fetch.cc gateway/fetch_sessions.cc
    partition/record_reader.cc
    quota/quota_manager.cc
  DEPS garam_common garam_metadata garam_metrics absl::flat_hash_map absl::hash absl::strings)

# The delivery of records to share groups, which the gateway calls. It uses no threads and no I/O.
garam_library(garam_share
  SOURCES
    share/acquisition.cc share/dead_letter_sender.cc share/delivery_window.cc share/log_batches.cc
    share/share_fetch.cc share/share_metrics.cc share/share_partition.cc share/share_partition_fetch.cc
    share/share_service.cc share/share_shard.cc share/share_state_loader.cc share/share_state_writer.cc
  DEPS garam_common garam_metrics)

# The broker core, and the modules that only it uses.
garam_library(garam_broker
  SOURCES
    broker_core.cc broker_core_stop.cc quorum_metrics.cc cluster/cluster.cc
    cluster/cluster_announcer.cc cluster/cluster_conflicts.cc
    cluster/broker_registration.cc cluster/change_log.cc cluster/cluster_formation.cc
    cluster/leader_tracker.cc cluster/message_router.cc cluster/metadata_host.cc cluster/node_finder.cc
    cluster/controller_answers.cc cluster/controller_client.cc cluster/data_folder.cc
    cluster/formation_driver.cc cluster/leader_history.cc cluster/leader_table.cc cluster/lost_rows.cc
    cluster/metadata_group.cc cluster/metadata_snapshot.cc cluster/node_manager.cc cluster/peer_pings.cc
    cluster/snapshot_keeper.cc cluster/fenced_files.cc cluster/leaderless_table.cc
    cluster/metadata_group_recovery.cc cluster/metadata_group_copy.cc cluster/metadata_group_security.cc
    cluster/initial_users.cc cluster/security_mark.cc
    partition/commit_checkpoint.cc partition/leaderless_state.cc partition/partition_members.cc
    partition/consumer_groups.cc partition/coordinator_host.cc
    partition/coordinator_times.cc partition/data_partition.cc partition/leadership.cc
    partition/log_compaction.cc
    partition/log_offsets.cc partition/log_settings.cc partition/offset_search.cc
    partition/partition_context.cc partition/partition_reader.cc partition/partition_set.cc
    partition/partition_writer.cc partition/produce_waiters.cc partition/producer_ids.cc
    partition/producer_keeper.cc partition/producer_state.cc partition/replica_files.cc
    partition/retention.cc partition/topic_traffic.cc partition/transaction_index.cc
    partition/transactions.cc partition/lost_markers.cc cluster/survivor_watch.cc
    cluster/degradation_detector.cc cluster/degradation_watch.cc
    peers/peer_addresses.cc
    replica/commit_points.cc replica/early_messages.cc
    replica/batch_cache.cc replica/batch_writer.cc replica/counted_pool.cc
    replica/hard_state_writer.cc replica/initial_state.cc replica/limited_pool.cc
    replica/log_copy.cc replica/replica.cc replica/replication_throttle.cc replica/shard.cc
    replica/witnesses.cc replica/catch_up_windows.cc replica/tail_memory.cc
    cluster_metrics/local_report.cc cluster_metrics/cluster_page.cc cluster_metrics/group_metrics.cc cluster_metrics/partition_metrics.cc
    cluster_metrics/collector.cc cluster_metrics/transaction_metrics.cc
    transactions/transaction_calls.cc transactions/transaction_server.cc
    upkeep/cleaner.cc upkeep/leader_balancer.cc upkeep/retention_sweep.cc
    upkeep/scrub_schedule.cc upkeep/scrubber.cc upkeep/sweep.cc upkeep/background_tasks.cc
    broker_core_shares.cc share/cluster/cluster_share_backend.cc share/cluster/dead_letter_batch.cc
    share/cluster/dead_letter_checks.cc share/cluster/dead_letter_topics.cc
    share/cluster/dead_letter_writer.cc share/cluster/letter_admission.cc
    share/cluster/share_call_codec.cc share/cluster/share_call_server.cc share/cluster/share_caller.cc
  DEPS garam_compaction garam_config garam_metadata garam_fetch garam_groups garam_metrics garam_raft
       garam_share garam_proto garam_storage garam_transactions garam_common
       absl::btree absl::flat_hash_map absl::flat_hash_set absl::function_ref)

add_subdirectory(security)
add_subdirectory(peers)
add_subdirectory(gateway)
add_subdirectory(http)
add_subdirectory(console)
add_subdirectory(app)
