# Each program has the tests of some directories, and finds new files itself.

garam_test(common_test THREADS SOURCES common/ DEPS garam_common garam_metrics garam_testing)

garam_test(security_test THREADS
  SOURCES security/
  DEPS garam_acl garam_boost_json garam_sasl garam_testing garam_tls Cjose::cjose OpenSSL::SSL OpenSSL::Crypto)
target_compile_definitions(security_test PRIVATE GARAM_TLS_STORES_DIR="tests/unit/security/tls/stores")

garam_test(codec_test SOURCES proto/ DEPS garam_kafka)
garam_test(formats_test SOURCES client/formats/ DEPS garam_formats)

garam_test(storage_test THREADS
  SOURCES storage/
  EXCEPT storage/stores/
  DEPS garam_compaction garam_storage garam_storage_fakes garam_testing)
garam_test(stores_test THREADS SOURCES storage/stores/ DEPS garam_stores garam_testing)

garam_library(garam_raft_testing SOURCES raft/cluster.cc raft/oracle.cc DEPS garam_raft)
garam_test(raft_core_test SOURCES raft/*_test.cc EXCEPT raft/random_runs_test.cc DEPS garam_raft_testing)
garam_test(raft_random_runs_test SLOW SOURCES raft/random_runs_test.cc DEPS garam_raft_testing)

garam_test(coordinator_test SOURCES coordinator/metadata/ DEPS garam_metadata)
garam_test(groups_test SOURCES coordinator/groups/ DEPS garam_groups)
garam_test(transactions_test SOURCES coordinator/transactions/ DEPS garam_transactions)
# Seeded sequences of well-formed requests for the coordinators. Each seed is a test of its own:
# --gtest_filter='*Groups*/17' repeats one, and GARAM_SEEDS_PERCENT scales their number.
garam_test(coordinator_fuzz_test SOURCES coordinator/fuzz/ DEPS garam_groups garam_transactions)

garam_test(broker_config_test
  SOURCES broker/app/ broker/config/ ${CMAKE_SOURCE_DIR}/broker/app/command_line.cc
          ${CMAKE_SOURCE_DIR}/broker/app/shutdown_wait.cc
  DEPS garam_config garam_testing)
target_compile_definitions(broker_config_test PRIVATE GARAM_RELEASED_SETTINGS_DIR="tests/released_settings")

garam_test(broker_parts_test
  SOURCES broker/cluster/ broker/partition/ broker/peers/*.cc broker/replica/ broker/transactions/ broker/upkeep/
  DEPS garam_broker garam_storage_fakes garam_testing)
garam_test(fetch_test SOURCES broker/quota/ broker/records/ DEPS garam_broker garam_testing)
garam_test(share_test SOURCES broker/share/*.cc DEPS garam_share garam_broker garam_testing)

# Clusters of broker cores on a fake network.
garam_library(garam_test_cluster
  SOURCES broker/test_cluster.cc ${CMAKE_SOURCE_DIR}/tests/sim/world/planes.cc
  DEPS garam_broker garam_storage_fakes garam_testing GTest::gmock)
garam_test(cluster_test SLOW
  SOURCES broker/*_test.cc broker/events/ broker/share/cluster/
  EXCEPT broker/topic_cost_test.cc
  DEPS garam_test_cluster)
# A program of its own, because it replaces operator new.
garam_test(topic_cost_test SOURCES broker/topic_cost_test.cc DEPS garam_test_cluster)

garam_test(asio_test THREADS SOURCES broker/asio/ DEPS garam_asio)
garam_test(http_test THREADS SOURCES broker/http/ DEPS garam_http garam_testing)
target_compile_options(http_test PRIVATE -Wno-deprecated-declarations)  # As in broker/http.

set(gateway_with_sockets broker/gateway/gateway_test.cc broker/gateway/login_test.cc)
garam_test(gateway_test THREADS SOURCES ${gateway_with_sockets} broker/security/ DEPS garam_gateway garam_testing)
garam_test(gateway_handlers_test
  SOURCES broker/gateway/
  EXCEPT ${gateway_with_sockets}
  DEPS garam_gateway garam_testing)
target_compile_definitions(gateway_handlers_test PRIVATE GARAM_ACLS_PAGE="docs/acls.md")

garam_test(peers_test THREADS
  SOURCES broker/peers/auth/ broker/peers/streams/ broker/peers/wire/
  DEPS garam_control garam_peer_auth garam_replication)
garam_test(control_test THREADS SOURCES broker/peers/grpc/ DEPS garam_control garam_asio)

garam_test(client_test TOOLS
  SOURCES client/
  EXCEPT client/formats/ client/schemas/
  DEPS garam_backup garam_dead_letters garam_producer garam_rdkafka garam_special_clients garam_storage_fakes)
garam_test(schemas_test THREADS SOURCES client/schemas/ DEPS garam_schemas)
garam_test(console_test TOOLS SOURCES broker/console/ console/ DEPS garam_console)
garam_test(cli_test TOOLS SOURCES cli/ EXCEPT cli/experiment/ DEPS garam_own_commands)
garam_test(experiment_test TOOLS SOURCES cli/experiment/ DEPS garam_own_commands)

garam_test(bench_test TOOLS SOURCES bench/ DEPS garam_bench_lib)

# Tests in Python. There is nothing to build, but ./dev test NAME builds the target with the test's name.
foreach(script bench/harness_test tools/cluster_test)
  string(REPLACE / _ name ${script})
  add_custom_target(${name})
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
  set_tests_properties(${name} PROPERTIES LABELS tools)
endforeach()
