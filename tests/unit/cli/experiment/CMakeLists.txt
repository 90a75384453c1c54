garam_test(experiment_test TOOLS
  SOURCES batch_test.cc brokers_test.cc checker_test.cc child_test.cc failover_test.cc gap_tracker_test.cc
          connection_test.cc history_test.cc host_addresses_test.cc leader_router_test.cc ledger_test.cc
          majority_loss_test.cc peer_proxy_test.cc report_test.cc requests_test.cc
  DEPS garam_own_commands)
