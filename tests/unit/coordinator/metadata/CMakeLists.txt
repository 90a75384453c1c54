# Unit tests of coordinator/metadata.
garam_test(coordinator_test
  SOURCES assigned_counts_test.cc request_parts_test.cc
          client_quotas_test.cc cluster_level_test.cc config_change_test.cc config_level_test.cc
          controller_messages_test.cc controller_test.cc discovery_test.cc drain_test.cc features_test.cc formation_test.cc
          formation_conflict_test.cc internal_topics_test.cc metadata_image_test.cc
          new_partitions_test.cc node_identity_file_test.cc
          persistent_map_test.cc placement_test.cc quorum_watch_test.cc reassignment_test.cc
          recovery_test.cc recovery_watch_test.cc
          authorizer_model_test.cc authorizer_test.cc persistent_trie_test.cc security_changes_test.cc
          topic_planner_test.cc voter_watch_test.cc witnesses_test.cc
  DEPS garam_metadata)
