# Seeded sequences of well-formed requests for the coordinators. Each seed is a test of its own:
# --gtest_filter='*Groups*/17' repeats one, and GARAM_SEEDS_PERCENT scales their number.
garam_test(coordinator_fuzz_test
  SOURCES fuzz_host.cc group_clients.cc group_fuzz_test.cc transaction_fuzz_test.cc share_leaders.cc
  DEPS garam_groups garam_transactions)
